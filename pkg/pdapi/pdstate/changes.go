// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"slices"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Change is a set of reasons to reconcile a cluster.
type Change uint16

// The reasons.
const (
	// FirstAnswer means that nothing was known before, not even a failure.
	FirstAnswer Change = 1 << iota
	// Reachability means that PD started or stopped answering, or fails in another way.
	Reachability
	// Leader means that PD has another leader.
	Leader
	// Bootstrap means that the cluster was bootstrapped or its replica count changed.
	Bootstrap
	// MemberSet means that a member was added, removed or started for the first time.
	MemberSet
	// StoreSet means that a store was added, restarted, or changed its state or address.
	StoreSet
	// Heartbeats means that a store's heartbeat became fresh, stale or unheard.
	Heartbeats
	// Replicas means that the number of cells with missing, pending, down or leaderless replicas changed, or
	// became known.
	Replicas
	// Emptiness means that a store received its first cell or leader, or gave up its last one.
	Emptiness
)

var changeNames = []string{
	"first answer", "reachability", "leader", "bootstrap", "members", "stores", "heartbeats", "replicas", "emptiness",
}

// String lists the reasons, or returns "none".
func (c Change) String() string {
	var names []string
	for i, name := range changeNames {
		if c&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	if names == nil {
		return "none"
	}
	return strings.Join(names, ", ")
}

// Changes compares two snapshots of a cluster and returns the differences on which a decision may depend.
// before may be nil. It ignores whatever changes all the time: sizes, counts that stay above zero, the times
// of fresh heartbeats, splits of cells, and operators.
func Changes(before, after *Snapshot) Change {
	if before == nil {
		return FirstAnswer
	}
	var c Change
	// An answer that had become too old, for example while this process was suspended, counted as none.
	c.addIf(Reachability, pdapi.ErrorClass(before.Err) != pdapi.ErrorClass(after.Err) || before.IsTooOld(after.At))
	c.addIf(MemberSet, !slices.EqualFunc(before.Members, after.Members, equalMembers))
	if after.Err != nil {
		return c // the rest still comes from the last good answer
	}
	c.addIf(Leader, before.LeaderEndpoint != after.LeaderEndpoint)
	c.addIf(Bootstrap, before.System.AlreadyBootstrapped != after.System.AlreadyBootstrapped ||
		before.System.MaxReplicas != after.System.MaxReplicas)
	c.addIf(Replicas, before.System.ReplicasNotFullCellCount != after.System.ReplicasNotFullCellCount)
	// Once a new leader has led for long enough, missing heartbeats are conclusive, even if nothing else
	// changed.
	c.addIf(Heartbeats, before.Err == nil && before.isLeaderNewlyElected() && !after.isLeaderNewlyElected())
	c |= storeChanges(before, after)
	if !after.CellsAt.IsZero() {
		c |= cellChanges(before, after)
	}
	return c
}

func (c *Change) addIf(reason Change, changed bool) {
	if changed {
		*c |= reason
	}
}

func equalMembers(a, b pdapi.Member) bool {
	return a.ID == b.ID && a.ClusterID == b.ClusterID && a.Name == b.Name && slices.Equal(a.PeerURLs, b.PeerURLs) &&
		slices.Equal(a.ClientURLs, b.ClientURLs)
}

func storeChanges(before, after *Snapshot) Change {
	if len(before.Stores) != len(after.Stores) {
		return StoreSet
	}
	var c Change
	for i := range after.Stores {
		a, b := &before.Stores[i], &after.Stores[i]
		c.addIf(StoreSet, a.ID != b.ID || a.State != b.State || a.Address != b.Address ||
			a.ClientAddress != b.ClientAddress || hasRestarted(a, b))
		c.addIf(Heartbeats, before.Freshness(a) != after.Freshness(b))
		c.addIf(Emptiness, (a.CellCount == 0) != (b.CellCount == 0) || (a.LeaderCount == 0) != (b.LeaderCount == 0))
	}
	return c
}

// hasRestarted compares start times. A store that the leader has not heard from has none.
func hasRestarted(a, b *pdapi.Store) bool {
	return !a.StartTime.IsZero() && !b.StartTime.IsZero() && !a.StartTime.Equal(b.StartTime)
}

func cellChanges(before, after *Snapshot) Change {
	if before.CellsAt.IsZero() {
		return Replicas
	}
	var c Change
	a, b := countCells(before), countCells(after)
	c.addIf(Replicas,
		a.missing != b.missing || a.pending != b.pending || a.down != b.down || a.leaderless != b.leaderless)
	c.addIf(Emptiness, !slices.Equal(a.holding, b.holding) || !slices.Equal(a.leading, b.leading))
	return c
}

// cellCounts summarizes all cells.
type cellCounts struct {
	missing, pending, down, leaderless int
	// holding and leading are the sorted IDs of the stores with at least one cell and at least one leader.
	holding, leading []uint64
}

func countCells(s *Snapshot) cellCounts {
	var n cellCounts
	var holding, leading recentIDs
	for i := range s.Cells {
		c := &s.Cells[i]
		if len(c.Peers) < s.System.MaxReplicas {
			n.missing++
		}
		n.pending += len(c.PendingPeers)
		n.down += len(c.DownPeers)
		for _, p := range c.Peers {
			if holding.add(p.StoreID) {
				n.holding = insertSorted(n.holding, p.StoreID)
			}
		}
		if c.Leader == nil {
			n.leaderless++
		} else if leading.add(c.Leader.StoreID) {
			n.leading = insertSorted(n.leading, c.Leader.StoreID)
		}
	}
	return n
}

// recentIDs remembers some of the IDs that were added last, none of which may be 0. It saves most searches, since
// thousands of cells are on few stores.
type recentIDs [64]uint64

// add reports whether an ID may be new.
func (r *recentIDs) add(id uint64) bool {
	at := &r[id%uint64(len(r))]
	isNew := *at != id
	*at = id
	return isNew
}

// insertSorted adds an ID to a small sorted set.
func insertSorted(set []uint64, id uint64) []uint64 {
	i, found := slices.BinarySearch(set, id)
	if found {
		return set
	}
	return slices.Insert(set, i, id)
}
