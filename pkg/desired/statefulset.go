// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// defaultVolumeSize is the size of volumes if the spec sets none.
const defaultVolumeSize = "1Gi"

// revisionHistory is the number of old templates that Kubernetes keeps. The operator never rolls back by
// itself.
const revisionHistory = 3

// statefulSet returns the StatefulSet of a component with volumes. Its pods start in parallel, and only the
// operator restarts them. With OnDelete, the operator can restart pods in any order, such as broken pods
// first and the PD leader last. A partition could not do that.
func statefulSet(
	c *v1alpha1.CellCluster, component componentParts, replicas int32, launcherImage string,
) *appsv1.StatefulSet {
	history := int32(revisionHistory)
	return &appsv1.StatefulSet{
		ObjectMeta: objectMeta(c, naming.Workload(c.Name, component.name), component.name),
		Spec: appsv1.StatefulSetSpec{
			Replicas:             &replicas,
			ServiceName:          naming.PeerService(c.Name, component.name),
			Selector:             labelSelector(c, component.name),
			Template:             podTemplate(c, component, launcherImage),
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{volumeClaimTemplate(c, component)},
			PodManagementPolicy:  appsv1.ParallelPodManagement,
			UpdateStrategy:       appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType},
			RevisionHistoryLimit: &history,
			PersistentVolumeClaimRetentionPolicy: &appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{
				WhenDeleted: appsv1.RetainPersistentVolumeClaimRetentionPolicyType,
				WhenScaled:  appsv1.RetainPersistentVolumeClaimRetentionPolicyType,
			},
		},
	}
}

func volumeClaimTemplate(c *v1alpha1.CellCluster, component componentParts) corev1.PersistentVolumeClaim {
	return corev1.PersistentVolumeClaim{
		// Kubernetes fills in the kind. If it were missing here, server-side apply would see a difference.
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "PersistentVolumeClaim"},
		ObjectMeta: metav1.ObjectMeta{
			Name:        naming.DataVolume,
			Labels:      naming.Labels(c.Name, component.name),
			Annotations: map[string]string{naming.AnnotationSyncOptions: naming.SyncOptionsKeep},
		},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: component.storageClass,
			Resources: corev1.VolumeResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceStorage: VolumeSize(component.spec)},
			},
		},
	}
}

// VolumeSize returns the size of a component's volumes.
func VolumeSize(s *v1alpha1.ComponentSpec) resource.Quantity {
	if s.Requests != nil && s.Requests.Storage != nil {
		return *s.Requests.Storage
	}
	return resource.MustParse(defaultVolumeSize)
}

func dataVolumeMount() corev1.VolumeMount {
	return corev1.VolumeMount{Name: naming.DataVolume, MountPath: naming.StateDir}
}
