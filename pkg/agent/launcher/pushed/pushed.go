// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pushed serves the metrics of a program that can only push them to a Pushgateway, as Elasticell's stores
// do. The launcher in the same pod accepts the push, and Prometheus scrapes it there.
//
// A push is served as it came. Its format, delimited protocol buffers, is one that Prometheus has scraped since
// version 2.40, so the launcher needs no decoder.
package pushed

import (
	"io"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

const (
	// maxSize limits a push, in bytes. A store pushes about 50 kB.
	maxSize = 4 << 20
	// maxAge is how long a push is served. After that the scrape fails, so a store that hangs does not look alive.
	maxAge = time.Minute
)

// Serve accepts and serves metrics at an address until it fails.
func Serve(address string) error {
	server := http.Server{
		Addr: address, Handler: NewHandler(), ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second,
	}
	return server.ListenAndServe()
}

// store holds the last push.
type store struct {
	mu          sync.Mutex
	body        []byte
	contentType string
	at          time.Time
}

// NewHandler returns a handler that accepts pushes from this pod, and serves the last one at /metrics.
func NewHandler() http.Handler {
	var s store
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /metrics/job/", s.accept)
	mux.HandleFunc("GET /metrics", s.serve)
	return mux
}

func (s *store) accept(w http.ResponseWriter, r *http.Request) {
	if from, err := netip.ParseAddrPort(r.RemoteAddr); err != nil || !from.Addr().Unmap().IsLoopback() {
		http.Error(w, "metrics are only accepted from within the pod", http.StatusForbidden)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxSize))
	if err != nil {
		http.Error(w, "read the metrics: "+err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.body, s.contentType, s.at = body, r.Header.Get("Content-Type"), time.Now()
	w.WriteHeader(http.StatusAccepted) // Elasticell takes any other code for a failure
}

func (s *store) serve(w http.ResponseWriter, _ *http.Request) {
	s.mu.Lock()
	body, contentType, at := s.body, s.contentType, s.at
	s.mu.Unlock()
	if time.Since(at) > maxAge {
		http.Error(w, "the program has pushed no metrics for a minute", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", contentType)
	_, _ = w.Write(body) // fails if the client has left
}
