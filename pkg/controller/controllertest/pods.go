// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controllertest

import (
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// PodModifier changes a pod under construction.
type PodModifier func(*corev1.Pod)

// podTemplate returns the pod template that the operator wants for a component.
func podTemplate(c *v1alpha1.CellCluster, component naming.Component) corev1.PodTemplateSpec {
	own := c.DeepCopy()
	v1alpha1.SetDefaults(own)
	switch component {
	case naming.PD:
		set, err := desired.PDStatefulSet(own, 1, LauncherImage)
		must(err)
		return set.Spec.Template
	case naming.Store:
		set, err := desired.StoreStatefulSet(own, 1, LauncherImage)
		must(err)
		return set.Spec.Template
	default:
		d, err := desired.ProxyDeployment(own, nil, LauncherImage)
		must(err)
		return d.Spec.Template
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// Pod returns a pod with the current spec. It is a minute old and not scheduled yet.
func Pod(c *v1alpha1.CellCluster, component naming.Component, ordinal int32, modify ...PodModifier) *corev1.Pod {
	t := podTemplate(c, component)
	p := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: c.Namespace, Name: naming.Pod(c.Name, component, ordinal),
			Labels: maps.Clone(t.Labels), Annotations: maps.Clone(t.Annotations),
			CreationTimestamp: metav1.NewTime(Now().Add(-time.Minute)),
		},
		Spec:   t.Spec,
		Status: corev1.PodStatus{Phase: corev1.PodPending},
	}
	if component == naming.Proxy {
		p.OwnerReferences = []metav1.OwnerReference{{
			APIVersion: "apps/v1", Kind: "ReplicaSet", Name: naming.Workload(c.Name, component) + "-7d9f",
			UID: "replicas", Controller: new(true),
		}}
	}
	for _, m := range modify {
		m(p)
	}
	return p
}

// Pods returns the pods with the ordinals 0 to n-1.
func Pods(c *v1alpha1.CellCluster, component naming.Component, n int32, modify ...PodModifier) []*corev1.Pod {
	out := make([]*corev1.Pod, 0, n)
	for i := range n {
		out = append(out, Pod(c, component, i, modify...))
	}
	return out
}

// PodIP returns the address that Running gives to a pod.
func PodIP(component naming.Component, ordinal int32) string {
	subnet := map[naming.Component]int{naming.PD: 1, naming.Store: 2, naming.Proxy: 3}[component]
	return fmt.Sprintf("10.0.%d.%d", subnet, ordinal+1)
}

func setCondition(p *corev1.Pod, t corev1.PodConditionType, s corev1.ConditionStatus, reason, message string) {
	next := corev1.PodCondition{
		Type: t, Status: s, Reason: reason, Message: message,
		LastTransitionTime: metav1.NewTime(p.CreationTimestamp.Add(10 * time.Second)),
	}
	for i := range p.Status.Conditions {
		if p.Status.Conditions[i].Type == t {
			p.Status.Conditions[i] = next
			return
		}
	}
	p.Status.Conditions = append(p.Status.Conditions, next)
}

// OnNode schedules a pod to a node.
func OnNode(node string) PodModifier {
	return func(p *corev1.Pod) {
		p.Spec.NodeName = node
		setCondition(p, corev1.PodScheduled, corev1.ConditionTrue, "", "")
	}
}

// Running starts a pod's containers and gives the pod an address. A pod without a node is scheduled to
// node-<ordinal>. The pod is not ready yet.
func Running(p *corev1.Pod) {
	ordinal, _ := naming.Ordinal(p.Name)
	if p.Spec.NodeName == "" {
		OnNode(fmt.Sprintf("node-%d", ordinal))(p)
	}
	component := naming.Component(p.Labels[naming.LabelComponent])
	p.Status.Phase, p.Status.PodIP = corev1.PodRunning, PodIP(component, ordinal)
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: string(component),
		State: corev1.ContainerState{
			Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(p.CreationTimestamp.Add(5 * time.Second))},
		},
	}}
	setCondition(p, corev1.PodReady, corev1.ConditionFalse, "ContainersNotReady", "")
}

// Ready makes a pod running and ready.
func Ready(p *corev1.Pod) {
	Running(p)
	p.Status.ContainerStatuses[0].Ready = true
	setCondition(p, corev1.PodReady, corev1.ConditionTrue, "", "")
}

// Terminating marks a pod as being deleted.
func Terminating(p *corev1.Pod) {
	at := metav1.NewTime(Now())
	p.DeletionTimestamp = &at
}

// Outdated gives a pod an older spec.
func Outdated(p *corev1.Pod) { p.Annotations[naming.AnnotationRestartHash] = "older" }

// AtLocation annotates a store's pod with its location.
func AtLocation(zone, rack string) PodModifier {
	return func(p *corev1.Pod) {
		p.Annotations[naming.AnnotationZone], p.Annotations[naming.AnnotationRack] = zone, rack
	}
}

// Waiting makes a pod's container wait for a reason, such as ErrImagePull.
func Waiting(reason, message string) PodModifier {
	return func(p *corev1.Pod) {
		Running(p)
		p.Status.ContainerStatuses[0].State = corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message},
		}
	}
}

// LauncherFailing makes a pod's launcher wait for a reason.
func LauncherFailing(reason string) PodModifier {
	return func(p *corev1.Pod) {
		Running(p)
		p.Status.InitContainerStatuses = []corev1.ContainerStatus{{
			Name:  naming.InitContainerName,
			State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}},
		}}
	}
}

// Crashing puts a pod's container into a crash loop.
func Crashing(exitCode int32, message string) PodModifier {
	return func(p *corev1.Pod) {
		Waiting("CrashLoopBackOff", "back-off 5m0s restarting failed container")(p)
		p.Status.ContainerStatuses[0].RestartCount = 7
		p.Status.ContainerStatuses[0].LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			ExitCode: exitCode, Message: message,
		}
	}
}

// Unschedulable leaves a pod without a node.
func Unschedulable(message string) PodModifier {
	return func(p *corev1.Pod) {
		p.Spec.NodeName = ""
		setCondition(p, corev1.PodScheduled, corev1.ConditionFalse, corev1.PodReasonUnschedulable, message)
	}
}

// Failed puts a pod into the phase Failed.
func Failed(reason, message string) PodModifier {
	return func(p *corev1.Pod) {
		p.Status.Phase, p.Status.Reason, p.Status.Message = corev1.PodFailed, reason, message
	}
}

// Age sets how long ago a pod was created.
func Age(d time.Duration) PodModifier {
	return func(p *corev1.Pod) { p.CreationTimestamp = metav1.NewTime(Now().Add(-d)) }
}

// Named renames a pod, for example to a name from a Deployment.
func Named(name string) PodModifier { return func(p *corev1.Pod) { p.Name = name } }
