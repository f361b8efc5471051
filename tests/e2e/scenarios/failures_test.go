// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// recoveryTimeout limits how long the operator may take to repair a cluster.
const recoveryTimeout = 12 * time.Minute

// minLoadTime is the minimum duration of the load.
const minLoadTime = 30 * time.Second

// TestFailures injects failures into a cluster. Clients may have to wait, but no acknowledged write may be
// lost.
func TestFailures(t *testing.T) {
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "befallen", "baseline")
	c := w.Cluster("befallen", "cell", "hurt")
	c.Install(t, harness.ShortRepairPeriods...)
	c.AwaitReady(t)
	c.WriteKeys(t, "before")
	store, pd := naming.Pod(c.Name, naming.Store, 1), naming.Pod(c.Name, naming.PD, 1)

	runFailure := func(name, prefix string, fail func(t *testing.T)) {
		t.Run(prefix, func(t *testing.T) {
			awaitPDIdle(t, c) // so that each store leads some cells
			c.RunFailure(t, name, prefix, func() {
				began := time.Now()
				fail(t)
				time.Sleep(minLoadTime - time.Since(began)) // some effects appear late
				c.AwaitReadyWithin(t, recoveryTimeout)
			})
			requireCompleteCluster(t, c)
		})
	}
	runFailure("a store is killed", "store-killed", func(t *testing.T) {
		require.Positive(t, c.KillProcesses(t, naming.Store, store))
	})
	runFailure("the leading PD is killed", "pd-killed", func(t *testing.T) {
		leader := c.AwaitReady(t).Status.PD.Leader
		require.Positive(t, c.KillProcesses(t, naming.PD, leader))
	})
	runFailure("a node loses its power, and gets it back when all is repaired", "node-killed", func(t *testing.T) {
		node, old := c.NodeOfPod(t, store), c.StoreIDs(t)[store]
		w.ChangeNode(t, "stop", node)
		t.Cleanup(func() { w.TryChangeNode("start", node) })
		awaitStoreDrained(t, c, old)
		w.ChangeNode(t, "start", node)
	})
	runFailure("a node is cut off for 90 s", "node-cut", func(t *testing.T) {
		node := c.NodeOfPod(t, store)
		w.ChangeNode(t, "cut", node)
		t.Cleanup(func() { w.TryChangeNode("join", node) })
		time.Sleep(90 * time.Second) // the duration of the outage
		w.ChangeNode(t, "join", node)
	})
	runFailure("a store's volume is wiped", "store-wiped", func(t *testing.T) {
		old := c.StoreIDs(t)[store]
		c.WipeVolume(t, naming.Store, store)
		c.AwaitStoreReplaced(t, store, old, recoveryTimeout)
	})
	runFailure("a PD's volume is wiped", "pd-wiped", func(t *testing.T) {
		c.WipeVolume(t, naming.PD, pd)
		c.AwaitNotReady(t)
	})
	runFailure("all PDs are away for a minute", "pds-away", func(t *testing.T) {
		c.KeepKilling(t, naming.PD, time.Minute)
		c.AwaitNotReady(t)
	})
	c.RequireKeys(t, "before")
}

// TestLongPDOutage keeps all PDs down for longer than Elasticell's programs tolerate by themselves. Stores
// and proxies must not give PD up, and only the PDs may restart.
func TestLongPDOutage(t *testing.T) {
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "pdsaway", "baseline")
	c := w.Cluster("pdsaway", "cell", "away")
	c.Install(t)
	c.AwaitReady(t)
	before := c.PodIncarnations(t, naming.Store, naming.Proxy)
	c.RunFailure(t, "all PDs are away for two minutes", "pds-away-long", func() {
		c.KeepKilling(t, naming.PD, 2*time.Minute)
		c.AwaitNotReady(t)
		c.AwaitReadyWithin(t, recoveryTimeout)
	})
	requireCompleteCluster(t, c)
	assert.Equal(t, before, c.PodIncarnations(t, naming.Store, naming.Proxy), "stores and proxies run on")
}

// TestNodePowerLoss cuts the power of each node in turn, whatever its members lead. Then it cuts the power of
// a second node while the first one recovers.
func TestNodePowerLoss(t *testing.T) {
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "power", "baseline")
	c := w.Cluster("power", "cell", "power")
	c.Install(t, "--set=proxy.replicas=3")
	c.AwaitReady(t)
	var nodes []string
	for i := range int32(3) {
		nodes = append(nodes, c.NodeOfPod(t, naming.Pod(c.Name, naming.Store, i)))
	}
	lose := func(node string) {
		w.ChangeNode(t, "stop", node)
		t.Cleanup(func() { w.TryChangeNode("start", node) })
		time.Sleep(20 * time.Second) // the duration of the outage
	}
	for i, node := range nodes {
		awaitPDIdle(t, c)
		c.RunNodeLoss(t, fmt.Sprintf("node %d of 3 loses its power", i+1), fmt.Sprintf("power-%d", i),
			[]string{node}, func() {
				lose(node)
				w.ChangeNode(t, "start", node)
				c.AwaitReadyWithin(t, recoveryTimeout)
			})
	}
	awaitPDIdle(t, c)
	// In the worst case, the second node also holds PD's leader.
	if i := slices.Index(nodes, c.NodeOfPod(t, c.AwaitReady(t).Status.PD.Leader)); i >= 0 {
		nodes[1], nodes[i] = nodes[i], nodes[1]
	}
	c.RunNodeLoss(t, "a second node loses its power while the first comes back", "power-race", nodes[:2], func() {
		lose(nodes[0])
		w.ChangeNode(t, "start", nodes[0])
		lose(nodes[1])
		w.ChangeNode(t, "start", nodes[1])
		c.AwaitReadyWithin(t, recoveryTimeout)
	})
	requireCompleteCluster(t, c)
}

// awaitStoreDrained waits until all cells have all their replicas on other stores.
func awaitStoreDrained(t *testing.T, c *harness.Cluster, store uint64) {
	t.Helper()
	client := c.PDClient(t)
	harness.EventuallyWithin(t, recoveryTimeout, fmt.Sprintf("no cell needs store %d any more", store), func() error {
		cells, err := client.Cells(t.Context())
		if err != nil {
			return err
		}
		for _, cell := range cells {
			if len(cell.Peers) != 3 || len(cell.PendingPeers)+len(cell.DownPeers) > 0 {
				return fmt.Errorf("cell %d has %d replicas, %d pending, %d down", cell.ID, len(cell.Peers),
					len(cell.PendingPeers), len(cell.DownPeers))
			}
			for _, p := range cell.Peers {
				if p.StoreID == store {
					return fmt.Errorf("cell %d has a replica there", cell.ID)
				}
			}
		}
		return nil
	})
}

// requireCompleteCluster requires that a cluster matches its spec: three PDs, three stores, and no others.
func requireCompleteCluster(t *testing.T, c *harness.Cluster) {
	t.Helper()
	client := c.PDClient(t)
	members, err := client.Members(t.Context())
	require.NoError(t, err)
	assert.Len(t, members, 3)
	stores, err := client.Stores(t.Context())
	require.NoError(t, err)
	up := 0
	for _, s := range stores {
		if s.State == pdapi.Up {
			up++
		} else {
			assert.Equal(t, pdapi.Tombstone, s.State, "store %d", s.ID)
		}
	}
	assert.Equal(t, 3, up)
	// Ready does not wait for the pod of a tombstone to terminate.
	harness.EventuallyWithin(t, 30*time.Second, "no spare pod is left", func() error {
		if pds, stores := len(c.Pods(t, naming.PD)), len(c.Pods(t, naming.Store)); pds != 3 || stores != 3 {
			return fmt.Errorf("%d PD pods and %d store pods exist", pds, stores)
		}
		return nil
	})
}
