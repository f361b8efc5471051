// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
)

// node is the state of a node that the API server does not know.
type node struct {
	dead   bool
	diedAt time.Time // zero if the node has never died
}

const (
	// nodeGrace is how long a node may be silent before Kubernetes marks it as not ready.
	nodeGrace = 40 * time.Second
	// evictionDelay is how much later Kubernetes deletes the node's pods.
	evictionDelay = 300 * time.Second
)

func (w *World) addNode(name, zone string) {
	w.nodes[name] = &node{}
	w.API.Create(&corev1.Node{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Labels: map[string]string{corev1.LabelHostname: name, corev1.LabelTopologyZone: zone},
		},
		Status: corev1.NodeStatus{
			Conditions: []corev1.NodeCondition{{
				Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastTransitionTime: w.timestamp(),
			}},
		},
	})
}

// NodeNames returns the names of all nodes.
func (w *World) NodeNames() []string { return slices.Sorted(maps.Keys(w.nodes)) }

// KillNode stops a node and all its programs. Its volumes survive.
func (w *World) KillNode(name string) {
	w.nodes[name].dead, w.nodes[name].diedAt = true, w.now()
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if p.Spec.NodeName == name {
			w.endProgram(p.Name)
		}
	}
}

// FirstDeadNode returns the first dead node, or "".
func (w *World) FirstDeadNode() string {
	for _, name := range w.NodeNames() {
		if w.nodes[name].dead {
			return name
		}
	}
	return ""
}

// ReviveNode restarts a node and removes its taints.
func (w *World) ReviveNode(name string) {
	w.nodes[name].dead = false
	n := Read[corev1.Node](w.API, "", name).DeepCopy()
	n.Spec.Taints = nil
	w.API.Replace(n, true)
}

// SetCordoned cordons or uncordons a node.
func (w *World) SetCordoned(name string, cordoned bool) {
	n := Read[corev1.Node](w.API, "", name).DeepCopy()
	n.Spec.Unschedulable = cordoned
	w.API.Replace(n, true)
}

// SetNodeLabel changes a label of a node.
func (w *World) SetNodeLabel(name, label, value string) {
	n := Read[corev1.Node](w.API, "", name).DeepCopy()
	n.Labels[label] = value
	w.API.Replace(n, false)
}

// NodeOf returns the node of a pod, or "".
func (w *World) NodeOf(name string) string {
	if p := readPod(w, name); p != nil {
		return p.Spec.NodeName
	}
	return ""
}

func (w *World) isNodeAlive(name string) bool {
	n := w.nodes[name]
	return n != nil && !n.dead
}

func isReadyCondition(c corev1.NodeCondition) bool { return c.Type == corev1.NodeReady }

// acceptsPod reports whether a node takes new pods, and this one in particular. Free CPU and memory do not matter.
func acceptsPod(n *corev1.Node, p *corev1.Pod) bool {
	ready := slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return isReadyCondition(c) && c.Status == corev1.ConditionTrue
	})
	if n.Spec.Unschedulable || !ready {
		return false
	}
	if _, refused := schedulinghelpers.FindMatchingUntoleratedTaint(klog.Background(),
		n.Spec.Taints, p.Spec.Tolerations, func(t *corev1.Taint) bool {
			return t.Effect != corev1.TaintEffectPreferNoSchedule
		}, true); refused {
		return false
	}
	wanted, err := nodeaffinity.GetRequiredNodeAffinity(p).Match(n)
	return err == nil && wanted
}

// runNodeController is the node controller. It marks silent nodes and their pods as not ready, and later
// deletes these pods, although no kubelet is there to terminate them.
func (w *World) runNodeController() {
	for name, n := range w.nodes {
		object := Read[corev1.Node](w.API, "", name)
		ready := slices.IndexFunc(object.Status.Conditions, isReadyCondition)
		silent := n.dead && w.since(n.diedAt) >= nodeGrace
		status := corev1.ConditionTrue
		if silent {
			status = corev1.ConditionUnknown
		}
		if ready >= 0 && object.Status.Conditions[ready].Status != status {
			next := object.DeepCopy()
			next.Status.Conditions[ready].Status, next.Status.Conditions[ready].LastTransitionTime = status,
				w.timestamp()
			w.API.Replace(next, false)
		}
		if !silent {
			continue
		}
		for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
			if p.Spec.NodeName != name {
				continue
			}
			w.setReady(p, false)
			if p.DeletionTimestamp == nil && w.since(n.diedAt) >= nodeGrace+evictionDelay {
				w.API.Delete(p, metav1.DeleteOptions{})
			}
		}
	}
}
