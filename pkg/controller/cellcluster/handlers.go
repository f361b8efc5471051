// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"errors"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// eventBatchDelay is how long events of a cluster's objects are collected for one sync.
const eventBatchDelay = 20 * time.Millisecond

// addHandlers registers the handlers that turn events into keys of the queue.
func (ctl *Controller) addHandlers() error {
	type typed interface {
		Informer() cache.SharedIndexInformer
	}
	on := func(i typed, matters func(old, new metav1.Object) bool, enqueue func(metav1.Object)) controller.Handler {
		return controller.Handler{Informer: i.Informer(), Matters: matters, Enqueue: enqueue}
	}
	var errs []error
	for _, x := range ctl.Informers.Scopes {
		errs = append(errs, ctl.Informers.AddHandlers(x,
			on(x.Cells.Deepfabric().V1alpha1().CellClusters(), specChanged, ctl.enqueueCluster),
			on(x.Kube.Apps().V1().StatefulSets(), specChanged, ctl.enqueueOwner),
			on(x.Kube.Apps().V1().Deployments(), deploymentChanged, ctl.enqueueOwner),
			on(x.Kube.Autoscaling().V2().HorizontalPodAutoscalers(), autoscalerChanged, ctl.enqueueOwner),
			on(x.Budgets.Policy().V1().PodDisruptionBudgets(), specChanged, ctl.enqueueBudget),
			on(x.Kube.Networking().V1().NetworkPolicies(), specChanged, ctl.enqueueOwner),
			on(x.Kube.Core().V1().Services(), anyChange, ctl.enqueueOwner),
			on(x.Kube.Core().V1().ConfigMaps(), anyChange, ctl.enqueueOwner),
			on(x.Kube.Core().V1().Pods(), anyChange, ctl.enqueueOwner),
			on(x.Kube.Core().V1().PersistentVolumeClaims(), anyChange, ctl.enqueueOwner),
		))
	}
	if shared := ctl.Informers.Shared; shared != nil {
		errs = append(errs, ctl.Informers.AddHandlers(nil,
			on(shared.Core().V1().Nodes(), nodeChanged, ctl.enqueueNode),
			on(shared.Core().V1().Nodes(), labelsChanged, ctl.enqueueOnDomainChange),
			on(shared.Core().V1().PersistentVolumes(), anyChange, ctl.enqueueVolume),
			on(shared.Storage().V1().StorageClasses(), anyChange, ctl.enqueueAll),
		))
	}
	return errors.Join(errs...)
}

func anyChange(metav1.Object, metav1.Object) bool { return true }

// specChanged ignores changes of the status, which the operator writes itself or derives from the pods.
func specChanged(old, new metav1.Object) bool {
	return old.GetUID() != new.GetUID() || old.GetGeneration() != new.GetGeneration() ||
		(old.GetDeletionTimestamp() == nil) != (new.GetDeletionTimestamp() == nil) ||
		!slices.EqualFunc(old.GetOwnerReferences(), new.GetOwnerReferences(), sameOwner) ||
		!maps.Equal(old.GetLabels(), new.GetLabels()) || !maps.Equal(old.GetAnnotations(), new.GetAnnotations())
}

// deploymentChanged also detects refused pods, which only the status shows.
func deploymentChanged(old, new metav1.Object) bool {
	o, okOld := old.(*appsv1.Deployment)
	n, okNew := new.(*appsv1.Deployment)
	return specChanged(old, new) || okOld && okNew && deploymentRefusal(o) != deploymentRefusal(n)
}

// autoscalerChanged also compares the specs, since autoscalers have no generation and their status changes
// all the time.
func autoscalerChanged(old, new metav1.Object) bool {
	o, okOld := old.(*autoscalingv2.HorizontalPodAutoscaler)
	n, okNew := new.(*autoscalingv2.HorizontalPodAutoscaler)
	return specChanged(old, new) || okOld && okNew && !equality.Semantic.DeepEqual(o.Spec, n.Spec)
}

func sameOwner(a, b metav1.OwnerReference) bool {
	return a.UID == b.UID && (a.Controller != nil && *a.Controller) == (b.Controller != nil && *b.Controller)
}

// nodeChanged ignores the heartbeats of nodes.
func nodeChanged(old, new metav1.Object) bool {
	o, okOld := old.(*corev1.Node)
	n, okNew := new.(*corev1.Node)
	return okOld && okNew && (o.Spec.Unschedulable != n.Spec.Unschedulable || !maps.Equal(o.Labels, n.Labels) ||
		!slices.Equal(taintKeys(o), taintKeys(n)) || nodeReadyStatus(o) != nodeReadyStatus(n))
}

func taintKeys(n *corev1.Node) []string {
	var keys []string
	for _, t := range n.Spec.Taints {
		keys = append(keys, t.Key)
	}
	return keys
}

func nodeReadyStatus(n *corev1.Node) corev1.ConditionStatus {
	for _, condition := range n.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition.Status
		}
	}
	return corev1.ConditionUnknown
}

func (ctl *Controller) enqueueCluster(o metav1.Object) {
	ctl.queue.Add(types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()})
}

func (ctl *Controller) enqueueOwner(o metav1.Object) {
	if cluster := o.GetLabels()[naming.LabelInstance]; cluster != "" {
		ctl.queue.AddAfter(types.NamespacedName{Namespace: o.GetNamespace(), Name: cluster}, eventBatchDelay)
	}
}

// enqueueBudget enqueues the cluster that a disruption budget belongs to. A budget of somebody else may
// select pods of any cluster in its namespace, so all of them are enqueued.
func (ctl *Controller) enqueueBudget(budget metav1.Object) {
	if budget.GetLabels()[naming.LabelManagedBy] == naming.ManagedBy {
		ctl.enqueueOwner(budget)
		return
	}
	for _, cluster := range ctl.Informers.Clusters() {
		if cluster.Namespace == budget.GetNamespace() {
			ctl.enqueueCluster(cluster)
		}
	}
}

// enqueueNode enqueues the clusters that have pods on a node.
func (ctl *Controller) enqueueNode(node metav1.Object) {
	for _, x := range ctl.Informers.Scopes {
		for _, o := range x.Kube.Core().V1().Pods().Informer().GetStore().List() {
			if p, ok := o.(*corev1.Pod); ok && p.Spec.NodeName == node.GetName() {
				ctl.enqueueOwner(p)
			}
		}
	}
}

// enqueueVolume enqueues the cluster whose claim a volume is bound to.
func (ctl *Controller) enqueueVolume(o metav1.Object) {
	volume, ok := o.(*corev1.PersistentVolume)
	if !ok || volume.Spec.ClaimRef == nil {
		return
	}
	ref := volume.Spec.ClaimRef
	if claim := ctl.Informers.Claim(ref.Namespace, ref.Name); claim != nil {
		ctl.enqueueOwner(claim)
	}
}

func (ctl *Controller) enqueueAll(metav1.Object) {
	for _, cluster := range ctl.Informers.Clusters() {
		ctl.enqueueCluster(cluster)
	}
}

func labelsChanged(old, new metav1.Object) bool { return !maps.Equal(old.GetLabels(), new.GetLabels()) }

// enqueueOnDomainChange enqueues all clusters when the number of zones or nodes to spread over has changed.
func (ctl *Controller) enqueueOnDomainChange(o metav1.Object) {
	if ctl.Informers.RecountDomains() {
		ctl.enqueueAll(o)
	}
}
