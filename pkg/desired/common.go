// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// objectMeta returns the metadata of an object that belongs to a cluster: its name, labels and owner.
func objectMeta(c *v1alpha1.CellCluster, name string, component naming.Component) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace:       c.Namespace,
		Name:            name,
		Labels:          naming.Labels(c.Name, component),
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(c, v1alpha1.GVK())},
	}
}

func labelSelector(c *v1alpha1.CellCluster, component naming.Component) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: naming.SelectorLabels(c.Name, component)}
}

// componentParts holds the parts of a pod that differ between PD, store and proxy.
type componentParts struct {
	name         naming.Component
	spec         *v1alpha1.ComponentSpec
	ports        []corev1.ContainerPort
	plan         string   // encoded launch.Plan
	launcherArgs []string // beside the component's name
	volumes      []corev1.Volume
	mounts       []corev1.VolumeMount
	readiness    *corev1.Probe
	liveness     *corev1.Probe
	startup      *corev1.Probe
	lifecycle    *corev1.Lifecycle
	others       []corev1.Container // containers beside the component's own
	storageClass *string
	annotations  map[string]string // of the pod template, but not part of the restart hash
}

func containerPort(name string, number int32) corev1.ContainerPort {
	return corev1.ContainerPort{Name: name, ContainerPort: number, Protocol: corev1.ProtocolTCP}
}

// mergeMaps returns the entries of all maps. Entries of later maps take precedence.
func mergeMaps(base map[string]string, over ...map[string]string) map[string]string {
	out := make(map[string]string, len(base))
	maps.Copy(out, base)
	for _, m := range over {
		maps.Copy(out, m)
	}
	return out
}
