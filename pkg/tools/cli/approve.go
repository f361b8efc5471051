// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Approve returns the change that lets updates begin which spec.updatePolicy holds back.
func Approve(ctx context.Context, captured *capture.Capture, version string) (*Change, error) {
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	e, err := cellcluster.Explain(ctx, c)
	if err != nil {
		return nil, err
	}
	var updates []string
	if pending := e.Status.PendingUpdates; pending != nil {
		updates = pending.Changes
	}
	if captured.Cluster.Status.ObservedGeneration < captured.Cluster.Generation {
		updates = append(updates, "carry out the latest edit of the spec")
	}
	gate := manager.DecideUpdates(c.Object, c.Now)
	switch {
	case gate.Held == "" || len(updates) == 0:
		return nil, fmt.Errorf("nothing to do: no update of cluster %s waits for a window or an approval",
			captured.Cluster.Name)
	case gate.Invalid:
		return nil, errors.New("correct the spec first: " + gate.Held)
	}
	next := *captured
	next.Cluster = captured.Cluster.DeepCopy()
	change, err := edit(next.Cluster, func(o *v1alpha1.CellCluster) { manager.ApproveUpdates(o, c.Now) })
	if err != nil {
		return nil, err
	}
	effect := fmt.Sprintf("The operator may now %s. The approval ends when nothing is left to do, "+
		"and covers what you edit until then.", strings.Join(updates, ", and "))
	return newChange(ctx, &next, version, effect, change)
}
