// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	appsinformers "k8s.io/client-go/informers/apps/v1"
	autoscalinginformers "k8s.io/client-go/informers/autoscaling/v2"
	coreinformers "k8s.io/client-go/informers/core/v1"
	networkinginformers "k8s.io/client-go/informers/networking/v1"
	policyinformers "k8s.io/client-go/informers/policy/v1"
	storageinformers "k8s.io/client-go/informers/storage/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellinformers "github.com/deepfabric/elasticell-operator/pkg/client/informers/externalversions/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Cache keeps what the operator reads, by the same watches, and the events about clusters.
type Cache struct {
	scopes map[string]*scope // by namespace; "" for all
	// operators holds the Deployment of the operator.
	operators cache.SharedIndexInformer
	// nodes, volumes and classes are nil if they may not be read.
	nodes, volumes, classes cache.SharedIndexInformer

	informers []cache.SharedIndexInformer
	synced    []cache.InformerSynced
	changes   atomic.Int64
	err       error
}

// scope holds the caches of one namespace, or of all.
type scope struct {
	clusters, statefulSets, deployments, autoscalers cache.SharedIndexInformer
	policies, services, configMaps, pods, claims     cache.SharedIndexInformer
	// budgets are also those of others, as Kubernetes evicts no pod with two budgets.
	budgets cache.SharedIndexInformer
	// events are those about clusters, refusals those that say why a pod was not created.
	events, refusals cache.SharedIndexInformer
}

// byCluster is the index of a cluster's objects, by namespace/name. Events have the index byObject, by
// namespace/kind/name.
const (
	byCluster = "cluster"
	byObject  = "object"
)

// indexers returns the indexes of each cache.
func indexers() cache.Indexers {
	return cache.Indexers{
		cache.NamespaceIndex: cache.MetaNamespaceIndexFunc,
		byCluster: func(o any) ([]string, error) {
			m, err := meta.Accessor(o)
			if err != nil {
				return nil, err
			}
			return []string{m.GetNamespace() + "/" + m.GetLabels()[naming.LabelInstance]}, nil
		},
		byObject: func(o any) ([]string, error) {
			if e, ok := o.(*corev1.Event); ok {
				return []string{e.Namespace + "/" + e.InvolvedObject.Kind + "/" + e.InvolvedObject.Name}, nil
			}
			return nil, nil
		},
	}
}

func newCache(o *Options) (*Cache, error) {
	c := &Cache{scopes: map[string]*scope{}}
	namespaces := o.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	managed := labelled(labels.Set{naming.LabelManagedBy: naming.ManagedBy})
	for _, ns := range namespaces {
		c.scopes[ns] = &scope{
			clusters:     c.add(cellinformers.NewFilteredCellClusterInformer(o.Cells, ns, 0, indexers(), nil)),
			statefulSets: c.add(appsinformers.NewFilteredStatefulSetInformer(o.Kube, ns, 0, indexers(), managed)),
			deployments:  c.add(appsinformers.NewFilteredDeploymentInformer(o.Kube, ns, 0, indexers(), managed)),
			autoscalers: c.add(autoscalinginformers.NewFilteredHorizontalPodAutoscalerInformer(o.Kube, ns,
				0, indexers(), managed)),
			policies:   c.add(networkinginformers.NewFilteredNetworkPolicyInformer(o.Kube, ns, 0, indexers(), managed)),
			services:   c.add(coreinformers.NewFilteredServiceInformer(o.Kube, ns, 0, indexers(), managed)),
			configMaps: c.add(coreinformers.NewFilteredConfigMapInformer(o.Kube, ns, 0, indexers(), managed)),
			pods:       c.add(coreinformers.NewFilteredPodInformer(o.Kube, ns, 0, indexers(), managed)),
			claims: c.add(coreinformers.NewFilteredPersistentVolumeClaimInformer(o.Kube, ns, 0,
				indexers(), managed)),
			budgets: c.add(policyinformers.NewFilteredPodDisruptionBudgetInformer(o.Kube, ns, 0, indexers(), nil)),
			events: c.add(coreinformers.NewFilteredEventInformer(o.Kube, ns, 0, indexers(),
				matching(fields.Set{"involvedObject.kind": v1alpha1.Kind}))),
			refusals: c.add(coreinformers.NewFilteredEventInformer(o.Kube, ns, 0, indexers(),
				matching(fields.Set{"involvedObject.kind": "StatefulSet", "reason": "FailedCreate"}))),
		}
	}
	c.operators = c.add(appsinformers.NewFilteredDeploymentInformer(o.Kube, o.OperatorNamespace, 0, indexers(),
		labelled(capture.OperatorLabels)))
	if o.ClusterResources {
		c.nodes = c.add(coreinformers.NewNodeInformer(o.Kube, 0, indexers()))
		c.volumes = c.add(coreinformers.NewPersistentVolumeInformer(o.Kube, 0, indexers()))
		c.classes = c.add(storageinformers.NewStorageClassInformer(o.Kube, 0, indexers()))
	}
	return c, c.err
}

func labelled(set labels.Set) func(*metav1.ListOptions) {
	return func(o *metav1.ListOptions) { o.LabelSelector = set.String() }
}

func matching(set fields.Set) func(*metav1.ListOptions) {
	return func(o *metav1.ListOptions) { o.FieldSelector = set.String() }
}

// add adds a cache, and counts its changes.
func (c *Cache) add(informer cache.SharedIndexInformer) cache.SharedIndexInformer {
	count := func(any) { c.changes.Add(1) }
	registration, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: count, UpdateFunc: func(_, o any) { count(o) }, DeleteFunc: count,
	})
	if err = errors.Join(err, informer.SetTransform(strip)); err != nil {
		c.err = errors.Join(c.err, err)
		return informer
	}
	c.informers, c.synced = append(c.informers, informer), append(c.synced, registration.HasSynced)
	return informer
}

// strip removes what nobody needs. A plan needs the whole spec of pods, and the managed fields of a cluster say when
// its status was written.
func strip(o any) (any, error) {
	switch x := o.(type) {
	case *v1alpha1.CellCluster:
		return o, nil
	case *corev1.Pod:
		x.ManagedFields = nil
		return o, nil
	}
	return observed.StripUnusedFields(o)
}

// run fills the caches and keeps them up to date until ctx ends.
func (c *Cache) run(ctx context.Context) {
	var running sync.WaitGroup
	for _, informer := range c.informers {
		running.Go(func() { informer.RunWithContext(ctx) })
	}
	running.Wait()
}

// hasSynced reports whether the caches hold everything that existed at the start.
func (c *Cache) hasSynced() bool {
	return !slices.ContainsFunc(c.synced, func(synced cache.InformerSynced) bool { return !synced() })
}

// Clusters returns all clusters. They must not be modified.
func (c *Cache) Clusters() []*v1alpha1.CellCluster {
	var out []*v1alpha1.CellCluster
	for _, s := range c.scopes {
		for _, o := range s.clusters.GetStore().List() {
			if cluster, ok := o.(*v1alpha1.CellCluster); ok {
				out = append(out, cluster)
			}
		}
	}
	return out
}

// Capture returns everything that is known of a cluster except PD's answers, or nil if there is no such cluster. Its
// objects share their content with the cache, so they must not be modified.
func (c *Cache) Capture(namespace, name string, now time.Time) *capture.Capture {
	s, key := c.scopes[namespace], namespace+"/"+name
	if s == nil {
		s = c.scopes[metav1.NamespaceAll]
	}
	if s == nil {
		return nil
	}
	found, _, _ := s.clusters.GetStore().GetByKey(key) // a store in memory does not fail
	cluster, ok := found.(*v1alpha1.CellCluster)
	if !ok {
		return nil
	}
	x := &capture.Capture{
		At: now, Cluster: cluster.DeepCopy(), Operator: c.operatorOf(namespace),
		StatefulSets:    pick[appsv1.StatefulSet](s.statefulSets, byCluster, key),
		Deployments:     pick[appsv1.Deployment](s.deployments, byCluster, key),
		Autoscalers:     pick[autoscalingv2.HorizontalPodAutoscaler](s.autoscalers, byCluster, key),
		NetworkPolicies: pick[networkingv1.NetworkPolicy](s.policies, byCluster, key),
		Services:        pick[corev1.Service](s.services, byCluster, key),
		ConfigMaps:      pick[corev1.ConfigMap](s.configMaps, byCluster, key),
		Pods:            pick[corev1.Pod](s.pods, byCluster, key),
		Claims:          pick[corev1.PersistentVolumeClaim](s.claims, byCluster, key),
		Budgets:         pick[policyv1.PodDisruptionBudget](s.budgets, cache.NamespaceIndex, namespace),
		Events: slices.Concat(
			pick[corev1.Event](s.events, byObject, namespace+"/"+v1alpha1.Kind+"/"+name),
			pick[corev1.Event](s.refusals, byObject, namespace+"/StatefulSet/"+naming.Workload(name, naming.PD)),
			pick[corev1.Event](s.refusals, byObject, namespace+"/StatefulSet/"+naming.Workload(name, naming.Store))),
		Nodes:          pick[corev1.Node](c.nodes, cache.NamespaceIndex, ""),
		Volumes:        pick[corev1.PersistentVolume](c.volumes, cache.NamespaceIndex, ""),
		StorageClasses: pick[storagev1.StorageClass](c.classes, cache.NamespaceIndex, ""),
	}
	x.Cluster.APIVersion, x.Cluster.Kind = v1alpha1.SchemeGroupVersion.String(), v1alpha1.Kind
	if c.nodes == nil && x.Options().ClusterResources {
		x.Unread = append(x.Unread, capture.Unread{
			What: "nodes", Why: "the console runs with --cluster-resources=false, unlike the operator",
		})
	}
	x.DropUnrelated()
	return x
}

// pick returns the objects with a value in an index, sorted by name. The cache may be nil.
func pick[T any, P interface {
	*T
	metav1.Object
}](informer cache.SharedIndexInformer, index, value string) []T {
	if informer == nil {
		return nil
	}
	objects, _ := informer.GetIndexer().ByIndex(index, value) // it fails only for an unknown index
	var found []P
	for _, o := range objects {
		if p, ok := o.(P); ok {
			found = append(found, p)
		}
	}
	slices.SortFunc(found, func(a, b P) int { return strings.Compare(a.GetName(), b.GetName()) })
	out := make([]T, 0, len(found))
	for _, p := range found {
		out = append(out, *p)
	}
	return out
}

// operatorOf returns the operator that looks after a namespace, or nil.
func (c *Cache) operatorOf(namespace string) *capture.Operator {
	for _, o := range c.operators.GetStore().List() {
		if d, ok := o.(*appsv1.Deployment); ok {
			if x := capture.OperatorIn(d); x.LooksAfter(namespace) {
				return x
			}
		}
	}
	return nil
}
