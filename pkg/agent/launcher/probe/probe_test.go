// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// startServer accepts connections on loopback and passes each of them to do, until the test ends.
func startServer(t *testing.T, do func(net.Conn)) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				do(conn)
			}()
		}
	}()
	return listener.Addr().String()
}

// closedAddress returns an address on which nothing listens.
func closedAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, listener.Close())
	return listener.Addr().String()
}

// runWithTimeout fails the test if do overruns its timeout. Such probes would pile up in the pod.
func runWithTimeout(t *testing.T, timeout time.Duration, do func(context.Context) error) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	began := time.Now()
	err := do(ctx)
	assert.Less(t, time.Since(began), timeout+2*time.Second)
	return err
}

func TestPing(t *testing.T) {
	reply := func(text string) func(net.Conn) {
		return func(conn net.Conn) {
			// Without an argument, PING would make a proxy exit if it has no route yet.
			want := "*2\r\n$4\r\nPING\r\n$5\r\nready\r\n"
			request := make([]byte, len(want))
			if _, err := io.ReadFull(conn, request); err != nil || string(request) != want {
				return
			}
			_, _ = io.WriteString(conn, text)
		}
	}
	tests := []struct {
		name    string
		proxy   func(net.Conn)
		timeout time.Duration
		want    string // "" if the probe succeeds
	}{
		{name: "pong", proxy: reply("+PONG\r\n"), timeout: 5 * time.Second},
		{
			name: "pong in pieces",
			proxy: func(conn net.Conn) {
				reply("+PO")(conn)
				_, _ = io.WriteString(conn, "NG\r\n")
			},
			timeout: 5 * time.Second,
		},
		{
			name: "an error", proxy: reply("-command not support: ping\r\n"), timeout: 5 * time.Second,
			want: `answers PING with "-command not support: ping", want +PONG`,
		},
		{name: "something else", proxy: reply("+OK\r\n"), timeout: 5 * time.Second, want: `answers PING with "+OK"`},
		{name: "closes", proxy: reply(""), timeout: 5 * time.Second, want: "read answer"},
		{name: "no line ending", proxy: reply("+PONG"), timeout: 5 * time.Second, want: "read answer"},
		{
			name: "hangs", proxy: func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) },
			timeout: 200 * time.Millisecond, want: "did not answer PING in time",
		},
		{
			name: "never ends its line",
			proxy: func(conn net.Conn) {
				for {
					if _, err := conn.Write(make([]byte, 1024)); err != nil {
						return
					}
				}
			},
			timeout: 5 * time.Second,
			want:    "read answer",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			address := startServer(t, tt.proxy)
			err := runWithTimeout(t, tt.timeout, func(ctx context.Context) error { return Ping(ctx, address) })
			if tt.want == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, tt.want)
			assert.NotContains(t, err.Error(), "\n")
		})
	}
	require.ErrorContains(t, Ping(t.Context(), closedAddress(t)), "connection refused")
}

func TestTCP(t *testing.T) {
	// A store accepts connections but never speaks first.
	address := startServer(t, func(conn net.Conn) { _, _ = bufio.NewReader(conn).ReadString('\n') })
	require.NoError(t, TCP(t.Context(), address))
	require.ErrorContains(t, TCP(t.Context(), closedAddress(t)), "connect: ")
}

func TestPD(t *testing.T) {
	tests := []struct {
		name   string
		status int
		body   string
		want   string
	}{
		{"well", 200, `{"health":"true"}`, ""},
		{"well, as later etcds say it", 200, `{"health":"true","reason":""}`, ""},
		{"removed", 503, `{"health":"false"}`, "503 Service Unavailable"},
		{"well with the wrong status", 500, `{"health":"true"}`, "500 Internal Server Error"},
		{"not well with the right one", 200, `{"health":"false"}`, `want 200 and {"health":"true"}`},
		{"something else", 200, `hello`, `"hello"`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/health" {
					http.NotFound(w, r)
					return
				}
				w.WriteHeader(tt.status)
				_, _ = w.Write([]byte(tt.body))
			}))
			defer server.Close()
			err := PD(t.Context(), server.URL)
			if tt.want == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, tt.want)
		})
	}
	require.ErrorContains(t, PD(t.Context(), "http://"+closedAddress(t)), "connection refused")
	require.ErrorContains(t, PD(t.Context(), "http://:2379:1"), "/health")
}

func TestPDTimesOut(t *testing.T) {
	address := startServer(t, func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) })
	err := runWithTimeout(t, 200*time.Millisecond, func(ctx context.Context) error {
		return PD(ctx, "http://"+address)
	})
	require.ErrorIs(t, err, context.DeadlineExceeded)
}
