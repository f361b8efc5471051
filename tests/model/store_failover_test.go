// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// withFailover returns a workload in which stores fail, and are replaced after short periods.
func withFailover(edits ...func(*spec)) Workload {
	return Workload{Spec: specWith(shortPeriods, specWith(edits...)), StopsMembers: true, MaxSpares: 2}
}

func (r *Run) awaitSpare() {
	r.await("a spare is added", func() bool { return *r.statefulSet(naming.Store).Spec.Replicas == 4 })
}

// isBeingReplaced reports whether the operator has marked the PVC of a store for replacement.
func (r *Run) isBeingReplaced(ordinal int32) bool {
	return r.claim(naming.Store, ordinal).Annotations[naming.AnnotationReplacing] != ""
}

// A store that loses its disk gets a new disk, with the help of a spare.
func TestStoreLosesItsDisk(t *testing.T) {
	runScript(t, withFailover(), func(r *Run) {
		r.World.WipeVolume(naming.Store, 1)
		r.awaitSpare()
		r.await("the store is replaced, and the spare is gone", r.IsReady)
		assert.False(t, r.isBeingReplaced(1))
		assert.Equal(t, 2, r.countTombstones(), "the lost store, and the spare")
	})
}

// A store that recovers by itself keeps its volume, and only the spare is removed, even if it has never started.
func TestStoreRecovers(t *testing.T) {
	for spareStarts, tombstones := range map[bool]int{true: 1, false: 0} {
		runScript(t, withFailover(), func(r *Run) {
			r.World.Unstartable["demo-store-1"], r.World.Unstartable["demo-store-3"] = true, !spareStarts
			r.World.CrashProgram("demo-store-1")
			r.awaitSpare()
			r.advance(10)
			delete(r.World.Unstartable, "demo-store-1")
			r.await("the spare is gone", r.IsReady)
			assert.Equal(t, tombstones, r.countTombstones())
			assert.Empty(t, r.written("delete persistentvolumeclaims"))
		})
	}
}

func TestFailoverDisabled(t *testing.T) {
	w := withFailover(func(s *spec) { s.Store.Failover.Enabled = new(false) })
	runScriptAndDelete(t, w, func(r *Run) {
		r.World.WipeVolume(naming.Store, 1)
		r.advance(300)
		assert.Empty(t, r.writesAfter(0))
	})
}

// A lost store with the highest ordinal is removed, not replaced, if it is no longer wanted.
func TestLostStoreIsScaledIn(t *testing.T) {
	runScript(t, withFailover(storeReplicas(4)), func(r *Run) {
		r.World.WipeVolume(naming.Store, 3)
		r.editAndAwait(storeReplicas(3))
		assert.Empty(t, r.written("delete persistentvolumeclaims"))
	})
}

// A spare is lost after it has taken over the replicas.
func TestSpareIsLost(t *testing.T) {
	runScript(t, withFailover(), func(r *Run) {
		r.World.WipeVolume(naming.Store, 1)
		r.await("the spare has replicas", func() bool {
			spare := r.storeOfPod("demo-store-3")
			return spare != nil && slices.Contains(r.World.PD.CellInfos()[0].Peers, spare.ID)
		})
		r.World.WipeVolume(naming.Store, 3)
	})
}

// A requested replacement moves the leaders away and copies the data first. It needs a spare only if too few other
// stores are up.
func TestStoreIsReplacedOnRequest(t *testing.T) {
	for stores, spares := range map[int32]int{3: 1, 4: 0} {
		runScript(t, Workload{Spec: storeReplicas(stores), MaxSpares: int32(spares)}, func(r *Run) {
			r.requestReplacement("data-demo-store-1")
			r.awaitNewClaim(naming.Store, 1)
			assert.Equal(t, 1+spares, r.countTombstones())
			assert.Len(t, r.written("patch statefulsets"), 2*spares, "a spare comes and goes")
		})
	}
}

// A replacement that is cancelled before PD is told to drain the store changes nothing.
func TestReplacementCancelled(t *testing.T) {
	runScript(t, Workload{Spec: storeReplicas(4), Cells: 30}, func(r *Run) {
		for range 30 { // so that the store has leaders to move away
			r.World.PD.BalanceOneLeader()
		}
		r.requestReplacement("data-demo-store-1")
		r.await("the PVC is marked", func() bool { return r.isBeingReplaced(1) })
		claim := r.claim(naming.Store, 1).DeepCopy()
		delete(claim.Annotations, naming.AnnotationReplace)
		r.API.Replace(claim, false)
		r.await("the mark is gone", func() bool { return !r.isBeingReplaced(1) })
		r.advance(60)
		assert.Zero(t, r.countTombstones())
		assert.Empty(t, r.written("delete pods"))
	})
}

// A store is lost while another store is being replaced on request.
func TestStoreLostDuringReplacement(t *testing.T) {
	moments := map[string]func(r *Run) bool{
		"the PVC is marked":   func(r *Run) bool { return r.isBeingReplaced(1) },
		"PD drains the store": func(r *Run) bool { return r.storeOfPod("demo-store-1").State == pdapi.Down },
	}
	for _, stores := range []int32{3, 5} {
		for moment, hasCome := range moments {
			t.Run(fmt.Sprintf("%d stores, %s", stores, moment), func(t *testing.T) {
				runScript(t, withFailover(storeReplicas(stores)), func(r *Run) {
					r.requestReplacement("data-demo-store-1")
					r.await(moment, func() bool { return hasCome(r) })
					r.World.WipeVolume(naming.Store, 2)
					r.awaitNewClaim(naming.Store, 1)
				})
			})
		}
	}
}

// A store that was drained by hand can never serve again, so it is replaced.
func TestStoreDrainedByHand(t *testing.T) {
	for _, ordinal := range []int32{0, 2} {
		runScript(t, Workload{MaxSpares: 1}, func(r *Run) {
			assert.NoError(t, r.World.PD.MarkDown(r.storeOfPod(naming.Pod(sim.Cluster, naming.Store, ordinal)).ID))
			r.awaitNewClaim(naming.Store, ordinal)
		})
	}
}

// A PVC that a user has deleted would disappear at the next restart, so its store is drained first.
func TestClaimDeletedByUser(t *testing.T) {
	runScript(t, Workload{MaxSpares: 1}, func(r *Run) {
		r.API.Delete(r.claim(naming.Store, 1), metav1.DeleteOptions{})
		r.EditSpec(storeImage("store:2"))
		r.awaitNewClaim(naming.Store, 1)
		assert.Nil(t, r.claim(naming.Store, 1).DeletionTimestamp)
	})
}
