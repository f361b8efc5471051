// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"k8s.io/klog/v2"
)

// Main runs a program until run returns. A signal to stop ends the context. If run fails, Main logs the error with a
// message and exits with status 1.
func Main(message string, run func(context.Context) error) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		klog.ErrorS(err, message)
		klog.Flush()
		os.Exit(1)
	}
	klog.Flush()
}

// StopCause returns why a context ended, or nil if it was cancelled normally.
func StopCause(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}
