// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package meta_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/meta"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

const labelDelay = 10 * time.Second

// readyFor makes the status say that the cluster has been ready for a while.
func readyFor(since time.Duration) func(*v1alpha1.CellCluster) {
	return readyCondition(metav1.ConditionTrue, since)
}

func unreadyFor(since time.Duration) func(*v1alpha1.CellCluster) {
	return readyCondition(metav1.ConditionFalse, since)
}

func readyCondition(status metav1.ConditionStatus, since time.Duration) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) {
		c.Generation = 3
		c.Status.ClusterID = ClusterID
		c.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: status,
			ObservedGeneration: 3, LastTransitionTime: metav1.NewTime(Now().Add(-since))}}
	}
}

// noHiddenObjects has no objects that are missing from the caches.
type noHiddenObjects struct{}

func (noHiddenObjects) Pod(context.Context, string, string) (*corev1.Pod, error) { return nil, nil }

func (noHiddenObjects) Claim(context.Context, string, string) (*corev1.PersistentVolumeClaim, error) {
	return nil, nil
}

func syncOnce(
	t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster, modify ...StateModifier,
) (manager.Result, error) {
	t.Helper()
	state := PDState(c, append([]StateModifier{Stores(c.Spec.Store.Replicas)}, modify...)...)
	return meta.NewManager(f.Controls, noHiddenObjects{}, labelDelay).Sync(t.Context(), f.Observe(c, state))
}

// addBoundVolume adds the volume of a claim.
func addBoundVolume(f *FakeDependencies, component naming.Component, ordinal int32, volume string) {
	claim := f.Claims.Get(Namespace, naming.Claim("demo", component, ordinal)).DeepCopy()
	claim.UID = "uid-of-claim"
	f.Add(claim, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: volume},
		Spec: corev1.PersistentVolumeSpec{
			ClaimRef: &corev1.ObjectReference{Namespace: Namespace, Name: claim.Name, UID: claim.UID},
		},
	})
}

// All objects of a member get its ID, and none is written twice.
func TestWriteIDLabels(t *testing.T) {
	c := Cluster("demo", Bootstrapped, readyFor(time.Minute))
	f := Settled(c)
	addBoundVolume(f, naming.Store, 1, "pv-store-1")
	r, err := syncOnce(t, f, c)
	require.NoError(t, err)
	assert.Equal(t, manager.Result{}, r)
	assert.ElementsMatch(t, []string{
		"patch Pod demo-pd-0", "patch Pod demo-pd-1", "patch Pod demo-pd-2",
		"patch Pod demo-store-0", "patch Pod demo-store-1", "patch Pod demo-store-2",
		"patch Pod demo-proxy-7d9f-0", "patch Pod demo-proxy-7d9f-1",
		"patch PersistentVolumeClaim data-demo-pd-0", "patch PersistentVolumeClaim data-demo-pd-1",
		"patch PersistentVolumeClaim data-demo-pd-2",
		"patch PersistentVolumeClaim data-demo-store-0", "patch PersistentVolumeClaim data-demo-store-1",
		"patch PersistentVolumeClaim data-demo-store-2",
		"patch PersistentVolume pv-store-1",
	}, f.Writes())
	has := func(o metav1.Object, labels map[string]string) {
		t.Helper()
		for k, v := range labels {
			assert.Equal(t, v, o.GetLabels()[k], "%s of %s", k, o.GetName())
		}
	}
	pd := map[string]string{naming.LabelClusterID: ClusterID, naming.LabelMemberID: "a1"}
	store := map[string]string{naming.LabelClusterID: ClusterID, naming.LabelStoreID: "2"}
	has(f.Pods.Get(Namespace, "demo-pd-1"), pd)
	has(f.Claims.Get(Namespace, "data-demo-pd-1"), pd)
	has(f.Pods.Get(Namespace, "demo-store-1"), store)
	has(f.Claims.Get(Namespace, "data-demo-store-1"), store)
	has(f.Volumes.Get("", "pv-store-1"), store)
	has(f.Pods.Get(Namespace, "demo-proxy-7d9f-0"), map[string]string{naming.LabelClusterID: ClusterID})
	assert.Equal(t, "demo", f.Pods.Get(Namespace, "demo-pd-1").Labels[naming.LabelInstance], "the others stay")

	f.Reset()
	_, err = syncOnce(t, f, c)
	require.NoError(t, err)
	assert.Empty(t, f.Writes())

	// Labels that somebody removes are restored.
	pod := f.Pods.Get(Namespace, "demo-store-1").DeepCopy()
	delete(pod.Labels, naming.LabelStoreID)
	f.Add(pod)
	_, err = syncOnce(t, f, c)
	require.NoError(t, err)
	assert.Equal(t, []string{"patch Pod demo-store-1"}, f.Writes())
	has(f.Pods.Get(Namespace, "demo-store-1"), store)
}

func TestIDLabelsWait(t *testing.T) {
	tests := map[string]struct {
		cluster []func(*v1alpha1.CellCluster)
		state   StateModifier
		again   time.Duration
	}{
		"not ready":      {cluster: []func(*v1alpha1.CellCluster){unreadyFor(time.Second)}, again: labelDelay},
		"never reported": {},
		"ready since a moment ago": {
			cluster: []func(*v1alpha1.CellCluster){readyFor(4 * time.Second)}, again: 6 * time.Second,
		},
		"ready for an older spec": {
			cluster: []func(*v1alpha1.CellCluster){
				readyFor(time.Minute), func(c *v1alpha1.CellCluster) { c.Generation++ },
			},
			again: labelDelay,
		},
		"the id is not known": {
			cluster: []func(*v1alpha1.CellCluster){
				readyFor(time.Minute), func(c *v1alpha1.CellCluster) { c.Status.ClusterID = "" },
			},
		},
		"PD is silent": {cluster: []func(*v1alpha1.CellCluster){readyFor(time.Minute)}, state: Unreachable},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo",
				append(test.cluster, func(c *v1alpha1.CellCluster) { c.Status.Bootstrapped = true })...)
			f := Settled(c)
			var modify []StateModifier
			if test.state != nil {
				modify = append(modify, test.state)
			}
			r, err := syncOnce(t, f, c, modify...)
			require.NoError(t, err)
			assert.Empty(t, f.Writes())
			assert.Equal(t, test.again, r.RequeueAfter)
		})
	}
}

// A cluster that is never Ready has data too. Its claims must show that if the cluster is recreated.
func TestLabelsOfNeverReadyCluster(t *testing.T) {
	c := Cluster("demo", unreadyFor(time.Minute), func(c *v1alpha1.CellCluster) { c.Status.Bootstrapped = true })
	f := Settled(c)
	_, err := syncOnce(t, f, c)
	require.NoError(t, err)
	assert.NotEmpty(t, f.Claims.Get(Namespace, "data-demo-pd-0").Labels[naming.LabelMemberID])
	assert.NotEmpty(t, f.Claims.Get(Namespace, "data-demo-store-0").Labels[naming.LabelStoreID])
}

// Claims of members that were removed or replaced keep their IDs.
func TestRemovedMembersKeepLabels(t *testing.T) {
	c := Cluster("demo", Bootstrapped, readyFor(time.Minute))
	f := Settled(c)
	replacing := func(p *corev1.PersistentVolumeClaim) {
		p.Annotations = map[string]string{naming.AnnotationReplacing: "9"}
	}
	f.Add(Claim(c, naming.Store, 3, Retired), Claim(c, naming.PD, 3), Claim(c, naming.Store, 0, replacing))
	require.NoError(t,
		errorOf(syncOnce(t, f, c, func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Members = s.Members[:2] })))
	for _, name := range []string{"data-demo-store-3", "data-demo-pd-3", "data-demo-store-0"} {
		assert.NotContains(t, f.Writes(), "patch PersistentVolumeClaim "+name)
	}
	pod := f.Pods.Get(Namespace, "demo-pd-2")
	assert.Equal(t, ClusterID, pod.Labels[naming.LabelClusterID])
	assert.NotContains(t, pod.Labels, naming.LabelMemberID, "PD does not know this one")
}

func errorOf[T any](_ T, err error) error { return err }

func TestFailedLabelWrites(t *testing.T) {
	c := Cluster("demo", Bootstrapped, readyFor(time.Minute))
	f := Settled(c)
	addBoundVolume(f, naming.PD, 0, "pv-pd-0")
	f.Volumes.SetError(controltest.Patch,
		apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumes"}, "pv-pd-0", errors.New("no")))
	m := meta.NewManager(f.Controls, noHiddenObjects{}, labelDelay)
	for range 3 {
		_, err := m.Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
		require.NoError(t, err, "where volumes may only be read they go without")
	}
	assert.Equal(t, 1, f.Volumes.Count(controltest.Patch), "and nobody is asked again")

	f = Settled(c)
	f.Pods.SetError(controltest.Patch, errors.New("etcd is gone"))
	_, err := syncOnce(t, f, c)
	assert.ErrorContains(t, err, "etcd is gone")
	assert.Contains(t, f.Writes(), "patch PersistentVolumeClaim data-demo-pd-0", "the others are written all the same")
}
