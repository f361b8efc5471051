// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// TaintOutOfService taints a dead node as an administrator does who knows that it is off. Its pods are then removed.
func (w *World) TaintOutOfService(name string) {
	n := Read[corev1.Node](w.API, "", name).DeepCopy()
	n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{
		Key: corev1.TaintNodeOutOfService, Value: "nodeshutdown", Effect: corev1.TaintEffectNoExecute,
	})
	w.API.Replace(n, true)
}

// forceDeletePods removes the pods of dead nodes that are marked out of service.
func (w *World) forceDeletePods() {
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		n := Read[corev1.Node](w.API, "", p.Spec.NodeName)
		if p.Spec.NodeName == "" || w.isNodeAlive(p.Spec.NodeName) || n == nil {
			continue
		}
		if slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool {
			return t.Key == corev1.TaintNodeOutOfService
		}) {
			w.API.ForceDelete(p)
		}
	}
}

// DrainNode makes one pass of kubectl drain over a node. It evicts each pod that its disruption budget
// allows, and reports whether no pod is left.
func (w *World) DrainNode(name string) bool {
	podsLeft := false
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if p.Spec.NodeName != name {
			continue
		}
		podsLeft = true
		if p.DeletionTimestamp == nil && w.canEvict(p) {
			if x := w.processes[p.Name]; x != nil && x.store != 0 && w.MovableLeaders(x.store) > 0 && !w.PDFaulty {
				w.ReportViolation("pod %s is let go while its store leads cells", p.Name)
			}
			w.API.Delete(p, metav1.DeleteOptions{})
		}
	}
	return !podsLeft
}

// canEvict reports whether the disruption budgets allow an eviction. Kubernetes never evicts
// a pod that two budgets select.
func (w *World) canEvict(p *corev1.Pod) bool {
	var budgets []*policyv1.PodDisruptionBudget
	for _, b := range ReadAll[policyv1.PodDisruptionBudget](w.API, w.namespace) {
		if selectorMatches(b.Spec.Selector, p) {
			budgets = append(budgets, b)
		}
	}
	switch len(budgets) {
	case 0:
		return true
	case 1:
		healthy, desired := w.budgetHealth(budgets[0])
		if policy := budgets[0].Spec.UnhealthyPodEvictionPolicy; !observed.IsPodReady(p) &&
			(policy != nil && *policy == policyv1.AlwaysAllow || healthy >= desired && desired > 0) {
			return true
		}
		return healthy > desired
	}
	w.ReportViolation("pod %s has %d disruption budgets", p.Name, len(budgets))
	return false
}

func selectorMatches(s *metav1.LabelSelector, p *corev1.Pod) bool {
	selector, err := metav1.LabelSelectorAsSelector(s)
	return err == nil && selector.Matches(labels.Set(p.Labels))
}

// budgetHealth returns how many pods of a budget are ready and how many must stay ready. Kubernetes applies
// maxUnavailable to all replicas of the pods' controller, not only to the selected pods.
func (w *World) budgetHealth(b *policyv1.PodDisruptionBudget) (budgetHealth, desired int) {
	expected := 0
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if !selectorMatches(b.Spec.Selector, p) {
			continue
		}
		expected = w.expectedReplicas(p)
		if observed.IsPodReady(p) {
			budgetHealth++
		}
	}
	most, _ := intstr.GetScaledValueFromIntOrPercent(b.Spec.MaxUnavailable, expected, true)
	return budgetHealth, max(0, expected-most)
}

// expectedReplicas returns the replicas of a pod's controller.
func (w *World) expectedReplicas(p *corev1.Pod) int {
	name := naming.Workload(p.Labels[naming.LabelInstance], naming.Component(p.Labels[naming.LabelComponent]))
	if set := Read[appsv1.StatefulSet](w.API, w.namespace, name); set != nil {
		return int(*set.Spec.Replicas)
	}
	if d := Read[appsv1.Deployment](w.API, w.namespace, name); d != nil {
		return int(*d.Spec.Replicas)
	}
	return 0
}
