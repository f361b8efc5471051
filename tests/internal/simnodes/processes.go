// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// process is a started pod.
type process struct {
	uid     types.UID
	ip      string
	cluster types.NamespacedName
	serves  bool // a started PD, or a registered store
}

// startContainer starts a pod's container, unless it runs already, and returns the pod's address.
func (n *Nodes) startContainer(pod *corev1.Pod) string {
	key := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
	n.mu.Lock()
	p, ok := n.running[key]
	n.mu.Unlock()
	if ok && p.uid == pod.UID {
		return p.ip
	}
	n.stopPod(key)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.addresses++
	p = process{uid: pod.UID, ip: podAddress(n.addresses), cluster: clusterKey(pod)}
	n.running[key] = p
	return p.ip
}

func clusterKey(pod *corev1.Pod) types.NamespacedName {
	return types.NamespacedName{Namespace: pod.Namespace, Name: pod.Labels[naming.LabelInstance]}
}

// runProgram starts a pod's program, unless it serves already, and reports whether it is ready.
func (n *Nodes) runProgram(pod *corev1.Pod, ip string) (bool, error) {
	key := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
	n.mu.Lock()
	p := n.running[key]
	n.mu.Unlock()
	if p.serves {
		return true, nil
	}
	serves, err := false, error(nil)
	switch component := naming.Component(pod.Labels[naming.LabelComponent]); component {
	case naming.PD:
		serves, err = n.servePD(pod, ip)
	case naming.Store:
		serves, err = n.serveStore(pod)
	default:
		serves = true
	}
	if err != nil || !serves {
		return false, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	p.serves = true
	n.running[key] = p
	return true, nil
}

// stopPod ends the program in a pod.
func (n *Nodes) stopPod(key types.NamespacedName) {
	n.mu.Lock()
	p, ok := n.running[key]
	delete(n.running, key)
	delete(n.endpoints, p.ip)
	c := n.clusters[p.cluster]
	n.mu.Unlock()
	if !ok || c == nil || !p.serves {
		return
	}
	c.stop(key.Name)
}

// WipeVolume erases the volume of a serving pod and ends its program, which then restarts.
func (n *Nodes) WipeVolume(pod types.NamespacedName) {
	n.mu.Lock()
	p := n.running[pod]
	c := n.clusters[p.cluster]
	p.serves = false
	n.running[pod] = p
	delete(n.endpoints, p.ip)
	n.mu.Unlock()
	c.wipeDisk(pod.Name)
	n.queue.Add(pod)
}

// servePD starts a PD from its plan and the membership. It is ready once it runs, as its probe does not
// check whether PD has a leader.
func (n *Nodes) servePD(pod *corev1.Pod, ip string) (bool, error) {
	start, err := n.startPlans.ConfigMaps(pod.Namespace).Get(naming.StartConfigMap(pod.Labels[naming.LabelInstance]))
	if err != nil {
		return false, nil // the kubelet waits for the ConfigMap
	}
	join, err := startplan.DecodeMembership([]byte(start.Data[startplan.MembershipKey]))
	if err != nil {
		return false, nil // the launcher tries again
	}
	plan, err := PlanOf(pod)
	if err != nil {
		return false, err
	}
	if _, planned := join.Member(pod.Name); !planned {
		return false, nil
	}
	claim := n.claimOf(pod)
	if claim == nil {
		return false, nil
	}
	c := n.ensureCluster(clusterKey(pod), plan, join)
	started, err := c.startPD(pod.Name, claim.UID, maxReplicas(plan))
	if err != nil || !c.pd.IsListening(pod.Name) {
		return false, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.endpoints[ip] = endpoint{c, pod.Name}
	return started, nil
}

// serveStore registers a store with PD once its location is known and PD has a leader.
func (n *Nodes) serveStore(pod *corev1.Pod) (bool, error) {
	zone, rack := pod.Annotations[naming.AnnotationZone], pod.Annotations[naming.AnnotationRack]
	if zone == "" || rack == "" {
		return false, nil
	}
	n.mu.Lock()
	c := n.clusters[clusterKey(pod)]
	n.mu.Unlock()
	if c == nil || c.pd.Leader() == "" {
		return false, nil
	}
	claim := n.claimOf(pod)
	if claim == nil {
		return false, nil
	}
	if err := c.startStore(pod.Name, claim.UID, zone, rack); err != nil {
		return false, &crashError{err}
	}
	return true, nil
}

// crashError is the reason why a pod's program has exited.
type crashError struct{ cause error }

func (c *crashError) Error() string { return c.cause.Error() }

// PlanOf decodes a pod's start plan as its launcher would.
func PlanOf(pod *corev1.Pod) (startplan.Plan, error) {
	for _, e := range pod.Spec.Containers[0].Env {
		if e.Name == startplan.PlanVariable {
			plan, err := startplan.Decode([]byte(strings.NewReplacer("$$$$", "$$", "$$(", "$(").Replace(e.Value)))
			if err != nil {
				return plan, fmt.Errorf("read the plan: %w", err)
			}
			return plan, nil
		}
	}
	return startplan.Plan{}, fmt.Errorf("read the plan: there is no variable %s", startplan.PlanVariable)
}
