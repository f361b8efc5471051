// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// electionTimeout is how long PD may have no leader before a PD is restarted. An election takes little longer
// than the lease of the failed leader: 7 s for a lease of 5 s.
func electionTimeout(c *observed.Cluster) time.Duration {
	return 3*c.Object.Spec.PD.Config.LeaderLease.Duration + 5*time.Second
}

// readyMembers returns the ready pods whose PD is a member. PD knows its members even without a leader.
func readyMembers(c *observed.Cluster) []*observed.Member {
	return slices.DeleteFunc(c.PD.WithPods(), func(m *observed.Member) bool {
		return !observed.IsPodReady(m.Pod) || len(c.PDState.Members) > 0 && m.PD == nil
	})
}

// nextRemediation restarts PDs that have a quorum but no leader, one at a time. A PD that loses its leadership
// while its process survives, for example when it stalls for longer than its lease, never campaigns again. If
// that happens to all PDs, only a restart helps. PDs that have failed for good do not prevent the restart: it
// may cost the quorum for a moment, but a quorum without a leader is of no use.
func nextRemediation(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if c.PD.StatefulSet == nil || c.PDState == nil || !errors.Is(c.PDState.Err, pdapi.ErrNoLeader) {
		return nil
	}
	if slices.ContainsFunc(c.PD.Pods(), func(p *corev1.Pod) bool { return observed.IsRecovering(p, c.Now) }) {
		return nil // it may become the leader once it is back
	}
	if m := missingMember(c); m != nil {
		return &manager.Step{Member: m,
			Message: fmt.Sprintf("PD has no leader; waiting for pod %s, which may become the leader: "+
				"see kubectl describe statefulset %s", m.Name, c.PD.StatefulSet.Name)}
	}
	serving := readyMembers(c)
	if 2*len(serving) <= cmp.Or(len(c.PDState.Members), len(c.Object.Status.PD.Members), int(c.PD.Replicas())) {
		return nil // without a quorum there can be no leader
	}
	if last := unreadyRestartedMember(c); last != nil {
		return &manager.Step{Member: last,
			Message: fmt.Sprintf("PD has no leader; waiting until pod %s, which was restarted last, is ready: "+
				"see kubectl describe pod %s", last.Name, last.Name)}
	}
	stableSince := c.PDState.FailedSince
	var obstacle error
	var target *observed.Member
	for _, m := range serving {
		why := when.Start.Check(c, m)
		obstacle = cmp.Or(why, obstacle)
		// Pods that started later have had their turn.
		isOldest := target == nil || observed.StartedAt(m.Pod).Before(observed.StartedAt(target.Pod))
		if isOldest && !m.ClaimTerminating() && why == nil {
			target = m
		}
		if since := observed.ReadinessChangedAt(m.Pod); since.After(stableSince) {
			stableSince = since
		}
	}
	step := &manager.Step{}
	if target == nil {
		if obstacle == nil {
			return nil // their claims have been deleted, as the status says
		}
		step.Message = "PD has a quorum but no leader, and no PD can be restarted"
		return step.BlockedBy(obstacle)
	}
	step.Member = target
	if c.Now.Sub(stableSince) < electionTimeout(c) {
		step.Message = "PD has a quorum but no leader; waiting for an election before restarting a PD"
		return step
	}
	step.Action = restart
	step.Message = fmt.Sprintf("PD has a quorum but no leader; restarting pod %s", target.Name)
	return step
}

// unreadyRestartedMember returns a member whose pod was created after PD lost its leader and has not been ready
// yet; nil if there is none. Whatever prevents that may also affect the next pod.
func unreadyRestartedMember(c *observed.Cluster) *observed.Member {
	for _, m := range c.PD.WithPods() {
		if m.Pod.CreationTimestamp.After(c.PDState.FailedSince) && !observed.IsPodReady(m.Pod) &&
			!observed.HasLostReadiness(m.Pod) {
			return m
		}
	}
	return nil
}

// missingMember returns a member whose pod the StatefulSet is about to create. It may become the leader. Pods of
// non-members do not count, nor do pods that wait for their old claim to be deleted.
func missingMember(c *observed.Cluster) *observed.Member {
	for _, m := range c.PD.Missing() {
		if !m.ClaimTerminating() && (len(c.PDState.Members) == 0 || m.PD != nil) {
			return m
		}
	}
	return nil
}

// runRemediation restarts a PD.
func runRemediation(ctx context.Context, t *manager.Turn) error {
	if err := checkOthersHealthy(ctx, t, readyMembers(t.Cluster)); err != nil {
		return fmt.Errorf("restart pod %s: %w", t.Member.Name, err)
	}
	if err := manager.RestartPod(ctx, t.Controls, t.Member); err != nil {
		return err
	}
	t.Controls.Recorder.Eventf(t.Cluster.Object, corev1.EventTypeWarning, v1alpha1.ReasonRepairing,
		"Restarted pod %s because PD had a quorum but no leader", t.Member.Name)
	return nil
}
