// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Config holds the upstream of a gateway and the limits for its clients.
type Config struct {
	// Upstream is the address of Elasticell's proxy.
	Upstream string
	// Users holds the users who may connect. If it is nil, anyone may connect.
	Users *Users

	// MaxClients limits client connections, MaxUpstreamConnections those to the upstream. Each upstream
	// connection handles one request at a time.
	MaxClients, MaxUpstreamConnections int
	// MaxPipeline is how many requests of one client are processed at the same time.
	MaxPipeline int
	// MaxRequest limits the bytes of one request, MaxMemory those of all large requests and replies together.
	MaxRequest, MaxMemory int64
	// Timeout limits the wait for the upstream's answer, including retries.
	Timeout time.Duration
	// IdleTimeout is how long a client may stay silent. SlowTimeout is how long it may take to send one
	// request or to read a reply.
	IdleTimeout, SlowTimeout time.Duration
	// DrainTimeout is how long clients may stay after the gateway is told to stop. Each client is
	// disconnected after its next reply.
	DrainTimeout time.Duration

	Log *slog.Logger
}

// DefaultConfig returns the configuration for a proxy in the same pod.
func DefaultConfig() Config {
	return Config{
		Upstream: "127.0.0.1:6378", MaxClients: 2000, MaxUpstreamConnections: 1000, MaxPipeline: 64,
		MaxRequest: 64 << 20, MaxMemory: 256 << 20,
		Timeout: 10 * time.Second, IdleTimeout: time.Hour, SlowTimeout: 30 * time.Second, DrainTimeout: 5 * time.Second,
		Log: slog.Default(),
	}
}

// Gateway serves clients on any number of listeners.
type Gateway struct {
	Config
	started time.Time
	pool    *pool
	metrics *metrics

	memory   atomic.Int64
	stopping atomic.Bool // disconnect clients after their next reply
	stopped  atomic.Bool // disconnect clients without waiting for one

	mu       sync.Mutex
	sessions map[int64]*session
	lastID   int64
}

// New returns a gateway and registers its metrics.
func New(c Config, registry prometheus.Registerer) *Gateway {
	g := &Gateway{
		Config: c, started: time.Now(), pool: &pool{addr: c.Upstream, limit: c.MaxUpstreamConnections},
		sessions: map[int64]*session{},
	}
	g.metrics = newMetrics(registry, g)
	return g
}

// Serve accepts clients until ctx ends, and returns once they have all left. If secure is set, clients must
// use TLS.
func (g *Gateway) Serve(ctx context.Context, listener net.Listener, secure *tls.Config) error {
	return g.serve(ctx, listener, secure, false)
}

// ServeProbes is Serve for clients that check whether keys can be read. They need no password, may only send
// GET, and get OK instead of the value. Without an answer from Elasticell, they are disconnected.
func (g *Gateway) ServeProbes(ctx context.Context, listener net.Listener) error {
	return g.serve(ctx, listener, nil, true)
}

func (g *Gateway) serve(ctx context.Context, listener net.Listener, secure *tls.Config, isProbe bool) error {
	stop := context.AfterFunc(ctx, func() {
		g.stopping.Store(true)
		// Clients that have already connected are still waiting to be accepted. Closing the listener now
		// would cut them off.
		l, ok := listener.(interface{ SetDeadline(time.Time) error })
		if !ok || l.SetDeadline(time.Now().Add(acceptGrace)) != nil {
			_ = listener.Close()
		}
	})
	defer stop()
	go g.closeIdleUpstreams(ctx)
	var clients sync.WaitGroup
	for {
		conn, err := listener.Accept()
		switch {
		case err == nil:
			if s := g.admitClient(conn, isProbe); s != nil {
				clients.Go(func() { g.serveClient(s, secure) })
			}
		case ctx.Err() != nil:
			_ = listener.Close()
			g.drainClients(&clients)
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept clients: %w", err)
		default: // too many open files, or the client has already left
			g.Log.Warn("Cannot accept a client", "error", err)
			time.Sleep(retryPause)
		}
	}
}

// acceptGrace is how long a stopping gateway still accepts clients that have already connected.
const acceptGrace = 100 * time.Millisecond

// maxUpstreamIdle is how long an unused connection to the upstream is kept.
const maxUpstreamIdle = time.Minute

func (g *Gateway) closeIdleUpstreams(ctx context.Context) {
	ticker := time.NewTicker(maxUpstreamIdle / 2)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			g.pool.closeIdle(now.Add(-maxUpstreamIdle))
		}
	}
}

// extraProbes is how many probes may connect beyond MaxClients. A full gateway still serves its clients.
const extraProbes = 16

// admitClient opens a session, unless there are too many clients.
func (g *Gateway) admitClient(conn net.Conn, isProbe bool) *session {
	g.mu.Lock()
	defer g.mu.Unlock()
	if extra := len(g.sessions) - g.MaxClients; extra >= extraProbes || extra >= 0 && !isProbe {
		g.metrics.refusedClients.Inc()
		_ = conn.SetWriteDeadline(time.Now().Add(retryPause))
		_, _ = conn.Write(appendError(nil, "ERR max number of clients reached"))
		_ = conn.Close()
		return nil
	}
	g.lastID++
	now := time.Now()
	s := &session{
		g: g, conn: conn, isProbe: isProbe, id: g.lastID, since: now, waitingSince: now,
		buffer: make([]byte, idleBufferSize), parser: parser{limit: int(g.MaxRequest)},
	}
	s.identity = g.initialIdentity()
	g.sessions[s.id] = s
	return s
}

// serveClient serves a client until it leaves.
func (g *Gateway) serveClient(s *session, secure *tls.Config) {
	raw := s.conn
	defer func() {
		_ = raw.Close()
		s.releaseMemory()
		g.mu.Lock()
		delete(g.sessions, s.id)
		g.mu.Unlock()
	}()
	if secure != nil {
		conn := tls.Server(raw, secure)
		_ = raw.SetDeadline(time.Now().Add(min(g.SlowTimeout, 10*time.Second)))
		if err := conn.Handshake(); err != nil {
			g.metrics.failedHandshakes.Inc()
			g.Log.Debug("TLS handshake with a client failed", "client", raw.RemoteAddr(), "error", err)
			return
		}
		_ = raw.SetDeadline(time.Time{})
		g.mu.Lock()
		s.conn = conn
		g.mu.Unlock()
	}
	if err := s.serve(); err != nil {
		g.Log.Debug("Client disconnected", "client", raw.RemoteAddr(), "reason", err)
	}
}

// drainClients waits for the clients of one listener to leave. It disconnects all remaining clients when
// DrainTimeout has passed.
func (g *Gateway) drainClients(clients *sync.WaitGroup) {
	gone := make(chan struct{})
	go func() {
		clients.Wait()
		close(gone)
	}()
	select {
	case <-gone:
		return
	case <-time.After(g.DrainTimeout):
	}
	g.stopped.Store(true)
	// Clients with a request in progress still get their replies.
	end := time.After(g.Timeout)
	for {
		g.mu.Lock()
		for _, s := range g.sessions {
			_ = s.conn.SetReadDeadline(time.Now())
		}
		g.mu.Unlock()
		select {
		case <-gone:
			return
		case <-time.After(retryPause):
		case <-end:
			g.mu.Lock()
			defer g.mu.Unlock()
			for _, s := range g.sessions {
				_ = s.rawConn().Close()
			}
			return
		}
	}
}
