// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package ledger writes to and reads from a cluster at a steady rate, and records every attempt with its time
// and answer. At the end it checks that each answer belongs to its request, that no acknowledged write was
// lost, and that the history of each key is linearizable.
package ledger

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// Client is a connection to the cluster under test.
type Client interface {
	// Do sends a pipeline of operations and returns their answers, in the same order. It ends when ctx does.
	Do(ctx context.Context, pipeline []Operation) []Answer
	Close()
}

// Operation is a write of a unique value, or a read if Value is 0.
type Operation struct {
	Key   string
	Value int64
}

// Answer is the reply to an operation. Text is OK for a write, and the value for a read, or "" if the key was
// never set. Err means that there was no answer.
type Answer struct {
	Text string
	Err  error
}

// errForeign is the error of an attempt whose answer belongs to another request.
var errForeign = errors.New("the answer belongs to another request")

// readAnswer returns the value in an answer to the operation, which is 0 for a write and for a missing key.
func (o Operation) readAnswer(a Answer) (int64, error) {
	if a.Err != nil {
		return 0, a.Err
	}
	if o.Value != 0 && a.Text == "OK" || o.Value == 0 && a.Text == "" {
		return 0, nil
	}
	if value, err := strconv.ParseInt(a.Text, 10, 64); err == nil && o.Value == 0 {
		return value, nil
	}
	return 0, fmt.Errorf("%w: %q", errForeign, a.Text)
}

// Options configure a Ledger. Zero values select the defaults.
type Options struct {
	// Connect opens a connection. It is called again after each failed attempt.
	Connect func() Client
	// Clients is the number of connections, 8 by default. Each is shared by several users, whose operations
	// it sends in pipelines of 1 to Pipeline, 32 by default.
	Clients, Pipeline int
	// Pause is the average time between two operations of a client, 40 ms by default.
	Pause time.Duration
	// AttemptTimeout limits one attempt, 2 s by default. OperationTimeout limits an operation with all its
	// retries, 2 minutes by default.
	AttemptTimeout, OperationTimeout time.Duration
	// Prefix begins every key. All clients share a set of Keys keys, 16 by default, and switch to a new set
	// after each Span, 4 s by default. So clients compete for each key, and its history stays short enough to
	// check.
	Prefix string
	Keys   int
	Span   time.Duration
}

func (o *Options) setDefaults() {
	setDefault(&o.Clients, 8)
	setDefault(&o.Pipeline, 32)
	setDefault(&o.Pause, 40*time.Millisecond)
	setDefault(&o.AttemptTimeout, 2*time.Second)
	setDefault(&o.OperationTimeout, 2*time.Minute)
	setDefault(&o.Keys, 16)
	setDefault(&o.Span, 4*time.Second)
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// Ledger is a load on a cluster and the record of its operations.
type Ledger struct {
	options Options
	begin   time.Time
	stop    context.CancelFunc
	running sync.WaitGroup
	// values provides a unique value for each write, so that a read shows which write it saw.
	values atomic.Int64

	mu     sync.Mutex
	record record
}

// Start starts the clients.
func Start(ctx context.Context, o Options) *Ledger {
	o.setDefaults()
	ctx, stop := context.WithCancel(ctx)
	l := &Ledger{options: o, begin: time.Now(), stop: stop}
	for i := range o.Clients {
		l.running.Go(func() { l.runClient(ctx, i) })
	}
	return l
}

// runClient runs one client until ctx ends. It completes a pipeline that has begun.
func (l *Ledger) runClient(ctx context.Context, id int) {
	client := l.options.Connect()
	defer func() { client.Close() }()
	for ctx.Err() == nil {
		pipeline := l.nextPipeline()
		client = l.runPipeline(context.WithoutCancel(ctx), id, client, pipeline)
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(len(pipeline)) * l.options.Pause):
		}
	}
}

// nextPipeline returns operations on the current keys. One in four is a read. Short pipelines are the most
// frequent.
func (l *Ledger) nextPipeline() []Operation {
	pipeline := make([]Operation, 1+rand.IntN(1+rand.IntN(l.options.Pipeline)))
	for i := range pipeline {
		pipeline[i].Key = fmt.Sprintf("%s-%d-%d", l.options.Prefix, time.Since(l.begin)/l.options.Span,
			rand.IntN(l.options.Keys))
		if rand.IntN(4) > 0 {
			pipeline[i].Value = l.values.Add(1)
		}
	}
	return pipeline
}

// retryPause keeps a client from flooding a proxy that refuses its attempts.
const retryPause = 20 * time.Millisecond

// runPipeline repeats operations until all of them are answered or time out. It uses a new connection for each
// retry and returns the last one.
func (l *Ledger) runPipeline(ctx context.Context, id int, client Client, pipeline []Operation) Client {
	began := time.Since(l.begin)
	for {
		attempts := l.try(ctx, client, pipeline)
		waited := attempts[0].ended - began
		gaveUp := waited > l.options.OperationTimeout
		pipeline = nil
		for _, a := range attempts {
			a.client = id
			l.recordAttempt(a, waited, gaveUp && a.err != nil)
			if a.err != nil {
				pipeline = append(pipeline, a.Operation)
			}
		}
		if len(pipeline) == 0 {
			return client
		}
		client.Close()
		client = l.options.Connect()
		if gaveUp {
			return client
		}
		time.Sleep(retryPause)
	}
}

// try sends a pipeline once and returns an attempt for each operation.
func (l *Ledger) try(ctx context.Context, client Client, pipeline []Operation) []attempt {
	ctx, cancel := context.WithTimeout(ctx, l.options.AttemptTimeout)
	defer cancel()
	began := time.Since(l.begin)
	answers := client.Do(ctx, pipeline)
	ended := time.Since(l.begin)
	attempts := make([]attempt, len(pipeline))
	for i, o := range pipeline {
		attempts[i] = attempt{Operation: o, began: began, ended: ended}
		attempts[i].got, attempts[i].err = o.readAnswer(answers[i])
	}
	return attempts
}

func (l *Ledger) recordAttempt(a attempt, waited time.Duration, gaveUp bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.add(a, waited, gaveUp)
}

// Stop ends the load after the operations that have begun, and returns a report.
func (l *Ledger) Stop() Report {
	l.stop()
	l.running.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.record.report(time.Since(l.begin))
}

// Check reads every key once more and checks all histories. Call Stop first. An error means that a key could
// not be read, or a history could not be checked, before ctx ended.
func (l *Ledger) Check(ctx context.Context) (Verdict, error) {
	client := l.options.Connect()
	defer func() { client.Close() }()
	var reads []Operation
	for _, key := range l.record.keys() {
		reads = append(reads, Operation{Key: key})
	}
	for len(reads) > 0 {
		n := min(len(reads), l.options.Pipeline)
		var failed error
		for _, a := range l.try(ctx, client, reads[:n]) {
			if a.err != nil {
				failed = fmt.Errorf("read %s at the end: %w", a.Key, a.err)
				reads = append(reads, a.Operation)
				continue
			}
			a.final = true
			l.record.attempts = append(l.record.attempts, a)
		}
		reads = reads[n:]
		if failed == nil {
			continue
		}
		if ctx.Err() != nil {
			return Verdict{}, failed
		}
		client.Close()
		client = l.options.Connect()
		time.Sleep(retryPause)
	}
	return checkHistories(ctx, l.record.attempts)
}
