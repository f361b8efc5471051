// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// fakeOperationMetrics records its calls.
type fakeOperationMetrics []string

func (h *fakeOperationMetrics) RecordRunning(_ types.NamespacedName, kind string, failed bool, _ time.Time) {
	*h = append(*h, fmt.Sprintf("%s goes, failed %v", kind, failed))
}
func (h *fakeOperationMetrics) RecordDone(types.NamespacedName, time.Time) { *h = append(*h, "rests") }
func (h *fakeOperationMetrics) RecordAbandoned(types.NamespacedName)       { *h = append(*h, "abandoned") }

func TestRecordOperation(t *testing.T) {
	conflict := apierrors.NewConflict(schema.GroupResource{Resource: "pods"}, "x", errors.New("newer"))
	tests := map[string]struct {
		result manager.Result
		err    error
		want   []string
	}{
		"nothing goes on": {result: manager.Result{}, want: []string{"rests"}},
		"an upgrade": {
			result: resultWithOperation(manager.RollingUpdate), want: []string{"RollingUpdate goes, failed false"},
		},
		"a step that fails": {
			result: resultWithOperation(manager.RollingUpdate), err: errors.New("refused"),
			want: []string{"RollingUpdate goes, failed true"},
		},
		"a conflict is no failure": {
			result: resultWithOperation(manager.RollingUpdate), err: conflict,
			want: []string{"RollingUpdate goes, failed false"},
		},
		"a repair": {
			result: manager.Result{Repairs: true}, want: []string{"Repairing goes, failed false"},
		},
		"pods start between steps":    {result: resultWithWait("WaitingForPods", "2 of 3")},
		"something is wrong":          {result: manager.Result{Problems: []manager.Cause{{Reason: "PodFailing"}}}},
		"a write of a manager failed": {result: manager.Result{}, err: errors.New("refused")},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			h := &fakeOperationMetrics{}
			ctl := &Controller{Dependencies: &controller.Dependencies{Options: controller.Options{Operations: h}}}
			ctl.recordOperation(types.NamespacedName{Name: "demo"},
				ct.NewFakeDependencies().Observe(ct.Cluster("demo"), nil), &test.result, test.err)
			assert.Equal(t, fmt.Sprint(test.want), fmt.Sprint(*h))
		})
	}
	// Without metrics.
	(&Controller{Dependencies: &controller.Dependencies{}}).recordOperation(types.NamespacedName{},
		nil, &manager.Result{}, nil)
}

// PD has no news while a new cluster waits for pods, so PD is not polled often.
func TestNeedsPodsFirst(t *testing.T) {
	fresh := ct.Cluster("demo")
	pods := func(f *ct.FakeDependencies, component naming.Component, ready, all int32) {
		for i := range all {
			how := ct.Running
			if i < ready {
				how = ct.Ready
			}
			f.Add(ct.Pod(fresh, component, i, how))
		}
	}
	tests := map[string]struct {
		state      *pdstate.Snapshot
		pd, stores int32 // number of ready pods, of 3
		proxies    bool
		want       bool
	}{
		"no PD is ready":                          {nil, 0, 0, false, true},
		"one PD is ready":                         {nil, 1, 0, false, true},
		"PDs can elect a leader":                  {nil, 2, 0, false, false},
		"PDs had a leader, and a quorum is ready": {ct.PDState(fresh, ct.Unreachable), 3, 0, false, false},
		"the first store is starting":             {ct.PDState(fresh), 3, 0, false, true},
		"the first store is ready":                {ct.PDState(fresh), 3, 1, false, false},
		"the others are starting":                 {ct.PDState(fresh, ct.Stores(1)), 3, 1, false, true},
		"one is ready, and PD does not know it":   {ct.PDState(fresh, ct.Stores(1)), 3, 2, false, false},
		"all are ready":                           {ct.PDState(fresh, ct.Stores(3)), 3, 3, false, false},
		"it has come to be, and a store is away":  {ct.PDState(fresh, ct.Stores(3)), 3, 2, true, false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := ct.NewFakeDependencies()
			f.ApplyWorkloads(withDefaults(fresh))
			if !test.proxies {
				f.Deployments.Remove(f.Deployments.Get(ct.Namespace, "demo-proxy"))
			}
			pods(f, naming.PD, test.pd, 3)
			pods(f, naming.Store, test.stores, 3)
			assert.Equal(t, test.want, needsPodsFirst(f.Observe(fresh, test.state)))
		})
	}
}

func withDefaults(c *v1alpha1.CellCluster) *v1alpha1.CellCluster {
	own := c.DeepCopy()
	v1alpha1.SetDefaults(own)
	return own
}
