// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

const (
	up, down, tombstone = 0, 1, 2
)

// startWithoutProxies starts a cluster with one PD and some stores, but no proxies.
func startWithoutProxies(t *testing.T, stores int, o testcluster.Options) *testcluster.Cluster {
	o.PDs, o.Stores = 1, max(stores, 1)
	c := testcluster.New(t, o)
	c.Proxies = nil
	if o.InitCells == 0 {
		c.Options.InitCells = 2
	}
	c.Up()
	return c
}

// deleteStore removes a store through the API. force is the query of the request: "" or "?force".
func deleteStore(c *testcluster.Cluster, id uint64, force string) testcluster.Answer {
	c.T.Helper()
	return c.CallLeader("DELETE", fmt.Sprintf("/pd/api/v1/stores/%d%s", id, force), "")
}

// A store with an empty data dir is refused at the address of an existing store, but keeps the new ID that it
// was given. Once the old ID is a tombstone, the same start succeeds.
func TestDuplicatedAddress(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 3, testcluster.Options{})
	s := c.Stores[2]
	old := c.StoreByAddr(s).Meta.ID
	s.Kill()
	require.NoError(t, os.RemoveAll(s.Data))
	c.StartStore(s)
	requireExit(t, s.Process, 1, "duplicated store address")

	require.Zero(t, deleteStore(c, old, "?force").Code)
	c.StartStore(s)
	testcluster.Await(t, 10*time.Second, "the store has registered anew", func() bool {
		return c.StoreByAddr(s).Meta.ID > old
	})
	assert.Equal(t, 4, c.System().StoreCount, "tombstones are counted")
	assert.Equal(t, 1, c.System().TombStoneStoreCount)
}

// A store sends its first report a whole interval after its start. Its disk figures are those of the file
// system, whoever uses it.
func TestFirstHeartbeat(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, Stores: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.StartPDs()
	s := c.Stores[0]
	s.Env = []string{"CELL_DISK="}
	c.StartStore(s, "-interval-heartbeat-store=3")
	testcluster.Await(t, 10*time.Second, "bootstrapped", func() bool { return c.System().AlreadyBootstrapped })
	began := time.Now()
	assert.EqualValues(t, unknownTS, c.StoreByAddr(s).Status.LastHeartbeatTS)
	testcluster.Await(t, 20*time.Second, "the store reports", func() bool {
		return c.StoreByAddr(s).Status.LastHeartbeatTS > 0
	})
	assert.Greater(t, time.Since(began), 2*time.Second)

	var fs syscall.Statfs_t
	require.NoError(t, syscall.Statfs(s.Data, &fs))
	stats := c.StoreByAddr(s).Status.Stats
	assert.Equal(t, fs.Blocks*uint64(fs.Bsize), stats.Capacity)
	assert.InEpsilon(t, (fs.Blocks-fs.Bfree)*uint64(fs.Bsize), stats.UsedSize, 0.1)
}

// PD adopts a store's new address and labels, but keeps its first client address. The other stores use the
// old address until they restart.
func TestAddressChanges(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 3, testcluster.Options{})
	s := c.Stores[1]
	before := c.StoreByAddr(s)
	s.Terminate()
	moved := testcluster.FreeAddrs(t, "127.0.0.1", 2)
	s.Addr, s.Client, s.Zone = moved[0], moved[1], "elsewhere"
	c.StartStore(s)
	testcluster.Await(t, 10*time.Second, "PD has the new address", func() bool {
		for _, info := range c.ListStores() {
			if info.Meta.Address == s.Addr {
				return true
			}
		}
		return false
	})
	after := c.StoreByAddr(s)
	assert.Equal(t, before.Meta.ID, after.Meta.ID)
	assert.Equal(t, before.Meta.ClientAddress, after.Meta.ClientAddress)
	assert.Equal(t, "elsewhere", after.Meta.Lables[0].Value)

	testcluster.Await(t, 20*time.Second, "others lead its cells", func() bool {
		return len(cellsLedBy(c, after.Meta.ID)) == 0
	})
	offered := func() bool { // offers the store the leadership of all its cells
		for _, cell := range c.ListCells() {
			for _, p := range cell.Meta.Peers {
				if p.StoreID == after.Meta.ID {
					requestTransfer(c, cell.Meta.ID, p.ID)
				}
			}
		}
		return len(cellsLedBy(c, after.Meta.ID)) > 0
	}
	for begin := time.Now(); time.Since(begin) < 6*time.Second; time.Sleep(500 * time.Millisecond) {
		require.False(t, offered(), "nobody's word reaches it")
	}
	for _, other := range []*testcluster.Store{c.Stores[0], c.Stores[2]} {
		other.Terminate()
		c.StartStore(other)
	}
	testcluster.Await(t, 2*time.Minute, "the store can lead", offered)
	c.AwaitFull(2 * time.Minute)
}

// PD makes a store a tombstone without checking that it is empty. The store's process runs until it is
// restarted.
func TestTombstone(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 3, testcluster.Options{})
	s := c.Stores[2]
	id := c.StoreByAddr(s).Meta.ID
	require.Zero(t, deleteStore(c, id, "?force").Code)
	info := c.StoreByAddr(s)
	assert.Equal(t, tombstone, info.Meta.State)
	assert.Zero(t, info.Status.Stats.Capacity, "figures are zeroed")
	assert.EqualValues(t, unknownTS, info.Status.LastHeartbeatTS)
	assert.Equal(t, "store has been removed", deleteStore(c, id, "").Error)
	assert.Zero(t, deleteStore(c, id, "?force").Code)
	testcluster.Await(t, 10*time.Second, "its heartbeats are refused", func() bool {
		return contains(s.Log(), "store is tombstone")
	})
	require.True(t, s.IsAlive())
	s.Terminate()
	c.StartStore(s)
	requireExit(t, s.Process, 1, "store is tombstone")

	require.NoError(t, os.RemoveAll(s.Data)) // without data, the store can use its address again
	c.StartStore(s)
	testcluster.Await(t, 10*time.Second, "registered anew", func() bool { return c.StoreByAddr(s).Meta.State == up })
}

// Down is permanent. If there are only as many usable stores as replicas, the store never drains, and nothing
// reports this. With a spare store it drains.
func TestDownIsPermanent(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 3, testcluster.Options{InitCells: 4})
	s := c.Stores[0]
	id := c.StoreByAddr(s).Meta.ID
	for range 2 {
		require.Zero(t, deleteStore(c, id, "").Code)
		require.Equal(t, down, c.StoreByAddr(s).Meta.State)
	}
	require.Equal(t, 1, c.System().OfflineStoreCount)
	s.Terminate()
	c.StartStore(s)
	time.Sleep(4 * time.Second) // several heartbeats, during which nothing may happen
	assert.Equal(t, down, c.StoreByAddr(s).Meta.State, "a restart does not bring it back")
	assert.Zero(t, c.System().OperatorCount)
	assert.Len(t, cellsOnStore(c, id), 4)

	spare := *s
	spare.Name, spare.Data, spare.Zone = "spare", s.Data+"-spare", "z9"
	addrs := testcluster.FreeAddrs(t, "127.0.0.1", 2)
	spare.Addr, spare.Client = addrs[0], addrs[1]
	c.StartStore(&spare)
	testcluster.Await(t, 60*time.Second, "drained", func() bool {
		stats := c.StoreByAddr(s).Status
		return len(cellsOnStore(c, id)) == 0 && stats.Stats.CellCount == 0 && stats.LeaderCount == 0 && c.IsFull()
	})
	assert.Zero(t, c.System().ReplicasNotFullCellCount)
	assert.Equal(t, down, c.StoreByAddr(s).Meta.State)
}

func cellsOnStore(c *testcluster.Cluster, store uint64) []testcluster.CellInfo {
	c.T.Helper()
	var cells []testcluster.CellInfo
	if err := c.GetValue(fmt.Sprintf("/pd/api/v1/stores/%d/cells", store), &cells); err != nil {
		c.T.Fatal(err)
	}
	return cells
}

// The list of a store's cells becomes empty before the new replicas have their data.
func TestDrainedTooEarly(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 4, testcluster.Options{InitCells: 4, Env: []string{"CELL_SNAPSHOT_DELAY_MS=4000"}})
	id := mostLoadedStore(c)
	require.Zero(t, deleteStore(c, id, "").Code)
	testcluster.Await(t, 60*time.Second, "the list is empty", func() bool { return len(cellsOnStore(c, id)) == 0 })
	pending := 0
	for _, cell := range c.ListCells() {
		pending += len(cell.PendingPeers)
	}
	assert.Positive(t, pending, "drained, and yet not")
	c.AwaitFull(60 * time.Second)
}

// mostLoadedStore returns the store with the most replicas.
func mostLoadedStore(c *testcluster.Cluster) uint64 {
	count := map[uint64]int{}
	most := uint64(0)
	for _, cell := range c.ListCells() {
		for _, p := range cell.Meta.Peers {
			if count[p.StoreID]++; count[p.StoreID] > count[most] {
				most = p.StoreID
			}
		}
	}
	return most
}

// A heartbeat in flight overwrites the effect of DELETE in PD's memory with the old state.
func TestDeleteRacesWithHeartbeat(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 1, testcluster.Options{
		PDFlags: []string{"-limit-replicas=1"}, Env: []string{"CELL_PD_HEARTBEAT_WINDOW_MS=1500"},
	})
	s := c.Stores[0]
	id := c.StoreByAddr(s).Meta.ID
	testcluster.Await(t, 20*time.Second, "one heartbeat follows the other", func() bool {
		return c.StoreByAddr(s).Status.LastHeartbeatTS > 0
	})
	testcluster.Await(t, 20*time.Second, "Up is written back", func() bool {
		require.Zero(t, deleteStore(c, id, "").Code)
		time.Sleep(1200 * time.Millisecond)
		return c.StoreByAddr(s).Meta.State == up
	})
	c.PDs[0].Terminate()
	c.StartPD(c.PDs[0])
	c.AwaitLeader()
	assert.Equal(t, down, c.StoreByAddr(s).Meta.State, "etcd kept Down")
}

// The client port opens once PD has accepted the store, and never answers a plain Redis client. SIGTERM takes
// at least a second.
func TestClientPortAndTermination(t *testing.T) {
	t.Parallel()
	c := startWithoutProxies(t, 1, testcluster.Options{PDFlags: []string{"-limit-replicas=1"}})
	s := c.Stores[0]
	conn, err := net.Dial("tcp", s.Client)
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write([]byte("*1\r\n$4\r\nPING\r\n"))
	require.NoError(t, err)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(1500*time.Millisecond)))
	_, err = io.ReadFull(conn, make([]byte, 1))
	var timeout net.Error
	require.ErrorAs(t, err, &timeout)
	assert.True(t, timeout.Timeout(), "neither answered nor closed")

	took := s.Terminate()
	assert.GreaterOrEqual(t, took, time.Second)
	assert.Less(t, took, 3*time.Second)
	code, err := s.ExitCode(time.Second)
	require.NoError(t, err)
	assert.Zero(t, code)
}

// A store whose file system is fuller than -threshold-rate-storage silently gets no replicas.
func TestFullStoreGetsNoReplicas(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1})
	c.StartPDs()
	full := c.Stores[2]
	full.Env = []string{"CELL_DISK=1000000,150000"}
	for i, s := range c.Stores {
		c.StartStore(s)
		testcluster.Await(t, 10*time.Second, "registered", func() bool {
			var stores []testcluster.StoreInfo
			return c.GetValue("/pd/api/v1/stores", &stores) == nil && len(stores) == i+1
		})
	}
	testcluster.Await(t, 2*time.Minute, "two replicas each", func() bool {
		for _, cell := range c.ListCells() {
			if len(cell.Meta.Peers) < 2 {
				return false
			}
		}
		return true
	})
	time.Sleep(3 * time.Second) // several heartbeats, during which nothing may happen
	assert.Empty(t, cellsOnStore(c, c.StoreByAddr(full).Meta.ID))
	assert.Equal(t, 1, c.System().ReplicasNotFullCellCount)
}
