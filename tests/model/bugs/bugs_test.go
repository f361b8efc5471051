// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package bugs

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const root = "../../.."

// Every bug can still be planted, and the test that must catch it still exists.
func TestBugsCanBePlanted(t *testing.T) {
	assert.GreaterOrEqual(t, len(Planted), 20)
	record, err := os.ReadFile(filepath.Join(repositoryRoot(t), "docs", "track-record.md"))
	require.NoError(t, err)
	for _, b := range Found {
		assert.Contains(t, string(record), testName(b), "docs/track-record.md does not tell about %q", b.Name)
	}
	names := map[string]bool{}
	for _, b := range All() {
		_, err := b.WriteOverlay(repositoryRoot(t), t.TempDir())
		assert.NoError(t, err, b.Name)
		assert.False(t, names[b.Name], "two bugs %q", b.Name)
		names[b.Name] = true
		assert.True(t, hasCatchingTest(t, b), "bug %q names test %s, which does not exist", b.Name, b.Caught)
	}
}

// hasCatchingTest reports whether the package of a bug's test declares that test.
func hasCatchingTest(t *testing.T, b Bug) bool {
	files, err := filepath.Glob(filepath.Join(repositoryRoot(t), cmp.Or(b.Unit, "tests/model"), "*_test.go"))
	require.NoError(t, err)
	name, _, _ := strings.Cut(b.Caught, "/")
	return slices.ContainsFunc(files, func(file string) bool {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return strings.Contains(string(text), "func "+name)
	})
}

// Every bug is caught. Each of them needs its own build, so this is part of the full run only.
func TestBugsAreCaught(t *testing.T) {
	if os.Getenv("CELL_MODEL") != "all" {
		t.Skip("needs CELL_MODEL=all: each bug is built")
	}
	for _, b := range All() {
		t.Run(testName(b), func(t *testing.T) { requireCaught(t, b) })
	}
}

// testName returns the name of a bug's subtest.
func testName(b Bug) string { return strings.ReplaceAll(b.Name, " ", "-") }

// requireCaught plants a bug and requires a test to fail.
func requireCaught(t *testing.T, b Bug) {
	overlay, err := b.WriteOverlay(repositoryRoot(t), t.TempDir())
	require.NoError(t, err)
	program := filepath.Join(t.TempDir(), "model.test")
	in, dir := filepath.Join(repositoryRoot(t), "tests"), "model"
	if b.Unit != "" {
		in, dir = repositoryRoot(t), b.Unit
	}
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay="+overlay, "-o",
		program, "./"+dir)
	build.Dir = in
	out, err := build.CombinedOutput()
	require.NoError(t, err, "the bug does not compile:\n%s", out)
	run := exec.CommandContext(t.Context(), program, "-test.run", "^"+strings.ReplaceAll(b.Caught, "/", "$/^")+"",
		"-test.timeout", "10m", "-test.failfast")
	run.Dir = filepath.Join(in, dir)
	run.Env = append(os.Environ(), "CELL_MODEL=all", "CELL_MODEL_ONLY="+b.Only)
	out, err = run.CombinedOutput()
	require.Error(t, err, "%s does not catch it:\n%s", b.Caught, out)
	assert.Contains(t, string(out), "--- FAIL: ", "%s", out)
	t.Logf("%s says: %s", b.Caught, failureLine(string(out)))
}

// failureLine returns the line of a test's output that explains the failure.
func failureLine(out string) string {
	for line := range strings.Lines(out) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "second ") || strings.Contains(line, "undisturbed") ||
			strings.Contains(line, "does not finish") || strings.Contains(line, "written") {
			return line
		}
	}
	return ""
}

func repositoryRoot(t *testing.T) string {
	path, err := filepath.Abs(root)
	require.NoError(t, err)
	return path
}
