// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package imports

import (
	"bytes"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	licenceHeader = "// Copyright 2026 The Cell Operator Authors.\n// SPDX-License-Identifier: Apache-2.0\n"
	// maxLines is the maximum length of a handwritten file.
	maxLines = 500
	// maxColumns is the maximum width of a line, in which a tab counts as tabColumns.
	maxColumns, tabColumns = 120, 4
)

// generatedMarker is the standard marker of generated Go files.
var generatedMarker = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// All Go files in all modules must have a licence header, and handwritten ones must not be too long or too wide.
func TestLicenceAndSize(t *testing.T) {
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
		assert.True(t, bytes.HasPrefix(text, []byte(licenceHeader)), "%s does not begin with the licence's two lines",
			path)
		if lines := bytes.Count(text, []byte("\n")); lines > maxLines {
			assert.Fail(t, "too long", "%s has %d lines; split it by what its parts are about", path, lines)
		}
		assert.Empty(t, wideLines(text), "these lines of %s are wider than %d columns", path, maxColumns)
		return nil
	}))
	assert.Greater(t, files, 100, "the files are elsewhere")
}

// wideLines returns the numbers of the lines of Go code that are too wide. Two kinds of lines cannot be broken, so they
// do not count: the markers of controller-gen, and the lines of a raw string that spans several lines.
func wideLines(code []byte) []int {
	file := token.NewFileSet().AddFile("", -1, len(code))
	var s scanner.Scanner
	s.Init(file, code, nil, scanner.ScanComments)
	exempt := map[int]bool{}
	for pos, kind, text := s.Scan(); kind != token.EOF; pos, kind, text = s.Scan() {
		breaks := strings.Count(text, "\n")
		if kind == token.STRING && breaks > 0 || strings.HasPrefix(text, "// +kubebuilder:") {
			for i := range breaks + 1 {
				exempt[file.Line(pos)+i] = true
			}
		}
	}
	var wide []int
	for i, line := range strings.Split(string(code), "\n") {
		width := utf8.RuneCountInString(line) + (tabColumns-1)*strings.Count(line, "\t")
		if width > maxColumns && !exempt[i+1] {
			wide = append(wide, i+1)
		}
	}
	return wide
}

func TestWideLines(t *testing.T) {
	filler := strings.Repeat("é", maxColumns-len("// "))
	for name, test := range map[string]struct {
		code string
		want []int
	}{
		"at the limit":           {code: "// " + filler},
		"beyond the limit":       {code: "\n// x" + filler, want: []int{2}},
		"a tab is wider":         {code: "\t//" + filler, want: []int{1}},
		"a marker":               {code: "// +kubebuilder:" + filler},
		"a raw string of a line": {code: "x = `" + filler + "`", want: []int{1}},
		"a longer raw string":    {code: "x = `\n    " + filler + "`\n// x" + filler, want: []int{3}},
	} {
		assert.Equal(t, test.want, wideLines([]byte(test.code)), name)
	}
}

// clockCalls matches calls that read the time or wait.
var clockCalls = regexp.MustCompile(`\btime\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTimer|NewTicker)\(`)

// Packages that make decisions must get the time from their callers.
func TestNoClockInDecisions(t *testing.T) {
	for _, dir := range []string{
		"apis", "naming", "topology", "desired", "observed", "manager", "agent/startplan", "scheduler/predicates",
	} {
		require.NoError(t, filepath.WalkDir(filepath.Join("..", "..", "pkg", dir),
			func(path string, entry fs.DirEntry, err error) error {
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
