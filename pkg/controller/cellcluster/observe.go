// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"cmp"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// observe builds the observed cluster from a source, after filling in the defaults of the spec.
func (o *Options) observe(
	source observed.Source, object *v1alpha1.CellCluster, state *pdstate.Snapshot, now time.Time,
) *observed.Cluster {
	own := object.DeepCopy()
	v1alpha1.SetDefaults(own)
	for _, class := range []**string{&own.Spec.PD.StorageClassName, &own.Spec.Store.StorageClassName} {
		if *class == nil && o.DefaultStorageClass != "" {
			*class = &o.DefaultStorageClass
		}
	}
	return observed.Build(source, own, state, observed.Settings{
		LauncherImage:     cmp.Or(own.Spec.LauncherImage, o.LauncherImage),
		OperatorNamespace: o.OperatorNamespace,
		DrainTaints:       o.DrainTaints,
	}, now)
}

// ObserveObjects returns a cluster as a controller with these options would observe it if its caches held the given
// objects. It needs no clients. Events among the objects explain why pods are missing. Objects that no cache holds are
// ignored.
func ObserveObjects(
	o Options, object *v1alpha1.CellCluster, objects []runtime.Object, state *pdstate.Snapshot, now time.Time,
) (*observed.Cluster, error) {
	s, err := newSources(nil, nil, nil, o.ClusterResources)
	if err != nil {
		return nil, err
	}
	var events []corev1.Event
	for _, x := range objects {
		if event, ok := x.(*corev1.Event); ok {
			events = append(events, *event)
		} else if err := s.add(x); err != nil {
			return nil, err
		}
	}
	v := o.observe(s, object, state, now)
	v.UncreatedPods = findMissingPods(v)
	refusals := parseRefusals(events)
	for component, x := range v.UncreatedPods {
		if x.Pod != "" {
			x.Message = refusals[x.Pod]
		}
		if x.Since = now; x.Message != "" {
			x.Since = now.Add(-eventsListInterval) // Kubernetes has tried, so the pod is overdue
		}
		v.UncreatedPods[component] = x
	}
	return v, nil
}

// add puts a copy of an object into the cache that holds objects of its kind, if there is one. The informers must not
// have been started.
func (s *sources) add(o runtime.Object) error {
	indexer := s.indexerOf(o)
	if indexer == nil {
		return nil
	}
	cached, err := observed.StripUnusedFields(o.DeepCopyObject())
	if err != nil {
		return err
	}
	return indexer.Add(cached)
}

// indexerOf returns the cache that holds objects of a kind, or nil if there is none.
func (s *sources) indexerOf(o runtime.Object) cache.Indexer {
	x, shared := s.scope(metav1.NamespaceAll), s.shared
	if shared == nil {
		shared = informers.NewSharedInformerFactory(nil, 0) // nobody reads it
	}
	var informer cache.SharedIndexInformer
	switch o.(type) {
	case *v1alpha1.CellCluster:
		informer = x.cells.Deepfabric().V1alpha1().CellClusters().Informer()
	case *appsv1.StatefulSet:
		informer = x.kube.Apps().V1().StatefulSets().Informer()
	case *appsv1.Deployment:
		informer = x.kube.Apps().V1().Deployments().Informer()
	case *autoscalingv2.HorizontalPodAutoscaler:
		informer = x.kube.Autoscaling().V2().HorizontalPodAutoscalers().Informer()
	case *networkingv1.NetworkPolicy:
		informer = x.kube.Networking().V1().NetworkPolicies().Informer()
	case *corev1.Service:
		informer = x.kube.Core().V1().Services().Informer()
	case *corev1.ConfigMap:
		informer = x.kube.Core().V1().ConfigMaps().Informer()
	case *corev1.Pod:
		informer = x.kube.Core().V1().Pods().Informer()
	case *corev1.PersistentVolumeClaim:
		informer = x.kube.Core().V1().PersistentVolumeClaims().Informer()
	case *policyv1.PodDisruptionBudget:
		informer = x.budgets.Policy().V1().PodDisruptionBudgets().Informer()
	case *corev1.Node:
		informer = shared.Core().V1().Nodes().Informer()
	case *corev1.PersistentVolume:
		informer = shared.Core().V1().PersistentVolumes().Informer()
	case *storagev1.StorageClass:
		informer = shared.Storage().V1().StorageClasses().Informer()
	default:
		return nil
	}
	return informer.GetIndexer()
}
