// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

// Whatever dies, stalls or moves, no acknowledged write is lost, no write is applied twice, and no read is
// stale. CELL_TEST_CHAOS_S sets the duration in seconds.
func TestLedgerUnderFaults(t *testing.T) {
	rounds := 25 * time.Second
	if s, err := strconv.Atoi(os.Getenv("CELL_TEST_CHAOS_S")); err == nil {
		rounds = time.Duration(s) * time.Second
	}
	c := testcluster.New(t, testcluster.Options{
		PDs: 3, Stores: 4, InitCells: 4, PDListRepeat: 8, PDFlags: []string{"-interval-store-down=5"},
		StoreFlags: []string{"-limit-peer-down=4"}, Env: []string{"CELL_SNAPSHOT_DELAY_MS=200"},
	})
	c.Up()
	load := c.StartLoad(8)
	faults := clusterFaults(t, c)
	for begin := time.Now(); time.Since(begin) < rounds; {
		faults[rand.IntN(len(faults))]()
		time.Sleep(2 * time.Second)
	}
	for _, s := range c.Stores {
		require.True(t, s.IsAlive(), "%s ended by itself", s.Name)
	}
	time.Sleep(5 * time.Second)
	result := load.Stop(t)
	t.Logf("%+v", result)
	require.Greater(t, result.Done, 1000)
	c.AwaitFull(60 * time.Second)
}

func pickRandom[T any](list []T) T { return list[rand.IntN(len(list))] }

// moveRandomLeader asks PD to move the leader of a random cell. PD may refuse.
func moveRandomLeader(c *testcluster.Cluster) {
	var cells []testcluster.CellInfo
	if c.GetValue("/pd/api/v1/cells", &cells) != nil || len(cells) == 0 {
		return
	}
	cell := pickRandom(cells)
	if len(cell.Meta.Peers) == 0 {
		return
	}
	body := fmt.Sprintf(`{"cellId":%d,"toPeerId":%d}`, cell.Meta.ID, pickRandom(cell.Meta.Peers).ID)
	_, _ = c.PDs[0].CallAPI("PUT", fmt.Sprintf("/pd/api/v1/cells/%d/leader", cell.Meta.ID), body)
}

// clusterFaults returns the faults to inject into a cluster.
func clusterFaults(t *testing.T, c *testcluster.Cluster) []func() {
	return []func(){
		func() { // a store dies and restarts
			s := pickRandom(c.Stores)
			s.Kill()
			time.Sleep(time.Duration(rand.IntN(1500)) * time.Millisecond)
			c.StartStore(s)
		},
		func() { // a store stops and restarts
			s := pickRandom(c.Stores)
			s.Terminate()
			c.StartStore(s)
		},
		func() { // a store freezes for so long that other stores take over its cells
			s := pickRandom(c.Stores)
			s.Freeze(t)
			time.Sleep(time.Duration(2000+rand.IntN(2000)) * time.Millisecond)
			s.Thaw()
		},
		func() { // a store is down for so long that PD removes its peers
			s := pickRandom(c.Stores)
			s.Kill()
			time.Sleep(9 * time.Second)
			c.StartStore(s)
		},
		func() { // the PD leader dies and restarts
			pd := c.FindLeader()
			if pd == nil {
				return
			}
			pd.Kill()
			time.Sleep(500 * time.Millisecond)
			c.StartPD(pd)
		},
		func() { // all stores die at once
			for _, s := range c.Stores {
				s.Kill()
			}
			for _, s := range c.Stores {
				c.StartStore(s)
			}
		},
		func() { // leaders move
			for range 5 {
				moveRandomLeader(c)
				time.Sleep(300 * time.Millisecond)
			}
		},
	}
}

// A leader that has lost its majority answers neither writes nor reads.
func TestAnswersNeedAMajority(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, Proxies: 1, InitCells: 1})
	c.Up()
	ask := func(command string) (string, error) { // on a new connection each time, since a refused command waits for PD
		conn, err := dial(c.Proxies[0].Addr)
		require.NoError(t, err)
		defer conn.Close()
		return sendCommand(conn, 2*time.Second, strings.Fields(command)...)
	}
	for _, command := range []string{"set a 1", "get a"} {
		testcluster.Await(t, 2*time.Minute, "the command is answered", func() bool {
			got, err := ask(command)
			return err == nil && (got == "+OK" || got == "$1")
		})
		leader := c.ListCells()[0].Leader.StoreID
		for _, s := range c.Stores {
			if c.StoreByAddr(s).Meta.ID != leader {
				s.Freeze(t)
			}
		}
		_, err := ask(command)
		assert.True(t, isTimeout(err), "%s: %v", command, err)
		for _, s := range c.Stores {
			s.Thaw()
		}
		c.AwaitFull(2 * time.Minute)
	}
}
