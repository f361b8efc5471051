// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// WaitStatus holds what the launcher is waiting for. It answers health checks for a PD that is not running
// yet.
type WaitStatus struct{ current atomic.Pointer[Wait] }

func (w *WaitStatus) set(wait *Wait) {
	if w != nil {
		w.current.Store(wait)
	}
}

// health is etcd's answer to /health, extended by what only the launcher knows.
type health struct {
	Health      string `json:"health"`
	WaitsFor    string `json:"waitsFor"`
	Now         string `json:"now"`
	NeedsVolume bool   `json:"needsVolume"`
}

// ServeHealth answers one request on a connection and closes the connection. It answers only /health.
func (w *WaitStatus) ServeHealth(conn net.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(askTimeout))
	request, err := http.ReadRequest(bufio.NewReader(conn))
	wait := w.current.Load()
	if err != nil || request.URL.Path != "/health" || wait == nil {
		return
	}
	text, err := json.Marshal(health{
		Health: "false", WaitsFor: wait.For, Now: wait.Detail, NeedsVolume: wait.NeedsEmptyVolume,
	})
	if err != nil {
		return
	}
	response := http.Response{
		StatusCode: http.StatusServiceUnavailable, ProtoMajor: 1, ProtoMinor: 1, Close: true,
		Header: http.Header{"Content-Type": {"application/json"}}, ContentLength: int64(len(text)),
		Body: io.NopCloser(bytes.NewReader(text)),
	}
	_ = response.Write(conn) // an error means that the client has left
}
