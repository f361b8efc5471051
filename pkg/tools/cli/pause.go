// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Pause returns the change that pauses a cluster.
func Pause(ctx context.Context, c *capture.Capture, version string) (*Change, error) {
	effect := fmt.Sprintf("The operator stops changing cluster %s, and only keeps its status up to date. "+
		"A step in progress stops, and "+
		"no store may be evicted from its node. To let the operator continue, run kubectl cell resume %s.",
		c.Cluster.Name, c.Cluster.Name)
	change, err := setSwitch(ctx, c, version, pausedField, true, effect)
	if err == nil {
		change.Next = "none."
	}
	return change, err
}

// Resume returns the change that ends the pause of a cluster.
func Resume(ctx context.Context, c *capture.Capture, version string) (*Change, error) {
	effect := fmt.Sprintf("The operator continues to apply the current spec of cluster %s.", c.Cluster.Name)
	return setSwitch(ctx, c, version, pausedField, false, effect)
}

// Suspend returns the change that stops all pods of a cluster.
func Suspend(ctx context.Context, c *capture.Capture, version string) (*Change, error) {
	effect := fmt.Sprintf("All pods of cluster %s stop, so clients get no answers. The volumes keep the data, "+
		"and kubectl cell wake %s starts the same cluster again.", c.Cluster.Name, c.Cluster.Name)
	return setSwitch(ctx, c, version, suspendField, true, effect)
}

// Wake returns the change that starts a suspended cluster again.
func Wake(ctx context.Context, c *capture.Capture, version string) (*Change, error) {
	effect := fmt.Sprintf("The PDs and stores of cluster %s start on their volumes, and then the proxies.",
		c.Cluster.Name)
	change, err := setSwitch(ctx, c, version, suspendField, false, effect)
	if err == nil && !c.Cluster.Spec.Paused {
		change.Next = "starting PDs and stores."
	}
	return change, err
}

// specSwitch is a field of the spec that is true or false.
type specSwitch struct {
	name string
	of   func(*v1alpha1.CellClusterSpec) *bool
}

var (
	pausedField  = specSwitch{"spec.paused", func(s *v1alpha1.CellClusterSpec) *bool { return &s.Paused }}
	suspendField = specSwitch{"spec.suspend", func(s *v1alpha1.CellClusterSpec) *bool { return &s.Suspend }}
)

func setSwitch(
	ctx context.Context, c *capture.Capture, version string, field specSwitch, on bool, effect string,
) (*Change, error) {
	if *field.of(&c.Cluster.Spec) == on {
		return nil, fmt.Errorf("nothing to do: %s of cluster %s is already %v", field.name, c.Cluster.Name, on)
	}
	next := *c
	next.Cluster = c.Cluster.DeepCopy()
	e, err := edit(next.Cluster, func(x *v1alpha1.CellCluster) { *field.of(&x.Spec) = on })
	if err != nil {
		return nil, err
	}
	change, err := newChange(ctx, &next, version, effect, e)
	if err == nil && next.Cluster.Spec.Paused {
		change.Next = fmt.Sprintf("none, until kubectl cell resume %s.", c.Cluster.Name)
	}
	return change, err
}

// resumed returns a capture of the same cluster without the pause.
func resumed(c *capture.Capture) *capture.Capture {
	next := *c
	next.Cluster = c.Cluster.DeepCopy()
	next.Cluster.Spec.Paused = false
	return &next
}
