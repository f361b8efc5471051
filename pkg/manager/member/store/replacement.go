// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"
	"strconv"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// A store is replaced in place, with a new volume and a new store ID. There are three reasons for it: a user asks for
// it, somebody has had PD drain the store, or the store is lost. PD moves the replicas of a lost store by itself after
// spec.pd.config.maxStoreDownTime, and a spare store takes them.

// nextReplacement begins to replace a store that serves, since a user has requested it.
func nextReplacement(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	m := storeToReplace(c)
	if c.Store.StatefulSet == nil || !c.AreStoresKnown() || m == nil {
		return nil
	}
	if when.Start.Check(c, m) != nil && isPDUpgradeDue(c) {
		return nil // the new spec of the PDs may be what makes the cluster healthy
	}
	return replacement.begin(c, m, when, fmt.Sprintf("store %d in pod %s", m.Store.ID, m.Name))
}

// nextReplacementInProgress finishes the replacement of a store that PD drains and that is not to be removed.
func nextReplacementInProgress(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	if !c.AreStoresKnown() {
		return nil
	}
	for _, m := range c.Stores() {
		if m.State != observed.Draining || !isAmongFirst(m, c.Store.Replicas()) || !hasLiveClaim(m) {
			continue
		}
		isNextToBeRemoved := m.Ordinal == c.Store.Replicas()-1 && c.Store.Replicas() > c.Object.Spec.Store.Replicas
		if id := m.BeingReplaced(); id == 0 && isNextToBeRemoved {
			continue // it is removed
		} else if id != m.Store.ID {
			return replacement.step(m, markVolume, "replacing store %d in pod %s, since PD is draining it, "+
				"which cannot be undone: marking its volume for replacement", m.Store.ID, m.Name)
		}
		return replacement.drainStep(c, m)
	}
	return nil
}

// nextRecreation deletes the claim and the pod of a replaced store, so that the StatefulSet recreates both.
func nextRecreation(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	for _, m := range c.Store.Wanted() {
		if when.Start.Check(c, m) != nil {
			continue
		}
		id := replacedStoreID(c, m)
		switch {
		case m.ClaimTerminating() && m.Store != nil:
			// A new store has started on the terminating volume. It is drained first, like any store whose claim is
			// deleted.
		case m.Store != nil:
			// The volume was wiped, and a new store could start on it as soon as the old one was a tombstone.
			return replacement.step(m, keepVolume,
				"pod %s already has a new store in place of store %d, so it is not replaced", m.Name, id)
		case !m.ClaimTerminating():
			return replacement.step(m, deleteClaim,
				"replacing store %d in pod %s: deleting its volume claim and the pod", id, m.Name)
		case m.Pod != nil && m.Pod.DeletionTimestamp == nil:
			return replacement.step(m, deletePod, "replacing store %d in pod %s: deleting the pod", id, m.Name)
		}
	}
	return nil
}

// replacedStoreID returns the ID of the store whose volume a member is to give up, or 0.
func replacedStoreID(c *observed.Cluster, m *observed.Member) uint64 {
	if id := m.BeingReplaced(); id != 0 {
		return id
	}
	return unmarkedTombstone(c, m)
}

// unmarkedTombstone returns the ID of a tombstone whose data is still on a member's volume although the claim
// is not marked, for example a tombstone made by hand. Such a store can never start again. The ID is 0 if there
// is no such tombstone, or if the pod was ready until recently.
func unmarkedTombstone(c *observed.Cluster, m *observed.Member) uint64 {
	spec := &c.Object.Spec.Store
	isDown := m.Pod != nil && m.Store == nil && observed.NotReadyFor(m.Pod, c.Now) > spec.Failover.Period.Duration
	if !isDown || !hasLiveClaim(m) || m.Ordinal >= spec.Replicas {
		return 0
	}
	id, err := strconv.ParseUint(m.Claim.Labels[naming.LabelStoreID], 10, 64)
	if err != nil {
		return 0
	}
	return id
}

// storeToReplace returns a store that still serves and whose replacement a user has requested; nil if there is none.
func storeToReplace(c *observed.Cluster) *observed.Member {
	for _, m := range c.Store.Range(0, c.Object.Spec.Store.Replicas) {
		if m.State == observed.Reporting && m.IsReplacementRequested() {
			return m
		}
	}
	return nil
}

// runRecreation deletes the claim of a replaced store and right after it the pod, so that the pod does not
// start again on the volume that is being deleted.
func runRecreation(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	if t.Action == keepVolume {
		return updateMark(ctx, t)
	}
	// A crashing pod changes all the time, and the cache lags behind.
	pod, err := t.Controls.Live.Pod(ctx, t.Cluster.Object.Namespace, m.Name)
	if err != nil {
		return fmt.Errorf("get pod %s: %w", m.Name, err)
	}
	if !m.ClaimTerminating() {
		if err := t.Controls.PVCControl.Delete(ctx, m.Claim); err != nil {
			return err
		}
		t.RecordEvent("Deleted volume claim %s, whose store is a tombstone", m.Claim.Name)
	}
	if pod == nil || pod.DeletionTimestamp != nil || m.Pod == nil || m.Pod.UID != pod.UID {
		return nil
	}
	if err := t.Controls.PodControl.Delete(ctx, pod); err != nil {
		return err
	}
	t.RecordEvent("Deleted pod %s, to recreate it with a new volume", m.Name)
	return nil
}
