// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"slices"
	"strconv"
	"time"
)

// StoreState is what PD uses a store for. It does not show whether the store is alive: a dead store stays Up,
// and only its heartbeat gets old.
type StoreState int

// The states of a store. A store never returns to an earlier state.
const (
	// Up stores accept cells.
	Up StoreState = 0
	// Down stores are being drained. They keep serving and leading cells until they are empty.
	Down StoreState = 1
	// Tombstone stores have been removed for good. PD keeps listing them, and refuses their processes the
	// next time they start.
	Tombstone StoreState = 2
)

// String returns the name that PD's source uses.
func (s StoreState) String() string {
	switch s {
	case Up:
		return "Up"
	case Down:
		return "Down"
	case Tombstone:
		return "Tombstone"
	}
	return "StoreState(" + strconv.Itoa(int(s)) + ")"
}

// Store is a store as the PD leader sees it.
type Store struct {
	// ID is unique among stores, cells and peers. A store with an empty data directory gets a new one.
	ID uint64
	// Address is where other stores reach the store. PD updates it if it changes.
	Address string
	// ClientAddress is where proxies reach the store. PD never updates it.
	ClientAddress string
	// Labels holds the zone and the rack.
	Labels map[string]string
	// State can revert from Down to Up once, because of a concurrent heartbeat. Trust Down only if it is
	// still there one heartbeat later.
	State StoreState

	// Capacity, Available and UsedSize are in bytes. Capacity is the size of the file system, not of the
	// volume claim.
	Capacity, Available, UsedSize uint64
	// CellCount and LeaderCount date from the last heartbeat and lag behind the list of cells.
	CellCount, LeaderCount int
	// SendingSnapCount, ReceivingSnapCount and ApplyingSnapCount are the numbers of snapshots in progress.
	SendingSnapCount, ReceivingSnapCount, ApplyingSnapCount int
	// Busy stores temporarily accept no new cells.
	Busy bool

	// StartTime is when the store's process started, or zero if unknown.
	StartTime time.Time
	// LastHeartbeat is the time of the last heartbeat by PD's clock, in whole seconds. Zero means that this
	// PD leader has not received any, perhaps because it was only just elected.
	LastHeartbeat time.Time
	// ObservedAt is PD's own clock at the time of the answer, in whole seconds, or zero if the answer had no
	// date. With it, the age of the heartbeat does not depend on the reader's clock.
	ObservedAt time.Time
}

// HeartbeatAge returns the age of the last heartbeat at the time of PD's answer, and whether it is known. It
// uses now if the answer had no date.
func (s *Store) HeartbeatAge(now time.Time) (age time.Duration, known bool) {
	if s.LastHeartbeat.IsZero() {
		return 0, false
	}
	at := s.ObservedAt
	if at.IsZero() {
		at = now
	}
	return max(at.Sub(s.LastHeartbeat), 0), true
}

// HasFreshHeartbeat reports whether the last heartbeat is known and was no older than limit when PD answered.
func (s *Store) HasFreshHeartbeat(now time.Time, limit time.Duration) bool {
	age, known := s.HeartbeatAge(now)
	return known && age <= limit
}

// Peer is a replica of a cell.
type Peer struct {
	ID, StoreID uint64
}

// DownPeer is a replica that its cell's leader has not heard from for DownFor. Leaders report a replica only
// after -limit-peer-down (300 s by default).
type DownPeer struct {
	Peer    Peer
	DownFor time.Duration
}

// Cell is a range of keys that is replicated by one raft group.
type Cell struct {
	ID uint64
	// Start and End delimit the range. An empty End means that the range is unbounded.
	Start, End []byte
	// ConfVer increases with each change of peers, CellVer with each split.
	ConfVer, CellVer uint64
	Peers            []Peer
	// Leader is nil until the cell's first heartbeat to this PD leader.
	Leader *Peer
	// DownPeers and PendingPeers are also empty until that heartbeat.
	DownPeers    []DownPeer
	PendingPeers []Peer
}

// PeerOn returns the cell's peer on a store, and whether it exists.
func (c *Cell) PeerOn(storeID uint64) (Peer, bool) {
	for _, p := range c.Peers {
		if p.StoreID == storeID {
			return p, true
		}
	}
	return Peer{}, false
}

// IsPeerHealthy reports whether a peer is neither pending nor down.
func (c *Cell) IsPeerHealthy(p Peer) bool {
	return !slices.ContainsFunc(c.PendingPeers, func(pending Peer) bool { return pending.ID == p.ID }) &&
		!slices.ContainsFunc(c.DownPeers, func(down DownPeer) bool { return down.Peer.ID == p.ID })
}

// IsLedBy reports whether the cell's leader is known and is on the store.
func (c *Cell) IsLedBy(storeID uint64) bool {
	return c.Leader != nil && c.Leader.StoreID == storeID
}

// System is PD's summary of the cluster.
type System struct {
	// AlreadyBootstrapped stays true once it is true. False proves nothing, since a newly elected leader may
	// not have loaded the cluster yet.
	AlreadyBootstrapped bool
	// MaxReplicas is 0 before the cluster is bootstrapped.
	MaxReplicas int
	// StoreCount includes Down and Tombstone stores.
	StoreCount, OfflineStoreCount, TombstoneStoreCount int
	CellCount                                          int
	// ReplicasNotFullCellCount is the number of cells with fewer than MaxReplicas peers. Pending peers count.
	ReplicasNotFullCellCount int
	OperatorCount            int
	// StorageCapacity and StorageAvailable are the totals of all Up stores, in bytes.
	StorageCapacity, StorageAvailable uint64
	// IsStandIn means that the stand-in for tests has answered, and not Elasticell. It works only with its own stores
	// and proxies.
	IsStandIn bool `json:",omitempty"`
}

// Member is a PD in etcd's membership.
type Member struct {
	ID uint64
	// ClusterID is the ID of the cluster that lists the member, or 0 unless the client was created by
	// ForCluster. PD chooses the ID once and keeps it as long as its data. Stores remember it, too.
	ClusterID uint64
	// Name is empty if the member has never started.
	Name       string
	PeerURLs   []string
	ClientURLs []string
}

// HasStarted reports whether the member has ever run. A member publishes its client URLs when it first
// starts.
func (m *Member) HasStarted() bool { return len(m.ClientURLs) > 0 }

// Operator is an operation that PD is running on a cell. It times out after 5 minutes and exists only in the
// leader's memory.
type Operator struct {
	CellID uint64
	// StartAt is by PD's clock, or zero if PD sent no valid time.
	StartAt time.Time
	// Steps are the names of the steps in order, such as "transfer_leader", "add_peer" and "remove_peer".
	Steps []string
}
