// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// PodDisruptionBudgets returns the disruption budgets of a component.
//
// PDs and proxies may be evicted one at a time. With three PDs or more, this preserves the quorum. With one
// or two PDs, every eviction costs the quorum, but a budget of 0 would block node drains forever. The cells
// keep working without PD while a PD restarts.
//
// Stores have two budgets. Each pod must match exactly one of them, since Kubernetes does not evict a pod
// with two budgets. The first budget allows no evictions. The second covers the pods that the operator has
// labelled as evictable. Kubernetes checks its maxUnavailable against the whole StatefulSet, so a pod can be
// evicted only if all stores are labelled and ready. The replacement pod has no label, which blocks further
// evictions until the operator allows the next one. This works even while no operator is running.
func PodDisruptionBudgets(c *v1alpha1.CellCluster, component naming.Component) []*policyv1.PodDisruptionBudget {
	if component != naming.Store {
		return []*policyv1.PodDisruptionBudget{disruptionBudget(c, component, naming.Workload(c.Name, component), 1)}
	}
	shut := disruptionBudget(c, component, naming.Workload(c.Name, component), 0)
	shut.Spec.Selector.MatchExpressions = []metav1.LabelSelectorRequirement{{
		Key: naming.LabelEvictable, Operator: metav1.LabelSelectorOpDoesNotExist,
	}}
	open := disruptionBudget(c, component, naming.EvictableBudget(c.Name), 1)
	open.Spec.Selector.MatchExpressions = []metav1.LabelSelectorRequirement{{
		Key: naming.LabelEvictable, Operator: metav1.LabelSelectorOpExists,
	}}
	return []*policyv1.PodDisruptionBudget{shut, open}
}

func disruptionBudget(
	c *v1alpha1.CellCluster, component naming.Component, name string, unavailable int32,
) *policyv1.PodDisruptionBudget {
	limit := intstr.FromInt32(unavailable)
	policy := unhealthyPodEvictionPolicy(c, component)
	return &policyv1.PodDisruptionBudget{
		ObjectMeta: objectMeta(c, name, component),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MaxUnavailable:             &limit,
			Selector:                   &metav1.LabelSelector{MatchLabels: WorkloadLabel(c, component)},
			UnhealthyPodEvictionPolicy: &policy,
		},
	}
}

// WorkloadLabel returns the label by which the PDBs of a component select its pods.
func WorkloadLabel(c *v1alpha1.CellCluster, component naming.Component) map[string]string {
	return map[string]string{naming.LabelWorkload: naming.Workload(c.Name, component)}
}

// unhealthyPodEvictionPolicy decides when a pod that is not ready may be evicted. Its PD or store may still
// be serving, so enough other members must be ready. Proxies hold no data, so they may always be evicted. So
// may a single member, since Kubernetes would otherwise never evict it.
func unhealthyPodEvictionPolicy(
	c *v1alpha1.CellCluster, component naming.Component,
) policyv1.UnhealthyPodEvictionPolicyType {
	if component == naming.PD && c.Spec.PD.Replicas > 1 || component == naming.Store && c.Spec.Store.Replicas > 1 {
		return policyv1.IfHealthyBudget
	}
	return policyv1.AlwaysAllow
}
