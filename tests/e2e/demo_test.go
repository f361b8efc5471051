// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestDefaultInstallation checks what a new user sees after the two helm commands.
func TestDefaultInstallation(t *testing.T) {
	w, demo := ensureDemoCluster(t)

	t.Run("the status says that this is not Elasticell", func(t *testing.T) {
		assert.True(t, demo.AwaitReady(t).Status.StandIn)
		demo.AwaitStatusLine(t, "runs a stand-in for tests, not Elasticell")
	})

	t.Run("everything runs and nothing was restarted", func(t *testing.T) {
		for component, want := range map[naming.Component]int{naming.PD: 3, naming.Store: 3, naming.Proxy: 2} {
			pods := demo.Pods(t, component)
			assert.Len(t, pods, want, component)
			for _, p := range pods {
				assert.Equal(t, corev1.PodRunning, p.Status.Phase, p.Name)
				assert.True(t, harness.IsPodReady(&p), p.Name)
			}
		}
		for pod, life := range demo.PodIncarnations(t, naming.Components()...) {
			assert.True(t, strings.HasSuffix(life, ", 0 restarts"), "pod %s: %s", pod, life)
		}
	})
	t.Run("kubectl shows it", func(t *testing.T) {
		all := w.Kubectl(t, "--namespace=cell", "get", "all")
		for _, text := range []string{
			"cellcluster.deepfabric.com/demo", "pod/demo-pd-0", "statefulset.apps/demo-store",
			"deployment.apps/demo-proxy", "service/demo-proxy",
		} {
			assert.Contains(t, all, text)
		}
		line := w.Kubectl(t, "--namespace=cell", "get", "cc", "demo", "--no-headers")
		assert.Equal(t, []string{"demo", "True", "3/3", "3/3", "2/2", "Normal"}, strings.Fields(line)[:6])
	})
	t.Run("the Service of the proxies serves", func(t *testing.T) {
		demo.WriteKeys(t, "greeting")
		demo.RequireKeys(t, "greeting")
	})
	t.Run("stores stand where their nodes do", func(t *testing.T) { checkStoreLocations(t, w, demo) })
	t.Run("the operator complains of nothing", func(t *testing.T) {
		events, err := w.Kube.CoreV1().Events("cell").List(t.Context(), metav1.ListOptions{
			FieldSelector: "type=Warning",
		})
		require.NoError(t, err)
		for _, e := range events.Items {
			assert.NotEqual(t, naming.FieldManager, e.Source.Component, "%s: %s", e.Reason, e.Message)
		}
	})
}

// checkStoreLocations compares the location labels of each store in PD with the labels of its node.
func checkStoreLocations(t *testing.T, w *harness.Environment, c *harness.Cluster) {
	nodeOf := map[string]string{}
	for _, p := range c.Pods(t, naming.Store) {
		nodeOf[p.Name] = p.Spec.NodeName
	}
	var stores []pdapi.Store
	harness.Eventually(t, "PD tells its stores", func() error {
		var err error
		if stores, err = c.PDClient(t).Stores(t.Context()); err == nil && len(stores) != len(nodeOf) {
			err = fmt.Errorf("PD knows %d stores", len(stores))
		}
		return err
	})
	zones := map[string]bool{}
	for _, s := range stores {
		pod := naming.PodAtAddress(c.Name, naming.Store, s.Address)
		require.Contains(t, nodeOf, pod)
		node, err := w.Kube.CoreV1().Nodes().Get(t.Context(), nodeOf[pod], metav1.GetOptions{})
		require.NoError(t, err)
		assert.Equal(t, node.Labels[corev1.LabelTopologyZone], s.Labels["zone"], pod)
		assert.Equal(t, node.Name, s.Labels["rack"], pod)
		zones[s.Labels["zone"]] = true
	}
	assert.Len(t, zones, 3, "one store in each zone")
}

// TestClustersAreIsolated runs a second cluster in the same namespace, and a third cluster with the same name
// in another namespace.
func TestClustersAreIsolated(t *testing.T) {
	t.Parallel()
	w, demo := ensureDemoCluster(t)
	before := demo.ObjectUIDs(t)
	second := w.Cluster("cell", "cell-second", "second")
	w.CreateTestNamespace(t, "elsewhere", "baseline")
	third := w.Cluster("elsewhere", "cell", "demo")
	second.Install(t, harness.SingleMembers)
	t.Cleanup(func() {
		w.Kubectl(t, "--namespace=cell", "delete", "pvc", "--selector="+naming.LabelInstance+"=second")
	})
	third.Install(t, harness.SingleMembers)
	second.AwaitReady(t)
	third.AwaitReady(t)

	second.WriteKeys(t, "second")
	third.WriteKeys(t, "third")
	demo.RequireNoKeys(t, "second")
	demo.RequireNoKeys(t, "third")
	second.RequireNoKeys(t, "demo")
	second.RequireNoKeys(t, "third")
	third.RequireNoKeys(t, "demo")
	third.RequireNoKeys(t, "second")
	second.RequireKeys(t, "second")
	third.RequireKeys(t, "third")

	claims := second.ClaimUIDs(t)
	second.Uninstall(t)
	assert.Equal(t, claims, second.ClaimUIDs(t), "the volumes stay")
	assert.Equal(t, before, demo.ObjectUIDs(t), "the neighbour's objects are the same as before")
	demo.RequireKeys(t, "demo")
	demo.AwaitReady(t)
	third.AwaitReady(t)
	third.RequireKeys(t, "third")
	assert.Len(t, third.StoreIDs(t), 1, "each PD knows its own stores only")
	assert.Len(t, demo.StoreIDs(t), 3)
}
