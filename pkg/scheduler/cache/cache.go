// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package cache watches everything that the extender's decisions depend on: nodes, the pods and claims of
// clusters, volumes and CellClusters. Reading from it makes no requests.
package cache

import (
	"context"
	"errors"
	"fmt"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/client/informers/externalversions"
	listers "github.com/deepfabric/elasticell-operator/pkg/client/listers/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Cache is filled by informers.
type Cache struct {
	kube    informers.SharedInformerFactory // nodes and volumes
	managed informers.SharedInformerFactory // pods and claims of clusters
	cells   externalversions.SharedInformerFactory
	synced  []cache.InformerSynced

	nodes    corelisters.NodeLister
	volumes  corelisters.PersistentVolumeLister
	pods     cache.Indexer
	claims   cache.Indexer
	clusters listers.CellClusterLister

	trees treeCache

	mu           sync.Mutex
	changed      chan struct{}
	onPodDeleted func(types.UID)
}

// byCluster names the index of pods and claims by namespace/cluster.
const byCluster = "cluster"

// New returns a Cache. It calls onPodDeleted with the UID of each deleted pod.
func New(kube kubernetes.Interface, cells versioned.Interface, onPodDeleted func(types.UID)) (*Cache, error) {
	managed := labels.SelectorFromSet(labels.Set{naming.LabelManagedBy: naming.ManagedBy}).String()
	c := &Cache{
		kube: informers.NewSharedInformerFactoryWithOptions(kube, 0, informers.WithTransform(dropUnusedFields)),
		managed: informers.NewSharedInformerFactoryWithOptions(kube, 0, informers.WithTransform(dropUnusedFields),
			informers.WithTweakListOptions(func(o *metav1.ListOptions) { o.LabelSelector = managed })),
		cells: externalversions.NewSharedInformerFactoryWithOptions(cells, 0,
			externalversions.WithTransform(dropUnusedFields)),
		changed:      make(chan struct{}),
		onPodDeleted: onPodDeleted,
	}
	pods, claims := c.managed.Core().V1().Pods().Informer(), c.managed.Core().V1().PersistentVolumeClaims().Informer()
	for _, informer := range []cache.SharedIndexInformer{pods, claims} {
		if err := informer.AddIndexers(cache.Indexers{byCluster: clusterKeyOf}); err != nil {
			return nil, fmt.Errorf("index by cluster: %w", err)
		}
	}
	c.pods, c.claims = pods.GetIndexer(), claims.GetIndexer()
	c.nodes, c.volumes = c.kube.Core().V1().Nodes().Lister(), c.kube.Core().V1().PersistentVolumes().Lister()
	c.clusters = c.cells.Deepfabric().V1alpha1().CellClusters().Lister()
	return c, c.addEventHandlers(pods, claims)
}

func (c *Cache) addEventHandlers(pods, claims cache.SharedIndexInformer) error {
	var errs []error
	add := func(informer cache.SharedIndexInformer, handler cache.ResourceEventHandler) {
		registration, err := informer.AddEventHandler(handler)
		if err != nil {
			errs = append(errs, fmt.Errorf("watch: %w", err))
			return
		}
		c.synced = append(c.synced, registration.HasSynced)
	}
	signal := cache.ResourceEventHandlerFuncs{
		AddFunc:    func(any) { c.signalChange() },
		UpdateFunc: func(any, any) { c.signalChange() },
		DeleteFunc: func(any) { c.signalChange() },
	}
	add(claims, signal)
	add(c.cells.Deepfabric().V1alpha1().CellClusters().Informer(), signal)
	add(c.kube.Core().V1().PersistentVolumes().Informer(), signal)
	signal.DeleteFunc = c.podDeleted
	add(pods, signal)
	add(c.kube.Core().V1().Nodes().Informer(), cache.ResourceEventHandlerFuncs{
		AddFunc: func(any) { c.nodesChanged() },
		UpdateFunc: func(old, new any) {
			if o, ok := old.(*corev1.Node); ok && hasSameLabelsAndTaints(o, new) {
				return // a heartbeat
			}
			c.nodesChanged()
		},
		DeleteFunc: func(any) { c.nodesChanged() },
	})
	return errors.Join(errs...)
}

// nodesChanged drops the cached trees before it signals the change, so that waiting requests see the new nodes.
func (c *Cache) nodesChanged() {
	c.trees.clear()
	c.signalChange()
}

func (c *Cache) podDeleted(o any) {
	if tombstone, ok := o.(cache.DeletedFinalStateUnknown); ok {
		o = tombstone.Obj
	}
	if p, ok := o.(*corev1.Pod); ok {
		c.onPodDeleted(p.UID)
	}
	c.signalChange()
}

// Start fills the cache and returns once it is full. The cache stops watching when ctx ends.
func (c *Cache) Start(ctx context.Context) error {
	c.kube.Start(ctx.Done())
	c.managed.Start(ctx.Done())
	c.cells.Start(ctx.Done())
	if !cache.WaitForCacheSync(ctx.Done(), c.synced...) {
		return errors.New("stopped before the caches were filled")
	}
	return nil
}

// Shutdown waits until all watches have ended.
func (c *Cache) Shutdown() {
	c.kube.Shutdown()
	c.managed.Shutdown()
	c.cells.Shutdown()
}

// Changed returns a channel that is closed at the next change of a cluster or node.
func (c *Cache) Changed() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changed
}

func (c *Cache) signalChange() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.changed)
	c.changed = make(chan struct{})
}

// dropUnusedFields drops the fields that no decision needs.
func dropUnusedFields(o any) (any, error) {
	if m, err := meta.Accessor(o); err == nil {
		m.SetManagedFields(nil)
	}
	switch o := o.(type) {
	case *corev1.Node:
		o.Annotations, o.Status, o.Spec = nil, corev1.NodeStatus{}, corev1.NodeSpec{Taints: o.Spec.Taints}
	case *corev1.Pod:
		o.Annotations, o.Spec = nil, corev1.PodSpec{NodeName: o.Spec.NodeName}
		o.Status = corev1.PodStatus{Phase: o.Status.Phase, NominatedNodeName: o.Status.NominatedNodeName}
	case *corev1.PersistentVolume:
		o.Annotations = nil
		o.Spec = corev1.PersistentVolumeSpec{NodeAffinity: o.Spec.NodeAffinity}
	}
	return o, nil
}

// clusterKeyOf returns the key of the cluster that an object belongs to.
func clusterKeyOf(o any) ([]string, error) {
	m, err := meta.Accessor(o)
	if err != nil {
		return nil, err
	}
	if name := m.GetLabels()[naming.LabelInstance]; name != "" {
		return []string{m.GetNamespace() + "/" + name}, nil
	}
	return nil, nil
}
