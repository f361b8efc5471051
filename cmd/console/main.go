// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command console serves a web page that shows cell clusters, see docs/console.md.
package main

import (
	"context"
	"flag"
	"fmt"

	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/cmd/internal/app"
)

// version is set by the linker.
var version = "dev"

func main() {
	klog.InitFlags(nil)
	var o options
	o.addFlags(flag.CommandLine)
	flag.Parse()
	if o.version {
		fmt.Println(version)
		return
	}
	app.Main("The console stopped", func(ctx context.Context) error { return run(ctx, o) })
}

// options holds the values of the flags.
type options struct {
	kubeconfig       string
	namespaces       string
	clusterResources bool
	allowChanges     bool
	addr             string
	httpAddr         string
	version          bool
}

func (o *options) addFlags(f *flag.FlagSet) {
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "kubeconfig file; empty uses the pod's service account")
	f.StringVar(&o.namespaces, "namespaces", "", "namespaces to show, separated by commas; empty means all")
	f.BoolVar(&o.clusterResources, "cluster-resources", true,
		"read nodes, volumes and storage classes; set it as for the operator")
	f.BoolVar(&o.allowChanges, "allow-changes", false, "let users change clusters with their own token and permissions")
	f.StringVar(&o.addr, "addr", "127.0.0.1:8080", "address of the page; whoever reaches it sees all clusters")
	f.StringVar(&o.httpAddr, "http-addr", ":8081", "address of /healthz, /readyz and /metrics")
	f.BoolVar(&o.version, "version", false, "print the version and exit")
}
