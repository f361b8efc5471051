// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// departure is why a store leaves for good. Whatever the reason, it leaves in the same way:
//
//  1. Its leaders move to other stores, and PD drains it. It can never serve again.
//  2. Its claim is marked, so that nothing but the old pod mounts the volume.
//  3. Once it holds nothing, it becomes a tombstone.
//  4. Its pod and its claim are deleted. The StatefulSet creates both again if the spec asks for the ordinal.
//
// PD itself moves the replicas of a store that is lost, so the first step is left out.
type departure struct {
	verb       string // in messages about what is being done
	purpose    string // of the leader eviction, and in messages about what is awaited
	annotation string // marks the claim
	marking    string // in messages about that
	// markFirst means that the claim is marked before PD drains the store. Otherwise a store that is to be replaced
	// could be taken for one that is to be removed.
	markFirst bool
	// obstructed begins the message that the other stores cannot take over the data. A replacement may still get a spare.
	obstructed string
}

var (
	removal = &departure{verb: "removing", purpose: "remove", annotation: naming.AnnotationRetired, marking: "retiring its volume",
		obstructed: "cannot"}
	replacement = &departure{verb: "replacing", purpose: "replace", annotation: naming.AnnotationReplacing, marking: "marking its volume for replacement",
		markFirst: true, obstructed: "waiting to"}
)

// The steps of a departure, as the status shows them.
const (
	evictLeaders manager.Action = "EvictLeaders"
	retireVolume manager.Action = "RetireVolume"
	markVolume   manager.Action = "MarkVolume"
	keepVolume   manager.Action = "KeepVolume"
	drain        manager.Action = "Drain"
	tombstone    manager.Action = "Tombstone"
	removePod    manager.Action = "RemovePod"
	deleteClaim  manager.Action = "DeleteVolumeClaim"
	deletePod    manager.Action = "DeletePod"
	addSpare     manager.Action = "AddSpare"
)

// step returns a step for a store.
func (d *departure) step(m *observed.Member, action manager.Action, format string, args ...any) *manager.Step {
	return &manager.Step{Member: m, Action: action, Purpose: d.purpose, Message: fmt.Sprintf(format, args...)}
}

// storeStep returns a step whose message begins with what happens to the store.
func (d *departure) storeStep(m *observed.Member, action manager.Action, format string, args ...any) *manager.Step {
	return d.step(m, action, "%s store %d in pod %s%s", d.verb, m.Store.ID, m.Name, fmt.Sprintf(format, args...))
}

// begin returns the next step for a store that PD does not drain yet. what names the stores in messages.
func (d *departure) begin(c *observed.Cluster, m *observed.Member, when *manager.Conditions, what string) *manager.Step {
	begun := !evictingLeadersSince(m.Pod, d.purpose).IsZero()
	why := when.Start.WhyNot(c, m)
	switch {
	case !begun && why != "":
		return d.step(m, "", "waiting to %s %s", d.purpose, what).BlockedBy(why)
	case m.Store == nil:
		return d.step(m, "", "waiting to %s %s", d.purpose, what).BlockedBy("PD knows no store in pod " + m.Name)
	}
	if obstacle := when.Always.WhyNot(c, m); obstacle != "" {
		return d.step(m, "", "%s %s %s", d.obstructed, d.purpose, what).BlockedBy(obstacle)
	}
	if d.markFirst && m.BeingReplaced() != m.Store.ID {
		return d.storeStep(m, markVolume, ": %s", d.marking)
	}
	return d.storeStep(m, evictLeaders, ": moving the leaders away").BlockedBy(why)
}

// drainStep returns the next step for a store that PD drains.
func (d *departure) drainStep(c *observed.Cluster, m *observed.Member) *manager.Step {
	if why := c.StoresUnknown(); why != "" {
		return d.storeStep(m, drain, "").BlockedBy(why)
	}
	if up, replicas := len(c.UpStores()), c.PDState.System.MaxReplicas; up < replicas {
		return d.storeStep(m, drain, ": PD moves its cells away once %d stores are up; %d are up now", replicas, up)
	}
	return d.storeStep(m, drain, ": PD is moving its cells away, %d left", m.Store.CellCount)
}

// Departures carries out the steps of all departures.
type Departures struct{ observations *drainObservations }

// NewDepartures returns Departures.
func NewDepartures() *Departures { return &Departures{newDrainObservations()} }

// Run carries out a step of a departure, or adds a spare.
func (x *Departures) Run(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	switch t.Action {
	case evictLeaders:
		return drainWithoutLeaders(ctx, t)
	case retireVolume:
		return markClaim(ctx, t, removal)
	case markVolume:
		return markClaim(ctx, t, replacement)
	case keepVolume:
		return manager.UnmarkClaim(ctx, t.Controls, m)
	case drain, tombstone:
		return x.tombstoneWhenDrained(ctx, t)
	case deleteClaim, deletePod:
		return deleteClaimAndPod(ctx, t)
	case removePod:
		if m.Store != nil {
			t.RetryAfter(leaderPollInterval)
			return nil
		}
		return resize(ctx, t, m.Ordinal, fmt.Sprintf("Removed pod %s; %d stores remain", m.Name, m.Ordinal))
	case addSpare:
		return resize(ctx, t, m.Ordinal+1, fmt.Sprintf("Added spare pod %s: %s", m.Name, SpareReason(t.Cluster)))
	}
	return nil
}

// drainWithoutLeaders moves the leaders away from a store and then tells PD to drain it.
func drainWithoutLeaders(ctx context.Context, t *manager.Turn) error {
	if _, done, err := moveLeadersAway(ctx, t); err != nil || !done {
		return err
	}
	id := t.Member.Store.ID
	if err := t.PD.DownStore(ctx, id); err != nil {
		return fmt.Errorf("take store %d down: %w", id, err)
	}
	t.RetryAfter(leaderPollInterval)
	t.RecordEvent("Told PD to drain store %d in pod %s", id, t.Member.Name)
	return nil
}

// markClaim records the store that leaves on its claim; 0 if no store has ever come up in the pod.
func markClaim(ctx context.Context, t *manager.Turn, d *departure) error {
	id := t.Member.LastTombstone
	if t.Member.Store != nil {
		id = t.Member.Store.ID
	}
	return manager.MarkClaim(ctx, t.Controls, t.Member, d.annotation, id)
}

// tombstoneWhenDrained makes a store a tombstone once two observations under one PD leader have confirmed that it
// holds nothing.
func (x *Departures) tombstoneWhenDrained(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	if m.Ordinal >= t.Cluster.Store.Replicas() {
		if stopped, err := manager.IsMemberStopped(ctx, t.Controls, t.Cluster, naming.Store, m.Ordinal); err != nil || !stopped {
			return err
		}
	}
	var err error
	if m.ListedCells, err = t.PD.StoreCells(ctx, m.Store.ID); err != nil {
		return fmt.Errorf("list the cells of store %d: %w", m.Store.ID, err)
	}
	// The cells must have reported between the two observations, too.
	config := t.Cluster.Object.Spec.Store.Config
	heartbeat := max(config.StoreHeartbeatInterval.Duration, config.CellHeartbeatInterval.Duration)
	if !x.observations.confirmed(t.Cluster.Object.UID, m.Store, t.Cluster.PDState, t.CannotCommit() == "", heartbeat) {
		t.RetryAfter(heartbeat)
		return nil
	}
	if err := t.PD.TombstoneStore(ctx, m.Store.ID); err != nil {
		return fmt.Errorf("make store %d a tombstone: %w", m.Store.ID, err)
	}
	t.RetryAfter(leaderPollInterval)
	t.RecordEvent("Store %d%s is empty and has become a tombstone", m.Store.ID, inPod(m))
	return nil
}

// deleteClaimAndPod deletes the claim of a replaced store and right after it the pod, so that the pod does not
// start again on the volume that is being deleted.
func deleteClaimAndPod(ctx context.Context, t *manager.Turn) error {
	m := t.Member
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

// resize changes the number of stores, and records an event about it.
func resize(ctx context.Context, t *manager.Turn, replicas int32, event string) error {
	want, err := desired.StoreStatefulSet(t.Cluster.Object, replicas, t.Cluster.LauncherImage)
	if err != nil {
		return err
	}
	if err := manager.ApplyStatefulSet(ctx, t.Cluster, &t.Cluster.Store, want, t.Controls); err != nil {
		return err
	}
	t.RecordEvent("%s", event)
	return nil
}

// inPod names the pod of a store, for use in a message; "" if the store is not one of the cluster's.
func inPod(m *observed.Member) string {
	if m.Name == "" {
		return ""
	}
	return " in pod " + m.Name
}
