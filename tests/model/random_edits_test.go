// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

var (
	seed = flag.Uint64("seed", 0,
		"the seed of the first sequence of edits; 0 for 1, or in a full run for a random one")
	seeds = flag.Int("seeds", 0, "how many sequences of edits are tried; 0 for as many as is usual")
)

// randomEdits are edits that a user may make in any order.
var randomEdits = []func(*rand.Rand, *spec){
	func(r *rand.Rand, s *spec) { s.PD.Replicas = []int32{1, 2, 3, 4, 5}[r.IntN(5)] },
	func(r *rand.Rand, s *spec) { s.Store.Replicas = 3 + r.Int32N(3) },
	func(r *rand.Rand, s *spec) { s.PD.Image = fmt.Sprintf("pd:%d", r.IntN(3)) },
	func(r *rand.Rand, s *spec) { s.Store.Image = fmt.Sprintf("store:%d", r.IntN(3)) },
	func(r *rand.Rand, s *spec) { s.Store.Image = "missing/store" },
	func(r *rand.Rand, s *spec) { s.PD.Image = "crashing/pd" },
	func(r *rand.Rand, s *spec) { s.Proxy.Image = fmt.Sprintf("proxy:%d", r.IntN(3)) },
	func(r *rand.Rand, s *spec) { s.Proxy.Replicas = new(1 + r.Int32N(3)) },
	func(r *rand.Rand, s *spec) { s.Paused = !s.Paused },
	func(r *rand.Rand, s *spec) { s.Suspend = !s.Suspend },
	func(r *rand.Rand, s *spec) { s.EnablePVReclaim = !s.EnablePVReclaim },
	func(r *rand.Rand, s *spec) {
		if s.Proxy.Autoscaling = nil; r.IntN(2) == 0 {
			s.Proxy.Autoscaling = &v1alpha1.AutoscalingSpec{MaxReplicas: 4}
		}
	},
}

// chooseSeeds returns how many random runs a test makes, and the seed of the first one. Quick runs always try the same
// seeds, so that only a change of the code makes them fail. Full runs try others each time. The flags take precedence.
func chooseSeeds(quick, full int) (n int, first uint64) {
	n, first = quick, 1
	if isFullRun() {
		n, first = full, uint64(time.Now().UnixNano())%1e9
	}
	return cmp.Or(*seeds, n), cmp.Or(*seed, first)
}

// The spec is edited repeatedly at random times, while the operator occasionally crashes. The cluster must
// end as the last edit demands, whatever the earlier edits were.
func TestChangesOfMind(t *testing.T) {
	n, first := chooseSeeds(20, 1500)
	const lanes = 2
	var tried, failures atomic.Int64
	t.Cleanup(func() {
		t.Logf("by chance, changes of mind: %d of %d schedules tried, %d failed", tried.Load(), n, failures.Load())
	})
	for lane := range lanes {
		t.Run(fmt.Sprint(lane), func(t *testing.T) {
			t.Parallel()
			failed := 0
			for i := lane; i < n && failed < maxFailures; i += lanes {
				s := first + uint64(i)
				triedTotal.Add(1)
				tried.Add(1)
				out := runWorkload(t, randomWorkload(s), randomCrashes(s))
				if problem := out.problem(); problem != "" {
					failed++
					failures.Add(1)
					t.Errorf("seed %d: %s\nagain: go test -C tests ./model -run TestChangesOfMind -seed=%d -seeds=1",
						s, problem, s)
				}
			}
		})
	}
	t.Logf("seeds %d to %d", first, first+uint64(n)-1)
}

// randomWorkload returns a workload of random edits, followed by a fixed last one.
func randomWorkload(seed uint64) *Workload {
	dice := rand.New(rand.NewPCG(seed, 1))
	when := map[int][]func(*rand.Rand, *spec){}
	last := 0
	for range 2 + dice.IntN(6) {
		second := dice.IntN(100)
		last = max(last, second)
		when[second] = append(when[second], randomEdits[dice.IntN(len(randomEdits))])
	}
	last += 1 + dice.IntN(30)
	// Some runs also lose a volume.
	lost, component := -1, []naming.Component{naming.PD, naming.Store}[dice.IntN(2)]
	if dice.IntN(3) == 0 {
		lost = dice.IntN(last)
	}
	final := spec{}
	return &Workload{
		Name: fmt.Sprintf("seed %d", seed), Spec: shortPeriods, MinSeconds: last + 2, MaxSpares: 2,
		StopsMembers: lost >= 0,
		Begin:        func(r *Run) { final = *r.Cluster().Spec.DeepCopy() },
		EachSecond: func(r *Run) {
			// PD must not lose its quorum for good. That would happen with two members,
			// or with three while one is down.
			if pod := naming.Pod(sim.Cluster, component, 1); lost >= 0 && r.Seconds >= lost &&
				(component != naming.PD || r.memberOfPod(pod) != nil && r.World.HasQuorumWithout(pod)) {
				r.World.WipeVolume(component, 1)
				lost = -1
			}
			for _, edit := range when[r.Seconds] {
				r.EditSpec(func(s *spec) { edit(dice, s) })
			}
			if r.Seconds == last {
				r.EditSpec(func(s *spec) {
					*s = *final.DeepCopy()
					s.PD.Replicas, s.Store.Replicas = 3+2*dice.Int32N(2), 3+dice.Int32N(3) // PD never shrinks to 1
					s.PD.Image, s.Store.Image, s.Proxy.Image = "pd:9", "store:9", "proxy:9"
				})
			}
		},
	}
}

// randomCrashes makes the operator crash at random writes.
func randomCrashes(seed uint64) Fault {
	dice := rand.New(rand.NewPCG(seed, 2))
	return Fault{Name: "crashes by chance", Write: func(*Run, int, Write) Verdict {
		switch dice.IntN(30) {
		case 0:
			return CrashBefore
		case 1:
			return CrashAfter
		}
		return Verdict{}
	}}
}
