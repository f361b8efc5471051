// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package docs

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

func TestMain(m *testing.M) {
	os.Exit(harness.Main(m, harness.Options{Name: "cell-docs", VolumesPerNode: 10}))
}

// blockTimeout limits a single block.
const blockTimeout = 5 * time.Minute

// TestDocumentedCommands runs the blocks of README.md and then those of the pages in docs, all on one
// Kubernetes. It stops at the first block that fails.
func TestDocumentedCommands(t *testing.T) {
	w := harness.EnvironmentOrSkip(t)
	w.DescribeOnFailure(t, "cell")
	for _, page := range documentPages(t, w.Root) {
		text, err := os.ReadFile(filepath.Join(w.Root, page))
		require.NoError(t, err)
		blocks, err := ParseBlocks(string(text))
		require.NoError(t, err, page)
		if page == "README.md" {
			require.NotEmpty(t, blocks, "README.md must hold the commands to begin with, after lines %s", blockMarker)
		}
		for _, b := range blocks {
			place := fmt.Sprintf("%s:%d", page, b.Line)
			if !t.Run(place, func(t *testing.T) { runBlock(t, w, place, b) }) {
				return
			}
		}
	}
}

func runBlock(t *testing.T, w *harness.Environment, place string, b Block) {
	ctx, cancel := context.WithTimeout(t.Context(), blockTimeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euxo", "pipefail", "-c", b.Commands)
	shell.Dir, shell.Env = w.Root, w.ClusterEnv()
	// Do not wait for processes that a block leaves running in the background.
	shell.WaitDelay = time.Second
	var out bytes.Buffer
	shell.Stdout, shell.Stderr = &out, &out
	begin := time.Now()
	err := shell.Run()
	t.Logf("%s, %.1f s:\n%s", place, time.Since(begin).Seconds(), &out)
	require.NoError(t, err, place)
}

// documentPages lists the documents in the order in which their commands run.
func documentPages(t *testing.T, root string) []string {
	t.Helper()
	found := []string{}
	err := filepath.WalkDir(filepath.Join(root, "docs"), func(path string, d os.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.HasSuffix(path, ".md") {
			relative, errRel := filepath.Rel(root, path)
			found, err = append(found, relative), errRel
		}
		return err
	})
	require.NoError(t, err)
	slices.Sort(found)
	return append([]string{"README.md"}, found...)
}
