// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

const (
	markPod     manager.Action = "Mark"
	restartNow  manager.Action = "Restart"
	endEviction manager.Action = "EndLeaderEviction"
)

// Upgrader restarts the stores with a new spec.
type Upgrader struct{ controls *control.Controls }

// Upgrade restarts one store at a time, after its leaders have moved away.
func (Upgrader) Upgrade() manager.Procedure {
	return manager.Procedure{Kind: manager.RollingUpdate, Next: nextUpgrade, Prepare: moveLeadersAway, Run: runUpgrade}
}

// LetLeadersReturn ends the eviction of leaders when updates are held back again.
func (Upgrader) LetLeadersReturn() manager.Procedure {
	return manager.Procedure{Kind: manager.RollingUpdate, Next: nextLeaderReturn, Run: runLeaderReturn, Immediate: true}
}

// Repair restarts a broken pod with a corrected spec, whatever the health of the cluster.
func (u Upgrader) Repair(ctx context.Context, c *observed.Cluster, r *manager.Result) error {
	return manager.RepairBrokenPods(ctx, c, &c.Store, u.controls, r)
}

// nextUpgrade restarts stores with a new spec, one at a time. The leaders move away from a store first, since clients
// would otherwise have to wait for an election.
func nextUpgrade(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	outdated := manager.OutdatedPods(&c.Store)
	if len(outdated) == 0 {
		return nil
	}
	purpose := upgradePurpose(c)
	target := outdated[0]
	if restartable := manager.RestartablePods(c, &c.Store); len(restartable) > 0 {
		outdated, target = restartable, restartable[0]
	}
	// A store whose leaders are already moving is finished first.
	for _, m := range outdated {
		if !evictingLeadersSince(m.Pod, purpose).IsZero() {
			target = m
		}
	}
	begun, overdue := !evictingLeadersSince(target.Pod, purpose).IsZero(), isEvictionOverdue(c, target)
	step := &manager.Step{Member: target, Purpose: purpose, Begun: begun}
	why, progress := when.Start.Check(c, target), manager.UpgradeProgress(&c.Store)
	switch {
	case !begun && why != nil:
		step.Message = fmt.Sprintf("%s; waiting to restart pod %s", progress, target.Name)
		return step.BlockedBy(why)
	case !begun:
		step.Action = markPod
	case overdue && c.Object.Spec.Store.EvictLeaderTimeoutPolicy == v1alpha1.EvictProceed:
		step.Action = restartNow
		step.Message = fmt.Sprintf("%s; restarting pod %s with leaders on it, since spec.store.evictLeaderTimeout "+
			"has passed", progress, target.Name)
		return step.BlockedBy(why)
	default:
		step.Action = evictLeaders
	}
	step.Message = fmt.Sprintf("%s; moving the leaders away from pod %s", progress, target.Name)
	if why == nil && overdue {
		step.Message += ", for longer than spec.store.evictLeaderTimeout; to restart it anyway, " +
			"set spec.store.evictLeaderTimeoutPolicy to Proceed"
	}
	return step.BlockedBy(why)
}

// isUpgradeUnderWay reports whether a new spec is being rolled out, and is not held back. Lost stores cannot wait for a
// window.
func isUpgradeUnderWay(c *observed.Cluster) bool {
	return c.Store.IsRollingOut() && !manager.AreUpdatesHeld(c)
}

// isEvictionOverdue reports whether the leaders have been moving away from a store for an upgrade for longer than
// spec.store.evictLeaderTimeout.
func isEvictionOverdue(c *observed.Cluster, m *observed.Member) bool {
	since := evictingLeadersSince(m.Pod, upgradePurpose(c))
	return !since.IsZero() && c.Now.Sub(since) > c.Object.Spec.Store.EvictLeaderTimeout.Duration
}

// runUpgrade restarts a store.
func runUpgrade(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	if t.Action != restartNow {
		if ok, err := blockTransfersAndRecheck(ctx, t, m.Store.ID); err != nil || !ok {
			t.RetryAfter(slotRetryInterval)
			return err
		}
	}
	if err := manager.RestartPod(ctx, t.Controls, m); err != nil {
		return err
	}
	what := "with the new spec"
	if m.HasNewLocation {
		what = "to report its new zone and rack to PD"
	}
	t.RecordEvent("Restarted pod %s %s; it still led %d cells", m.Name, what, t.Cluster.LeaderCount(m.Store.ID))
	return nil
}

// nextLeaderReturn lets a store lead cells again if its restart or removal was about to begin and may no longer, as
// when a window closes. Otherwise the time in which its leaders moved away would count in the next window, too.
func nextLeaderReturn(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	if c.Store.StatefulSet == nil || !manager.AreUpdatesHeld(c) {
		return nil
	}
	for _, m := range c.Store.WithPods() {
		restarts, leaves := evictingLeadersSince(m.Pod, upgradePurpose(c)), evictingLeadersSince(m.Pod, removal.purpose)
		begun := m.State == observed.Draining || m.IsRetired() // its removal is finished in any case
		if m.Pod.DeletionTimestamp == nil && !begun && (!restarts.IsZero() || !leaves.IsZero()) {
			return &manager.Step{
				Member: m, Action: endEviction,
				Message: fmt.Sprintf("updates are held back again, so pod %s may lead cells", m.Name),
			}
		}
	}
	return nil
}

// runLeaderReturn removes the mark of a leader eviction. PD then moves leaders to the store by itself. Another mark
// lets the status say that the window was too short.
func runLeaderReturn(ctx context.Context, t *manager.Turn) error {
	marks := map[string]*string{naming.AnnotationEvicting: nil, naming.AnnotationInterrupted: new("true")}
	if err := t.Controls.PodControl.PatchMetadata(ctx, t.Member.Pod, control.Metadata{Annotations: marks}); err != nil {
		return err
	}
	t.RecordEvent("Stopped moving the leaders away from pod %s, since updates are held back again", t.Member.Name)
	return nil
}
