// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Evictor lets node drains go on. The leaders move away from cordoned nodes before a store there may be evicted. The
// stores' disruption budget normally allows no eviction. Once the leaders have moved, all stores are labelled, and a
// second budget allows the eviction of any one of them: see desired.PodDisruptionBudgets. `kubectl drain` retries until
// then. If PD has moved a leader back by the time of the eviction, the launcher moves it away again: see package
// handover.
type Evictor struct{}

// AllowEviction moves the leaders away from cordoned nodes, and then opens the stores' PDB.
func (Evictor) AllowEviction() manager.Procedure {
	return manager.Procedure{Kind: manager.NodeDrain, Next: nextEviction, Prepare: prepareEviction, Run: runEviction}
}

// RevokeEviction closes the stores' PDB as soon as an eviction would not be harmless.
func (Evictor) RevokeEviction(harmless manager.Checks) manager.Procedure {
	return manager.Procedure{
		Kind: manager.NodeDrain,
		Next: func(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
			return nextRevocation(c, harmless)
		},
		Run:       func(ctx context.Context, t *manager.Turn) error { return setEvictableLabel(ctx, t, nil) },
		Immediate: true,
	}
}

const (
	revokeEviction        manager.Action = "Hold"
	allowEviction         manager.Action = "KeepLeadersAway"
	evictablePollInterval                = 2 * time.Second // between two checks of a store that may be evicted
)

// nextEviction prepares the eviction of a store.
func nextEviction(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if c.Store.StatefulSet == nil {
		return nil
	}
	m := podToEvict(c)
	if m == nil {
		return nil
	}
	node := m.Pod.Spec.NodeName
	step := &manager.Step{Member: m, Action: allowEviction, Purpose: naming.PurposeNodeDrain,
		Message: fmt.Sprintf("node %s is cordoned: moving the leaders away from pod %s", node, m.Name)}
	why := when.Always.Check(c, m)
	switch {
	case !observed.IsPodReady(m.Pod) && (why != nil || isEvictionAllowed(c)):
		return nil // the pod's problem is reported elsewhere, and there is nothing left to do here
	case why != nil && isPDUpgradeDue(c):
		return nil
	case why != nil:
		step.Action, step.Message = "",
			fmt.Sprintf("node %s is cordoned; waiting to allow the eviction of pod %s", node, m.Name)
		return step.BlockedBy(why)
	case !isMarkedForNodeDrain(m):
		step.Action = markPod
	case isEvictionAllowed(c):
		step.Message = fmt.Sprintf("node %s is cordoned: pod %s may be evicted; keeping leaders away from it",
			node, m.Name)
	}
	return step
}

// isPDUpgradeDue reports whether PDs are about to restart with a new spec. The new spec may be what makes the
// cells healthy, by fewer replicas or a higher storageThreshold.
func isPDUpgradeDue(c *observed.Cluster) bool {
	return !manager.AreUpdatesHeld(c) && len(manager.RestartablePods(c, &c.PD)) > 0 &&
		c.CheckHealthForPDRestart() == nil
}

// nextRevocation stops allowing evictions as soon as they would do harm.
func nextRevocation(c *observed.Cluster, harmless manager.Checks) *manager.Step {
	members := c.Store.WithPods()
	labelled := slices.IndexFunc(members, func(m *observed.Member) bool {
		return observed.HasEvictableLabel(m.Pod) && m.Pod.DeletionTimestamp == nil
	})
	if c.Store.StatefulSet == nil || labelled < 0 {
		return nil
	}
	target := podToEvict(c)
	why := harmless.Check(c, target)
	if why == nil && !isMarkedForNodeDrain(target) {
		why = fmt.Errorf("node %s is also cordoned, and pod %s there may still lead cells",
			target.Pod.Spec.NodeName, target.Name)
	}
	if why == nil {
		return nil
	}
	return &manager.Step{
		Member: members[labelled], Action: revokeEviction, Message: "stores may no longer be evicted: " + why.Error(),
	}
}

// isEvictionAllowed reports whether Kubernetes evicts a store on request.
func isEvictionAllowed(c *observed.Cluster) bool {
	return !slices.ContainsFunc(c.Store.Pods(), func(p *corev1.Pod) bool { return !observed.HasEvictableLabel(p) })
}

// podToEvict returns the next pod to be evicted from a cordoned node. It returns nil if there is none, or if
// it is the turn of other work. A broken pod comes first, since Kubernetes evicts no other pod beside it.
// Next come pods whose leaders have not begun to move.
func podToEvict(c *observed.Cluster) *observed.Member {
	var target *observed.Member
	for _, m := range c.Store.WithPods() {
		switch {
		case wouldLoseVolume(m):
			return nil // until its store is replaced or removed
		case !c.IsOnCordonedNode(m.Pod) || mustWaitTurn(c, m):
		case observed.IsPodBroken(m.Pod, c.Now):
			return m
		case observed.IsPodReady(m.Pod) && (target == nil || isMarkedForNodeDrain(target) && !isMarkedForNodeDrain(m)):
			target = m
		}
	}
	return target
}

// isMarkedForNodeDrain reports whether the leaders have begun to leave a store because its node is cordoned.
func isMarkedForNodeDrain(m *observed.Member) bool {
	return !evictingLeadersSince(m.Pod, naming.PurposeNodeDrain).IsZero()
}

// isPDReplacementRequested reports whether a user has requested the replacement of a PD that can be replaced.
// That replacement waits as long as a store may be evicted.
func isPDReplacementRequested(c *observed.Cluster) bool {
	return c.IsPDAvailable() && slices.ContainsFunc(c.PD.WithPods(), func(m *observed.Member) bool {
		return m.IsReplacementRequested() && pd.Replaceable(c, m) == nil
	})
}

// mustWaitTurn reports whether a pod on a cordoned node has to wait for other work. Work that has begun with
// this very pod comes first. Any other work gets its turn once the pod has waited for its eviction for longer
// than spec.store.evictLeaderTimeout, since a node may stay cordoned for days. From then on turns alternate,
// since the other work may be blocked.
func mustWaitTurn(c *observed.Cluster, m *observed.Member) bool {
	if !hasOtherWork(c) {
		return false
	}
	switch {
	case !evictingLeadersSince(m.Pod, upgradePurpose(c)).IsZero():
		return m.IsOutdated()
	case !evictingLeadersSince(m.Pod, removal.purpose).IsZero():
		return c.Store.Replicas() > c.Object.Spec.Store.Replicas
	case !evictingLeadersSince(m.Pod, replacement.purpose).IsZero():
		return storeToReplace(c) != nil
	}
	since, turn := lastNodeDrainStart(c), c.Object.Spec.Store.EvictLeaderTimeout.Duration
	return !since.IsZero() && c.Now.Sub(since)/turn%2 == 1
}

// hasOtherWork reports whether members are to be restarted, replaced, added or removed now.
func hasOtherWork(c *observed.Cluster) bool {
	if storeToReplace(c) != nil || isPDReplacementRequested(c) || c.PD.Replicas() < c.Object.Spec.PD.Replicas {
		return true
	}
	spec := &c.Object.Spec
	restarts := len(manager.RestartablePods(c, &c.PD))+len(manager.RestartablePods(c, &c.Store)) > 0
	scales := c.PD.Replicas() != spec.PD.Replicas || c.Store.Replicas() != spec.Store.Replicas
	return (restarts || scales) && !manager.AreUpdatesHeld(c)
}

// lastNodeDrainStart returns when the last pod on a cordoned node was marked; zero if none is. All pods take turns by
// this one clock. With clocks of their own, the turn of one pod would begin where that of another ends.
func lastNodeDrainStart(c *observed.Cluster) time.Time {
	var last time.Time
	for _, p := range c.Store.Pods() {
		if since := evictingLeadersSince(p, naming.PurposeNodeDrain); c.IsOnCordonedNode(p) && since.After(last) {
			last = since
		}
	}
	return last
}

// prepareEviction moves the leaders away from cordoned nodes, and keeps them away.
func prepareEviction(ctx context.Context, t *manager.Turn) (ready bool, err error) {
	if t.Action == markPod {
		return false, markLeaderEviction(ctx, t)
	}
	if err := transferLeaders(ctx, t, storesOnCordonedNodes(t.Cluster)...); err != nil {
		return false, fmt.Errorf("move the leaders away from cordoned nodes: %w", err)
	}
	if isEvictionAllowed(t.Cluster) {
		t.RetryAfter(evictablePollInterval)
		return false, nil
	}
	return true, nil
}

// runEviction lets Kubernetes evict a store.
func runEviction(ctx context.Context, t *manager.Turn) error {
	pod, leaving := t.Member.Pod, storesOnCordonedNodes(t.Cluster)
	if observed.IsPodReady(pod) { // PD gives no leaders to a store that is not ready
		if ok, err := blockTransfersAndRecheck(ctx, t, leaving...); err != nil || !ok {
			t.RetryAfter(slotRetryInterval)
			return err
		}
	}
	if err := setEvictableLabel(ctx, t, new("true")); err != nil {
		return err
	}
	t.RetryAfter(evictablePollInterval)
	t.RecordEvent("Pod %s may be evicted from cordoned node %s; its leaders have moved away",
		pod.Name, pod.Spec.NodeName)
	return nil
}

// setEvictableLabel opens the stores' disruption budget by labelling all pods, or closes it by removing the labels.
func setEvictableLabel(ctx context.Context, t *manager.Turn, value *string) error {
	for _, p := range t.Cluster.Store.Pods() {
		if observed.HasEvictableLabel(p) == (value != nil) || p.DeletionTimestamp != nil {
			continue
		}
		if err := t.Controls.PodControl.PatchMetadata(ctx, p, control.Metadata{
			Labels: map[string]*string{naming.LabelEvictable: value},
		}); err != nil {
			return err
		}
	}
	return nil
}

// storesOnCordonedNodes returns the IDs of the stores that may be evicted soon.
func storesOnCordonedNodes(c *observed.Cluster) []uint64 {
	var out []uint64
	for _, m := range c.Store.WithPods() {
		if m.Store != nil && c.IsOnCordonedNode(m.Pod) {
			out = append(out, m.Store.ID)
		}
	}
	return out
}
