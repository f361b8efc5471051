// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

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
	if pod.Labels[naming.LabelComponent] != string(naming.Proxy) {
		if runs, err := n.startMember(pod, ip); err != nil || !runs {
			return false, err
		}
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
	claim, err := n.claims.PersistentVolumeClaims(pod.Namespace).Get(naming.DataVolume + "-" + pod.Name)
	if err == nil {
		c.stop(pod.Name, claim.UID)
	}
	n.queue.Add(pod)
}

// startMember starts the PD or the store of a pod, and reports whether it runs. A PD is ready once it runs, as its
// probe does not check whether PD has a leader.
func (n *Nodes) startMember(pod *corev1.Pod, ip string) (bool, error) {
	key, claim := clusterKey(pod), n.claimOf(pod)
	if claim == nil {
		return false, nil
	}
	start, _ := n.startPlans.ConfigMaps(key.Namespace).Get(naming.StartConfigMap(key.Name)) // nil until it exists
	c := n.ensureCluster(key)
	runs, err := c.start(pod, claim, start)
	if err != nil {
		return false, &crashError{err}
	}
	if pd := c.pd.Load(); pd != nil && pd.IsListening(pod.Name) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.endpoints[ip] = endpoint{c, pod.Name}
	}
	return runs, nil
}

// crashError is the reason why a pod's program has exited.
type crashError struct{ cause error }

func (c *crashError) Error() string { return c.cause.Error() }
