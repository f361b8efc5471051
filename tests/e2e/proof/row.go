// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package proof records the results of the scenarios under load, and renders them as the tables of
// docs/proof.md.
package proof

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/e2e/ledger"
)

// FileVariable is the environment variable with the path of the file for the rows. If it is not set, nothing
// is recorded and the limits are not enforced.
const FileVariable = "CELL_PROOF"

// Enabled reports whether this run records its results.
func Enabled() bool { return os.Getenv(FileVariable) != "" }

// Row is the result of one scenario under load.
type Row struct {
	Name string `json:"name"`
	// Planned marks a planned change. Within reports whether the waits and failed attempts kept their limits, if any.
	Planned bool `json:"planned"`
	Within  bool `json:"within"`

	// Load is the machine's load average over the last minute of the scenario. If it is far above the number
	// of cores, the waits mean little.
	Load         float64 `json:"load"`
	Seconds      float64 `json:"seconds"`
	Writes       int     `json:"writes"`
	Reads        int     `json:"reads"`
	Keys         int     `json:"keys"`
	LongestWait  float64 `json:"longestWait"` // in seconds
	Failed       int     `json:"failed"`
	GaveUp       int     `json:"gaveUp"`
	Lost         int     `json:"lost"`
	Inconsistent int     `json:"inconsistent"`
	Swapped      int     `json:"swapped"` // answers that went to another request
}

// NewRow returns the row for the results of a ledger. took is the duration of the scenario.
func NewRow(name string, took time.Duration, r ledger.Report, v ledger.Verdict) Row {
	return Row{
		Name: name, Within: true, Load: loadAverage(), Seconds: took.Seconds(), Writes: r.Writes, Reads: r.Reads,
		Keys: v.Keys, LongestWait: r.Longest.Seconds(),
		Failed: len(r.Failed), GaveUp: r.GaveUp, Lost: len(v.Lost), Inconsistent: len(v.Inconsistent),
		Swapped: len(v.Swapped),
	}
}

// loadAverage returns the load average over the last minute, or 0 if the kernel does not provide it.
func loadAverage() float64 {
	var minute float64
	if text, err := os.ReadFile("/proc/loadavg"); err == nil {
		_, _ = fmt.Sscan(string(text), &minute)
	}
	return minute
}

// AppendRow records a row if this run records its results.
func AppendRow(r Row) error {
	file := os.Getenv(FileVariable)
	if file == "" {
		return nil
	}
	text, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode a row of the proof: %w", err)
	}
	out, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return fmt.Errorf("keep a row of the proof: %w", err)
	}
	_, err = out.Write(append(text, '\n'))
	if err := errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("keep a row of the proof: %w", err)
	}
	return nil
}
