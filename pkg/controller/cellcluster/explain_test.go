// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Before each sync, Explain says what the sync then does and reports. What it names as unmet is what holds an operation
// up.
func TestExplainMatchesSync(t *testing.T) {
	seen := map[string]bool{}
	w := ct.NewWorld(t, func(w *ct.World) ct.Sync {
		controls := w.Controls()
		managers, _ := newManagers(controls, defaultLabelDelay)
		deps := &manager.Deps{Controls: controls, NewClient: w.PDClient, Requeue: func(*observed.Cluster, time.Duration) {}}
		operations := Operations()
		return func(ctx context.Context, v *observed.Cluster) error {
			e, err := Explain(ctx, v)
			require.NoError(t, err)
			var r manager.Result
			errs := syncManagers(ctx, v, managers, &r)
			if !r.Repairs {
				errs = append(errs, manager.Advance(ctx, deps, v, operations, &r))
			}
			assert.Equal(t, r.Operation, e.Operation)
			assert.Equal(t, r.Waits, e.Waits)
			assert.Equal(t, r.Problems, e.Problems)
			if len(e.Operations) > 0 {
				next := e.Operations[0]
				seen[next.Name] = true
				if next.Action == "" && len(next.Unmet) > 0 {
					assert.Contains(t, next.Message, next.Unmet[0])
				}
			}
			return errors.Join(errs...)
		}
	})
	w.Cluster.Spec.Store.Image, w.Cluster.Spec.PD.Image = "store:2", "pd:2"
	w.RunUntil("all are upgraded", 600, w.IsSettled)
	w.Cluster.Spec.Store.Replicas = 4
	w.RunUntil("there are 4 stores", 100, w.IsSettled)
	w.Cluster.Spec.Store.Replicas = 3
	w.RunUntil("there are 3 stores", 600, w.IsSettled)
	claim := w.Claim(naming.Store, 1).DeepCopy()
	claim.Annotations[naming.AnnotationReplace] = "true"
	w.Claims.Add(claim)
	w.RunUntil("the store is replaced", 600, func() bool {
		now := w.Claim(naming.Store, 1)
		return now != nil && now.UID != claim.UID && w.IsSettled()
	})
	for _, name := range []string{"UpgradePD", "UpgradeStore", "RemoveStore", "FinishStoreRemoval", "ReplaceStore", "FinishStoreReplacement", "RecreateStore"} {
		assert.True(t, seen[name], name)
	}
}

// A cluster that the operator leaves alone has no operation, and the status says why.
func TestExplainStandstill(t *testing.T) {
	explain := func(change func(c *v1alpha1.CellCluster, f *ct.Fakes)) Explanation {
		c := ct.Cluster("demo", ct.Bootstrapped)
		f := ct.SettledFakes(c)
		f.Add(ct.Pod(c, naming.Store, 1, ct.Ready, ct.Outdated))
		change(c, f)
		e, err := Explain(t.Context(), f.Observe(c, ct.PDState(c, ct.Stores(3))))
		require.NoError(t, err)
		return e
	}
	assert.Len(t, explain(func(*v1alpha1.CellCluster, *ct.Fakes) {}).Operations, 1)

	e := explain(func(c *v1alpha1.CellCluster, _ *ct.Fakes) { c.Spec.Paused = true })
	assert.Empty(t, e.Operations)
	assert.Equal(t, v1alpha1.PhasePaused, e.Status.Phase)

	e = explain(func(c *v1alpha1.CellCluster, _ *ct.Fakes) { ct.BeingDeleted(c) })
	assert.Empty(t, e.Operations)
	assert.Equal(t, v1alpha1.PhaseDeleting, e.Status.Phase)

	e = explain(func(c *v1alpha1.CellCluster, _ *ct.Fakes) { c.Status.ClusterID = "c2" })
	assert.Empty(t, e.Operations)
	assert.Contains(t, e.Status.Message, "PD has lost its data")
}

// Pods that Kubernetes refuses are explained by the events among the objects.
func TestObserveRefusedPod(t *testing.T) {
	c := ct.Cluster("demo", ct.Bootstrapped)
	f := ct.SettledFakes(c)
	f.Pods.Remove(f.Pods.Get(ct.Namespace, "demo-store-2"))
	event := &corev1.Event{Message: "create Pod demo-store-2 in StatefulSet demo-store failed error: exceeded quota"}
	v, err := ObserveObjects(Options{ClusterResources: true}, c, append(f.Objects(), event), ct.PDState(c, ct.Stores(3)), ct.Now())
	require.NoError(t, err)
	e, err := Explain(t.Context(), v)
	require.NoError(t, err)
	require.NotEmpty(t, e.Problems)
	assert.Equal(t, "Kubernetes refuses to create pod demo-store-2: exceeded quota", e.Problems[0].Message)
}
