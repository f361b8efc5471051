// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"slices"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Failover replaces stores that are lost, or whose replacement a user has requested. A lost store is replaced in four
// steps, and none of them disturbs a running store: AddSpare, Mark, Tombstone and Recreate.
type Failover struct{ drains *drainObservations }

// AddSpare adds a store that takes the replicas of a lost store.
func (Failover) AddSpare() manager.Procedure {
	return manager.Procedure{Kind: manager.Replacing, Next: nextSpare, Run: runSpare}
}

// Mark marks the PVC of a lost store once PD has moved all its replicas away.
func (Failover) Mark() manager.Procedure {
	return manager.Procedure{Kind: manager.Replacing, Next: nextLostMark, Run: updateMark}
}

// Tombstone makes a tombstone of a lost store.
func (f Failover) Tombstone() manager.Procedure {
	return decommissioning(manager.Replacing, nextLostTombstone, f.drains)
}

// Recreate deletes the PVC and the pod of a tombstone, so that the StatefulSet creates both again.
func (Failover) Recreate() manager.Procedure {
	return manager.Procedure{Kind: manager.Replacing, Next: nextRecreation, Run: runRecreation}
}

// Recover keeps a store that returns before it is a tombstone.
func (Failover) Recover() manager.Procedure {
	return manager.Procedure{Kind: manager.Replacing, Next: nextReturn, Run: updateMark}
}

// Replace moves the leaders away from a store whose replacement a user has requested, and then has PD drain it.
func (f Failover) Replace() manager.Procedure {
	return decommissioning(manager.Replacing, nextReplacement, f.drains)
}

// FinishReplace makes a tombstone of a store that PD has drained and that is not to be removed.
func (f Failover) FinishReplace() manager.Procedure {
	return decommissioning(manager.Replacing, nextReplacementInProgress, f.drains)
}

// nextReturn cancels the replacement of a store that reports again before it is a tombstone.
func nextReturn(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	if !c.AreStoresKnown() {
		return nil
	}
	for _, m := range c.Store.Wanted() {
		// A store that is to be removed is not replaced either, even on request.
		requested := m.IsReplacementRequested() && m.Ordinal < c.Object.Spec.Store.Replicas
		if m.State == observed.Reporting && m.BeingReplaced() == m.Store.ID && !requested {
			return replacement.step(m, keepVolume, "store %d in pod %s reports to PD again, so it is not replaced",
				m.Store.ID, m.Name)
		}
	}
	return nil
}

// nextLostTombstone makes a tombstone of a lost store that holds nothing any more.
func nextLostTombstone(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if c.Store.StatefulSet == nil || !c.AreStoresKnown() {
		return nil
	}
	for _, m := range c.Stores() {
		if isLost(c, m) && when.Commit.Check(c, m) == nil {
			return replacement.step(m, tombstone,
				"store %d%s is lost and no longer holds replicas; making it a tombstone", m.Store.ID, inPod(m))
		}
	}
	return nil
}

// isLost reports whether a store cannot come back: it does not report to PD, and its volume is gone or will
// be deleted.
func isLost(c *observed.Cluster, m *observed.Member) bool {
	if !isAmongFirst(m, c.Store.Replicas()) {
		if hasLiveClaim(m) {
			return false // a store is being added in this place, or will be
		}
		return isPastFailoverPeriod(c, m)
	}
	if m.BeingReplaced() == m.Store.ID {
		return m.NotReportingFor > 0
	}
	// The store stopped reporting during its removal or before. A claim that is not marked yet must be marked
	// first, even if the store is Down: without a mark, nothing would ever delete the volume.
	return !hasLiveClaim(m) && isPastFailoverPeriod(c, m)
}

// nextLostMark marks the claim of a store that no longer reports and holds nothing any more, so that it is
// replaced. Stores are replaced one at a time.
func nextLostMark(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if c.Store.StatefulSet == nil || !c.AreStoresKnown() || !isFailoverAllowed(c) || isReplacementUnderWay(c) {
		return nil
	}
	for _, m := range FailoverCandidates(c) {
		if !hasLiveClaim(m) || m.BeingReplaced() != 0 || when.Start.Check(c, m) != nil {
			continue
		}
		return replacement.step(m, markVolume, "store %d in pod %s is lost, and PD has moved its replicas to other "+
			"stores; replacing the store and its volume", m.Store.ID, m.Name)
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

// FailoverCandidates returns the stores that need a failover.
func FailoverCandidates(c *observed.Cluster) []*observed.Member {
	return slices.DeleteFunc(slices.Clone(c.Stores()), func(m *observed.Member) bool { return !needsFailover(c, m) })
}

// needsFailover reports whether a store has not reported to PD for longer than spec.store.failover.period, or does not
// report and is to be replaced on request. The highest store beyond spec.store.replicas is removed instead.
func needsFailover(c *observed.Cluster, m *observed.Member) bool {
	stays := isAmongFirst(m, max(c.Object.Spec.Store.Replicas, c.Store.Replicas()-1))
	isDue := isPastFailoverPeriod(c, m) || m.IsReplacementRequested()
	return m.State == observed.NotReporting && stays && isDue
}

func isFailoverAllowed(c *observed.Cluster) bool {
	failover := c.Object.Spec.Store.Failover
	return *failover.Enabled && *failover.MaxFailoverCount > 0
}

// isAmongFirst reports whether a store belongs to one of the first n pods.
func isAmongFirst(m *observed.Member, n int32) bool { return m.Ordinal >= 0 && m.Ordinal < n }

// hasLiveClaim reports whether a store has a PVC that is not retired.
func hasLiveClaim(m *observed.Member) bool { return m.Claim != nil && !m.IsRetired() }

// isPastFailoverPeriod reports whether a store has not reported to PD for longer than
// spec.store.failover.period. It is false while no store reports at all.
func isPastFailoverPeriod(c *observed.Cluster, m *observed.Member) bool {
	return !c.NoStoreReports() && m.NotReportingFor > c.Object.Spec.Store.Failover.Period.Duration
}

// replacementOutlook describes what happens next to a store that does not report to PD. It requeues the
// cluster for the end of the failover period.
func replacementOutlook(r *manager.Result, c *observed.Cluster, m *observed.Member) string {
	failover := c.Object.Spec.Store.Failover
	switch {
	case !isFailoverAllowed(c):
		return "; spec.store.failover does not allow its replacement"
	case m.NotReportingFor <= failover.Period.Duration:
		r.WillReplace = true
		r.Requeue(failover.Period.Duration - m.NotReportingFor + time.Second)
		return "; the store will be replaced unless it reports again within spec.store.failover.period"
	case IsDrainedWithoutReport(c, m):
		return "; it is being replaced"
	case isUpgradeUnderWay(c):
		return "; it gets no spare while a new spec is being rolled out, and " + replacedAfterMove
	}
	r.WillReplace = true
	return "; it " + replacedAfterMove
}

const replacedAfterMove = "is replaced once PD has moved its replicas to other stores, " +
	"which begins after spec.pd.config.maxStoreDownTime"
