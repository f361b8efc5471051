// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

func syncOnce(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster, state *pdstate.Snapshot) manager.Result {
	t.Helper()
	f.Reset()
	r, err := store.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, state))
	require.NoError(t, err)
	return r
}

func appliedReplicas(f *FakeDependencies) int32 {
	return *f.StatefulSets.Get("ns", "demo-store").Spec.Replicas
}

// Until its bootstrap is recorded, the first store runs alone.
func TestFirstStoreAlone(t *testing.T) {
	f, c := NewFakeDependencies(), Cluster("demo")
	syncOnce(t, f, c, nil)
	assert.Equal(t, []string{
		"apply Service demo-store-peer", "apply PodDisruptionBudget demo-store",
		"apply PodDisruptionBudget demo-store-evictable",
	}, f.Writes(), "no store without a PD")

	syncOnce(t, f, c, PDState(c))
	assert.Equal(t, []string{"apply StatefulSet demo-store"}, f.Writes())
	assert.EqualValues(t, 1, appliedReplicas(f))

	r := syncOnce(t, f, c, PDState(c, Stores(1)))
	assert.Empty(t, f.Writes(), "bootstrapped, but the status does not say so yet")
	assert.Equal(t, v1alpha1.ReasonWaitingForBootstrap, r.Waits[0].Reason)

	Bootstrapped(c)
	syncOnce(t, f, c, PDState(c, Stores(1)))
	assert.Equal(t, []string{"apply StatefulSet demo-store"}, f.Writes())
	assert.EqualValues(t, 3, appliedReplicas(f))
	assert.Equal(t, []string{"Normal Scaling: Scaled stores from 1 to 3"}, f.Events.All())

	syncOnce(t, f, c, PDState(c, Stores(1)))
	assert.Empty(t, f.Writes())
	assert.Empty(t, f.Events.All())
}

func TestHealthyClusterNeedsNoWrites(t *testing.T) {
	c := clusterWithStores(3)
	f := Settled(c)
	assert.Equal(t, manager.Result{}, syncOnce(t, f, c, PDState(c, Stores(3))))
	assert.Empty(t, f.Writes())
	assert.Empty(t, f.Events.All())
}

// Nothing is removed while PD does not answer.
func TestPDNotAnswering(t *testing.T) {
	c := clusterWithStores(3)
	for name, state := range map[string]*pdstate.Snapshot{
		"never answered": nil, "unreachable": PDState(c, Stores(3), Unreachable), "stale": PDState(c, Stores(3), Stale),
		"a newly elected leader": PDState(c, Stores(3), NewlyElectedLeader),
	} {
		t.Run(name, func(t *testing.T) {
			f := Settled(c)
			r := syncOnce(t, f, c, state)
			assert.Empty(t, f.Writes())
			assert.Empty(t, r.Problems, "of unknown stores nothing is said")
		})
	}
}

func TestAnnotateLocations(t *testing.T) {
	c := clusterWithStores(3)
	scheduled := OnNode("n1")
	annotate := []string{"patch Pod demo-store-0"}
	tests := map[string]struct {
		pod  *corev1.Pod
		want []string
	}{
		"not scheduled yet":      {Pod(c, naming.Store, 0), nil},
		"scheduled":              {Pod(c, naming.Store, 0, scheduled), annotate},
		"told already":           {Pod(c, naming.Store, 0, scheduled, AtLocation("zone-1", "n1")), nil},
		"told, the node differs": {Pod(c, naming.Store, 0, scheduled, AtLocation("zone-9", "n9")), nil},
		"told half":              {Pod(c, naming.Store, 0, scheduled, AtLocation("zone-1", "")), annotate},
		"on its way out":         {Pod(c, naming.Store, 0, scheduled, Terminating), nil},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := Settled(c)
			for _, p := range f.Pods.List(Namespace) {
				if p.Labels[naming.LabelComponent] == "store" {
					f.Pods.Remove(p)
				}
			}
			f.Add(test.pod, Node("n1", corev1.LabelTopologyZone, "zone-1"))
			syncOnce(t, f, c, PDState(c, Stores(3)))
			assert.Equal(t, test.want, f.Writes())
			if test.want != nil {
				p := f.Pods.Get("ns", "demo-store-0")
				assert.Equal(t, "zone-1", p.Annotations[naming.AnnotationZone])
				assert.Equal(t, "n1", p.Annotations[naming.AnnotationRack])
			}
		})
	}
	t.Run("one that fails does not keep the others from being told", func(t *testing.T) {
		f := Settled(c)
		for i := range int32(2) {
			f.Add(Pod(c, naming.Store, i, scheduled))
		}
		f.Pods.SetError(controltest.Patch, errors.New("refused"))
		_, err := store.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
		assert.ErrorContains(t, err, "refused")
		assert.Equal(t, 2, f.Pods.Count(controltest.Patch))
	})
}

func TestReportStores(t *testing.T) {
	c := clusterWithStores(3)
	tests := map[string]struct {
		state         *pdstate.Snapshot
		wait, problem manager.Cause
	}{
		"all is well": {state: PDState(c, Stores(3)), wait: manager.Cause{}, problem: manager.Cause{}},
		"a silent store": {
			state: PDState(c, Stores(3), SetStore(2, NotReporting)), wait: manager.Cause{},
			problem: manager.Cause{
				Reason: v1alpha1.ReasonStoreDown,
				Message: "store 2 in pod demo-store-1 does not report to PD; " +
					"the store will be replaced unless it reports again within spec.store.failover.period",
			},
		},
		"a full disk": {
			state: PDState(c, Stores(3), SetStore(2, func(s *pdapi.Store) { s.Capacity, s.Available = 1000, 199 })),
			wait:  manager.Cause{},
			problem: manager.Cause{
				Reason: v1alpha1.ReasonStoreFull,
				Message: "store 2 in pod demo-store-1 has a disk that is more than 80 % full, " +
					"so PD gives it no new replicas; grow its volume, free disk space, or add stores",
			},
		},
		"a disk that is nearly full": {
			state: PDState(c, Stores(3), SetStore(2, func(s *pdapi.Store) { s.Capacity, s.Available = 1000, 200 })),
			wait:  manager.Cause{}, problem: manager.Cause{},
		},
		"a store that is known for long and was never heard": {
			state: PDState(c, Stores(3), SetStore(3, NoHeartbeatYet)), wait: manager.Cause{},
			problem: manager.Cause{
				Reason: v1alpha1.ReasonStoreDown,
				Message: "store 3 in pod demo-store-2 does not report to PD; it is replaced once PD has moved its " +
					"replicas to other stores, which begins after spec.pd.config.maxStoreDownTime",
			},
		},
		"a store that has just registered": {
			state: PDState(c, Stores(3), SetStore(3, NoHeartbeatYet), registeredAgo(3, 10*time.Second)),
			wait: manager.Cause{
				Reason:  v1alpha1.ReasonWaitingForStores,
				Message: "waiting for store 3 in pod demo-store-2 to report to PD for the first time",
			},
			problem: manager.Cause{},
		},
		"a store that has registered and is silent": {
			state: PDState(c, Stores(3), SetStore(3, NoHeartbeatYet), registeredAgo(3, time.Minute)),
			wait:  manager.Cause{},
			problem: manager.Cause{
				Reason: v1alpha1.ReasonStoreDown,
				Message: "store 3 in pod demo-store-2 does not report to PD; " +
					"the store will be replaced unless it reports again within spec.store.failover.period",
			},
		},
		"all stores are silent": {
			state: PDState(c, Stores(3), SetStore(1, NotReporting), SetStore(2, NotReporting),
				SetStore(3, NoHeartbeatYet)),
			wait: manager.Cause{},
			problem: manager.Cause{
				Reason: v1alpha1.ReasonStoreDown,
				Message: "none of the 3 stores reports to PD, though PD answers the operator; " +
					"they may still serve requests, so none is restarted or replaced; " +
					"check cluster DNS, Service demo-pd-peer and network policies",
			},
		},
		"cells without all replicas": {
			state: PDState(c, Stores(2), func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
				s.Stores = append(s.Stores, Store(3, 2))
			}),
			wait: manager.Cause{
				Reason: v1alpha1.ReasonWaitingForReplicas, Message: "8 of 8 cells do not have all their replicas yet",
			},
			problem: manager.Cause{},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := syncOnce(t, Settled(c), c, test.state)
			assert.Equal(t, listOfOne(test.wait), r.Waits)
			assert.Equal(t, listOfOne(test.problem), r.Problems)
		})
	}
}

// registeredAgo sets how long a store has been on PD's list.
func registeredAgo(id uint64, d time.Duration) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		s.Registered = map[uint64]time.Time{id: s.At.Add(-d)}
	}
}

func listOfOne(n manager.Cause) []manager.Cause {
	if n == (manager.Cause{}) {
		return nil
	}
	return []manager.Cause{n}
}

func TestProblemsAreReported(t *testing.T) {
	c := clusterWithStores(3)
	f := Settled(c)
	f.Add(Claim(c, naming.Store, 3, func(p *corev1.PersistentVolumeClaim) {
		p.Spec.VolumeName, p.Spec.StorageClassName, p.Status.Phase = "", new("fast"), corev1.ClaimPending
	}))
	r := syncOnce(t, f, c, PDState(c, Stores(3)))
	require.Len(t, r.Problems, 1)
	assert.Contains(t, r.Problems[0].Message, `spec.store.storageClassName: StorageClass "fast" does not exist`)

	f = NewFakeDependencies()
	f.Services.SetError(controltest.Apply, &control.ConflictError{
		Kind: "Service", Name: "demo-store-peer", Cause: "it has no owner",
	})
	r, err := store.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, nil))
	require.Error(t, err)
	assert.Equal(t, v1alpha1.ReasonNameConflict, r.Problems[0].Reason)
	assert.Equal(t, []string{
		"apply PodDisruptionBudget demo-store", "apply PodDisruptionBudget demo-store-evictable",
		"apply StatefulSet demo-store",
	}, f.Writes(), "the rest goes on")
}

// A store that a bad spec broke is restarted with the corrected one, although the cluster is unhealthy and PD
// does not answer.
func TestRepair(t *testing.T) {
	c := clusterWithStores(3)
	f := Settled(c)
	f.Add(Pod(c, naming.Store, 1, Crashing(1, "x"), AtLocation("z", "r"), Outdated),
		Pod(c, naming.Store, 2, Crashing(1, "x"), AtLocation("z", "r"), Outdated))
	r := syncOnce(t, f, c, nil)
	assert.Equal(t, []string{"delete Pod demo-store-1"}, f.Writes(), "one at a time")
	assert.Contains(t, r.Waits, manager.Cause{
		Reason:  v1alpha1.ReasonRepairing,
		Message: "restarting pod demo-store-1 with the corrected spec, since it is not ready",
	})
	f.Add(Pod(c, naming.Store, 1, Terminating))
	syncOnce(t, f, c, nil)
	assert.Empty(t, f.Writes())
}
