// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

const foreignSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: demo-pd, labels: {app: foreign}}
spec:
  replicas: 0
  serviceName: foreign
  selector: {matchLabels: {app: foreign}}
  template:
    metadata: {labels: {app: foreign}}
    spec: {containers: [{name: main, image: foreign}]}
`

const foreignService = `
apiVersion: v1
kind: Service
metadata: {name: demo-proxy, labels: {app: foreign}}
spec: {selector: {app: foreign}, ports: [{name: web, port: 80, protocol: TCP}]}
`

const foreignMap = `
apiVersion: v1
kind: ConfigMap
metadata: {name: demo-start}
data: {mine: "yes"}
`

const foreignBudget = `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: demo-store}
spec: {minAvailable: 1, selector: {matchLabels: {app: foreign}}}
`

// If a foreign object has a name that the cluster needs, the operator leaves it alone and the status names
// it. The cluster continues once the object is deleted.
func TestNameConflict(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, kind, manifest, object string
		edit                         edit
	}{
		{name: "StatefulSet", kind: "StatefulSet", manifest: foreignSet, object: "demo-pd", edit: combine()},
		{name: "Service", kind: "Service", manifest: foreignService, object: "demo-proxy", edit: combine()},
		{name: "ConfigMap", kind: "ConfigMap", manifest: foreignMap, object: "demo-start", edit: combine()},
		{
			name: "PodDisruptionBudget", kind: "PodDisruptionBudget", manifest: foreignBudget, object: "demo-store",
			edit: combine(),
		},
		// This one has the operator's label, so it is in the operator's cache.
		{
			name: "Service with our label", kind: "Service", manifest: foreignService, object: "demo-pd",
			edit: combine(set("metadata.name", "demo-pd"),
				set("metadata.labels", "{app.kubernetes.io/managed-by: cell-operator}")),
		},
		// This one claims to belong to an earlier cluster of the same name.
		{
			name: "ConfigMap of an earlier cluster", kind: "ConfigMap", manifest: foreignMap, object: "demo-start",
			edit: combine(set("metadata.labels",
				"{app.kubernetes.io/managed-by: cell-operator, app.kubernetes.io/instance: demo}")),
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			ns := newNamespace(t)
			startOperator(t, ns)
			foreign := parseManifest(t, test.manifest)
			test.edit(t, foreign)
			foreign, err := resourceClient(test.kind, ns).Create(t.Context(), foreign, metav1.CreateOptions{})
			require.NoError(t, err)
			createCluster(t, ns, minimalManifest)
			c := awaitCluster(t, ns, "demo", "says that a name is taken", func(c *v1alpha1.CellCluster) bool {
				d := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionDegraded)
				return d != nil && d.Status == metav1.ConditionTrue && d.Reason == v1alpha1.ReasonNameConflict
			})
			assert.Contains(t, c.Status.Message,
				test.kind+" "+test.object+" exists but does not belong to this cluster")
			assert.Contains(t, c.Status.Message, "delete it, or give the CellCluster another name")
			assert.False(t, isReady(c))

			after, err := resourceClient(test.kind, ns).Get(t.Context(), test.object, metav1.GetOptions{})
			require.NoError(t, err)
			assert.Equal(t, foreign.Object["spec"], after.Object["spec"])
			assert.Equal(t, foreign.Object["data"], after.Object["data"])
			assert.Equal(t, foreign.GetLabels(), after.GetLabels())
			assert.Equal(t, foreign.GetAnnotations(), after.GetAnnotations())
			assert.Empty(t, after.GetOwnerReferences())
			assert.Equal(t, foreign.GetGeneration(), after.GetGeneration())

			require.NoError(t, resourceClient(test.kind, ns).Delete(t.Context(), test.object, metav1.DeleteOptions{}))
			awaitReady(t, ns, "demo")
		})
	}
}
