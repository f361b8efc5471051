// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// PDs come and leave one at a time, and always in the same way. To replace a PD, it leaves and comes again.
//
// To leave:
//  1. The process ends for good. The StatefulSet removes the pod if the PD is not wanted any more. Otherwise the pod
//     is deleted together with its volume claim, and the StatefulSet creates both again.
//  2. PD removes the member. If its process still ran, it would keep acting as leader.
//
// To come:
//  1. The StatefulSet creates the pod. Its launcher waits until PD lists the member.
//  2. PD adds the member, and the launcher starts it.
const (
	removePod    manager.Action = "RemovePod"
	deleteVolume manager.Action = "DeleteVolumeClaim"
	removeMember manager.Action = "RemoveMember"
	addPod       manager.Action = "AddPod"
	addMember    manager.Action = "AddMember"
)

const (
	// membershipCooldown is how long etcd refuses to change its membership again after a change.
	membershipCooldown = 5 * time.Second
	// minFaultTolerant is the smallest number of PDs that keep their quorum when one of them stops.
	minFaultTolerant = 3
	// minUptime is how long a pod must run before its PD is added, since the quorum depends on the PD from then on. By
	// that time, the other pods are connected to the new one.
	minUptime = 10 * time.Second
)

// nextStep returns the next step for a PD that is leaving or coming, or that has lost its data; nil if there is none.
func nextStep(c *observed.Cluster, m *observed.Member) *manager.Step {
	have, want := c.PD.Replicas(), wantedReplicas(c)
	podRemoved := m.Ordinal >= have
	switch {
	case podRemoved && m.PD == nil:
		return nil // at most its volume is left
	case podRemoved && m.Claim != nil && !m.ClaimTerminating() && (want > have || hasLostQuorum(c)):
		return newStep(m, addPod, "starting PD %s again, which is still a member", m.Name)
	case c.PDUnavailable() != "":
		return nil // the membership cannot change
	case podRemoved && m.Pod != nil:
		return newStep(m, "", "removing PD %s: waiting until its pod has ended", m.Name)
	case podRemoved || hasLostVolume(c, m):
		return newStep(m, removeMember, "removing PD %s, which has stopped, from the members", m.Name)
	case m.State != observed.Joined && m.Ordinal == have-1 && want < have:
		return newStep(m, removePod, "removing pod %s, whose PD has not joined and is no longer wanted", m.Name)
	case needsNewVolume(c, m) && ReplacementObstacle(c, m) == "":
		return replacementStep(c, m)
	case m.PD == nil:
		if why := notReadyToJoin(c, m); why != "" {
			return newStep(m, "", "waiting to add PD %s", m.Name).BlockedBy(why)
		}
		return newStep(m, addMember, "adding PD %s to the members", m.Name)
	case m.State == observed.Joining:
		return newStep(m, "", "adding PD %s: waiting until it has joined", m.Name)
	}
	return nil
}

func newStep(m *observed.Member, action manager.Action, format string, args ...any) *manager.Step {
	return &manager.Step{Member: m, Action: action, Message: fmt.Sprintf(format, args...)}
}

// wantedReplicas returns how many PDs there should be. PD does not shrink to a single member: once one of two members
// has stopped, the other has no quorum to remove it. Then up to three stay.
func wantedReplicas(c *observed.Cluster) int32 {
	want := c.Object.Spec.PD.Replicas
	if want > 1 || c.PDState == nil || len(c.PDState.Members) < 2 {
		return want
	}
	return min(minFaultTolerant, c.PD.Replicas())
}

// hasLostQuorum reports whether PD has been unavailable for longer than an election takes. A PD that was about to be
// removed may then bring back the quorum.
func hasLostQuorum(c *observed.Cluster) bool {
	return c.PDState.Err != nil && c.Now.Sub(c.PDState.FailedSince) > electionTimeout(c)
}

// notReadyToJoin returns why a PD cannot be added yet, or "".
func notReadyToJoin(c *observed.Cluster, m *observed.Member) string {
	if m.Pod == nil || m.Pod.DeletionTimestamp != nil || observed.StartedAt(m.Pod).IsZero() ||
		c.Now.Sub(observed.StartedAt(m.Pod)) < minUptime {
		return fmt.Sprintf("its pod has not been running for %s yet", minUptime)
	}
	return othersUnhealthy(c, m)
}

func areMembersKnown(c *observed.Cluster) bool {
	return c.PD.StatefulSet != nil && c.PDState != nil && len(c.PDState.Members) > 0
}

// NextReplacement continues the replacement of a PD, or begins to replace a PD that has lost its data.
func NextReplacement(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	return nextUrgentStep(c, true)
}

// NextChangeInProgress finishes any other change of PD's membership that has begun.
func NextChangeInProgress(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	return nextUrgentStep(c, false)
}

// nextUrgentStep returns the first step of any PD that acts, or else the first that waits. It returns nil if that
// step belongs to a replacement and replacing is false, or the other way round.
func nextUrgentStep(c *observed.Cluster, replacing bool) *manager.Step {
	if !areMembersKnown(c) {
		return nil
	}
	var next *manager.Step
	for _, m := range c.PD.Members {
		if step := nextStep(c, m); next == nil || step != nil && next.Action == "" && step.Action != "" {
			next = step
		}
	}
	recorded := desired.PDReplacementFrom(c.StartConfigMap)
	isReplacement := next != nil && (next.Action == deleteVolume || recorded != nil && recorded.Pod == next.Target())
	if isReplacement != replacing {
		return nil
	}
	return next
}

// NextAddition begins to add a PD if the spec asks for more.
func NextAddition(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if wantedReplicas(c) < c.PD.Replicas() {
		return nil
	}
	return nextChange(c, when)
}

// NextRemoval begins to remove a PD if the spec asks for fewer.
func NextRemoval(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if wantedReplicas(c) > c.PD.Replicas() {
		return nil
	}
	return nextChange(c, when)
}

func nextChange(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	have, want := c.PD.Replicas(), wantedReplicas(c)
	if !areMembersKnown(c) || have == want {
		return nil
	}
	last, next, why := c.PD.Last(), c.PD.Next(), when.Start.WhyNot(c, nil)
	if why == "" && want > have && (next.IsRetired() || next.ClaimTerminating()) {
		why = fmt.Sprintf("volume claim %s of a removed PD must be deleted first", next.Claim.Name)
	}
	switch {
	case why != "":
		return newStep(nil, "", "waiting to change the number of PDs from %d to %d", have, want).BlockedBy(why)
	case want < have:
		return newStep(last, removePod, "changing the number of PDs from %d to %d: removing pod %s", have, want, last.Name)
	}
	return newStep(next, addPod, "changing the number of PDs from %d to %d: adding pod %s", have, want, next.Name)
}

// RunChange carries out a step of any change of PD's membership.
func RunChange(ctx context.Context, t *manager.Turn) error {
	c, m := t.Cluster, t.Member
	switch t.Action {
	case removePod:
		if m.State == observed.Joined { // the quorum does not depend on any other
			if err := checkOthersHealthy(ctx, t, c.PD.WithPods()); err != nil {
				return fmt.Errorf("remove pod %s: %w", m.Name, err)
			}
		}
		return resize(ctx, t, m.Ordinal, "Removed pod %s; %d PDs remain")
	case deleteVolume:
		return deleteVolumeAndPod(ctx, t)
	case removeMember:
		return removeStoppedMember(ctx, t)
	case addPod:
		if m.IsRetired() {
			if err := manager.UnmarkClaim(ctx, t.Controls, m); err != nil {
				return err
			}
		}
		return resize(ctx, t, c.PD.Replicas()+1, "Added pod %s; there are %d PDs now")
	case addMember:
		return addWaitingMember(ctx, t)
	}
	return nil
}

// resize changes the number of pods, and records an event about it.
func resize(ctx context.Context, t *manager.Turn, replicas int32, event string) error {
	want, err := desired.PDStatefulSet(t.Cluster.Object, replicas, t.Cluster.LauncherImage)
	if err != nil {
		return err
	}
	if err := manager.ApplyStatefulSet(ctx, t.Cluster, &t.Cluster.PD, want, t.Controls); err != nil {
		return err
	}
	t.RecordEvent(event, t.Member.Name, replicas)
	return nil
}

// removeStoppedMember removes a member whose process has ended for good.
func removeStoppedMember(ctx context.Context, t *manager.Turn) error {
	m := t.Member
	if len(t.Cluster.PDState.Members) == 1 {
		return fmt.Errorf("remove PD %s: it is the last member", m.Name)
	}
	if ended, err := hasEndedForGood(ctx, t); err != nil || !ended {
		t.RetryAfter(time.Second)
		return err
	}
	if m.Ordinal >= t.Cluster.PD.Replicas() { // its volume is left, and no new member may use it
		if err := manager.MarkClaim(ctx, t.Controls, m, naming.AnnotationRetired, m.PD.ID); err != nil {
			return err
		}
	}
	return recordMembershipChange(t, t.PD.RemoveMember(ctx, m.PD.ID), "Removed %s from PD's members")
}

// hasEndedForGood reports whether a member can never start again, because the StatefulSet has removed its pod or its
// volume has been deleted. It asks the API server, not the cache.
func hasEndedForGood(ctx context.Context, t *manager.Turn) (bool, error) {
	c, m := t.Cluster, t.Member
	if m.Ordinal >= c.PD.Replicas() {
		return manager.IsMemberStopped(ctx, t.Controls, c, naming.PD, m.Ordinal)
	}
	claim, err := t.Controls.Live.Claim(ctx, c.Object.Namespace, naming.Claim(c.Object.Name, naming.PD, m.Ordinal))
	if err != nil {
		return false, fmt.Errorf("check that the old volume claim of PD %s is gone: %w", m.Name, err)
	}
	return claim == nil || claim.UID != desired.PDReplacementFrom(c.StartConfigMap).Claim, nil
}

// addWaitingMember adds the PD whose launcher waits for that. A PD with the data of a removed member could not join, so
// its claim is marked instead, and the PD gets a new volume.
func addWaitingMember(ctx context.Context, t *manager.Turn) error {
	c, m := t.Cluster, t.Member
	// A restarted operator may still see a pod that has been removed since.
	pod, err := t.Controls.Live.Pod(ctx, m.Pod.Namespace, m.Name)
	if err != nil {
		return fmt.Errorf("check that the pod of PD %s still runs: %w", m.Name, err)
	}
	if pod == nil || pod.UID != m.Pod.UID || pod.DeletionTimestamp != nil {
		t.RetryAfter(time.Second)
		return nil
	}
	if _, err := t.PD.Health(ctx, observed.PDEndpoint(m.Pod)); errors.Is(err, pdapi.ErrNeedsVolume) {
		return manager.MarkClaim(ctx, t.Controls, m, naming.AnnotationRetired, 0)
	}
	if err := checkOthersHealthy(ctx, t, readyMembers(c)); err != nil {
		return fmt.Errorf("add PD %s: %w", m.Name, err)
	}
	_, err = t.PD.AddMember(ctx, desired.PDMember(c.Object, m.Ordinal).PeerURL)
	return recordMembershipChange(t, err, "Added %s to PD's members")
}

// recordMembershipChange records an event for a change of the membership. Temporary refusals are not errors.
func recordMembershipChange(t *manager.Turn, err error, format string) error {
	t.RetryAfter(membershipCooldown)
	switch {
	case errors.Is(err, pdapi.ErrUnhealthyCluster), errors.Is(err, pdapi.ErrMemberExists), errors.Is(err, pdapi.ErrNotFound):
		return nil
	case err != nil:
		return fmt.Errorf("change PD's membership: %w", err)
	}
	t.RecordEvent(format, t.Member.Name)
	return nil
}
