// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// A spare is a store beyond spec.store.replicas. It takes the replicas of a store that does not report to PD
// or is being replaced. Nothing records a spare: it is wanted as long as the reason for it can be observed.
// Once the cluster is healthy again, the spare is removed as the store with the highest ordinal.

// spareCount returns the number of stores beyond spec.store.replicas.
func spareCount(c *observed.Cluster) int32 {
	return max(c.Store.Replicas()-c.Object.Spec.Store.Replicas, 0)
}

// nextSpare adds a spare.
func nextSpare(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	why := SpareReason(c)
	next := c.Store.Next()
	if why == "" || when.Start.Check(c, next) != nil {
		return nil
	}
	return replacement.step(next, addSpare, "adding spare store %s: %s", next.Name, why)
}

func runSpare(ctx context.Context, t *manager.Turn) error {
	event := fmt.Sprintf("Added spare pod %s: %s", t.Member.Name, SpareReason(t.Cluster))
	return t.Resize(ctx, &t.Cluster.Store, t.Member.Ordinal+1, event)
}

// SpareReason explains why a spare is to be added; "" if none is needed.
func SpareReason(c *observed.Cluster) string {
	if c.Store.StatefulSet == nil || !c.IsBootstrapped() || !c.AreStoresKnown() ||
		c.Store.Replicas() < c.Object.Spec.Store.Replicas {
		return ""
	}
	if isRemovalUnderWay(c) {
		return ""
	}
	if why := spareForFailure(c); why != "" {
		return why
	}
	if why := spareForDrain(c); why != "" {
		return why
	}
	return spareForReplacement(c)
}

// spareForFailure asks for a spare for each store that no longer reports to PD, one after another and up to
// spec.store.failover.maxFailoverCount. Stores that are being drained need a spare, too.
func spareForFailure(c *observed.Cluster) string {
	failover := c.Object.Spec.Store.Failover
	candidates := FailoverCandidates(c)
	have, wanted := spareCount(c), int32(len(candidates)+len(storesDrainingForReplacement(c)))
	if have > 0 && isSparePastFailoverPeriod(c, c.Store.Last()) {
		wanted++ // the highest spare does not report, so it replaces nothing
	}
	if !*failover.Enabled || len(candidates) == 0 || have >= wanted || have >= *failover.MaxFailoverCount {
		return ""
	}
	// During a rollout a store is down because of the new spec, and a spare would be down as well.
	if isUpgradeUnderWay(c) || !areSparesServing(c) {
		return ""
	}
	return fmt.Sprintf("store %d in pod %s has not reported to PD for longer than spec.store.failover.period",
		candidates[0].Store.ID, candidates[0].Name)
}

// spareForDrain asks for a spare if a store is being drained and too few others are up to take over its data.
func spareForDrain(c *observed.Cluster) string {
	if !canAddSpare(c) || len(c.UpStores()) >= c.PDState.System.MaxReplicas {
		return ""
	}
	if draining := storesDrainingForReplacement(c); len(draining) > 0 {
		return fmt.Sprintf("store %d in pod %s is being drained, and too few other stores are up to take over "+
			"its data", draining[0].Store.ID, draining[0].Name)
	}
	return ""
}

// storesDrainingForReplacement returns the stores that PD is draining although the spec asks for them.
func storesDrainingForReplacement(c *observed.Cluster) []*observed.Member {
	return slices.DeleteFunc(slices.Clone(c.Stores()), func(m *observed.Member) bool {
		return m.State != observed.Draining || !isAmongFirst(m, c.Object.Spec.Store.Replicas)
	})
}

// spareForReplacement asks for a spare if a store is to be replaced on request and cannot be drained without one.
func spareForReplacement(c *observed.Cluster) string {
	m := storeToReplace(c)
	if m == nil || !canAddSpare(c) || c.CheckHealth() != nil || OthersHaveRoom(c, m) == nil {
		return ""
	}
	return fmt.Sprintf("store %d in pod %s is to be replaced, and the other stores cannot take over its data",
		m.Store.ID, m.Name)
}

// canAddSpare reports whether a spare may be added for a store that is drained on request: there is none yet, or the
// existing ones do not report to PD. Those are replaced like any other store as soon as they are not the highest.
func canAddSpare(c *observed.Cluster) bool {
	for _, m := range c.Store.Range(c.Object.Spec.Store.Replicas, c.Store.Replicas()) {
		if !isSparePastFailoverPeriod(c, m) {
			return false
		}
	}
	// Only failover replaces a spare that is not the highest.
	failover := c.Object.Spec.Store.Failover
	return spareCount(c) == 0 || *failover.Enabled && spareCount(c) < *failover.MaxFailoverCount
}

// isSparePastFailoverPeriod reports whether a spare itself has not reported to PD for the failover period.
// The highest spare is then removed, and any other is replaced.
func isSparePastFailoverPeriod(c *observed.Cluster, m *observed.Member) bool {
	return m.Store != nil && isPastFailoverPeriod(c, m)
}

// areSparesServing reports whether all spares serve, apart from those past the failover period. The next
// spare waits for the last one.
func areSparesServing(c *observed.Cluster) bool {
	return !slices.ContainsFunc(c.Store.Range(c.Object.Spec.Store.Replicas, c.Store.Replicas()),
		func(m *observed.Member) bool {
			return !isSparePastFailoverPeriod(c, m) &&
				(m.Pod == nil || !observed.IsPodReady(m.Pod) || m.State != observed.Reporting)
		})
}
