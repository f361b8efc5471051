// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// Two replicas that were both copied from the leader do not know each other, so they elect no new leader when
// it is lost. An empty append with an old term, sent in the name of each, is enough to introduce them.
func TestCopiedReplicasCannotElect(t *testing.T) {
	t.Parallel()
	c, toCome := startPartially(t, testcluster.Options{
		PDs: 1, Stores: 4, Proxies: 1, StoreFlags: []string{"-interval-raft-tick=200"},
		Env: []string{"CELL_SNAPSHOT_DELAY_MS=100"},
	}, 1)
	newcomer := toCome[0]
	c.StartStore(newcomer)
	testcluster.Await(t, 10*time.Second, "registered", func() bool { return len(c.ListStores()) == 4 })

	// One follower is down while the other is replaced. It stays down so long that the log alone cannot bring
	// it up to date.
	cell := c.ListCells()[0]
	leader := storeWithID(c, cell.Leader.StoreID)
	var followers []*testcluster.Store
	for _, p := range cell.Meta.Peers {
		if p.ID != cell.Leader.ID {
			followers = append(followers, storeWithID(c, p.StoreID))
		}
	}
	away, leaving := followers[0], followers[1]
	away.Kill()
	require.Zero(t, deleteStore(c, c.StoreByAddr(leaving).Meta.ID, "").Code)
	testcluster.Await(t, 60*time.Second, "replaced", func() bool {
		return hasCells(c, []*testcluster.Store{newcomer}, 1) &&
			len(cellsOnStore(c, c.StoreByAddr(leaving).Meta.ID)) == 0
	})
	client := c.Redis(c.Proxies[0])
	for range 200 {
		require.NoError(t, client.Set(t.Context(), "a", strings.Repeat("x", 40000), 0).Err())
	}
	copies := strings.Count(away.Log(), "snapshot applied")
	c.StartStore(away)
	testcluster.Await(t, 60*time.Second, "copied", func() bool {
		return strings.Count(away.Log(), "snapshot applied") > copies
	})
	c.AwaitFull(60 * time.Second)

	rest := []*testcluster.Store{away, newcomer}
	elected := func() (n int) {
		for _, s := range rest {
			n += strings.Count(s.Log(), "this store leads the cell")
		}
		return n
	}
	before := elected()
	cell = c.ListCells()[0]
	require.Equal(t, c.StoreByAddr(leader).Meta.ID, cell.Leader.StoreID)
	leader.Kill()
	for begin := time.Now(); time.Since(begin) < 12*time.Second; time.Sleep(500 * time.Millisecond) { // three elections
		require.Equal(t, before, elected())
	}
	introduceReplica(t, c, cell, rest[0], rest[1])
	introduceReplica(t, c, cell, rest[1], rest[0])
	testcluster.Await(t, 30*time.Second, "one of them leads", func() bool { return elected() > before })
	require.NoError(t, client.Set(t.Context(), "a", "b", 0).Err())
}

// storeWithID returns the store with an ID.
func storeWithID(c *testcluster.Cluster, id uint64) *testcluster.Store {
	c.T.Helper()
	for _, s := range c.Stores {
		if c.StoreByAddr(s).Meta.ID == id {
			return s
		}
	}
	c.T.Fatalf("no store has the id %d", id)
	return nil
}

// introduceReplica introduces the replica on one store to the replica on another, as the operator's launcher
// does.
func introduceReplica(t *testing.T, c *testcluster.Cluster, cell testcluster.CellInfo, who, to *testcluster.Store) {
	t.Helper()
	replica := func(s *testcluster.Store) (found meta.Peer) {
		for _, p := range cell.Meta.Peers {
			if p.StoreID == c.StoreByAddr(s).Meta.ID {
				found = meta.Peer(p)
			}
		}
		return found
	}
	from, dest := replica(who), replica(to)
	m, err := proto.Marshal(&raftpb.Message{
		Type: raftpb.MsgApp.Enum(), From: &from.ID, To: &dest.ID, Term: proto.Uint64(1),
	})
	require.NoError(t, err)
	conn, err := dial(to.Addr)
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write(wire.Envelope{
		Cell: cell.Meta.ID, From: from, To: dest, Epoch: meta.Epoch(cell.Meta.Epoch), Message: m,
	}.Frame())
	require.NoError(t, err)
}
