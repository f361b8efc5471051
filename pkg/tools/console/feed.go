// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"bytes"
	"context"
	"encoding/json"
	"sync"
)

// feed holds the latest state of something while somebody follows it.
type feed struct {
	mu    sync.Mutex
	state []byte
	// changed is closed when there is a newer state.
	changed   chan struct{}
	followers int
	stop      context.CancelFunc
}

// failure is what the page shows instead of a state.
type failure struct {
	Error string `json:"error"`
}

// publish replaces the state by what view returns, unless it is the same. An error of view takes its place.
func (f *feed) publish(view func() (any, error)) {
	var state []byte
	err := guarded(func() error {
		v, err := view()
		if err == nil {
			state, err = json.Marshal(v)
		}
		return err
	})
	if err != nil {
		state, _ = json.Marshal(failure{err.Error()}) // a string can always be encoded
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !bytes.Equal(state, f.state) {
		close(f.changed)
		f.state, f.changed = state, make(chan struct{})
	}
}

// latest returns the state, or nil before the first, and a channel that is closed when there is a newer one.
func (f *feed) latest() ([]byte, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state, f.changed
}

// feeds holds the feeds that somebody follows, by name.
type feeds struct {
	mu  sync.Mutex
	all map[string]*feed
}

// follow returns a feed. Its first follower starts run, which publishes until its context ends. That happens when the
// last follower has called leave.
func (x *feeds) follow(name string, run func(context.Context, *feed)) (f *feed, leave func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if f = x.all[name]; f == nil {
		f = &feed{changed: make(chan struct{})}
		var ctx context.Context
		ctx, f.stop = context.WithCancel(context.Background())
		x.all[name] = f
		go run(ctx, f)
	}
	f.followers++
	return f, func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		if f.followers--; f.followers == 0 {
			delete(x.all, name)
			f.stop()
		}
	}
}
