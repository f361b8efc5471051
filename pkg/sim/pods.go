// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

const (
	// MissingImagePrefix begins the names of images that cannot be pulled.
	MissingImagePrefix = "missing/"
	// HangingImagePrefix begins the names of images whose program runs but never serves.
	HangingImagePrefix = "hanging/"
	// CrashingImagePrefix begins the names of images whose program exits at once.
	CrashingImagePrefix = "crashing/"

	// terminationTime is how long a program takes to exit.
	terminationTime = 2 * time.Second
	// crashBackoff is how long a kubelet waits before it restarts a program.
	crashBackoff = 10 * time.Second
)

var bg = context.Background()

// allObjects returns all objects that can own others or be owned.
func (w *World) allObjects() []metav1.Object {
	var out []metav1.Object
	out = appendAll(out, ReadAll[v1alpha1.CellCluster](w.API, w.namespace))
	out = appendAll(out, ReadAll[appsv1.StatefulSet](w.API, w.namespace))
	out = appendAll(out, ReadAll[appsv1.Deployment](w.API, w.namespace))
	out = appendAll(out, ReadAll[autoscalingv2.HorizontalPodAutoscaler](w.API, w.namespace))
	out = appendAll(out, ReadAll[policyv1.PodDisruptionBudget](w.API, w.namespace))
	out = appendAll(out, ReadAll[networkingv1.NetworkPolicy](w.API, w.namespace))
	out = appendAll(out, ReadAll[corev1.Service](w.API, w.namespace))
	out = appendAll(out, ReadAll[corev1.ConfigMap](w.API, w.namespace))
	out = appendAll(out, ReadAll[corev1.PersistentVolumeClaim](w.API, w.namespace))
	return appendAll(out, ReadAll[corev1.Pod](w.API, w.namespace))
}

func appendAll[T any, P interface {
	*T
	metav1.Object
}](out []metav1.Object, all []P) []metav1.Object {
	for _, o := range all {
		out = append(out, o)
	}
	return out
}

// runPod takes a pod one step further: it is scheduled, started, made ready or terminated.
func (w *World) runPod(p *corev1.Pod) {
	if p = readPod(w, p.Name); p == nil {
		return
	}
	switch {
	case p.DeletionTimestamp == nil && w.isStillFailing(p):
	case p.Spec.NodeName == "":
		w.schedulePod(p)
	case !w.isNodeAlive(p.Spec.NodeName):
	case p.DeletionTimestamp != nil:
		w.terminatePod(p)
	case w.Unstartable[p.Name]:
	default:
		w.runContainer(p)
	}
}

// schedulePod binds a pod to the node of its volume, or else to the node with the fewest pods of its component.
func (w *World) schedulePod(p *corev1.Pod) {
	if p.DeletionTimestamp != nil {
		w.API.ForceDelete(p)
		return
	}
	claim := w.claimOf(p)
	if claimName(p) != "" && claim == nil {
		w.markUnschedulable(p, fmt.Sprintf("persistentvolumeclaim %q not found", claimName(p)))
		return
	}
	count := map[string]int{}
	for _, other := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if other.Labels[naming.LabelComponent] == p.Labels[naming.LabelComponent] {
			count[other.Spec.NodeName]++
		}
	}
	best := ""
	for _, name := range w.NodeNames() {
		n := Read[corev1.Node](w.API, "", name)
		if !acceptsPod(n, p) || claim != nil && !w.canMount(claim, n) {
			continue
		}
		if best == "" || count[name] < count[best] {
			best = name
		}
	}
	if best == "" {
		w.markUnschedulable(p, fmt.Sprintf("0/%d nodes are available: %d node(s) had volume node affinity conflict.",
			len(w.nodes), len(w.nodes)))
		return
	}
	if claim != nil {
		w.bindClaim(claim, best)
	}
	next := p.DeepCopy()
	next.Spec.NodeName = best
	w.setCondition(next, corev1.PodScheduled, corev1.ConditionTrue, "", "")
	w.API.Replace(next, false)
}

func (w *World) markUnschedulable(p *corev1.Pod, why string) {
	next := p.DeepCopy()
	w.setCondition(next, corev1.PodScheduled, corev1.ConditionFalse, corev1.PodReasonUnschedulable, why)
	w.API.Replace(next, false)
}

// terminatePod ends a pod's program and then removes the pod. The grace period starts with the deletion.
func (w *World) terminatePod(p *corev1.Pod) {
	grace := 30 * time.Second
	if s := p.Spec.TerminationGracePeriodSeconds; s != nil {
		grace = time.Duration(*s) * time.Second
	}
	if w.since(p.DeletionTimestamp.Add(-grace)) < min(terminationTime, grace) {
		return
	}
	w.endProgram(p.Name)
	w.releaseAddress(p.Name)
	w.API.ForceDelete(p)
}

// runContainer starts a pod's program and updates the pod's status.
func (w *World) runContainer(p *corev1.Pod) {
	if p.Status.StartTime == nil {
		w.mountVolume(p)
	}
	image := p.Spec.Containers[0].Image
	x := w.processes[p.Name]
	if x != nil && x.pod != p.UID {
		w.endProgram(p.Name)
		x = nil
	}
	switch {
	case strings.HasPrefix(image, MissingImagePrefix):
		w.markWaiting(p, "ErrImagePull", "no such image", 0)
		return
	case strings.HasPrefix(image, CrashingImagePrefix):
		w.markWaiting(p, "CrashLoopBackOff", "back-off restarting failed container", 1)
		return
	case p.Status.Phase != corev1.PodRunning || p.Status.ContainerStatuses[0].State.Running == nil:
		if at, ok := w.nextStart[p.Name]; ok && w.now().Before(at) {
			return
		}
		w.markRunning(p)
		return
	}
	if strings.HasPrefix(image, HangingImagePrefix) {
		return
	}
	if x == nil {
		if err := w.startProgram(p); err != nil {
			w.nextStart[p.Name] = w.now().Add(crashBackoff)
			w.markWaiting(p, "CrashLoopBackOff", err.Error(), 1)
			return
		}
		if w.IsProgramRunning(p.Name) {
			return // ready in the next step at the earliest
		}
	}
	w.setReady(p, x != nil && w.passesProbe(p, x))
}

func (w *World) markWaiting(p *corev1.Pod, reason, message string, exit int32) {
	next := p.DeepCopy()
	next.Status.Phase = corev1.PodPending
	if exit != 0 {
		next.Status.Phase = corev1.PodRunning
	}
	s := corev1.ContainerStatus{Name: p.Spec.Containers[0].Name, Image: p.Spec.Containers[0].Image,
		State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}}
	if len(p.Status.ContainerStatuses) > 0 {
		s.RestartCount = p.Status.ContainerStatuses[0].RestartCount
		if p.Status.ContainerStatuses[0].State.Running != nil {
			s.RestartCount++
		}
	}
	if exit != 0 {
		s.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			ExitCode: exit, Reason: "Error", Message: message,
		}
	}
	next.Status.ContainerStatuses = []corev1.ContainerStatus{s}
	w.setUnready(next)
	w.API.Replace(next, false)
}

func (w *World) markRunning(p *corev1.Pod) {
	next := p.DeepCopy()
	restarts := int32(0)
	if len(p.Status.ContainerStatuses) > 0 {
		restarts = p.Status.ContainerStatuses[0].RestartCount
	}
	next.Status.Phase = corev1.PodRunning
	if next.Status.PodIP == "" {
		next.Status.PodIP = w.nextIP()
		next.Status.PodIPs = []corev1.PodIP{{IP: next.Status.PodIP}}
	}
	next.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: p.Spec.Containers[0].Name, Image: p.Spec.Containers[0].Image, RestartCount: restarts,
			State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: w.timestamp()}}},
	}
	w.setUnready(next)
	w.API.Replace(next, false)
}

// setUnready marks a pod as not ready, and as started if it was not before.
func (w *World) setUnready(p *corev1.Pod) {
	if p.Status.StartTime == nil {
		at := w.timestamp()
		p.Status.StartTime = &at
	}
	w.setCondition(p, corev1.PodReady, corev1.ConditionFalse, "ContainersNotReady", "")
}

func (w *World) setReady(p *corev1.Pod, ready bool) {
	if (observed.IsPodReady(p) || p.DeletionTimestamp != nil) == ready || len(p.Status.ContainerStatuses) == 0 {
		return
	}
	next := p.DeepCopy()
	next.Status.ContainerStatuses[0].Ready = ready
	status := corev1.ConditionFalse
	if ready {
		status = corev1.ConditionTrue
	}
	w.setCondition(next, corev1.PodReady, status, "", "")
	w.API.Replace(next, false)
}

// setCondition sets a condition, and keeps its transition time if the status is the same.
func (w *World) setCondition(
	p *corev1.Pod, kind corev1.PodConditionType, status corev1.ConditionStatus, reason, message string,
) {
	c := corev1.PodCondition{
		Type: kind, Status: status, Reason: reason, Message: message, LastTransitionTime: w.timestamp(),
	}
	i := slices.IndexFunc(p.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind })
	if i < 0 {
		p.Status.Conditions = append(p.Status.Conditions, c)
		return
	}
	if p.Status.Conditions[i].Status == status {
		c.LastTransitionTime = p.Status.Conditions[i].LastTransitionTime
	}
	p.Status.Conditions[i] = c
}

// endOrphanedPrograms ends programs whose pods are gone.
func (w *World) endOrphanedPrograms() {
	for name, x := range w.processes {
		if p := readPod(w, name); p == nil || p.UID != x.pod {
			w.endProgram(name)
		}
	}
}

// CrashProgram ends a pod's program. The kubelet restarts it.
func (w *World) CrashProgram(name string) {
	w.endProgram(name)
	if p := readPod(w, name); p != nil && p.Status.Phase == corev1.PodRunning {
		w.markWaiting(p, "CrashLoopBackOff", "killed", 137)
	}
}
