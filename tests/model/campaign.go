// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// isFullRun reports whether all schedules are tried, and not only a share of them.
func isFullRun() bool { return os.Getenv("CELL_MODEL") == "all" }

// nameFilter selects the schedules whose names contain it. If it is empty, all schedules are selected.
var nameFilter = os.Getenv("CELL_MODEL_ONLY")

// triedTotal counts the schedules that all campaigns have tried.
var triedTotal atomic.Int64

// campaign runs one workload under many faults, and compares each run with the undisturbed one.
type campaign struct {
	t           *testing.T
	name        string
	workload    *Workload
	undisturbed *Outcome
	// quickShare n means that every n-th schedule is tried in a quick run.
	quickShare int
	// fullShare n means that every n-th schedule is tried in a full run. With 0, all of them are tried.
	fullShare int
	// mayDiffer skips the comparison with the undisturbed run, for faults that change the outcome themselves.
	mayDiffer bool
	// limitWrites bounds the number of object writes by 3/2 of those in the undisturbed run.
	limitWrites bool
	// compareEndOnly compares the final state, but not how often objects were created and deleted.
	compareEndOnly bool

	schedules, tried, failed int
}

// maxFailures is how many schedules may fail before the campaign skips the rest.
const maxFailures = 3

// newCampaign returns a campaign, after running its workload undisturbed.
func newCampaign(t *testing.T, name string, w *Workload, quickShare int) *campaign {
	t.Helper()
	c := &campaign{t: t, name: name, workload: w, quickShare: quickShare}
	c.undisturbed = undisturbedOutcome(t, w)
	if problem := c.undisturbed.problem(); problem != "" {
		t.Fatalf("%s, undisturbed: %s", w.Name, problem)
	}
	return c
}

// undisturbedRuns caches the undisturbed outcome of each workload for all campaigns.
var undisturbedRuns sync.Map

func undisturbedOutcome(t *testing.T, w *Workload) *Outcome {
	t.Helper()
	if out, ok := undisturbedRuns.Load(w.Name); ok {
		return out.(*Outcome)
	}
	out := runWorkload(t, w, Fault{Name: "undisturbed"})
	undisturbedRuns.Store(w.Name, out)
	return out
}

// try runs the workload under a fault, unless the schedule is skipped.
func (c *campaign) try(f Fault) {
	c.t.Helper()
	c.schedules++
	f.Name = fmt.Sprintf("%s / %s / %s", c.workload.Name, c.name, f.Name)
	share := c.quickShare
	if isFullRun() {
		share = c.fullShare
	}
	if c.failed >= maxFailures || nameFilter != "" && !strings.Contains(f.Name, nameFilter) ||
		nameFilter == "" && share > 1 && (c.schedules+c.shareOffset())%share != 0 {
		return
	}
	c.tried++
	triedTotal.Add(1)
	out := runWorkload(c.t, c.workload, f)
	problem := out.problem()
	switch {
	case problem != "" || c.mayDiffer:
	case c.compareEndOnly:
		problem = out.DiffFinalState(c.undisturbed, c.workload.WipedPod)
	default:
		problem = out.Diff(c.undisturbed, c.workload.WipedPod)
	}
	have, most := out.countObjectWrites(), c.undisturbed.countObjectWrites()*3/2
	if problem == "" && c.limitWrites && have > most {
		problem = fmt.Sprintf("objects were written %d times, and at most %d times would do", have, most)
	}
	if nameFilter != "" {
		c.t.Log(strings.Join(out.Log(), "\n"))
	}
	if problem == "" {
		return
	}
	c.failed++
	c.t.Errorf("%s\n%s\nagain: CELL_MODEL_ONLY='%s' go test -C tests ./model -run '%s'", f.Name, problem,
		f.Name, c.t.Name())
}

// shareOffset makes campaigns of different workloads skip different schedules.
func (c *campaign) shareOffset() int {
	n := 0
	for _, b := range []byte(c.workload.Name) {
		n += int(b)
	}
	return n
}

// logSummary logs how many schedules were tried.
func (c *campaign) logSummary() {
	c.t.Helper()
	c.t.Logf("%s, %s: %d of %d schedules tried, %d failed", c.workload.Name, c.name, c.tried, c.schedules, c.failed)
}

// problem describes what is wrong with the outcome itself, or returns "".
func (o *Outcome) problem() string {
	if len(o.Violations) > 0 {
		return "what must never be so:\n" + strings.Join(o.Violations, "\n") + "\n" + o.Failure
	}
	return o.Failure
}

// forEachWorkload runs a subtest for each workload, several in parallel.
func forEachWorkload(t *testing.T, test func(t *testing.T, w *Workload)) {
	t.Parallel() // together with the other campaigns, to keep all cores busy
	for _, w := range Workloads() {
		t.Run(strings.NewReplacer(" ", "-", ",", "").Replace(w.Name), func(t *testing.T) {
			t.Parallel()
			test(t, w)
		})
	}
}
