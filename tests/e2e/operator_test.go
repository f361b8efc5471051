// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestPodsRestartWithoutOperator restarts a pod of each component while no operator runs.
func TestPodsRestartWithoutOperator(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	stores := demo.StoreIDs(t)
	w.ScaleOperator(t, 0)
	t.Cleanup(func() { w.ScaleOperator(t, 2) })
	demo.DeletePodAndWait(t, "demo-store-2")
	demo.DeletePodAndWait(t, "demo-pd-0")
	proxy := demo.Pods(t, naming.Proxy)[0].Name
	w.Kubectl(t, "--namespace=cell", "delete", "pod", proxy)
	w.Kubectl(t, "--namespace=cell", "rollout", "status", "deployment/demo-proxy", "--timeout=90s")
	demo.RequireKeys(t, "demo")
	assert.Equal(t, stores, demo.StoreIDs(t), "the stores are the same")
	checkStoreLocations(t, w, demo)
}

// TestOperatorLeaderElection removes the leading operator, first by a normal stop and then by a crash.
func TestOperatorLeaderElection(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	lives := demo.PodIncarnations(t, naming.Components()...)
	anybody := func(string, string) bool { return true }

	first, pod := w.AwaitOperatorLeader(t, "somebody leads", anybody)
	require.NoError(t, w.Kube.CoreV1().Pods(harness.OperatorNamespace).Delete(t.Context(), pod, metav1.DeleteOptions{}))
	second, pod := w.AwaitOperatorLeader(t, "the other takes over from a leader that stops",
		func(identity, _ string) bool { return identity != first })
	changeSpecAndWait(t, w, demo, "after a stop of the leader")

	w.AwaitOperatorRollout(t)
	w.KillOperatorProcess(t, pod)
	w.AwaitOperatorLeader(t, "the other takes over from a leader that crashed", func(identity, _ string) bool {
		return identity != second
	})
	changeSpecAndWait(t, w, demo, "after a crash of the leader")
	w.AwaitOperatorRollout(t)
	demo.AwaitReady(t)
	assert.Equal(t, lives, demo.PodIncarnations(t, naming.Components()...), "no pod of the cluster was restarted")
}
