// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func TestStoresScaleIn(t *testing.T) {
	runScript(t, Workload{Spec: storeReplicas(5)}, func(r *Run) {
		r.editAndAwait(storeReplicas(3))
		assert.Equal(t, 2, r.countTombstones())
		assert.Equal(t, []int32{3, 4}, r.retiredClaims(naming.Store), "the PVCs are kept")
	})
}

func TestStoresScaleOutAndIn(t *testing.T) {
	runScript(t, Workload{Spec: reclaimVolumes}, func(r *Run) {
		r.editAndAwait(storeReplicas(5))
		r.editAndAwait(storeReplicas(3))
		r.await("the PVCs are gone", func() bool {
			return r.claim(naming.Store, 3) == nil && r.claim(naming.Store, 4) == nil
		})
		r.editAndAwait(storeReplicas(4))
		assert.Empty(t, r.retiredClaims(naming.Store))
	})
}

// The volume of a removed store is never mounted again, even where volumes are kept.
func TestStoresReturnWithNewVolumes(t *testing.T) {
	runScript(t, Workload{Spec: storeReplicas(4)}, func(r *Run) {
		before := r.claim(naming.Store, 3).UID
		r.editAndAwait(storeReplicas(3))
		assert.Equal(t, before, r.claim(naming.Store, 3).UID)
		r.editAndAwait(storeReplicas(4))
		assert.NotEqual(t, before, r.claim(naming.Store, 3).UID)
		assert.Empty(t, r.retiredClaims(naming.Store))
	})
}

// Whenever the user changes the number of stores again, the cluster ends up with the last number.
func TestScaleInReversed(t *testing.T) {
	for _, after := range secondsWithWrites(t, storeReplicas(4), storeReplicas(3)) {
		t.Run(fmt.Sprintf("after %d s", after), func(t *testing.T) {
			runScript(t, Workload{Spec: storeReplicas(4)}, func(r *Run) {
				r.EditSpec(storeReplicas(3))
				r.advance(after)
				r.editAndAwait(storeReplicas(5))
				assert.Empty(t, r.retiredClaims(naming.Store))
			})
		})
	}
}

// A scale-out whose pod does not start can be reverted, and requested again.
func TestScaleOutReverted(t *testing.T) {
	runScript(t, Workload{}, func(r *Run) {
		r.World.Unstartable["demo-store-3"] = true
		r.EditSpec(storeReplicas(4))
		r.await("the pod exists", func() bool { return r.hasPod("demo-store-3") })
		r.editAndAwait(storeReplicas(3))
		clear(r.World.Unstartable)
		r.editAndAwait(storeReplicas(4))
	})
}

// A late heartbeat can change Down back to Up, in the memory of PD's leader.
func TestHeartbeatRevertsDown(t *testing.T) {
	for replicas, retired := range map[int32][]int32{3: {3}, 4: nil} {
		t.Run(fmt.Sprintf("%d stores in the end", replicas), func(t *testing.T) {
			runScript(t, Workload{Spec: storeReplicas(4)}, func(r *Run) {
				r.World.PD.RaceNextDown(r.storeOfPod("demo-store-3").ID)
				r.EditSpec(storeReplicas(3))
				r.await("PD is told to drain the store", func() bool { return r.hasEvent("Told PD to drain") })
				assert.Equal(t, []int32{3}, r.retiredClaims(naming.Store), "PD's word is taken")
				r.editAndAwait(storeReplicas(replicas))
				assert.Len(t, r.written("down store"), 2, "PD is told again")
				assert.Equal(t, retired, r.retiredClaims(naming.Store))
				assert.Equal(t, 1, r.countTombstones(), "etcd has Down all the same")
			})
		})
	}
}

// A PD that restarts during a removal has forgotten much of what it knew.
func TestStoresScaleInWhilePDRestarts(t *testing.T) {
	for _, after := range []int{3, 6, 9, 12} {
		runScript(t, Workload{Spec: storeReplicas(4), StopsMembers: true}, func(r *Run) {
			r.EditSpec(storeReplicas(3))
			r.advance(after)
			r.World.CrashProgram(r.World.PD.Leader())
		})
	}
}

// If the StatefulSet is deleted during a removal, with or without its pods, the removal still finishes and all other
// stores return.
func TestStatefulSetDeletedDuringRemoval(t *testing.T) {
	for _, withPods := range []bool{false, true} {
		for after := 1; after < 14; after += 3 {
			t.Run(fmt.Sprintf("with its pods %v, after %d s", withPods, after), func(t *testing.T) {
				w := Workload{Spec: specWith(storeReplicas(4), reclaimVolumes), StopsMembers: true}
				runScript(t, w, func(r *Run) {
					r.EditSpec(storeReplicas(3))
					r.advance(after)
					r.deleteStatefulSet(naming.Store, withPods)
					r.await("the PVC is gone", func() bool { return r.claim(naming.Store, 3) == nil })
					assert.Equal(t, 1, r.countTombstones())
				})
			})
		}
	}
}

func TestStoresUpgrade(t *testing.T) {
	runScript(t, Workload{}, func(r *Run) {
		r.editAndAwait(storeImage("store:2"))
		assert.Equal(t, []string{"demo-store-2", "demo-store-1", "demo-store-0"}, r.written("delete pods"))
	})
}

// Reverting an upgrade midway restarts only the stores that already run the new spec.
func TestStoresUpgradeReverted(t *testing.T) {
	runScript(t, Workload{}, func(r *Run) {
		r.EditSpec(storeImage("store:2"))
		r.await("a store has the new image", func() bool {
			return slices.ContainsFunc(r.podsOf(naming.Store), func(p *corev1.Pod) bool {
				return p.Spec.Containers[0].Image == "store:2"
			})
		})
		r.editAndAwait(storeImage("store:1"))
		assert.Equal(t, []string{"demo-store-2", "demo-store-2"}, r.written("delete pods"))
	})
}

// A removal and an upgrade that are requested together run one after the other.
func TestStoresUpgradeAndScaleIn(t *testing.T) {
	runScript(t, Workload{Spec: storeReplicas(4)}, func(r *Run) {
		r.editAndAwait(storeReplicas(3), storeImage("store:2"))
		assert.Equal(t, 1, r.countTombstones())
	})
}

// No other store can lead the cells of a single store. The store restarts all the same.
func TestSingleStoreUpgrades(t *testing.T) {
	oneReplica := func(s *spec) { s.PD.Config = &v1alpha1.PDConfig{MaxReplicas: new(int32(1))} }
	runScript(t, Workload{Spec: specWith(storeReplicas(1), oneReplica)}, func(r *Run) {
		r.editAndAwait(storeImage("store:2"))
		assert.Len(t, r.written("delete pods"), 1)
	})
}

// However the clock jumps, restarts and removals begin only in a window, and all of them are carried out in the end.
func TestUpdatesWhileClockJumps(t *testing.T) {
	for seed := range uint64(10) {
		dice := rand.New(rand.NewPCG(seed, 0))
		w := Workload{Spec: storeReplicas(4), HasWindows: true}
		w.EachSecond = func(r *Run) {
			if !r.IsReady() && dice.IntN(20) == 0 {
				r.op.stop() // a stopped operator does not see the time pass
				time.Sleep(time.Duration(dice.IntN(300)) * time.Second)
				r.op = r.startOperator()
			}
		}
		runScript(t, w, func(r *Run) {
			r.editAndAwait(pdImage("pd:2"), storeImage("store:2"), storeReplicas(3), func(s *spec) {
				s.UpdatePolicy = &v1alpha1.UpdatePolicy{Windows: []v1alpha1.UpdateWindow{everyFiveMinutes}}
			})
		})
	}
}
