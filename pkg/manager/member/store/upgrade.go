// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

const (
	markPod    manager.Action = "Mark"
	restartNow manager.Action = "Restart"
)

// NextUpgrade restarts stores with a new spec, one at a time. The leaders move away from a store first, since clients
// would otherwise have to wait for an election.
func NextUpgrade(c *observed.Cluster, when *manager.Conditions) *manager.Step {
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
	step := &manager.Step{Member: target, Purpose: purpose}
	begun, overdue := !evictingLeadersSince(target.Pod, purpose).IsZero(), isEvictionOverdue(c, target)
	why, progress := when.Start.WhyNot(c, target), manager.UpgradeProgress(&c.Store)
	switch {
	case !begun && why != "":
		step.Message = fmt.Sprintf("%s; waiting to restart pod %s", progress, target.Name)
		return step.BlockedBy(why)
	case !begun:
		step.Action = markPod
	case overdue && c.Object.Spec.Store.EvictLeaderTimeoutPolicy == v1alpha1.EvictProceed:
		step.Action = restartNow
		step.Message = fmt.Sprintf("%s; restarting pod %s with leaders on it, since spec.store.evictLeaderTimeout has passed", progress, target.Name)
		return step.BlockedBy(why)
	default:
		step.Action = evictLeaders
	}
	step.Message = fmt.Sprintf("%s; moving the leaders away from pod %s", progress, target.Name)
	if why == "" && overdue {
		step.Message += ", for longer than spec.store.evictLeaderTimeout; to restart it anyway, set spec.store.evictLeaderTimeoutPolicy to Proceed"
	}
	return step.BlockedBy(why)
}

// isUpgradeUnderWay reports whether a new spec is being rolled out, and is not held back. Lost stores cannot wait for a
// window.
func isUpgradeUnderWay(c *observed.Cluster) bool {
	return c.Store.IsRollingOut() && manager.UpdatesHeld(c) == ""
}

// isEvictionOverdue reports whether the leaders have been moving away from a store for an upgrade for longer than
// spec.store.evictLeaderTimeout.
func isEvictionOverdue(c *observed.Cluster, m *observed.Member) bool {
	since := evictingLeadersSince(m.Pod, upgradePurpose(c))
	return !since.IsZero() && c.Now.Sub(since) > c.Object.Spec.Store.EvictLeaderTimeout.Duration
}

// RunUpgrade carries out a step of an upgrade.
func RunUpgrade(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	leaders, done, err := moveLeadersAway(ctx, t)
	if err != nil || !done {
		return err
	}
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
	t.RecordEvent("Restarted pod %s %s; it still led %d cells", m.Name, what, leaders)
	return nil
}
