// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controltest

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// FakeControls holds the fake of each control. It is not safe for concurrent use.
type FakeControls struct {
	Services        FakeServiceControl
	ConfigMaps      FakeApplier[corev1.ConfigMap, *corev1.ConfigMap]
	StatefulSets    FakeStatefulSetControl
	Deployments     FakeDeploymentControl
	Budgets         FakeApplier[policyv1.PodDisruptionBudget, *policyv1.PodDisruptionBudget]
	Autoscalers     FakeApplier[autoscalingv2.HorizontalPodAutoscaler, *autoscalingv2.HorizontalPodAutoscaler]
	NetworkPolicies FakeApplier[networkingv1.NetworkPolicy, *networkingv1.NetworkPolicy]
	Pods            FakePodControl
	Claims          FakePVCControl
	Volumes         FakePVControl

	api    *sim.API
	writes []string
}

// Intercept puts fakes in front of controls that write to api.Kube.
func Intercept(controls *control.Controls, api *sim.API) *FakeControls {
	f, c := &FakeControls{api: api}, *controls
	f.Services = newApplier(f, c.ServiceControl)
	f.ConfigMaps = newApplier(f, c.ConfigMapControl)
	f.StatefulSets = FakeStatefulSetControl{newApplier(f, c.StatefulSetControl), c.StatefulSetControl}
	f.Deployments = FakeDeploymentControl{newApplier(f, c.DeploymentControl), c.DeploymentControl}
	f.Budgets = newApplier(f, c.PDBControl)
	f.Autoscalers = newApplier(f, c.HPAControl)
	f.NetworkPolicies = newApplier(f, c.NetworkPolicyControl)
	f.Pods = newPatcher(f, c.PodControl)
	f.Claims = FakePVCControl{newPatcher(f, c.PVCControl), c.PVCControl}
	f.Volumes = FakePVControl{newFakeControl[corev1.PersistentVolume](api, &f.writes), c.PVControl}
	*controls = control.Controls{
		ServiceControl: f.Services, ConfigMapControl: f.ConfigMaps, NetworkPolicyControl: f.NetworkPolicies,
		StatefulSetControl: f.StatefulSets, DeploymentControl: f.Deployments, PDBControl: f.Budgets,
		HPAControl: f.Autoscalers, PodControl: f.Pods, PVCControl: f.Claims, PVControl: f.Volumes,
		CellClusterControl: c.CellClusterControl, Recorder: c.Recorder, Live: c.Live,
	}
	return f
}

func newApplier[T any, P objectPointer[T]](f *FakeControls, applier control.Applier[P]) FakeApplier[T, P] {
	return FakeApplier[T, P]{newFakeControl[T, P](f.api, &f.writes), applier}
}

func newPatcher[T any, P objectPointer[T]](f *FakeControls, patcher control.Patcher[P]) FakePatcher[T, P] {
	return FakePatcher[T, P]{newFakeControl[T, P](f.api, &f.writes), patcher}
}

// Writes returns all writes so far in order, as "verb Kind name". An apply that changes nothing is not a write.
func (f *FakeControls) Writes() []string { return slices.Clone(f.writes) }

// ResetWrites forgets all writes.
func (f *FakeControls) ResetWrites() { f.writes = nil }

// FakeServiceControl is the fake of control.ServiceControl.
type FakeServiceControl = FakeApplier[corev1.Service, *corev1.Service]

// FakePodControl is the fake of control.PodControl.
type FakePodControl = FakePatcher[corev1.Pod, *corev1.Pod]

// FakeStatefulSetControl is the fake of control.StatefulSetControl.
type FakeStatefulSetControl struct {
	FakeApplier[appsv1.StatefulSet, *appsv1.StatefulSet]
	next control.StatefulSetControl
}

// DeleteKeepingPods implements control.StatefulSetControl.
func (f FakeStatefulSetControl) DeleteKeepingPods(ctx context.Context, seen *appsv1.StatefulSet) error {
	return f.call(DeleteKeepingPods, seen, func() error { return f.next.DeleteKeepingPods(ctx, seen) })
}

// FakeDeploymentControl is the fake of control.DeploymentControl.
type FakeDeploymentControl struct {
	FakeApplier[appsv1.Deployment, *appsv1.Deployment]
	next control.DeploymentControl
}

// KeepReplicas implements control.DeploymentControl.
func (f FakeDeploymentControl) KeepReplicas(ctx context.Context, seen *appsv1.Deployment, replicas int32) error {
	return f.call(KeepReplicas, seen, func() error { return f.next.KeepReplicas(ctx, seen, replicas) })
}

// FakePVCControl is the fake of control.PVCControl.
type FakePVCControl struct {
	FakePatcher[corev1.PersistentVolumeClaim, *corev1.PersistentVolumeClaim]
	next control.PVCControl
}

// Resize implements control.PVCControl.
func (f FakePVCControl) Resize(ctx context.Context, seen *corev1.PersistentVolumeClaim, size resource.Quantity) error {
	return f.call(Resize, seen, func() error { return f.next.Resize(ctx, seen, size) })
}

// FakePVControl is the fake of control.PVControl.
type FakePVControl struct {
	*FakeControl[corev1.PersistentVolume, *corev1.PersistentVolume]
	next control.PVControl
}

// PatchMetadata implements control.PVControl.
func (f FakePVControl) PatchMetadata(ctx context.Context, seen *corev1.PersistentVolume, m control.Metadata) error {
	return f.call(Patch, seen, func() error { return f.next.PatchMetadata(ctx, seen, m) })
}

// SetReclaimPolicy implements control.PVControl.
func (f FakePVControl) SetReclaimPolicy(
	ctx context.Context, seen *corev1.PersistentVolume, policy corev1.PersistentVolumeReclaimPolicy,
) error {
	return f.call(SetReclaimPolicy, seen, func() error { return f.next.SetReclaimPolicy(ctx, seen, policy) })
}

// FakeCellClusterControl is the fake of control.CellClusterControl. It keeps the statuses that it is given.
type FakeCellClusterControl struct {
	// Err fails each write, unless it is nil.
	Err     error
	Written []v1alpha1.CellClusterStatus
}

// UpdateStatus implements control.CellClusterControl.
func (f *FakeCellClusterControl) UpdateStatus(_ context.Context, c *v1alpha1.CellCluster) error {
	if f.Err == nil {
		f.Written = append(f.Written, *c.Status.DeepCopy())
	}
	return f.Err
}
