// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Errors that stop a store's process when it starts.
var (
	// ErrDuplicatedAddress: another store that is not a tombstone has the same address.
	ErrDuplicatedAddress = errors.New("duplicated store address")
	// ErrTombstone: the store was removed for good.
	ErrTombstone = errors.New("store is tombstone")
	// ErrNoStore: PD does not know the store's ID.
	ErrNoStore = errors.New("store not found")
)

// errUnknownStore is the answer of PD's API for unknown store IDs.
var errUnknownStore = errors.New("store is not found")

// The states of a store, with PD's values.
const (
	up = iota
	down
	tombstone
)

// Store is what a store reports about itself when it starts.
type Store struct {
	Address, ClientAddress string
	// Zone and Rack are reported as labels.
	Zone, Rack string
	// Capacity is in bytes. Default 10 GiB.
	Capacity uint64
}

type store struct {
	Store
	id uint64
	// state is the state in the leader's memory, stored the one in etcd. They differ after a heartbeat has
	// reverted Down to Up.
	state, stored int
	raceDown      bool // the next DELETE races with a heartbeat
	writeBackUp   bool // that heartbeat comes next and reverts the state
	running       bool
	// started is when the process last started, stopped when it last stopped.
	started, stopped time.Time

	// The last heartbeat to the current leader. Reset by an election.
	heartbeat              time.Time
	cellCount, leaderCount int

	// taken and used are the bytes on the disk, and those of them that are the store's, when it had cellsBefore cells.
	taken, used uint64
	cellsBefore int

	counted int // by countByStore
}

// sizes returns how many bytes of a store's disk are free, and how many the store uses.
func (pd *PD) sizes(s *store) (available, used uint64) {
	grown := int64(s.cellCount-s.cellsBefore) * int64(pd.config.ReplicaSize)
	taken := uint64(max(int64(s.taken)+grown, 0))
	return s.Capacity - min(taken, s.Capacity), uint64(max(int64(s.used)+grown, 0))
}

func (s *store) resetLeaderMemory() {
	s.heartbeat, s.cellCount, s.leaderCount = time.Time{}, 0, 0
	s.state, s.writeBackUp = s.stored, false
}

func (pd *PD) findStore(id uint64) *store {
	for _, s := range pd.stores {
		if s.id == id {
			return s
		}
	}
	return nil
}

func (pd *PD) nextID() uint64 {
	pd.lastID++
	return pd.lastID
}

// AddStore starts a store with an empty data directory and returns its ID. The first store bootstraps the
// cluster. Later ones stay empty until Step assigns replicas to them. Before a store's first Heartbeat, PD
// only knows its address. ErrDuplicatedAddress uses up an ID, too, since it is already in the data directory.
func (pd *PD) AddStore(s Store) (uint64, error) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	id := pd.nextID()
	return id, pd.addStore(id, s)
}

func (pd *PD) addStore(id uint64, s Store) error {
	for _, other := range pd.stores {
		if other.Address == s.Address && other.state != tombstone {
			return fmt.Errorf("add store %d: %w: %s is store %d", id, ErrDuplicatedAddress, s.Address, other.id)
		}
	}
	setIfZero(&s.Capacity, 10<<30)
	added := &store{Store: s, id: id, running: true, started: pd.config.Now()}
	pd.stores = append(pd.stores, added)
	if !pd.bootstrapped {
		pd.bootstrapped = true
		pd.addFirstCells(added)
	}
	pd.recordCellHeartbeats([]*store{added})
	return nil
}

// AddStoresAtOnce starts several stores on an empty cluster at the same time. Each store creates its own set
// of first cells, which corrupts the key space. It returns the IDs.
func (pd *PD) AddStoresAtOnce(stores ...Store) ([]uint64, error) {
	var ids []uint64
	for i, s := range stores {
		id, err := pd.AddStore(s)
		if err != nil {
			return ids, err
		}
		ids = append(ids, id)
		if i > 0 {
			pd.mu.Lock()
			pd.addFirstCells(pd.findStore(id))
			pd.mu.Unlock()
			pd.Heartbeat(id)
		}
	}
	return ids, nil
}

// addFirstCells creates the first cells, with one replica each on the store.
func (pd *PD) addFirstCells(s *store) {
	count := pd.config.Cells
	for i := range count {
		c := &cell{id: pd.nextID(), confVer: 1, cellVer: 1, start: keyBound(i, count), end: keyBound(i+1, count)}
		c.peers = []*peer{{id: pd.nextID(), store: s.id}}
		c.leader = c.peers[0]
		pd.cells = append(pd.cells, c)
	}
}

// keyBound returns the i-th of count boundaries between cells. The first and the last are open.
func keyBound(i, count int) []byte {
	if i == 0 || i == count {
		return nil
	}
	return []byte{byte(i * 256 / count), byte(i * 65536 / count)}
}

// StopStore stops a store's process. Its cells elect other leaders in the next Step.
func (pd *PD) StopStore(id uint64) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	if s := pd.findStore(id); s != nil {
		s.running, s.stopped = false, pd.config.Now()
	}
}

// StartStore restarts a store with its data. PD updates its address and labels, but never its client address.
// A zero Store changes nothing.
func (pd *PD) StartStore(id uint64, as Store) error {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	s := pd.findStore(id)
	switch {
	case s == nil:
		return fmt.Errorf("start store %d: %w", id, ErrNoStore)
	case s.state == tombstone:
		return fmt.Errorf("start store %d: %w", id, ErrTombstone)
	}
	if as.Address != "" {
		s.Address, s.Zone, s.Rack = as.Address, as.Zone, as.Rack
	}
	s.running, s.started = true, pd.config.Now()
	return nil
}

// Heartbeat makes running stores report their own statistics and the cells that they lead. Without IDs, all
// stores report.
func (pd *PD) Heartbeat(ids ...uint64) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	stores := pd.runningStores(ids)
	pd.recordStoreHeartbeats(stores)
	pd.recordCellHeartbeats(stores)
}

// StoreHeartbeat makes running stores report their own statistics, but not their cells.
func (pd *PD) StoreHeartbeat(ids ...uint64) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	pd.recordStoreHeartbeats(pd.runningStores(ids))
}

func (pd *PD) runningStores(ids []uint64) []*store {
	var out []*store
	for _, s := range pd.stores {
		wanted := len(ids) == 0
		for _, id := range ids {
			wanted = wanted || id == s.id
		}
		if wanted && s.running && s.state != tombstone {
			out = append(out, s)
		}
	}
	return out
}

// canReceiveHeartbeats reports whether PD has a leader that the stores can reach.
func (pd *PD) canReceiveHeartbeats() bool { return pd.hasRunningLeader() && !pd.isolated }

// recordStoreHeartbeats processes the heartbeats of stores.
func (pd *PD) recordStoreHeartbeats(stores []*store) {
	if !pd.canReceiveHeartbeats() {
		return
	}
	replicas, leaders := pd.replicaCounts(), pd.leaderCounts()
	for _, s := range stores {
		if s.writeBackUp {
			s.state, s.writeBackUp = up, false
		}
		s.heartbeat, s.cellCount, s.leaderCount = pd.config.Now(), replicas[s.id], leaders[s.id]
	}
}

// recordCellHeartbeats processes the heartbeats of the cells that stores lead.
func (pd *PD) recordCellHeartbeats(stores []*store) {
	if !pd.canReceiveHeartbeats() {
		return
	}
	for _, c := range pd.cells {
		if !c.reported && c.leader != nil {
			c.reported = slices.ContainsFunc(stores, func(s *store) bool { return s.id == c.leader.store })
		}
	}
}

func (pd *PD) hasRunningLeader() bool { return pd.leader != "" && pd.findMember(pd.leader).running }

// RaceNextDown makes the next DELETE of a store race with a heartbeat. The store's next heartbeat reverts its
// state to Up, but only in the leader's memory.
func (pd *PD) RaceNextDown(id uint64) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	if s := pd.findStore(id); s != nil {
		s.raceDown = true
	}
}

// MarkDown drains a store, like DELETE without ?force.
func (pd *PD) MarkDown(id uint64) error { return pd.withLock(func() error { return pd.setDown(id) }) }

// MarkTombstone makes a store a tombstone, like DELETE with ?force. It does not check the store's cells.
func (pd *PD) MarkTombstone(id uint64) error {
	return pd.withLock(func() error { return pd.setTombstone(id) })
}

func (pd *PD) withLock(do func() error) error {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return do()
}

func (pd *PD) setDown(id uint64) error {
	s := pd.findStore(id)
	switch {
	case s == nil:
		return errUnknownStore
	case s.state == tombstone:
		return errors.New("store has been removed")
	}
	s.state, s.stored = down, down
	s.writeBackUp, s.raceDown = s.raceDown, false
	return nil
}

func (pd *PD) setTombstone(id uint64) error {
	s := pd.findStore(id)
	if s == nil {
		return errUnknownStore
	}
	s.state, s.stored, s.writeBackUp = tombstone, tombstone, false
	s.cellCount, s.leaderCount = 0, 0
	return nil
}
