// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// applyStoreSet applies the stores' StatefulSet as the operator does.
func applyStoreSet(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster, launcher string) {
	t.Helper()
	set, err := desired.StoreStatefulSet(c, c.Spec.Store.Replicas, launcher)
	require.NoError(t, err)
	_, err = f.StatefulSets.Apply(t.Context(), set, nil)
	require.NoError(t, err)
	f.Reset()
}

// clusterWithStores returns an observed cluster with these store pods.
func clusterWithStores(t *testing.T, pods ...*corev1.Pod) *observed.Cluster {
	t.Helper()
	c := Cluster("demo")
	f := NewFakeDependencies()
	applyStoreSet(t, f, c, LauncherImage)
	for _, p := range pods {
		f.Add(p)
	}
	return f.Observe(c, nil)
}

func storePod(ordinal int32, modify ...PodModifier) *corev1.Pod {
	return Pod(Cluster("demo"), naming.Store, ordinal, modify...)
}

func TestApplyStatefulSet(t *testing.T) {
	cc := Cluster("demo")
	existing := func() (*FakeDependencies, *observed.Cluster) {
		f := NewFakeDependencies()
		applyStoreSet(t, f, cc, "launcher:old")
		return f, f.Observe(cc, nil)
	}
	t.Run("creation is told", func(t *testing.T) {
		f := NewFakeDependencies()
		c := f.Observe(cc, nil)
		set, err := desired.StoreStatefulSet(c.Object, 1, LauncherImage)
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Equal(t, []string{"apply StatefulSet demo-store"}, f.Writes())
		assert.Equal(t, []string{"Normal Created: Created StatefulSet demo-store, scaled to 1"}, f.Events.All())
	})
	t.Run("a new launcher writes nothing", func(t *testing.T) {
		f, c := existing()
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:new")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Empty(t, f.Writes())
		assert.Empty(t, f.Events.All())
	})
	t.Run("a new image takes the new launcher along", func(t *testing.T) {
		f, c := existing()
		c.Object.Spec.Store.Image = "store:2"
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:new")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Equal(t, []string{"apply StatefulSet demo-store"}, f.Writes())
		assert.Equal(t, "launcher:new", desired.LauncherImage(&f.StatefulSets.Get("ns", "demo-store").Spec.Template))
	})
	t.Run("a launcher that does not come is replaced", func(t *testing.T) {
		f, c := existing()
		failing := storePod(0, LauncherFailing("ErrImagePull"))
		c.Store.Members = []*observed.Member{{Pod: failing}}
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:new")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Equal(t, "launcher:new", desired.LauncherImage(&f.StatefulSets.Get("ns", "demo-store").Spec.Template))
		c = f.Observe(cc, nil)
		c.Store.Members = []*observed.Member{{Pod: failing}}
		assert.Equal(t, c.Store.Member(0), manager.DecideRepair(c, &c.Store), "its template has another one now")
		failing.Spec.InitContainers[0].Image = "launcher:new"
		assert.Nil(t, manager.DecideRepair(c, &c.Store), "a restart would change nothing")
	})
	t.Run("another default class changes no StatefulSet", func(t *testing.T) {
		f, c := existing()
		c.Object.Spec.Store.StorageClassName = new("fast")
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:old")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Empty(t, f.Writes())
	})
	t.Run("the claims' size stays, since Kubernetes lets nobody change it", func(t *testing.T) {
		f, c := existing()
		c.Object.Spec.Store.Requests = &v1alpha1.ResourceRequirement{Storage: new(resource.MustParse("9Gi"))}
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:old")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Empty(t, f.Writes())
	})
	t.Run("a failure is told and no event says otherwise", func(t *testing.T) {
		f := NewFakeDependencies()
		f.StatefulSets.SetError(controltest.Apply, errors.New("refused"))
		c := f.Observe(cc, nil)
		set, err := desired.StoreStatefulSet(c.Object, 1, LauncherImage)
		require.NoError(t, err)
		assert.ErrorContains(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls), "refused")
		assert.Empty(t, f.Events.All())
	})
}

// A Service that cannot be written does not block the other writes.
func TestApplyServicesAndBudgets(t *testing.T) {
	f := NewFakeDependencies()
	c := f.Observe(Cluster("demo"), nil)
	require.NoError(t, manager.ApplyServicesAndBudgets(t.Context(), c, naming.PD, f.Controls))
	assert.Equal(t,
		[]string{"apply Service demo-pd-peer", "apply Service demo-pd", "apply PodDisruptionBudget demo-pd"},
		f.Writes())

	f = NewFakeDependencies()
	f.Services.SetError(controltest.Apply, errors.New("refused")).After(1)
	c = f.Observe(Cluster("demo"), nil)
	assert.ErrorContains(t, manager.ApplyServicesAndBudgets(t.Context(), c, naming.PD, f.Controls), "refused")
	assert.Equal(t, []string{"apply Service demo-pd-peer", "apply PodDisruptionBudget demo-pd"}, f.Writes())
}

func TestReportNameConflict(t *testing.T) {
	conflict := &control.ConflictError{Kind: "Service", Name: "demo-pd", Cause: "it has no owner"}
	tests := map[string]struct {
		err  error
		want []manager.Cause
	}{
		"no error": {nil, nil},
		"another":  {errors.New("etcd is gone"), nil},
		"a conflict, deep inside": {
			errors.Join(errors.New("x"), fmt.Errorf("apply: %w", conflict)),
			[]manager.Cause{{
				Reason: "NameConflict",
				Message: "Service demo-pd exists but does not belong to this cluster (it has no owner); " +
					"delete it, or give the CellCluster another name",
			}},
		},
	}
	for name, test := range tests {
		var r manager.Result
		manager.ReportNameConflict(&r, test.err)
		assert.Equal(t, test.want, r.Problems, name)
	}
}

func storeClaim(ordinal int32, annotations map[string]string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Namespace: "ns", Name: naming.Claim("demo", naming.Store, ordinal), Labels: naming.Labels("demo", naming.Store),
		Annotations: annotations,
	}}
}

// No new member may mount the volume of a removed one.
func TestMarkRetired(t *testing.T) {
	f := NewFakeDependencies(storeClaim(0, nil))
	retire := func(claim *corev1.PersistentVolumeClaim, id uint64) error {
		return manager.MarkClaim(t.Context(), f.Controls, &observed.Member{Claim: claim}, naming.AnnotationRetired, id)
	}
	require.NoError(t, retire(f.Claims.Get("ns", "data-demo-store-0"), 48))
	require.NoError(t, retire(f.Claims.Get("ns", "data-demo-store-0"), 49))
	require.NoError(t, retire(nil, 50), "a member without a volume has nothing to retire")
	assert.Equal(t, []string{"patch PersistentVolumeClaim data-demo-store-0"}, f.Writes(), "once is enough")
	c := f.Claims.Get("ns", "data-demo-store-0")
	assert.True(t, observed.IsRetired(c))
	assert.Equal(t, "48", c.Annotations[naming.AnnotationRetired])
	assert.False(t, observed.IsRetired(nil))
	assert.False(t, observed.IsRetired(storeClaim(1, nil)))
}

func TestFirstBlockedOrdinal(t *testing.T) {
	c := Cluster("demo")
	going := func(p *corev1.PersistentVolumeClaim) { p.DeletionTimestamp = &metav1.Time{Time: Now()} }
	claim := func(ordinal int32, modify ...func(*corev1.PersistentVolumeClaim)) *corev1.PersistentVolumeClaim {
		return Claim(c, naming.Store, ordinal, modify...)
	}
	tests := map[string]struct {
		claims             []runtime.Object
		have, want, result int32
	}{
		"no claims":                       {nil, 3, 5, 5},
		"members' own claims":             {[]runtime.Object{claim(3), claim(4)}, 3, 5, 5},
		"the first is a removed member's": {[]runtime.Object{claim(3, Retired)}, 3, 5, 3},
		"the second is":                   {[]runtime.Object{claim(4, Retired)}, 3, 5, 4},
		"one is on its way out":           {[]runtime.Object{claim(4, going)}, 3, 5, 4},
		"below or above does not matter":  {[]runtime.Object{claim(2, Retired), claim(5, Retired)}, 3, 5, 5},
		"nothing to add":                  {[]runtime.Object{claim(3, Retired)}, 3, 3, 3},
	}
	for name, test := range tests {
		assert.Equal(t, test.result, manager.FirstBlockedOrdinal(&NewFakeDependencies(test.claims...).Observe(c,
			nil).Store, test.have, test.want), name)
	}
}

func TestOutdatedPodsAndProgress(t *testing.T) {
	s := &clusterWithStores(t, storePod(0, Ready), storePod(1, Ready, Outdated), storePod(2, Outdated)).Store
	var names []string
	for _, p := range manager.OutdatedPods(s) {
		names = append(names, p.Name)
	}
	assert.Equal(t, []string{"demo-store-2", "demo-store-1"}, names)
	assert.Equal(t, "store 1/3 upgraded", manager.UpgradeProgress(s))
}
