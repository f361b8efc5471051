// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

// explain returns what kubectl cell explain says now.
func (r *Run) explain() *cli.Explanation {
	e, err := cli.ExplanationOf(context.Background(), r.capture(), "")
	require.NoError(r.T, err)
	return e
}

// writesAfter returns the writes that follow the first n, except those of the status.
func (r *Run) writesAfter(n int) []Write {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.writes[n:]), Write.isOfStatus)
}

func (r *Run) writeCount() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.writes)
}

// reactionLimit is how many seconds the operator may take to see what explain sees: one idle poll of PD, and one sync.
const reactionLimit = 35

// In each second of each workload, the operator behaves as explain says. While explain names no step, the operator
// destroys no member. When explain names a step that nothing blocks, the operator takes the step.
func TestExplanationsComeTrue(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		var last *cli.Explanation
		states, writes, unchangedFor := 0, 0, 0
		watch := func(r *Run) {
			if r.Cluster() == nil {
				return
			}
			e := r.explain()
			written := r.writesAfter(writes)
			states, writes, unchangedFor = states+1, r.writeCount(), unchangedFor+1
			for _, x := range written {
				if last != nil && x.isDestructive() && x.Resource != "horizontalpodautoscalers" &&
					last.Answer == e.Answer && !strings.Contains(e.Answer, "working") {
					r.reportViolation("%s, although explain says: %s", x, e.Answer)
				}
			}
			if last == nil || last.Answer != e.Answer || len(written) > 0 {
				unchangedFor = 0
			}
			if last = e; unchangedFor != reactionLimit {
				return
			}
			switch status := r.Cluster().Status; {
			case e.Operation != nil && e.Operation.Step != "" && len(e.Operation.Blocked) == 0:
				r.reportViolation("nothing happens, although explain says: %s", e.Answer)
			case (e.Operation == nil) != (status.Operation == nil),
				e.Operation != nil && e.Operation.Message != status.Operation.Message:
				r.reportViolation("the operation is %+v, although explain says: %s", status.Operation, e.Answer)
			case r.IsReady() != strings.Contains(e.Answer, "all members are ready"):
				r.reportViolation("the status says %q, although explain says: %s", status.Message, e.Answer)
			}
		}
		assert.Empty(t, runWorkload(t, w, Fault{Name: "explained", EachSecond: watch}).problem())
		t.Logf("%d states were explained", states)
	})
}

// obstacle is a fact that may hold an operation up.
type obstacle struct {
	name string
	// named matches the explanations that blame the obstacle.
	named string
	set   func(r *Run, present bool)
}

var obstacles = []obstacle{
	{
		name: "pause", named: `spec\.paused`,
		set: func(r *Run, present bool) { r.EditSpec(func(s *spec) { s.Paused = present }) },
	},
	{
		name:  "no approval",
		named: `kubectl cell approve`,
		set: func(r *Run, present bool) {
			r.EditSpec(func(s *spec) {
				if s.UpdatePolicy = nil; present {
					s.UpdatePolicy = &v1alpha1.UpdatePolicy{Mode: "Manual"}
				}
			})
		},
	},
	{
		name:  "dead node",
		named: `demo-(pd|store)-0|PD has no (leader|quorum)`,
		set: func(r *Run, present bool) {
			if present {
				r.World.KillNode("node-0")
			} else {
				r.World.ReviveNode("node-0")
			}
		},
	},
	{
		name: "stores cut off from PD", named: `(no store|none of the \d stores) reports|0 are up`,
		set: func(r *Run, present bool) { r.World.PDIsolated = present },
	},
	{
		name:  "silent PD",
		named: `no PD answers`,
		set: func(r *Run, present bool) {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.fault.PD = nil; present {
				r.fault.PD = func(*Run, http.Handler) http.Handler {
					return http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
				}
			}
		},
	},
	// The other obstacles hold up no operation of PDs or stores, so explain must not blame them in place of those
	// above.
	{
		name: "cordoned spare node", named: `node-5`,
		set: func(r *Run, present bool) { r.World.SetCordoned("node-5", present) },
	},
	{
		name:  "unready proxies",
		named: `proxy pods`,
		set: func(r *Run, present bool) {
			r.World.IsStarved = func(p *corev1.Pod) bool { return present && strings.Contains(p.Name, "proxy") }
		},
	},
}

// Two obstacles appear during an operation, and explain blames one of them. Without the other obstacle, the cluster
// still does not become ready. Without the blamed obstacle, the operation finishes.
func TestExplainNamesTheObstacle(t *testing.T) {
	t.Parallel()
	schedule := 0
	for _, w := range Workloads() {
		if !slices.Contains([]string{"upgrade pd", "upgrade store", "pd 3 to 5", "pd 5 to 3", "store 5 to 3"}, w.Name) {
			continue
		}
		for i, a := range obstacles {
			for _, b := range obstacles[i+1:] {
				for _, second := range []int{0, 2, 5, 9} {
					if schedule++; !isFullRun() && schedule%13 != 0 {
						continue
					}
					t.Run(fmt.Sprintf("%s, %s and %s in second %d", w.Name, a.name, b.name, second),
						func(t *testing.T) {
							t.Parallel()
							triedTotal.Add(1)
							synctest.Test(t, func(t *testing.T) { checkBlame(t, w, second, a, b) })
						})
				}
			}
		}
	}
}

// stallTime is how many seconds an operation needs to get as far as it can. No failover begins within twice that time.
const stallTime = 120

func checkBlame(t *testing.T, w *Workload, second int, blamed, other obstacle) {
	r := newRun(t, w)
	r.op = r.startOperator()
	defer r.op.stop()
	require.True(t, r.createSettledCluster(), "the cluster comes up")
	r.armFault(Fault{Name: "obstacles", StopsMembers: true})
	w.Begin(r)
	r.advance(second)
	blamed.set(r, true)
	other.set(r, true)
	if r.advance(stallTime); r.IsReady() {
		return // neither obstacle matters
	}
	e := r.explain()
	if !regexp.MustCompile(blamed.named).MatchString(e.Answer) {
		blamed, other = other, blamed
	}
	require.Regexp(t, blamed.named, e.Answer, "explain blames neither obstacle")

	other.set(r, false)
	r.advance(stallTime)
	require.False(t, r.IsReady(), "the obstacle was %s, but explain said: %s", other.name, e.Answer)
	if e.Operation != nil {
		require.NotNil(t, r.explain().Operation, "the operation waited for %s, but explain said: %s",
			other.name, e.Answer)
	}
	require.Regexp(t, blamed.named, r.explain().Answer, "explain does not blame the last obstacle")

	blamed.set(r, false)
	require.True(t, r.advanceUntil(recoveryLimit, r.IsReady), "the operation does not go on: %s", r.explain().Answer)
}
