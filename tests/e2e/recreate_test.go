// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestRecreateOnOldVolumes deletes the cluster and recreates it under the same name, on the volumes that were
// left.
func TestRecreateOnOldVolumes(t *testing.T) {
	_, demo := ensureDemoCluster(t)
	stores, claims := demo.StoreIDs(t), demo.ClaimUIDs(t)
	require.Len(t, claims, 6)
	demo.Uninstall(t)
	demoInstalled = false
	assert.Equal(t, claims, demo.ClaimUIDs(t), "all volumes stay")

	demo.Install(t)
	demo.AwaitReady(t)
	demoInstalled = true
	assert.Equal(t, claims, demo.ClaimUIDs(t))
	demo.RequireKeys(t, "demo")
	assert.Equal(t, stores, demo.StoreIDs(t), "the stores are the same")
	demo.WriteKeys(t, "after")
	demo.RequireKeys(t, "after")
}

// TestUninstallOperator leaves clusters running without an operator. Then an operator that manages only some
// namespaces takes over, without any cluster-wide rights, and finally the default operator.
func TestUninstallOperator(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	lives := demo.PodIncarnations(t, naming.Components()...)
	w.UninstallOperator(t)
	w.Kubectl(t, "get", "crd", "cellclusters.deepfabric.com")
	demo.RequireKeys(t, "demo")
	assert.Equal(t, lives, demo.PodIncarnations(t, naming.Components()...))

	t.Run("one for some namespaces", func(t *testing.T) { testNamespacedOperator(t, w, demo) })
	w.EnsureOperator(t)
	changeSpecAndWait(t, w, demo, "after the operator's return")
	demo.AwaitReady(t)
	assert.Equal(t, lives, demo.PodIncarnations(t, naming.Components()...), "no pod was restarted")
}

func testNamespacedOperator(t *testing.T, w *harness.Environment, demo *harness.Cluster) {
	w.CreateTestNamespace(t, "team", "baseline")
	w.CreateTestNamespace(t, "foreign", "baseline")
	// An admin of these namespaces may install the operator.
	for _, namespace := range []string{harness.OperatorNamespace, "cell", "team"} {
		w.Kubectl(t, "--namespace="+namespace, "create", "rolebinding", "people",
			"--clusterrole=admin", "--user=team-admin")
		t.Cleanup(func() {
			w.Kubectl(t, "--namespace="+namespace, "delete", "rolebinding", "people", "--ignore-not-found")
		})
	}
	w.InstallCustomOperator(t, "--kube-as-user=team-admin", "--set=namespaces={cell,team}", "--set=crds.install=false",
		"--set=clusterPermissions.nodes=false,clusterPermissions.persistentvolumes=false,"+
			"clusterPermissions.storageclasses=false")
	rights := w.Kubectl(t, "get", "clusterroles,clusterrolebindings",
		"--selector=app.kubernetes.io/instance="+harness.OperatorRelease, "--output=name")
	assert.Empty(t, rights, "the operator has no cluster-wide permissions")
	assert.Equal(t, "yes",
		w.Kubectl(t, "--namespace=team", "--as=team-admin", "auth", "can-i", "create", "cellclusters"))

	foreign := w.Cluster("foreign", "cell", "foreign")
	foreign.Install(t)
	small := w.Cluster("team", "cell", "small")
	small.Install(t, harness.SingleMembers)
	changeSpecAndWait(t, w, demo, "by the operator of some namespaces")
	cluster := small.AwaitReady(t)
	small.WriteKeys(t, "small")
	small.RequireKeys(t, "small")
	for id, s := range cluster.Status.Store.Stores {
		assert.Equal(t, "default", s.Zone, "store %s: nodes cannot be read", id)
	}
	left, err := foreign.Get(t)
	require.NoError(t, err)
	assert.Empty(t, left.Status.Phase, "nobody looks after other namespaces")
	foreign.Uninstall(t)
	small.Uninstall(t)
}
