// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

// startPartially starts a cluster without its last stores. It returns those as toCome.
func startPartially(
	t *testing.T, o testcluster.Options, later int,
) (c *testcluster.Cluster, toCome []*testcluster.Store) {
	t.Helper()
	c = testcluster.New(t, o)
	all := c.Stores
	c.Stores, toCome = all[:len(all)-later], all[len(all)-later:]
	c.Up()
	c.Stores = all
	return c, toCome
}

// hasCells reports whether PD knows each of the stores, with at least the given number of cells.
func hasCells(c *testcluster.Cluster, stores []*testcluster.Store, cells uint64) bool {
	held := map[string]uint64{}
	for _, s := range c.ListStores() {
		held[s.Meta.Address] = s.Status.Stats.CellCount
	}
	for _, s := range stores {
		if held[s.Addr] < cells {
			return false
		}
	}
	return true
}

// idleCheck returns a condition that holds when PD has nothing left to do.
func idleCheck(c *testcluster.Cluster) func() bool {
	return func() bool { return c.IsFull() && c.System().OperatorCount == 0 }
}

// While cells move to new stores and away again, no client waits in vain, as long as no crash is switched on.
func TestPeerChangesLoseNoAnswer(t *testing.T) {
	t.Parallel()
	c, toCome := startPartially(t,
		testcluster.Options{Stores: 5, InitCells: 8, StoreFlags: []string{"-enable-sync-raftlog=true"}}, 2)
	load := c.StartLoad(8)
	for _, s := range toCome {
		c.StartStore(s)
	}
	testcluster.Await(t, 2*time.Minute, "the new stores hold their share", func() bool {
		return hasCells(c, toCome, 4) && idleCheck(c)()
	})
	leaving := c.StoreByAddr(toCome[1]).Meta.ID
	evictLeaders(c, leaving)
	require.Zero(t, c.CallLeader("DELETE", fmt.Sprintf("/pd/api/v1/stores/%d", leaving), "").Code)
	testcluster.Await(t, 2*time.Minute, "drained", func() bool {
		return c.StoreByAddr(toCome[1]).Status.Stats.CellCount == 0 && idleCheck(c)()
	})
	result := load.Stop(t)
	t.Logf("%+v", result)
	assert.Zero(t, result.Unknown, "operations without an answer")
	assert.Less(t, result.Slowest, answerLimit)
}

// answerLimit is well below the timeout of the clients in these tests.
const answerLimit = 2 * time.Second

// A leader that has just been elected has not heard from its followers yet. As in upstream, its first report
// lists all of them as pending. The next report is correct.
func TestFreshLeaderReportsAllPending(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 3, testcluster.Options{
		InitCells: 1, StoreFlags: []string{"-interval-heartbeat-cell=3"},
	})
	// On a busy machine the followers may answer before the first report, or the test may see only the second
	// one.
	testcluster.Await(t, 2*time.Minute, "a new leader calls both others pending", func() bool {
		cell := c.ListCells()[0]
		if cell.Leader == nil || len(cell.PendingPeers) > 0 {
			return false
		}
		to := anyFollower(cell)
		require.Zero(t, requestTransfer(c, cell.Meta.ID, to.ID).Code)
		var first testcluster.CellInfo
		testcluster.Await(t, 20*time.Second, "the other leads", func() bool {
			first = c.ListCells()[0]
			return first.Leader != nil && first.Leader.ID == to.ID
		})
		return len(first.PendingPeers) == 2
	})
	c.AwaitFull(20 * time.Second)
}
