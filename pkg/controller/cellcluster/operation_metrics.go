// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// recordOperation records the progress of a cluster's operation in the metrics. Between two steps, while pods
// start, an operation may have nothing to decide. It is still under way until nothing is awaited any more.
func (c *Controller) recordOperation(k types.NamespacedName, v *observed.Cluster, r *manager.Result, err error) {
	if c.Operations == nil {
		return
	}
	failed := err != nil && !controller.OnlyConflicts(err)
	switch {
	case r.Operation != nil:
		c.Operations.RecordRunning(k, r.Operation.Type, failed, v.Now)
	case r.Repairs:
		c.Operations.RecordRunning(k, v1alpha1.ReasonRepairing, failed, v.Now)
	case len(r.Held) > 0:
		c.Operations.RecordAbandoned(k) // a window has closed
	case len(r.Waits) == 0 && len(r.Problems) == 0 && err == nil:
		c.Operations.RecordDone(k, v.Now)
	}
}

// recordAbandoned records that the operator no longer changes a cluster.
func (c *Controller) recordAbandoned(k types.NamespacedName) {
	if c.Operations != nil {
		c.Operations.RecordAbandoned(k)
	}
}
