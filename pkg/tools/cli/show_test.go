// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// states are the states of a cluster in the golden files of status and explain.
var states = map[string]func(f *fixture){
	"settled": func(*fixture) {},
	"paused":  func(f *fixture) { f.cluster.Spec.Paused, f.cluster.Status.Phase = true, v1alpha1.PhasePaused },
	"paused with a new image": func(f *fixture) {
		f.cluster.Spec.Paused, f.cluster.Spec.Store.Image = true, "store:2"
	},
	"suspended": (*fixture).suspend,
	"upgrade at work": func(f *fixture) {
		f.cluster.Status.Phase = v1alpha1.PhaseUpgrade
		since := metav1.NewTime(ct.Now().Add(-90 * time.Second))
		f.cluster.Status.Operation = &v1alpha1.Operation{
			Type: v1alpha1.ReasonRollingUpdate, Target: "demo-store-2", Step: "EvictLeaders",
			Message: "store 1/3 upgraded; moving the leaders away from pod demo-store-2", Since: &since,
		}
		f.outdateStores()
	},
	"upgrade waits for a lost store": func(f *fixture) {
		f.outdateStores()
		f.state = ct.PDState(f.cluster, ct.Stores(3), ct.SetStore(2, ct.NotReporting))
		node := ct.Node("node-1", corev1.LabelTopologyZone, "b")
		node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
		f.Add(node, ct.Pod(f.cluster, naming.Store, 1, ct.Running, ct.Outdated, ct.AtLocation("b", "node-1")))
	},
	"updates wait for a window": func(f *fixture) {
		f.cluster.Status.Phase = v1alpha1.PhaseWaiting
		f.outdateStores()
		f.setWindows("0 2 * * SAT")
	},
	"removal is refused": func(f *fixture) {
		f.cluster.Spec.Store.Replicas = 2
	},
	"PD does not answer": func(f *fixture) {
		f.state = ct.PDState(f.cluster, ct.Stores(3), ct.Unreachable)
		f.state.Err = pdapi.ErrNoLeader
	},
	"being deleted": func(f *fixture) { ct.BeingDeleted(f.cluster); f.cluster.Status.Phase = v1alpha1.PhaseDeleting },
	"no operator":   func(f *fixture) { f.operator, f.cluster.Generation = nil, 2 },
	"old operator": func(f *fixture) {
		f.operator.Labels["app.kubernetes.io/version"], f.operator.Status.ReadyReplicas = "v0.0.9", 1
	},
}

// outdateStores gives two of three stores an older spec.
func (f *fixture) outdateStores() {
	f.Add(ct.Pod(f.cluster, naming.Store, 1, ct.Ready, ct.Outdated, ct.AtLocation("b", "node-1")),
		ct.Pod(f.cluster, naming.Store, 2, ct.Ready, ct.Outdated, ct.AtLocation("c", "node-2")))
}

// setWindows lets updates begin only in a window of an hour.
func (f *fixture) setWindows(schedule string) {
	f.cluster.Spec.UpdatePolicy = &v1alpha1.UpdatePolicy{
		Windows: []v1alpha1.UpdateWindow{{Schedule: schedule, Duration: metav1.Duration{Duration: time.Hour}}},
	}
}

func TestStatus(t *testing.T) {
	for name, change := range states {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			change(f)
			s, err := StatusOf(t.Context(), f.read(t), testVersion)
			require.NoError(t, err)
			assertGolden(t, "status/"+name, s)
		})
	}
}

func TestExplanation(t *testing.T) {
	for name, change := range states {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			change(f)
			e, err := ExplanationOf(t.Context(), f.read(t), testVersion)
			require.NoError(t, err)
			assertGolden(t, "explain/"+name, e)
		})
	}
}

// What the explanation names as the cause is what holds the operation up: without it, the operation goes on.
func TestCauseHoldsUp(t *testing.T) {
	f := newFixture()
	states["upgrade waits for a lost store"](f)
	e, err := ExplanationOf(t.Context(), f.read(t), testVersion)
	require.NoError(t, err)
	require.NotNil(t, e.Operation)
	assert.Equal(t, "UpgradeStore", e.Operation.Name)
	assert.Empty(t, e.Operation.Step)
	assert.NotEmpty(t, e.Operation.Blocked)

	f.outdateStores()
	f.state = ct.PDState(f.cluster, ct.Stores(3))
	e, err = ExplanationOf(t.Context(), f.read(t), testVersion)
	require.NoError(t, err)
	assert.NotEmpty(t, e.Operation.Step)
}

func TestList(t *testing.T) {
	f := newFixture()
	other := ct.Cluster("other")
	f.cluster.Status.PD.Summary, f.cluster.Status.Store.Summary, f.cluster.Status.Proxy.Summary = "3/3", "3/3", "2/2"
	assertGolden(t, "list", ListOf([]v1alpha1.CellCluster{*f.cluster, *other}, ct.Now()))
}
