// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// In each second of several operations, Explain says what the sync then finds and does.
func TestExplainMatchesSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newExplainedWorld(t)
		edit := func(change func(*v1alpha1.CellClusterSpec)) {
			next := w.cluster().DeepCopy()
			change(&next.Spec)
			w.API.Replace(next, true)
			w.runUntilReady()
		}
		w.runUntilReady()
		edit(func(s *v1alpha1.CellClusterSpec) { s.Store.Image, s.PD.Image = "store:2", "pd:2" })
		edit(func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas = 4 })
		edit(func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas = 3 })
		claim := sim.Read[corev1.PersistentVolumeClaim](w.API, sim.Namespace, "data-demo-store-1").DeepCopy()
		claim.Annotations[naming.AnnotationReplace] = "true"
		w.API.Replace(claim, false)
		w.runUntilReady()
		assert.Subset(t, w.explained, []string{
			"UpgradePD", "UpgradeStore", "RemoveStore", "FinishStoreRemoval",
			"ReplaceStore", "FinishStoreReplacement", "RecreateStore",
		})
	})
}

// explainedWorld compares each sync in a simulated world with its explanation.
type explainedWorld struct {
	*sim.World
	t        *testing.T
	operator *Stepper
	shown    int // version of the last change that the operator has seen
	// explained holds the names of the operations that have had their turn.
	explained []string
}

func newExplainedWorld(t *testing.T) *explainedWorld {
	w := &explainedWorld{World: sim.New(sim.NewAPI(), 5), t: t}
	w.API.Create(clusterWithoutDefaults(sim.Cluster))
	var err error
	w.operator, err = NewStepper(controller.Options{
		Kube: w.API.Kube, Cells: w.API.Cells, Events: &ct.Events{}, LauncherImage: ct.LauncherImage,
		PD: w.PDClients(func(h http.Handler) http.Handler { return h }),
	})
	require.NoError(t, err)
	return w
}

func (w *explainedWorld) cluster() *v1alpha1.CellCluster {
	return sim.Read[v1alpha1.CellCluster](w.API, sim.Namespace, sim.Cluster)
}

func (w *explainedWorld) runUntilReady() {
	for second := 0; second < 5 ||
		!meta.IsStatusConditionTrue(w.cluster().Status.Conditions, v1alpha1.ConditionReady); second++ {
		require.Less(w.t, second, 600, w.cluster().Status.Message)
		w.Step()
		time.Sleep(sim.StepDuration)
		w.compareSync()
	}
}

func (w *explainedWorld) compareSync() {
	t, ctx, operator := w.t, w.t.Context(), w.operator.controller
	require.NoError(t, w.API.Replay(&w.shown, w.operator))
	operator.poller.PollNow(ctx, w.Cluster().String())
	c := operator.observe(ctx, w.cluster())
	e, err := Explain(ctx, c)
	require.NoError(t, err)
	r, _ := operator.sync(ctx, w.Cluster()) // the next sync retries what fails
	assert.Equal(t, r.Operation, e.Operation)
	assert.Equal(t, r.Waits, e.Waits)
	assert.Equal(t, r.Problems, e.Problems)
	if len(e.Operations) == 0 {
		return
	}
	next := e.Operations[0]
	w.explained = append(w.explained, next.Name)
	if next.Action == "" && len(next.Unmet) > 0 {
		assert.Contains(t, next.Message, next.Unmet[0])
	}
}

// A cluster that the operator leaves alone has no operation, and the status says why.
func TestExplainStandstill(t *testing.T) {
	explain := func(change func(c *v1alpha1.CellCluster, f *ct.FakeDependencies)) Explanation {
		c := ct.Cluster("demo", ct.Bootstrapped)
		f := ct.Settled(c)
		f.Add(ct.Pod(c, naming.Store, 1, ct.Ready, ct.Outdated))
		change(c, f)
		e, err := Explain(t.Context(), f.Observe(c, ct.PDState(c, ct.Stores(3))))
		require.NoError(t, err)
		return e
	}
	assert.Len(t, explain(func(*v1alpha1.CellCluster, *ct.FakeDependencies) {}).Operations, 1)

	e := explain(func(c *v1alpha1.CellCluster, _ *ct.FakeDependencies) { c.Spec.Paused = true })
	assert.Empty(t, e.Operations)
	assert.Equal(t, v1alpha1.PhasePaused, e.Status.Phase)

	e = explain(func(c *v1alpha1.CellCluster, _ *ct.FakeDependencies) { ct.BeingDeleted(c) })
	assert.Empty(t, e.Operations)
	assert.Equal(t, v1alpha1.PhaseDeleting, e.Status.Phase)

	e = explain(func(c *v1alpha1.CellCluster, _ *ct.FakeDependencies) { c.Status.ClusterID = "c2" })
	assert.Empty(t, e.Operations)
	assert.Contains(t, e.Status.Message, "PD has lost its data")
}

// Pods that Kubernetes refuses are explained by the events among the objects.
func TestObserveRefusedPod(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	f := ct.Settled(cc)
	f.Pods.Remove(f.Pods.Get(ct.Namespace, "demo-store-2"))
	event := &corev1.Event{Message: "create Pod demo-store-2 in StatefulSet demo-store failed error: exceeded quota"}
	c, err := ObserveObjects(controller.Options{ClusterResources: true}, cc, append(f.Objects(), event),
		ct.PDState(cc, ct.Stores(3)), ct.Now())
	require.NoError(t, err)
	e, err := Explain(t.Context(), c)
	require.NoError(t, err)
	require.NotEmpty(t, e.Problems)
	assert.Equal(t, "Kubernetes refuses to create pod demo-store-2: exceeded quota", e.Problems[0].Message)
}
