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
func (ctl *Controller) recordOperation(k types.NamespacedName, c *observed.Cluster, r *manager.Result, err error) {
	if ctl.Operations == nil {
		return
	}
	failed := err != nil && !controller.OnlyConflicts(err)
	switch {
	case r.Operation != nil:
		ctl.Operations.RecordRunning(k, r.Operation.Type, failed, c.Now)
	case r.Repairs:
		ctl.Operations.RecordRunning(k, v1alpha1.ReasonRepairing, failed, c.Now)
	case len(r.Held) > 0:
		ctl.Operations.RecordAbandoned(k) // a window has closed
	case len(r.Waits) == 0 && len(r.Problems) == 0 && err == nil:
		ctl.Operations.RecordDone(k, c.Now)
	}
}

// recordAbandoned records that the operator no longer changes a cluster.
func (ctl *Controller) recordAbandoned(k types.NamespacedName) {
	if ctl.Operations != nil {
		ctl.Operations.RecordAbandoned(k)
	}
}
