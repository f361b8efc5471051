// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// scalePDs changes the number of PDs, and checks that exactly these are members in the end.
func (r *Run) scalePDs(n int32) {
	r.editAndAwait(pdReplicas(n))
	r.assertPDs(n)
}

func (r *Run) assertPDs(n int32) {
	var want, have []string
	for i := range n {
		want = append(want, naming.Pod(sim.Cluster, naming.PD, i))
		assert.NotContains(r.T, r.retiredClaims(naming.PD), i, "the PVC of a member is not retired")
	}
	for _, m := range r.World.PD.MemberInfos() {
		have = append(have, m.Name) // empty until the member has started
	}
	assert.ElementsMatch(r.T, want, have)
}

// electLastPD makes the PD with the highest ordinal the leader, and returns its name.
func (r *Run) electLastPD() string {
	last := naming.Pod(sim.Cluster, naming.PD, r.Cluster().Spec.PD.Replicas-1)
	assert.NoError(r.T, r.World.PD.Elect(last))
	r.advance(reactionLimit)
	return last
}

func TestScalePDs(t *testing.T) {
	for _, counts := range [][]int32{{3, 5, 3}, {5, 7, 5}, {7, 3}, {1, 2, 3}, {1, 3, 2}, {3, 2, 4}} {
		t.Run(fmt.Sprint(counts), func(t *testing.T) {
			runScript(t, Workload{Spec: pdReplicas(counts[0])}, func(r *Run) {
				for _, n := range counts[1:] {
					r.scalePDs(n)
				}
			})
		})
	}
}

func TestReclaimPDVolumes(t *testing.T) {
	runScript(t, Workload{Spec: specWith(pdReplicas(5), reclaimVolumes)}, func(r *Run) {
		r.scalePDs(3)
		r.await("the PVCs are gone", func() bool {
			return r.claim(naming.PD, 3) == nil && r.claim(naming.PD, 4) == nil
		})
		assert.NotNil(t, r.claim(naming.PD, 2))
	})
}

// A removed leader keeps leading until its process ends.
func TestRemovePDLeader(t *testing.T) {
	for _, n := range []int32{4, 3} {
		runScript(t, Workload{Spec: pdReplicas(n)}, func(r *Run) {
			last := r.electLastPD()
			r.scalePDs(n - 1)
			assert.NotEqual(t, last, r.World.PD.Leader())
		})
	}
}

// Users may change the spec after any step. PD must end up with the latest spec.
func TestPDReplicasChangedMidway(t *testing.T) {
	for _, counts := range [][]int32{{3, 4, 3}, {4, 3, 4}, {4, 3, 5}, {1, 3, 2}} {
		for _, after := range secondsWithWrites(t, pdReplicas(counts[0]), pdReplicas(counts[1])) {
			t.Run(fmt.Sprintf("%v after %d s", counts, after), func(t *testing.T) {
				runScript(t, Workload{Spec: pdReplicas(counts[0])}, func(r *Run) {
					r.EditSpec(pdReplicas(counts[1]))
					r.advance(after)
					r.scalePDs(counts[2])
				})
			})
		}
	}
}

// PD never shrinks to a single member, since the last two need each other to remove one.
func TestPDKeepsItsQuorum(t *testing.T) {
	runScriptAndDelete(t, Workload{Spec: pdReplicas(5)}, func(r *Run) {
		r.EditSpec(pdReplicas(1))
		r.await("PD shrinks as far as possible", func() bool { return len(r.World.PD.MemberInfos()) == 3 })
		r.advance(60)
		r.assertPDs(3)
	})
}

// A PD that cannot start never becomes a member, and can be removed again.
func TestRemoveUnstartedPD(t *testing.T) {
	runScript(t, Workload{}, func(r *Run) {
		r.World.Unstartable["demo-pd-3"] = true
		r.EditSpec(pdReplicas(4))
		r.advance(30)
		assert.True(t, r.hasPod("demo-pd-3"))
		r.assertPDs(3)
		r.scalePDs(3)
	})
}

// A PD that cannot start can also be removed while another PD has failed for good.
func TestCancelScaleOutWithoutPD(t *testing.T) {
	failover := func(enabled bool) func(*spec) { return func(s *spec) { s.PD.Failover.Enabled = &enabled } }
	runScript(t, Workload{Spec: specWith(shortPeriods, failover(false)), StopsMembers: true}, func(r *Run) {
		r.World.Unstartable["demo-pd-4"] = true
		r.EditSpec(pdReplicas(5))
		r.await("the fifth pod exists", func() bool { return r.hasPod("demo-pd-4") })
		r.World.WipeVolume(naming.PD, 1)
		r.advance(60)
		r.EditSpec(pdReplicas(3))
		r.await("the fifth pod is gone", func() bool { return !r.hasPod("demo-pd-4") })
		r.editAndAwait(failover(true))
		r.assertPDs(3)
	})
}

func TestUpgradePDs(t *testing.T) {
	for _, n := range []int32{1, 2, 3, 5} {
		runScript(t, Workload{Spec: pdReplicas(n)}, func(r *Run) {
			leader := r.electLastPD() // would restart first by its ordinal
			r.editAndAwait(pdImage("pd:2"))
			if restarted := r.written("delete pods"); assert.Len(t, restarted, int(n)) {
				assert.Equal(t, leader, restarted[n-1], "the leader restarts last")
			}
		})
	}
}

func TestUpgradeAndScalePDs(t *testing.T) {
	for from, to := range map[int32]int32{3: 5, 5: 3} {
		runScript(t, Workload{Spec: pdReplicas(from)}, func(r *Run) {
			r.editAndAwait(pdReplicas(to), pdImage("pd:2"))
			r.assertPDs(to)
		})
	}
}

// Somebody deletes the StatefulSet in the middle of a change, with or without its pods. The change still completes.
func TestRecoverDeletedPDStatefulSet(t *testing.T) {
	for _, counts := range [][]int32{{3, 4}, {4, 3}, {1, 2}} {
		for after := 1; after < 12; after += 2 {
			t.Run(fmt.Sprintf("%v after %d s", counts, after), func(t *testing.T) {
				runScript(t, Workload{Spec: pdReplicas(counts[0]), StopsMembers: true}, func(r *Run) {
					r.EditSpec(pdReplicas(counts[1]))
					r.advance(after)
					r.deleteStatefulSet(naming.PD, after%4 == 1)
					r.advance(2)
					r.scalePDs(counts[1])
				})
			})
		}
	}
}

// Every PD, including the leader, can be replaced on request.
func TestReplacePDOnRequest(t *testing.T) {
	for ordinal := range int32(3) {
		runScript(t, Workload{ReplacedPod: naming.Pod(sim.Cluster, naming.PD, ordinal)}, func(r *Run) {
			r.requestReplacement(r.claim(naming.PD, ordinal).Name)
			r.awaitNewClaim(naming.PD, ordinal)
			r.assertPDs(3)
		})
	}
}

// A PD that lost its volume is replaced after the failover period, and not before.
func TestReplacePDAfterDiskLoss(t *testing.T) {
	runScript(t, Workload{Spec: shortPeriods, StopsMembers: true}, func(r *Run) {
		r.World.WipeVolume(naming.PD, 1)
		r.advance(55)
		assert.Empty(t, r.writesAfter(0), "the period is a minute")
		r.awaitNewClaim(naming.PD, 1)
	})
}

func TestOneOfTwoPDsIsNotReplaced(t *testing.T) {
	runScriptAndDelete(t, Workload{Spec: pdReplicas(2)}, func(r *Run) {
		r.requestReplacement("data-demo-pd-1")
		r.advance(60)
		assert.Empty(t, r.writesAfter(0))
	})
}

func TestPDIsNotReplacedWhileAnotherIsDown(t *testing.T) {
	w := Workload{Spec: specWith(shortPeriods, pdReplicas(5)), StopsMembers: true}
	runScriptAndDelete(t, w, func(r *Run) {
		r.World.WipeVolume(naming.PD, 1)
		r.World.WipeVolume(naming.PD, 4)
		r.advance(180)
		assert.Empty(t, r.written("delete persistentvolumeclaims"))
	})
}
