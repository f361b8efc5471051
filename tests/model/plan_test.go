// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// After an edit, the operator does what the plan says: the same steps with the same members, in the same order, and
// with the same end.
func TestPlansComeTrue(t *testing.T) {
	n, first := chooseSeeds(12, 3000)
	const lanes = 2
	var steps atomic.Int64
	t.Cleanup(func() { t.Logf("%d plans with %d steps, seeds %d to %d", n, steps.Load(), first, first+uint64(n)-1) })
	for lane := range lanes {
		t.Run(fmt.Sprint(lane), func(t *testing.T) {
			t.Parallel()
			failed := 0
			for i := lane; i < n && failed < maxFailures; i += lanes {
				s := first + uint64(i)
				triedTotal.Add(1)
				if problem := comparePlan(t, s, &steps); problem != "" {
					failed++
					t.Errorf("seed %d: %s\nagain: go test -C tests ./model -run TestPlansComeTrue -seed=%d -seeds=1",
						s, problem, s)
				}
			}
		})
	}
}

// comparePlan edits a random cluster at random, and returns how what the operator does differs from the plan, or "".
func comparePlan(t *testing.T, seed uint64, steps *atomic.Int64) (problem string) {
	t.Helper()
	dice := rand.New(rand.NewPCG(seed, 3))
	w := &Workload{Name: fmt.Sprintf("plan %d", seed), Cells: 1 + dice.IntN(9), MaxSpares: 2, Spec: func(s *spec) {
		shortPeriods(s)
		s.PD.Replicas, s.Store.Replicas = 1+2*dice.Int32N(3), 3+dice.Int32N(3)
	}}
	synctest.Test(t, func(t *testing.T) {
		r := newRun(t, w)
		r.op = r.startOperator()
		defer func() { r.op.stop() }()
		if !r.createSettledCluster() {
			problem = "the cluster does not come up"
			return
		}
		r.armFault(Fault{Name: "none"})

		c := r.capture()
		edited := c.Cluster.DeepCopy()
		for range 1 + dice.IntN(3) {
			randomEdits[dice.IntN(len(randomEdits))](dice, &edited.Spec)
		}
		p, err := plan.Make(context.Background(), c, edited)
		require.NoError(t, err)
		steps.Add(int64(len(p.Steps)))

		r.recorder = plan.NewRecorder(r.World)
		r.EditSpec(func(s *spec) { *s = edited.Spec })
		done := func() bool { return r.Seconds > 5 && r.IsReady() && r.isQuietFor(15) }
		ready := r.advanceUntil(recoveryLimit, done)
		if want, have := stepNames(p.Steps), stepNames(r.recorder.Steps()); want != have {
			problem = fmt.Sprintf("the plan, which ends %s (%s):\n%s\nwhat the operator did:\n%s", p.End,
				p.EndMessage, want, have)
		} else if ready != (p.End == plan.Ready || p.End == plan.Suspended) && !edited.Spec.Paused {
			problem = fmt.Sprintf("the plan ends %s (%s), and the cluster is ready: %v", p.End, p.EndMessage, ready)
		}
	})
	return problem
}

// capture captures the cluster as kubectl cell does.
func (r *Run) capture() *capture.Capture {
	c, err := capture.Read(context.Background(), capture.Clients{Kube: r.API.OtherKube, Cells: r.API.OtherCells},
		sim.Namespace, sim.Cluster)
	require.NoError(r.T, err)
	c.Operator = &capture.Operator{LauncherImage: launcherImage, ClusterResources: true}
	r.mu.Lock()
	c.Cluster.ManagedFields = []metav1.ManagedFieldsEntry{{
		Subresource: "status", Time: &metav1.Time{Time: r.statusWrittenAt},
	}}
	r.mu.Unlock()
	require.NoError(r.T,
		c.AskPD(context.Background(), func([]corev1.Pod) pdapi.Factory { return r.World.PDClients(r.withPDFault) }))
	c.Cluster.ManagedFields = nil
	return c
}

// stepNames returns what happens to which members, one step a line. It leaves out the leaders that move away right
// before a store is removed: only PD decides whether a restarted store leads cells again by then.
func stepNames(steps []*plan.Step) string {
	var lines []string
	for i, s := range steps {
		if i+1 < len(steps) && s.Action == plan.MoveLeaders && steps[i+1].Action == plan.RemoveStore {
			continue
		}
		lines = append(lines, fmt.Sprint(s.Action, " ", s.Members))
	}
	return strings.Join(lines, "\n")
}
