// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// decommission is why a store leaves for good. Whatever the reason, the store leaves in the same way:
//
//  1. Its leaders move to other stores, and PD drains it. It can never serve again.
//  2. Its claim is marked, so that nothing but the old pod mounts the volume.
//  3. Once it holds nothing, it becomes a tombstone.
//  4. Its pod and its claim are deleted. The StatefulSet creates both again if the spec asks for the ordinal.
//
// PD itself moves the replicas of a store that is lost, so the first step is left out. The table in
// pkg/controller/cellcluster/operations.go says when each step may be taken.
type decommission struct {
	purpose    string // of the leader eviction
	annotation string // marks the PVC
	// markFirst means that the PVC is marked before PD drains the store. Otherwise a store that is to be replaced
	// could be taken for a store that is to be removed.
	markFirst bool

	// waiting and noRoom are messages whose argument names the stores. The others begin with a store's ID and pod.
	waiting, noRoom                                    string
	marking, evicting, unknown, tooFewStores, draining string
}

var removal = &decommission{
	purpose:      "remove",
	annotation:   naming.AnnotationRetired,
	waiting:      "waiting to remove %s",
	noRoom:       "cannot remove %s",
	marking:      "removing store %d in pod %s: retiring its volume",
	evicting:     "removing store %d in pod %s: moving the leaders away",
	unknown:      "removing store %d in pod %s",
	tooFewStores: "removing store %d in pod %s: PD moves its cells away once %d stores are up; %d are up now",
	draining:     "removing store %d in pod %s: PD is moving its cells away, %d left",
}

var replacement = &decommission{
	purpose:      "replace",
	annotation:   naming.AnnotationReplacing,
	markFirst:    true,
	waiting:      "waiting to replace %s",
	noRoom:       "waiting to replace %s", // a spare may still come
	marking:      "replacing store %d in pod %s: marking its volume for replacement",
	evicting:     "replacing store %d in pod %s: moving the leaders away",
	unknown:      "replacing store %d in pod %s",
	tooFewStores: "replacing store %d in pod %s: PD moves its cells away once %d stores are up; %d are up now",
	draining:     "replacing store %d in pod %s: PD is moving its cells away, %d left",
}

// The steps of a decommission, as the status shows them.
const (
	evictLeaders manager.Action = "EvictLeaders"
	retireVolume manager.Action = "RetireVolume"
	markVolume   manager.Action = "MarkVolume"
	keepVolume   manager.Action = "KeepVolume"
	tombstone    manager.Action = "Tombstone"
	deleteClaim  manager.Action = "DeleteVolumeClaim"
	deletePod    manager.Action = "DeletePod"
	addSpare     manager.Action = "AddSpare"

	// Drain waits until PD has drained a store, and then makes the store a tombstone.
	Drain manager.Action = "Drain"
	// RemovePod removes the pod with the highest ordinal.
	RemovePod manager.Action = "RemovePod"
)

// step returns a step for a store.
func (d *decommission) step(m *observed.Member, action manager.Action, format string, args ...any) *manager.Step {
	return &manager.Step{Member: m, Action: action, Purpose: d.purpose, Message: fmt.Sprintf(format, args...)}
}

// begin returns the next step for a store that PD does not drain yet. what names the stores in messages.
func (d *decommission) begin(
	c *observed.Cluster, m *observed.Member, when *manager.Conditions, what string,
) *manager.Step {
	begun := !evictingLeadersSince(m.Pod, d.purpose).IsZero()
	why := when.Start.Check(c, m)
	switch {
	case !begun && why != nil:
		return d.step(m, "", d.waiting, what).BlockedBy(why)
	case m.Store == nil:
		return d.step(m, "", d.waiting, what).BlockedBy(fmt.Errorf("PD knows no store in pod %s", m.Name))
	}
	if obstacle := when.Always.Check(c, m); obstacle != nil {
		return d.step(m, "", d.noRoom, what).BlockedBy(obstacle)
	}
	step := d.step(m, evictLeaders, d.evicting, m.Store.ID, m.Name).BlockedBy(why)
	if d.markFirst && m.BeingReplaced() != m.Store.ID {
		step = d.step(m, markVolume, d.marking, m.Store.ID, m.Name)
	}
	step.Begun = begun
	return step
}

// drainStep returns the next step for a store that PD drains.
func (d *decommission) drainStep(c *observed.Cluster, m *observed.Member) *manager.Step {
	if why := c.CheckStoresKnown(); why != nil {
		return d.step(m, Drain, d.unknown, m.Store.ID, m.Name).BlockedBy(why)
	}
	if up, replicas := len(c.UpStores()), c.PDState.System.MaxReplicas; up < replicas {
		return d.step(m, Drain, d.tooFewStores, m.Store.ID, m.Name, replicas, up)
	}
	return d.step(m, Drain, d.draining, m.Store.ID, m.Name, m.Store.CellCount)
}

// nextFunc is the type of Procedure.Next.
type nextFunc = func(*observed.Cluster, *manager.Conditions) *manager.Step

// decommissioning returns the procedure that carries out the steps that next picks.
func decommissioning(kind manager.Kind, next nextFunc, drains *drainObservations) manager.Procedure {
	prepare := func(ctx context.Context, t *manager.Turn) (ready bool, err error) {
		switch t.Action {
		case evictLeaders:
			return moveLeadersAway(ctx, t)
		case retireVolume, markVolume, keepVolume:
			return false, updateMark(ctx, t)
		case Drain, tombstone:
			return confirmDrained(ctx, t, drains)
		}
		return true, nil
	}
	return manager.Procedure{Kind: kind, Next: next, Prepare: prepare, Run: runDecommission}
}

// runDecommission carries out the steps that cannot be undone.
func runDecommission(ctx context.Context, t *manager.Turn) error {
	switch m := t.Member; t.Action {
	case evictLeaders:
		return startDrain(ctx, t)
	case Drain, tombstone:
		return makeTombstone(ctx, t)
	case RemovePod:
		event := fmt.Sprintf("Removed pod %s; %d stores remain", m.Name, m.Ordinal)
		return t.Resize(ctx, &t.Cluster.Store, m.Ordinal, event)
	}
	return fmt.Errorf("step %s does not belong to a decommission", t.Action)
}

// startDrain tells PD to drain a store.
func startDrain(ctx context.Context, t *manager.Turn) error {
	id := t.Member.Store.ID
	if err := t.PD.DownStore(ctx, id); err != nil {
		return fmt.Errorf("take store %d down: %w", id, err)
	}
	t.RetryAfter(leaderPollInterval)
	t.RecordEvent("Told PD to drain store %d in pod %s", id, t.Member.Name)
	return nil
}

// updateMark marks the PVC of a store that leaves, or removes the mark. The mark is the store's ID, or 0 if no store
// has ever come up in the pod.
func updateMark(ctx context.Context, t *manager.Turn) error {
	d := replacement
	switch t.Action {
	case keepVolume:
		return manager.UnmarkClaim(ctx, t.Controls, t.Member)
	case retireVolume:
		d = removal
	}
	id := t.Member.LastTombstone
	if t.Member.Store != nil {
		id = t.Member.Store.ID
	}
	return manager.MarkClaim(ctx, t.Controls, t.Member, d.annotation, id)
}

// confirmDrained reports whether two observations under one PD leader have confirmed that a store holds nothing.
func confirmDrained(ctx context.Context, t *manager.Turn, drains *drainObservations) (ready bool, err error) {
	c, m := t.Cluster, t.Member
	if m.Ordinal >= c.Store.Replicas() {
		stopped, err := manager.IsMemberStopped(ctx, t.Controls, c, naming.Store, m.Ordinal)
		if err != nil || !stopped {
			return false, err
		}
	}
	if m.ListedCells, err = t.PD.StoreCells(ctx, m.Store.ID); err != nil {
		return false, fmt.Errorf("list the cells of store %d: %w", m.Store.ID, err)
	}
	// The cells must have reported between the two observations, too.
	config := c.Object.Spec.Store.Config
	heartbeat := max(config.StoreHeartbeatInterval.Duration, config.CellHeartbeatInterval.Duration)
	if !drains.confirmed(c.Object.UID, m.Store, c.PDState, t.CheckConditions() == nil, heartbeat) {
		t.RetryAfter(heartbeat)
		return false, nil
	}
	return true, nil
}

func makeTombstone(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	if err := t.PD.TombstoneStore(ctx, m.Store.ID); err != nil {
		return fmt.Errorf("make store %d a tombstone: %w", m.Store.ID, err)
	}
	t.RetryAfter(leaderPollInterval)
	t.RecordEvent("Store %d%s is empty and has become a tombstone", m.Store.ID, inPod(m))
	return nil
}

// inPod names the pod of a store, for use in a message; "" if the store is not one of the cluster's.
func inPod(m *observed.Member) string {
	if m.Name == "" {
		return ""
	}
	return " in pod " + m.Name
}
