// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// adoptPods returns the pods of an owner, after adopting those that match its selector and name but have no owner.
func (w *World) adoptPods(selector *metav1.LabelSelector, owner metav1.OwnerReference) []*corev1.Pod {
	matches := labels.SelectorFromSet(selector.MatchLabels)
	var out []*corev1.Pod
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if !matches.Matches(labels.Set(p.Labels)) {
			continue
		}
		controller := metav1.GetControllerOfNoCopy(p)
		if controller == nil && p.DeletionTimestamp == nil && strings.HasPrefix(p.Name, owner.Name+"-") {
			p = p.DeepCopy()
			p.OwnerReferences = append(p.OwnerReferences, owner)
			w.API.Replace(p, false)
			controller = &owner
		}
		if controller != nil && controller.UID == owner.UID {
			out = append(out, p)
		}
	}
	return out
}

// runStatefulSets is the StatefulSet controller, for sets with parallel pod management
// and the update strategy OnDelete.
func (w *World) runStatefulSets() {
	for _, s := range ReadAll[appsv1.StatefulSet](w.API, w.namespace) {
		if s.DeletionTimestamp != nil {
			continue
		}
		owner := *metav1.NewControllerRef(s, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))
		have := map[string]bool{}
		ready := int32(0)
		for _, p := range w.adoptPods(s.Spec.Selector, owner) {
			have[p.Name] = true
			if observed.IsPodReady(p) {
				ready++
			}
			ordinal, _ := naming.Ordinal(p.Name)
			switch {
			case p.DeletionTimestamp != nil:
			case ordinal >= *s.Spec.Replicas, p.Status.Phase == corev1.PodFailed:
				w.API.Delete(p, metav1.DeleteOptions{})
			}
		}
		for i := range *s.Spec.Replicas {
			if name := fmt.Sprintf("%s-%d", s.Name, i); !have[name] && readPod(w, name) == nil {
				w.createMember(s, name, owner)
			}
		}
		status := s.Status
		status.ObservedGeneration, status.Replicas, status.ReadyReplicas = s.Generation, int32(len(have)), ready
		if !equality.Semantic.DeepEqual(status, s.Status) {
			next := s.DeepCopy()
			next.Status = status
			w.API.Replace(next, false)
		}
	}
}

// createMember creates a pod and its claim. It creates no pod while the old claim is being deleted.
func (w *World) createMember(s *appsv1.StatefulSet, name string, owner metav1.OwnerReference) {
	p := w.newPod(name, &s.Spec.Template, owner)
	for _, t := range s.Spec.VolumeClaimTemplates {
		claim := fmt.Sprintf("%s-%s", t.Name, name)
		p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: t.Name, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}})
		live := Read[corev1.PersistentVolumeClaim](w.API, w.namespace, claim)
		if live != nil && live.DeletionTimestamp != nil {
			return
		}
		if live != nil {
			continue
		}
		c := t.DeepCopy()
		c.Namespace, c.Name, c.Finalizers = w.namespace, claim, []string{protectionFinalizer}
		if c.Spec.StorageClassName == nil {
			class := w.defaultClass
			c.Spec.StorageClassName = &class
		}
		c.Status.Phase = corev1.ClaimPending
		w.API.Create(c)
	}
	if !w.refusesPods() {
		w.API.Create(p)
	} else if Read[corev1.Event](w.API, w.namespace, name) == nil {
		w.API.Create(&corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: w.namespace, Name: name}, Reason: "FailedCreate",
			LastTimestamp: w.timestamp(),
			Message:       fmt.Sprintf("create Pod %s in StatefulSet %s failed error: %s", name, s.Name, quotaExceeded),
		})
	}
}

// RefusePods makes the API server reject new pods for a while, as with an exhausted quota.
func (w *World) RefusePods(d time.Duration) { w.refusePodsUntil = w.now().Add(d) }

func (w *World) refusesPods() bool { return w.now().Before(w.refusePodsUntil) }

// quotaExceeded is the error for rejected pods.
const quotaExceeded = "exceeded quota: small, requested: pods=1, used: pods=8, limited: pods=8"

func (w *World) newPod(name string, t *corev1.PodTemplateSpec, owner metav1.OwnerReference) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: w.namespace, Name: name, Labels: maps.Clone(t.Labels), Annotations: maps.Clone(t.Annotations),
			OwnerReferences: []metav1.OwnerReference{owner},
		},
		Spec:   *t.Spec.DeepCopy(),
		Status: corev1.PodStatus{Phase: corev1.PodPending},
	}
}

// runDeployments is the Deployment controller, without ReplicaSets. It creates the new pods first, and
// deletes an old pod for each new one that becomes ready.
func (w *World) runDeployments() {
	for _, d := range ReadAll[appsv1.Deployment](w.API, w.namespace) {
		if d.DeletionTimestamp != nil {
			continue
		}
		owner := *metav1.NewControllerRef(d, appsv1.SchemeGroupVersion.WithKind("Deployment"))
		hash := desired.RestartHash(d.Spec.Template.Annotations)
		want := int32(1)
		if d.Spec.Replicas != nil {
			want = *d.Spec.Replicas
		}
		var fresh, old []*corev1.Pod
		ready := int32(0)
		for _, p := range w.adoptPods(d.Spec.Selector, owner) {
			if p.DeletionTimestamp != nil {
				continue
			}
			if observed.IsPodReady(p) {
				ready++
			}
			if desired.IsUpToDate(p.Annotations, d.Spec.Template.Annotations) {
				fresh = append(fresh, p)
			} else {
				old = append(old, p)
			}
		}
		var conditions []appsv1.DeploymentCondition
		if int32(len(fresh)) < want && w.refusesPods() {
			conditions = []appsv1.DeploymentCondition{{
				Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Reason: "FailedCreate",
				Message: quotaExceeded,
			}}
		}
		for i := int32(0); int32(len(fresh)) < want && conditions == nil && i < 2*want+2; i++ {
			if name := fmt.Sprintf("%s-%s-%d", d.Name, hash[:6], i); readPod(w, name) == nil {
				p := w.newPod(name, &d.Spec.Template, owner)
				w.API.Create(p)
				fresh = append(fresh, p)
			}
		}
		slices.SortStableFunc(old, func(a, b *corev1.Pod) int {
			return boolInt(observed.IsPodReady(a)) - boolInt(observed.IsPodReady(b))
		})
		for _, p := range append(old, fresh[min(want, int32(len(fresh))):]...) {
			if observed.IsPodReady(p) {
				if ready <= want {
					continue
				}
				ready--
			}
			w.API.Delete(p, metav1.DeleteOptions{})
		}
		status := d.Status
		status.ObservedGeneration, status.Replicas, status.ReadyReplicas = d.Generation,
			int32(len(fresh)+len(old)), ready
		status.UpdatedReplicas, status.AvailableReplicas, status.Conditions = int32(len(fresh)), ready, conditions
		if !equality.Semantic.DeepEqual(status, d.Status) {
			next := d.DeepCopy()
			next.Status = status
			w.API.Replace(next, false)
		}
	}
}

func boolInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// runAutoscalers is the autoscaler at constant load: it only enforces the limits.
func (w *World) runAutoscalers() {
	for _, h := range ReadAll[autoscalingv2.HorizontalPodAutoscaler](w.API, w.namespace) {
		d := Read[appsv1.Deployment](w.API, w.namespace, h.Spec.ScaleTargetRef.Name)
		if d == nil || d.DeletionTimestamp != nil || h.DeletionTimestamp != nil {
			continue
		}
		have, least := int32(1), int32(1)
		if d.Spec.Replicas != nil {
			have = *d.Spec.Replicas
		}
		if h.Spec.MinReplicas != nil {
			least = *h.Spec.MinReplicas
		}
		want := min(max(have, least), h.Spec.MaxReplicas)
		if have == 0 || want == have && d.Spec.Replicas != nil {
			continue // an autoscaler never scales up from zero
		}
		next := d.DeepCopy()
		next.Spec.Replicas = &want
		_, err := w.API.OtherKube.AppsV1().Deployments(w.namespace).Update(bg, next, metav1.UpdateOptions{
			FieldManager: "autoscaler",
		})
		if err != nil {
			w.ReportViolation("the autoscaler cannot scale: %v", err)
		}
	}
}

// collectGarbage deletes objects whose owners are all gone, and completes orphaning deletions.
func (w *World) collectGarbage() {
	uids := map[string]bool{}
	maps.Copy(uids, w.foreignOwners)
	for _, o := range w.allObjects() {
		uids[string(o.GetUID())] = true
	}
	for _, s := range ReadAll[appsv1.StatefulSet](w.API, w.namespace) {
		if s.DeletionTimestamp != nil && slices.Contains(s.Finalizers, metav1.FinalizerOrphanDependents) {
			for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
				if c := metav1.GetControllerOfNoCopy(p); c != nil && c.UID == s.UID {
					p = p.DeepCopy()
					p.OwnerReferences = nil
					w.API.Replace(p, false)
				}
			}
			w.API.ForceDelete(s)
			delete(uids, string(s.UID))
		}
	}
	for _, o := range w.allObjects() {
		refs := o.GetOwnerReferences()
		if len(refs) == 0 || o.GetDeletionTimestamp() != nil ||
			slices.ContainsFunc(refs, func(r metav1.OwnerReference) bool { return uids[string(r.UID)] }) {
			continue
		}
		w.API.Delete(o.(runtime.Object), metav1.DeleteOptions{})
	}
}
