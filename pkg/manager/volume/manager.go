// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package volume manages the volume claims of PDs and stores, and the volumes behind them: their size, who
// owns a claim, and what happens to a volume.
package volume

import (
	"context"
	"errors"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Manager manages claims and volumes.
type Manager struct {
	controls *control.Controls
}

var _ manager.Manager = (*Manager)(nil)

// NewManager returns a Manager.
func NewManager(controls *control.Controls) *Manager { return &Manager{controls: controls} }

// Sync implements manager.Manager. It disrupts nothing.
func (m *Manager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var errs []error
	var r manager.Result
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		errs = append(errs, m.growClaims(ctx, c, set, &r))
		reportLeftoverClaim(&r, c, set)
		for _, member := range set.WithClaims() {
			if !member.ClaimTerminating() && ShouldReclaim(c, set, member) {
				errs = append(errs, m.deleteClaim(ctx, c, member.Claim))
			}
		}
	}
	return r, errors.Join(errs...)
}

// ApplyRetention writes what happens to the claims when the cluster is deleted, and to the volumes when their
// claims are. Kubernetes does not ask the operator at that moment, so these settings must always be up to
// date, even while the operator does nothing else to the cluster.
func (m *Manager) ApplyRetention(ctx context.Context, c *observed.Cluster) error {
	var errs []error
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		for _, member := range set.WithClaims() {
			claim := member.Claim
			if metadata, change := DecideMetadata(c.Object, claim); change && !member.ClaimTerminating() {
				errs = append(errs, m.controls.PVCControl.PatchMetadata(ctx, claim, metadata))
			}
			if volume := c.Volumes[claim.Spec.VolumeName]; ShouldSetReclaimPolicy(c.Object, claim, volume) {
				errs = append(errs, m.controls.PVControl.SetReclaimPolicy(ctx, volume, c.Object.Spec.PVReclaimPolicy))
			}
		}
	}
	return errors.Join(errs...)
}

// Problems implements manager.Manager.
func (m *Manager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		reportLeftoverClaim(&r, c, set)
	}
	return r
}

// ClaimDeletedWithCluster names a claim that is deleted with the cluster, those of PDs first; empty if all
// are kept.
func ClaimDeletedWithCluster(c *observed.Cluster) string {
	ours := func(o metav1.OwnerReference) bool { return o.UID == c.Object.UID }
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		for _, member := range set.WithClaims() {
			if slices.ContainsFunc(member.Claim.OwnerReferences, ours) {
				return member.Claim.Name
			}
		}
	}
	return ""
}

// reportLeftoverClaim reports a claim that waits for a volume of a storage class that the spec no longer asks
// for. A former cluster with the same name left it, and a StatefulSet does not change existing claims.
func reportLeftoverClaim(r *manager.Result, c *observed.Cluster, set *observed.MemberSet) {
	if set.StatefulSet == nil || len(set.StatefulSet.Spec.VolumeClaimTemplates) == 0 ||
		set.StatefulSet.Spec.VolumeClaimTemplates[0].Spec.StorageClassName == nil {
		return
	}
	want := *set.StatefulSet.Spec.VolumeClaimTemplates[0].Spec.StorageClassName
	for _, member := range set.WithClaims() {
		claim := member.Claim
		if class := claim.Spec.StorageClassName; claim.Spec.VolumeName == "" && class != nil && *class != want &&
			!member.ClaimTerminating() && !member.IsRetired() {
			r.AddProblem(v1alpha1.ReasonWaitingForVolume, "volume claim %s of a former cluster waits for a volume of "+
				"StorageClass %q, but spec.%s asks for %q; delete the claim: kubectl -n %s delete pvc %s",
				claim.Name, *class, set.Component, want, claim.Namespace, claim.Name)
			return
		}
	}
}

// ShouldReclaim reports whether to delete the claim of a removed member, because the spec says so or a new
// member needs its name. A claim stays while a pod uses it, and until PD confirms the removal. The volume's
// reclaim policy decides what happens to the volume.
func ShouldReclaim(c *observed.Cluster, set *observed.MemberSet, m *observed.Member) bool {
	if !m.IsRetired() || m.Ordinal < set.Replicas() || m.Pod != nil || !isRemovedFromPD(c, set.Component, m) {
		return false
	}
	want := c.Object.Spec.PD.Replicas
	if set.Component == naming.Store {
		want = c.Object.Spec.Store.Replicas
		if m.Ordinal == set.Replicas() && store.SpareReason(c) != "" {
			return true
		}
	}
	return c.Object.Spec.EnablePVReclaim || m.Ordinal < want
}

// isRemovedFromPD reports whether PD has confirmed that the member of a retired claim is removed. A removal is final,
// so an old answer is as good as a new one.
func isRemovedFromPD(c *observed.Cluster, component naming.Component, m *observed.Member) bool {
	if c.PDState == nil {
		return false
	}
	id, err := strconv.ParseUint(m.Claim.Annotations[naming.AnnotationRetired], 10, 64)
	if err != nil {
		return false
	}
	switch {
	case component == naming.Store && id == 0: // no store ever started on it
		return c.AreStoresKnown() && m.Store == nil
	case component == naming.Store:
		s := c.PDState.Store(id)
		return s != nil && s.State == pdapi.Tombstone
	}
	return m.PD == nil && len(c.PDState.Members) > 0 &&
		!slices.ContainsFunc(c.PDState.Members, func(x pdapi.Member) bool { return x.ID == id })
}

func (m *Manager) deleteClaim(ctx context.Context, c *observed.Cluster, claim *corev1.PersistentVolumeClaim) error {
	if err := m.controls.PVCControl.Delete(ctx, claim); err != nil {
		return err
	}
	m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonScaling,
		"Deleted volume claim %s of a removed member (id %s)", claim.Name, claim.Annotations[naming.AnnotationRetired])
	return nil
}

// DecideMetadata returns the changes that a claim's owners and annotations need, and whether there are any.
func DecideMetadata(c *v1alpha1.CellCluster, claim *corev1.PersistentVolumeClaim) (m control.Metadata, change bool) {
	if owners, change := DecideOwners(c, claim); change {
		m.OwnerReferences = owners
	}
	if claim.Annotations[naming.AnnotationSyncOptions] != naming.SyncOptionsKeep {
		m.Annotations = map[string]*string{naming.AnnotationSyncOptions: new(naming.SyncOptionsKeep)}
	}
	return m, m.OwnerReferences != nil || m.Annotations != nil
}

// DecideOwners returns the owners that a claim should have, and whether they differ from the current ones.
// With whenDeleted: Delete, the CellCluster owns the claim rather than the StatefulSet: deleting the
// StatefulSet by hand must not delete the data. A new cluster owns the
// claims of an earlier cluster only after its bootstrap: until then, the new cluster may not be protected from
// deletion.
func DecideOwners(
	c *v1alpha1.CellCluster, claim *corev1.PersistentVolumeClaim,
) (owners []metav1.OwnerReference, change bool) {
	want := c.Spec.PersistentVolumeClaimRetentionPolicy.WhenDeleted == v1alpha1.DeleteClaims
	owners = []metav1.OwnerReference{}
	owned := false
	for _, o := range claim.OwnerReferences {
		if o.Kind != v1alpha1.Kind || o.Name != c.Name {
			owners = append(owners, o)
			continue
		}
		// With a reference to an older cluster of this name, the garbage collector would delete the claim.
		if want && o.UID == c.UID {
			owners = append(owners, o)
			owned = true
		}
	}
	if want && !owned && (c.Status.Bootstrapped || claim.Labels[naming.LabelClusterID] == "") {
		gvk := v1alpha1.GVK()
		owners = append(owners, metav1.OwnerReference{
			APIVersion: gvk.GroupVersion().String(), Kind: gvk.Kind, Name: c.Name, UID: c.UID,
		})
		return owners, true
	}
	return owners, len(owners) != len(claim.OwnerReferences)
}

// ShouldSetReclaimPolicy reports whether the reclaim policy of a claim's volume must change. volume is nil if
// there is none yet or the operator may not read it.
func ShouldSetReclaimPolicy(
	c *v1alpha1.CellCluster, claim *corev1.PersistentVolumeClaim, volume *corev1.PersistentVolume,
) bool {
	if volume == nil || volume.Spec.ClaimRef == nil || volume.Spec.ClaimRef.UID != claim.UID {
		return false
	}
	if claim.DeletionTimestamp != nil && c.Spec.PVReclaimPolicy != corev1.PersistentVolumeReclaimRetain {
		return false // somebody may have just rescued the volume by hand
	}
	return volume.Spec.PersistentVolumeReclaimPolicy != c.Spec.PVReclaimPolicy
}
