// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	kubeview "github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// The operator allows the eviction of one store and then stops working. From then on only the disruption
// budgets protect two of the three stores.
func TestEvictionWhilePausedOrAway(t *testing.T) {
	for name, nobody := range map[string]func(*Run){
		"paused": func(r *Run) { r.EditSpec(func(s *spec) { s.Paused = true }); r.advance(60) },
		"away":   func(r *Run) { r.op.stop() },
	} {
		for next, happens := range map[string]func(t *testing.T, r *Run, node, other string){
			"another store is lost": func(_ *testing.T, r *Run, node, other string) {
				r.World.KillNode(other)
				r.advance(120)
				r.World.DrainNode(node)
			},
			"another node is drained, too": func(_ *testing.T, r *Run, node, other string) {
				r.World.DrainNode(node)
				r.World.DrainNode(other)
			},
			"another node is drained afterwards": func(t *testing.T, r *Run, node, other string) {
				was := sim.Read[corev1.Pod](r.API, sim.Namespace, "demo-store-1").Annotations
				r.World.DrainNode(node)
				r.advance(60)
				r.World.SetCordoned(node, false) // the pod needs its volume on this node
				// The real launcher remembers the location of its store, the simulated one does not.
				p := sim.Read[corev1.Pod](r.API, sim.Namespace, "demo-store-1").DeepCopy()
				metav1.SetMetaDataAnnotation(&p.ObjectMeta, naming.AnnotationZone, was[naming.AnnotationZone])
				metav1.SetMetaDataAnnotation(&p.ObjectMeta, naming.AnnotationRack, was[naming.AnnotationRack])
				r.API.Replace(p, false)
				r.advance(60)
				require.Equal(t, 3, r.countReadyStores(), "the store that was evicted comes back")
				r.World.DrainNode(other)
				r.advance(1)
				require.Equal(t, 3, r.countReadyStores(), "the operator has let one store go, not two")
			},
		} {
			t.Run(name+", "+next, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRun(t, &Workload{
						Name: "evictions", Begin: func(*Run) {}, StopsMembers: true, MayStopLeaders: true,
					})
					r.op = r.startOperator()
					defer func() { r.op.stop() }()
					r.createCluster()
					require.True(t, r.advanceUntil(startupLimit, r.IsReady))
					r.advance(60)
					r.armFault(Fault{Name: "evictions", StopsMembers: true})
					node, other := r.World.NodeOf("demo-store-1"), r.World.NodeOf("demo-store-0")
					r.World.SetCordoned(node, true)
					require.True(t, r.advanceUntil(120, func() bool {
						for _, p := range r.podsOf(naming.Store) {
							if !kubeview.HasEvictableLabel(sim.Read[corev1.Pod](r.API, sim.Namespace, p.Name)) {
								return false
							}
						}
						return true
					}), "no store may be evicted")
					nobody(r)
					happens(t, r, node, other)
					r.advance(1)
					require.GreaterOrEqual(t, r.countReadyStores(), 2)
				})
			})
		}
	}
}

func (r *Run) countReadyStores() int {
	n := 0
	for _, p := range r.podsOf(naming.Store) {
		if kubeview.IsPodReady(p) {
			n++
		}
	}
	return n
}
