// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// handoverTimeout leaves a store half of the default grace period to stop.
const handoverTimeout = 15 * time.Second

// runUntilStopped runs a program. When ctx ends, it prepares the stop and then asks the program to stop.
func (l *Launcher) runUntilStopped(ctx context.Context, program string, argv []string) error {
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() {
		defer stop()
		if err := l.prepareStop(running); err != nil {
			l.Log.Warn("stopping without a handover of leaders", "error", err)
		}
	})()
	return l.RunProgram(running, program, argv)
}

// prepareStop moves the last leaders away from a store that the operator has prepared for an eviction. In all other
// planned stops, the operator picks the moment itself.
func (l *Launcher) prepareStop(ctx context.Context) error {
	annotations, err := readAnnotations(l.AnnotationsPath)
	if err != nil || !strings.HasSuffix(annotations[naming.AnnotationEvicting], " "+naming.PurposeNodeDrain) {
		return err
	}
	l.Log.Info("moving the last leaders away before the store stops")
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	return l.Network.MoveLeaders(ctx, l.Pod)
}
