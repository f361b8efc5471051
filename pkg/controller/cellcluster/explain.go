// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/suspension"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Explanation is what a sync of a cluster finds, and what it does to the members.
type Explanation struct {
	// Result holds the waits and the problems, most important first. Repairs means that a broken pod restarts before
	// any operation gets its turn.
	manager.Result
	// Operations are those with something to do. Only the first one acts; the others wait for it.
	Operations []PendingOperation
	// Status is the status that the sync writes.
	Status v1alpha1.CellClusterStatus
}

// PendingOperation is an operation with something to do.
type PendingOperation struct {
	// Name is the name in the table of operations.
	Name string
	*manager.Step
	// Unmet are the conditions that do not hold; see manager.Operation.
	Unmet []string
}

// Explain returns what the next sync of an observed cluster does, and why. It runs the sync's own code, with controls
// that write nothing.
func Explain(ctx context.Context, c *observed.Cluster) (Explanation, error) {
	var e Explanation
	var errs []error
	managers := newManagers(control.DryRun(), controller.DefaultLabelDelay)
	staleOwner := c.ObjectWithStaleOwner()
	switch {
	case c.Object.DeletionTimestamp != nil:
	case staleOwner != "":
		reportStaleOwner(&e.Result, staleOwner)
	case suspension.IsDue(c):
		errs = syncManagers(ctx, c, &e.Result, managers.suspension)
	case standsStill(c, managers.all, &e.Result):
	default:
		errs = syncManagers(ctx, c, &e.Result, managers.all...)
		if e.Repairs {
			break
		}
		for operation, step := range manager.Pending(c, managers.operations) {
			if len(e.Operations) == 0 {
				e.AddOperation(operation, step)
			}
			e.Operations = append(e.Operations, PendingOperation{operation.Name, step, operation.Unmet(c, step)})
		}
	}
	e.Status = ComputeStatus(c, e.Result, c.Object.Status)
	return e, errors.Join(errs...)
}
