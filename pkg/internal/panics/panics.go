// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package panics turns panics into errors. One process manages all clusters, so a problem with one cluster
// must not end the process.
package panics

import (
	"fmt"
	"runtime/debug"
)

// Panic is a recovered panic.
type Panic struct {
	Cause any
	// Stack is the stack of the goroutine that panicked.
	Stack string
}

// Error returns the value of the panic, without the stack.
func (p *Panic) Error() string { return fmt.Sprintf("panic: %v", p.Cause) }

// Recover calls f and returns its error, or a *Panic if it panics.
func Recover(f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = &Panic{Cause: cause, Stack: string(debug.Stack())}
		}
	}()
	return f()
}
