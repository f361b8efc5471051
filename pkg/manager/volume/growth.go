// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// growClaims grows a component's claims, and the template for new ones, to the size in the spec. It reports
// what is still smaller.
func (m *Manager) growClaims(
	ctx context.Context, c *observed.Cluster, set *observed.MemberSet, r *manager.Result,
) error {
	want := c.DesiredVolumeSize(set)
	var errs []error
	growing, refused, unbound := 0, false, ""
	var smaller manager.Result
	for _, member := range set.WithClaims() {
		claim := member.Claim
		if member.ClaimTerminating() || member.IsRetired() {
			continue
		}
		if !IsTooSmall(claim, want) {
			reportGrowth(&smaller, c, set, member, want)
			continue
		}
		if claim.Status.Phase != corev1.ClaimBound {
			unbound = claim.Name
			continue
		}
		why := GrowthObstacle(c, claim)
		var err error
		if why == "" {
			err = m.controls.PVCControl.Resize(ctx, claim, want)
			if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
				why = fmt.Sprintf("volume claim %s cannot grow; "+
					"raise the quota, allow expansion in the StorageClass, or restore the old size: %v",
					claim.Name, err)
				r.Requeue(refusedRetryDelay) // raising a quota triggers no sync
			}
		}
		if why != "" {
			if !refused { // one message is enough
				r.AddProblem(v1alpha1.ReasonInvalidSpec, "spec.%s.requests.storage: %s", set.Component, why)
			}
			refused = true
			continue
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		growing++
	}
	r.Merge(manager.Result{
		Problems: firstOnly(smaller.Problems), Waits: firstOnly(smaller.Waits), RequeueAfter: smaller.RequeueAfter,
	})
	if growing > 0 {
		r.AddWait(v1alpha1.ReasonWaitingForVolume, "growing the %s volumes to %s", set.Component, want.String())
		m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, EventResized,
			"Requested %s for %d %s volume claims", want.String(), growing, set.Component)
	}
	if unbound != "" {
		r.AddWait(v1alpha1.ReasonWaitingForVolume, "growing the %s volumes to %s: volume claim %s has no volume yet",
			set.Component, want.String(), unbound)
	}
	if growing > 0 || len(errs) > 0 || refused || unbound != "" {
		return errors.Join(errs...)
	}
	return m.growClaimTemplate(ctx, c, set, want, r)
}

// firstOnly returns at most one of several causes: one message is enough.
func firstOnly(causes []manager.Cause) []manager.Cause { return causes[:min(1, len(causes))] }

// refusedRetryDelay is the time until a refused growth is retried.
const refusedRetryDelay = time.Minute

// EventResized is the reason of events about growing volumes.
const EventResized = "Resized"

// growClaimTemplate replaces a StatefulSet whose claim template requests less than the spec, since Kubernetes
// does not allow changing the template. The pods keep running. The next sync creates the new StatefulSet,
// which adopts them.
func (m *Manager) growClaimTemplate(
	ctx context.Context, c *observed.Cluster, set *observed.MemberSet, want resource.Quantity, r *manager.Result,
) error {
	if set.StatefulSet == nil || len(set.StatefulSet.Spec.VolumeClaimTemplates) == 0 {
		return nil
	}
	have := set.StatefulSet.Spec.VolumeClaimTemplates[0].Spec.Resources.Requests[corev1.ResourceStorage]
	if have.Cmp(want) >= 0 {
		return nil
	}
	if set.IsRollingOut() {
		// The new StatefulSet would lose what users have set on the template, for example with kubectl
		// rollout restart.
		r.AddWait(v1alpha1.ReasonWaitingForVolume,
			"waiting to replace StatefulSet %s, so that new volumes have %s: not all of its pods run the current spec",
			set.StatefulSet.Name, want.String())
		return nil
	}
	r.AddWait(v1alpha1.ReasonWaitingForVolume, "replacing StatefulSet %s, so that new volumes have %s",
		set.StatefulSet.Name, want.String())
	if set.StatefulSet.DeletionTimestamp != nil {
		return nil // already being deleted
	}
	if err := m.controls.StatefulSetControl.DeleteKeepingPods(ctx, set.StatefulSet); err != nil {
		return err
	}
	m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, EventResized,
		"Replaced StatefulSet %s but not its pods, so that new volumes have %s", set.StatefulSet.Name, want.String())
	return nil
}

// reportGrowth reports a claim whose volume is still smaller than requested, and what its growth waits for or
// why it fails.
func reportGrowth(
	r *manager.Result, c *observed.Cluster, set *observed.MemberSet, m *observed.Member, want resource.Quantity,
) {
	claim := m.Claim
	has := observed.ClaimSize(claim)
	if has.Cmp(want) >= 0 {
		return
	}
	refused := func(why string) {
		r.AddProblem(v1alpha1.ReasonInvalidSpec, "volume claim %s has %s and cannot grow to %s; "+
			"resolve the cause, or restore the old spec.%s.requests.storage: %s",
			claim.Name, has.String(), want.String(), set.Component, why)
	}
	waits := func(what string) {
		r.AddWait(v1alpha1.ReasonWaitingForVolume, "volume claim %s is growing from %s to %s: %s",
			claim.Name, has.String(), want.String(), what)
	}
	disk, fileSystem := observed.ResizeErrors(claim)
	since, grown := observed.ResizePendingSince(claim)
	left := observed.OnlineResizeTimeout - c.Now.Sub(since)
	switch {
	case disk != "":
		refused(disk)
	case !grown && fileSystem != "":
		refused(fileSystem)
	case !grown:
		waits("waiting for the storage driver")
	case m.Pod == nil:
		waits(fmt.Sprintf("the file system grows once pod %s exists", m.Name))
	case !m.Pod.CreationTimestamp.After(since) && left > 0:
		waits("waiting for the file system")
		r.Requeue(left) // no event says that the growth failed
	case !m.Pod.CreationTimestamp.After(since):
		waits(fmt.Sprintf("the file system grows once pod %s restarts", m.Name))
	case observed.IsPodReady(m.Pod) && c.Now.Sub(observed.ReadinessChangedAt(m.Pod)) >= observed.OnlineResizeTimeout:
		refused(cmp.Or(fileSystem, fmt.Sprintf("the file system did not grow when pod %s mounted the larger disk; "+
			"see the events of the pod", m.Name)))
	default:
		waits(fmt.Sprintf("the file system grows as pod %s starts", m.Name))
		r.Requeue(observed.OnlineResizeTimeout)
	}
}

// IsTooSmall reports whether a claim requests less than wanted. Larger claims are left alone, since volumes
// do not shrink.
func IsTooSmall(claim *corev1.PersistentVolumeClaim, want resource.Quantity) bool {
	have := claim.Spec.Resources.Requests[corev1.ResourceStorage]
	return have.Cmp(want) < 0
}

// GrowthObstacle says why a claim cannot grow, as far as that is known without trying; empty if it is worth a
// try.
func GrowthObstacle(c *observed.Cluster, claim *corev1.PersistentVolumeClaim) string {
	class := claim.Spec.StorageClassName
	if class == nil || *class == "" {
		return fmt.Sprintf("volume claim %s cannot grow without a StorageClass; restore the old size", claim.Name)
	}
	if allowed, known := c.ExpandableClasses[*class]; known && !allowed {
		return fmt.Sprintf("StorageClass %s of volume claim %s does not allow expansion; "+
			"set allowVolumeExpansion if its driver supports that, or restore the old size", *class, claim.Name)
	}
	return ""
}
