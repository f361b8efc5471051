// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// schedulerImage is the image of kube-scheduler. The test builds it from the program that the cluster runs.
const schedulerImage = "deepfabric/kube-scheduler"

// TestZoneOutage installs the scheduler, spreads a cluster over three zones, and stops one zone under load.
func TestZoneOutage(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	installScheduler(t, w)
	w.CreateTestNamespace(t, "zones", "baseline")
	c := w.Cluster("zones", "cell", "zones")
	c.Install(t, "--set=schedulerName=cell-scheduler")
	status := c.AwaitReady(t).Status
	c.WriteKeys(t, "before")

	spread := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionSpread)
	require.NotNil(t, spread)
	assert.Equal(t, metav1.ConditionTrue, spread.Status, spread.Message)
	zones := zoneByNode(t, w)
	for _, component := range []naming.Component{naming.PD, naming.Store} {
		seen := map[string]bool{}
		for _, p := range c.Pods(t, component) {
			assert.Equal(t, "cell-scheduler", p.Spec.SchedulerName)
			seen[zones[p.Spec.NodeName]] = true
		}
		assert.Len(t, seen, 3, "%s in zones", component)
	}
	awaitCellsInZones(t, c, 3)

	node := c.NodeOfPod(t, naming.Pod(c.Name, naming.Store, 1))
	c.RunUnderLoad(t, "zone-away", func() {
		w.ChangeNode(t, "stop", node)
		t.Cleanup(func() { _ = w.TryChangeNode("start", node) })
		time.Sleep(15 * time.Second) // until PD and the other stores have noticed
		c.RequireKeys(t, "before")
		c.WriteKeys(t, "meanwhile")
		w.ChangeNode(t, "start", node)
		c.AwaitReadyWithin(t, 2*harness.DefaultTimeout)
	})
	c.RequireKeys(t, "meanwhile")
	awaitCellsInZones(t, c, 3)
	demo.AwaitReady(t)
}

// installScheduler installs the scheduler with the chart for the duration of a test.
func installScheduler(t *testing.T, w *harness.Environment) {
	t.Helper()
	version, err := w.Kube.Discovery().ServerVersion()
	require.NoError(t, err)
	w.LoadProgram(t, filepath.Join(w.Bin, "kube-scheduler"), schedulerImage+":"+version.GitVersion)

	upgrade := func(args ...string) {
		w.Helm(t, append([]string{
			"upgrade", harness.OperatorRelease, "charts/cell-operator", "--namespace=" + harness.OperatorNamespace,
		}, args...)...)
	}
	upgrade("--set=scheduler.create=true,scheduler.kubeScheduler.image=" + schedulerImage)
	t.Cleanup(func() { upgrade() })
	w.Kubectl(t, "--namespace="+harness.OperatorNamespace, "rollout", "status",
		"deployment/cell-scheduler", "--timeout=110s")
}

func zoneByNode(t *testing.T, w *harness.Environment) map[string]string {
	t.Helper()
	nodes, err := w.Kube.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	require.NoError(t, err)
	zones := map[string]string{}
	for _, n := range nodes.Items {
		zones[n.Name] = n.Labels[corev1.LabelTopologyZone]
	}
	return zones
}

// awaitCellsInZones waits until PD reports the replicas of each cell in the given number of zones.
func awaitCellsInZones(t *testing.T, c *harness.Cluster, count int) {
	t.Helper()
	harness.Eventually(t, fmt.Sprintf("every cell has its replicas in %d zones", count), func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		stores, err := c.PDClient(t).Stores(ctx)
		if err != nil {
			return err
		}
		zones := map[uint64]string{}
		for _, s := range stores {
			zones[s.ID] = s.Labels["zone"]
		}
		cells, err := c.PDClient(t).Cells(ctx)
		if err != nil {
			return err
		}
		for _, cell := range cells {
			seen := map[string]bool{}
			for _, p := range cell.Peers {
				seen[zones[p.StoreID]] = true
			}
			if len(seen) != count || seen[""] {
				return fmt.Errorf("cell %d is in %v", cell.ID, seen)
			}
		}
		return nil
	})
}
