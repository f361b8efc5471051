// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package ledger

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Verdict is the result of checking all histories. All lists are empty if everything is correct.
type Verdict struct {
	// Keys and Acknowledged count the keys and the acknowledged writes that were checked.
	Keys, Acknowledged int
	// Swapped lists the operations that got the answer to another one. If there are any, the histories say
	// nothing, and the other lists are empty.
	Swapped []string
	// Lost lists the keys whose final value shows that an acknowledged write was lost.
	Lost []string
	// Inconsistent lists the keys that lost no write, but where a read returned a wrong value, such as one
	// that had already been overwritten.
	Inconsistent []string
}

// registerModel models a key with a single value. 0 stands for a missing value.
var registerModel = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		op := input.(Operation)
		if op.Value != 0 {
			return true, op.Value
		}
		return output.(int64) == state.(int64), state
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%s: %v", input, output) },
}

// wasSent reports whether the cluster may have received an attempt. Without a connection it has not.
func wasSent(a *attempt) bool {
	var failed *net.OpError
	return !errors.As(a.err, &failed) || failed.Op != "dial"
}

// checkHistories checks the history of each key separately. The keys are independent, so everything is
// linearizable if each key is.
func checkHistories(ctx context.Context, attempts []attempt) (Verdict, error) {
	keyOf := map[int64]string{} // by the value that was written there
	for _, a := range attempts {
		if a.Value != 0 {
			keyOf[a.Value] = a.Key
		}
	}
	byKey := map[string][]attempt{}
	v := Verdict{}
	for _, a := range attempts {
		if key, written := keyOf[a.got]; written && key != a.Key && a.err == nil {
			a.err = fmt.Errorf("%w: %d was written to %s", errForeign, a.got, key)
		}
		if errors.Is(a.err, errForeign) {
			v.Swapped = append(v.Swapped, Failure{a.began, a.ended - a.began, a.Operation.String(), a.err}.String())
		}
		if wasSent(&a) {
			byKey[a.Key] = append(byKey[a.Key], a)
		}
		if a.Value != 0 && a.err == nil {
			v.Acknowledged++
		}
	}
	v.Keys = len(byKey)
	if len(v.Swapped) > 0 {
		return v, nil // the histories mean nothing: an acknowledgement may belong to another write
	}
	for key, history := range byKey {
		sound, err := isLinearizable(ctx, key, history)
		if err != nil {
			return v, err
		}
		if sound {
			continue
		}
		// Only the reads after the load show which writes survived, so ignore the other reads.
		kept, err := isLinearizable(ctx, key,
			slices.DeleteFunc(slices.Clone(history), func(a attempt) bool { return a.Value == 0 && !a.final }))
		if err != nil {
			return v, err
		}
		if kept {
			v.Inconsistent = append(v.Inconsistent, describeHistory(key, history))
		} else {
			v.Lost = append(v.Lost, describeHistory(key, history))
		}
	}
	slices.Sort(v.Lost)
	slices.Sort(v.Inconsistent)
	return v, nil
}

// keyTimeout limits the check of a single key.
const keyTimeout = 30 * time.Second

func isLinearizable(ctx context.Context, key string, history []attempt) (bool, error) {
	limit := keyTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = max(min(limit, time.Until(deadline)), time.Millisecond)
	}
	switch porcupine.CheckOperationsTimeout(registerModel, toPorcupine(history), limit) {
	case porcupine.Ok:
		return true, nil
	case porcupine.Illegal:
		return false, nil
	}
	return false, fmt.Errorf("judge the history of %s: %d attempts were too many for %s", key, len(history), limit)
}

// toPorcupine converts a history to porcupine's operations. A write without an answer may take effect at any
// time after it began, so its operation has no end. If no read ever returned its value, the write makes no
// difference and is left out. Otherwise the history of an outage would be too large to check.
func toPorcupine(history []attempt) []porcupine.Operation {
	read := map[int64]bool{}
	for _, a := range history {
		if a.Value == 0 && a.err == nil {
			read[a.got] = true
		}
	}
	var out []porcupine.Operation
	for _, a := range history {
		op := porcupine.Operation{
			ClientId: a.client, Input: a.Operation, Output: a.got, Call: int64(a.began), Return: int64(a.ended),
		}
		if a.err != nil {
			if a.Value == 0 || !read[a.Value] {
				continue
			}
			op.Return = math.MaxInt64
		}
		out = append(out, op)
	}
	return out
}

// describeHistory describes the end of a key's history.
func describeHistory(key string, history []attempt) string {
	const shown = 12
	text := key + ":"
	if len(history) > shown {
		text += " …"
	}
	for _, a := range history[max(0, len(history)-shown):] {
		outcome := "ok"
		switch {
		case a.err != nil:
			outcome = "no answer"
		case a.Value == 0:
			outcome = fmt.Sprint(a.got)
		}
		text += fmt.Sprintf(" [%.3f-%.3f s %s: %s]", a.began.Seconds(), a.ended.Seconds(), a.Operation, outcome)
	}
	return text
}
