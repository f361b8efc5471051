// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os"
	"testing"

	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

func TestMain(m *testing.M) {
	os.Exit(harness.Main(m, harness.Options{Name: "cell-e2e", VolumesPerNode: 20, InNetwork: true}))
}

// demoInstalled records whether the cluster of ensureDemoCluster exists.
var demoInstalled bool

// ensureDemoCluster ensures that the operator runs, and that a cluster with the chart's defaults exists and
// contains the keys "demo". Tests that share this cluster must not run in parallel, and must restore its
// default state.
func ensureDemoCluster(t *testing.T) (*harness.Environment, *harness.Cluster) {
	t.Helper()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.EnsureNamespace(t, "cell", "baseline")
	demo := w.Cluster("cell", "cell", "demo")
	if !demoInstalled {
		demo.Install(t)
		demo.AwaitReady(t)
		demo.WriteKeys(t, "demo")
		demoInstalled = true
	}
	demo.AwaitReady(t)
	return w, demo
}
