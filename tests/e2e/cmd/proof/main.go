// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command proof writes the results of `make proof` to docs/proof.md.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/deepfabric/elasticell-operator/tests/e2e/proof"
)

func main() {
	out := flag.String("out", "_out/proof", "the folder of what has run: rows.jsonl of the scenarios, "+
		"model.log of tests/model, and *.commit, what they ran on")
	document := flag.String("document", "docs/proof.md", "the document to write into")
	flag.Parse()
	if err := updateDocument(*out, *document); err != nil {
		fmt.Fprintln(os.Stderr, "proof:", err)
		os.Exit(1)
	}
}

func updateDocument(out, document string) error {
	scenarios, err := proof.ReadRows(filepath.Join(out, "rows.jsonl"))
	if err != nil {
		return err
	}
	log, err := os.ReadFile(filepath.Join(out, "model.log"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the log of tests/model: %w", err)
	}
	text, err := os.ReadFile(document)
	if err != nil {
		return fmt.Errorf("read the document: %w", err)
	}
	text, err = proof.ReplaceMarkedText(text, renderResults(out, scenarios, proof.ParseModelLog(string(log))))
	if err != nil {
		return fmt.Errorf("%s: %w", document, err)
	}
	if err := os.WriteFile(document, text, 0o644); err != nil {
		return fmt.Errorf("write the document: %w", err)
	}
	return nil
}

// renderResults renders all results, with their commit and machine.
func renderResults(out string, scenarios []proof.Row, model proof.ModelResults) string {
	var b strings.Builder
	of := "Commit " + readCommit(out, "nodes")
	if schedules := readCommit(out, "model"); len(scenarios) == 0 {
		of = "Commit " + schedules
	} else if schedules != readCommit(out, "nodes") {
		of = fmt.Sprintf("Scenarios at commit %s, schedules at %s", readCommit(out, "nodes"), schedules)
	}
	fmt.Fprintf(&b, "%s, on %s.\n\n", of, describeMachine())
	b.WriteString("### Real nodes, under load\n")
	if len(scenarios) == 0 {
		b.WriteString("Not run.\n\n")
	} else {
		b.WriteString(proof.Tables(scenarios))
	}
	b.WriteString("### Schedules of faults\n")
	b.WriteString(model.String())
	return b.String()
}

// readCommit returns the commit that a part of the results belongs to.
func readCommit(out, part string) string {
	text, err := os.ReadFile(filepath.Join(out, part+".commit"))
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(text))
}

// describeMachine describes this machine as far as /proc does.
func describeMachine() string {
	memory := ""
	if text, err := os.ReadFile("/proc/meminfo"); err == nil {
		var kb int
		if _, err := fmt.Sscanf(string(text), "MemTotal: %d kB", &kb); err == nil {
			memory = fmt.Sprintf(", %d GiB of memory", (kb+1<<19)>>20)
		}
	}
	return fmt.Sprintf("%d cores%s, %s/%s, %s", runtime.NumCPU(), memory, runtime.GOOS,
		runtime.GOARCH, runtime.Version())
}
