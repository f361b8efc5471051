// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
)

// receiveNotifications receives notifications from PD.
func (p *Proxy) receiveNotifications(l net.Listener, news chan<- pdrpc.Notification) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			in := gob.NewDecoder(conn)
			for {
				var n pdrpc.Notification
				if err := in.Decode(&n); err != nil {
					return
				}
				select {
				case news <- n:
				case <-p.done:
					return
				}
			}
		}()
	}
}

// sendHeartbeats sends the proxy's heartbeats to PD. If PD had paused the proxy, the proxy fetches all
// routes. A failed heartbeat has no consequences.
func (p *Proxy) sendHeartbeats(ctx context.Context, news chan<- pdrpc.Notification) {
	ticker := time.NewTicker(p.cfg.heartbeatInterval())
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		var resp pdrpc.WatchHeartbeatResponse
		err := p.pd.Call(ctx, "WatchHeartbeat", &pdrpc.WatchHeartbeatRequest{Addr: p.cfg.AddrNotify}, &resp)
		if err != nil {
			slog.Warn("watcher heartbeat failed", "error", err)
		}
		if resp.Paused {
			select {
			case news <- pdrpc.Notification{All: true}:
			case <-p.done:
				return
			}
		}
	}
}

// errRefresh ends the process, because a failed refresh of the routes is fatal in upstream.
var errRefresh = errors.New("route refresh failed")

// applyNotifications applies PD's notifications one after another.
func (p *Proxy) applyNotifications(ctx context.Context, news <-chan pdrpc.Notification) error {
	for fetches := 0; ; {
		select {
		case <-ctx.Done():
			return nil
		case n := <-news:
			if !n.All {
				p.routes.update(n.Route)
				continue
			}
			slog.Info("fetching all routes")
			if fetches++; fetches > 1 && p.crashOnNewLeader {
				return fmt.Errorf("%w: get cell ranges from pd failed: %w", errRefresh, pdrpc.ErrClosing)
			}
			if err := p.routes.refresh(ctx); err != nil && ctx.Err() == nil {
				return fmt.Errorf("%w: %w", errRefresh, err)
			}
		}
	}
}
