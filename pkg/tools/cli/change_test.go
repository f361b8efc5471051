// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Each change does to Kubernetes what it has announced.
func TestChanges(t *testing.T) {
	tests := map[string]struct {
		prepare func(f *fixture)
		change  func(context.Context, *capture.Capture) (*Change, error)
		check   func(t *testing.T, f *fixture)
	}{
		"pause": {
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Pause(ctx, c, testVersion)
			},
			check: func(t *testing.T, f *fixture) {
				c, err := f.clients.Cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(t.Context(),
					"demo", metav1.GetOptions{})
				require.NoError(t, err)
				assert.True(t, c.Spec.Paused)
			},
		},
		"resume": {
			prepare: func(f *fixture) { f.cluster.Spec.Paused = true; f.outdateStores() },
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Resume(ctx, c, testVersion)
			},
			check: func(t *testing.T, f *fixture) {
				c, err := f.clients.Cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(t.Context(),
					"demo", metav1.GetOptions{})
				require.NoError(t, err)
				assert.False(t, c.Spec.Paused)
			},
		},
		"suspend": {
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Suspend(ctx, c, testVersion)
			},
			check: func(t *testing.T, f *fixture) {
				c, err := f.clients.Cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(t.Context(),
					"demo", metav1.GetOptions{})
				require.NoError(t, err)
				assert.True(t, c.Spec.Suspend)
			},
		},
		"wake": {
			prepare: (*fixture).suspend,
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Wake(ctx, c, testVersion)
			},
			check: func(t *testing.T, f *fixture) {
				c, err := f.clients.Cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(t.Context(),
					"demo", metav1.GetOptions{})
				require.NoError(t, err)
				assert.False(t, c.Spec.Suspend)
			},
		},
		"approve": {
			prepare: func(f *fixture) { f.outdateStores(); f.setWindows("0 2 * * SAT") },
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Approve(ctx, c, testVersion)
			},
			check: func(t *testing.T, f *fixture) {
				c, err := f.clients.Cells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(t.Context(),
					"demo", metav1.GetOptions{})
				require.NoError(t, err)
				assert.Empty(t, manager.DecideUpdates(c, ct.Now()).Held)
			},
		},
		"restart stores": {
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Restart(ctx, c, testVersion, []naming.Component{naming.Store})
			},
			check: func(t *testing.T, f *fixture) {
				s, err := f.clients.Kube.AppsV1().StatefulSets(ct.Namespace).Get(t.Context(),
					"demo-store", metav1.GetOptions{})
				require.NoError(t, err)
				assert.Equal(t, ct.Now().Format(time.RFC3339),
					s.Spec.Template.Annotations[naming.AnnotationRestartedAt])
				assert.NotEmpty(t, s.Spec.Template.Annotations[naming.AnnotationRestartHash])
			},
		},
		"replace a store": {
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Replace(ctx, c, testVersion, "demo-store-1", false)
			},
			check: func(t *testing.T, f *fixture) {
				assert.Equal(t, "true", f.claim(t, "data-demo-store-1").Annotations[naming.AnnotationReplace])
			},
		},
		"cancel a replacement": {
			prepare: func(f *fixture) {
				f.Add(ct.Claim(f.cluster, naming.PD, 1, func(p *corev1.PersistentVolumeClaim) {
					p.Annotations[naming.AnnotationReplace] = "true"
				}))
			},
			change: func(ctx context.Context, c *capture.Capture) (*Change, error) {
				return Replace(ctx, c, testVersion, "demo-pd-1", true)
			},
			check: func(t *testing.T, f *fixture) {
				assert.NotContains(t, f.claim(t, "data-demo-pd-1").Annotations, naming.AnnotationReplace)
			},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			if test.prepare != nil {
				test.prepare(f)
			}
			change, err := test.change(t.Context(), f.read(t))
			require.NoError(t, err)
			assertGolden(t, "change/"+name, change)
			require.NoError(t, change.Apply(t.Context(), f.clients))
			test.check(t, f)
		})
	}
}

func (f *fixture) claim(t *testing.T, name string) *corev1.PersistentVolumeClaim {
	t.Helper()
	p, err := f.clients.Kube.CoreV1().PersistentVolumeClaims(ct.Namespace).Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	return p
}

// What makes no sense is refused, with the reason.
func TestRefusedChanges(t *testing.T) {
	c, ctx := newFixture().read(t), t.Context()
	_, err := Resume(ctx, c, testVersion)
	require.ErrorContains(t, err, "spec.paused of cluster demo is already false")
	_, err = Approve(ctx, c, testVersion)
	require.ErrorContains(t, err, "no update of cluster demo waits for a window or an approval")
	_, err = Replace(ctx, c, testVersion, "demo-store-7", false)
	require.ErrorContains(t, err,
		"demo-store-7 is not a PD or store of cluster demo; its members are demo-pd-0, demo-pd-1")
	_, err = Replace(ctx, c, testVersion, "demo-store-1", true)
	require.ErrorContains(t, err, "nothing to do")
	_, err = Restart(ctx, c, testVersion, nil)
	require.ErrorContains(t, err, "nothing to restart")
	_, err = MoveLeaders(c, nil, "demo-pd-1", 0)
	require.ErrorContains(t, err, "only stores lead cells")
}

// An edit can be approved before the operator has seen it.
func TestApproveLatestEdit(t *testing.T) {
	f := newFixture()
	f.setWindows("0 2 * * SAT")
	_, err := Approve(t.Context(), f.read(t), testVersion)
	require.ErrorContains(t, err, "nothing to do")
	f.cluster.Generation++
	change, err := Approve(t.Context(), f.read(t), testVersion)
	require.NoError(t, err)
	assert.Contains(t, change.Effect, "The operator may now carry out the latest edit of the spec.")
}

// An approval does not make up for a mistake in the spec.
func TestApproveInvalidWindow(t *testing.T) {
	f := newFixture()
	f.outdateStores()
	f.setWindows("0 0 30 2 *")
	_, err := Approve(t.Context(), f.read(t), testVersion)
	require.ErrorContains(t, err, "correct the spec first: spec.updatePolicy.windows[0].schedule")
}

// The leaders move one after another, as PD allows it, until the store leads nothing.
func TestMoveLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		pd := ct.NewPD(f.cluster)
		ids := ct.AddStores(t, pd, f.cluster, 3)
		captured := f.read(t)
		c, err := captured.Observe()
		require.NoError(t, err)
		captured.PD = c.Refresh(t.Context(), ct.PDFactory(pd)(pd.Endpoints())).PDState

		move, err := MoveLeaders(captured, ct.PDFactory(pd), "demo-store-0", 0)
		require.NoError(t, err)
		assert.Contains(t, move.Effect, "cells from demo-store-0 to other stores")
		ctx, cancel := context.WithCancel(t.Context())
		var ticking sync.WaitGroup
		ticking.Go(func() {
			for ctx.Err() == nil {
				time.Sleep(time.Second)
				pd.Tick()
			}
		})
		require.NoError(t, move.Run(ctx, io.Discard, 0))
		cancel()
		ticking.Wait()
		for _, cell := range pd.CellInfos() {
			assert.NotEqual(t, ids[0], cell.Leader)
		}
	})
}
