// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// RestartPod deletes a pod that is to restart with its data. It refuses if the pod would lose its volume.
func RestartPod(ctx context.Context, controls *control.Controls, m *observed.Member) error {
	if err := ConfirmVolumeStays(ctx, controls, m); err != nil {
		return fmt.Errorf("restart pod %s: %w", m.Name, err)
	}
	return controls.PodControl.Delete(ctx, m.Pod)
}

// ConfirmVolumeStays returns an error if a member's volume claim has been deleted, since the volume would disappear
// with the pod. It asks the API server, not the cache.
func ConfirmVolumeStays(ctx context.Context, controls *control.Controls, m *observed.Member) error {
	if m.Claim == nil {
		return nil
	}
	now, err := controls.Live.Claim(ctx, m.Claim.Namespace, m.Claim.Name)
	if err != nil {
		return fmt.Errorf("check volume claim %s: %w", m.Claim.Name, err)
	}
	if now != nil && now.DeletionTimestamp != nil {
		return fmt.Errorf("volume claim %s has been deleted, so its data would be lost", m.Claim.Name)
	}
	return nil
}
