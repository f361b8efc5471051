// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

func TestResultMerge(t *testing.T) {
	var r Result
	r.AddWait("A", "%d of %d", 1, 3)
	other := Result{RequeueAfter: 5 * time.Second, Operation: &v1alpha1.Operation{Type: "X"}}
	other.AddWait("B", "b")
	other.AddProblem("C", "100%%")
	r.Merge(other)
	r.Merge(Result{RequeueAfter: time.Minute, Operation: &v1alpha1.Operation{Type: "Y"}})
	assert.Equal(t, Result{
		Waits:        []Cause{{Reason: "A", Message: "1 of 3"}, {Reason: "B", Message: "b"}},
		Problems:     []Cause{{Reason: "C", Message: "100%"}},
		RequeueAfter: 5 * time.Second,
		Operation:    &v1alpha1.Operation{Type: "X"},
	}, r, "the first operation is the one that is under way, and the soonest look counts")
}

func TestResultRequeue(t *testing.T) {
	var r Result
	r.Requeue(0)
	assert.Zero(t, r.RequeueAfter)
	r.Requeue(time.Minute)
	r.Requeue(time.Second)
	r.Requeue(time.Hour)
	r.Requeue(0)
	assert.Equal(t, time.Second, r.RequeueAfter)
}

// fakeOperation always decides on the same step and counts how often it acts.
type fakeOperation struct {
	step  *Step
	acted int
	err   error
}

func (o *fakeOperation) operation() Operation {
	return Operation{Procedure: Procedure{
		Kind:      Kind{Reason: "T"},
		Immediate: true,
		Next:      func(*observed.Cluster, *Conditions) *Step { return o.step },
		Run: func(context.Context, *Turn) error {
			o.acted++
			return o.err
		},
	}}
}

// Only one operation acts at a time: the first that has a step, even if that step waits.
func TestAdvanceRunsFirstOperation(t *testing.T) {
	nothing := func() *fakeOperation { return &fakeOperation{} }
	does := func() *fakeOperation {
		return &fakeOperation{step: &Step{Member: &observed.Member{Name: "p"}, Action: "Do", Message: "doing"}}
	}
	waits := func() *fakeOperation {
		return &fakeOperation{step: &Step{Member: &observed.Member{Name: "p"}, Message: "waiting"}}
	}
	failing := does()
	failing.err = errors.New("refused")
	tests := map[string]struct {
		operations []*fakeOperation
		acts       []int
		message    string
		again      bool
		err        error
	}{
		"nothing to do": {[]*fakeOperation{nothing(), nothing()}, []int{0, 0}, "", false, nil},
		"the first goes": {
			[]*fakeOperation{nothing(), does(), does()}, []int{0, 1, 0}, "doing", true, nil,
		},
		"one that waits holds the others": {[]*fakeOperation{waits(), does()}, []int{0, 0}, "waiting", true, nil},
		"a failure is told":               {[]*fakeOperation{failing, does()}, []int{1, 0}, "doing", true, failing.err},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var operations []Operation
			for _, o := range test.operations {
				operations = append(operations, o.operation())
			}
			var r Result
			c := &observed.Cluster{
				Object: &v1alpha1.CellCluster{Status: v1alpha1.CellClusterStatus{Bootstrapped: true}},
			}
			require.ErrorIs(t, Advance(t.Context(), nil, c, operations, &r), test.err)
			for i, o := range test.operations {
				assert.Equal(t, test.acts[i], o.acted, "operation %d", i)
			}
			assert.Equal(t, test.again, r.RequeueAfter > 0)
			if test.message == "" {
				assert.Equal(t, Result{}, r)
				return
			}
			assert.Equal(t, []Cause{{Reason: "T", Message: test.message}}, r.Waits)
			assert.Equal(t, test.message, r.Operation.Message)
			assert.Equal(t, "p", r.Operation.Target)
		})
	}
}
