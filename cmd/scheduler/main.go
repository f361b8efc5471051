// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command scheduler is a kube-scheduler extender that keeps the PDs and the stores of a CellCluster apart. It
// runs in the same pod as a kube-scheduler.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"runtime/debug"

	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/cmd/internal/app"
)

// version is set by the linker.
var version = "dev"

func main() {
	// Use some more memory for quicker answers: kube-scheduler does nothing else while it waits for one.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(300)
	}
	klog.InitFlags(nil)
	var o options
	o.addFlags(flag.CommandLine)
	flag.Parse()
	if o.version {
		fmt.Println(version)
		return
	}
	app.Main("The extender stopped", func(ctx context.Context) error { return run(ctx, o) })
}

// options holds the flags.
type options struct {
	kubeconfig   string
	extenderAddr string
	httpAddr     string
	version      bool
}

func (o *options) addFlags(f *flag.FlagSet) {
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "kubeconfig file; empty uses the pod's service account")
	f.StringVar(&o.extenderAddr, "extender-addr", "127.0.0.1:10262",
		"address of /filter, /prioritize and /preempt, for the kube-scheduler of the same pod alone")
	f.StringVar(&o.httpAddr, "http-addr", ":8080", "address of /healthz, /readyz and /metrics")
	f.BoolVar(&o.version, "version", false, "print the version and exit")
}
