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
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Failover replaces and restarts PDs that do not recover by themselves.
//
// A PD is replaced together with its volume if it has not been ready for longer than spec.pd.failover.period and has
// lost its data, or if a user asks for it. It is always replaced in place, since etcd refuses to add a member while
// another is down.
type Failover struct{}

// Replace replaces a PD that has lost its data, and finishes any replacement.
func (Failover) Replace() manager.Procedure { return changing(manager.Replacing, nextReplacement) }

// ReplaceOnRequest begins to replace a PD that works.
func (Failover) ReplaceOnRequest() manager.Procedure {
	return changing(manager.Replacing, nextRequestedReplacement)
}

// RestartLeaderless restarts PDs that have a quorum but elect no leader.
func (Failover) RestartLeaderless() manager.Procedure {
	return manager.Procedure{Kind: manager.Repairing, Next: nextRemediation, Run: runRemediation}
}

// nextReplacement continues the replacement of a PD, or begins to replace a PD that has lost its data.
func nextReplacement(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	return nextUrgentStep(c, true)
}

// needsNewVolume reports whether a PD fails and can only recover with a new volume.
func needsNewVolume(c *observed.Cluster, m *observed.Member) bool {
	failover := c.Object.Spec.PD.Failover
	switch {
	case m.Pod == nil || m.Claim == nil || observed.IsPodReady(m.Pod):
		return false
	case m.IsReplacementRequested():
		return true
	case m.PD == nil:
		return m.IsRetired()
	case m.State == observed.Joining && (observed.StartedAt(m.Pod).IsZero() ||
		m.Claim.Labels[naming.LabelMemberID] == "" && wasCreatedWithClaim(m)):
		return false // it may still join, or another new volume would not help
	}
	return *failover.Enabled && *failover.MaxFailoverCount > 0 && notReadyFor(c, m.Pod) > failover.Period.Duration &&
		(c.IsVolumeLost(m) || mayHaveLostData(c, m))
}

// notReadyFor returns for how long a PD has not been ready; 0 if it is ready or is stopping normally.
func notReadyFor(c *observed.Cluster, p *corev1.Pod) time.Duration {
	if c.NodeBlockingDeletion(p) != "" {
		return c.Now.Sub(p.DeletionTimestamp.Time)
	}
	return observed.NotReadyFor(p, c.Now)
}

// mayHaveLostData reports whether a pod has been running for long without being ready, so that its data may
// be lost. The launcher is asked before anything is deleted; see checkDataLost. A pod that does not start, or
// keeps crashing, says nothing about its data.
func mayHaveLostData(c *observed.Cluster, m *observed.Member) bool {
	started := observed.StartedAt(m.Pod)
	if started.IsZero() || c.Now.Sub(started) <= c.Object.Spec.PD.Failover.Period.Duration {
		return false
	}
	return !c.PD.IsRollingOut() || !m.IsOutdated() && !wasCreatedWithClaim(m)
}

// wasCreatedWithClaim reports whether a PD's claim is no older than its pod. Such a PD has already been
// replaced, or has never run with another spec, so replacing it again would not help.
func wasCreatedWithClaim(m *observed.Member) bool {
	return m.Claim == nil || m.Pod.CreationTimestamp.Sub(m.Claim.CreationTimestamp.Time) < time.Minute
}

// Replaceable requires that the other PDs can do without a PD. The others keep their quorum only if there are three
// or more members. All of them must be healthy, since otherwise etcd does not add a member.
func Replaceable(c *observed.Cluster, m *observed.Member) error {
	if m.PD == nil {
		return nil // the others do not depend on it
	}
	return cmp.Or(enoughToReplace(c), othersHealthy(c, m))
}

func enoughToReplace(c *observed.Cluster) error {
	if len(c.PDState.Members) >= minFaultTolerant {
		return nil
	}
	return fmt.Errorf("that takes at least %d PDs; raise spec.pd.replicas", minFaultTolerant)
}

// othersHealthy requires that all PDs but one are ready members.
func othersHealthy(c *observed.Cluster, but *observed.Member) error {
	for i := range c.PDState.Members {
		name := c.PodOfPDMember(&c.PDState.Members[i])
		m := c.PD.Named(name)
		if m.Ordinal != but.Ordinal && (m.Pod == nil || !observed.IsPodReady(m.Pod) || m.State != observed.Joined) {
			return fmt.Errorf("all other PDs must be healthy, and PD %s is not", name)
		}
	}
	return nil
}

// nextRequestedReplacement begins to replace a PD that works, because a user asks for it.
func nextRequestedReplacement(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if !areMembersKnown(c) || enoughToReplace(c) != nil {
		return nil // nothing may wait for this request, since more PDs must be added first
	}
	for _, m := range c.PD.WithPods() {
		if !m.IsReplacementRequested() {
			continue
		}
		if why := when.Start.Check(c, m); why != nil {
			return newStep(m, "", "waiting to replace PD %s", m.Name).BlockedBy(why)
		}
		return replacementStep(c, m)
	}
	return nil
}

// NoStoreEvictable requires that no store may be evicted at this moment. If the PD that stops is the leader, its
// successor would move the replicas away from the evicted store.
func NoStoreEvictable(c *observed.Cluster, _ *observed.Member) error {
	if slices.ContainsFunc(c.Store.Pods(), observed.HasEvictableLabel) {
		return errors.New("a store may be evicted at this moment, and no PD may stop while a store is away")
	}
	return nil
}

// replacementStep returns the step that stops a PD and deletes its volume.
func replacementStep(c *observed.Cluster, m *observed.Member) *manager.Step {
	recorded := desired.PDReplacementFrom(c.StartConfigMap)
	if recorded != nil && recorded.Claim == m.Claim.UID && m.ClaimTerminating() && m.Pod.DeletionTimestamp != nil {
		return newStep(m, "", "replacing PD %s: waiting until its pod has ended", m.Name)
	}
	return newStep(m, DeleteVolume, "replacing PD %s: deleting its volume claim and its pod", m.Name)
}

// deleteVolumeAndPod deletes a PD's volume claim and its pod. It first records whose data is deleted, since afterwards
// nothing else shows that the member can never start again.
func deleteVolumeAndPod(ctx context.Context, t *manager.Turn) error {
	c, m := t.Cluster, t.Member
	// A restarted operator may still see the old claim beside the pod that has got a new one.
	switch now, err := t.Controls.Live.Claim(ctx, m.Claim.Namespace, m.Claim.Name); {
	case err != nil:
		return fmt.Errorf("check volume claim %s: %w", m.Claim.Name, err)
	case now != nil && now.UID != m.Claim.UID:
		t.RetryAfter(time.Second)
		return nil
	}
	record := &desired.PDReplacement{Pod: m.Name, Claim: m.Claim.UID}
	if m.PD != nil {
		record.Member = m.PD.ID
		if err := checkOthersHealthy(ctx, t, readyMembers(c)); err != nil {
			return fmt.Errorf("replace PD %s: %w", m.Name, err)
		}
		if err := checkDataLost(ctx, t); err != nil {
			return fmt.Errorf("replace PD %s: %w", m.Name, err)
		}
	}
	if err := applyMembership(ctx, t.Controls, c, c.PD.Replicas(), record); err != nil {
		return err
	}
	if !m.ClaimTerminating() {
		if err := t.Controls.PVCControl.Delete(ctx, m.Claim); err != nil {
			return err
		}
		t.RecordEvent("Deleted volume claim %s of PD %s, which is being replaced", m.Claim.Name, m.Name)
	}
	if m.Pod.DeletionTimestamp == nil {
		if err := t.Controls.PodControl.Delete(ctx, m.Pod); err != nil {
			return err
		}
		t.RecordEvent("Deleted pod %s, to recreate it with a new volume", m.Name)
	}
	return nil
}

// checkDataLost returns an error unless a PD has lost its data, or a user asks for the replacement. A pod that is not
// ready may still have its data, and only its launcher knows. The pod is read from the API server, not the cache.
func checkDataLost(ctx context.Context, t *manager.Turn) error {
	c, m := t.Cluster, t.Member
	if m.IsReplacementRequested() {
		return nil
	}
	pod, err := t.Controls.Live.Pod(ctx, c.Object.Namespace, m.Name)
	switch {
	case err != nil:
		return fmt.Errorf("check that the PD still fails: %w", err)
	case pod != nil && observed.IsPodReady(pod):
		return errors.New("the PD is ready again")
	case c.IsVolumeLost(&observed.Member{Pod: pod, Claim: m.Claim}):
		return nil
	case pod == nil || pod.Status.PodIP == "":
		return errors.New("its pod does not run, so its data may still be there")
	}
	if _, err = t.PD.Health(ctx, observed.PDEndpoint(pod)); errors.Is(err, pdapi.ErrNeedsVolume) {
		return nil
	}
	return fmt.Errorf("its pod is not ready, but its data may still be there: %w",
		cmp.Or(err, errors.New("PD answers")))
}

// hasLostVolume reports whether the recorded replacement has deleted the volume of a member.
func hasLostVolume(c *observed.Cluster, m *observed.Member) bool {
	recorded := desired.PDReplacementFrom(c.StartConfigMap)
	return recorded != nil && m.PD != nil && m.PD.ID == recorded.Member &&
		(m.Claim == nil || m.Claim.UID != recorded.Claim) &&
		(m.Pod == nil || !observed.IsPodReady(m.Pod))
}

// OngoingReplacement returns the recorded replacement until the PD works or is no longer among the first replicas.
func OngoingReplacement(c *observed.Cluster, replicas int32) *desired.PDReplacement {
	recorded := desired.PDReplacementFrom(c.StartConfigMap)
	if recorded == nil || !c.IsPDAvailable() {
		return recorded
	}
	m := c.PD.Named(recorded.Pod)
	works := m.State == observed.Joined && m.Pod != nil && observed.IsPodReady(m.Pod) && !m.IsReplacementRequested()
	if works || m.Ordinal >= replicas {
		return nil
	}
	return recorded
}

// reportRefusedReplacement reports PDs that a user wants to replace and that cannot be replaced.
func reportRefusedReplacement(r *manager.Result, c *observed.Cluster) {
	if !c.IsBootstrapped() || !c.IsPDAvailable() || len(c.PDState.Members) >= minFaultTolerant {
		return
	}
	for _, m := range c.PD.WithPods() {
		if m.IsReplacementRequested() {
			r.AddProblem(v1alpha1.ReasonCannotReplace, "PD %s cannot be replaced: %s", m.Name, Replaceable(c, m))
		}
	}
}

// reportNotReadyPDs reports PDs that have not been ready for too long and cannot be replaced. It requeues the
// cluster for when the period of the others ends.
func reportNotReadyPDs(r *manager.Result, c *observed.Cluster) {
	failover := c.Object.Spec.PD.Failover
	if !c.IsBootstrapped() || !*failover.Enabled || !c.IsPDAvailable() {
		return
	}
	for _, m := range c.PD.WithPods() {
		notReady := notReadyFor(c, m.Pod)
		if notReady == 0 || m.PD == nil {
			continue
		}
		if left := failover.Period.Duration - notReady; left > 0 {
			r.WillReplace = true
			r.Requeue(left + time.Second)
			continue
		}
		why := Replaceable(c, m)
		switch {
		case why != nil:
		case *failover.MaxFailoverCount == 0:
			why = errors.New("spec.pd.failover.maxFailoverCount is 0")
		case !needsNewVolume(c, m) && desired.PDReplacementFrom(c.StartConfigMap) == nil:
			r.Requeue(time.Minute) // the node of its volume may disappear, which triggers no sync
			why = fmt.Errorf("nothing shows that its volume is lost; see kubectl describe pod %s, "+
				"or request a new volume: kubectl annotate pvc %s %s=true",
				m.Name, naming.Claim(c.Object.Name, naming.PD, m.Ordinal), naming.AnnotationReplace)
		}
		if why != nil {
			r.AddProblem(v1alpha1.ReasonCannotReplace,
				"PD %s has not been ready for longer than spec.pd.failover.period and cannot be replaced: %s",
				m.Name, why)
		}
	}
}
