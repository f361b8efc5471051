// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proof

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// ReadRows returns the rows that a run recorded. There are none if the file does not exist.
func ReadRows(file string) ([]Row, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the rows of the proof: %w", err)
	}
	var rows []Row
	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		var r Row
		if err := decoder.Decode(&r); err != nil {
			return nil, fmt.Errorf("read the rows of the proof: %w", err)
		}
		rows = append(rows, r)
	}
	return rows, nil
}

// Tables renders all rows as Markdown, in one table for planned changes and one for failures.
func Tables(rows []Row) string {
	var b strings.Builder
	table := func(title string, planned bool) {
		fmt.Fprintf(&b, "%s\n\n", title)
		b.WriteString("| | took | writes, reads | acknowledged writes lost | histories not linearizable | answers " +
			"swapped | longest wait | failed attempts | load | |\n|---|---|---|---|---|---|---|---|---|---|\n")
		for _, r := range rows {
			if r.Planned == planned {
				b.WriteString(r.tableLine())
			}
		}
		b.WriteString("\n")
	}
	table("Planned work. The limits are 0 lost or swapped, no wait above 1 s, and 0 failed attempts.", true)
	table("Failures. The limit is 0 lost or swapped. Clients of a surviving proxy may wait 5 s, "+
		"or 15 s if two nodes are down.", false)
	return b.String()
}

func (r Row) tableLine() string {
	return fmt.Sprintf("| %s | %.0f s | %d, %d | %d | %d | %d | %.2f s | %d | %.1f | %s |\n",
		r.Name, r.Seconds, r.Writes, r.Reads, r.Lost, r.Inconsistent, r.Swapped, r.LongestWait, r.Failed,
		r.Load, r.verdict())
}

func (r Row) verdict() string {
	if r.Lost+r.Inconsistent+r.Swapped > 0 || !r.Within {
		return "**missed**"
	}
	return "met"
}

// BeginMarker and EndMarker are the lines of the document that enclose the results.
const (
	BeginMarker = "<!-- begin of the output of make proof -->\n"
	EndMarker   = "<!-- end of the output of make proof -->\n"
)

// ReplaceMarkedText replaces the text between BeginMarker and EndMarker in a document.
func ReplaceMarkedText(document []byte, text string) ([]byte, error) {
	before, rest, ok := bytes.Cut(document, []byte(BeginMarker))
	_, after, ok2 := bytes.Cut(rest, []byte(EndMarker))
	if !ok || !ok2 {
		return nil, fmt.Errorf("the lines %q and %q are not there, in this order", strings.TrimSpace(BeginMarker),
			strings.TrimSpace(EndMarker))
	}
	return bytes.Join([][]byte{
		before, []byte(BeginMarker + "\n" + strings.TrimSpace(text) + "\n\n" + EndMarker), after,
	}, nil), nil
}
