// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package membership

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
)

// Member is one entry of a PD's GET /v2/members.
type Member struct {
	ID uint64
	// Name is empty for an added member until its first start.
	Name     string
	PeerURLs []string
	// ClientURLs are published by a member at its first start. etcd itself uses them to tell whether a member
	// has started. Names would not do, since the members of a new cluster have them from the beginning.
	ClientURLs []string
}

func (m Member) hasStarted() bool { return len(m.ClientURLs) > 0 }

func (m Member) String() string {
	name := m.Name
	if name == "" {
		name = "unnamed"
	}
	return fmt.Sprintf("%s (%x)", name, m.ID)
}

// Answer is one member's answer to the request for the list of members.
type Answer struct {
	From    startplan.PDMember
	Members []Member
	// HasQuorum is set if the member's /health was true just before. /health needs a quorum, so the list is
	// the cluster's. Otherwise it is only the member's own, which may be behind.
	HasQuorum bool
	// Err says why there is no answer.
	Err error
}

// Data describes what the volume holds.
type Data struct {
	// HasWAL is set if there is a write-ahead log of etcd.
	HasWAL bool
	// HasLeftovers is set if there is a member directory without a log, as a failed start leaves it. Both
	// etcd and Decide treat that as a first start.
	HasLeftovers bool
	// MemberID identifies the owner of the data. It is 0 if the log does not name one.
	MemberID uint64
}

// Facts is the input of Decide.
type Facts struct {
	// Self is the pod's name.
	Self    string
	Planned startplan.Membership
	Data    Data
	// Answers are those of the other planned members.
	Answers []Answer
}

// findByPeerURL returns the member with the given peer URL.
func findByPeerURL(members []Member, peerURL string) (Member, bool) {
	for _, m := range members {
		for _, u := range m.PeerURLs {
			if normalizeURL(u) == normalizeURL(peerURL) {
				return m, true
			}
		}
	}
	return Member{}, false
}

// normalizeURL rewrites a URL so that equivalent URLs compare equal.
func normalizeURL(raw string) string {
	u, err := url.Parse(raw)
	if err != nil {
		return raw
	}
	u.Host = strings.ToLower(strings.Replace(u.Host, ".:", ":", 1))
	u.Path = strings.TrimSuffix(u.Path, "/")
	return u.String()
}

// trustedAnswers returns the answers to decide by. A member that is not on its own list was removed, and its
// list is out of date. If any member has a quorum, only the answers with a quorum count.
func trustedAnswers(answers []Answer) []Answer {
	var valid, withQuorum []Answer
	for _, a := range answers {
		if a.Err != nil {
			continue
		}
		if _, ok := findByPeerURL(a.Members, a.From.PeerURL); !ok {
			continue
		}
		if a.HasQuorum {
			withQuorum = append(withQuorum, a)
		}
		valid = append(valid, a)
	}
	if len(withQuorum) > 0 {
		return withQuorum
	}
	return valid
}

// sameMembers reports whether two lists contain the same members.
func sameMembers(a, b []Member) bool { return slices.Equal(sortedIDs(a), sortedIDs(b)) }

func sortedIDs(members []Member) []uint64 {
	ids := make([]uint64, 0, len(members))
	for _, m := range members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	return ids
}

// describeAnswers summarizes the answers for the log.
func describeAnswers(answers []Answer) string {
	if len(answers) == 0 {
		return "there is no other member"
	}
	said := make([]string, 0, len(answers))
	for _, a := range answers {
		if a.Err != nil {
			said = append(said, fmt.Sprintf("%s: %v", a.From.Name, a.Err))
			continue
		}
		listed := make([]string, 0, len(a.Members))
		for _, m := range a.Members {
			listed = append(listed, m.String())
		}
		basis := "without a quorum"
		if a.HasQuorum {
			basis = "with a quorum"
		}
		said = append(said, fmt.Sprintf("%s, %s, lists %s", a.From.Name, basis, strings.Join(listed, ", ")))
	}
	return strings.Join(said, "; ")
}
