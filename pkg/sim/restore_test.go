// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// A loaded object keeps its identity. The operator's next apply removes what is no longer wanted, but leaves alone what
// others have set.
func TestLoad(t *testing.T) {
	labels := naming.Labels("demo", naming.Proxy)
	d := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo-proxy", UID: "x", Generation: 7, Labels: labels},
	}
	d.Spec.Replicas, d.Spec.MinReadySeconds, d.Spec.Paused = new(int32(5)), 3, true
	api := NewAPI()
	require.NoError(t, api.Load(d))
	require.Error(t, api.Load(d), "the object exists")
	assert.Equal(t, int64(7), Read[appsv1.Deployment](api, "ns", "demo-proxy").Generation)

	_, err := api.Kube.AppsV1().Deployments("ns").Patch(t.Context(), "demo-proxy", types.ApplyPatchType,
		[]byte(`{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"demo-proxy","uid":"x"},`+
			`"spec":{"minReadySeconds":4}}`),
		metav1.PatchOptions{FieldManager: naming.FieldManager, Force: new(true)})
	require.NoError(t, err)
	after := Read[appsv1.Deployment](api, "ns", "demo-proxy")
	assert.Equal(t, int32(4), after.Spec.MinReadySeconds)
	assert.False(t, after.Spec.Paused, "the operator had set it")
	assert.Equal(t, int32(5), *after.Spec.Replicas, "an autoscaler had set them")
	assert.Equal(t, labels, after.Labels)
}
