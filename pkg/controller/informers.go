// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/client/informers/externalversions"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// clusterIndex is the index of pods and claims by namespace/cluster.
const clusterIndex = "cluster"

// Scope holds the informers of one namespace, or of all.
type Scope struct {
	// Cells covers the operator's own kinds, and Kube the objects that the operator manages.
	Cells externalversions.SharedInformerFactory
	Kube  informers.SharedInformerFactory
	// Budgets also covers the PDBs of others, since Kubernetes does not evict a pod with two PDBs.
	Budgets informers.SharedInformerFactory
	handlers
}

// Informers holds all informers of the operator. No cache keeps managed fields.
type Informers struct {
	// Scopes holds the informers of namespaced objects, by namespace; "" for all.
	Scopes map[string]*Scope
	// Shared covers nodes, volumes and storage classes. It is nil if the operator may not read them.
	Shared informers.SharedInformerFactory

	sharedHandlers handlers
	domains        domainCounter
	consistency    *control.ConsistencyTracker
	watchFailed    func(namespace string)
}

func newInformers(o Options, consistency *control.ConsistencyTracker) (*Informers, error) {
	namespaces := o.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	s := &Informers{Scopes: map[string]*Scope{}, consistency: consistency, watchFailed: o.WatchFailed}
	strip := informers.WithTransform(observed.StripUnusedFields)
	onlyManaged := informers.WithTweakListOptions(func(o *metav1.ListOptions) {
		o.LabelSelector = naming.LabelManagedBy + "=" + naming.ManagedBy
	})
	for _, ns := range namespaces {
		inNamespace := informers.WithNamespace(ns)
		x := &Scope{
			Cells: externalversions.NewSharedInformerFactoryWithOptions(o.Cells, 0,
				externalversions.WithNamespace(ns), externalversions.WithTransform(observed.StripUnusedFields)),
			Kube:     informers.NewSharedInformerFactoryWithOptions(o.Kube, 0, inNamespace, strip, onlyManaged),
			Budgets:  informers.NewSharedInformerFactoryWithOptions(o.Kube, 0, inNamespace, strip),
			handlers: handlers{namespace: ns},
		}
		core, byCluster := x.Kube.Core().V1(), cache.Indexers{clusterIndex: clusterIndexKeys}
		err := errors.Join(
			core.Pods().Informer().AddIndexers(byCluster),
			core.PersistentVolumeClaims().Informer().AddIndexers(byCluster),
		)
		if err != nil {
			return nil, fmt.Errorf("index by cluster: %w", err)
		}
		s.Scopes[ns] = x
	}
	if o.ClusterResources {
		s.Shared = informers.NewSharedInformerFactoryWithOptions(o.Kube, 0, strip)
	}
	return s, nil
}

// Scope returns the informers of a namespace, or nil if the operator does not manage the namespace.
func (s *Informers) Scope(namespace string) *Scope {
	return cmp.Or(s.Scopes[namespace], s.Scopes[metav1.NamespaceAll])
}

// Start starts the informers and returns once the caches of one namespace are filled. Each other namespace is served
// as soon as its own caches are filled, so a missing namespace delays nothing. A standby may call Start long before
// its controllers run.
func (s *Informers) Start(ctx context.Context) error {
	for _, x := range s.Scopes {
		x.Cells.Start(ctx.Done())
		x.Kube.Start(ctx.Done())
		x.Budgets.Start(ctx.Done())
	}
	if s.Shared != nil {
		s.Shared.Start(ctx.Done())
	}
	if !cache.WaitForCacheSync(ctx.Done(), s.Ready) {
		return errors.New("stopped before the caches were filled; earlier messages say what could not be listed")
	}
	return nil
}

// Ready reports whether the caches of at least one namespace are filled.
func (s *Informers) Ready() bool {
	for namespace := range s.Scopes {
		if s.HasSynced(namespace) {
			return true
		}
	}
	return false
}

// HasSynced reports whether the caches of a namespace, and the shared caches, are filled.
func (s *Informers) HasSynced(namespace string) bool {
	return s.sharedHandlers.hasSynced() && s.Scope(namespace).hasSynced()
}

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
