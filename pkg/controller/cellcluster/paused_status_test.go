// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// While a cluster is paused, Ready describes the spec that was last applied, and carries its generation.
// Progressing and Paused say that the current spec is not applied.
func TestPausedStatus(t *testing.T) {
	was := ct.Cluster("demo", ct.Bootstrapped)
	was.Generation = 4
	state := ct.PDState(was, ct.Stores(3))
	written := func(r manager.Result) manager.Result { r.SpecApplied = true; return r }
	ready := ComputeStatus(ct.Settled(was).Observe(was, state), written(manager.Result{}), was.Status)
	half := ComputeStatus(ct.Settled(was).Observe(was, state),
		written(resultWithWait("RollingUpdate", "store 1/3 upgraded")), was.Status)
	require.True(t, meta.IsStatusConditionTrue(ready.Conditions, v1alpha1.ConditionReady))
	tests := map[string]struct {
		before v1alpha1.CellClusterStatus
		edit   func(*v1alpha1.CellClusterSpec)
		stand  func(*ct.FakeDependencies)
		ready  metav1.ConditionStatus
	}{
		"nothing else is edited": {
			before: ready, edit: func(*v1alpha1.CellClusterSpec) {}, stand: func(*ct.FakeDependencies) {},
			ready: metav1.ConditionTrue,
		},
		"a new image": {
			before: ready, edit: func(s *v1alpha1.CellClusterSpec) { s.Store.Image = "new" },
			stand: func(*ct.FakeDependencies) {}, ready: metav1.ConditionTrue,
		},
		"more stores": {
			before: ready, edit: func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas = 5 },
			stand: func(*ct.FakeDependencies) {}, ready: metav1.ConditionTrue,
		},
		"fewer PDs": {
			before: ready, edit: func(s *v1alpha1.CellClusterSpec) { s.PD.Replicas = 1 },
			stand: func(*ct.FakeDependencies) {}, ready: metav1.ConditionTrue,
		},
		"more proxies": {
			before: ready, edit: func(s *v1alpha1.CellClusterSpec) { s.Proxy.Replicas = new(int32(5)) },
			stand: func(*ct.FakeDependencies) {}, ready: metav1.ConditionTrue,
		},
		"a pod fails": {
			before: ready, edit: func(*v1alpha1.CellClusterSpec) {},
			stand: func(f *ct.FakeDependencies) { f.Add(ct.Pod(was, naming.PD, 0, ct.Running)) },
			ready: metav1.ConditionFalse,
		},
		"a StatefulSet is gone": {
			before: ready, edit: func(*v1alpha1.CellClusterSpec) {},
			stand: func(f *ct.FakeDependencies) { f.StatefulSets.Remove(f.StatefulSets.Get("ns", "demo-pd")) },
			ready: metav1.ConditionTrue,
		},
		"it was not ready, and is again": {
			before: half, edit: func(*v1alpha1.CellClusterSpec) {}, stand: func(*ct.FakeDependencies) {},
			ready: metav1.ConditionTrue,
		},
		"it was not ready, and is not": {
			before: half, edit: func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas = 4 },
			stand: func(*ct.FakeDependencies) {}, ready: metav1.ConditionFalse,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := was.DeepCopy()
			c.Generation, c.Spec.Paused, c.Status = 6, true, test.before
			test.edit(&c.Spec)
			f := ct.Settled(was)
			test.stand(f)
			s := ComputeStatus(f.Observe(c, state), manager.Result{}, c.Status)
			assert.EqualValues(t, 4, s.ObservedGeneration)
			is := func(kind string) *metav1.Condition { return meta.FindStatusCondition(s.Conditions, kind) }
			assert.Equal(t, test.ready, is("Ready").Status, is("Ready").Message)
			assert.EqualValues(t, 4, is("Ready").ObservedGeneration)
			for _, kind := range []string{"Available", "Degraded"} {
				assert.EqualValues(t, 6, is(kind).ObservedGeneration, kind)
			}
			for _, kind := range []string{"Progressing", "Paused"} {
				assert.EqualValues(t, 6, is(kind).ObservedGeneration, kind)
				assert.Contains(t, is(kind).Message, "does not apply the spec of generation 6", kind)
			}
			c.Spec.Paused, c.Status = false, s
			s = ComputeStatus(f.Observe(c, state), written(resultWithWait("Scaling", "adding")), c.Status)
			assert.EqualValues(t, 6, s.ObservedGeneration)
			assert.Equal(t, metav1.ConditionFalse, is("Ready").Status)
		})
	}
}

// A cluster that was created paused has never been ready.
func TestCreatedPausedStatus(t *testing.T) {
	c := ct.Cluster("demo", ct.Paused)
	s := ComputeStatus(ct.NewFakeDependencies().Observe(c, nil), manager.Result{}, c.Status)
	assert.Zero(t, s.ObservedGeneration)
	assert.False(t, meta.IsStatusConditionTrue(s.Conditions, v1alpha1.ConditionReady))
	assert.True(t, meta.IsStatusConditionTrue(s.Conditions, v1alpha1.ConditionPaused))
}
