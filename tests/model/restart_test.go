// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// A user restarts everything by `kubectl rollout restart`, and edits the spec meanwhile. Both
// are carried out like an upgrade.
func TestRolloutRestart(t *testing.T) {
	ask := func(p *corev1.PodTemplateSpec) {
		metav1.SetMetaDataAnnotation(&p.ObjectMeta, naming.AnnotationRestartedAt, "2026-01-01T00:00:00Z")
	}
	before := map[types.UID]bool{}
	w := &Workload{
		Name: "rollout restart", MinSeconds: 10,
		Begin: func(r *Run) {
			for _, uid := range r.podUIDs() {
				before[uid] = true
			}
			for _, c := range []naming.Component{naming.PD, naming.Store} {
				set := r.statefulSet(c).DeepCopy()
				ask(&set.Spec.Template)
				r.API.Replace(set, true)
			}
			d := sim.Read[appsv1.Deployment](r.API, sim.Namespace,
				naming.Workload(sim.Cluster, naming.Proxy)).DeepCopy()
			ask(&d.Spec.Template)
			r.API.Replace(d, true)
		},
		// This edit makes the operator replace the StatefulSets, whose templates hold the request to restart.
		EachSecond: atSecond(5, func(r *Run) { r.EditSpec(growVolumes) }),
		Done: func(r *Run) bool {
			for _, uid := range r.podUIDs() {
				if before[uid] {
					return false
				}
			}
			return r.IsReady()
		},
	}
	if problem := runWorkload(t, w, Fault{Name: "undisturbed"}).problem(); problem != "" {
		t.Error(problem)
	}
}
