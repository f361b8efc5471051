// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package volume_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// listRemovedStore makes PD list a store with the ID that Retired sets, in this state.
func listRemovedStore(state pdapi.StoreState) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		removed := Store(7, 3)
		removed.State = state
		s.Stores = append(s.Stores, removed)
	}
}

func TestShouldReclaim(t *testing.T) {
	member := func(id uint64, ordinal int32) StateModifier {
		return func(cc *v1alpha1.CellCluster, s *pdstate.Snapshot) {
			m := PDMember(cc, ordinal)
			m.ID = id
			s.Members = append(s.Members, m)
		}
	}
	unknown := func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Members = nil }
	tests := map[string]struct {
		component naming.Component
		ordinal   int32
		reclaim   bool  // spec.enablePVReclaim
		wanted    int32 // members in the spec
		claim     func(*corev1.PersistentVolumeClaim)
		state     StateModifier
		used      bool // its pod still exists
		want      bool
	}{
		"a tombstone's, to be reclaimed": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, claim: Retired,
			state: listRemovedStore(pdapi.Tombstone), want: true,
		},
		"a tombstone's, to be kept": {
			component: naming.Store, ordinal: 3, wanted: 3, claim: Retired, state: listRemovedStore(pdapi.Tombstone),
		},
		"a tombstone's, in a new store's way": {
			component: naming.Store, ordinal: 3, wanted: 4, claim: Retired, state: listRemovedStore(pdapi.Tombstone),
			want: true,
		},
		"a tombstone's, whose pod is there": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, claim: Retired,
			state: listRemovedStore(pdapi.Tombstone), used: true,
		},
		"a store's that is drained": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, claim: Retired,
			state: listRemovedStore(pdapi.Down),
		},
		"a store's that is Up": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 5, claim: Retired,
			state: listRemovedStore(pdapi.Up),
		},
		"a store's that PD does not list": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, claim: Retired,
		},
		"a store's while PD is silent: tombstones stay ones": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, claim: Retired,
			state: combine(listRemovedStore(pdapi.Tombstone), Unreachable), want: true,
		},
		"of a store within the set": {
			component: naming.Store, ordinal: 2, reclaim: true, wanted: 3, claim: Retired,
			state: listRemovedStore(pdapi.Tombstone),
		},
		"not set aside": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, state: listRemovedStore(pdapi.Tombstone),
		},
		"set aside for who knows": {
			component: naming.Store, ordinal: 3, reclaim: true, wanted: 3, claim: retiredWithID("x"),
			state: listRemovedStore(pdapi.Tombstone),
		},
		"a removed PD's": {
			component: naming.PD, ordinal: 3, reclaim: true, wanted: 3, claim: Retired, want: true,
		},
		"a removed PD's, to be kept":         {component: naming.PD, ordinal: 3, wanted: 3, claim: Retired},
		"a removed PD's, in a new one's way": {component: naming.PD, ordinal: 3, wanted: 5, claim: Retired, want: true},
		"a PD's that is still a member": {
			component: naming.PD, ordinal: 3, reclaim: true, wanted: 3, claim: Retired, state: member(7, 3),
		},
		"a PD's whose address is still listed": {
			component: naming.PD, ordinal: 3, reclaim: true, wanted: 3, claim: Retired, state: member(8, 3),
		},
		"a PD's while nobody names members": {
			component: naming.PD, ordinal: 3, reclaim: true, wanted: 3, claim: Retired, state: unknown,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			f := Settled(cc)
			claim := Claim(cc, test.component, test.ordinal)
			if test.claim != nil {
				test.claim(claim)
			}
			f.Add(claim)
			if test.ordinal == 2 {
				f.Pods.Remove(f.Pods.Get(Namespace, "demo-store-2"))
			}
			if test.used {
				f.Add(Pod(cc, test.component, test.ordinal, Terminating))
			}
			modify := []StateModifier{Stores(3)}
			if test.state != nil {
				modify = append(modify, test.state)
			}
			state := PDState(cc, modify...)
			cc.Spec.EnablePVReclaim, cc.Spec.Store.Replicas, cc.Spec.PD.Replicas = test.reclaim,
				test.wanted, test.wanted
			c := f.Observe(cc, state)
			set := &c.Store
			if test.component == naming.PD {
				set = &c.PD
			}
			assert.Equal(t, test.want, volume.ShouldReclaim(c, set, set.Member(test.ordinal)))
			c.SetPDState(nil)
			assert.False(t, volume.ShouldReclaim(c, set, set.Member(test.ordinal)), "before PD has answered")

			f.Reset()
			_, err := volume.NewManager(f.Controls).Sync(t.Context(), f.Observe(cc, state))
			require.NoError(t, err)
			assert.Equal(t, test.want, f.Claims.Count(controltest.Delete) == 1)
		})
	}
}

func combine(a, b StateModifier) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) { a(c, s); b(c, s) }
}

func retiredWithID(id string) func(*corev1.PersistentVolumeClaim) {
	return func(p *corev1.PersistentVolumeClaim) {
		p.Annotations[naming.AnnotationRetired] = id
	}
}

func TestDecideOwners(t *testing.T) {
	c := Cluster("demo")
	own := metav1.OwnerReference{APIVersion: "deepfabric.com/v1alpha1", Kind: "CellCluster", Name: "demo", UID: c.UID}
	older, set := own, metav1.OwnerReference{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "demo-store", UID: "s"}
	older.UID = "older"
	other := own
	other.Name, other.UID = "another", "another"
	const deletes, retains = v1alpha1.DeleteClaims, v1alpha1.RetainClaims
	type refs = []metav1.OwnerReference
	tests := map[string]struct {
		have   refs
		want   refs
		change bool
		policy v1alpha1.ClaimRetention
	}{
		"kept":                                {nil, refs{}, false, retains},
		"to go along":                         {nil, refs{own}, true, deletes},
		"goes along already":                  {refs{own}, refs{own}, false, deletes},
		"kept after all":                      {refs{own}, refs{}, true, retains},
		"an older cluster of the name had it": {refs{older}, refs{own}, true, deletes},
		"kept, an older cluster had it":       {refs{older}, refs{}, true, retains},
		"an older one and this one":           {refs{older, own}, refs{own}, true, deletes},
		"others stay":                         {refs{set, other}, refs{set, other}, false, retains},
		"others stay beside":                  {refs{set, other}, refs{set, other, own}, true, deletes},
		"others stay, this one goes":          {refs{set, own, other}, refs{set, other}, true, retains},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c.Spec.PersistentVolumeClaimRetentionPolicy.WhenDeleted = test.policy
			owners, change := volume.DecideOwners(c,
				Claim(c, naming.Store, 0, func(p *corev1.PersistentVolumeClaim) { p.OwnerReferences = test.have }))
			assert.Equal(t, test.change, change)
			if change {
				assert.Equal(t, test.want, owners)
			}
		})
	}
}

// Nothing protects a cluster from deletion before its bootstrap is recorded. So a recreated cluster, which may be
// suspended for long, must not take the data of the former one along.
func TestFormerDataIsNotOwnedBeforeBootstrap(t *testing.T) {
	c := Cluster("demo")
	c.Spec.PersistentVolumeClaimRetentionPolicy.WhenDeleted = v1alpha1.DeleteClaims
	claim := Claim(c, naming.Store, 0, func(p *corev1.PersistentVolumeClaim) { p.Labels[naming.LabelClusterID] = "c1" })
	_, change := volume.DecideOwners(c, claim)
	assert.False(t, change)
	Bootstrapped(c)
	owners, _ := volume.DecideOwners(c, claim)
	assert.Len(t, owners, 1)
}

// Argo CD treats claims with an application's labels as part of the application, and would delete them.
func TestClaimsAreKeptFromArgoCD(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	f.Add(Claim(c, naming.Store, 1, func(p *corev1.PersistentVolumeClaim) { p.Annotations = nil }))
	for _, want := range [][]string{{"patch PersistentVolumeClaim data-demo-store-1"}, nil} {
		f.Reset()
		require.NoError(t, volume.NewManager(f.Controls).ApplyRetention(t.Context(), f.Observe(c, nil)))
		assert.Equal(t, want, f.Writes())
		assert.Equal(t, "Prune=false,Delete=false",
			f.Claims.Get(Namespace, "data-demo-store-1").Annotations["argocd.argoproj.io/sync-options"])
	}
}

func TestShouldSetReclaimPolicy(t *testing.T) {
	c := Cluster("demo")
	c.Spec.PVReclaimPolicy = corev1.PersistentVolumeReclaimRetain
	claim := Claim(c, naming.Store, 0)
	claim.UID = "claim"
	volumeOf := func(policy corev1.PersistentVolumeReclaimPolicy, uid types.UID) *corev1.PersistentVolume {
		return &corev1.PersistentVolume{
			Spec: corev1.PersistentVolumeSpec{
				PersistentVolumeReclaimPolicy: policy, ClaimRef: &corev1.ObjectReference{UID: uid},
			},
		}
	}
	tests := map[string]struct {
		volume *corev1.PersistentVolume
		want   bool
	}{
		"none, or not to be read": {nil, false},
		"as wanted":               {volumeOf(corev1.PersistentVolumeReclaimRetain, "claim"), false},
		"another policy":          {volumeOf(corev1.PersistentVolumeReclaimDelete, "claim"), true},
		"another claim's by now":  {volumeOf(corev1.PersistentVolumeReclaimDelete, "other"), false},
		"a volume that is not bound": {
			&corev1.PersistentVolume{
				Spec: corev1.PersistentVolumeSpec{PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete},
			},
			false,
		},
	}
	for name, test := range tests {
		assert.Equal(t, test.want, volume.ShouldSetReclaimPolicy(c, claim, test.volume), name)
	}
}

// Nothing is written if all volumes match the spec.
func TestSettledClusterCostsNothing(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	r, err := syncVolumes(t, f, c)
	require.NoError(t, err)
	assert.Empty(t, f.Writes())
	assert.Empty(t, r.Problems)
	assert.Empty(t, r.Waits)
}

// A claim that a former cluster left without a volume keeps its storage class, whatever the new spec says.
func TestReportLeftoverClaim(t *testing.T) {
	waits := func(p *corev1.PersistentVolumeClaim) {
		p.Spec.VolumeName, p.Spec.StorageClassName, p.Status.Phase = "", new("former"), corev1.ClaimPending
	}
	for name, test := range map[string]struct {
		claim func(*corev1.PersistentVolumeClaim)
		want  bool
	}{
		"another class": {waits, true},
		"another class, and bound": {
			func(p *corev1.PersistentVolumeClaim) { p.Spec.StorageClassName = new("former") }, false,
		},
		"the same class": {
			func(p *corev1.PersistentVolumeClaim) { waits(p); p.Spec.StorageClassName = new("local-storage") }, false,
		},
		"it goes": {
			func(p *corev1.PersistentVolumeClaim) { waits(p); p.DeletionTimestamp = &metav1.Time{Time: Now()} }, false,
		},
		"that of a removed member": {func(p *corev1.PersistentVolumeClaim) { waits(p); Retired(p) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.Store.StorageClassName = new("local-storage") })
			f := Settled(c)
			f.Add(Claim(c, naming.Store, 1, test.claim))
			r, err := syncVolumes(t, f, c)
			require.NoError(t, err)
			if !test.want {
				assert.Empty(t, r.Problems)
				return
			}
			require.Len(t, r.Problems, 1)
			assert.Contains(t, r.Problems[0].Message, "kubectl -n "+Namespace+" delete pvc data-demo-store-1")
		})
	}
}
