// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// DefaultHeartbeatLimit is the age beyond which a store's heartbeat is stale: three heartbeats at the
// default of spec.store.config.storeHeartbeatInterval, and some slack.
const DefaultHeartbeatLimit = 20 * time.Second

// DefaultMaxAge is the age beyond which an answer of PD no longer counts: two polls of an idle cluster, and
// some slack.
const DefaultMaxAge = 75 * time.Second

// Snapshot is what a cluster's PD last reported. It is shared and immutable. After a failed poll, the next
// snapshot holds the failure and the last good answer, including At.
type Snapshot struct {
	// At is when the last successful poll began, or zero if there was none.
	At time.Time
	// LeaderEndpoint is the client URL of the leader that answered.
	LeaderEndpoint string
	// LeaderSince is when this leader was first seen. It starts again after a failed poll, and after the
	// leader forgot a heartbeat.
	LeaderSince time.Time

	System pdapi.System
	// Stores are sorted by ID and include tombstones.
	Stores []pdapi.Store
	// Registered is when PD first listed each store, by ID. A store's first heartbeat follows an interval
	// later.
	Registered map[uint64]time.Time
	// Cells are sorted by ID. If this poll did not ask for them, Cells is nil and CellsAt is zero.
	Cells   []pdapi.Cell
	CellsAt time.Time
	// cellKeys is not exported, so that no report contains keys of the users.
	cellKeys [][]byte
	// LastCopy is when a store may last have been receiving a replica. Polls that do not ask for the cells, or fail,
	// may miss a copy.
	LastCopy time.Time
	// completeVersions holds the ConfVer at which all replicas of a cell were last neither pending nor down,
	// by the cell's ID.
	completeVersions map[uint64]uint64
	// Members are sorted by ID. MembersAt may be newer than At, since etcd lists its members even if PD has
	// no leader.
	Members   []pdapi.Member
	MembersAt time.Time

	// Err is the error of the latest poll, or nil.
	Err error
	// FailedSince is when the current series of failed polls began, and Failures its length.
	FailedSince time.Time
	Failures    int

	// HeartbeatLimit and MaxAge are the limits that the methods apply. Zero means the default.
	HeartbeatLimit, MaxAge time.Duration
}

// Freshness classifies a store's last heartbeat.
type Freshness int

// The kinds of heartbeats.
const (
	// Unheard means that the current PD leader has not received any. The leader may be newer than the store's
	// last heartbeat.
	Unheard Freshness = iota
	// Fresh means that the heartbeat was within the limit when PD answered.
	Fresh
	// Stale means that it was older than the limit.
	Stale
)

// String returns the freshness for messages.
func (f Freshness) String() string {
	return [...]string{"unheard", "fresh", "stale"}[f]
}

// Freshness returns how fresh a store's heartbeat was when PD answered. For the time since then, see Age.
func (s *Snapshot) Freshness(store *pdapi.Store) Freshness {
	if _, known := store.HeartbeatAge(s.At); !known {
		return Unheard
	}
	if store.HasFreshHeartbeat(s.At, s.heartbeatLimitOrDefault()) {
		return Fresh
	}
	return Stale
}

// CellKeys returns a key of each cell, if Target.WantKeys is set.
func (s *Snapshot) CellKeys() [][]byte { return s.cellKeys }

// Store returns a store by ID, or nil if PD does not list it.
func (s *Snapshot) Store(id uint64) *pdapi.Store {
	if s == nil {
		return nil
	}
	for i := range s.Stores {
		if s.Stores[i].ID == id {
			return &s.Stores[i]
		}
	}
	return nil
}

// CellsMissingReplicas returns how many cells lack a replica, or have one that is down or pending. If PD was not
// asked about the cells, it returns only those that lack one.
func (s *Snapshot) CellsMissingReplicas() int {
	if s.CellsAt.IsZero() {
		return s.System.ReplicasNotFullCellCount
	}
	n := 0
	for i := range s.Cells {
		c := &s.Cells[i]
		if len(c.Peers)-len(c.DownPeers)-len(c.PendingPeers) < s.System.MaxReplicas {
			n++
		}
	}
	return n
}

// Age returns how long ago the last successful poll began.
func (s *Snapshot) Age(now time.Time) time.Duration { return now.Sub(s.At) }

// IsTooOld reports whether the last answer is too old to rely on.
func (s *Snapshot) IsTooOld(now time.Time) bool { return s.Age(now) > s.maxAgeOrDefault() }

// IsConclusive reports whether the snapshot allows conclusions about the stores.
func (s *Snapshot) IsConclusive(now time.Time) bool { return s.Inconclusive(now) == "" }

// Inconclusive returns why the snapshot allows no conclusions, or "" if it does. PD may not answer or have no
// leader, the answer may be too old, or the leader may be too new for all stores to have reported to it. A
// store that still has not reported after that time is known not to report.
func (s *Snapshot) Inconclusive(now time.Time) string {
	switch {
	case s == nil:
		return "PD has not been asked yet"
	case s.Err != nil:
		return fmt.Sprintf("PD has given no answer for %v: %v", roundToSeconds(now.Sub(s.FailedSince)), s.Err)
	case s.IsTooOld(now):
		return fmt.Sprintf("PD's last answer is %v old", roundToSeconds(s.Age(now)))
	}
	// Use the time of the answer, not the current time: a snapshot learns nothing while it ages.
	if s.isLeaderNewlyElected() {
		silent, all := s.countUnheardStores()
		return fmt.Sprintf("PD at %s has been the leader for %v, and %d of %d stores have not reported to it",
			s.LeaderEndpoint, roundToSeconds(s.At.Sub(s.LeaderSince)), silent, all)
	}
	return ""
}

// isLeaderNewlyElected reports whether the leader had not led for long enough, when it answered, to hear from all
// stores.
func (s *Snapshot) isLeaderNewlyElected() bool {
	if s.At.Sub(s.LeaderSince) >= s.heartbeatLimitOrDefault() {
		return false
	}
	silent, _ := s.countUnheardStores()
	return silent > 0
}

// countUnheardStores counts the stores without a known heartbeat, and all stores. It ignores tombstones.
func (s *Snapshot) countUnheardStores() (silent, all int) {
	for i := range s.Stores {
		if s.Stores[i].State == pdapi.Tombstone {
			continue
		}
		all++
		if s.Freshness(&s.Stores[i]) == Unheard {
			silent++
		}
	}
	return silent, all
}

func (s *Snapshot) heartbeatLimitOrDefault() time.Duration {
	if s.HeartbeatLimit > 0 {
		return s.HeartbeatLimit
	}
	return DefaultHeartbeatLimit
}

func (s *Snapshot) maxAgeOrDefault() time.Duration {
	if s.MaxAge > 0 {
		return s.MaxAge
	}
	return DefaultMaxAge
}

func roundToSeconds(d time.Duration) time.Duration { return max(d, 0).Round(time.Second) }
