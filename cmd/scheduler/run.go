// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/cmd/internal/app"
	"github.com/deepfabric/elasticell-operator/pkg/scheduler/server"
)

// run answers requests until ctx ends.
func run(ctx context.Context, o options) error {
	klog.FromContext(ctx).Info("Starting", "version", version, "extender", o.extenderAddr)
	config, err := app.RESTConfig(o.kubeconfig, "cell-scheduler/"+version)
	if err != nil {
		return err
	}
	kube, cells, err := app.NewClients(config)
	if err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s, err := server.New(kube, cells, registry)
	if err != nil {
		return fmt.Errorf("create the extender: %w", err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	running := app.ServeAll(ctx, cancel, map[string]http.Handler{
		o.extenderAddr: s.Handler(), o.httpAddr: app.HealthHandler(s.Ready, registry),
	})
	defer func() {
		cancel(nil)
		running.Wait()
		s.Shutdown()
	}()
	if err := s.Start(ctx); err != nil && ctx.Err() == nil {
		return err
	}
	<-ctx.Done()
	return app.StopCause(ctx)
}
