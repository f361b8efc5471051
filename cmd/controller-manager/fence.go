// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// fence stops an operator that was suspended, and resumes after its lease has expired, from sending the
// requests that it had prepared. Another operator may be active by then. Preconditions protect only the
// object that is written; the fence protects everything else. It cannot stop a request that was already on
// its way when the process was suspended.
type fence struct{ leaseCheck atomic.Pointer[func() error] }

// renewalLock is the lock of a lease that remembers when its last successful renewal was sent. Other
// operators count the lease's duration from when they see the renewal. That is never before it was sent, but
// may be long before its answer arrives here.
type renewalLock struct {
	resourcelock.Interface
	lastRenewal atomic.Pointer[time.Time]
}

// Create implements resourcelock.Interface.
func (l *renewalLock) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return l.trackRenewal(record, func() error { return l.Interface.Create(ctx, record) })
}

// Update implements resourcelock.Interface.
func (l *renewalLock) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return l.trackRenewal(record, func() error { return l.Interface.Update(ctx, record) })
}

func (l *renewalLock) trackRenewal(record resourcelock.LeaderElectionRecord, write func() error) error {
	now := time.Now()
	err := write()
	if err == nil && record.HolderIdentity == l.Identity() {
		l.lastRenewal.Store(&now)
	}
	return err
}

// sinceRenewal returns how long ago the lease was renewed, which is very long if it never was.
func (l *renewalLock) sinceRenewal() time.Duration {
	var sent time.Time
	if last := l.lastRenewal.Load(); last != nil {
		sent = *last
	}
	return time.Since(sent)
}

// setLeaseCheck sets the function that returns why the lease no longer holds. The function returns nil if the
// lease holds or none is used.
func (f *fence) setLeaseCheck(check func() error) { f.leaseCheck.Store(&check) }

// check returns why nothing may be sent, or nil.
func (f *fence) check() error {
	if check := f.leaseCheck.Load(); check != nil {
		return (*check)()
	}
	return nil
}

// Wrap returns a transport that sends no writes without the lease. Writes of the lease itself always pass.
func (f *fence) Wrap(next http.RoundTripper) http.RoundTripper { return &fencedTransport{f, next} }

type fencedTransport struct {
	fence *fence
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *fencedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet || r.Method == http.MethodHead ||
		strings.Contains(r.URL.Path, "/apis/coordination.k8s.io/") {
		return t.next.RoundTrip(r)
	}
	if err := t.fence.check(); err != nil {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, fmt.Errorf("%s %s is not sent, since the lease has expired and another operator may be active: %w",
			r.Method, r.URL.Path, err)
	}
	return t.next.RoundTrip(r)
}
