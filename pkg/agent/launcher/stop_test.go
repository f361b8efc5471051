// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// slowHandover is a network in which leaders take a while to move.
type slowHandover struct {
	Network
	takes time.Duration
}

func (n slowHandover) MoveLeaders(ctx context.Context, _ Pod) error {
	select {
	case <-ctx.Done():
	case <-time.After(n.takes):
	}
	return ctx.Err()
}

func TestEvictedStoreStopsAfterHandover(t *testing.T) {
	for name, test := range map[string]struct {
		purpose      string
		takes, delay time.Duration
	}{
		"an eviction":           {naming.PurposeNodeDrain, time.Second, time.Second},
		"a handover that hangs": {naming.PurposeNodeDrain, time.Hour, handoverTimeout},
		"an upgrade":            {"abc/2", time.Second, 0},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "annotations")
			require.NoError(t, os.WriteFile(path,
				fmt.Appendf(nil, "%s=%q", naming.AnnotationEvicting, "2026-01-01T00:00:00Z "+test.purpose), 0o600))
			synctest.Test(t, func(t *testing.T) {
				ctx, terminate := context.WithCancel(t.Context())
				defer terminate()
				l := Launcher{
					AnnotationsPath: path, Network: slowHandover{takes: test.takes}, Log: slog.New(slog.DiscardHandler),
				}
				l.RunProgram = func(running context.Context, _ string, _ []string) error {
					terminate()
					<-running.Done()
					return nil
				}
				began := time.Now()
				require.NoError(t, l.runUntilStopped(ctx, "cell", nil))
				assert.Equal(t, test.delay, time.Since(began), "the time until the store is told to stop")
			})
		})
	}
}
