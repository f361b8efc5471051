// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// protectionFinalizer keeps a deleted claim while a pod uses it.
const protectionFinalizer = "kubernetes.io/pvc-protection"

// claimOf returns the claim of a pod, or nil.
func (w *World) claimOf(p *corev1.Pod) *corev1.PersistentVolumeClaim {
	name := claimName(p)
	if name == "" {
		return nil
	}
	return Read[corev1.PersistentVolumeClaim](w.API, w.namespace, name)
}

func claimName(p *corev1.Pod) string {
	for _, v := range p.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			return v.PersistentVolumeClaim.ClaimName
		}
	}
	return ""
}

// bindClaim provisions a volume on a node for a claim.
func (w *World) bindClaim(c *corev1.PersistentVolumeClaim, nodeName string) {
	if c.Spec.VolumeName != "" {
		return
	}
	v := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "pv-" + string(c.UID)},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: maps.Clone(c.Spec.Resources.Requests), AccessModes: c.Spec.AccessModes,
			StorageClassName:              ptr.Deref(c.Spec.StorageClassName, ""),
			PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			ClaimRef: &corev1.ObjectReference{
				Kind: "PersistentVolumeClaim", Namespace: c.Namespace, Name: c.Name, UID: c.UID,
			},
			NodeAffinity: &corev1.VolumeNodeAffinity{
				Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
					MatchExpressions: []corev1.NodeSelectorRequirement{{
						Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{nodeName},
					}}}}},
			},
		},
		Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeBound},
	}
	w.API.Create(v)
	next := c.DeepCopy()
	next.Spec.VolumeName = v.Name
	next.Status = corev1.PersistentVolumeClaimStatus{
		Phase: corev1.ClaimBound, Capacity: maps.Clone(c.Spec.Resources.Requests), AccessModes: c.Spec.AccessModes,
	}
	w.API.Replace(next, false)
	w.disks[c.UID] = &disk{}
}

// canMount reports whether a claim's volume can be used on a node. Any node will do if there is no volume yet.
func (w *World) canMount(c *corev1.PersistentVolumeClaim, n *corev1.Node) bool {
	v := Read[corev1.PersistentVolume](w.API, "", c.Spec.VolumeName)
	if v == nil || v.Spec.NodeAffinity == nil || v.Spec.NodeAffinity.Required == nil {
		return true
	}
	nodes, err := nodeaffinity.NewNodeSelector(v.Spec.NodeAffinity.Required)
	return err == nil && nodes.Match(n)
}

// runVolumes removes deleted claims that are no longer in use, grows volumes, and deletes or releases
// the volumes of removed claims.
func (w *World) runVolumes() {
	used := map[string]bool{}
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		used[claimName(p)] = true
	}
	for _, c := range ReadAll[corev1.PersistentVolumeClaim](w.API, w.namespace) {
		switch {
		case c.DeletionTimestamp != nil && !used[c.Name]:
			left := slices.DeleteFunc(slices.Clone(c.Finalizers), func(f string) bool {
				return f == protectionFinalizer
			})
			if len(left) == 0 {
				w.API.ForceDelete(c)
				continue
			}
			next := c.DeepCopy()
			next.Finalizers = left
			w.API.Replace(next, false)
		case c.Status.Phase == corev1.ClaimBound &&
			c.Status.Capacity.Storage().Cmp(*c.Spec.Resources.Requests.Storage()) < 0:
			w.growVolume(c, !w.GrowthNeedsRemount)
		}
	}
	for _, v := range ReadAll[corev1.PersistentVolume](w.API, "") {
		if v.Spec.ClaimRef == nil {
			continue
		}
		c := Read[corev1.PersistentVolumeClaim](w.API, w.namespace, v.Spec.ClaimRef.Name)
		if c != nil && c.UID == v.Spec.ClaimRef.UID {
			continue
		}
		if v.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete {
			w.API.ForceDelete(v)
			continue
		}
		next := v.DeepCopy()
		next.Status.Phase = corev1.VolumeReleased
		w.API.Replace(next, false)
	}
}

// growVolume grows the volume of a claim. Unless fileSystem is set, the file system keeps
// its size until the next mount.
func (w *World) growVolume(c *corev1.PersistentVolumeClaim, fileSystem bool) {
	next := c.DeepCopy()
	switch {
	case fileSystem:
		next.Status.Capacity, next.Status.Conditions = maps.Clone(c.Spec.Resources.Requests), nil
		if d := w.disks[c.UID]; d != nil && d.store != 0 {
			w.PD.SetCapacity(d.store, uint64(next.Status.Capacity.Storage().Value()))
		}
	case len(c.Status.Conditions) == 0:
		next.Status.Conditions = []corev1.PersistentVolumeClaimCondition{{
			Type: corev1.PersistentVolumeClaimFileSystemResizePending, Status: corev1.ConditionTrue,
			LastTransitionTime: w.timestamp()}}
	}
	w.API.Replace(next, false)
}

// mountVolume mounts the volume of a pod, which completes a pending resize of the file system.
func (w *World) mountVolume(p *corev1.Pod) {
	if c := w.claimOf(p); c != nil && len(c.Status.Conditions) > 0 {
		w.growVolume(c, true)
	}
}

// CorruptStore corrupts the data of a store, so that it cannot start any more, and ends its program.
func (w *World) CorruptStore(ordinal int32) {
	c := Read[corev1.PersistentVolumeClaim](w.API, w.namespace, naming.Claim(w.cluster, naming.Store, ordinal))
	w.endProgram(naming.Pod(w.cluster, naming.Store, ordinal))
	w.disks[c.UID].corrupted = true
}

// WipeVolume erases the volume of a member and ends its program, which then restarts.
func (w *World) WipeVolume(component naming.Component, ordinal int32) {
	c := Read[corev1.PersistentVolumeClaim](w.API, w.namespace, naming.Claim(w.cluster, component, ordinal))
	if c == nil {
		return
	}
	w.endProgram(naming.Pod(w.cluster, component, ordinal))
	w.Wipe(c.UID)
}
