// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

var _ observed.Source = (*Informers)(nil)

// objectOrNil turns the answer of a lister into an object or nil. Listers fail only with NotFound.
func objectOrNil[T any](o *T, err error) *T {
	if err != nil {
		return nil
	}
	return o
}

// Cluster returns the CellCluster of a key, or nil.
func (s *Informers) Cluster(key types.NamespacedName) *v1alpha1.CellCluster {
	lister := s.Scope(key.Namespace).Cells.Deepfabric().V1alpha1().CellClusters().Lister()
	return objectOrNil(lister.CellClusters(key.Namespace).Get(key.Name))
}

// StatefulSet implements observed.Source.
func (s *Informers) StatefulSet(namespace, name string) *appsv1.StatefulSet {
	return objectOrNil(s.Scope(namespace).Kube.Apps().V1().StatefulSets().Lister().StatefulSets(namespace).Get(name))
}

// Deployment implements observed.Source.
func (s *Informers) Deployment(namespace, name string) *appsv1.Deployment {
	return objectOrNil(s.Scope(namespace).Kube.Apps().V1().Deployments().Lister().Deployments(namespace).Get(name))
}

// Autoscaler implements observed.Source.
func (s *Informers) Autoscaler(namespace, name string) *autoscalingv2.HorizontalPodAutoscaler {
	lister := s.Scope(namespace).Kube.Autoscaling().V2().HorizontalPodAutoscalers().Lister()
	return objectOrNil(lister.HorizontalPodAutoscalers(namespace).Get(name))
}

// NetworkPolicy implements observed.Source.
func (s *Informers) NetworkPolicy(namespace, name string) *networkingv1.NetworkPolicy {
	lister := s.Scope(namespace).Kube.Networking().V1().NetworkPolicies().Lister()
	return objectOrNil(lister.NetworkPolicies(namespace).Get(name))
}

// Service implements observed.Source.
func (s *Informers) Service(namespace, name string) *corev1.Service {
	return objectOrNil(s.Scope(namespace).Kube.Core().V1().Services().Lister().Services(namespace).Get(name))
}

// ConfigMap implements observed.Source.
func (s *Informers) ConfigMap(namespace, name string) *corev1.ConfigMap {
	return objectOrNil(s.Scope(namespace).Kube.Core().V1().ConfigMaps().Lister().ConfigMaps(namespace).Get(name))
}

// Budget implements observed.Source.
func (s *Informers) Budget(namespace, name string) *policyv1.PodDisruptionBudget {
	lister := s.Scope(namespace).Budgets.Policy().V1().PodDisruptionBudgets().Lister()
	return objectOrNil(lister.PodDisruptionBudgets(namespace).Get(name))
}

// Budgets implements observed.Source.
func (s *Informers) Budgets(namespace string) []*policyv1.PodDisruptionBudget {
	lister := s.Scope(namespace).Budgets.Policy().V1().PodDisruptionBudgets().Lister()
	budgets, err := lister.PodDisruptionBudgets(namespace).List(labels.Everything())
	if err != nil {
		return nil // caches do not fail
	}
	return budgets
}

// Pods implements observed.Source.
func (s *Informers) Pods(namespace, cluster string) []*corev1.Pod {
	return listByCluster[*corev1.Pod](s.Scope(namespace).Kube.Core().V1().Pods().Informer(), namespace, cluster)
}

// Pod returns a pod, or nil.
func (s *Informers) Pod(namespace, name string) *corev1.Pod {
	return objectOrNil(s.Scope(namespace).Kube.Core().V1().Pods().Lister().Pods(namespace).Get(name))
}

// Claim returns a PVC of any namespace, or nil.
func (s *Informers) Claim(namespace, name string) *corev1.PersistentVolumeClaim {
	x := s.Scope(namespace)
	if x == nil {
		return nil
	}
	return objectOrNil(x.Kube.Core().V1().PersistentVolumeClaims().Lister().PersistentVolumeClaims(namespace).Get(name))
}

// Claims implements observed.Source.
func (s *Informers) Claims(namespace, cluster string) []*corev1.PersistentVolumeClaim {
	return listByCluster[*corev1.PersistentVolumeClaim](s.Scope(
		namespace).Kube.Core().V1().PersistentVolumeClaims().Informer(), namespace, cluster)
}

func listByCluster[T any](informer cache.SharedIndexInformer, namespace, cluster string) []T {
	objects, err := informer.GetIndexer().ByIndex(clusterIndex, namespace+"/"+cluster)
	if err != nil {
		return nil // only if the index is missing, which newInformers rules out
	}
	out := make([]T, 0, len(objects))
	for _, o := range objects {
		if t, ok := o.(T); ok {
			out = append(out, t)
		}
	}
	return out
}

// Node implements observed.Source.
func (s *Informers) Node(name string) *corev1.Node {
	if s.Shared == nil {
		return nil
	}
	return objectOrNil(s.Shared.Core().V1().Nodes().Lister().Get(name))
}

// Volume implements observed.Source.
func (s *Informers) Volume(name string) *corev1.PersistentVolume {
	if s.Shared == nil || name == "" {
		return nil
	}
	return objectOrNil(s.Shared.Core().V1().PersistentVolumes().Lister().Get(name))
}

// Class implements observed.Source.
func (s *Informers) Class(name string) *storagev1.StorageClass {
	if s.Shared == nil {
		return nil
	}
	return objectOrNil(s.Shared.Storage().V1().StorageClasses().Lister().Get(name))
}

// ClassMissing implements observed.Source.
func (s *Informers) ClassMissing(name string) bool {
	if s.Shared == nil {
		return false
	}
	_, err := s.Shared.Storage().V1().StorageClasses().Lister().Get(name)
	if !apierrors.IsNotFound(err) {
		return false
	}
	// Volumes that were created by hand need no StorageClass object, only a matching class name.
	volumes, err := s.Shared.Core().V1().PersistentVolumes().Lister().List(labels.Everything())
	return err == nil && !slices.ContainsFunc(volumes, func(v *corev1.PersistentVolume) bool {
		return v.Spec.StorageClassName == name && s.isBindable(v)
	})
}

// isBindable reports whether a volume may still be bound to a claim. This includes a volume that Kubernetes
// is about to bind.
func (s *Informers) isBindable(v *corev1.PersistentVolume) bool {
	if v.Status.Phase == corev1.VolumeReleased || v.Status.Phase == corev1.VolumeFailed {
		return false
	}
	ref := v.Spec.ClaimRef
	if ref == nil || ref.UID == "" {
		return true
	}
	claim := s.Claim(ref.Namespace, ref.Name)
	return claim != nil && claim.UID == ref.UID && claim.Spec.VolumeName == ""
}

// CacheLookup returns a function that finds the written objects of a cluster in the caches.
func (s *Informers) CacheLookup(key types.NamespacedName) control.Lookup {
	return func(ref control.Ref) metav1.Object {
		switch ref.Kind {
		case v1alpha1.Kind:
			return interfaceOrNil(s.Cluster(key))
		case "StatefulSet":
			return interfaceOrNil(s.StatefulSet(key.Namespace, ref.Name))
		case "Deployment":
			return interfaceOrNil(s.Deployment(key.Namespace, ref.Name))
		case "HorizontalPodAutoscaler":
			return interfaceOrNil(s.Autoscaler(key.Namespace, ref.Name))
		case "NetworkPolicy":
			return interfaceOrNil(s.NetworkPolicy(key.Namespace, ref.Name))
		case "Service":
			return interfaceOrNil(s.Service(key.Namespace, ref.Name))
		case "ConfigMap":
			return interfaceOrNil(s.ConfigMap(key.Namespace, ref.Name))
		case "PodDisruptionBudget":
			return interfaceOrNil(s.Budget(key.Namespace, ref.Name))
		case "Pod":
			return interfaceOrNil(s.Pod(key.Namespace, ref.Name))
		case "PersistentVolumeClaim":
			return interfaceOrNil(s.Claim(key.Namespace, ref.Name))
		}
		return nil
	}
}

// interfaceOrNil keeps a nil pointer from becoming a non-nil interface.
func interfaceOrNil[T any, P interface {
	*T
	metav1.Object
}](o P) metav1.Object {
	if o == nil {
		return nil
	}
	return o
}

// Clusters returns all CellClusters in the caches. They must not be modified.
func (s *Informers) Clusters() []*v1alpha1.CellCluster {
	var out []*v1alpha1.CellCluster
	for _, x := range s.Scopes {
		for _, o := range x.Cells.Deepfabric().V1alpha1().CellClusters().Informer().GetStore().List() {
			if cluster, ok := o.(*v1alpha1.CellCluster); ok {
				out = append(out, cluster)
			}
		}
	}
	return out
}
