// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cache

import (
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// Member is a PD, store or proxy that has a pod or a claim.
type Member struct {
	Ordinal int32
	// Pod is the UID of the member's pod; "" if it has none.
	Pod types.UID
	// Domain is where the member runs, or where its volume will make it run. It may be as wide as a zone.
	Domain topology.Domain
	// Nominated is the domain of the node on which kube-scheduler makes room for the pod. The pod very likely runs
	// there, but need not. It is the zero Domain if there is no such node, or if the volume is elsewhere.
	Nominated topology.Domain
	// Bound reports whether the pod has a node.
	Bound bool
	// BeingReplaced reports whether the operator has given up the member, which then does not count.
	BeingReplaced bool
}

// ErrNoCluster means that the CellCluster of a pod does not exist, or is not cached yet.
var ErrNoCluster = errors.New("there is no CellCluster")

// Cluster returns a CellCluster with defaults filled in, or an error that explains why there is none.
func (c *Cache) Cluster(namespace, name string) (*v1alpha1.CellCluster, error) {
	object, err := c.clusters.CellClusters(namespace).Get(name)
	if err != nil {
		return nil, fmt.Errorf("%w %s/%s, so the rules for its pods are unknown: recreate it, or delete the pods",
			ErrNoCluster, namespace, name)
	}
	if object.DeletionTimestamp != nil {
		return nil, fmt.Errorf("the CellCluster %s/%s is being deleted, and its pods with it", namespace, name)
	}
	object = object.DeepCopy()
	v1alpha1.SetDefaults(object)
	return object, nil
}

// Members returns the members of a component, in any order. Proxies have no ordinals.
func (c *Cache) Members(cluster *v1alpha1.CellCluster, component naming.Component, t *Tree) ([]Member, error) {
	key := cluster.Namespace + "/" + cluster.Name
	pods, err := c.pods.ByIndex(byCluster, key)
	if err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	claims, err := c.claims.ByIndex(byCluster, key)
	if err != nil {
		return nil, fmt.Errorf("list claims: %w", err)
	}
	members := map[int32]*Member{}
	var out []Member
	for _, o := range claims {
		claim, ok := o.(*corev1.PersistentVolumeClaim)
		if !ok || claim.Annotations[naming.AnnotationRetired] != "" ||
			claim.Annotations[naming.AnnotationReplacing] != "" || claim.DeletionTimestamp != nil {
			continue
		}
		if ordinal, ok := naming.Ordinal(claim.Name); ok &&
			claim.Name == naming.Claim(cluster.Name, component, ordinal) {
			members[ordinal] = &Member{Ordinal: ordinal, Domain: c.volumeDomain(claim, t)}
		}
	}
	for _, o := range pods {
		pod, ok := o.(*corev1.Pod)
		if !ok || pod.Labels[naming.LabelComponent] != string(component) || !isMember(cluster.Name, pod) ||
			pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
			continue
		}
		m := &Member{Pod: pod.UID}
		if component != naming.Proxy {
			ordinal, _ := naming.Ordinal(pod.Name)
			if members[ordinal] == nil {
				members[ordinal] = &Member{Ordinal: ordinal}
			}
			m = members[ordinal]
			m.Pod = pod.UID
		}
		if pod.Spec.NodeName != "" {
			m.Bound = true
			if at, known := t.DomainOf(pod.Spec.NodeName); known { // a deleted node holds no members
				m.Domain = at
			}
		} else if at, known := t.DomainOf(pod.Status.NominatedNodeName); known && t.Contains(m.Domain, at) {
			m.Nominated = at
		}
		if component == naming.Proxy {
			out = append(out, *m)
		}
	}
	replaced := podsBeingReplaced(cluster, component)
	for ordinal, m := range members {
		m.BeingReplaced = replaced[naming.Pod(cluster.Name, component, ordinal)]
		out = append(out, *m)
	}
	return out, nil
}

func isMember(cluster string, pod *corev1.Pod) bool {
	controller := ""
	if owner := metav1.GetControllerOfNoCopy(pod); owner != nil {
		controller = owner.Name
	}
	return naming.IsMember(cluster, naming.Component(pod.Labels[naming.LabelComponent]), pod.Name, controller)
}

// podsBeingReplaced returns the names of the pods whose members the operator has given up.
func podsBeingReplaced(cluster *v1alpha1.CellCluster, component naming.Component) map[string]bool {
	failures := cluster.Status.PD.FailureMembers
	if component == naming.Store {
		failures = cluster.Status.Store.FailureStores
	}
	out := map[string]bool{}
	for _, f := range failures {
		out[f.PodName] = true
	}
	return out
}

// HasMember reports whether a pod is a PD or a store of a cluster.
func (c *Cache) HasMember(uid types.UID, cluster types.NamespacedName) bool {
	pods, err := c.pods.ByIndex(byCluster, cluster.String())
	if err != nil {
		return false
	}
	for _, o := range pods {
		if p, ok := o.(*corev1.Pod); ok && p.UID == uid {
			return p.Labels[naming.LabelComponent] != string(naming.Proxy) && isMember(cluster.Name, p)
		}
	}
	return false
}
