// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package meta maintains the labels of pods, claims and volumes: the IDs of the cluster, its members and
// stores, and the labels by which the operator finds them.
package meta

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/lru"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Manager manages labels.
type Manager struct {
	controls *control.Controls
	live     Live
	// labelDelay is how long a cluster must have been ready before IDs are written, so that they delay
	// nothing important.
	labelDelay time.Duration
	// lastSearch holds the time of the last search for each cluster's missing objects.
	lastSearch *lru.Cache
	// volumesForbidden is set when the operator turns out not to have permission to write volumes. It does
	// not try again.
	volumesForbidden atomic.Bool
}

var _ manager.Manager = (*Manager)(nil)

// searchCacheSize limits the size of lastSearch. If an entry is evicted, the next search just happens sooner.
const searchCacheSize = 4096

// NewManager returns a Manager that writes IDs once a cluster has been ready for labelDelay.
func NewManager(controls *control.Controls, live Live, labelDelay time.Duration) *Manager {
	return &Manager{controls: controls, live: live, labelDelay: labelDelay, lastSearch: lru.New(searchCacheSize)}
}

// Problems implements manager.Manager.
func (m *Manager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	reportClaimProblems(c, &r)
	reportRefusedEviction(c, &r)
	reportNonMemberPods(c, &r)
	return manager.ProblemsOnly(r)
}

// Sync implements manager.Manager. It never disrupts a running pod.
func (m *Manager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	reportClaimProblems(c, &r)
	reportRefusedEviction(c, &r)
	reportNonMemberPods(c, &r)
	return r, errors.Join(m.writeIDLabels(ctx, c, &r), m.adoptOrphans(ctx, c, &r), m.restoreWorkloadLabels(ctx, c))
}

// restoreWorkloadLabels gives pods the label back by which their PDB selects them. Without that label, a pod could be
// evicted at any time.
func (m *Manager) restoreWorkloadLabels(ctx context.Context, c *observed.Cluster) error {
	var errs []error
	restore := func(component naming.Component, pods []*corev1.Pod) {
		want := desired.WorkloadLabel(c.Object, component)
		for _, p := range pods {
			errs = append(errs, restoreLabels(ctx, m, m.controls.PodControl, c, "pod", p, want))
		}
	}
	restore(naming.PD, c.PD.Pods())
	restore(naming.Store, c.Store.Pods())
	restore(naming.Proxy, c.Proxy.Pods)
	return errors.Join(errs...)
}

// reportRefusedEviction reports a pod that cannot be evicted from its node. Kubernetes itself only tells
// whoever drains the node.
func reportRefusedEviction(c *observed.Cluster, r *manager.Result) {
	if why := c.EvictionRefused(); why != "" {
		r.Problems = append(r.Problems, manager.Cause{
			Reason: v1alpha1.ReasonEvictionRefused, Message: why, StaysReady: true,
		})
	}
}

// writeIDLabels writes missing IDs once the cluster has been ready for a while, or not ready for at least a
// minute. If the cluster is deleted and recreated, the IDs show which claims hold data.
func (m *Manager) writeIDLabels(ctx context.Context, c *observed.Cluster, r *manager.Result) error {
	labels := DecideLabels(c)
	if m.volumesForbidden.Load() {
		labels.Volumes = nil
	}
	if labels.IsEmpty() {
		return nil
	}
	since, delay := readySince(c), m.labelDelay
	if since.IsZero() {
		since, delay = unreadySince(c), max(m.labelDelay, time.Minute)
	}
	if since.IsZero() {
		since = c.Now
	}
	if left := delay - c.Now.Sub(since); left > 0 {
		r.Requeue(min(left, m.labelDelay)) // a status that becomes ready triggers no sync
		return nil
	}
	return errors.Join(
		patchLabels(ctx, m.controls.PodControl, labels.Pods),
		patchLabels(ctx, m.controls.PVCControl, labels.Claims),
		m.labelVolumes(ctx, labels.Volumes),
	)
}

func patchLabels[T control.Object](ctx context.Context, patcher control.Patcher[T], list []LabelPatch[T]) error {
	var errs []error
	for _, x := range list {
		errs = append(errs, patcher.PatchMetadata(ctx, x.Object, control.Metadata{Labels: x.Labels}))
	}
	return errors.Join(errs...)
}

// labelVolumes gives up for good if the operator may only read volumes.
func (m *Manager) labelVolumes(ctx context.Context, list []LabelPatch[*corev1.PersistentVolume]) error {
	for _, x := range list {
		err := m.controls.PVControl.PatchMetadata(ctx, x.Object, control.Metadata{Labels: x.Labels})
		if apierrors.IsForbidden(err) {
			m.volumesForbidden.Store(true)
			return nil
		}
		if err != nil {
			return fmt.Errorf("label volume: %w", err)
		}
	}
	return nil
}

// adoptOrphans searches for objects that are missing from the caches, but not too often.
func (m *Manager) adoptOrphans(ctx context.Context, c *observed.Cluster, r *manager.Result) error {
	orphans, requeue := DecideOrphans(c)
	r.Requeue(requeue)
	if len(orphans) == 0 {
		return nil
	}
	k := types.NamespacedName{Namespace: c.Object.Namespace, Name: c.Object.Name}
	if last, ok := m.lastSearch.Get(k); ok {
		if wait := searchInterval - c.Now.Sub(last.(time.Time)); wait > 0 {
			r.Requeue(wait)
			return nil
		}
	}
	m.lastSearch.Add(k, c.Now)
	r.Requeue(searchInterval)
	var errs []error
	for _, s := range orphans {
		errs = append(errs, m.adoptOrphan(ctx, c, s))
	}
	return errors.Join(errs...)
}
