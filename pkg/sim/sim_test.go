// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// runWithStores runs do in a world with a StatefulSet of stores. Their programs never start, as there is no PD.
func runWithStores(t *testing.T, nodes int, replicas int32, do func(w *World, step func(seconds int))) {
	synctest.Test(t, func(t *testing.T) {
		w := New(NewAPI(), nodes)
		w.ReportViolation = t.Errorf
		labels := naming.Labels(Cluster, naming.Store)
		w.API.Create(&appsv1.StatefulSet{
			ObjectMeta: metav1.ObjectMeta{Namespace: Namespace, Name: "demo-store", Labels: labels},
			Spec: appsv1.StatefulSetSpec{
				Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: labels},
				Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels},
					Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "store", Image: "store:1"}}}},
				VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{
					ObjectMeta: metav1.ObjectMeta{Name: "data", Labels: labels},
				}},
			},
		})
		do(w, func(seconds int) {
			for range seconds {
				w.Step()
				time.Sleep(StepDuration)
				synctest.Wait()
			}
		})
	})
}

func readClaim(w *World, name string) *corev1.PersistentVolumeClaim {
	return Read[corev1.PersistentVolumeClaim](w.API, Namespace, name)
}

// A pod takes time to terminate, and returns to the node of its volume.
func TestPodReturnsToItsVolume(t *testing.T) {
	runWithStores(t, 3, 2, func(w *World, step func(int)) {
		step(5)
		first := readPod(w, "demo-store-1")
		require.Equal(t, corev1.PodRunning, first.Status.Phase)
		w.API.Delete(first, metav1.DeleteOptions{})
		step(1)
		assert.NotNil(t, readPod(w, "demo-store-1").DeletionTimestamp, "the pod is not gone at once")
		step(6)
		second := readPod(w, "demo-store-1")
		require.NotNil(t, second)
		assert.NotEqual(t, first.UID, second.UID)
		assert.Equal(t, first.Spec.NodeName, second.Spec.NodeName)
	})
}

// A deleted claim remains while a pod uses it. No pod is created for it, and the next pod gets a new claim.
func TestClaimIsProtected(t *testing.T) {
	runWithStores(t, 3, 1, func(w *World, step func(int)) {
		step(5)
		old := readClaim(w, "data-demo-store-0")
		w.API.Delete(old, metav1.DeleteOptions{})
		step(30)
		require.NotNil(t, readClaim(w, old.Name), "its pod uses it")
		assert.NotNil(t, readClaim(w, old.Name).DeletionTimestamp)
		w.API.Delete(readPod(w, "demo-store-0"), metav1.DeleteOptions{})
		step(8)
		require.NotNil(t, readPod(w, "demo-store-0"))
		assert.NotEqual(t, old.UID, readClaim(w, old.Name).UID)
		assert.Nil(t, Read[corev1.PersistentVolume](w.API, "", old.Spec.VolumeName), "its reclaim policy is Delete")
	})
}

// A pod on a dead node is not removed until the node is marked out of service. Its successor
// waits for the node of the volume.
func TestPodsOnDeadNode(t *testing.T) {
	runWithStores(t, 3, 1, func(w *World, step func(int)) {
		step(5)
		first := readPod(w, "demo-store-0")
		w.KillNode(first.Spec.NodeName)
		step(39)
		assert.Nil(t, readPod(w, first.Name).DeletionTimestamp)
		step(310)
		assert.Equal(t, first.UID, readPod(w, first.Name).UID)
		assert.NotNil(t, readPod(w, first.Name).DeletionTimestamp)
		w.TaintOutOfService(w.FirstDeadNode())
		step(5)
		second := readPod(w, first.Name)
		assert.NotEqual(t, first.UID, second.UID)
		assert.Empty(t, second.Spec.NodeName)
		w.ReviveNode(first.Spec.NodeName)
		step(5)
		assert.Equal(t, first.Spec.NodeName, readPod(w, first.Name).Spec.NodeName)
	})
}

// Deleting a StatefulSet with the orphan policy keeps its pods, and a new StatefulSet adopts them.
// Otherwise the pods are deleted too.
func TestStatefulSetAdoptsOrphans(t *testing.T) {
	runWithStores(t, 3, 2, func(w *World, step func(int)) {
		step(5)
		set := Read[appsv1.StatefulSet](w.API, Namespace, "demo-store")
		first := readPod(w, "demo-store-0")
		w.API.Delete(set, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationOrphan)})
		step(10)
		assert.Nil(t, Read[appsv1.StatefulSet](w.API, Namespace, "demo-store"))
		assert.Equal(t, first.UID, readPod(w, first.Name).UID)
		recreated := set.DeepCopy()
		recreated.UID, recreated.ResourceVersion, recreated.DeletionTimestamp = "", "", nil
		w.API.Create(recreated)
		step(2)
		assert.Equal(t, first.UID, readPod(w, first.Name).UID)
		w.API.Delete(Read[appsv1.StatefulSet](w.API, Namespace, "demo-store"), metav1.DeleteOptions{})
		step(10)
		assert.Nil(t, readPod(w, first.Name))
	})
}
