// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// runAtRest runs a test on a ready, idle cluster.
func runAtRest(t *testing.T, w *Workload, test func(r *Run)) {
	synctest.Test(t, func(t *testing.T) {
		w.StopsMembers, w.MayStopLeaders, w.Begin = true, true, func(*Run) {}
		r := newRun(t, w)
		r.op = r.startOperator()
		defer func() { r.op.stop() }()
		r.createCluster()
		if !r.advanceUntil(startupLimit, r.IsReady) {
			t.Fatal("the cluster does not come up")
		}
		r.advance(60)
		r.armFault(Fault{Name: w.Name, StopsMembers: true})
		test(r)
		assert.Empty(t, r.violations)
	})
}

// deletions returns all deletions by the operator.
func (r *Run) deletions() (out []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.writes {
		if w.Verb == "delete" {
			out = append(out, w.String())
		}
	}
	return out
}

// Stores cannot reach PD, as when cluster DNS fails, but still serve. They must not be restarted,
// as they could not start again.
func TestStoresAreCutOffFromPD(t *testing.T) {
	runAtRest(t, &Workload{Name: "cut off", Spec: shortPeriods}, func(r *Run) {
		r.World.PDIsolated = true
		r.advance(40 * 60)
		assert.Equal(t, 3, r.countRunning(naming.Store))
		assert.Empty(t, r.deletions())
		assert.EqualValues(t, 3, *r.statefulSet(naming.Store).Spec.Replicas, "no spare, which could not start either")
		assert.Contains(t, r.Cluster().Status.Message, "none of the 3 stores reports to PD")

		// A new spec must not stop a store either, even if its probe fails, as the store could not start again.
		r.World.IsStarved = func(p *corev1.Pod) bool { return p.Spec.Containers[0].Image == "store:1" }
		r.EditSpec(func(s *spec) { s.Store.Image = "store:2" })
		r.advance(10 * 60)
		assert.Equal(t, 3, r.countRunning(naming.Store))

		r.World.PDIsolated = false
		assert.True(t, r.advanceUntil(600, r.IsReady), "%v", r.describeFailure())
	})
}

// Probes fail for lack of CPU while the stores serve, and PD may have lost its leader. The user then raises
// the limits, which an environment variable represents here.
func TestStarvedMembersGetMoreCPU(t *testing.T) {
	more := corev1.EnvVar{Name: "CPU", Value: "more"}
	for name, test := range map[string]struct{ pdStarves, leads bool }{
		"PDs are ready, and none leads":     {false, false},
		"PDs starve, and none leads":        {true, false},
		"PDs are ready, and one leads":      {false, true},
		"PDs starve as well, and one leads": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			runAtRest(t, &Workload{Name: "starved"}, func(r *Run) {
				r.World.IsStarved = func(p *corev1.Pod) bool {
					component := p.Labels[naming.LabelComponent]
					starves := component == string(naming.Store) || test.pdStarves && component == string(naming.PD)
					return starves && !slices.Contains(p.Spec.Containers[0].Env, more)
				}
				for _, m := range r.World.PD.MemberInfos() {
					if !test.leads {
						r.World.PD.Wedge(m.Name)
					}
				}
				r.advance(90)
				r.EditSpec(func(s *spec) {
					s.Store.Env = []corev1.EnvVar{more}
					if test.pdStarves {
						s.PD.Env = s.Store.Env
					}
				})
				pds, stores := 3, 3
				done := r.advanceUntil(1200, func() bool {
					pds, stores = min(pds, r.countRunning(naming.PD)), min(stores, r.countRunning(naming.Store))
					return r.IsReady()
				})
				assert.True(t, done, "%v", r.describeFailure())
				assert.GreaterOrEqual(t, pds, 2, "PDs that ran all the time: %v", r.deletions())
				assert.GreaterOrEqual(t, stores, 2, "stores that ran all the time: %v", r.deletions())
			})
		})
	}
}

// PDs have starved for long, and the new spec has a mistyped image. Only one PD may be lost to that image.
func TestStarvedPDsGetABadImage(t *testing.T) {
	runAtRest(t, &Workload{Name: "starved"}, func(r *Run) {
		r.World.IsStarved = func(p *corev1.Pod) bool { return p.Labels[naming.LabelComponent] == string(naming.PD) }
		for _, m := range r.World.PD.MemberInfos() {
			r.World.PD.Wedge(m.Name)
		}
		r.advance(400)
		r.EditSpec(func(s *spec) { s.PD.Image = sim.MissingImagePrefix + "pd" })
		r.advance(600)
		assert.Equal(t, 2, r.countRunning(naming.PD), "running PDs after %v", r.deletions())
	})
}

// falseAlarms make a working cluster look broken. Each function begins an alarm, and returns what ends the alarm.
var falseAlarms = []struct {
	name  string
	begin func(*Run) (end func())
}{
	{"probes fail", func(r *Run) func() {
		r.World.IsStarved = func(*corev1.Pod) bool { return true }
		return func() { r.World.IsStarved = nil }
	}},
	{"stores lose PD", func(r *Run) func() {
		r.World.PDIsolated = true
		return func() { r.World.PDIsolated = false }
	}},
	{"a stray pod appears", func(r *Run) func() {
		r.createStrayPod()
		return func() { deleteObject[corev1.Pod](r, strayPod, nil) }
	}},
	{"an address is reused", (*Run).reusePDAddress},
}

// A false alarm begins at each write, and lasts longer than the shortened periods of a failover.
func TestFalseAlarms(t *testing.T) {
	const seconds = 90
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "false alarms", w, 81)
		c.fullShare, c.mayDiffer = 5, true
		for _, x := range c.undisturbed.Writes {
			for _, alarm := range falseAlarms {
				end, endsAt := func() {}, -1
				f := manualChangeAt(x.N, manualChange{name: alarm.name, stopsMembers: true, do: func(r *Run) {
					end, endsAt = alarm.begin(r), r.Seconds+seconds
				}})
				begin := f.EachSecond
				f.Lift = func(*Run) { end() }
				f.EachSecond = func(r *Run) {
					begin(r)
					atSecond(endsAt, f.Lift)(r)
				}
				c.try(f)
			}
		}
		c.logSummary()
	})
}
