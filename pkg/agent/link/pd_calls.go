// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// pdCalls forwards the calls of a store or a proxy to PD's leader. Elasticell's PD client stops trying for good
// after 5 s without a connection. This server always accepts, and its calls wait while PD has no leader.
type pdCalls struct {
	link    *Link
	forward httputil.ReverseProxy
}

// The new leader of a cell does nothing until PD has answered its heartbeat, and loses the leadership after 10
// ticks (-threshold-raft-election in cmd/cell/cell.go of Elasticell), 800 ms by default. Cell heartbeats therefore fail
// early, and earlier still if PD's node does not even acknowledge the data. No order of PD is lost, since PD repeats
// its orders.
const (
	acknowledgeLimit   = 300 * time.Millisecond
	cellHeartbeatLimit = 500 * time.Millisecond
	heartbeatLimit     = 5 * time.Second
)

// The gRPC status codes that the link returns. PD's client retries a call that ends with unavailable, and
// reports any other code as an error.
const (
	aborted     = 10
	unavailable = 14
)

func newPDCallServer(l *Link) *http.Server {
	var http2 http.Protocols
	http2.SetUnencryptedHTTP2(true)
	leader := &url.URL{Scheme: "http", Host: l.LeadingPD}
	c := &pdCalls{link: l, forward: httputil.ReverseProxy{
		Rewrite:       func(r *httputil.ProxyRequest) { r.SetURL(leader) },
		FlushInterval: -1,
		Transport: &http.Transport{
			Protocols:   &http2,
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return l.Dial(ctx, address) },
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			if isHeartbeat(r) {
				writeStatus(w, aborted, err)
			} else {
				writeStatus(w, unavailable, err)
			}
		},
	}}
	return &http.Server{Handler: c, Protocols: &http2}
}

// ServeHTTP forwards one call.
func (c *pdCalls) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	if isHeartbeat(r) {
		if !c.link.IsServed(c.link.LeadingPD) {
			writeStatus(w, aborted, errNoLeadingPD)
			return
		}
		limit := heartbeatLimit
		if strings.HasSuffix(r.URL.Path, "CellHeartbeat") {
			limit = cellHeartbeatLimit
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
		defer time.AfterFunc(acknowledgeLimit, func() {
			if c.link.hasUnacknowledgedData(c.link.LeadingPD) {
				cancel()
			}
		}).Stop()
	} else if err := c.link.waitUntilServed(ctx, c.link.LeadingPD); err != nil {
		writeStatus(w, aborted, err)
		return
	}
	c.forward.ServeHTTP(w, r.WithContext(ctx))
}

func isHeartbeat(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "Heartbeat") }

// writeStatus ends a gRPC call with an error.
func writeStatus(w http.ResponseWriter, state int, err error) {
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Status", strconv.Itoa(state))
	w.Header().Set("Grpc-Message", url.PathEscape(err.Error()))
	w.WriteHeader(http.StatusOK)
}

var errNoLeadingPD = errors.New("PD has no leader")

// waitUntilServed waits until a member serves the address.
func (l *Link) waitUntilServed(ctx context.Context, address string) error {
	for {
		l.mu.Lock()
		served, changed := l.sessionServing(address) != nil, l.changed
		l.mu.Unlock()
		if served {
			return nil
		}
		select {
		case <-ctx.Done():
			return errNoLeadingPD
		case <-changed:
		}
	}
}
