// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"cmp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Source reads the informers' caches. It returns nil for an object that does not exist.
type Source interface {
	StatefulSet(namespace, name string) *appsv1.StatefulSet
	Deployment(namespace, name string) *appsv1.Deployment
	Autoscaler(namespace, name string) *autoscalingv2.HorizontalPodAutoscaler
	NetworkPolicy(namespace, name string) *networkingv1.NetworkPolicy
	Service(namespace, name string) *corev1.Service
	ConfigMap(namespace, name string) *corev1.ConfigMap
	Budget(namespace, name string) *policyv1.PodDisruptionBudget
	// Budgets returns all disruption budgets in a namespace.
	Budgets(namespace string) []*policyv1.PodDisruptionBudget
	// Pods and Claims return all objects with a cluster's labels, in any order.
	Pods(namespace, cluster string) []*corev1.Pod
	Claims(namespace, cluster string) []*corev1.PersistentVolumeClaim
	Node(name string) *corev1.Node
	Volume(name string) *corev1.PersistentVolume
	// Class returns a storage class, or nil if it does not exist or the operator may not read storage
	// classes.
	Class(name string) *storagev1.StorageClass
	// ClassMissing reports whether a storage class certainly does not exist, and no available volume names it
	// either.
	ClassMissing(name string) bool
	// Domains returns how many distinct values a label has across all nodes, up to MaxDomains. It returns 0
	// if the operator may not read nodes.
	Domains(key string) int
}

// Build reads everything about a cluster once. The object must be a copy with defaults filled in. The state
// may be nil.
func Build(
	source Source, object *v1alpha1.CellCluster, state *pdstate.Snapshot, settings Settings, now time.Time,
) *Cluster {
	ns, name := object.Namespace, object.Name
	c := &Cluster{
		Now:      now,
		Object:   object,
		Settings: settings,
		PD: MemberSet{
			Component: naming.PD, cluster: name, StatefulSet: source.StatefulSet(ns, naming.Workload(name, naming.PD)),
		},
		Store: MemberSet{
			Component: naming.Store, cluster: name,
			StatefulSet: source.StatefulSet(ns, naming.Workload(name, naming.Store)),
		},
		Proxy: Proxies{
			Deployment: source.Deployment(ns, naming.Workload(name, naming.Proxy)),
			Autoscaler: source.Autoscaler(ns, naming.Workload(name, naming.Proxy)),
		},
		Services:       map[string]*corev1.Service{},
		Budgets:        map[string]*policyv1.PodDisruptionBudget{},
		NetworkPolicy:  source.NetworkPolicy(ns, naming.NetworkPolicy(name)),
		StartConfigMap: source.ConfigMap(ns, naming.StartConfigMap(name)),
		Nodes:          map[string]*corev1.Node{},
	}
	for _, component := range naming.Components() {
		for _, s := range []string{naming.Service(name, component), naming.PeerService(name, component)} {
			if service := source.Service(ns, s); service != nil {
				c.Services[s] = service
			}
		}
	}
	c.addPods(source.Pods(ns, name))
	c.addClaims(source.Claims(ns, name))
	c.addVolumes(source)
	c.addNodes(source)
	c.addBudgets(source)
	c.markRelocatedStores()
	c.markPodsToRemount()
	c.markOldSpecs()
	c.DomainCounts = map[string]int{}
	for _, key := range slices.Concat(object.Spec.PD.TopologyKeys, object.Spec.Store.TopologyKeys) {
		c.DomainCounts[key] = source.Domains(key)
	}
	c.addClasses(source)
	c.PD.addMissingClass(source, object.Spec.PD.StorageClassName)
	c.Store.addMissingClass(source, object.Spec.Store.StorageClassName)
	c.SetPDState(state)
	return c
}

// addMissingClass checks the classes of claims that wait for a volume. Before any claim exists, it checks the
// class in the spec. A bound volume no longer needs its class.
func (s *MemberSet) addMissingClass(source Source, classInSpec *string) {
	needed := []*string{classInSpec}
	members := s.WithClaims()
	if len(members) > 0 {
		needed = nil
	}
	for _, m := range members {
		if m.Claim.Spec.VolumeName == "" && m.Claim.Status.Phase != corev1.ClaimBound {
			needed = append(needed, m.Claim.Spec.StorageClassName)
		}
	}
	for _, class := range needed {
		if class != nil && *class != "" && source.ClassMissing(*class) {
			s.MissingClass = max(s.MissingClass, *class)
		}
	}
}

func (c *Cluster) addBudgets(source Source) {
	own := []string{naming.EvictableBudget(c.Object.Name)}
	for _, component := range naming.Components() {
		own = append(own, naming.Workload(c.Object.Name, component))
	}
	for _, name := range own {
		if b := source.Budget(c.Object.Namespace, name); b != nil {
			c.Budgets[name] = b
		}
	}
	if !slices.ContainsFunc(c.allPods(), c.IsOnCordonedNode) {
		return // a namespace may hold thousands of budgets
	}
	for _, b := range source.Budgets(c.Object.Namespace) {
		if !slices.Contains(own, b.Name) {
			c.OtherBudgets = append(c.OtherBudgets, b)
		}
	}
	slices.SortFunc(c.OtherBudgets, func(a, b *policyv1.PodDisruptionBudget) int {
		return strings.Compare(a.Name, b.Name)
	})
}

func (c *Cluster) addPods(pods []*corev1.Pod) {
	for _, p := range pods {
		component := naming.Component(p.Labels[naming.LabelComponent])
		ended := p.Status.Phase == corev1.PodFailed || p.Status.Phase == corev1.PodSucceeded
		ordinal, _ := naming.Ordinal(p.Name)
		switch {
		case !naming.IsMember(c.Object.Name, component, p.Name, controllerName(p)):
			if !ended {
				c.NonMemberPods = append(c.NonMemberPods, p)
			}
		case component == naming.PD:
			c.PD.add(ordinal).Pod = p
		case component == naming.Store:
			c.Store.add(ordinal).Pod = p
		case !ended: // An evicted proxy has been replaced, but its object can remain for a long time.
			c.Proxy.Pods = append(c.Proxy.Pods, p)
		}
	}
	// Sort by name too, so that messages always mention the same pod.
	slices.SortFunc(c.Proxy.Pods, func(a, b *corev1.Pod) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
	})
	slices.SortFunc(c.NonMemberPods, func(a, b *corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
}

// controllerName returns the name of a pod's controller, or "" if the pod has none.
func controllerName(p *corev1.Pod) string {
	if owner := metav1.GetControllerOfNoCopy(p); owner != nil {
		return owner.Name
	}
	return ""
}

func (c *Cluster) addClaims(claims []*corev1.PersistentVolumeClaim) {
	for _, p := range claims {
		ordinal, ok := naming.Ordinal(p.Name)
		if !ok {
			continue
		}
		switch p.Name {
		case naming.Claim(c.Object.Name, naming.PD, ordinal):
			c.PD.add(ordinal).Claim = p
		case naming.Claim(c.Object.Name, naming.Store, ordinal):
			c.Store.add(ordinal).Claim = p
		}
	}
}

func (c *Cluster) addNodes(source Source) {
	add := func(name string) {
		if name == "" || c.Nodes[name] != nil {
			return
		}
		if node := source.Node(name); node != nil {
			c.Nodes[name] = node
		}
	}
	for _, p := range c.allPods() {
		add(p.Spec.NodeName)
	}
	for _, set := range []*MemberSet{&c.PD, &c.Store} {
		for _, m := range set.WithClaims() {
			add(nodeOfLocalVolume(m.Claim, c.Volumes[m.Claim.Spec.VolumeName]))
		}
	}
}

func (c *Cluster) addVolumes(source Source) {
	c.Volumes = map[string]*corev1.PersistentVolume{}
	for _, set := range []*MemberSet{&c.PD, &c.Store} {
		for _, m := range set.WithClaims() {
			if v := source.Volume(m.Claim.Spec.VolumeName); v != nil {
				c.Volumes[v.Name] = v
			}
		}
	}
}

func (c *Cluster) addClasses(source Source) {
	c.ExpandableClasses = map[string]bool{}
	for _, set := range []*MemberSet{&c.PD, &c.Store} {
		for _, m := range set.WithClaims() {
			if m.Claim.Spec.StorageClassName == nil {
				continue
			}
			if class := source.Class(*m.Claim.Spec.StorageClassName); class != nil {
				c.ExpandableClasses[class.Name] = class.AllowVolumeExpansion != nil && *class.AllowVolumeExpansion
			}
		}
	}
}

// markOldSpecs marks the pods that were created from an older template.
func (c *Cluster) markOldSpecs() {
	for _, set := range []*MemberSet{&c.PD, &c.Store} {
		if set.StatefulSet == nil {
			continue
		}
		for _, m := range set.WithPods() {
			m.HasOldSpec = m.NeedsRemount ||
				!desired.IsUpToDate(m.Pod.Annotations, set.StatefulSet.Spec.Template.Annotations)
		}
	}
}
