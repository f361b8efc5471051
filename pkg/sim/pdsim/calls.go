// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"net/http"
	"time"
)

// Call is a request that reached a PD.
type Call struct {
	At     time.Time
	Member string
	// Method is GET for all reads, even though etcd's gateway expects them as POST.
	Method string
	// Path includes the query.
	Path string
	// NoForwarding is set if the request forbids forwarding.
	NoForwarding bool
}

// calls holds the latest calls and counts all of them.
type calls struct {
	keep  int
	last  []Call
	total int
}

func (pd *PD) recordCall(name string, r *http.Request) {
	c := Call{
		At: pd.config.Now(), Member: name, Method: r.Method, Path: r.URL.RequestURI(),
		NoForwarding: r.Header.Get(noForwardingHeader) != "",
	}
	if r.URL.Path == rangePath {
		c.Method = http.MethodGet
	}
	pd.mu.Lock()
	pd.calls.total++
	if keep := pd.calls.keep; keep > 0 {
		if len(pd.calls.last) >= 2*keep {
			pd.calls.last = append(pd.calls.last[:0], pd.calls.last[len(pd.calls.last)-keep+1:]...)
		}
		pd.calls.last = append(pd.calls.last, c)
	}
	pd.mu.Unlock()
	if pd.config.OnCall != nil {
		pd.config.OnCall(c)
	}
}

// Calls returns the recorded requests, oldest first.
func (pd *PD) Calls() []Call {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	last := pd.calls.last
	if keep := pd.calls.keep; len(last) > keep {
		last = last[len(last)-keep:]
	}
	return append([]Call(nil), last...)
}

// CallCount returns the number of requests since New or ResetCalls.
func (pd *PD) CallCount() int {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return pd.calls.total
}

// ResetCalls deletes the recorded requests and resets the count.
func (pd *PD) ResetCalls() {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	pd.calls.last, pd.calls.total = nil, 0
}
