// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// The caches keep only what decisions need.
func TestStripUnusedFields(t *testing.T) {
	managed := []metav1.ManagedFieldsEntry{{Manager: "x"}}
	p, err := observed.StripUnusedFields(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{ManagedFields: managed, Annotations: map[string]string{"a": "b"}},
		Spec: corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{Name: "store"}},
			InitContainers: []corev1.Container{{Name: "launcher", Image: "x", Command: []string{"copy"}}}},
	})
	require.NoError(t, err)
	assert.Equal(t, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"a": "b"}},
		Spec:       corev1.PodSpec{NodeName: "n", InitContainers: []corev1.Container{{Name: "launcher", Image: "x"}}},
	}, p)

	node := Node("n", "zone", "a")
	node.ManagedFields, node.Annotations = managed, map[string]string{"x": "y"}
	node.Spec.Unschedulable = true
	node.Status.Images = []corev1.ContainerImage{{Names: []string{"large"}}}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady}}
	n, err := observed.StripUnusedFields(node)
	require.NoError(t, err)
	want := Node("n", "zone", "a")
	want.Spec.Unschedulable = true
	want.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady}}
	assert.Equal(t, want, n)

	v, err := observed.StripUnusedFields(&corev1.PersistentVolume{Spec: corev1.PersistentVolumeSpec{
		ClaimRef:                      &corev1.ObjectReference{Name: "c"},
		PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimRetain,
		PersistentVolumeSource: corev1.PersistentVolumeSource{
			HostPath: &corev1.HostPathVolumeSource{Path: "/x"},
		},
		NodeAffinity: &corev1.VolumeNodeAffinity{},
	}})
	require.NoError(t, err)
	assert.Equal(t, corev1.PersistentVolumeSpec{
		ClaimRef:                      &corev1.ObjectReference{Name: "c"},
		PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimRetain, NodeAffinity: &corev1.VolumeNodeAffinity{},
	}, v.(*corev1.PersistentVolume).Spec)

	same, err := observed.StripUnusedFields(cache.DeletedFinalStateUnknown{Key: "x"})
	require.NoError(t, err)
	assert.Equal(t, cache.DeletedFinalStateUnknown{Key: "x"}, same)
}
