// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

func contains(s, part string) bool { return strings.Contains(s, part) }

// With CELL_CRASH_ON_PEER_CHANGE, a leader dies during a change of peers. After a restart it continues.
func TestCrashInPeerChange(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, InitCells: 1})
	c.StartPDs()
	first := c.Stores[0]
	first.Env = []string{"CELL_CRASH_ON_PEER_CHANGE=1"}
	c.StartStore(first)
	testcluster.Await(t, 10*time.Second, "bootstrapped", func() bool { return c.System().AlreadyBootstrapped })
	c.StartStore(c.Stores[1])
	c.StartStore(c.Stores[2])
	requireExit(t, first.Process, 2, "nil pointer dereference")
	for range 20 {
		first.Env = nil
		if !first.IsAlive() {
			c.StartStore(first)
		}
		if c.IsFull() {
			return
		}
		time.Sleep(time.Second)
	}
	c.AwaitFull(time.Second)
}

// With CELL_BREAK_AFTER_SNAPSHOT, a store that was filled by a snapshot can never start again with that data.
func TestBrokenAfterSnapshot(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, InitCells: 1, PDFlags: []string{"-interval-store-down=3"}, StoreFlags: []string{"-limit-peer-down=2"},
	})
	c.Proxies = nil
	s := c.Stores[2]
	s.Env = []string{"CELL_BREAK_AFTER_SNAPSHOT=1"}
	c.Up()
	s.Terminate()
	s.Env = nil
	for range 2 {
		c.StartStore(s)
		requireExit(t, s.Process, 1, "find no peer for store")
	}
	// To recover, PD removes the store's peers, the old ID becomes a tombstone, and the data is deleted.
	id := c.StoreByAddr(s).Meta.ID
	testcluster.Await(t, 2*time.Minute, "its peers are out", func() bool { return len(cellsOnStore(c, id)) == 0 })
	require.Zero(t, deleteStore(c, id, "?force").Code)
	require.NoError(t, os.RemoveAll(s.Data))
	c.StartStore(s)
	c.AwaitFull(60 * time.Second)
}

// With CELL_CRASH_ON_RESTART, a store that restarts dies once, as a store does whose cells are splitting. The
// next start succeeds.
func TestRestartWhileCellsSplit(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 1, testcluster.Options{PDFlags: []string{"-limit-replicas=1"}})
	s := c.Stores[0]
	s.Env = []string{"CELL_CRASH_ON_RESTART=1"}
	for range 2 {
		s.Terminate()
		c.StartStore(s)
		requireExit(t, s.Process, 1, "duplicated cell for split")
		before := c.StoreByAddr(s).Status.LastHeartbeatTS
		c.StartStore(s)
		testcluster.Await(t, 20*time.Second, "the store reports", func() bool {
			return c.StoreByAddr(s).Status.LastHeartbeatTS > before
		})
	}
}

// A store that was down until PD removed its peers returns with its data, but belongs to no cell. With
// CELL_CRASH_ON_DESTROY it dies once when it finds out.
func TestReturnAfterPeersWereRemoved(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 3, testcluster.Options{
		// PD must not move a leader to the dead store, since that would block the cell for five minutes.
		PDFlags:    []string{"-interval-store-down=3", "-limit-schedule-leader=0"},
		StoreFlags: []string{"-limit-peer-down=2"},
	})
	s := c.Stores[2]
	info := c.StoreByAddr(s)
	s.Kill()
	testcluster.Await(t, 2*time.Minute, "PD has removed the peers of the dead store, though nothing replaces them",
		func() bool {
			return len(cellsOnStore(c, info.Meta.ID)) == 0
		})
	assert.Equal(t, 2, c.System().ReplicasNotFullCellCount)
	assert.Equal(t, up, c.StoreByAddr(s).Meta.State, "a dead store stays up")

	s.Env = []string{"CELL_CRASH_ON_DESTROY=1"}
	c.StartStore(s)
	requireExit(t, s.Process, 1, "destroy cell not exist")
	for range 5 { // at most one death for each cell that it still finds
		c.StartStore(s)
		if _, err := s.ExitCode(6 * time.Second); err != nil {
			break
		}
	}
	c.AwaitFull(60 * time.Second)
	assert.Equal(t, info.Meta.ID, c.StoreByAddr(s).Meta.ID)
}

// If a dead store becomes a tombstone too early, PD plans to add a replica before it removes the old one. But
// raft refuses a fourth peer while one of three is dead, so PD's operator blocks the cell until it times out.
func TestTombstoneBeforePeersAreRemoved(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 4, testcluster.Options{
		// The store must become a tombstone before PD takes it for down, even after several rounds of elections.
		InitCells: 3, PDFlags: []string{"-interval-store-down=15"}, StoreFlags: []string{"-limit-peer-down=5"},
	})
	// A move in progress would take a replica off the store during the test.
	testcluster.Await(t, 60*time.Second, "the fourth store has its share", func() bool {
		for _, each := range c.Stores {
			if len(cellsOnStore(c, c.StoreByAddr(each).Meta.ID)) < 2 {
				return false
			}
		}
		return c.IsFull() && c.System().OperatorCount == 0
	})
	id := mostLoadedStore(c)
	var s *testcluster.Store
	for _, each := range c.Stores {
		if c.StoreByAddr(each).Meta.ID == id {
			s = each
		}
	}
	had := len(cellsOnStore(c, id))
	s.Kill()
	testcluster.Await(t, 10*time.Second, "led by others", func() bool {
		for _, cell := range c.ListCells() {
			if cell.Leader == nil || cell.Leader.StoreID == id {
				return false
			}
		}
		return true
	})
	time.Sleep(2500 * time.Millisecond) // until the dead store no longer counts as healthy
	require.Zero(t, deleteStore(c, id, "?force").Code)
	time.Sleep(18 * time.Second) // longer than all limits
	assert.Len(t, cellsOnStore(c, id), had)
	assert.Equal(t, had, c.System().OperatorCount)

	c.PDs[0].Terminate() // operators exist only in the PD leader's memory
	c.StartPD(c.PDs[0])
	testcluster.Await(t, 60*time.Second, "repaired", func() bool {
		var cells []testcluster.CellInfo
		return c.GetValue("/pd/api/v1/cells", &cells) == nil && c.IsFull()
	})
}
