// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"math/rand"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// cell returns a cell with peers on the given stores. Each peer's ID is id*10 plus the store's. The first peer leads.
func cell(id uint64, stores ...uint64) pdapi.Cell {
	c := pdapi.Cell{ID: id}
	for _, s := range stores {
		c.Peers = append(c.Peers, pdapi.Peer{ID: id*10 + s, StoreID: s})
	}
	c.Leader = &c.Peers[0]
	return c
}

func TestChooseTransfers(t *testing.T) {
	c := clusterWithStores(4)
	pending, down, leaderless := cell(1, 1, 2), cell(1, 1, 2, 3), cell(1, 1, 2)
	pending.PendingPeers = []pdapi.Peer{pending.Peers[1]}
	down.DownPeers = []pdapi.DownPeer{{Peer: down.Peers[1], DownFor: time.Minute}}
	leaderless.Leader = nil
	tests := map[string]struct {
		cells  []pdapi.Cell
		modify []StateModifier
		want   []pdapi.Transfer
		stuck  int
	}{
		"no cells":         {},
		"led by others":    {cells: []pdapi.Cell{cell(1, 2, 1), cell(2, 3, 1)}},
		"without a leader": {cells: []pdapi.Cell{leaderless}},
		"to the other":     {cells: []pdapi.Cell{cell(1, 1, 2)}, want: []pdapi.Transfer{{Cell: 1, ToPeer: 12}}},
		"to those that lead least": {
			cells: []pdapi.Cell{cell(1, 1, 2, 3), cell(2, 1, 2, 3), cell(3, 2, 3)},
			want:  []pdapi.Transfer{{Cell: 1, ToPeer: 13}, {Cell: 2, ToPeer: 22}},
		},
		"never to a silent store": {
			cells: []pdapi.Cell{cell(1, 1, 2, 3)}, modify: []StateModifier{SetStore(2, NotReporting)},
			want: []pdapi.Transfer{{Cell: 1, ToPeer: 13}},
		},
		"never to an unheard store": {
			cells: []pdapi.Cell{cell(1, 1, 2)}, modify: []StateModifier{SetStore(2, NoHeartbeatYet)}, stuck: 1,
		},
		"never to a Down store": {
			cells: []pdapi.Cell{cell(1, 1, 2)}, modify: []StateModifier{SetStore(2, InState(pdapi.Down))}, stuck: 1,
		},
		"never to a store nobody knows": {cells: []pdapi.Cell{cell(1, 1, 9)}, stuck: 1},
		"never to a pending peer":       {cells: []pdapi.Cell{pending}, stuck: 1},
		"never to a peer that is down":  {cells: []pdapi.Cell{down}, want: []pdapi.Transfer{{Cell: 1, ToPeer: 13}}},
		"a single replica":              {cells: []pdapi.Cell{cell(1, 1)}, stuck: 1},
		"those that cannot and who can": {
			cells: []pdapi.Cell{cell(1, 1), cell(2, 1, 4)}, want: []pdapi.Transfer{{Cell: 2, ToPeer: 24}}, stuck: 1,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			state := PDState(c, append([]StateModifier{Stores(4)}, test.modify...)...)
			state.Cells = test.cells
			transfers, stuck := store.ChooseTransfers(state, 1)
			assert.Equal(t, test.want, transfers)
			assert.Equal(t, test.stuck, stuck)
		})
	}
}

// If several stores leave, their leaders move to stores that stay, and otherwise to the store that leaves last.
func TestChooseTransfersOfSeveralStores(t *testing.T) {
	state := PDState(clusterWithStores(4), Stores(4))
	state.Cells = []pdapi.Cell{cell(1, 1, 2, 3), cell(2, 2, 1, 3), cell(3, 1, 2), cell(4, 2, 1), cell(5, 3, 1)}
	transfers, stuck := store.ChooseTransfers(state, 1, 2)
	assert.Equal(t, []pdapi.Transfer{{Cell: 1, ToPeer: 13}, {Cell: 2, ToPeer: 23}, {Cell: 3, ToPeer: 32}}, transfers)
	assert.Equal(t, 1, stuck, "cell 4 is on leaving stores alone, and led by the last of them")
}

// Whatever PD reports, each cell that the store leads is either planned once or counted as stuck, and no
// transfer is aimed at a peer that cannot lead.
func FuzzChooseTransfers(f *testing.F) {
	for seed := range int64(100) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed int64) {
		r := rand.New(rand.NewSource(seed))
		state := &pdstate.Snapshot{At: Now()}
		for id := range uint64(1 + r.Intn(6)) {
			s := Store(id+1, int32(id))
			s.State = pdapi.StoreState(r.Intn(3))
			if r.Intn(3) == 0 {
				NotReporting(&s)
			}
			state.Stores = append(state.Stores, s)
		}
		var cells []pdapi.Cell
		for id := range uint64(r.Intn(20)) {
			x := cell(id+1, 1+uint64(r.Intn(7)), 10+uint64(r.Intn(3)), 20)
			x.Peers[1].StoreID = 1 + uint64(r.Intn(7))
			if r.Intn(4) == 0 {
				x.PendingPeers = x.Peers[1:2]
			}
			if r.Intn(5) == 0 {
				x.Leader = nil
			}
			cells = append(cells, x)
		}
		state.Cells = cells
		transfers, stuck := store.ChooseTransfers(state, 1)
		led := 0
		for i := range cells {
			if cells[i].IsLedBy(1) {
				led++
			}
		}
		require.Equal(t, led, len(transfers)+stuck)
		seen := map[uint64]bool{}
		for _, x := range transfers {
			require.False(t, seen[x.Cell], "cell %d twice", x.Cell)
			seen[x.Cell] = true
			at := cells[x.Cell-1]
			for _, p := range at.Peers {
				if p.ID != x.ToPeer {
					continue
				}
				target := state.Store(p.StoreID)
				require.NotNil(t, target)
				require.NotEqual(t, uint64(1), p.StoreID)
				require.Equal(t, pdapi.Up, target.State)
				require.Equal(t, pdstate.Fresh, state.Freshness(target))
				require.NotContains(t, at.PendingPeers, p)
			}
		}
	})
}

func TestIsDrained(t *testing.T) {
	cc := clusterWithStores(4)
	empty := func(s *pdapi.Store) { s.State, s.CellCount, s.LeaderCount = pdapi.Down, 0, 0 }
	// The last of the four stores has no cell.
	base := func(modify ...StateModifier) *pdstate.Snapshot {
		return PDState(cc, append([]StateModifier{Stores(4), SetStore(4, empty)}, modify...)...)
	}
	changeCell := func(change func(*pdapi.Cell)) *pdstate.Snapshot {
		s := base()
		change(&s.Cells[3])
		return s
	}
	tests := map[string]struct {
		state *pdstate.Snapshot
		cells []pdapi.Cell
		want  bool
	}{
		"all four signs":            {state: base(), want: true},
		"PD lists a cell of it":     {state: base(), cells: []pdapi.Cell{cell(1, 4)}},
		"its own count is not zero": {state: base(SetStore(4, func(s *pdapi.Store) { s.CellCount = 1 }))},
		"it leads":                  {state: base(SetStore(4, func(s *pdapi.Store) { s.LeaderCount = 1 }))},
		"its report is old":         {state: base(SetStore(4, NotReporting))},
		"it has not reported":       {state: base(SetStore(4, NoHeartbeatYet))},
		"a cell lacks a replica":    {state: changeCell(func(x *pdapi.Cell) { x.Peers = x.Peers[:2] })},
		"a replica is being filled": {state: changeCell(func(x *pdapi.Cell) { x.PendingPeers = x.Peers[:1] })},
		"a replica is down": {
			state: changeCell(func(x *pdapi.Cell) { x.DownPeers = []pdapi.DownPeer{{Peer: x.Peers[0]}} }),
		},
		"a cell has not reported":   {state: changeCell(func(x *pdapi.Cell) { x.Leader = nil })},
		"a cell is on it after all": {state: changeCell(func(x *pdapi.Cell) { x.Peers[0].StoreID = 4 })},
		"PD counts cells that are not full": {
			state: func() *pdstate.Snapshot {
				s := base()
				s.System.ReplicasNotFullCellCount = 1
				return s
			}(),
		},
		"nobody asked for the cells": {
			state: func() *pdstate.Snapshot {
				s := base()
				s.CellsAt, s.Cells = time.Time{}, nil
				return s
			}(),
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := Settled(cc).Observe(cc, test.state)
			c.Store.Member(3).ListedCells = test.cells
			assert.Equal(t, test.want, store.IsDrained(c, c.Store.Member(3)))
		})
	}
}
