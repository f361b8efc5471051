// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/cmd/internal/app"
	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/tools/console"
	"github.com/deepfabric/elasticell-operator/pkg/tools/portforward"
)

// run serves the page until ctx ends.
func run(ctx context.Context, o options) error {
	klog.FromContext(ctx).Info("Starting", "version", version, "addr", o.addr)
	config, err := app.RESTConfig(o.kubeconfig, "cell-console/"+version)
	if err != nil {
		return err
	}
	kube, cells, err := app.NewClients(config)
	if err != nil {
		return err
	}
	pd := pdapi.NewFactory(pdapi.Options{UserAgent: "cell-console/" + version})
	connect := func([]corev1.Pod) pdapi.Factory { return pd }
	if o.kubeconfig != "" { // outside of Kubernetes, no pod can be reached directly
		connect = portforward.NewDialer(config, kube).PDs
	}
	var as func(token string) (versioned.Interface, error)
	if o.allowChanges {
		as = func(token string) (versioned.Interface, error) {
			own := rest.AnonymousClientConfig(config)
			own.BearerToken = token
			return versioned.NewForConfig(own)
		}
	}
	s, err := console.New(console.Options{
		Kube: kube, Cells: cells, PD: connect, As: as,
		Namespaces: app.SplitList(o.namespaces), ClusterResources: o.clusterResources,
		OperatorNamespace: app.OwnNamespace(),
	})
	if err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	ctx, cancel := context.WithCancelCause(ctx)
	running := app.ServeAll(ctx, cancel, map[string]http.Handler{
		o.addr: s.Handler(ctx), o.httpAddr: app.HealthHandler(s.Ready, registry),
	})
	defer func() {
		cancel(nil)
		running.Wait()
	}()
	s.Run(ctx)
	return app.StopCause(ctx)
}
