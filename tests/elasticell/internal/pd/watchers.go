// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"context"
	"encoding/gob"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/queue"
)

// watchers notifies the proxies of moved cells. One goroutine notifies one proxy after another, and connects
// as long as the kernel tries. So a proxy that does not respond blocks the notifications to all others. A
// proxy that cannot be reached is paused until its next heartbeat, and then fetches all routes. A registered
// address is never removed.
type watchers struct {
	silence time.Duration // after which a proxy without heartbeats is paused
	pending *queue.Queue[string]

	mu  sync.Mutex
	all map[string]*watcher // by address

	// lines is held while a proxy is dialled, and is needed to pause any proxy. As in upstream, pausing waits
	// for it while holding mu, which can block the whole PD.
	lines sync.Mutex
	conns map[string]*line
}

type watcher struct {
	paused bool
	news   []pdrpc.Notification // not sent yet
	timer  *time.Timer
}

type line struct {
	conn net.Conn
	out  *gob.Encoder
}

func newWatchers(silence time.Duration) *watchers {
	return &watchers{
		silence: silence, pending: queue.New[string](), all: map[string]*watcher{}, conns: map[string]*line{},
	}
}

func (w *watchers) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.all)
}

// register registers a proxy, and tells it to fetch all routes.
func (w *watchers) register(addr string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	each := w.all[addr]
	if each == nil {
		each = &watcher{timer: time.AfterFunc(w.silence, func() { w.pauseProxy(addr) })}
		w.all[addr] = each
	}
	each.timer.Reset(w.silence)
	each.paused, each.news = false, []pdrpc.Notification{{All: true}}
	w.pending.Put(addr)
}

// heartbeat handles a proxy's heartbeat and reports whether the proxy was paused. A proxy that is not
// registered is never notified.
func (w *watchers) heartbeat(addr string) (wasPaused bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	each := w.all[addr]
	if each == nil {
		return false
	}
	each.timer.Reset(w.silence)
	wasPaused, each.paused = each.paused, false
	return wasPaused
}

// publish queues a change for all proxies that are not paused.
func (w *watchers) publish(route pdrpc.Route) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for addr, each := range w.all {
		if !each.paused {
			each.news = append(each.news, pdrpc.Notification{Route: route})
			w.pending.Put(addr)
		}
	}
}

// pauseProxy drops a proxy's queued notifications and its connection.
func (w *watchers) pauseProxy(addr string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lines.Lock()
	defer w.lines.Unlock()
	if l := w.conns[addr]; l != nil {
		_ = l.conn.Close()
		delete(w.conns, addr)
	}
	if each := w.all[addr]; each != nil && !each.paused {
		slog.Warn("proxy paused", "address", addr)
		each.paused, each.news = true, nil
	}
}

// run notifies the proxies until ctx ends.
func (w *watchers) run(ctx context.Context) {
	for addrs := w.pending.Take(ctx.Done()); addrs != nil; addrs = w.pending.Take(ctx.Done()) {
		for _, addr := range addrs {
			if err := w.notify(ctx, addr); err != nil {
				slog.Warn("proxy not told", "address", addr, "error", err)
				w.pauseProxy(addr)
			}
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, each := range w.all {
		each.timer.Stop()
	}
	w.lines.Lock()
	defer w.lines.Unlock()
	for _, l := range w.conns {
		_ = l.conn.Close()
	}
}

func (w *watchers) notify(ctx context.Context, addr string) error {
	w.mu.Lock()
	news := w.all[addr].news
	w.all[addr].news = nil
	w.mu.Unlock()
	if len(news) == 0 {
		return nil // paused, or sent together with earlier notifications
	}
	l, err := w.connect(ctx, addr)
	if err != nil {
		return err
	}
	for _, n := range news {
		if err := l.out.Encode(n); err != nil {
			return err
		}
	}
	return nil
}

func (w *watchers) connect(ctx context.Context, addr string) (*line, error) {
	w.lines.Lock()
	defer w.lines.Unlock()
	if l := w.conns[addr]; l != nil {
		return l, nil
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	l := &line{conn, gob.NewEncoder(conn)}
	w.conns[addr] = l
	go func() {
		_, _ = io.Copy(io.Discard, conn) // a proxy sends nothing, so this ends with the connection
		if ctx.Err() == nil {
			w.pauseProxy(addr)
		}
	}()
	return l, nil
}
