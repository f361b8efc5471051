// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// WriteText writes the plan for people.
func (p *Plan) WriteText(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "Plan for CellCluster %s: %s.\n", p.Cluster, p.Summary())
	if len(p.Steps) > 0 {
		b.WriteByte('\n')
	}
	for i, s := range p.Steps {
		costs := s.Costs()
		if costs != "" {
			costs = " (" + costs + ")"
		}
		fmt.Fprintf(&b, "%3d. %s%s.\n", i+1, s.Message, costs)
		if len(s.Waits) > 0 {
			fmt.Fprintf(&b, "     Waits first: %s.\n", strings.Join(s.Waits, "; "))
		}
	}
	b.WriteString("\n" + p.Conclusion() + "\n")
	WriteList(&b, "Based on", p.RestsOn)
	WriteList(&b, "Notes", p.Notes)
	_, err := io.WriteString(w, b.String())
	return err
}

// Summary returns the number of steps and about how long they take.
func (p *Plan) Summary() string {
	switch n := len(p.Steps); {
	case n == 0 && p.End == Ready:
		return "there is nothing to do"
	case n == 0:
		return "the operator does nothing"
	case n == 1:
		return "1 step, about " + formatSeconds(p.Seconds)
	default:
		return fmt.Sprintf("%d steps, about %s", n, formatSeconds(p.Seconds))
	}
}

// WriteList writes items below a heading, or nothing if there are none.
func WriteList(w io.Writer, heading string, items []string) {
	if len(items) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s:\n", heading)
	for _, item := range items {
		fmt.Fprintf(w, "  - %s\n", item)
	}
}

// Costs returns what a step moves and how long it takes, or "".
func (s *Step) Costs() string {
	var parts []string
	switch {
	case s.Leaders == 1:
		parts = append(parts, "1 leader")
	case s.Leaders > 1:
		parts = append(parts, fmt.Sprintf("%d leaders", s.Leaders))
	}
	if s.Bytes > 0 {
		parts = append(parts, FormatBytes(s.Bytes))
	}
	if s.Seconds > 1 {
		parts = append(parts, "about "+formatSeconds(s.Seconds))
	}
	return strings.Join(parts, ", ")
}

// Conclusion says how the plan ends.
func (p *Plan) Conclusion() string {
	switch p.End {
	case Paused:
		return "Result: the cluster is paused, and nothing happens until spec.paused is false."
	case Suspended:
		return "Result: no pod runs, and the volumes keep the data."
	case Waiting:
		return "Result: the cluster is not ready with this spec: " + strings.TrimSuffix(p.EndMessage, ".") + "."
	}
	if p.EndMessage != "" {
		return "Result: the cluster is ready with this spec. " + p.EndMessage + "."
	}
	return "Result: the cluster is ready with this spec."
}

// formatSeconds rounds a duration to what an estimate deserves.
func formatSeconds(seconds int64) string {
	d := time.Duration(seconds) * time.Second
	switch {
	case d >= time.Hour:
		d = d.Round(5 * time.Minute)
	case d >= 5*time.Minute:
		d = d.Round(time.Minute)
	}
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// FormatBytes formats a size with at most one decimal, such as 1.5 GiB.
func FormatBytes(bytes uint64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	n, unit := float64(bytes), 0
	for n >= 1024 && unit < len(units)-1 {
		n, unit = n/1024, unit+1
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", n), ".0") + " " + units[unit]
}
