// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// figure is a line of the table.
type figure struct{ measure, budget, value, verdict string }

// Verdicts on figures.
const (
	met       = "met"
	missed    = "**missed**"
	unbounded = ""
)

func verdict(value, budget float64) string {
	if value <= budget {
		return met
	}
	return missed
}

// formatTable formats the figures as a Markdown table.
func formatTable(figures []figure) string {
	var b strings.Builder
	b.WriteString("| measure | budget | measured | |\n|---|---|---|---|\n")
	for _, f := range figures {
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", f.measure, f.budget, f.value, f.verdict)
	}
	return b.String()
}

const (
	beginMark = "<!-- begin of the output of make bench -->\n"
	endMark   = "<!-- end of the output of make bench -->\n"
)

// writeDocument writes the table and a description of the machine between the marks in docs/performance.md.
func writeDocument(figures []figure) error {
	root, err := kube.RepositoryRoot()
	if err != nil {
		return err
	}
	path := filepath.Join(root, "docs", "performance.md")
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("read the document: %w", err)
	}
	text, err = replaceBetween(text, formatTable(figures)+"\nMachine: "+describeMachine()+".\n")
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if err := os.WriteFile(path, text, 0o644); err != nil {
		return fmt.Errorf("write the document: %w", err)
	}
	return nil
}

func replaceBetween(text []byte, with string) ([]byte, error) {
	before, rest, ok := bytes.Cut(text, []byte(beginMark))
	_, after, ok2 := bytes.Cut(rest, []byte(endMark))
	if !ok || !ok2 {
		return nil, fmt.Errorf("the lines %q and %q are not there, in this order", strings.TrimSpace(beginMark),
			strings.TrimSpace(endMark))
	}
	return bytes.Join([][]byte{before, []byte(beginMark + "\n" + with + "\n" + endMark), after}, nil), nil
}

// describeMachine describes this machine, as far as /proc allows.
func describeMachine() string {
	cpu, memory := "", ""
	if text, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		cpu = procField(string(text), "model name")
	}
	if text, err := os.ReadFile("/proc/meminfo"); err == nil {
		var kb int
		if _, err := fmt.Sscan(procField(string(text), "MemTotal"), &kb); err == nil {
			memory = fmt.Sprintf(", %d GiB of memory", (kb+1<<19)>>20)
		}
	}
	if cpu != "" {
		cpu = " (" + cpu + ")"
	}
	return fmt.Sprintf("%d cores%s%s, %s/%s, %s", runtime.NumCPU(), cpu, memory, runtime.GOOS,
		runtime.GOARCH, runtime.Version())
}

// procField returns the value of the first line "name : value" in a file from /proc.
func procField(text, name string) string {
	for line := range strings.Lines(text) {
		if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
