// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// IsDrained reports whether a Down store is empty. It takes four signs: no cell lists the store, its own
// counts are zero in a fresh heartbeat, no cell anywhere has a pending or down replica, and no cell lacks a
// replica. The first sign alone comes seconds too early: a tombstone made at that point also cost the replica
// that was still being filled.
func IsDrained(c *observed.Cluster, m *observed.Member) bool {
	s, store := c.PDState, m.Store
	if len(m.ListedCells) > 0 || store.CellCount > 0 || store.LeaderCount > 0 || s.Freshness(store) != pdstate.Fresh {
		return false
	}
	if s.CellsAt.IsZero() || s.System.ReplicasNotFullCellCount > 0 {
		return false
	}
	for i := range s.Cells {
		cell := &s.Cells[i]
		_, isOnStore := cell.PeerOn(store.ID)
		isUnsettled := cell.Leader == nil || len(cell.PendingPeers) > 0 || len(cell.DownPeers) > 0
		if isOnStore || isUnsettled || len(cell.Peers) < s.System.MaxReplicas {
			return false
		}
	}
	return true
}

// drainObservations remembers when stores were first seen drained. It is kept in memory only: after a
// restart, the operator has to observe a store twice again.
type drainObservations struct {
	mu    sync.Mutex
	first map[types.UID]observation
}

// observation is the first time that a store was seen drained.
type observation struct {
	store  uint64
	leader string
	since  time.Time // when that PD became the leader
	at     time.Time
}

func newDrainObservations() *drainObservations {
	return &drainObservations{first: map[types.UID]observation{}}
}

// maxObservationAge is how long an observation counts, in heartbeats. After a longer gap, two observations no
// longer prove that the store stayed empty.
const maxObservationAge = 10

// confirmed records an observation. It reports whether the store was drained both now and at least one
// heartbeat ago, under the same PD leader and at every observation in between.
func (w *drainObservations) confirmed(
	cluster types.UID, store *pdapi.Store, s *pdstate.Snapshot, drained bool, heartbeat time.Duration,
) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := observation{store.ID, s.LeaderEndpoint, s.LeaderSince, s.At}
	for uid, old := range w.first { // of this cluster and of deleted ones
		if now.at.Sub(old.at) > maxObservationAge*heartbeat {
			delete(w.first, uid)
		}
	}
	before, seen := w.first[cluster]
	switch {
	case !drained:
		delete(w.first, cluster)
		return false
	case !seen || before.store != now.store || before.leader != now.leader || !before.since.Equal(now.since):
		w.first[cluster] = now
		return false
	}
	if now.at.Sub(before.at) < heartbeat {
		return false
	}
	delete(w.first, cluster)
	return true
}
