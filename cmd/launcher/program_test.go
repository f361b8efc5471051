// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher"
)

func TestRunProgram(t *testing.T) {
	tests := []struct {
		name, script string
		want         error
	}{
		{"it succeeds", `[ "$0 $1" = "name argument" ]`, nil},
		{"it fails", "exit 7", launcher.ExitError{Code: 7}},
		{"it is killed", "kill -KILL $$", launcher.ExitError{Code: 137}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			err := runProgram(t.Context(), "/bin/sh", []string{"sh", "-c", tt.script, "name", "argument"})
			assert.Equal(t, tt.want, err)
		})
	}
	err := runProgram(t.Context(), "/nonexistent/cell", []string{"cell"})
	assert.ErrorContains(t, err, "start /nonexistent/cell: fork/exec /nonexistent/cell: no such file or directory: "+
		"check that the component's image has this program")
}

func TestRunProgramForwardsStop(t *testing.T) {
	ready := filepath.Join(t.TempDir(), "ready")
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		done <- runProgram(ctx, "/bin/sh", []string{
			"sh", "-c", `trap 'exit 5' TERM; : > "$0"; while sleep 0.01; do :; done`, ready,
		})
	}()
	require.Eventually(t, func() bool {
		_, err := os.Stat(ready)
		return err == nil
	}, 30*time.Second, 5*time.Millisecond, "the program runs")
	stop()
	assert.Equal(t, launcher.ExitError{Code: 5}, <-done)
}
