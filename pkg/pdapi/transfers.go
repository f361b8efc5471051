// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import "slices"

// Transfer moves the leadership of a cell to one of its peers.
type Transfer struct{ Cell, ToPeer uint64 }

// ChooseTransfers finds a new leader for each cell that a leaving store leads: a peer that is neither pending nor down,
// on the store with the fewest leaders. canLead must accept only stores that are alive, since a transfer to a dead
// store blocks all others for five minutes. If no other store can lead a cell, it goes to a leaving store that is later
// in the list. stuck counts the cells without a possible new leader.
func ChooseTransfers(
	cells []Cell, leaving []uint64, canLead func(store uint64) bool,
) (transfers []Transfer, stuck int) {
	rank := func(store uint64) int {
		if i := slices.Index(leaving, store); i >= 0 {
			return i
		}
		return len(leaving)
	}
	load := map[uint64]int{}
	for i := range cells {
		if l := cells[i].Leader; l != nil {
			load[l.StoreID]++
		}
	}
	isBetter := func(a, b uint64) bool { return rank(a) > rank(b) || rank(a) == rank(b) && load[a] < load[b] }
	for i := range cells {
		if cells[i].Leader == nil || rank(cells[i].Leader.StoreID) == len(leaving) {
			continue
		}
		from := rank(cells[i].Leader.StoreID)
		best, found := Peer{}, false
		for _, p := range cells[i].Peers {
			if rank(p.StoreID) <= from || !canLead(p.StoreID) || !cells[i].IsPeerHealthy(p) {
				continue
			}
			if !found || isBetter(p.StoreID, best.StoreID) {
				best, found = p, true
			}
		}
		if !found {
			stuck++
			continue
		}
		load[best.StoreID]++
		transfers = append(transfers, Transfer{Cell: cells[i].ID, ToPeer: best.ID})
	}
	return transfers, stuck
}

// NoopTransfers returns a transfer to the current leader for each cell that a staying store leads. PD moves one leader
// at a time, and such a transfer takes its only slot until the next heartbeat of the cell. Meanwhile PD moves no leader
// back to a store that is about to stop.
func NoopTransfers(cells []Cell, stays func(store uint64) bool) []Transfer {
	var transfers []Transfer
	for i := range cells {
		if leader := cells[i].Leader; leader != nil && stays(leader.StoreID) {
			transfers = append(transfers, Transfer{Cell: cells[i].ID, ToPeer: leader.ID})
		}
	}
	return transfers
}
