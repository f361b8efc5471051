// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package prestop

import (
	"context"
	"fmt"
	"time"
)

// Options are the times that govern a drain.
type Options struct {
	// Grace is the minimum wait. New connections may still arrive during this time.
	Grace time.Duration
	// Max limits the total wait, including Grace. It must be well below the pod's
	// terminationGracePeriodSeconds.
	Max time.Duration
	// Interval is the time between two counts.
	Interval time.Duration
}

// Result describes how a drain ended.
type Result struct {
	// Remaining is the number of client connections at the end.
	Remaining int
	Took      time.Duration
}

func (r Result) String() string {
	took := r.Took.Round(time.Millisecond)
	if r.Remaining == 0 {
		return fmt.Sprintf("drained: no client connection is left after %s", took)
	}
	return fmt.Sprintf("not drained: %d client connections remain after %s and will be closed", r.Remaining, took)
}

// Wait waits for the grace period, and then until count returns 0, Max has passed or ctx ends. Remaining
// connections are not an error, but a failed count is.
func Wait(ctx context.Context, options Options, count func() (int, error)) (Result, error) {
	began := time.Now()
	pause(ctx, options.Grace)
	for {
		remaining, err := count()
		if err != nil {
			return Result{}, fmt.Errorf("count client connections: %w", err)
		}
		took := time.Since(began)
		if remaining == 0 || took >= options.Max || ctx.Err() != nil {
			return Result{Remaining: remaining, Took: took}, nil
		}
		pause(ctx, min(options.Interval, options.Max-took))
	}
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
