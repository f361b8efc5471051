// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package meta

import (
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// MissingLabels lists the labels that a cluster's objects lack.
type MissingLabels struct {
	Pods    []LabelPatch[*corev1.Pod]
	Claims  []LabelPatch[*corev1.PersistentVolumeClaim]
	Volumes []LabelPatch[*corev1.PersistentVolume]
}

// LabelPatch is an object and the labels to add to it.
type LabelPatch[T metav1.Object] struct {
	Object T
	Labels map[string]*string
}

// IsEmpty reports whether no object lacks a label.
func (l *MissingLabels) IsEmpty() bool { return len(l.Pods)+len(l.Claims)+len(l.Volumes) == 0 }

// DecideLabels compares the IDs on pods, claims and volumes with those from PD. People use these labels in
// selectors and dashboards. On claims, they also tell the operator whose data a volume holds. IDs that PD
// does not know stay as they are.
func DecideLabels(c *observed.Cluster) MissingLabels {
	var out MissingLabels
	if c.Object.Status.ClusterID == "" || !c.IsPDAvailable() {
		return out
	}
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		for _, m := range set.WithPods() {
			want := idLabels(c, m)
			out.Pods = appendMissingLabels(out.Pods, m.Pod, want)
			if m.Claim == nil || m.IsRetired() || m.Claim.Annotations[naming.AnnotationReplacing] != "" {
				continue // the claim keeps the ID of its former member
			}
			out.Claims = appendMissingLabels(out.Claims, m.Claim, want)
			if v := c.Volumes[m.Claim.Spec.VolumeName]; v != nil && v.Spec.ClaimRef != nil &&
				v.Spec.ClaimRef.UID == m.Claim.UID {
				out.Volumes = appendMissingLabels(out.Volumes, v, want)
			}
		}
	}
	for _, p := range c.Proxy.Pods {
		out.Pods = appendMissingLabels(out.Pods, p, idLabels(c, &observed.Member{}))
	}
	return out
}

// idLabels returns the ID labels for a pod, its claim and its volume.
func idLabels(c *observed.Cluster, m *observed.Member) map[string]string {
	want := map[string]string{naming.LabelClusterID: c.Object.Status.ClusterID}
	if m.State == observed.Joined { // before its first start, a PD has no data
		want[naming.LabelMemberID] = strconv.FormatUint(m.PD.ID, 16)
	}
	if m.Store != nil {
		want[naming.LabelStoreID] = strconv.FormatUint(m.Store.ID, 10)
	}
	return want
}

// appendMissingLabels appends an object to the list if it lacks any of the wanted labels.
func appendMissingLabels[T metav1.Object](list []LabelPatch[T], o T, want map[string]string) []LabelPatch[T] {
	if o.GetDeletionTimestamp() != nil {
		return list
	}
	labels := map[string]*string{}
	for k, v := range want {
		if o.GetLabels()[k] != v {
			labels[k] = &v
		}
	}
	if len(labels) == 0 {
		return list
	}
	return append(list, LabelPatch[T]{o, labels})
}

// readySince returns since when the cluster has been ready with its current spec, according to its status;
// zero if it is not.
func readySince(c *observed.Cluster) time.Time {
	ready := apimeta.FindStatusCondition(c.Object.Status.Conditions, v1alpha1.ConditionReady)
	if ready == nil || ready.Status != metav1.ConditionTrue || ready.ObservedGeneration != c.Object.Generation {
		return time.Time{}
	}
	return ready.LastTransitionTime.Time
}

// unreadySince returns since when the cluster has not been ready; zero if it is ready or its status is
// unknown.
func unreadySince(c *observed.Cluster) time.Time {
	ready := apimeta.FindStatusCondition(c.Object.Status.Conditions, v1alpha1.ConditionReady)
	if ready == nil || ready.Status == metav1.ConditionTrue {
		return time.Time{}
	}
	return ready.LastTransitionTime.Time
}
