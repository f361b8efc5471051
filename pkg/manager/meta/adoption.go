// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package meta

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Live reads single objects from the API server. The caches only hold objects with the operator's label.
type Live interface {
	// Pod and Claim return nil if the object does not exist.
	Pod(ctx context.Context, namespace, name string) (*corev1.Pod, error)
	Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error)
}

const (
	// searchDelay is how long an object must have been missing before a search. Caches are never that far
	// behind, and StatefulSets recreate missing objects within seconds.
	searchDelay = 30 * time.Second
	// searchInterval is the time between two searches for a cluster's missing objects.
	searchInterval = time.Minute
)

// Orphan is a member whose pod or claim is missing from the caches.
type Orphan struct {
	Set *observed.MemberSet
	// Member has a pod if only its claim is missing.
	*observed.Member
}

// DecideOrphans returns the members whose pod or claim has been missing for a while. If others went missing
// only recently, requeue is the time until the first of them is due.
func DecideOrphans(c *observed.Cluster) (orphans []Orphan, requeue time.Duration) {
	addMissing := func(since time.Time, s Orphan) {
		if left := searchDelay - c.Now.Sub(since); left <= 0 {
			orphans = append(orphans, s)
		} else if requeue == 0 || left < requeue {
			requeue = left
		}
	}
	unready := unreadySince(c)
	if unready.IsZero() {
		unready = c.Now // the status is about to say so
	}
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		if set.StatefulSet == nil || set.StatefulSet.DeletionTimestamp != nil {
			continue
		}
		for _, m := range set.Wanted() {
			switch {
			case m.Pod == nil:
				addMissing(unready, Orphan{set, m})
			case m.Claim == nil && m.Pod.DeletionTimestamp == nil:
				addMissing(m.Pod.CreationTimestamp.Time, Orphan{set, m})
			}
		}
	}
	return orphans, requeue
}

// adoptOrphan searches for a member's missing object. If the object exists, somebody has removed its labels,
// and they are restored. If a claim does not exist, the pod that waits for it is deleted, so that the
// StatefulSet recreates both.
func (m *Manager) adoptOrphan(ctx context.Context, c *observed.Cluster, s Orphan) error {
	ns := c.Object.Namespace
	labels := naming.Labels(c.Object.Name, s.Set.Component)
	if s.Pod == nil {
		pod, err := m.live.Pod(ctx, ns, s.Name)
		if err != nil {
			return fmt.Errorf("find pod %s: %w", s.Name, err)
		}
		if pod == nil || pod.DeletionTimestamp != nil || !isPodOfSet(pod, s.Set) {
			return nil
		}
		return restoreLabels(ctx, m, m.controls.PodControl, c, "pod", pod, labels)
	}
	claimName := naming.Claim(c.Object.Name, s.Set.Component, s.Ordinal)
	claim, err := m.live.Claim(ctx, ns, claimName)
	if err != nil {
		return fmt.Errorf("find volume claim %s: %w", claimName, err)
	}
	if claim != nil {
		return restoreLabels(ctx, m, m.controls.PVCControl, c, "volume claim", claim, labels)
	}
	if s.Pod.Spec.NodeName != "" {
		return nil // the pod has mounted its volume
	}
	if err := m.controls.PodControl.Delete(ctx, s.Pod); err != nil {
		return fmt.Errorf("recreate pod %s, whose volume claim is gone: %w", s.Name, err)
	}
	m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonRepairing,
		"Deleted pod %s, whose volume claim %s is gone; the StatefulSet recreates both", s.Name, claimName)
	return nil
}

// restoreLabels gives an object its labels back.
func restoreLabels[T control.Object](
	ctx context.Context, m *Manager, patcher control.Patcher[T], c *observed.Cluster, kind string, o T,
	want map[string]string,
) error {
	missing := appendMissingLabels(nil, o, want)
	if len(missing) == 0 {
		return nil
	}
	if err := patcher.PatchMetadata(ctx, o, control.Metadata{Labels: missing[0].Labels}); err != nil {
		return err
	}
	m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonRepairing,
		"Restored the labels of %s %s", kind, o.GetName())
	return nil
}

// isPodOfSet reports whether a pod was made from the operator's template and no other StatefulSet owns it.
func isPodOfSet(pod *corev1.Pod, set *observed.MemberSet) bool {
	owner := metav1.GetControllerOf(pod)
	return desired.RestartHash(pod.Annotations) != "" && (owner == nil || owner.UID == set.StatefulSet.UID)
}

// isBeingReplaced reports whether the PD in a pod is being replaced, which deletes its volume.
func isBeingReplaced(c *observed.Cluster, pod string) bool {
	recorded := desired.PDReplacementFrom(c.StartConfigMap)
	return recorded != nil && recorded.Pod == pod
}

// reportTerminatingClaim reports that a pod waits for its old claim to be deleted. This becomes a problem if
// finalizers block the deletion for long.
func reportTerminatingClaim(c *observed.Cluster, r *manager.Result, pod string, claim *corev1.PersistentVolumeClaim) {
	// Kubernetes removes its own finalizer when it notices that the pod is gone.
	others := slices.DeleteFunc(slices.Clone(claim.Finalizers), func(f string) bool {
		return f == "kubernetes.io/pvc-protection"
	})
	left := observed.RecoveryPeriod - c.Now.Sub(claim.DeletionTimestamp.Time)
	if len(others) == 0 || left > 0 {
		r.AddWait(v1alpha1.ReasonWaitingForVolume, "pod %s starts once volume claim %s has been deleted",
			pod, claim.Name)
		r.Requeue(max(left, 0) + time.Second)
		return
	}
	r.AddProblem(v1alpha1.ReasonWaitingForVolume,
		"pod %s starts once volume claim %s has been deleted; find out what should remove its finalizers: %s",
		pod, claim.Name, strings.Join(others, ", "))
}

// reportClaimProblems reports claims that are being deleted or have lost their volumes. The operator does
// nothing about a lost volume: a user can restore it or have the member replaced.
func reportClaimProblems(c *observed.Cluster, r *manager.Result) {
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		for _, m := range set.Wanted() {
			claim := m.Claim
			if m.ClaimTerminating() && m.Pod == nil {
				reportTerminatingClaim(c, r, m.Name, claim)
			}
			if m.Pod != nil && m.ClaimDeletedByUser() && !isBeingReplaced(c, m.Name) {
				r.AddProblem(v1alpha1.ReasonWaitingForVolume,
					"volume claim %s has been deleted, so its data will be lost when pod %s stops; "+
						"the operator does not restart the pod, and replaces the member if possible",
					claim.Name, m.Name)
			}
			if claim == nil || claim.Status.Phase != corev1.ClaimLost ||
				claim.Annotations[naming.AnnotationReplacing] != "" {
				continue
			}
			r.AddProblem(v1alpha1.ReasonWaitingForVolume,
				"volume claim %s has lost its volume %s; restore the volume, or replace the member: "+
					"kubectl annotate pvc %s %s=true",
				claim.Name, claim.Spec.VolumeName, claim.Name, naming.AnnotationReplace)
		}
	}
}

// reportNonMemberPods reports pods that receive the cluster's requests without being part of it.
func reportNonMemberPods(c *observed.Cluster, r *manager.Result) {
	for _, p := range c.NonMemberPods {
		r.AddProblem(v1alpha1.ReasonStrangePod,
			"pod %s is not part of this cluster but has its labels, so Services send it requests; "+
				"delete the pod, or remove its label %s",
			p.Name, naming.LabelInstance)
	}
}
