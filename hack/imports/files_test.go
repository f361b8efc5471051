// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package imports

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	licenceHeader = "// Copyright 2026 The Cell Operator Authors.\n// SPDX-License-Identifier: Apache-2.0\n"
	// maxLines is the maximum length of a handwritten file.
	maxLines = 500
)

// generatedMarker is the standard marker of generated Go files.
var generatedMarker = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// All Go files in all modules must have a licence header, and handwritten ones must not be too long.
func TestLicenceAndLength(t *testing.T) {
	files := 0
	require.NoError(t, filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "_out" || entry.Name() == ".git" || entry.Name() == "testdata"):
			return filepath.SkipDir
		case entry.IsDir() || filepath.Ext(path) != ".go":
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		files++
		if generatedMarker.Match(text) {
			assert.Contains(t, string(text), licenceHeader, "%s lacks the licence's two lines", path)
			return nil
		}
		assert.True(t, bytes.HasPrefix(text, []byte(licenceHeader)), "%s does not begin with the licence's two lines", path)
		if lines := bytes.Count(text, []byte("\n")); lines > maxLines {
			assert.Fail(t, "too long", "%s has %d lines; split it by what its parts are about", path, lines)
		}
		return nil
	}))
	assert.Greater(t, files, 100, "the files are elsewhere")
}

// clockCalls matches calls that read the time or wait.
var clockCalls = regexp.MustCompile(`\btime\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTimer|NewTicker)\(`)

// Packages that make decisions must get the time from their callers.
func TestNoClockInDecisions(t *testing.T) {
	for _, dir := range []string{"apis", "naming", "topology", "desired", "observed", "manager", "agent/startplan", "scheduler/predicates"} {
		require.NoError(t, filepath.WalkDir(filepath.Join("..", "..", "pkg", dir), func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			assert.NotRegexp(t, clockCalls, string(text), "%s: time comes in with the view", path)
			return nil
		}))
	}
}
