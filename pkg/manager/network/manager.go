// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package network manages a cluster's NetworkPolicy.
package network

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Manager manages the NetworkPolicy.
type Manager struct {
	controls *control.Controls
}

var _ manager.Manager = (*Manager)(nil)

// NewManager returns a Manager.
func NewManager(controls *control.Controls) *Manager { return &Manager{controls: controls} }

// Sync implements manager.Manager.
func (m *Manager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	want, live := desired.NetworkPolicy(c.Object, c.OperatorNamespace), c.NetworkPolicy
	switch {
	case want != nil:
		changed, err := m.controls.NetworkPolicyControl.Apply(ctx, want, live)
		if changed && c.HasWorkload(naming.PD) {
			m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, manager.EventApplied,
				"Updated NetworkPolicy %s to match the spec", want.Name)
		}
		manager.ReportNameConflict(&r, err)
		return r, err
	case live != nil && live.DeletionTimestamp == nil:
		if err := m.controls.NetworkPolicyControl.Delete(ctx, live); err != nil {
			return r, err
		}
		m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, manager.EventApplied,
			"Deleted NetworkPolicy %s, since spec.networkPolicy.enabled is false", live.Name)
	}
	return r, nil
}

// Problems implements manager.Manager.
func (m *Manager) Problems(*observed.Cluster) manager.Result { return manager.Result{} }
