// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// Stepper runs the syncs of a Controller in the caller's goroutine, for a simulation that has a time of its own. It
// watches nothing: the caller passes each change of an object to Show or Hide. Apart from that, it is the operator as
// it is.
type Stepper struct {
	*controller.Informers
	controller *Controller
	queue      *callerQueue
}

// NewStepper returns a Stepper. Options.Clock only tells the time; nothing waits for it.
func NewStepper(o controller.Options) (*Stepper, error) {
	deps, err := controller.NewDependencies(o)
	if err != nil {
		return nil, err
	}
	queue := &callerQueue{}
	return &Stepper{Informers: deps.Informers, controller: newController(deps, queue), queue: queue}, nil
}

// Sync asks the cluster's PD and then syncs the cluster once. It returns what the sync has found.
func (s *Stepper) Sync(ctx context.Context, cluster types.NamespacedName) (result manager.Result, err error) {
	s.controller.poller.PollNow(ctx, cluster.String())
	err = panics.Recover(func() error {
		var err error
		result, err = s.controller.sync(ctx, cluster)
		return err
	})
	if s.queue.failures++; err == nil {
		s.queue.failures = 0
	}
	return result, err
}

// callerQueue is the queue of a Stepper. Its caller decides when the next sync comes.
type callerQueue struct {
	controller.Queue // nil: no other method is called
	failures         int
}

// Add implements workqueue.TypedInterface.
func (*callerQueue) Add(types.NamespacedName) {}

// AddAfter implements workqueue.TypedDelayingInterface.
func (*callerQueue) AddAfter(types.NamespacedName, time.Duration) {}

// NumRequeues implements workqueue.TypedRateLimitingInterface.
func (q *callerQueue) NumRequeues(types.NamespacedName) int { return q.failures }
