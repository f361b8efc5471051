// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// suspendedDuring returns a workload that suspends the cluster some seconds after an edit. The cluster sleeps for
// longer than a store may be silent, and must then end as the edit demands.
func suspendedDuring(name string, second int, before, change func(*spec)) *Workload {
	slept := false
	return &Workload{
		Name: "suspended " + name, Spec: before,
		Begin: func(r *Run) {
			slept = false
			if change != nil {
				r.EditSpec(change)
			}
		},
		EachSecond: func(r *Run) {
			atSecond(second, func(r *Run) { r.EditSpec(func(s *spec) { s.Suspend = true }) })(r)
			if slept || r.Seconds <= second || !r.IsReady() || len(sim.ReadAll[corev1.Pod](r.API, sim.Namespace)) > 0 {
				return
			}
			slept = true
			time.Sleep(2 * time.Hour) // longer than spec.pd.config.maxStoreDownTime
			synctest.Wait()
			r.EditSpec(func(s *spec) { s.Suspend = false })
		},
		Done: func(r *Run) bool { return slept && r.IsReady() },
	}
}

// A cluster is suspended at rest and in the middle of changes, and the operator crashes before or after any of its
// writes. When the cluster wakes up, no store is taken for lost, and the change finishes.
func TestSuspension(t *testing.T) {
	t.Parallel()
	upgrade := func(s *spec) { s.PD.Image, s.Store.Image, s.Proxy.Image = "pd:2", "store:2", "proxy:2" }
	for _, w := range []*Workload{
		suspendedDuring("at rest", 2, nil, nil),
		suspendedDuring("while PDs are added", 14, nil, pdReplicas(5)),
		suspendedDuring("while PDs are removed", 6, pdReplicas(5), pdReplicas(3)),
		suspendedDuring("while a store is emptied", 3, storeReplicas(5), storeReplicas(3)),
		suspendedDuring("while an empty store is removed", 9, storeReplicas(5), storeReplicas(3)),
		suspendedDuring("while all restart", 20, nil, upgrade),
	} {
		t.Run(w.Name, func(t *testing.T) {
			t.Parallel()
			c := newCampaign(t, "crash", w, 30)
			c.compareEndOnly = true // whatever was under way may have come further
			for _, x := range c.undisturbed.writesWithoutEvent() {
				t.Errorf("no Event tells of write %d in second %d: %s", x.N, x.Second, x)
			}
			for n := range c.undisturbed.Writes {
				c.try(atWrite("before", n+1, CrashBefore))
				c.try(atWrite("after", n+1, CrashAfter))
			}
			c.logSummary()
		})
	}
}
