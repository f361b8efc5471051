// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"slices"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// lastCopy returns when a store may last have been receiving a replica, as far as the last snapshot and the next one
// tell.
func lastCopy(last, next *Snapshot) time.Time {
	if last == nil || last.Err != nil || last.CellsAt.IsZero() || next.CellsAt.IsZero() || next.mayBeCopying() {
		return next.At
	}
	return last.LastCopy
}

// mayBeCopying reports whether a store may be receiving a replica. A copy ends with the store, and with the leader of
// the cell, which sends the replica.
func (s *Snapshot) mayBeCopying() bool {
	for i := range s.Cells {
		c := &s.Cells[i]
		switch {
		case c.Leader == nil && s.isRecent(s.LeaderSince):
			return true // it has yet to report to PD's new leader
		case c.Leader == nil || len(c.PendingPeers) == 0 || !s.mayRun(c.Leader.StoreID):
		case slices.ContainsFunc(c.PendingPeers, func(p pdapi.Peer) bool { return s.mayRun(p.StoreID) }):
			return true
		}
	}
	return false
}

// mayRun reports whether a store reports to PD, or has not had the time to.
func (s *Snapshot) mayRun(id uint64) bool {
	store := s.Store(id)
	if store == nil {
		return false
	}
	if f := s.Freshness(store); f != Unheard {
		return f == Fresh
	}
	return s.isRecent(s.LeaderSince) || s.isRecent(s.Registered[id])
}

// isRecent reports whether a store that has run since then may not have reported to PD yet.
func (s *Snapshot) isRecent(t time.Time) bool { return s.At.Sub(t) < s.heartbeatLimitOrDefault() }
