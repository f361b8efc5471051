// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/scheme"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Simulations and tests fill the caches by hand. They do not start the informers, and no handler is called.

// Show puts a copy of an object into the cache of its kind, if there is one.
func (s *Informers) Show(o runtime.Object) error {
	indexer := s.indexerOf(o)
	if indexer == nil {
		return nil
	}
	cached, err := observed.StripUnusedFields(o.DeepCopyObject())
	if err == nil {
		err = indexer.Add(cached)
	}
	if _, isNode := o.(*corev1.Node); isNode {
		s.RecountDomains()
	}
	return err
}

// Hide deletes an object from the cache of its kind.
func (s *Informers) Hide(o runtime.Object) error {
	withObject(o, s.consistency.ClearObject)
	if indexer := s.indexerOf(o); indexer != nil {
		return indexer.Delete(o)
	}
	return nil
}

// indexerOf returns the cache that holds objects of a kind, or nil if there is none.
func (s *Informers) indexerOf(o runtime.Object) cache.Indexer {
	x, shared := s.Scope(metav1.NamespaceAll), s.Shared
	if shared == nil {
		shared = informers.NewSharedInformerFactory(nil, 0) // nobody reads it
	}
	var informer cache.SharedIndexInformer
	switch o.(type) {
	case *appsv1.StatefulSet:
		informer = x.Kube.Apps().V1().StatefulSets().Informer()
	case *appsv1.Deployment:
		informer = x.Kube.Apps().V1().Deployments().Informer()
	case *autoscalingv2.HorizontalPodAutoscaler:
		informer = x.Kube.Autoscaling().V2().HorizontalPodAutoscalers().Informer()
	case *networkingv1.NetworkPolicy:
		informer = x.Kube.Networking().V1().NetworkPolicies().Informer()
	case *corev1.Service:
		informer = x.Kube.Core().V1().Services().Informer()
	case *corev1.ConfigMap:
		informer = x.Kube.Core().V1().ConfigMaps().Informer()
	case *corev1.Pod:
		informer = x.Kube.Core().V1().Pods().Informer()
	case *corev1.PersistentVolumeClaim:
		informer = x.Kube.Core().V1().PersistentVolumeClaims().Informer()
	case *policyv1.PodDisruptionBudget:
		informer = x.Budgets.Policy().V1().PodDisruptionBudgets().Informer()
	case *corev1.Node:
		informer = shared.Core().V1().Nodes().Informer()
	case *corev1.PersistentVolume:
		informer = shared.Core().V1().PersistentVolumes().Informer()
	case *storagev1.StorageClass:
		informer = shared.Storage().V1().StorageClasses().Informer()
	default: // one of the operator's own kinds, or a kind without a cache
		kinds, _, err := scheme.Scheme.ObjectKinds(o)
		if err != nil {
			return nil
		}
		resource, _ := meta.UnsafeGuessKindToResource(kinds[0])
		own, err := x.Cells.ForResource(resource)
		if err != nil {
			return nil
		}
		informer = own.Informer()
	}
	return informer.GetIndexer()
}
