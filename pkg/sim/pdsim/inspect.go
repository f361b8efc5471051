// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// The methods in this file return the actual state, regardless of what the members answer.

// MemberInfo is a member listed by etcd.
type MemberInfo struct {
	ID            uint64
	Name, PeerURL string
	// Started is set if the member has ever run, Running if its process is running now.
	Started, Running bool
}

// MemberInfos returns the members listed by etcd.
func (pd *PD) MemberInfos() []MemberInfo {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	var out []MemberInfo
	for _, m := range pd.listedMembers() {
		out = append(out, MemberInfo{
			ID: m.id, Name: m.name, PeerURL: m.peerURL, Started: m.started, Running: m.running,
		})
	}
	return out
}

// StoreInfo is a store as the PD leader sees it, and whether it is running.
type StoreInfo struct {
	ID      uint64
	Address string
	// State is the state in the leader's memory, Stored the one in etcd.
	State, Stored pdapi.StoreState
	Running       bool
}

// StoreInfos returns all stores, including tombstones.
func (pd *PD) StoreInfos() []StoreInfo {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	var out []StoreInfo
	for _, s := range pd.stores {
		out = append(out, StoreInfo{
			ID: s.id, Address: s.Address, State: pdapi.StoreState(s.state), Stored: pdapi.StoreState(s.stored),
			Running: s.running,
		})
	}
	return out
}

// CellInfo is the actual state of a cell.
type CellInfo struct {
	ID uint64
	// Leader is the store that leads the cell, or 0 if the cell has no leader.
	Leader uint64
	// Peers are the stores that hold a replica, Pending those whose replica is still being copied.
	Peers, Pending []uint64
}

// CellInfos returns all cells.
func (pd *PD) CellInfos() []CellInfo {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	var out []CellInfo
	for _, c := range pd.cells {
		x := CellInfo{ID: c.id}
		if c.leader != nil {
			x.Leader = c.leader.store
		}
		for _, p := range c.peers {
			x.Peers = append(x.Peers, p.store)
			if p.pending > 0 {
				x.Pending = append(x.Pending, p.store)
			}
		}
		out = append(out, x)
	}
	return out
}

// CellCount returns the number of cells.
func (pd *PD) CellCount() int {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return len(pd.cells)
}

// MaxReplicas returns the number of replicas that PD creates for each cell.
func (pd *PD) MaxReplicas() int {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return pd.config.MaxReplicas
}

// SetLimits changes limits that are flags of the real members and stores. 0 leaves a limit unchanged.
func (pd *PD) SetLimits(maxReplicas int, downAfter, peerDownAfter time.Duration) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	if maxReplicas > 0 {
		pd.config.MaxReplicas = maxReplicas
	}
	if downAfter > 0 {
		pd.config.DownAfter = downAfter
	}
	if peerDownAfter > 0 {
		pd.config.PeerDownAfter = peerDownAfter
	}
}

// AddStoreWithID starts a store whose data directory holds an ID that PD does not know. Such a store exists
// after it failed to start with ErrDuplicatedAddress.
func (pd *PD) AddStoreWithID(id uint64, s Store) error {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	if slices.ContainsFunc(pd.stores, func(o *store) bool { return o.id == id }) {
		return fmt.Errorf("add store %d: PD knows it", id)
	}
	return pd.addStore(id, s)
}
