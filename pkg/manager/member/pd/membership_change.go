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
	removePod manager.Action = "RemovePod"
	addPod    manager.Action = "AddPod"
	// DeleteVolume deletes the PVC and the pod of a PD.
	DeleteVolume manager.Action = "DeleteVolumeClaim"
	// RemoveMember removes a PD that has stopped from etcd's members.
	RemoveMember manager.Action = "RemoveMember"
	// AddMember adds a PD whose launcher waits to etcd's members.
	AddMember manager.Action = "AddMember"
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
	case !c.IsPDAvailable():
		return nil // the membership cannot change
	case podRemoved && m.Pod != nil:
		return newStep(m, "", "removing PD %s: waiting until its pod has ended", m.Name)
	case podRemoved || hasLostVolume(c, m):
		return newStep(m, RemoveMember, "removing PD %s, which has stopped, from the members", m.Name)
	case m.State != observed.Joined && m.Ordinal == have-1 && want < have:
		return newStep(m, removePod, "removing pod %s, whose PD has not joined and is no longer wanted", m.Name)
	case needsNewVolume(c, m) && Replaceable(c, m) == nil:
		return replacementStep(c, m)
	case m.PD == nil:
		if why := ReadyToJoin(c, m); why != nil {
			return newStep(m, "", "waiting to add PD %s", m.Name).BlockedBy(why)
		}
		return newStep(m, AddMember, "adding PD %s to the members", m.Name)
	case m.State == observed.Joining:
		return newStep(m, "", "adding PD %s: waiting until it has joined", m.Name)
	}
	return nil
}

func newStep(m *observed.Member, action manager.Action, format string, args ...any) *manager.Step {
	return &manager.Step{Member: m, Action: action, Message: fmt.Sprintf(format, args...)}
}

// hasLostQuorum reports whether PD has been unavailable for longer than an election takes. A PD that was about to be
// removed may then bring back the quorum.
func hasLostQuorum(c *observed.Cluster) bool {
	return c.PDState.Err != nil && c.Now.Sub(c.PDState.FailedSince) > electionTimeout(c)
}

// ReadyToJoin requires that the pod of a new PD has been running for a while, and that all other PDs are healthy.
func ReadyToJoin(c *observed.Cluster, m *observed.Member) error {
	if m.Pod == nil || m.Pod.DeletionTimestamp != nil || observed.StartedAt(m.Pod).IsZero() ||
		c.Now.Sub(observed.StartedAt(m.Pod)) < minUptime {
		return fmt.Errorf("its pod has not been running for %s yet", minUptime)
	}
	return othersHealthy(c, m)
}

// OthersRemain requires that a PD is not the last member.
func OthersRemain(c *observed.Cluster, _ *observed.Member) error {
	if len(c.PDState.Members) == 1 {
		return errors.New("it is the last member")
	}
	return nil
}

func areMembersKnown(c *observed.Cluster) bool {
	return c.PD.StatefulSet != nil && c.PDState != nil && len(c.PDState.Members) > 0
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
	isReplacement := next != nil && (next.Action == DeleteVolume || recorded != nil && recorded.Pod == next.Target())
	if isReplacement != replacing {
		return nil
	}
	return next
}

// changing returns the procedure that carries out the steps that next picks.
func changing(kind manager.Kind, next func(*observed.Cluster, *manager.Conditions) *manager.Step) manager.Procedure {
	return manager.Procedure{Kind: kind, Next: next, Run: runChange}
}

// runChange carries out a step of any change of PD's membership.
func runChange(ctx context.Context, t *manager.Turn) error {
	c, m := t.Cluster, t.Member
	switch t.Action {
	case removePod:
		if m.State == observed.Joined { // the quorum does not depend on any other
			if err := checkOthersHealthy(ctx, t, c.PD.WithPods()); err != nil {
				return fmt.Errorf("remove pod %s: %w", m.Name, err)
			}
		}
		return t.Resize(ctx, &c.PD, m.Ordinal, fmt.Sprintf("Removed pod %s; %d PDs remain", m.Name, m.Ordinal))
	case DeleteVolume:
		return deleteVolumeAndPod(ctx, t)
	case RemoveMember:
		return removeStoppedMember(ctx, t)
	case addPod:
		if m.IsRetired() {
			if err := manager.UnmarkClaim(ctx, t.Controls, m); err != nil {
				return err
			}
		}
		replicas := c.PD.Replicas() + 1
		return t.Resize(ctx, &c.PD, replicas, fmt.Sprintf("Added pod %s; there are %d PDs now", m.Name, replicas))
	case AddMember:
		return addWaitingMember(ctx, t)
	}
	return nil
}

// removeStoppedMember removes a member whose process has ended for good.
func removeStoppedMember(ctx context.Context, t *manager.Turn) error {
	m := t.Member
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
	case errors.Is(err, pdapi.ErrUnhealthyCluster), errors.Is(err, pdapi.ErrMemberExists),
		errors.Is(err, pdapi.ErrNotFound):
		return nil
	case err != nil:
		return fmt.Errorf("change PD's membership: %w", err)
	}
	t.RecordEvent(format, t.Member.Name)
	return nil
}
