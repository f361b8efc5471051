// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

const (
	// MissingImagePrefix begins the names of images that cannot be pulled.
	MissingImagePrefix = "missing/"
	// CrashingImagePrefix begins the names of images whose program exits at once.
	CrashingImagePrefix = "crashing/"
	// NodeCPU is the number of cores of a node. A pod that requests more cannot be scheduled.
	NodeCPU = 16

	// pollInterval is how often the kubelet checks for changes that cause no event.
	pollInterval = 50 * time.Millisecond
	// restartDelay is how long the kubelet waits before it restarts a program.
	restartDelay = 500 * time.Millisecond
)

// advancePod takes a pod one step further: it is scheduled, started, made ready or removed. It returns when
// to check the pod again, or 0 to wait for its next event.
func (n *Nodes) advancePod(ctx context.Context, key types.NamespacedName) (time.Duration, error) {
	pod, err := n.pods.Pods(key.Namespace).Get(key.Name)
	if apierrors.IsNotFound(err) {
		n.stopPod(key)
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	switch {
	case pod.DeletionTimestamp != nil:
		n.stopPod(key)
		return 0, n.removePod(ctx, pod)
	case pod.Spec.NodeName == "":
		if why := n.whyUnschedulable(pod); why != "" {
			return pollInterval, n.writeStatus(ctx, pod, pendingStatus(pod, why))
		}
		return 0, n.bindPod(ctx, pod)
	}
	if claim := n.claimOf(pod); claim != nil && claim.Status.Phase == corev1.ClaimBound &&
		!equality.Semantic.DeepEqual(claim.Status.Capacity, claim.Spec.Resources.Requests) {
		if err := n.writeClaimStatus(ctx, claim); err != nil {
			return 0, err
		}
	}
	if why := containerFailure(pod.Spec.Containers[0].Image); why != nil {
		return 0, n.writeStatus(ctx, pod, failingStatus(pod, *why))
	}
	ip := n.startContainer(pod)
	ready, err := n.runProgram(pod, ip)
	if crash := (*crashError)(nil); errors.As(err, &crash) {
		return restartDelay, n.writeStatus(ctx, pod, failingStatus(pod, crashLoopStatus(crash.Error())))
	}
	if err != nil {
		return 0, err
	}
	if err := n.writeStatus(ctx, pod, runningStatus(pod, ip, ready)); err != nil || ready {
		return 0, err
	}
	return pollInterval, nil
}

// whyUnschedulable returns, in the scheduler's words, why no node can take a pod, or "".
func (n *Nodes) whyUnschedulable(pod *corev1.Pod) string {
	cpu := resource.NewQuantity(NodeCPU, resource.DecimalSI)
	if pod.Spec.Containers[0].Resources.Requests.Cpu().Cmp(*cpu) > 0 {
		return fmt.Sprintf("0/%d nodes are available: %d Insufficient cpu.", n.nodes, n.nodes)
	}
	claim := n.claimOf(pod)
	if name := claimName(pod); claim == nil && name != "" {
		return fmt.Sprintf("persistentvolumeclaim %q not found", name)
	}
	if claim == nil || claim.Spec.StorageClassName == nil {
		return ""
	}
	if _, err := n.classes.Get(*claim.Spec.StorageClassName); apierrors.IsNotFound(err) {
		return fmt.Sprintf("storageclass.storage.k8s.io %q not found", *claim.Spec.StorageClassName)
	}
	return ""
}

// claimName returns the name of the claim that a pod mounts, or "".
func claimName(pod *corev1.Pod) string {
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			return v.PersistentVolumeClaim.ClaimName
		}
	}
	return ""
}

// claimOf returns the claim of a pod, or nil.
func (n *Nodes) claimOf(pod *corev1.Pod) *corev1.PersistentVolumeClaim {
	name := claimName(pod)
	if name == "" {
		return nil
	}
	claim, err := n.claims.PersistentVolumeClaims(pod.Namespace).Get(name)
	if err != nil {
		return nil
	}
	return claim
}

// provisionVolume creates the volume of a claim, if volumes are simulated.
func (n *Nodes) provisionVolume(ctx context.Context, claim *corev1.PersistentVolumeClaim) error {
	if !n.ProvisionVolumes || claim.Spec.VolumeName != "" {
		return nil
	}
	volume := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "pv-" + string(claim.UID)},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: claim.Spec.Resources.Requests, AccessModes: claim.Spec.AccessModes,
			PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			PersistentVolumeSource: corev1.PersistentVolumeSource{
				HostPath: &corev1.HostPathVolumeSource{Path: "/played"},
			},
			ClaimRef: &corev1.ObjectReference{
				Kind: "PersistentVolumeClaim", APIVersion: "v1", Namespace: claim.Namespace, Name: claim.Name,
				UID: claim.UID,
			},
		},
	}
	_, err := n.kube.CoreV1().PersistentVolumes().Create(ctx, volume, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("make volume: %w", err)
	}
	body := fmt.Appendf(nil, `{"spec":{"volumeName":%q}}`, volume.Name)
	_, err = n.kube.CoreV1().PersistentVolumeClaims(claim.Namespace).Patch(ctx, claim.Name,
		types.MergePatchType, body, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("bind claim to its volume: %w", err)
	}
	return nil
}

// writeClaimStatus marks a claim as bound, with the requested size.
func (n *Nodes) writeClaimStatus(ctx context.Context, claim *corev1.PersistentVolumeClaim) error {
	status := corev1.PersistentVolumeClaimStatus{
		Phase: corev1.ClaimBound, AccessModes: claim.Spec.AccessModes, Capacity: claim.Spec.Resources.Requests,
	}
	body, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		return fmt.Errorf("encode claim: %w", err)
	}
	_, err = n.kube.CoreV1().PersistentVolumeClaims(claim.Namespace).Patch(ctx, claim.Name,
		types.MergePatchType, body, metav1.PatchOptions{}, "status")
	if err != nil {
		return fmt.Errorf("bind claim: %w", err)
	}
	return nil
}

// bindPod binds a pod's claim, and then the pod to a node that depends on its name.
func (n *Nodes) bindPod(ctx context.Context, pod *corev1.Pod) error {
	if claim := n.claimOf(pod); claim != nil && claim.Status.Phase != corev1.ClaimBound {
		if err := n.provisionVolume(ctx, claim); err != nil {
			return err
		}
		if err := n.writeClaimStatus(ctx, claim); err != nil {
			return err
		}
	}
	node, ok := naming.Ordinal(pod.Name)
	if !ok {
		node = int32(len(pod.Name)) + int32(pod.Name[len(pod.Name)-1])
	}
	err := n.kube.CoreV1().Pods(pod.Namespace).Bind(ctx, &corev1.Binding{
		ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID},
		Target:     corev1.ObjectReference{Kind: "Node", Name: nodeName(int(node)%n.nodes + 1)},
	}, metav1.CreateOptions{})
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil // already bound or deleted: the event is on its way
	}
	return err
}

func (n *Nodes) removePod(ctx context.Context, pod *corev1.Pod) error {
	now := int64(0)
	err := n.kube.CoreV1().Pods(pod.Namespace).Delete(ctx, pod.Name, metav1.DeleteOptions{
		GracePeriodSeconds: &now, Preconditions: &metav1.Preconditions{UID: &pod.UID}})
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return err
}

// writeStatus writes a pod's status if it has changed.
func (n *Nodes) writeStatus(ctx context.Context, pod *corev1.Pod, status corev1.PodStatus) error {
	if equality.Semantic.DeepEqual(status, pod.Status) {
		return nil
	}
	body, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": pod.UID}, "status": status})
	if err != nil {
		return fmt.Errorf("encode status: %w", err)
	}
	_, err = n.kube.CoreV1().Pods(pod.Namespace).Patch(ctx, pod.Name, types.MergePatchType, body,
		metav1.PatchOptions{}, "status")
	if apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return err
}

// containerFailure returns the status of a container with a bad image, or nil for a good image.
func containerFailure(image string) *corev1.ContainerStatus {
	switch {
	case strings.HasPrefix(image, MissingImagePrefix):
		return &corev1.ContainerStatus{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{
			Reason: "ImagePullBackOff", Message: fmt.Sprintf("Back-off pulling image %q", image)}}}
	case strings.HasPrefix(image, CrashingImagePrefix):
		status := crashLoopStatus("the data directory is damaged")
		return &status
	}
	return nil
}

// crashLoopStatus is the status of a container that crashes repeatedly.
func crashLoopStatus(message string) corev1.ContainerStatus {
	return corev1.ContainerStatus{RestartCount: 3,
		State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{
			Reason: "CrashLoopBackOff", Message: "back-off 40s restarting failed container"}},
		LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
			ExitCode: 1, Reason: "Error", Message: message}},
	}
}
