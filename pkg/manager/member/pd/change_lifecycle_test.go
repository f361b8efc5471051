// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// fullSync does what the controller does in a sync, as far as it concerns members.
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

func pdReplicas(n int32) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) { c.Spec.PD.Replicas = n }
}

func newPDImage(c *v1alpha1.CellCluster) { c.Spec.PD.Image = "pd:2" }

// memberPods returns the sorted pods of PD's members. Those that never started end in "?".
func memberPods(w *World) []string {
	var out []string
	for _, m := range w.State.Members {
		mark := ""
		if len(m.ClientURLs) == 0 {
			mark = "?"
		}
		out = append(out, w.Observe().PodOfPDMember(&m)+mark)
	}
	slices.Sort(out)
	return out
}

func podNames(n int32) []string {
	var out []string
	for i := range n {
		out = append(out, naming.Pod("demo", naming.PD, i))
	}
	return out
}

// requireSettled checks that PD reaches what the spec asks for and stays there.
func requireSettled(t *testing.T, w *World) {
	t.Helper()
	w.RunUntil("PD is as it should be", 300, w.IsSettled)
	w.RunUntil("the operator stops writing", 60, hasStoppedWriting(w))
	n := w.Cluster.Spec.PD.Replicas
	assert.Equal(t, podNames(n), memberPods(w))
	for i := range n {
		assert.False(t, observed.IsRetired(w.Claim(naming.PD, i)), "claim %d of a member is marked as that of a removed one", i)
	}
}

// hasStoppedWriting returns a function that reports whether nothing has been written for 16 s.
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

func TestScalePDs(t *testing.T) {
	for _, ways := range [][]int32{{3, 5, 3}, {5, 7, 5}, {7, 3}, {1, 2, 3}, {1, 3, 2}, {3, 2, 4}} {
		t.Run(fmt.Sprint(ways), func(t *testing.T) {
			w := NewWorld(t, fullSync, pdReplicas(ways[0]))
			for _, n := range ways[1:] {
				w.Cluster.Spec.PD.Replicas = n
				requireSettled(t, w)
			}
		})
	}
}

func TestReclaimPDVolumes(t *testing.T) {
	w := NewWorld(t, fullSync, pdReplicas(5), func(c *v1alpha1.CellCluster) { c.Spec.EnablePVReclaim = true })
	w.Cluster.Spec.PD.Replicas = 3
	requireSettled(t, w)
	assert.Nil(t, w.Claim(naming.PD, 3))
	assert.Nil(t, w.Claim(naming.PD, 4))
	assert.NotNil(t, w.Claim(naming.PD, 2))
}

// A removed leader keeps leading until its process ends.
func TestRemovePDLeader(t *testing.T) {
	for _, ways := range [][]int32{{4, 3}, {3, 2}} {
		t.Run(fmt.Sprint(ways), func(t *testing.T) {
			w := NewWorld(t, fullSync, pdReplicas(ways[0]))
			last := naming.Pod("demo", naming.PD, ways[0]-1)
			require.NoError(t, w.PD.Elect(last))
			w.RunUntil("its leader is known", 60, w.IsSettled)
			w.Cluster.Spec.PD.Replicas = ways[1]
			requireSettled(t, w)
			assert.NotEqual(t, last, w.PD.Leader())
		})
	}
}

// Users may change the spec after any step. PD must end up with the latest one.
func TestReplicasChangedMidway(t *testing.T) {
	for _, ways := range [][]int32{{3, 4, 3}, {4, 3, 4}, {4, 3, 5}, {1, 3, 2}} {
		t.Run(fmt.Sprint(ways), func(t *testing.T) {
			t.Parallel()
			probe := NewWorld(t, fullSync, pdReplicas(ways[0]))
			probe.Cluster.Spec.PD.Replicas = ways[1]
			seconds, moments, writes := 0, []int{}, 0
			probe.RunUntil("the change is complete", 100, func() bool {
				seconds++
				if n := probe.WriteCount(); n != writes {
					moments, writes = append(moments, seconds), n
				}
				return probe.IsSettled()
			})
			require.NotEmpty(t, moments)
			for _, after := range moments {
				w := NewWorld(t, fullSync, pdReplicas(ways[0]))
				w.Cluster.Spec.PD.Replicas = ways[1]
				for range after {
					w.Step()
				}
				w.Cluster.Spec.PD.Replicas = ways[2]
				requireSettled(t, w)
				if t.Failed() {
					t.Fatalf("after %d s", after)
				}
			}
		})
	}
}

// PD never shrinks to a single member, since the last two need each other to remove one.
func TestPDKeepsItsQuorum(t *testing.T) {
	w := NewWorld(t, fullSync, pdReplicas(5))
	w.Cluster.Spec.PD.Replicas = 1
	w.RunUntil("PD shrinks as far as possible", 300, func() bool { return len(memberPods(w)) == 3 })
	w.RunUntil("the operator stops writing", 60, hasStoppedWriting(w))
	assert.Equal(t, podNames(3), memberPods(w))
}

// A PD that cannot start, for example because no node has room, never becomes a member, and can be removed again.
func TestRemoveUnstartedPD(t *testing.T) {
	w := NewWorld(t, fullSync, pdReplicas(3))
	w.NeverStarts["demo-pd-3"] = true
	w.Cluster.Spec.PD.Replicas = 4
	for range 30 {
		w.Step()
	}
	require.NotNil(t, w.Pods.Get(Namespace, "demo-pd-3"))
	require.Equal(t, podNames(3), memberPods(w))
	w.Cluster.Spec.PD.Replicas = 3
	requireSettled(t, w)
}

// The same works while another PD has failed for good.
func TestCancelScaleOutWithoutPD(t *testing.T) {
	w := NewWorld(t, fullSync, pdReplicas(3))
	w.Cluster.Spec.PD.Failover.Enabled = new(false)
	w.NeverStarts["demo-pd-4"] = true
	w.Cluster.Spec.PD.Replicas = 5
	w.RunUntil("the fifth does not start", 200, func() bool { return w.Pods.Get(Namespace, "demo-pd-4") != nil })
	w.WipeVolume("demo-pd-1")
	for range 60 {
		w.Step()
	}
	w.Cluster.Spec.PD.Replicas = 3
	w.RunUntil("the fifth is gone", 60, func() bool { return w.Pods.Get(Namespace, "demo-pd-4") == nil })
	w.Cluster.Spec.PD.Failover.Enabled = new(true)
	w.Cluster.Spec.PD.Failover.Period = &metav1.Duration{Duration: 30 * time.Second}
	requireSettled(t, w)
}

func TestUpgradePDs(t *testing.T) {
	for _, n := range []int32{1, 2, 3, 5} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			w := NewWorld(t, fullSync, pdReplicas(n))
			first := naming.Pod("demo", naming.PD, n-1) // would restart first by its ordinal
			require.NoError(t, w.PD.Elect(first))
			w.RunUntil("its leader is known", 60, w.IsSettled)
			w.Cluster.Spec.PD.Image = "pd:2"
			requireSettled(t, w)
			var deleted []string
			for _, line := range w.Writes() {
				if name, found := strings.CutPrefix(line, "delete Pod "); found {
					deleted = append(deleted, name)
				}
			}
			require.Len(t, deleted, int(n))
			assert.Equal(t, first, deleted[n-1], "the leader goes last")
		})
	}
}

func TestUpgradeAndScalePDs(t *testing.T) {
	for _, ways := range [][]int32{{3, 5}, {5, 3}} {
		t.Run(fmt.Sprint(ways), func(t *testing.T) {
			w := NewWorld(t, fullSync, pdReplicas(ways[0]))
			w.Cluster.Spec.PD.Replicas, w.Cluster.Spec.PD.Image = ways[1], "pd:2"
			requireSettled(t, w)
		})
	}
}

// Wherever the operator crashes, its successor reaches the same state.
func TestChangesSurviveCrashes(t *testing.T) {
	tests := map[string]struct {
		from int32
		ask  func(*v1alpha1.CellCluster)
	}{
		"3 to 4": {3, pdReplicas(4)}, "4 to 3": {4, pdReplicas(3)}, "1 to 2": {1, pdReplicas(2)}, "upgrade": {3, newPDImage},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := NewWorld(t, fullSync, pdReplicas(test.from))
			test.ask(w.Cluster)
			requireSettled(t, w)
			total := w.WriteCount()
			require.NotZero(t, total)
			// Except for the first write, a crash before a write is the same as one after the previous write.
			for k := range total + 1 {
				w := NewWorld(t, fullSync, pdReplicas(test.from))
				w.CrashAt(max(k, 1), k > 0)
				test.ask(w.Cluster)
				requireSettled(t, w)
				if t.Failed() {
					t.Fatalf("crash at write %d", k)
				}
			}
		})
	}
}

// Somebody deletes the StatefulSet in the middle of a change, with or without its pods. The change still
// completes.
func TestRecoverDeletedStatefulSet(t *testing.T) {
	for _, ways := range [][]int32{{3, 4}, {4, 3}, {1, 2}} {
		for after := 1; after < 12; after += 2 {
			t.Run(fmt.Sprintf("%v after %d s", ways, after), func(t *testing.T) {
				w := NewWorld(t, fullSync, pdReplicas(ways[0]))
				w.Cluster.Spec.PD.Replicas = ways[1]
				for range after {
					w.Step()
				}
				w.DeleteStatefulSet(naming.PD, after%4 == 1)
				requireSettled(t, w)
			})
		}
	}
}
