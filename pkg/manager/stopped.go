// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// IsMemberStopped reports whether a member's pod is gone and its StatefulSet will not recreate it. It asks
// the API server, not the cache: a member must not run any more when it is removed from PD.
func IsMemberStopped(
	ctx context.Context, controls *control.Controls, c *observed.Cluster, component naming.Component, ordinal int32,
) (bool, error) {
	ns, name := c.Object.Namespace, naming.Pod(c.Object.Name, component, ordinal)
	set, err := controls.Live.StatefulSet(ctx, ns, naming.Workload(c.Object.Name, component))
	if err != nil {
		return false, fmt.Errorf("check that pod %s is no longer wanted: %w", name, err)
	}
	if set != nil && (set.Spec.Replicas == nil || *set.Spec.Replicas > ordinal) {
		return false, nil
	}
	pod, err := controls.Live.Pod(ctx, ns, name)
	if err != nil {
		return false, fmt.Errorf("check that pod %s is gone: %w", name, err)
	}
	return pod == nil, nil
}
