// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// eventBatchDelay is how long events of a cluster's objects are collected for one sync.
const eventBatchDelay = 20 * time.Millisecond

// addHandlers registers the handlers that turn events into keys of the queue.
func (c *Controller) addHandlers() error {
	for _, x := range c.sources.scopes {
		c.addHandler(&x.registrations, x.cells.Deepfabric().V1alpha1().CellClusters().Informer(), specChanged, c.enqueueCluster)
		c.addHandler(&x.registrations, x.kube.Apps().V1().StatefulSets().Informer(), specChanged, c.enqueueOwner)
		c.addHandler(&x.registrations, x.kube.Apps().V1().Deployments().Informer(), deploymentChanged, c.enqueueOwner)
		c.addHandler(&x.registrations, x.kube.Autoscaling().V2().HorizontalPodAutoscalers().Informer(), autoscalerChanged, c.enqueueOwner)
		c.addHandler(&x.registrations, x.budgets.Policy().V1().PodDisruptionBudgets().Informer(), specChanged, c.enqueueBudget)
		c.addHandler(&x.registrations, x.kube.Networking().V1().NetworkPolicies().Informer(), specChanged, c.enqueueOwner)
		c.addHandler(&x.registrations, x.kube.Core().V1().Services().Informer(), anyChange, c.enqueueOwner)
		c.addHandler(&x.registrations, x.kube.Core().V1().ConfigMaps().Informer(), anyChange, c.enqueueOwner)
		c.addHandler(&x.registrations, x.kube.Core().V1().Pods().Informer(), anyChange, c.enqueueOwner)
		c.addHandler(&x.registrations, x.kube.Core().V1().PersistentVolumeClaims().Informer(), anyChange, c.enqueueOwner)
	}
	if c.sources.shared != nil {
		c.addHandler(&c.sources.common, c.sources.shared.Core().V1().Nodes().Informer(), nodeChanged, c.enqueueNode)
		c.addHandler(&c.sources.common, c.sources.shared.Core().V1().Nodes().Informer(), labelsChanged, c.enqueueOnDomainChange)
		c.addHandler(&c.sources.common, c.sources.shared.Core().V1().PersistentVolumes().Informer(), anyChange, c.enqueueVolume)
		c.addHandler(&c.sources.common, c.sources.shared.Storage().V1().StorageClasses().Informer(), anyChange, c.enqueueAll)
	}
	return c.handlerErr
}

// addHandler calls enqueue for additions, deletions and updates that matter.
func (c *Controller) addHandler(r *registrations, informer cache.SharedIndexInformer, matters func(old, new metav1.Object) bool, enqueue func(metav1.Object)) {
	registration, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: func(o any) { handleSafely(func() { withObject(o, enqueue) }) },
		UpdateFunc: func(old, new any) {
			handleSafely(func() {
				o, errOld := meta.Accessor(old)
				n, errNew := meta.Accessor(new)
				if errOld == nil && errNew == nil && o.GetResourceVersion() != n.GetResourceVersion() && matters(o, n) {
					enqueue(n)
					if o.GetLabels()[naming.LabelInstance] != n.GetLabels()[naming.LabelInstance] {
						enqueue(o) // also tells the cluster that has lost the object
					}
				}
			})
		},
		DeleteFunc: func(o any) {
			handleSafely(func() {
				withObject(o, c.consistency.ClearObject)
				withObject(o, enqueue)
			})
		},
	})
	if err == nil {
		err = informer.SetWatchErrorHandlerWithContext(c.watchErrorHandler(r.namespace))
	}
	if err != nil {
		c.handlerErr = err
		return
	}
	r.synced = append(r.synced, registration.HasSynced)
}

// handleSafely handles an event and recovers from panics. A panic loses the event, but does not end the
// process.
func handleSafely(handle func()) {
	err := panics.Recover(func() error { handle(); return nil })
	if panicked := (*panics.Panic)(nil); errors.As(err, &panicked) {
		klog.ErrorS(err, "Event handler panicked; the event is lost", "stack", panicked.Stack)
	}
}

// watchErrorHandler reports lists and watches that fail. The informers retry them for ever, with growing
// delays.
func (c *Controller) watchErrorHandler(namespace string) cache.WatchErrorHandlerWithContext {
	return func(ctx context.Context, r *cache.Reflector, err error) {
		if c.options.WatchFailed != nil && !apierrors.IsResourceExpired(err) && !apierrors.IsGone(err) && !errors.Is(err, io.EOF) {
			c.options.WatchFailed(namespace)
		}
		cache.DefaultWatchErrorHandler(ctx, r, err)
	}
}

func withObject(o any, enqueue func(metav1.Object)) {
	if tombstone, ok := o.(cache.DeletedFinalStateUnknown); ok {
		o = tombstone.Obj
	}
	if m, err := meta.Accessor(o); err == nil {
		enqueue(m)
	}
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

func (c *Controller) enqueueCluster(o metav1.Object) {
	c.queue.Add(types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()})
}

func (c *Controller) enqueueOwner(o metav1.Object) {
	if cluster := o.GetLabels()[naming.LabelInstance]; cluster != "" {
		c.queue.AddAfter(types.NamespacedName{Namespace: o.GetNamespace(), Name: cluster}, eventBatchDelay)
	}
}

// enqueueBudget enqueues the cluster that a disruption budget belongs to. A budget of somebody else may
// select pods of any cluster in its namespace, so all of them are enqueued.
func (c *Controller) enqueueBudget(budget metav1.Object) {
	if budget.GetLabels()[naming.LabelManagedBy] == naming.ManagedBy {
		c.enqueueOwner(budget)
		return
	}
	for _, o := range c.sources.scope(budget.GetNamespace()).cells.Deepfabric().V1alpha1().CellClusters().Informer().GetStore().List() {
		withObject(o, func(cluster metav1.Object) {
			if cluster.GetNamespace() == budget.GetNamespace() {
				c.enqueueCluster(cluster)
			}
		})
	}
}

// enqueueNode enqueues the clusters that have pods on a node.
func (c *Controller) enqueueNode(node metav1.Object) {
	for _, x := range c.sources.scopes {
		for _, o := range x.kube.Core().V1().Pods().Informer().GetStore().List() {
			if p, ok := o.(*corev1.Pod); ok && p.Spec.NodeName == node.GetName() {
				c.enqueueOwner(p)
			}
		}
	}
}

// enqueueVolume enqueues the cluster whose claim a volume is bound to.
func (c *Controller) enqueueVolume(o metav1.Object) {
	volume, ok := o.(*corev1.PersistentVolume)
	if !ok || volume.Spec.ClaimRef == nil {
		return
	}
	ref := volume.Spec.ClaimRef
	x := c.sources.scope(ref.Namespace)
	if x == nil {
		return
	}
	if claim := objectOrNil(x.kube.Core().V1().PersistentVolumeClaims().Lister().PersistentVolumeClaims(ref.Namespace).Get(ref.Name)); claim != nil {
		c.enqueueOwner(claim)
	}
}

func (c *Controller) enqueueAll(metav1.Object) {
	for _, x := range c.sources.scopes {
		for _, o := range x.cells.Deepfabric().V1alpha1().CellClusters().Informer().GetStore().List() {
			withObject(o, c.enqueueCluster)
		}
	}
}
