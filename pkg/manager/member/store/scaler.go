// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"fmt"
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Scaler changes the number of stores. Stores are added at once; see Replicas. Stores beyond spec.store.replicas are
// removed one at a time, the highest ordinal first; see decommission for the steps.
//
// A removal begins when spec.updatePolicy allows it, the cluster is healthy, and the other stores have room for the
// data. PD drains the store once its leaders have moved away, and the pod goes once the store is a tombstone. The rows
// RemoveStore and FinishStoreRemoval in pkg/controller/cellcluster/operations.go enforce these conditions.
type Scaler struct{ drains *drainObservations }

// ScaleIn moves the leaders away from the highest store, and then has PD drain it.
func (s Scaler) ScaleIn() manager.Procedure {
	return decommissioning(manager.Scaling, nextRemoval, s.drains)
}

// FinishScaleIn makes a drained store a tombstone and removes its pod. It also removes a store that is unused.
func (s Scaler) FinishScaleIn() manager.Procedure {
	return decommissioning(manager.Scaling, nextRemovalInProgress, s.drains)
}

// DrainAgain repeats the order to drain a store if PD has forgotten it.
func (s Scaler) DrainAgain() manager.Procedure {
	return decommissioning(manager.Scaling, nextRepeatedDrain, s.drains)
}

// nextRemoval begins to remove the highest store.
func nextRemoval(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	last := c.Store.Last()
	if c.Store.Replicas() <= c.Object.Spec.Store.Replicas || last.BeingReplaced() != 0 || isRemovalUnderWay(c) {
		return nil
	}
	return removal.begin(c, last, when, storesToRemove(c))
}

// storesToRemove says how many stores are still to be removed, for use in a message.
func storesToRemove(c *observed.Cluster) string {
	return fmt.Sprintf("%d of %d stores", c.Store.Replicas()-c.Object.Spec.Store.Replicas, c.Store.Replicas())
}

// excessStores returns the stores beyond spec.store.replicas, unless they may be spares that are still needed.
func excessStores(c *observed.Cluster) []*observed.Member {
	if !areWantedStoresServing(c) {
		return nil
	}
	return c.Store.Range(c.Object.Spec.Store.Replicas, c.Store.Replicas())
}

// isRemovalUnderWay reports whether the removal of the highest store must finish first.
func isRemovalUnderWay(c *observed.Cluster) bool {
	return nextRepeatedDrain(c, &manager.Conditions{}) != nil || nextRemovalInProgress(c, nil) != nil
}

// nextRepeatedDrain has PD drain a store again. A late heartbeat has changed Down back to Up, but only in the
// memory of PD's leader.
func nextRepeatedDrain(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	last := c.Store.Last()
	if !last.IsRetired() || last.Store == nil || last.State == observed.Draining || !c.AreStoresKnown() {
		return nil
	}
	step := removal.step(last, evictLeaders, "removing store %d in pod %s: telling PD again to drain it",
		last.Store.ID, last.Name)
	step.Begun = true
	return step.BlockedBy(when.Start.Check(c, last))
}

// nextRemovalInProgress finishes the removal of a store that PD drains, or of one that is unused.
func nextRemovalInProgress(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	have, want := c.Store.Replicas(), c.Object.Spec.Store.Replicas
	last := c.Store.Last()
	switch {
	case have == 0 || last.BeingReplaced() != 0:
		return nil // it is replaced first; the store that follows can then be removed
	case last.State == observed.Draining && !last.IsRetired() && have <= want:
		return nil // drained by hand, or for a removal that is no longer wanted: it is replaced
	case last.State == observed.Draining && !last.IsRetired() && last.Claim != nil:
		return removal.step(last, retireVolume, removal.marking, last.Store.ID, last.Name)
	case last.State == observed.Draining:
		if why := OthersHaveRoom(c, last); have < want && why != nil && c.AreStoresKnown() {
			return removal.step(last, keepVolume,
				"replacing store %d in pod %s instead of removing it, so that stores can be added: %s",
				last.Store.ID, last.Name, why)
		}
		return removal.drainStep(c, last)
	case last.IsRetired() && !c.AreStoresKnown():
		return removal.step(last, "", "waiting to remove pod %s", last.Name).BlockedBy(c.CheckStoresKnown())
	case last.IsRetired() && last.Store == nil:
		return removal.step(last, RemovePod, "removing pod %s, whose store is a tombstone", last.Name)
	case last.IsRetired() || have <= want:
		return nil
	}
	why := unusedReason(c, last)
	switch {
	case why == "":
		return nil
	case last.Claim == nil:
		return removal.step(last, RemovePod, "removing %s: removing pod %s, %s", storesToRemove(c), last.Name, why)
	}
	return removal.step(last, retireVolume, "removing %s: retiring the volume of pod %s, %s",
		storesToRemove(c), last.Name, why)
}

// unusedReason explains why the highest store can be removed whatever the health of the others: it holds no
// data that counts, and it does not work. It returns "" if that is not certain. Requiring full health would
// deadlock, since a broken store itself makes the cluster unhealthy.
func unusedReason(c *observed.Cluster, last *observed.Member) string {
	if !c.AreStoresKnown() || !areWantedStoresServing(c) {
		return "" // it may be a spare that is still needed
	}
	isStuck := last.Pod != nil && !observed.IsPodReady(last.Pod) && last.Pod.DeletionTimestamp == nil
	switch {
	case last.State == observed.Tombstone:
		return fmt.Sprintf("since store %d is a tombstone", last.LastTombstone)
	case last.State == observed.NotReporting && isPastFailoverPeriod(c, last) && IsDrainedWithoutReport(c, last):
		return fmt.Sprintf("since store %d is lost, and PD has moved its replicas to other stores", last.Store.ID)
	case last.State == observed.Unregistered && isStuck:
		return "since no store has ever started in it"
	}
	return ""
}

// areWantedStoresServing reports whether all stores that the spec asks for serve and are to stay.
func areWantedStoresServing(c *observed.Cluster) bool {
	return !slices.ContainsFunc(c.Store.Range(0, c.Object.Spec.Store.Replicas), func(m *observed.Member) bool {
		return m.State != observed.Reporting || m.BeingReplaced() != 0 || m.IsReplacementRequested()
	})
}
