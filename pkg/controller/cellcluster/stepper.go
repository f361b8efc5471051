// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// Stepper runs the syncs of a Controller in the caller's goroutine, for a simulation that has a time of its own. It
// watches nothing: the caller shows it each change of an object. Apart from that, it is the operator as it is.
type Stepper struct {
	controller *Controller
	queue      *callerQueue
}

// NewStepper returns a Stepper. Options.Clock only tells the time; nothing waits for it.
func NewStepper(o Options) (*Stepper, error) {
	queue := &callerQueue{}
	c, err := newController(o, queue)
	if err != nil {
		return nil, err
	}
	return &Stepper{c, queue}, nil
}

// Show makes the next sync see an object as it is now.
func (s *Stepper) Show(o runtime.Object) error {
	err := s.controller.sources.add(o)
	if _, isNode := o.(*corev1.Node); isNode {
		s.controller.sources.domains.recount()
	}
	return err
}

// Hide makes the next sync see that an object is gone.
func (s *Stepper) Hide(o runtime.Object) error {
	if m, err := meta.Accessor(o); err == nil {
		s.controller.consistency.ClearObject(m)
	}
	if indexer := s.controller.sources.indexerOf(o); indexer != nil {
		return indexer.Delete(o)
	}
	return nil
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
	workqueue.TypedRateLimitingInterface[types.NamespacedName] // nil: no other method is called
	failures                                                   int
}

// Add implements workqueue.TypedInterface.
func (*callerQueue) Add(types.NamespacedName) {}

// AddAfter implements workqueue.TypedDelayingInterface.
func (*callerQueue) AddAfter(types.NamespacedName, time.Duration) {}

// NumRequeues implements workqueue.TypedRateLimitingInterface.
func (q *callerQueue) NumRequeues(types.NamespacedName) int { return q.failures }
