// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Member is a PD or a store with everything that is known of it.
type Member struct {
	// Ordinal is the number in the member's name. It is -1 for a store outside of the cluster's pods.
	Ordinal int32
	// Name is the name of the member's pod, whether or not the pod exists. It is "" for a store outside of the
	// cluster's pods.
	Name string
	// Pod is nil if absent.
	Pod *corev1.Pod
	// Claim is nil if absent.
	Claim *corev1.PersistentVolumeClaim

	// State is what PD last said of the member. Of a store, it allows no conclusion while CheckStoresKnown returns a
	// reason.
	State MemberState
	// PD is the PD in PD's membership, or nil.
	PD *pdapi.Member
	// Store is the store in PD's list, or nil. It is never a tombstone.
	Store *pdapi.Store
	// NotReportingFor is how long PD had not heard from the store when PD last answered, or 0 if the store
	// reports. If the current leader has never heard from the store, the time counts from the leader's election
	// or the store's registration, whichever is later.
	NotReportingFor time.Duration
	// ListedCells are the cells that PD lists for the store, if PD was asked for them.
	ListedCells []pdapi.Cell
	// LastTombstone is the ID of the latest store in the pod that is a tombstone, or 0.
	LastTombstone uint64

	// HasOldSpec means that the pod was created from an older template, or still has a volume of an older size.
	// The old spec may be the reason why such a pod fails.
	HasOldSpec bool
	// HasNewLocation means that the store's zone or rack differs from the one with which it started.
	HasNewLocation bool
	// NeedsRemount means that only a restart gives the pod's file system the size in the spec.
	NeedsRemount bool
}

// MemberState is what PD knows of a member.
type MemberState string

// The states of members.
const (
	// Unregistered members are not known to PD.
	Unregistered MemberState = ""

	// Joining PDs are members that have never started.
	Joining MemberState = "Joining"
	// Joined PDs are members that have started.
	Joined MemberState = "Joined"

	// Reporting stores are Up and send heartbeats.
	Reporting MemberState = "Reporting"
	// NotReporting stores are Up, but PD does not hear from them. They may serve all the same.
	NotReporting MemberState = "NotReporting"
	// Draining stores were taken Down, and can never serve again.
	Draining MemberState = "Draining"
	// Tombstone means that the last store in the pod is a tombstone.
	Tombstone MemberState = "Tombstone"
)

// IsOutdated reports whether the pod must restart to match the spec: it has an old spec or an old location.
func (m *Member) IsOutdated() bool { return m.HasOldSpec || m.HasNewLocation }

// IsRetired reports whether the claim belongs to a member that has been removed or is being removed. No new
// member may mount it.
func (m *Member) IsRetired() bool { return IsRetired(m.Claim) }

// IsRetired reports whether a claim belongs to a member that has been removed or is being removed.
func IsRetired(claim *corev1.PersistentVolumeClaim) bool {
	return claim != nil && claim.Annotations[naming.AnnotationRetired] != ""
}

// BeingReplaced returns the ID of the store that is being replaced and whose volume the claim holds; 0 if there
// is none. A store that is being removed does not count, since a removal cannot be undone.
func (m *Member) BeingReplaced() uint64 {
	if m.Claim == nil || m.IsRetired() {
		return 0
	}
	id, err := strconv.ParseUint(m.Claim.Annotations[naming.AnnotationReplacing], 10, 64)
	if err != nil {
		return 0
	}
	return id
}

// IsReplacementRequested reports whether a user wants the member replaced. The request is either an annotation
// of the claim or its deletion, which Kubernetes delays until the pod stops.
func (m *Member) IsReplacementRequested() bool {
	if m.Claim == nil {
		return false
	}
	if m.ClaimTerminating() && !m.IsRetired() {
		return true
	}
	v := m.Claim.Annotations[naming.AnnotationReplace]
	return v != "" && v != "false"
}

// ClaimTerminating reports whether stopping the pod would delete its volume. Only an operation that has already
// drained the member may stop that pod.
func (m *Member) ClaimTerminating() bool { return m.Claim != nil && m.Claim.DeletionTimestamp != nil }

// ClaimDeletedByUser reports whether the claim disappears when the pod stops, because a user deleted the claim.
// It returns false if the member is being replaced or removed anyway.
func (m *Member) ClaimDeletedByUser() bool {
	return m.ClaimTerminating() && !m.IsRetired() && m.Claim.Annotations[naming.AnnotationReplacing] == ""
}

// SetPDState sets PD's answer, and what it says of each member. Clusters that share members with this one do
// not change.
func (c *Cluster) SetPDState(state *pdstate.Snapshot) {
	c.PDState, c.stores = state, nil
	c.PD.Members, c.Store.Members = c.PD.withoutRecords(), c.Store.withoutRecords()
	if state == nil {
		return
	}
	for i := range state.Members {
		record := &state.Members[i]
		ordinal, ours := naming.Ordinal(c.PodOfPDMember(record))
		if !ours {
			continue
		}
		if m := c.PD.add(ordinal); m.PD == nil {
			m.PD, m.State = record, Joining
			if record.HasStarted() {
				m.State = Joined
			}
		}
	}
	for i := range state.Stores {
		c.addStore(&state.Stores[i])
	}
}

// addStore adds what PD says of a store to its member.
func (c *Cluster) addStore(s *pdapi.Store) {
	m := &Member{Ordinal: -1}
	if ordinal, ours := naming.Ordinal(c.PodOfStore(s)); ours {
		m = c.Store.add(ordinal)
	}
	if s.State == pdapi.Tombstone {
		m.LastTombstone = max(m.LastTombstone, s.ID)
		if m.Store == nil {
			m.State = Tombstone
		}
		return
	}
	if m.Store != nil { // PD lists two stores in one pod; the member stands for the first
		second := *m
		m = &second
	}
	m.Store, m.NotReportingFor = s, c.notReportingFor(s)
	switch {
	case s.State == pdapi.Down:
		m.State = Draining
	case m.NotReportingFor > 0:
		m.State = NotReporting
	default:
		m.State = Reporting
	}
	c.stores = append(c.stores, m)
}

func (c *Cluster) notReportingFor(s *pdapi.Store) time.Duration {
	if c.PDState.Freshness(s) == pdstate.Fresh {
		return 0
	}
	if age, heard := s.HeartbeatAge(c.PDState.At); heard {
		return age
	}
	since := c.PDState.LeaderSince
	if registered := c.PDState.Registered[s.ID]; registered.After(since) {
		since = registered
	}
	return c.PDState.At.Sub(since)
}

// HasObsoleteClaim reports whether the PVC at a member's ordinal must disappear before a new member can start there.
func (m *Member) HasObsoleteClaim() bool { return m.IsRetired() || m.ClaimTerminating() }
