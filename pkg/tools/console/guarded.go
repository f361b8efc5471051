// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"errors"
	"fmt"

	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
)

// guarded calls f and returns its error. One cluster must not end the console for all, so a panic becomes an error,
// too.
func guarded(f func() error) error {
	err := panics.Recover(f)
	if panicked := (*panics.Panic)(nil); errors.As(err, &panicked) {
		klog.ErrorS(err, "A cluster made the console panic", "stack", panicked.Stack)
		return fmt.Errorf("this cluster reveals a bug; report the stack trace in the console's log: %w", err)
	}
	return err
}
