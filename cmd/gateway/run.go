// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// run serves clients until ctx has ended, the delay has passed and the clients have left.
func run(stopped context.Context, o options) error {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(stopped))
	defer cancel(nil)
	defer context.AfterFunc(stopped, func() { time.AfterFunc(o.drainDelay, func() { cancel(nil) }) })()
	if o.users != "" {
		o.config.Users = &gateway.Users{}
		replace := func(contents [][]byte) error { return o.config.Users.Replace(contents[0]) }
		err := o.awaitFiles(stopped, func() error { return gateway.WatchFiles(ctx, o.config.Log, replace, o.users) })
		if err != nil {
			return fmt.Errorf("read --users: %w", err)
		}
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	g := gateway.New(o.config, registry)

	serving := 0
	ended := make(chan error, 3)
	serve := func(addr string, serve func(net.Listener) error) error {
		listener, err := net.Listen("tcp", addr)
		if err != nil {
			return fmt.Errorf("listen for clients: %w", err)
		}
		serving++
		go func() { ended <- serve(listener) }()
		return nil
	}
	if o.listenTLS != "" {
		var certificates gateway.Certificates
		files := []string{o.cert, o.key}
		if o.clientCA != "" {
			files = append(files, o.clientCA)
		}
		err := o.awaitFiles(stopped, func() error {
			return gateway.WatchFiles(ctx, o.config.Log, certificates.Replace, files...)
		})
		if err != nil {
			return fmt.Errorf("read the files of TLS: %w", err)
		}
		if err := serve(o.listenTLS, func(l net.Listener) error {
			return g.Serve(ctx, l, certificates.TLSConfig())
		}); err != nil {
			return err
		}
	}
	_ = os.Remove(o.lastError)
	if o.listen != "" {
		if err := serve(o.listen, func(l net.Listener) error { return g.Serve(ctx, l, nil) }); err != nil {
			return err
		}
	}
	if o.probes != "" {
		if err := serve(o.probes, func(l net.Listener) error { return g.ServeProbes(ctx, l) }); err != nil {
			return err
		}
	}
	if o.metrics != "" {
		listener, err := net.Listen("tcp", o.metrics)
		if err != nil {
			return fmt.Errorf("listen for --metrics: %w", err)
		}
		server := &http.Server{Handler: newMetricsHandler(registry), ReadHeaderTimeout: 5 * time.Second}
		defer server.Close()
		go func() { _ = server.Serve(listener) }()
	}
	o.config.Log.Info("The gateway serves", "listen", o.listen, "tls-listen", o.listenTLS,
		"upstream", o.config.Upstream)
	var failed error
	for range serving {
		if err := <-ended; err != nil {
			failed = errors.Join(failed, err)
			cancel(err) // a gateway with only one of its listeners would shut out some clients
		}
	}
	return failed
}

// awaitFiles retries load until it succeeds. It returns an error only if the file --last-error does not contain
// that error yet.
//
// The status of a pod shows only why a container has exited, and the kubelet delays the restart of a container
// that keeps exiting by up to 5 minutes. So the gateway exits once to report an error. After the restart, it waits
// until the error is gone.
func (o *options) awaitFiles(ctx context.Context, load func() error) error {
	for waits := false; ; waits = true {
		err := explainMissingFile(load())
		if err == nil {
			return nil
		}
		if reported, _ := os.ReadFile(o.lastError); string(reported) != err.Error() {
			// Without the file, each start reports the error again.
			_ = os.WriteFile(o.lastError, []byte(err.Error()), 0o600)
			return err
		}
		if !waits {
			o.config.Log.Warn("The gateway waits for its files", "reason", err)
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(filesInterval):
		}
	}
}

// filesInterval is the time between two attempts to load files.
const filesInterval = time.Second

// explainMissingFile names the Secret that lacks a key, if the operator mounts one where the file should be.
func explainMissingFile(err error) error {
	var missing *fs.PathError
	if !errors.As(err, &missing) || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if dir, key := path.Split(missing.Path); strings.HasPrefix(dir, naming.SecretsDir+"/") {
		return fmt.Errorf("there is no Secret %s with the key %s; create it", path.Base(dir), key)
	}
	return err
}

func newMetricsHandler(metrics prometheus.Gatherer) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.Handle("/metrics", promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	return mux
}
