// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package app

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// shutdownTimeout limits how long open requests may take when a server stops.
const shutdownTimeout = 3 * time.Second

// HealthHandler serves /healthz, /readyz and /metrics.
func HealthHandler(ready func() bool, metrics prometheus.Gatherer) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("/readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !ready() {
			http.Error(w, "the caches are not filled yet", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.Handle("/metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{DisableCompression: true}))
	return mux
}

// ServeAll serves each handler on its address until ctx ends. If a server fails, ServeAll calls cancel, which must end
// ctx. The caller waits for the servers with the returned group.
func ServeAll(ctx context.Context, cancel context.CancelCauseFunc, handlers map[string]http.Handler) *sync.WaitGroup {
	running := new(sync.WaitGroup)
	for addr, handler := range handlers {
		running.Go(func() {
			if err := Serve(ctx, addr, handler); err != nil {
				cancel(err)
			}
		})
	}
	return running
}

// Serve serves HTTP on an address until ctx ends, and lets open requests finish.
func Serve(ctx context.Context, addr string, handler http.Handler) error {
	s := &http.Server{Addr: addr, Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		<-ctx.Done()
		shutdownCtx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		_ = s.Shutdown(shutdownCtx)
	}()
	if err := s.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve on %s: %w", addr, err)
	}
	<-stopped
	return nil
}
