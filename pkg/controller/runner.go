// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"sync"
)

// Runner runs controllers that share their Dependencies.
type Runner struct {
	*Informers
	controllers []Controller
}

// NewRunner creates the Dependencies and the controllers. Call Start, and then Run.
func NewRunner(o Options, constructors ...Constructor) (*Runner, error) {
	deps, err := NewDependencies(o)
	if err != nil {
		return nil, err
	}
	m := &Runner{Informers: deps.Informers}
	for _, construct := range constructors {
		c, err := construct(deps)
		if err != nil {
			return nil, err
		}
		m.controllers = append(m.controllers, c)
	}
	return m, nil
}

// Run runs all controllers until ctx ends, and returns after their last syncs have finished.
func (m *Runner) Run(ctx context.Context) {
	var running sync.WaitGroup
	for _, c := range m.controllers {
		running.Go(func() { c.Run(ctx) })
	}
	running.Wait()
}
