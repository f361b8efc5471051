// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// replicaSize is what each replica takes on the disks of captured clusters.
const replicaSize = 96 << 20

// emptyKubernetes is a capture without a cluster.
func emptyKubernetes(nodes int) *capture.Capture {
	expand, c := true, &capture.Capture{
		At: ct.Now(), Operator: &capture.Operator{LauncherImage: ct.LauncherImage, ClusterResources: true},
	}
	for i := range nodes {
		n := ct.Node(fmt.Sprintf("node-%d", i), corev1.LabelTopologyZone, fmt.Sprintf("zone-%d", i%3))
		n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
		c.Nodes = append(c.Nodes, *n)
	}
	class := ct.StorageClass("standard")
	class.AllowVolumeExpansion, class.Annotations = &expand, map[string]string{
		"storageclass.kubernetes.io/is-default-class": "true",
	}
	c.StorageClasses = []storagev1.StorageClass{*class}
	return c
}

// captureCluster captures a settled cluster with a number of cells. The operator has created it in a simulated world.
func captureCluster(t testing.TB, nodes, cells int, modify ...func(*v1alpha1.CellCluster)) *capture.Capture {
	t.Helper()
	captured := emptyKubernetes(nodes)
	captured.Cluster = ct.Cluster("demo", modify...)
	c, err := captured.Observe()
	require.NoError(t, err)
	s, err := newSimulation(captured, c, captured.Cluster)
	require.NoError(t, err)
	s.world.Cells = cells
	require.NoError(t, s.run(t.Context()))
	require.True(t, isReady(s.readCluster()), "%+v", s.readCluster().Status)
	captured = s.capture(t, captured.Operator)
	fillDisks(captured)
	return captured
}

// capture captures the cluster of a simulation.
func (s *simulation) capture(t testing.TB, operator *capture.Operator) *capture.Capture {
	t.Helper()
	api := s.world.API
	captured, err := capture.Read(t.Context(), capture.Clients{
		Kube: api.OtherKube, Cells: api.OtherCells, Now: s.clock.Now,
		PD: func([]corev1.Pod) pdapi.Factory { return s.world.PDClients(nil) },
	}, ct.Namespace, "demo")
	require.NoError(t, err)
	captured.Operator = operator
	return captured
}

// fillDisks spreads the leaders evenly and gives each replica a size.
func fillDisks(c *capture.Capture) {
	leaders := map[uint64]int{}
	for i := range c.PD.Cells {
		cell := &c.PD.Cells[i]
		cell.Leader = &cell.Peers[i%len(cell.Peers)]
		leaders[cell.Leader.StoreID]++
	}
	for i := range c.PD.Stores {
		s := &c.PD.Stores[i]
		s.LeaderCount, s.UsedSize = leaders[s.ID], uint64(s.CellCount)*replicaSize
		s.Available = s.Capacity - min(s.UsedSize, s.Capacity)
	}
}

// spreadCells spreads the replicas evenly over the stores. The store that has created the cells holds all of them
// otherwise.
func spreadCells(c *capture.Capture) {
	stores := c.PD.Stores
	for i := range stores {
		stores[i].CellCount = 0
	}
	for i := range c.PD.Cells {
		for j := range c.PD.Cells[i].Peers {
			s := &stores[(i+j)%len(stores)]
			c.PD.Cells[i].Peers[j].StoreID = s.ID
			s.CellCount++
		}
	}
	fillDisks(c)
}
