// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/controller/prober"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// A cluster is stalled when a problem has held it up for stallPeriod, and no longer than that.
func TestStalled(t *testing.T) {
	problem := resultWithProblem("pod demo-store-0 crashes")
	with := func(change func(*manager.Result)) manager.Result {
		r := resultWithProblem("pod demo-store-0 crashes")
		change(&r)
		return r
	}
	tests := map[string]struct {
		result manager.Result
		after  time.Duration
		paused bool
		want   metav1.ConditionStatus
	}{
		"not long enough": {result: problem, after: stallPeriod - time.Second, want: metav1.ConditionFalse},
		"long enough":     {result: problem, after: stallPeriod, want: metav1.ConditionTrue},
		"another step": {
			result: with(func(r *manager.Result) { r.Operation.Step = "Next" }), after: time.Hour,
			want: metav1.ConditionFalse,
		},
		"another operation": {
			result: with(func(r *manager.Result) { r.Operation.Type = "Replacing" }), after: time.Hour,
			want: metav1.ConditionFalse,
		},
		"a lost member": {
			result: with(func(r *manager.Result) { r.WillReplace = true }), after: time.Hour,
			want: metav1.ConditionFalse,
		},
		"the user works on it": {result: problem, after: time.Hour, paused: true, want: metav1.ConditionFalse},
		"only waits": {
			result: resultWithOperation(manager.Scaling), after: time.Hour, want: metav1.ConditionFalse,
		},
		"a node cannot be drained": {result: resultWithDrain(), after: time.Hour, want: metav1.ConditionFalse},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := ct.Cluster("demo", ct.Bootstrapped)
			c := ct.Settled(cc).Observe(cc, ct.PDState(cc, ct.Stores(3)))
			before := ComputeStatus(c, problem, cc.Status)
			assert.False(t, meta.IsStatusConditionTrue(before.Conditions, v1alpha1.ConditionStalled))
			later := *c
			later.Now, later.Object.Spec.Paused = c.Now.Add(test.after), test.paused
			after := ComputeStatus(&later, test.result, before)
			stalled := meta.FindStatusCondition(after.Conditions, v1alpha1.ConditionStalled)
			assert.Equal(t, test.want, stalled.Status)
			if test.want == metav1.ConditionTrue {
				assert.Equal(t, test.result.Problems[0], manager.Cause{
					Reason: stalled.Reason, Message: stalled.Message,
				})
			}
		})
	}
}

// Tools look at conditions only if the status is about the present generation. A stalled cluster must therefore carry
// it, although its spec has not been applied, and Ready must not.
func TestStalledGeneration(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	cc.Generation = 4
	f, state := ct.Settled(cc), ct.PDState(cc, ct.Stores(3))
	applied := ComputeStatus(f.Observe(cc, state), manager.Result{SpecApplied: true}, cc.Status)
	cc.Generation = 5
	c := f.Observe(cc, state)
	generations := func(s *v1alpha1.CellClusterStatus) [2]int64 {
		return [2]int64{
			s.ObservedGeneration, meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionReady).ObservedGeneration,
		}
	}

	problem := resultWithProblem("Service demo-pd belongs to somebody else")
	refused := ComputeStatus(c, problem, applied)
	assert.Equal(t, [2]int64{4, 4}, generations(&refused))
	c.Now = c.Now.Add(stallPeriod)
	stalled := ComputeStatus(c, problem, refused)
	assert.Equal(t, [2]int64{5, 4}, generations(&stalled))
	c.Now = c.Now.Add(time.Minute)
	assert.Equal(t, stalled, ComputeStatus(c, problem, stalled), "the cluster stays Stalled")

	problem.RetentionFailed = true
	assert.EqualValues(t, 4, ComputeStatus(c, problem, refused).ObservedGeneration, "the volumes are not safe yet")

	gone := ComputeStatus(c, manager.Result{}, stalled)
	assert.Equal(t, [2]int64{4, 4}, generations(&gone), "the obstacle is gone, but the spec is not applied yet")
	done := ComputeStatus(c, manager.Result{SpecApplied: true}, stalled)
	assert.Equal(t, [2]int64{5, 5}, generations(&done))
}

// Kubernetes refuses a condition with a negative generation, which is what the status of a new cluster begins with.
func TestFirstStatus(t *testing.T) {
	c := ct.Cluster("demo")
	c.Status.ObservedGeneration = -1
	s := ComputeStatus(ct.NewFakeDependencies().Observe(c, nil), resultWithProblem("x"), c.Status)
	assert.EqualValues(t, -1, s.ObservedGeneration)
	for _, x := range s.Conditions {
		assert.GreaterOrEqual(t, x.ObservedGeneration, int64(0), x.Type)
	}
}

// Clients get no answers although all members look well. That is a problem, and the cluster is not Ready.
func TestUnansweredRequests(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	c := ct.Settled(cc).Observe(cc, ct.PDState(cc, ct.Stores(3)))
	c.Serving = &prober.State{Message: "no store leads the cell of key a"}
	for name, test := range map[string]struct {
		result manager.Result
		want   string
	}{
		"nothing else is wrong": {manager.Result{}, "RequestsUnanswered"},
		"a node is being drained": {
			manager.Result{Waits: []manager.Cause{{Reason: "NodeDrain", StaysReady: true}}}, "RequestsUnanswered",
		},
		"something is awaited": {resultWithOperation(manager.Scaling), "WaitingForPods"},
		"something is known":   {resultWithProblem("x"), "PodFailing"},
	} {
		r := test.result
		reportUnansweredRequests(&r, c)
		s := ComputeStatus(c, r, cc.Status)
		ready := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionReady)
		assert.Equal(t, metav1.ConditionFalse, ready.Status, name)
		assert.Equal(t, test.want, ready.Reason, name)
	}
}
