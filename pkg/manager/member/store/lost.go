// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// None of what happens to lost stores disturbs a running one, so it waits for PD alone.

// NextReturn cancels the replacement of a store that reports again before it is a tombstone.
func NextReturn(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	if c.StoresUnknown() != "" {
		return nil
	}
	for _, m := range c.Store.Wanted() {
		// A store that is to be removed is not replaced either, even on request.
		requested := m.IsReplacementRequested() && m.Ordinal < c.Object.Spec.Store.Replicas
		if m.State == observed.Reporting && m.BeingReplaced() == m.Store.ID && !requested {
			return replacement.step(m, keepVolume, "store %d in pod %s reports to PD again, so it is not replaced", m.Store.ID, m.Name)
		}
	}
	return nil
}

// NextLostTombstone makes a tombstone of a lost store that holds nothing any more.
func NextLostTombstone(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if c.Store.StatefulSet == nil || c.StoresUnknown() != "" {
		return nil
	}
	for _, m := range c.Stores() {
		if isLost(c, m) && when.Commit.WhyNot(c, m) == "" {
			return replacement.step(m, tombstone, "store %d%s is lost and no longer holds replicas; making it a tombstone", m.Store.ID, inPod(m))
		}
	}
	return nil
}

// isLost reports whether a store cannot come back: it does not report to PD, and its volume is gone or will
// be deleted.
func isLost(c *observed.Cluster, m *observed.Member) bool {
	if m.Ordinal < 0 || m.Ordinal >= c.Store.Replicas() {
		if m.Claim != nil && !m.IsRetired() {
			return false // a store is being added in this place, or will be
		}
		return isPastFailoverPeriod(c, m)
	}
	if m.BeingReplaced() == m.Store.ID {
		return m.NotReportingFor > 0
	}
	// The store stopped reporting during its removal or before. A claim that is not marked yet must be marked
	// first, even if the store is Down: without a mark, nothing would ever delete the volume.
	return (m.Claim == nil || m.IsRetired()) && isPastFailoverPeriod(c, m)
}

// NextLostMark marks the claim of a store that no longer reports and holds nothing any more, so that it is
// replaced. Stores are replaced one at a time.
func NextLostMark(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	failover := c.Object.Spec.Store.Failover
	if c.Store.StatefulSet == nil || c.StoresUnknown() != "" || !*failover.Enabled || *failover.MaxFailoverCount == 0 || isReplacementUnderWay(c) {
		return nil
	}
	for _, m := range FailoverCandidates(c) {
		if m.Claim == nil || m.IsRetired() || m.BeingReplaced() != 0 || when.Start.WhyNot(c, m) != "" {
			continue
		}
		return replacement.step(m, markVolume, "store %d in pod %s is lost, and PD has moved its replicas to other stores; replacing the store and its volume", m.Store.ID, m.Name)
	}
	return nil
}

// isReplacementUnderWay reports whether a store is being replaced already. A store that still serves and is
// to be replaced on request does not count: it may itself wait for the others.
func isReplacementUnderWay(c *observed.Cluster) bool {
	return slices.ContainsFunc(c.Store.Wanted(), func(m *observed.Member) bool {
		return m.BeingReplaced() != 0 && (m.Store == nil || m.Store.ID != m.BeingReplaced() || m.NotReportingFor > 0)
	})
}

// FailoverCandidates returns the stores that have not reported to PD for longer than
// spec.store.failover.period, and those that do not report and are to be replaced on request. A store beyond
// spec.store.replicas counts only if it is not the highest, since the highest is removed.
func FailoverCandidates(c *observed.Cluster) []*observed.Member {
	return slices.DeleteFunc(slices.Clone(c.Stores()), func(m *observed.Member) bool {
		return m.State != observed.NotReporting || m.Ordinal < 0 || m.Ordinal >= max(c.Object.Spec.Store.Replicas, c.Store.Replicas()-1) ||
			!isPastFailoverPeriod(c, m) && !m.IsReplacementRequested()
	})
}

// isPastFailoverPeriod reports whether a store has not reported to PD for longer than
// spec.store.failover.period. It is false while no store reports at all.
func isPastFailoverPeriod(c *observed.Cluster, m *observed.Member) bool {
	return !c.NoStoreReports() && m.NotReportingFor > c.Object.Spec.Store.Failover.Period.Duration
}
