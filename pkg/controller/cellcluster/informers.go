// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/client/informers/externalversions"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// clusterIndex is the index of pods and claims by namespace/cluster.
const clusterIndex = "cluster"

// registrations holds the event handlers for the objects of one namespace, or of all.
type registrations struct {
	namespace string // "" for all
	synced    []cache.InformerSynced
}

// hasSynced reports whether the handlers have seen everything that existed at the start.
func (w *registrations) hasSynced() bool {
	return !slices.ContainsFunc(w.synced, func(synced cache.InformerSynced) bool { return !synced() })
}

// scope holds the informers of one namespace, or of all.
type scope struct {
	registrations
	cells externalversions.SharedInformerFactory
	kube  informers.SharedInformerFactory
	// budgets also covers budgets of others, since Kubernetes does not evict a pod with two budgets.
	budgets informers.SharedInformerFactory
}

// sources holds all informers of the operator. Except for disruption budgets, informers of namespaced objects
// see only objects that the operator manages. No cache keeps managed fields.
type sources struct {
	scopes map[string]*scope // by namespace; "" for all
	shared informers.SharedInformerFactory
	// common holds the handlers for shared.
	common registrations
	// domains is counted from the nodes in shared.
	domains domainCounter
}

// newSources creates informers for the given namespaces, or for all if there are none. Without
// clusterResources, nodes, volumes and storage classes are not read.
func newSources(kube kubernetes.Interface, cells versioned.Interface, namespaces []string, clusterResources bool) (*sources, error) {
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	s := &sources{scopes: map[string]*scope{}}
	managed := labels.SelectorFromSet(labels.Set{naming.LabelManagedBy: naming.ManagedBy}).String()
	for _, ns := range namespaces {
		x := &scope{
			registrations: registrations{namespace: ns},
			cells: externalversions.NewSharedInformerFactoryWithOptions(cells, 0,
				externalversions.WithNamespace(ns), externalversions.WithTransform(observed.StripUnusedFields)),
			kube: informers.NewSharedInformerFactoryWithOptions(kube, 0,
				informers.WithNamespace(ns), informers.WithTransform(observed.StripUnusedFields),
				informers.WithTweakListOptions(func(o *metav1.ListOptions) { o.LabelSelector = managed })),
			budgets: informers.NewSharedInformerFactoryWithOptions(kube, 0, informers.WithNamespace(ns), informers.WithTransform(observed.StripUnusedFields)),
		}
		for _, informer := range []cache.SharedIndexInformer{x.kube.Core().V1().Pods().Informer(), x.kube.Core().V1().PersistentVolumeClaims().Informer()} {
			if err := informer.AddIndexers(cache.Indexers{clusterIndex: clusterIndexKeys}); err != nil {
				return nil, fmt.Errorf("index by cluster: %w", err)
			}
		}
		s.scopes[ns] = x
	}
	if clusterResources {
		s.shared = informers.NewSharedInformerFactoryWithOptions(kube, 0, informers.WithTransform(observed.StripUnusedFields))
	}
	return s, nil
}

func (s *sources) scope(namespace string) *scope {
	if x := s.scopes[namespace]; x != nil {
		return x
	}
	return s.scopes[metav1.NamespaceAll]
}

// hasSynced reports whether the caches of a scope, and the shared ones, are filled.
func (s *sources) hasSynced(x *scope) bool { return s.common.hasSynced() && x.hasSynced() }

// clusterIndexKeys returns the key of the cluster that an object belongs to.
func clusterIndexKeys(o any) ([]string, error) {
	m, err := meta.Accessor(o)
	if err != nil {
		return nil, err
	}
	if name := m.GetLabels()[naming.LabelInstance]; name != "" {
		return []string{m.GetNamespace() + "/" + name}, nil
	}
	return nil, nil
}
