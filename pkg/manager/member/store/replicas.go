// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Replicas returns how many stores the StatefulSet should have, and what further stores wait for. Exactly one
// store starts first: several stores that start at once on an empty cluster would each create the first cells. The
// others follow once the status has recorded the bootstrap, so that a restarted operator cannot forget it.
func (Scaler) Replicas(c *observed.Cluster) (replicas int32, wait manager.Cause) {
	have, want := c.Store.Replicas(), c.Object.Spec.Store.Replicas
	if c.Store.StatefulSet == nil && c.IsBootstrapped() {
		have = replicasToRecreate(c) // a deleted StatefulSet is recreated with as many stores as before
	}
	switch {
	case c.IsBootstrapped():
		if have > want || isRemovalUnderWay(c) {
			return have, manager.Cause{} // stores are removed one at a time
		}
		// Stores that still have a volume start first, for example after the cluster was deleted and recreated. This
		// holds even for stores that are to be removed later: their data may be all that is left of a cell.
		want = max(want, replicasWithData(c))
		if blocked := manager.FirstBlockedOrdinal(&c.Store, have, want); blocked < want {
			return blocked, manager.Cause{Reason: v1alpha1.ReasonWaitingForVolume,
				Message: "waiting to add stores: " + OldVolumeDeleted(c, c.Store.Member(blocked)).Error()}
		}
		return want, manager.Cause{}
	case !c.IsPDAvailable():
		return have, manager.Cause{
			Reason: v1alpha1.ReasonWaitingForPD, Message: "waiting to start stores: PD is not available yet",
		}
	case c.PDState.System.AlreadyBootstrapped:
		return max(have, 1), manager.Cause{
			Reason:  v1alpha1.ReasonWaitingForBootstrap,
			Message: "recording that the first store has created the first cells",
		}
	default:
		return max(have, 1), manager.Cause{
			Reason:  v1alpha1.ReasonWaitingForBootstrap,
			Message: "waiting for the first store to create the first cells",
		}
	}
}

// replicasWithData returns the number of replicas that starts all stores with data. A claim with a fitting name proves
// nothing, unless PD or the claim's label names a store.
func replicasWithData(c *observed.Cluster) (n int32) {
	for _, m := range c.Store.WithClaims() {
		if !m.IsRetired() && (m.Store != nil || m.Claim.Labels[naming.LabelStoreID] != "") {
			n = m.Ordinal + 1
		}
	}
	return n
}

// replicasToRecreate returns the number of stores for a StatefulSet that was deleted. It includes a store
// that is being drained, which must run until it is a tombstone.
func replicasToRecreate(c *observed.Cluster) int32 {
	n := c.Store.KnownReplicas()
	if c.PDState == nil || c.PDState.At.IsZero() {
		// The next volume may belong to a store that is still being drained. If not, its pod is
		// removed again.
		if c.Store.Member(n).IsRetired() {
			n++
		}
		return n
	}
	for _, m := range c.Stores() {
		n = max(n, m.Ordinal+1)
	}
	return n
}
