// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package prober

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fakeProxies answers in place of proxies.
type fakeProxies struct {
	mu            sync.Mutex
	down          map[string]bool
	requests      []string
	notifications int
}

func (w *fakeProxies) readKeys(_ context.Context, proxy string, keys [][]byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests = append(w.requests, fmt.Sprintf("%s %s", proxy, keys[0]))
	if w.down[proxy] || w.down[string(keys[0])] {
		return errors.New(proxy + " does not answer")
	}
	return nil
}

func (w *fakeProxies) setDown(down ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.down = map[string]bool{}
	for _, proxy := range down {
		w.down[proxy] = true
	}
}

func startProber(t *testing.T) (*Prober, *fakeProxies) {
	w := &fakeProxies{}
	p := New(Options{ReadKeys: w.readKeys, Notify: func(string) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.notifications++
	}})
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.Run(ctx)
	}()
	t.Cleanup(func() { stop(); <-ended })
	return p, w
}

func TestProberState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, w := startProber(t)
		p.Ensure("ns/demo", Target{Proxies: []string{"a", "b"}})
		assert.Nil(t, p.Get("ns/demo"), "nobody has been asked yet")
		pass := func(d time.Duration) *State {
			time.Sleep(d)
			synctest.Wait()
			return p.Get("ns/demo")
		}
		state := pass(5 * time.Second)
		require.NotNil(t, state)
		assert.True(t, state.Serves)

		w.setDown("a")
		assert.True(t, pass(time.Minute).Serves, "another proxy answers")

		w.setDown("a", "b")
		assert.True(t, pass(5*time.Second).Serves, "one look may meet an election")
		state = pass(5 * time.Second)
		assert.False(t, state.Serves)
		assert.Contains(t, state.Message, "does not answer")
		assert.Equal(t, 2, w.notifications)

		w.setDown()
		assert.True(t, pass(5*time.Second).Serves)
		assert.Equal(t, 3, w.notifications)

		p.Forget("ns/demo")
		w.requests = nil
		assert.Nil(t, pass(time.Minute))
		assert.Empty(t, w.requests, "a cluster that is left alone")
	})
}

func TestOneSilentCellOfMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, w := startProber(t)
		target := Target{Proxies: []string{"a"}}
		for i := range 4 * keysPerProbe {
			target.Keys = append(target.Keys, fmt.Append(nil, i))
		}
		w.setDown(fmt.Sprint(2 * keysPerProbe))
		p.Ensure("ns/demo", target)
		time.Sleep(time.Minute)
		assert.False(t, p.Get("ns/demo").Serves)
	})
}

func TestSilentClustersDelayNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(Options{ReadKeys: func(ctx context.Context, _ string, _ [][]byte) error {
			<-ctx.Done()
			return ctx.Err()
		}})
		for i := range 200 {
			p.Ensure(fmt.Sprint(i), Target{Proxies: []string{"a"}})
		}
		go p.Run(t.Context())
		time.Sleep(failureThreshold * probeInterval)
		for i := range 200 {
			require.NotNil(t, p.Get(fmt.Sprint(i)), "the state of cluster %d", i)
		}
	})
}

func TestKeysForTurn(t *testing.T) {
	var keys [][]byte
	for i := range 40 {
		keys = append(keys, fmt.Appendf(nil, "%02d", i))
	}
	seen := map[string]bool{}
	for turn := range 40 {
		some := keysForTurn(keys, turn)
		assert.Len(t, some, keysPerProbe)
		for _, key := range some {
			seen[string(key)] = true
		}
	}
	assert.Len(t, seen, len(keys))
	assert.Len(t, keysForTurn(nil, 7), 1)
	assert.Len(t, keysForTurn(keys[:3], 7), 3)
}

func TestReadKeys(t *testing.T) {
	tests := map[string]struct{ reply, fails string }{
		"no value":      {"$-1\r\n", ""},
		"a value":       {"$5\r\na\r\nbc\r\n", ""},
		"an error":      {"-command not support: get\r\n", ""},
		"an empty line": {"\r\n", ""},
		"no reply":      {"", "does not answer a GET of key \"k\""},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			defer l.Close()
			go func() {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					if strings.HasPrefix(lines.Text(), "k") {
						_, _ = conn.Write([]byte(tt.reply))
					}
				}
			}()
			limit := 10 * time.Second
			if tt.fails != "" {
				limit = 50 * time.Millisecond
			}
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			err = ReadKeys(ctx, l.Addr().String(), [][]byte{[]byte("k"), []byte("k2")})
			if tt.fails == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, tt.fails)
		})
	}
	err := ReadKeys(t.Context(), "127.0.0.1:1", [][]byte{[]byte("k")})
	require.ErrorContains(t, err, "connect to a proxy")
}
