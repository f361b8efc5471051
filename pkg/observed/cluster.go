// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Settings are the operator's own settings that decisions depend on.
type Settings struct {
	// LauncherImage is the image from which new pods install their launcher.
	LauncherImage string
	// OperatorNamespace is the namespace of the operator's own pod, or "" if it runs outside of Kubernetes.
	OperatorNamespace string
	// DrainTaints are the keys of additional taints that count as a cordon.
	DrainTaints []string
}

// Cluster is the state of one cluster at one moment. Do not modify its objects: they belong to the informers'
// caches.
type Cluster struct {
	// Now is the time of the observation.
	Now time.Time
	// Object is a copy of the CellCluster with defaults filled in. All users of the Cluster share it.
	Object *v1alpha1.CellCluster
	Settings

	// PD and Store are the components whose members have volumes.
	PD, Store MemberSet
	// Proxy is the stateless component.
	Proxy Proxies

	// NonMemberPods are pods that have the cluster's labels but are not members, sorted by name. Services and
	// disruption budgets select them too.
	NonMemberPods []*corev1.Pod

	// Services and Budgets hold the cluster's own objects by name.
	Services map[string]*corev1.Service
	Budgets  map[string]*policyv1.PodDisruptionBudget
	// OtherBudgets are the other disruption budgets in the namespace. They only matter for evictions, so they are read
	// only if a pod of the cluster is on a cordoned node.
	OtherBudgets []*policyv1.PodDisruptionBudget
	// NetworkPolicy is nil if absent.
	NetworkPolicy *networkingv1.NetworkPolicy
	// StartConfigMap holds PD's membership. It is nil if absent.
	StartConfigMap *corev1.ConfigMap

	// Nodes holds the nodes of the cluster's pods and volumes by name. It is empty if the operator may not
	// read nodes.
	Nodes map[string]*corev1.Node
	// DomainCounts is the number of distinct values of each topology key across all nodes, up to MaxDomains.
	DomainCounts map[string]int
	// Volumes holds the volumes of the cluster's claims by name. It is empty if the operator may not read
	// volumes.
	Volumes map[string]*corev1.PersistentVolume
	// ExpandableClasses says for each known storage class of the cluster's claims whether its volumes can
	// grow.
	ExpandableClasses map[string]bool

	// UncreatedPods holds the pods that Kubernetes does not create, at most one for each component.
	UncreatedPods map[naming.Component]UncreatedPod

	// PDState is PD's latest answer. It is nil before the first one. SetPDState changes it.
	PDState *pdstate.Snapshot
	// Serving says whether the proxies answer requests. It is nil if that is unknown.
	Serving *Serving

	stores []*Member // see Stores
}

// Proxies is the component without volumes.
type Proxies struct {
	// Deployment is nil if absent.
	Deployment *appsv1.Deployment
	// Autoscaler is nil if absent.
	Autoscaler *autoscalingv2.HorizontalPodAutoscaler
	Pods       []*corev1.Pod
}

// HasWorkload reports whether the StatefulSet or Deployment of a component exists.
func (c *Cluster) HasWorkload(component naming.Component) bool {
	switch component {
	case naming.PD:
		return c.PD.StatefulSet != nil
	case naming.Store:
		return c.Store.StatefulSet != nil
	}
	return c.Proxy.Deployment != nil
}

// ReadyReplicas counts the proxies that are ready and not terminating.
func (p *Proxies) ReadyReplicas() int32 {
	n := int32(0)
	for _, pod := range p.Pods {
		if IsPodReady(pod) {
			n++
		}
	}
	return n
}

// UpdatedReplicas counts the proxies that need no restart to match the live template.
func (p *Proxies) UpdatedReplicas() int32 {
	n := int32(0)
	for _, pod := range p.Pods {
		if p.Deployment != nil && desired.IsUpToDate(pod.Annotations, p.Deployment.Spec.Template.Annotations) {
			n++
		}
	}
	return n
}

// ProxyReplicas returns the desired number of proxies, from the spec or from an external autoscaler.
func (c *Cluster) ProxyReplicas() int32 {
	d, spec := c.Proxy.Deployment, &c.Object.Spec.Proxy
	switch {
	case spec.IsScaledExternally() && d != nil && d.Spec.Replicas != nil:
		return replicasOf(d, *d.Spec.Replicas)
	case spec.Replicas == nil:
		return v1alpha1.DefaultProxyReplicas
	}
	return *spec.Replicas
}

// Serving says whether a cluster answers its clients' requests.
type Serving struct {
	Serves bool
	// Message says which request was not answered.
	Message string
}
