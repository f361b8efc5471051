// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

const restart manager.Action = "Restart"

// Upgrader restarts the PDs with a new spec.
type Upgrader struct{ controls *control.Controls }

// Upgrade restarts one PD at a time, and the leader last.
func (Upgrader) Upgrade() manager.Procedure {
	return manager.Procedure{Kind: manager.RollingUpdate, Next: nextUpgrade, Run: runUpgrade}
}

// Repair restarts a broken pod with a corrected spec, whatever the health of the cluster.
func (u Upgrader) Repair(ctx context.Context, c *observed.Cluster, r *manager.Result) error {
	return manager.RepairBrokenPods(ctx, c, &c.PD, u.controls, r)
}

// nextUpgrade restarts PDs with a new spec, one at a time. The leader restarts last: every change of the leader
// costs about 7 s without PD.
func nextUpgrade(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	outdated := manager.OutdatedPods(&c.PD)
	if len(outdated) == 0 {
		return nil
	}
	tooFew := c.PDState != nil && len(c.PDState.Members) < minFaultTolerant
	if tooFew && c.Object.Spec.PD.Replicas > c.PD.Replicas() && len(manager.RestartablePods(c, &c.PD)) == 0 {
		return nil // these PDs can only restart once there are more
	}
	leader := c.PDLeaderPod()
	target := outdated[0]
	for _, p := range manager.RestartablePods(c, &c.PD) {
		if target = p; p.Name != leader {
			break
		}
	}
	step := &manager.Step{Member: target}
	if why := when.Start.Check(c, target); why != nil {
		step.Message = fmt.Sprintf("%s; waiting to restart pod %s", manager.UpgradeProgress(&c.PD), target.Name)
		return step.BlockedBy(why)
	}
	step.Action = restart
	step.Message = fmt.Sprintf("%s; restarting pod %s", manager.UpgradeProgress(&c.PD), target.Name)
	return step
}

// runUpgrade restarts a PD.
func runUpgrade(ctx context.Context, t *manager.Turn) error {
	if err := checkOthersHealthy(ctx, t, t.Cluster.PD.WithPods()); err != nil {
		return fmt.Errorf("restart pod %s: %w", t.Member.Name, err)
	}
	if err := manager.RestartPod(ctx, t.Controls, t.Member); err != nil {
		return err
	}
	t.RecordEvent("Restarted pod %s with the new spec", t.Member.Name)
	return nil
}

// checkOthersHealthy asks PDs whether they are healthy at this moment, except for the one of the step.
func checkOthersHealthy(ctx context.Context, t *manager.Turn, members []*observed.Member) error {
	for _, m := range members {
		if m.Ordinal == t.Member.Ordinal {
			continue
		}
		healthy, err := t.PD.Health(ctx, observed.PDEndpoint(m.Pod))
		if err != nil {
			return fmt.Errorf("check the health of pod %s: %w", m.Name, err)
		}
		if !healthy {
			return fmt.Errorf("pod %s is not healthy, and all other PDs must be", m.Name)
		}
	}
	return nil
}
