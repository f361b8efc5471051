// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"errors"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
)

const (
	// minRetryDelay and maxRetryDelay bound the delay after an error.
	minRetryDelay = 200 * time.Millisecond
	maxRetryDelay = time.Minute
)

// Queue holds the keys of the objects that need a sync.
type Queue = workqueue.TypedRateLimitingInterface[types.NamespacedName]

// SyncFunc syncs one object. Without an error, the next sync comes after requeueAfter, or with the next event if that
// is 0. An error is retried with growing delays.
type SyncFunc func(ctx context.Context, key types.NamespacedName) (requeueAfter time.Duration, err error)

// NewQueue returns the queue of a controller. The name appears in the queue's metrics.
func (d *Dependencies) NewQueue(name string) Queue {
	return workqueue.NewTypedRateLimitingQueueWithConfig(
		workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](minRetryDelay, maxRetryDelay),
		workqueue.TypedRateLimitingQueueConfig[types.NamespacedName]{
			Name: name, Clock: d.Clock, MetricsProvider: d.Queue,
		})
}

// RunWorkers syncs the keys of a queue until ctx ends, and returns after the last sync has finished. Logs name each
// key as kind.
func (d *Dependencies) RunWorkers(ctx context.Context, kind string, queue Queue, syncKey SyncFunc) {
	var running sync.WaitGroup
	for range d.Workers {
		running.Go(func() {
			for key, down := queue.Get(); !down; key, down = queue.Get() {
				if ctx.Err() == nil { // otherwise only empty the queue
					logger := klog.FromContext(ctx).WithValues(kind, key.String())
					d.process(klog.NewContext(ctx, logger), queue, key, syncKey)
				}
				queue.Done(key)
			}
		})
	}
	<-ctx.Done()
	queue.ShutDown()
	running.Wait()
}

// process syncs one key, and enqueues it again if needed.
func (d *Dependencies) process(ctx context.Context, queue Queue, key types.NamespacedName, syncKey SyncFunc) {
	logger, began := klog.FromContext(ctx), d.Clock.Now()
	requeueAfter, err := syncKey(ctx, key)
	result := "ok"
	var panicked *panics.Panic
	switch {
	case err == nil:
		queue.Forget(key)
		if requeueAfter > 0 {
			queue.AddAfter(key, requeueAfter)
		}
	case OnlyConflicts(err):
		result = "conflict" // another client wrote first, and its change is on the way to the caches
	case errors.As(err, &panicked):
		result = "panic"
		logger.Error(err, "Sync panicked; retrying", "failures", queue.NumRequeues(key)+1, "stack", panicked.Stack)
	default:
		result = "error"
		logger.Error(err, "Sync failed; retrying", "failures", queue.NumRequeues(key)+1)
	}
	if err != nil {
		queue.AddRateLimited(key)
	}
	if d.Metrics != nil {
		d.Metrics.ObserveSync(d.Clock.Since(began), result)
	}
}

// OnlyConflicts reports whether err consists of write conflicts only.
func OnlyConflicts(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			if !OnlyConflicts(e) {
				return false
			}
		}
		return len(joined.Unwrap()) > 0
	}
	if next := errors.Unwrap(err); next != nil {
		return OnlyConflicts(next)
	}
	return apierrors.IsConflict(err)
}
