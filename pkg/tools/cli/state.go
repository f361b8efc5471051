// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// What PD says of members.
const (
	leads        = "leader"
	follows      = "member"
	up           = "up"
	draining     = "draining"
	joining      = "joining"
	unregistered = "unknown to PD"
)

var healthyStates = map[string]bool{leads: true, follows: true, up: true}

// podTrouble returns why a pod needs attention in a few words, or "" if it does not.
func podTrouble(c *observed.Cluster, p *corev1.Pod) string {
	switch {
	case p == nil:
		return "no pod"
	case c.NodeBlockingDeletion(p) != "":
		return "terminating, and the node does not answer"
	case p.DeletionTimestamp != nil:
		return "terminating"
	case observed.IsPodReady(p):
		return ""
	}
	state := "not ready for " + humanDuration(observed.NotReadyFor(p, c.Now))
	switch observed.DiagnosePod(p).Kind {
	case observed.Failing:
		return state + ", failing"
	case observed.Unschedulable:
		return state + ", unschedulable"
	}
	return state
}

func pdState(c *observed.Cluster, m *observed.Member) string {
	switch {
	case !c.IsPDAvailable():
		return ""
	case c.PDLeaderPod() == m.Name:
		return leads
	case m.State == observed.Joined:
		return follows
	case m.State == observed.Joining:
		return joining
	}
	return unregistered
}

func storeState(c *observed.Cluster, m *observed.Member) string {
	if !c.AreStoresKnown() {
		return ""
	}
	switch m.State {
	case observed.Reporting:
		return up
	case observed.NotReporting:
		return "silent for " + humanDuration(m.NotReportingFor)
	case observed.Draining:
		return draining
	}
	return unregistered
}

// storeNumbers returns what PD says of a store, or nil if PD does not know the store or gives no answer.
func storeNumbers(c *observed.Cluster, m *observed.Member) *Store {
	if m.Store == nil || !c.IsPDAvailable() {
		return nil
	}
	s := &Store{ID: m.Store.ID, Cells: m.Store.CellCount, Leaders: m.Store.LeaderCount, Capacity: m.Store.Capacity}
	if s.Capacity > 0 {
		s.Used = s.Capacity - min(m.Store.Available, s.Capacity)
	}
	if !c.PDState.CellsAt.IsZero() { // the cells know better, since they report more often
		s.Cells, s.Leaders = countReplicas(c.PDState.Cells, s.ID), c.LeaderCount(s.ID)
	}
	return s
}

func countReplicas(cells []pdapi.Cell, store uint64) int {
	n := 0
	for i := range cells {
		if _, on := cells[i].PeerOn(store); on {
			n++
		}
	}
	return n
}

// nodeNames returns the names of the nodes of a cluster's pods and volumes, sorted.
func nodeNames(c *observed.Cluster) []string { return slices.Sorted(maps.Keys(c.Nodes)) }

func humanDuration(d time.Duration) string { return duration.HumanDuration(d) }
