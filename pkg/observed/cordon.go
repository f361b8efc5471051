// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// knownDrainTaints are the taints that autoscalers use instead of a cordon before they drain a node.
var knownDrainTaints = []string{
	"ToBeDeletedByClusterAutoscaler", // cluster-autoscaler
	"karpenter.sh/disrupted",         // Karpenter
	"karpenter.sh/disruption",        // Karpenter before 1.0
}

// IsOnCordonedNode reports whether a pod's node is being drained: it is cordoned or has an equivalent taint.
func (c *Cluster) IsOnCordonedNode(p *corev1.Pod) bool {
	n := c.Nodes[p.Spec.NodeName]
	return n != nil && (n.Spec.Unschedulable || slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool {
		return slices.Contains(knownDrainTaints, t.Key) || slices.Contains(c.DrainTaints, t.Key)
	}))
}

// EvictionRefused names a pod on a cordoned node that Kubernetes will never evict, because both the
// operator's and another disruption budget cover it. It returns "" if there is none.
func (c *Cluster) EvictionRefused() string {
	for _, p := range c.allPods() {
		if !c.IsOnCordonedNode(p) {
			continue
		}
		for _, b := range c.OtherBudgets {
			selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
			if err == nil && selector.Matches(labels.Set(p.Labels)) {
				return fmt.Sprintf("node %s is cordoned, and Kubernetes refuses to evict pod %s: "+
					"PodDisruptionBudget %s covers the pod in addition to the operator's own budget; "+
					"delete %s, or exclude the pod from its selector", p.Spec.NodeName, p.Name, b.Name, b.Name)
			}
		}
	}
	return ""
}

// allPods returns the pods of all components.
func (c *Cluster) allPods() []*corev1.Pod {
	return slices.Concat(c.Proxy.Pods, c.PD.Pods(), c.Store.Pods())
}
