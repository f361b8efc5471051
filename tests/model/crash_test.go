// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"testing"
)

// Every workload completes and comes to rest without violating an invariant, and Events explain its writes.
func TestUndisturbed(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		out := runWorkload(t, w, Fault{})
		for _, x := range out.Writes {
			t.Logf("%d s, write %d: %s", x.Second, x.N, x)
		}
		if problem := out.problem(); problem != "" {
			t.Error(problem)
		}
		for _, x := range out.writesWithoutEvent() {
			t.Errorf("no Event tells of write %d in second %d: %s", x.N, x.Second, x)
		}
		t.Logf("%d writes in %d s", len(out.Writes), out.Seconds)
	})
}

// The operator crashes before or after each of its writes to Kubernetes and PD, and is restarted. The cluster
// ends in the same state as without a crash, and no object is created or deleted more often.
func TestCrashAtEachWrite(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "crash", w, 10)
		for n := range c.undisturbed.Writes {
			c.try(atWrite("before", n+1, CrashBefore))
			c.try(atWrite("after", n+1, CrashAfter))
		}
		c.logSummary()
	})
}

// TestCrashAtEachWrite tries only a share of its schedules in a quick run. The basic changes get all of them.
func TestBasicChangesSurviveCrashes(t *testing.T) {
	for _, w := range []*Workload{
		newEdit("pd 3 to 4", nil, pdReplicas(4)),
		newEdit("pd 4 to 3", pdReplicas(4), pdReplicas(3)),
		newEdit("pd 1 to 2", pdReplicas(1), pdReplicas(2)),
		newEdit("new pd image", nil, pdImage("pd:2")),
		newEdit("store 4 to 3", specWith(storeReplicas(4), reclaimVolumes), storeReplicas(3)),
		newEdit("store 3 to 4", nil, storeReplicas(4)),
		newEdit("new store image", nil, storeImage("store:2")),
		replacedPD(),
		replacedStore(),
	} {
		t.Run(w.Name, func(t *testing.T) {
			t.Parallel()
			c := newCampaign(t, "crash", w, 1)
			for _, x := range c.undisturbed.Writes {
				if !x.isOfStatus() { // a crash before a write is a crash after the previous write
					c.try(atWrite("after", x.N, CrashAfter))
				}
			}
		})
	}
}
