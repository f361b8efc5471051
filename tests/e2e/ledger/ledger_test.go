// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package ledger

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fakeStore is a store whose behaviour a test can define for the n-th command since its start.
type fakeStore struct {
	mu     sync.Mutex
	n      int // commands so far
	now    map[string]int64
	before map[string]int64 // each key's previous value

	set         func(n int) (keep bool, err error)
	get         func(n int) (stale bool, err error)
	swaps       bool // the first two answers in every other pipeline are swapped
	pipelines   int
	connections int
}

func newFakeStore() *fakeStore {
	return &fakeStore{
		now: map[string]int64{}, before: map[string]int64{},
		set: func(int) (bool, error) { return true, nil }, get: func(int) (bool, error) { return false, nil },
	}
}

// fakeClient is a connection to a fakeStore.
type fakeClient struct{ *fakeStore }

func (m *fakeStore) newClient() Client {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.connections++
	return fakeClient{m}
}

func (fakeClient) Close() {}

func (m *fakeStore) Do(_ context.Context, pipeline []Operation) []Answer {
	m.mu.Lock()
	defer m.mu.Unlock()
	answers := make([]Answer, len(pipeline))
	for i, o := range pipeline {
		answers[i] = m.execute(o)
	}
	if m.pipelines++; m.swaps && len(answers) > 1 && m.pipelines%2 == 0 {
		answers[0], answers[1] = answers[1], answers[0]
	}
	return answers
}

func (m *fakeStore) execute(o Operation) Answer {
	m.n++
	if o.Value != 0 {
		keep, err := m.set(m.n)
		if keep {
			m.before[o.Key], m.now[o.Key] = m.now[o.Key], o.Value
		}
		return Answer{"OK", err}
	}
	stale, err := m.get(m.n)
	value := m.now[o.Key]
	if stale {
		value = m.before[o.Key]
	}
	if value == 0 {
		return Answer{"", err}
	}
	return Answer{strconv.FormatInt(value, 10), err}
}

func (m *fakeStore) commands() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.n
}

// runLoad runs a load until the store has received n commands.
func runLoad(t *testing.T, m *fakeStore, n int) (*Ledger, Report) {
	t.Helper()
	l := Start(t.Context(), Options{
		Connect: m.newClient, Clients: 3, Pipeline: 4, Pause: 100 * time.Microsecond, Prefix: "k", Keys: 2,
		Span: 20 * time.Millisecond,
	})
	require.Eventually(t, func() bool { return m.commands() >= n }, 20*time.Second, time.Millisecond)
	return l, l.Stop()
}

// checkRepairedStore makes the store work correctly and then checks the ledger.
func checkRepairedStore(t *testing.T, l *Ledger, m *fakeStore) Verdict {
	t.Helper()
	sound := newFakeStore()
	m.mu.Lock()
	m.set, m.get, m.swaps = sound.set, sound.get, false
	m.mu.Unlock()
	v, err := l.Check(t.Context())
	require.NoError(t, err)
	return v
}

func TestSoundStorePasses(t *testing.T) {
	m := newFakeStore()
	l, r := runLoad(t, m, 300)
	v := checkRepairedStore(t, l, m)
	assert.Empty(t, v.Swapped)
	assert.Empty(t, v.Lost)
	assert.Empty(t, v.Inconsistent)
	assert.Equal(t, r.Writes, v.Acknowledged)
	assert.Positive(t, r.Reads)
	assert.Empty(t, r.Failed)
	assert.Equal(t, 4, m.connections, "one connection for each client and one for the check")
}

// The ledger must find writes that were acknowledged but dropped. The final check finds the last write of a
// key, and the reads during the load find any other.
func TestDroppedWriteIsFound(t *testing.T) {
	m := newFakeStore()
	m.set = func(n int) (bool, error) { return n%10 != 0, nil }
	l, _ := runLoad(t, m, 600)
	v := checkRepairedStore(t, l, m)
	assert.NotEmpty(t, append(v.Lost, v.Inconsistent...))
}

// The final read shows a lost write only if no later write has replaced its value.
func TestDroppedLastWriteIsLost(t *testing.T) {
	history := []attempt{
		acknowledgedWrite(1, "k", 1, 0, 10), acknowledgedWrite(2, "k", 2, 20, 30), // the store drops the second one
		answeredRead(3, "k", 1, 40, 50, true),
	}
	v, err := checkHistories(t.Context(), history)
	require.NoError(t, err)
	require.Len(t, v.Lost, 1)
	assert.Contains(t, v.Lost[0], "SET k 2: ok")
	assert.Empty(t, v.Inconsistent)
}

func TestStaleReadIsFound(t *testing.T) {
	m := newFakeStore()
	m.get = func(n int) (bool, error) { return n%20 == 0, nil }
	l, _ := runLoad(t, m, 600)
	v := checkRepairedStore(t, l, m)
	assert.Empty(t, v.Lost, "all writes are there")
	assert.NotEmpty(t, v.Inconsistent)
}

// A write without an answer may or may not have taken effect. Both are correct.
func TestUnansweredWrites(t *testing.T) {
	for name, keep := range map[string]bool{"happened": true, "did not happen": false} {
		t.Run(name, func(t *testing.T) {
			m := newFakeStore()
			m.set = func(n int) (bool, error) {
				if n%7 == 0 {
					return keep, context.DeadlineExceeded
				}
				return true, nil
			}
			l, r := runLoad(t, m, 300)
			v := checkRepairedStore(t, l, m)
			assert.Empty(t, v.Lost)
			assert.Empty(t, v.Inconsistent)
			assert.NotEmpty(t, r.Failed)
			assert.Zero(t, r.GaveUp, "the writes were retried")
			assert.Greater(t, m.connections, 4, "on other connections")
		})
	}
}

// After an outage, a key has many attempts that may have taken effect at any time. The check must cope with them.
func TestOutageInFullPipelines(t *testing.T) {
	m := newFakeStore()
	m.set = func(n int) (bool, error) {
		if n < 4000 {
			return n%3 == 0, context.DeadlineExceeded
		}
		return true, nil
	}
	l := Start(t.Context(), Options{Connect: m.newClient, Pause: 100 * time.Microsecond, Prefix: "k"})
	require.Eventually(t, func() bool { return m.commands() > 6000 }, 20*time.Second, time.Millisecond)
	l.Stop()
	began := time.Now()
	v := checkRepairedStore(t, l, m)
	assert.Empty(t, append(v.Lost, v.Inconsistent...))
	assert.Less(t, time.Since(began), 5*time.Second)
}

// Elasticell's own proxy answers the requests of a pipeline in any order.
func TestSwappedAnswerIsFound(t *testing.T) {
	m := newFakeStore()
	m.swaps = true
	l, _ := runLoad(t, m, 300)
	assert.NotEmpty(t, checkRepairedStore(t, l, m).Swapped)
}

func TestReadAnswer(t *testing.T) {
	read, write := Operation{Key: "k"}, Operation{Key: "k", Value: 7}
	for _, test := range []struct {
		operation Operation
		text      string
		want      int64
		foreign   bool
	}{
		{read, "", 0, false}, {read, "5", 5, false}, {read, "OK", 0, true},
		{write, "OK", 0, false}, {write, "", 0, true}, {write, "5", 0, true},
	} {
		got, err := test.operation.readAnswer(Answer{Text: test.text})
		assert.Equal(t, test.want, got, "%s: %q", test.operation, test.text)
		assert.Equal(t, test.foreign, errors.Is(err, errForeign), "%s: %q", test.operation, test.text)
	}
}

// Each case is a small history and its expected verdict.
func TestCheckHistories(t *testing.T) {
	const good, swapped, lost, inconsistent = "good", "swapped", "lost", "inconsistent"
	for _, test := range []struct {
		name    string
		history []attempt
		want    string
	}{
		{
			name: "read of the last value",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 10), answeredRead(2, "k", 1, 20, 30, false),
				answeredRead(2, "k", 1, 40, 50, true),
			},
			want: good,
		},
		{name: "never written", history: []attempt{answeredRead(1, "k", 0, 0, 10, true)}, want: good},
		{
			name: "rivals, either may be the last",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 20), acknowledgedWrite(2, "k", 2, 10, 30),
				answeredRead(3, "k", 1, 40, 50, true),
			},
			want: good,
		},
		{
			name:    "a value that nobody wrote",
			history: []attempt{acknowledgedWrite(1, "k", 1, 0, 10), answeredRead(2, "k", 9, 20, 30, true)}, want: lost,
		},
		{
			name: "a value whose write found no connection",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 10),
				{Operation: Operation{"k", 9}, began: 12, ended: 14, err: &net.OpError{Op: "dial"}},
				answeredRead(2, "k", 9, 20, 30, true),
			},
			want: lost,
		},
		{
			name: "the value of another key",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 10), acknowledgedWrite(1, "l", 2, 0, 10),
				answeredRead(2, "k", 2, 20, 30, false),
			},
			want: swapped,
		},
		{
			name:    "all gone",
			history: []attempt{acknowledgedWrite(1, "k", 1, 0, 10), answeredRead(2, "k", 0, 20, 30, true)}, want: lost,
		},
		{
			name: "stale, and right in the end",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 10), acknowledgedWrite(1, "k", 2, 20, 30),
				answeredRead(2, "k", 1, 40, 50, false), answeredRead(2, "k", 2, 60, 70, true),
			},
			want: inconsistent,
		},
		{
			name: "an attempt without an answer happens much later",
			history: []attempt{
				unansweredWrite(1, "k", 1, 0, 10), acknowledgedWrite(2, "k", 2, 20, 30),
				answeredRead(3, "k", 2, 35, 38, false), answeredRead(3, "k", 1, 40, 50, true),
			},
			want: good,
		},
		{
			name: "but not before its begin",
			history: []attempt{
				answeredRead(3, "k", 1, 0, 5, false), unansweredWrite(1, "k", 1, 10, 20),
				answeredRead(3, "k", 0, 30, 40, true),
			},
			want: inconsistent,
		},
		{
			name: "tried again: the first attempt comes after a newer value",
			history: []attempt{
				unansweredWrite(1, "k", 1, 0, 10), acknowledgedWrite(1, "k", 1, 20, 30),
				acknowledgedWrite(2, "k", 2, 40, 50), answeredRead(3, "k", 1, 60, 70, true),
			},
			want: good,
		},
		{
			name: "a read without an answer says nothing",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 10),
				{Operation: Operation{Key: "k"}, began: 20, ended: 30, err: context.DeadlineExceeded},
				answeredRead(2, "k", 1, 40, 50, true),
			},
			want: good,
		},
		{
			name: "keys do not mix",
			history: []attempt{
				acknowledgedWrite(1, "k", 1, 0, 10), acknowledgedWrite(1, "l", 2, 20, 30),
				answeredRead(2, "k", 1, 40, 50, true), answeredRead(2, "l", 2, 60, 70, true),
			},
			want: good,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			v, err := checkHistories(t.Context(), test.history)
			require.NoError(t, err)
			got := good
			switch {
			case len(v.Swapped) > 0:
				got = swapped
			case len(v.Lost) > 0:
				got = lost
			case len(v.Inconsistent) > 0:
				got = inconsistent
			}
			assert.Equal(t, test.want, got, "%v", v)
		})
	}
}

// An outage with hundreds of unanswered attempts must not slow down the check.
func TestCheckHistoriesAfterOutage(t *testing.T) {
	var history []attempt
	for i := range 400 {
		at := time.Duration(i)
		history = append(history, unansweredWrite(i%8, "k", int64(i%8+1), 10*at, 10*at+5))
	}
	history = append(history, acknowledgedWrite(1, "k", 2, 5000, 5010), answeredRead(2, "k", 2, 5020, 5030, false),
		answeredRead(3, "k", 2, 6000, 6010, true))
	began := time.Now()
	v, err := checkHistories(t.Context(), history)
	require.NoError(t, err)
	assert.Empty(t, v.Lost)
	assert.Less(t, time.Since(began), 5*time.Second)
}

func acknowledgedWrite(client int, key string, value int64, began, ended time.Duration) attempt {
	return attempt{Operation: Operation{key, value}, client: client, began: began, ended: ended}
}

func unansweredWrite(client int, key string, value int64, began, ended time.Duration) attempt {
	a := acknowledgedWrite(client, key, value, began, ended)
	a.err = context.DeadlineExceeded
	return a
}

func answeredRead(client int, key string, got int64, began, ended time.Duration, final bool) attempt {
	return attempt{Operation: Operation{Key: key}, client: client, began: began, ended: ended, got: got, final: final}
}
