// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// fullSync runs what the controller does in a sync, with everything that concerns members.
func fullSync(w *World) Sync {
	controls := w.Controls()
	deps := &manager.Deps{Controls: controls, NewClient: w.PDClient, Requeue: func(*observed.Cluster, time.Duration) {}}
	managers := []manager.Manager{pd.NewManager(controls), store.NewManager(controls), volume.NewManager(controls)}
	operations := cellcluster.Operations()
	return func(ctx context.Context, c *observed.Cluster) error {
		var r manager.Result
		var errs []error
		for _, m := range managers {
			_, err := m.Sync(ctx, c)
			errs = append(errs, err)
		}
		errs = append(errs, manager.Advance(ctx, deps, c, operations, &r))
		return errors.Join(errs...)
	}
}

// storeReplicas sets the number of stores.
func storeReplicas(n int32) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) { c.Spec.Store.Replicas = n }
}

// storeImage sets the stores' image.
func storeImage(name string) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) { c.Spec.Store.Image = name }
}

func enableReclaim(c *v1alpha1.CellCluster) { c.Spec.EnablePVReclaim = true }

// countTombstones returns how many tombstones PD knows.
func countTombstones(w *World) int {
	n := 0
	for _, s := range w.State.Stores {
		if s.State == pdapi.Tombstone {
			n++
		}
	}
	return n
}

func TestStoresScaleIn(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(5))
	w.Cluster.Spec.Store.Replicas = 3
	w.RunUntil("3 stores remain", 200, w.IsSettled)
	assert.Equal(t, 2, countTombstones(w))
	for i := range int32(5) {
		assert.Equal(t, i >= 3, observed.IsRetired(w.Claim(naming.Store, i)), "claim %d is kept, and set aside if its store is gone", i)
	}
	w.Reset()
	for range 20 {
		w.Step()
	}
	assert.Empty(t, w.Writes(), "the operator has stopped writing")
}

func TestStoresScaleOutAndIn(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3), enableReclaim)
	w.Cluster.Spec.Store.Replicas = 5
	w.RunUntil("there are 5 stores", 100, w.IsSettled)
	w.Cluster.Spec.Store.Replicas = 3
	w.RunUntil("3 stores remain", 200, w.IsSettled)
	w.RunUntil("the volumes are gone", 5, func() bool { return w.Claim(naming.Store, 3) == nil && w.Claim(naming.Store, 4) == nil })
	w.Cluster.Spec.Store.Replicas = 4
	w.RunUntil("a new store", 100, w.IsSettled)
	assert.False(t, observed.IsRetired(w.Claim(naming.Store, 3)))
}

// The volume of a removed store is never mounted again, even where volumes are kept.
func TestStoresReturnWithNewVolumes(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(4))
	before := w.Claim(naming.Store, 3).UID
	w.Cluster.Spec.Store.Replicas = 3
	w.RunUntil("3 stores remain", 200, w.IsSettled)
	require.Equal(t, before, w.Claim(naming.Store, 3).UID)
	w.Cluster.Spec.Store.Replicas = 4
	w.RunUntil("4 stores again", 200, w.IsSettled)
	assert.NotEqual(t, before, w.Claim(naming.Store, 3).UID)
	assert.False(t, observed.IsRetired(w.Claim(naming.Store, 3)))
}

// Whenever the user changes the number of stores again, the cluster ends up with the last one.
func TestScaleInReversed(t *testing.T) {
	probe := NewWorld(t, fullSync, storeReplicas(4))
	probe.Cluster.Spec.Store.Replicas = 3
	long := 0
	for ; !probe.IsSettled(); long++ {
		probe.Step()
	}
	for after := 1; after <= long; after += 2 {
		t.Run(fmt.Sprintf("after %d s", after), func(t *testing.T) {
			w := NewWorld(t, fullSync, storeReplicas(4))
			w.Cluster.Spec.Store.Replicas = 3
			for range after {
				w.Step()
			}
			w.Cluster.Spec.Store.Replicas = 5
			w.RunUntil("there are 5 stores", 200, w.IsSettled)
			for i := range int32(5) {
				assert.False(t, observed.IsRetired(w.Claim(naming.Store, i)), "claim %d", i)
			}
		})
	}
}

// A late heartbeat can change Down back to Up, in the memory of PD's leader.
func TestHeartbeatRevertsDown(t *testing.T) {
	for _, want := range []int32{3, 4} {
		t.Run(fmt.Sprintf("%d stores in the end", want), func(t *testing.T) {
			w := NewWorld(t, fullSync, storeReplicas(4))
			target := w.Observe().Store.Named("demo-store-3").Store.ID
			w.PD.RaceNextDown(target)
			w.Cluster.Spec.Store.Replicas = 3
			w.RunUntil("PD was told to drain", 60, func() bool { return anyContains(w.Events.All(), "Told PD to drain") })
			w.SyncNow()
			require.True(t, observed.IsRetired(w.Claim(naming.Store, 3)), "PD's word is taken")
			w.Step()
			require.Equal(t, pdapi.Up, w.Observe().Store.Named("demo-store-3").Store.State)
			w.Cluster.Spec.Store.Replicas = want
			w.RunUntil("the removal ends", 300, w.IsSettled)
			w.RunUntil("the operator stops writing", 60, hasStoppedWriting(w))
			assert.Equal(t, want == 3, observed.IsRetired(w.Claim(naming.Store, 3)))
			assert.Equal(t, 1, countTombstones(w), "etcd has Down all the same")
		})
	}
}

// A PD that restarts during a removal has forgotten much of what it knew.
func TestStoresScaleInWhilePDRestarts(t *testing.T) {
	for _, after := range []int{3, 6, 9, 12} {
		t.Run(fmt.Sprintf("after %d s", after), func(t *testing.T) {
			w := NewWorld(t, fullSync, storeReplicas(4))
			w.Cluster.Spec.Store.Replicas = 3
			for range after {
				w.Step()
			}
			w.KillPod(w.PD.Leader())
			w.RunUntil("3 stores remain", 300, w.IsSettled)
		})
	}
}

func TestStoresUpgrade(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	w.Cluster.Spec.Store.Image = "store:2"
	w.RunUntil("all run the new image", 300, w.IsSettled)
	var deletes []string
	for _, line := range w.Writes() {
		if strings.HasPrefix(line, "delete ") {
			deletes = append(deletes, line)
		}
	}
	assert.Equal(t, []string{"delete Pod demo-store-2", "delete Pod demo-store-1", "delete Pod demo-store-0"}, deletes)
}

// Reverting an upgrade midway restarts only the stores that already run the new spec.
func TestStoresUpgradeReverted(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	w.Cluster.Spec.Store.Image = "store:2"
	w.RunUntil("one has the new image", 100, func() bool { return w.Pods.Count(Delete) == 1 })
	w.Cluster.Spec.Store.Image = "store:1"
	w.RunUntil("all run the old image", 200, w.IsSettled)
	assert.Equal(t, 2, w.Pods.Count(Delete))
}

// A removal and an upgrade that are requested together run one after the other.
func TestStoresUpgradeAndScaleIn(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(4))
	w.Cluster.Spec.Store.Replicas, w.Cluster.Spec.Store.Image = 3, "store:2"
	w.RunUntil("both are done", 400, w.IsSettled)
	assert.Equal(t, 1, countTombstones(w))
}

// No other store can lead the cells of a single store; it restarts all the same.
func TestSingleStoreUpgrades(t *testing.T) {
	w := NewWorld(t, fullSync, func(c *v1alpha1.CellCluster) {
		c.Spec.Store.Replicas, c.Spec.PD.Config.MaxReplicas = 1, new(int32(1))
	})
	w.AllowStoppingLeaders = true
	w.Cluster.Spec.Store.Image = "store:2"
	w.RunUntil("the store runs the new image", 60, w.IsSettled)
	assert.Equal(t, 1, w.Pods.Count(Delete))
}

// Wherever the operator crashes, the next one reaches the same state.
func TestStoresSurviveCrashes(t *testing.T) {
	tests := map[string]struct {
		from int32
		ask  func(*v1alpha1.CellCluster)
	}{
		"scale in":  {4, storeReplicas(3)},
		"scale out": {3, storeReplicas(4)},
		"upgrade":   {3, storeImage("store:2")},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testCrashAtEachWrite(t, func(t *testing.T) *World {
				return NewWorld(t, fullSync, storeReplicas(test.from), enableReclaim)
			}, test.ask)
		})
	}
}

// testCrashAtEachWrite runs a change once for each write, with the operator crashing after that write.
func testCrashAtEachWrite(t *testing.T, newWorld func(*testing.T) *World, change func(*v1alpha1.CellCluster)) {
	t.Helper()
	w := newWorld(t)
	change(w.Cluster)
	w.RunUntil("the operation ends without a crash", 300, w.IsSettled)
	w.RunUntil("the operator stops writing", 30, hasStoppedWriting(w))
	want, total := finalState(w), w.WriteCount()
	require.NotZero(t, total)
	// Except for the first write, a crash before a write is a crash after the previous one.
	for k := range total + 1 {
		w := newWorld(t)
		w.CrashAt(max(k, 1), k > 0)
		change(w.Cluster)
		w.RunUntil(fmt.Sprintf("the operation ends after a crash at write %d", k), 300, w.IsSettled)
		w.RunUntil("the operator stops writing", 30, hasStoppedWriting(w))
		assert.Equal(t, want, finalState(w), "crash at write %d", k)
	}
}

// hasStoppedWriting returns a function that reports whether nothing was written for 16 s.
func hasStoppedWriting(w *World) func() bool {
	last, still := -1, 0
	return func() bool {
		if n := w.WriteCount() + len(w.Writes()); n != last {
			last, still = n, 0
		}
		still++
		w.AdvanceClock(4 * time.Second)
		return still > 3
	}
}

// finalState describes how a cluster ends up: its pods, claims, stores and PD members.
func finalState(w *World) map[string]string {
	out := map[string]string{}
	for _, p := range w.Pods.List(Namespace, w.Cluster.Name) {
		out["pod "+p.Name] = p.Annotations[naming.AnnotationRestartHash]
	}
	for _, c := range w.Claims.List(Namespace, w.Cluster.Name) {
		out["claim "+c.Name] = fmt.Sprint(observed.IsRetired(c))
	}
	v := w.Observe()
	for _, m := range v.Stores() {
		out["store in "+m.Name] = string(m.State)
	}
	for _, m := range w.State.Members {
		out["member "+v.PodOfPDMember(&m)] = fmt.Sprint(len(m.ClientURLs) > 0)
	}
	out["tombstones"] = fmt.Sprint(countTombstones(w))
	return out
}

func anyContains(lines []string, part string) bool {
	return slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, part) })
}

// If the StatefulSet is deleted during a removal, with or without its pods, the removal still finishes and
// all other stores return.
func TestStatefulSetDeletedDuringRemoval(t *testing.T) {
	for _, cascade := range []bool{false, true} {
		for after := 1; after < 14; after += 3 {
			t.Run(fmt.Sprintf("with its pods %v, after %d s", cascade, after), func(t *testing.T) {
				w := NewWorld(t, fullSync, storeReplicas(4), enableReclaim)
				w.Cluster.Spec.Store.Replicas = 3
				for range after {
					w.Step()
				}
				w.DeleteStatefulSet(naming.Store, cascade)
				w.RunUntil("3 stores remain", 300, w.IsSettled)
				w.RunUntil("the operator stops writing", 60, hasStoppedWriting(w))
				assert.Equal(t, 1, countTombstones(w))
				assert.Nil(t, w.Claim(naming.Store, 3))
			})
		}
	}
}
