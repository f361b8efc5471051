// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// NotReadyFor returns how long a pod has not been ready, or 0 if it is ready or terminating.
func NotReadyFor(p *corev1.Pod, now time.Time) time.Duration {
	if p.DeletionTimestamp != nil || IsPodReady(p) {
		return 0
	}
	since := p.CreationTimestamp.Time
	if ready := ReadinessChangedAt(p); ready.After(since) {
		since = ready
	}
	return now.Sub(since)
}

// RecoveryPeriod is how long a pod that is not ready is given to recover by itself.
const RecoveryPeriod = time.Minute

// IsRecovering reports whether a pod is not ready or terminating, but still within its RecoveryPeriod.
func IsRecovering(p *corev1.Pod, now time.Time) bool {
	return !IsPodReady(p) && UnavailableFor(p, now) < RecoveryPeriod
}

// UnavailableFor returns how long a pod has not been ready. For a terminating pod, the time counts from the
// end of its grace period.
func UnavailableFor(p *corev1.Pod, now time.Time) time.Duration {
	if p.DeletionTimestamp != nil {
		return now.Sub(p.DeletionTimestamp.Time)
	}
	return NotReadyFor(p, now)
}

// StartedAt returns when a pod's program last started, or zero if it is not running.
func StartedAt(p *corev1.Pod) time.Time {
	if s := mainContainerStatus(p); s != nil && s.State.Running != nil {
		return s.State.Running.StartedAt.Time
	}
	return time.Time{}
}

// mainContainerStatus returns the status of the component's own container, or nil. A pod may have injected
// containers too.
func mainContainerStatus(p *corev1.Pod) *corev1.ContainerStatus {
	for i := range p.Status.ContainerStatuses {
		if s := &p.Status.ContainerStatuses[i]; s.Name == p.Labels[naming.LabelComponent] {
			return s
		}
	}
	return nil
}

// NodeBlockingDeletion returns the unresponsive node that blocks the deletion of a pod. It returns "" if the
// pod is not terminating, or if the node can still stop it.
func (c *Cluster) NodeBlockingDeletion(p *corev1.Pod) string {
	if p == nil || p.DeletionTimestamp == nil || c.Now.Before(p.DeletionTimestamp.Time) {
		return "" // the deletion timestamp is the end of the grace period
	}
	if !IsNodeNotReady(c.Nodes[p.Spec.NodeName]) {
		return ""
	}
	return p.Spec.NodeName
}

// IsNodeNotReady reports whether a node exists, but its kubelet reports a failure or no longer reports.
func IsNodeNotReady(n *corev1.Node) bool {
	return n != nil && slices.ContainsFunc(n.Status.Conditions, func(x corev1.NodeCondition) bool {
		return x.Type == corev1.NodeReady && x.Status != corev1.ConditionTrue
	})
}

// IsVolumeLost reports whether a member that is not running cannot recover with its volume. Either Kubernetes
// reports the volume as lost, or the only node that can use it does not respond or no longer exists. If the
// operator may not read volumes, every volume counts as local to its node.
func (c *Cluster) IsVolumeLost(m *Member) bool {
	claim := m.Claim
	switch {
	case claim == nil:
		return false
	case claim.Status.Phase == corev1.ClaimLost:
		return true
	case m.Pod != nil && m.Pod.Spec.NodeName != "":
		return IsNodeNotReady(c.Nodes[m.Pod.Spec.NodeName]) &&
			(c.Volumes[claim.Spec.VolumeName] == nil || c.IsPinnedToNode(m))
	}
	nodeName := nodeOfLocalVolume(claim, c.Volumes[claim.Spec.VolumeName])
	if nodeName == "" {
		return false
	}
	if node := c.Nodes[nodeName]; node != nil {
		return IsNodeNotReady(node)
	}
	// The node no longer exists, provided that nodes can be read and are named after their hosts.
	for name, node := range c.Nodes {
		if host := node.Labels[corev1.LabelHostname]; host != "" && host != name {
			return false
		}
	}
	return len(c.Nodes) > 0
}

// annotationSelectedNode is the annotation of a claim with the node for which its volume was provisioned.
const annotationSelectedNode = "volume.kubernetes.io/selected-node"

// nodeOfLocalVolume returns the only node that can use a claim's volume, or "" if there are several or that
// is uncertain.
func nodeOfLocalVolume(claim *corev1.PersistentVolumeClaim, v *corev1.PersistentVolume) string {
	if v == nil || v.Spec.NodeAffinity == nil || v.Spec.NodeAffinity.Required == nil ||
		len(v.Spec.NodeAffinity.Required.NodeSelectorTerms) != 1 {
		return ""
	}
	for _, r := range v.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions {
		if r.Operator == corev1.NodeSelectorOpIn && len(r.Values) == 1 &&
			(r.Key == corev1.LabelHostname || r.Values[0] == claim.Annotations[annotationSelectedNode]) {
			return r.Values[0]
		}
	}
	return ""
}

// IsPinnedToNode reports whether a member's volume, such as a local one, can be used only on the node of its
// pod. It returns false if the operator may not read volumes.
func (c *Cluster) IsPinnedToNode(m *Member) bool {
	if m.Claim == nil || m.Pod.Spec.NodeName == "" || c.Volumes[m.Claim.Spec.VolumeName] == nil {
		return false
	}
	node, affinity := m.Pod.Spec.NodeName, c.Volumes[m.Claim.Spec.VolumeName].Spec.NodeAffinity
	if affinity == nil || affinity.Required == nil || len(affinity.Required.NodeSelectorTerms) == 0 {
		return false
	}
	names := []string{node}
	if n := c.Nodes[node]; n != nil && n.Labels[corev1.LabelHostname] != "" {
		names = append(names, n.Labels[corev1.LabelHostname])
	}
	// CSI drivers use their own label keys, with the node's name as the value.
	alone := func(r corev1.NodeSelectorRequirement) bool {
		return r.Operator == corev1.NodeSelectorOpIn && len(r.Values) == 1 && slices.Contains(names, r.Values[0])
	}
	return !slices.ContainsFunc(affinity.Required.NodeSelectorTerms, func(t corev1.NodeSelectorTerm) bool {
		return !slices.ContainsFunc(t.MatchExpressions, alone) && !slices.ContainsFunc(t.MatchFields, alone)
	})
}

// CheckReschedulable returns why a pod could not start again once stopped, or nil if it could. The reason is a
// cordoned node with the pod's local volume.
func (c *Cluster) CheckReschedulable(m *Member) error {
	if !c.IsOnCordonedNode(m.Pod) || !c.IsPinnedToNode(m) {
		return nil
	}
	return fmt.Errorf("node %s is cordoned, and the volume of pod %s is there, so the pod could not start again",
		m.Pod.Spec.NodeName, m.Name)
}
