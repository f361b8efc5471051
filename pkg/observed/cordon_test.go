// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Kubernetes never evicts a pod that two disruption budgets cover.
func TestEvictionRefused(t *testing.T) {
	all := &metav1.LabelSelector{}
	tests := map[string]struct {
		selector *metav1.LabelSelector
		cordoned bool
		message  string
	}{
		"it covers a pod on a cordoned node": {
			selector: all, cordoned: true, message: "PodDisruptionBudget everything covers the pod",
		},
		"it covers a store": {
			selector: &metav1.LabelSelector{MatchLabels: naming.SelectorLabels("demo", naming.Store)}, cordoned: true,
			message: "refuses to evict pod demo-store-1",
		},
		"nobody empties a node": {selector: all},
		"it covers others": {
			selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}, cordoned: true,
		},
		"it covers nothing": {cordoned: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			f := Settled(cc)
			node := Node("node-1")
			node.Spec.Unschedulable = test.cordoned
			node.Spec.Taints = []corev1.Taint{{Key: "dedicated", Effect: corev1.TaintEffectNoSchedule}}
			f.Add(node, &policyv1.PodDisruptionBudget{
				ObjectMeta: metav1.ObjectMeta{Namespace: Namespace, Name: "everything"},
				Spec:       policyv1.PodDisruptionBudgetSpec{Selector: test.selector},
			})
			c := f.Observe(cc, PDState(cc))
			assert.Equal(t, test.cordoned, len(c.OtherBudgets) > 0, "other budgets are read only when they matter")
			if test.message == "" {
				assert.Empty(t, c.EvictionRefused())
			} else {
				assert.Contains(t, c.EvictionRefused(), test.message)
			}
		})
	}
}
