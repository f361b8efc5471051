// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// pendingStatus is the status of a pod that cannot be scheduled.
func pendingStatus(pod *corev1.Pod, why string) corev1.PodStatus {
	s := *pod.Status.DeepCopy()
	s.Phase = corev1.PodPending
	s.Conditions = updateConditions(pod, corev1.PodCondition{
		Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: why,
	})
	return s
}

// failingStatus is the status of a pod whose container does not start.
func failingStatus(pod *corev1.Pod, container corev1.ContainerStatus) corev1.PodStatus {
	s := startedStatus(pod)
	s.Phase = corev1.PodPending
	container.Name, container.Image = pod.Spec.Containers[0].Name, pod.Spec.Containers[0].Image
	s.ContainerStatuses = []corev1.ContainerStatus{container}
	s.Conditions = updateConditions(pod, scheduledCondition, readyCondition(false))
	return s
}

// runningStatus is the status of a pod with a running container.
func runningStatus(pod *corev1.Pod, ip string, isReady bool) corev1.PodStatus {
	s := startedStatus(pod)
	s.Phase = corev1.PodRunning
	s.PodIP, s.PodIPs = ip, []corev1.PodIP{{IP: ip}}
	yes := true
	since := pod.CreationTimestamp
	s.ContainerStatuses = []corev1.ContainerStatus{{
		Name: pod.Spec.Containers[0].Name, Image: pod.Spec.Containers[0].Image, Ready: isReady, Started: &yes,
		State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: since}},
	}}
	s.Conditions = updateConditions(pod, scheduledCondition, readyCondition(isReady))
	return s
}

// startedStatus is the status of a pod that a kubelet has accepted.
func startedStatus(pod *corev1.Pod) corev1.PodStatus {
	s := *pod.Status.DeepCopy()
	if s.StartTime == nil {
		now := metav1.Now().Rfc3339Copy()
		s.StartTime = &now
	}
	return s
}

var scheduledCondition = corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}

func readyCondition(isReady bool) corev1.PodCondition {
	if isReady {
		return corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue}
	}
	return corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionFalse, Reason: "ContainersNotReady"}
}

// updateConditions sets transition times, and keeps those of conditions that have not changed.
func updateConditions(pod *corev1.Pod, want ...corev1.PodCondition) []corev1.PodCondition {
	for i := range want {
		want[i].LastTransitionTime = metav1.Now().Rfc3339Copy()
		for _, have := range pod.Status.Conditions {
			if have.Type == want[i].Type && have.Status == want[i].Status {
				want[i].LastTransitionTime = have.LastTransitionTime
			}
		}
	}
	return want
}
