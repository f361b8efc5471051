// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// DesiredVolumeSize returns the size in the spec of a component's volumes.
func (c *Cluster) DesiredVolumeSize(s *MemberSet) resource.Quantity {
	if s.Component == naming.Store {
		return desired.VolumeSize(&c.Object.Spec.Store.ComponentSpec)
	}
	return desired.VolumeSize(&c.Object.Spec.PD.ComponentSpec)
}

// ClaimSize returns the size of a claim's volume, but no more than the claim requests. It returns the
// requested size while there is no volume.
func ClaimSize(claim *corev1.PersistentVolumeClaim) resource.Quantity {
	asks := claim.Spec.Resources.Requests[corev1.ResourceStorage]
	if has, known := claim.Status.Capacity[corev1.ResourceStorage]; known && has.Cmp(asks) < 0 {
		return has
	}
	return asks
}

// OnlineResizeTimeout is how long a kubelet may take to grow a mounted file system. Most drivers need
// seconds. With the others, the file system grows only when it is mounted again.
const OnlineResizeTimeout = 2 * time.Minute

// ResizePendingSince returns since when a claim's disk has been larger than its file system, or false if it
// is not.
func ResizePendingSince(claim *corev1.PersistentVolumeClaim) (time.Time, bool) {
	c := claimCondition(claim, corev1.PersistentVolumeClaimFileSystemResizePending)
	if c == nil {
		return time.Time{}, false
	}
	return c.LastTransitionTime.Time, true
}

// ResizeErrors returns why a claim's disk and its file system cannot grow. Each is "" if nothing is wrong.
func ResizeErrors(claim *corev1.PersistentVolumeClaim) (disk, fileSystem string) {
	if c := claimCondition(claim, corev1.PersistentVolumeClaimControllerResizeError); c != nil {
		disk = oneLine("ControllerResizeError: " + c.Message)
	}
	if c := claimCondition(claim, corev1.PersistentVolumeClaimNodeResizeError); c != nil {
		fileSystem = oneLine("NodeResizeError: " + c.Message)
	}
	switch status := claim.Status.AllocatedResourceStatuses[corev1.ResourceStorage]; {
	case status == corev1.PersistentVolumeClaimControllerResizeInfeasible && disk == "":
		disk = string(status)
	case status == corev1.PersistentVolumeClaimNodeResizeInfeasible && fileSystem == "":
		fileSystem = string(status)
	}
	return disk, fileSystem
}

func claimCondition(
	claim *corev1.PersistentVolumeClaim, t corev1.PersistentVolumeClaimConditionType,
) *corev1.PersistentVolumeClaimCondition {
	for i := range claim.Status.Conditions {
		if c := &claim.Status.Conditions[i]; c.Type == t && c.Status == corev1.ConditionTrue {
			return c
		}
	}
	return nil
}

// markPodsToRemount marks the pods whose file system is too small and grows only when it is mounted again. If
// a restart has already failed to help one pod, it marks none.
func (c *Cluster) markPodsToRemount() {
	for _, s := range []*MemberSet{&c.PD, &c.Store} {
		want, remountFailed := c.DesiredVolumeSize(s), false
		var small []*Member
		for _, m := range s.WithPods() {
			if m.Claim == nil {
				continue
			}
			size := ClaimSize(m.Claim)
			since, grown := ResizePendingSince(m.Claim)
			if !grown || size.Cmp(want) >= 0 {
				continue
			}
			if c.Now.Sub(since) >= OnlineResizeTimeout {
				small = append(small, m)
			}
			remountFailed = remountFailed || m.Pod.CreationTimestamp.After(since)
		}
		for _, m := range small {
			m.NeedsRemount = !remountFailed
		}
	}
}
