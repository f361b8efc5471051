// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/tools/record"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// DryRun returns controls that write nothing, so that managers only report. Live finds no objects.
func DryRun() *Controls {
	return &Controls{
		ServiceControl:       discard[*corev1.Service]{},
		ConfigMapControl:     discard[*corev1.ConfigMap]{},
		StatefulSetControl:   discardStatefulSets{},
		DeploymentControl:    discardDeployments{},
		PDBControl:           discard[*policyv1.PodDisruptionBudget]{},
		HPAControl:           discard[*autoscalingv2.HorizontalPodAutoscaler]{},
		NetworkPolicyControl: discard[*networkingv1.NetworkPolicy]{},
		PodControl:           discard[*corev1.Pod]{},
		PVCControl:           discardClaims{},
		PVControl:            discardVolumes{},
		CellClusterControl:   discardStatus{},
		Recorder:             &record.FakeRecorder{},
		Live:                 emptyLive{},
	}
}

type discard[T Object] struct{}

func (discard[T]) Apply(context.Context, T, T) (bool, error)        { return false, nil }
func (discard[T]) Delete(context.Context, T) error                  { return nil }
func (discard[T]) PatchMetadata(context.Context, T, Metadata) error { return nil }

type discardClaims struct {
	discard[*corev1.PersistentVolumeClaim]
}

func (discardClaims) Resize(context.Context, *corev1.PersistentVolumeClaim, resource.Quantity) error {
	return nil
}

type discardVolumes struct {
	discard[*corev1.PersistentVolume]
}

func (discardVolumes) SetReclaimPolicy(
	context.Context, *corev1.PersistentVolume, corev1.PersistentVolumeReclaimPolicy,
) error {
	return nil
}

type discardStatefulSets struct{ discard[*appsv1.StatefulSet] }

func (discardStatefulSets) DeleteKeepingPods(context.Context, *appsv1.StatefulSet) error { return nil }

type discardDeployments struct{ discard[*appsv1.Deployment] }

func (discardDeployments) KeepReplicas(context.Context, *appsv1.Deployment, int32) error { return nil }

type discardStatus struct{}

func (discardStatus) UpdateStatus(context.Context, *v1alpha1.CellCluster) error { return nil }

type emptyLive struct{}

func (emptyLive) Pod(context.Context, string, string) (*corev1.Pod, error) { return nil, nil }

func (emptyLive) Claim(context.Context, string, string) (*corev1.PersistentVolumeClaim, error) {
	return nil, nil
}

func (emptyLive) StatefulSet(context.Context, string, string) (*appsv1.StatefulSet, error) {
	return nil, nil
}
