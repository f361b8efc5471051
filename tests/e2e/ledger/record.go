// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package ledger

import (
	"fmt"
	"slices"
	"time"
)

// attempt is one try of an operation and its answer. Times count from the start of the load.
type attempt struct {
	Operation
	client       int
	began, ended time.Duration
	got          int64 // the value that an answered read returned
	err          error // no answer; a write may have taken effect, or still may
	final        bool  // a read after the load
}

// record contains everything that the clients did.
type record struct {
	attempts []attempt
	waits    []wait
	gaveUp   int
}

// wait is how long an answered operation took, including all attempts.
type wait struct {
	Operation
	began, took time.Duration
}

func (r *record) add(a attempt, waited time.Duration, gaveUp bool) {
	r.attempts = append(r.attempts, a)
	if a.err == nil {
		r.waits = append(r.waits, wait{a.Operation, a.ended - waited, waited})
	}
	if gaveUp {
		r.gaveUp++
	}
}

// keys returns the keys of all attempts.
func (r *record) keys() []string {
	seen := map[string]bool{}
	var keys []string
	for i := range r.attempts {
		if key := r.attempts[i].Key; !seen[key] {
			seen[key] = true
			keys = append(keys, key)
		}
	}
	return keys
}

// Report summarizes a load.
type Report struct {
	// Took is the duration of the load.
	Took time.Duration
	// Writes and Reads count the answered operations.
	Writes, Reads int
	// Failed lists the failed attempts, including those on connections that a stopping proxy closed.
	Failed []Failure
	// GaveUp counts the operations that were never answered.
	GaveUp int
	// Longest is the longest time that a client waited for an operation, including all attempts. LongestAt is
	// when that operation began. Typical is the median.
	Longest, LongestAt, Typical time.Duration
	// Slowest describes the longest waits, one per line, the longest first.
	Slowest []string
}

// reportedWaits is the number of waits that a report describes.
const reportedWaits = 5

// Failure is a failed attempt.
type Failure struct {
	At, Took time.Duration
	What     string
	Err      error
}

// String describes the failure in one line.
func (f Failure) String() string {
	return fmt.Sprintf("at %.1f s, %s, after %.1f s: %v", f.At.Seconds(), f.What, f.Took.Seconds(), f.Err)
}

func (r *record) report(took time.Duration) Report {
	out := Report{Took: took, GaveUp: r.gaveUp}
	for i := range r.attempts {
		switch a := &r.attempts[i]; {
		case a.err != nil:
			out.Failed = append(out.Failed, Failure{a.began, a.ended - a.began, a.Operation.String(), a.err})
		case a.Value != 0:
			out.Writes++
		default:
			out.Reads++
		}
	}
	if len(r.waits) == 0 {
		return out
	}
	waits := slices.Clone(r.waits)
	slices.SortFunc(waits, func(a, b wait) int { return int(a.took - b.took) })
	longest := waits[len(waits)-1]
	out.Longest, out.LongestAt, out.Typical = longest.took, longest.began, waits[len(waits)/2].took
	for _, w := range slices.Backward(waits[max(0, len(waits)-reportedWaits):]) {
		out.Slowest = append(out.Slowest,
			fmt.Sprintf("%.2f s at %.1f s, %s", w.took.Seconds(), w.began.Seconds(), w.Operation))
	}
	return out
}

// String formats the operation as a Redis command.
func (o Operation) String() string {
	if o.Value == 0 {
		return "GET " + o.Key
	}
	return fmt.Sprintf("SET %s %d", o.Key, o.Value)
}

// String summarizes the report in one line.
func (r Report) String() string {
	return fmt.Sprintf("%d writes and %d reads answered in %.0f s, longest wait %.2f s (at %.1f s), median %.1f ms; "+
		"%d attempts failed, %d operations given up",
		r.Writes, r.Reads, r.Took.Seconds(), r.Longest.Seconds(), r.LongestAt.Seconds(),
		float64(r.Typical)/1e6, len(r.Failed), r.GaveUp)
}
