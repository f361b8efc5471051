// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Location is a store's location in Elasticell's terms.
type Location struct{ Zone, Rack string }

const unknownZone = "default"

// LocationOf derives a location from a node's labels. Without the zone label, the zone is "default". Without
// the rack label, the node is its own rack.
func LocationOf(labels *v1alpha1.LocationLabels, nodeName string, node *corev1.Node) Location {
	var zone, rack string
	if node != nil {
		zone = node.Labels[labels.Zone]
		if labels.Rack != "" {
			rack = node.Labels[labels.Rack]
		}
	}
	return Location{Zone: cmp.Or(zone, unknownZone), Rack: cmp.Or(rack, nodeName)}
}

// AnnotatedLocation returns the location in a pod's annotations, which its store reports to PD. It returns
// false if they are not set yet.
func AnnotatedLocation(p *corev1.Pod) (Location, bool) {
	at := Location{p.Annotations[naming.AnnotationZone], p.Annotations[naming.AnnotationRack]}
	return at, at.Zone != "" && at.Rack != ""
}

// markRelocatedStores marks the stores whose location differs from their annotations, because the spec names
// other labels or the labels of the node changed. Elasticell reads the location only at a start.
func (c *Cluster) markRelocatedStores() {
	if c.Store.StatefulSet == nil {
		return
	}
	for _, m := range c.Store.WithPods() {
		node := c.Nodes[m.Pod.Spec.NodeName]
		annotated, ok := AnnotatedLocation(m.Pod)
		m.HasNewLocation = ok && node != nil &&
			LocationOf(c.Object.Spec.Store.LocationLabels, m.Pod.Spec.NodeName, node) != annotated
	}
}
