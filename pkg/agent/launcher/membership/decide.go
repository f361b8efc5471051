// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package membership

import (
	"fmt"
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
)

// Verdict says whether PD may start now.
type Verdict struct {
	MayStart bool
	// InitialCluster is the value for etcd's flag of that name, if PD may start.
	InitialCluster string
	// WaitFor is what PD waits for if it may not start, and Detail is what was observed instead. WaitFor does
	// not change as long as the reason is the same.
	WaitFor, Detail string
	// NeedsEmptyVolume is set if PD can only start as a new member on an empty volume.
	NeedsEmptyVolume bool
}

// Decide decides whether a PD may start.
//
//	volume  state     starts
//	data    either    at once, unless the members say that the data's owner was removed
//	empty   new       at once, unless a member belongs to a cluster other than the planned one,
//	                  or knows that this PD has started before
//	empty   existing  once the members list it as a member that has never started
func Decide(f Facts) Verdict {
	self, ok := f.Planned.Member(f.Self)
	switch {
	case !ok:
		return waitFor("the operator to list "+f.Self+" among PD's members",
			"the membership in the pod's ConfigMap does not contain it")
	case f.Data.HasWAL:
		return decideRestart(f, self)
	case f.Planned.State == startplan.ClusterNew:
		return decideBootstrap(f, self)
	default:
		return decideJoin(f, self)
	}
}

// decideRestart decides for a PD with data. The PD starts unless it is known to have been removed. The answer
// of a single member with a quorum is proof. Members without a quorum may be behind, so more than half of the
// planned members must agree that the PD was removed, and none may disagree. A majority must know of every
// member that was ever added, or adding it would not have succeeded.
func decideRestart(f Facts, self startplan.PDMember) Verdict {
	start := Verdict{MayStart: true, InitialCluster: plannedInitialCluster(f.Planned)}
	var denials int
	var denial Answer
	trusted := trustedAnswers(f.Answers)
	for _, a := range trusted {
		if listsDataOwner(a.Members, f.Data, self) {
			if !a.HasQuorum {
				return start
			}
			continue
		}
		denials, denial = denials+1, a
	}
	if denials == 0 || !denial.HasQuorum && denials <= len(f.Planned.Members)/2 {
		return start
	}
	const remedy = "the operator to replace this volume, or a PD member to list the owner of its data"
	if m, ok := findByPeerURL(denial.Members, self.PeerURL); ok {
		return waitForEmptyVolume(remedy,
			fmt.Sprintf("the volume holds the data of member %x, which was removed: %s lists this address as %s",
				f.Data.MemberID, denial.From.Name, m))
	}
	return waitForEmptyVolume(remedy,
		"the volume holds the data of a member that was removed: "+describeAnswers(trusted))
}

// IsKnownMember reports whether a PD has data, and another PD lists the owner of that data as a member.
func IsKnownMember(f Facts) bool {
	self, planned := f.Planned.Member(f.Self)
	return planned && f.Data.HasWAL && slices.ContainsFunc(trustedAnswers(f.Answers), func(a Answer) bool {
		return listsDataOwner(a.Members, f.Data, self)
	})
}

// listsDataOwner reports whether the members include the owner of the data on the volume.
func listsDataOwner(members []Member, data Data, self startplan.PDMember) bool {
	if data.MemberID == 0 {
		_, ok := findByPeerURL(members, self.PeerURL)
		return ok
	}
	for _, m := range members {
		if m.ID == data.MemberID {
			return true
		}
	}
	return false
}

// decideBootstrap decides for a PD without data whose cluster has yet to be formed. Every answer counts here,
// even without a quorum: a member that answers already belongs to a cluster, and that must be the planned
// one.
func decideBootstrap(f Facts, self startplan.PDMember) Verdict {
	for _, a := range f.Answers {
		if a.Err != nil {
			continue
		}
		entry, listed := findByPeerURL(a.Members, self.PeerURL)
		switch {
		case !listed || !matchesPlan(a.Members, f.Planned):
			return waitFor("the operator to write a membership that matches PD's own",
				"the operator's membership would form a new cluster, but one exists already: "+
					describeAnswers(f.Answers))
		case entry.hasStarted():
			return waitAfterDataLoss(a, entry)
		case entry.Name == "":
			return waitFor("the operator to write a membership for an existing cluster",
				fmt.Sprintf("the operator's membership would form a new cluster, but %s has already added this PD to "+
					"an existing one", a.From.Name))
		}
	}
	return Verdict{MayStart: true, InitialCluster: plannedInitialCluster(f.Planned)}
}

// matchesPlan reports whether the members are exactly the planned ones.
func matchesPlan(members []Member, planned startplan.Membership) bool {
	for _, m := range planned.Members {
		if _, ok := findByPeerURL(members, m.PeerURL); !ok {
			return false
		}
	}
	return len(members) == len(planned.Members)
}

// decideJoin decides for a PD without data that joins a running cluster.
func decideJoin(f Facts, self startplan.PDMember) Verdict {
	if len(f.Planned.Members) == 1 {
		return waitFor("the data of PD's only member",
			"its volume is empty, and no other member has a copy: restore the volume, or recreate the cluster")
	}
	trusted := trustedAnswers(f.Answers)
	if len(trusted) == 0 {
		return waitFor("a member of PD that answers", describeAnswers(f.Answers))
	}
	for _, a := range trusted {
		entry, listed := findByPeerURL(a.Members, self.PeerURL)
		switch {
		case !listed:
			return waitFor("PD's members to list "+self.PeerURL, describeAnswers(trusted))
		case entry.hasStarted():
			return waitAfterDataLoss(a, entry)
		case !sameMembers(a.Members, trusted[0].Members):
			return waitFor("PD's members to agree on their membership", describeAnswers(trusted))
		}
	}
	members := trusted[0].Members
	return Verdict{MayStart: true, InitialCluster: listedInitialCluster(members, f.Planned, self)}
}

// waitAfterDataLoss is the verdict for a member that has started before but has no data now. Starting it
// empty under the same identity would break its promises to the other members. etcd exits or panics if that
// is tried.
func waitAfterDataLoss(a Answer, entry Member) Verdict {
	return waitForEmptyVolume("the operator to remove this member from PD and to add it again",
		fmt.Sprintf("its volume is empty, but %s knows it as %s, which has started before", a.From.Name, entry))
}

func waitFor(what, detail string) Verdict { return Verdict{WaitFor: what, Detail: detail} }

func waitForEmptyVolume(what, detail string) Verdict {
	return Verdict{WaitFor: what, Detail: detail, NeedsEmptyVolume: true}
}
