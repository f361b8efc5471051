// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// ObserveObjects returns a cluster as a controller with these options would observe it if its caches held the given
// objects. It needs no clients. Events among the objects explain why pods are missing. Objects that no cache holds are
// ignored.
func ObserveObjects(
	o controller.Options, object *v1alpha1.CellCluster, objects []runtime.Object, state *pdstate.Snapshot,
	now time.Time,
) (*observed.Cluster, error) {
	o.Namespaces = nil
	deps, err := controller.NewDependencies(o)
	if err != nil {
		return nil, err
	}
	var events []corev1.Event
	for _, x := range objects {
		if event, ok := x.(*corev1.Event); ok {
			events = append(events, *event)
		} else if err := deps.Informers.Show(x); err != nil {
			return nil, err
		}
	}
	c := deps.Observe(object, state, now)
	c.UncreatedPods = findMissingPods(c)
	refusals := parseRefusals(events)
	for component, x := range c.UncreatedPods {
		if x.Pod != "" {
			x.Message = refusals[x.Pod]
		}
		if x.Since = now; x.Message != "" {
			x.Since = now.Add(-eventsListInterval) // Kubernetes has tried, so the pod is overdue
		}
		c.UncreatedPods[component] = x
	}
	return c, nil
}
