// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

var t0 = time.Date(2026, 11, 21, 8, 0, 0, 0, time.UTC)

// healthySnapshot returns a new snapshot of an idle cluster with three stores and two cells.
func healthySnapshot() *Snapshot {
	store := func(id uint64) pdapi.Store {
		return pdapi.Store{
			ID: id, Address: "a:1", ClientAddress: "a:2", Capacity: 100, Available: 90, CellCount: 2, LeaderCount: 1,
			StartTime: t0.Add(-time.Hour), LastHeartbeat: t0.Add(-3 * time.Second), ObservedAt: t0,
		}
	}
	cell := func(id uint64, leader uint64) pdapi.Cell {
		return pdapi.Cell{
			ID: id, ConfVer: 3,
			Peers:  []pdapi.Peer{{ID: id + 1, StoreID: 1}, {ID: id + 2, StoreID: 2}, {ID: id + 3, StoreID: 3}},
			Leader: &pdapi.Peer{ID: id + leader, StoreID: leader},
		}
	}
	return &Snapshot{
		At: t0, CellsAt: t0, MembersAt: t0,
		LeaderEndpoint: "http://pd-0:2379", LeaderSince: t0.Add(-time.Hour),
		System: pdapi.System{AlreadyBootstrapped: true, MaxReplicas: 3, StoreCount: 3, CellCount: 2},
		Stores: []pdapi.Store{store(1), store(2), store(3)},
		Cells:  []pdapi.Cell{cell(10, 1), cell(20, 2)},
		Members: []pdapi.Member{
			{ID: 7, Name: "pd-0", PeerURLs: []string{"http://pd-0:2380"}, ClientURLs: []string{"http://pd-0:2379"}},
			{ID: 8, PeerURLs: []string{"http://pd-1:2380"}},
		},
	}
}

func TestChanges(t *testing.T) {
	unreachable := &pdapi.CallError{Kind: pdapi.ErrUnreachable}
	noLeader := &pdapi.AttemptsError{Kind: pdapi.ErrNoLeader}
	fail := func(err error) func(*Snapshot) {
		return func(s *Snapshot) { s.Err, s.FailedSince, s.Failures = err, t0, s.Failures+1 }
	}
	// unheard makes the leader one that has led for a given time without any heartbeats.
	unheard := func(led time.Duration) func(*Snapshot) {
		return func(s *Snapshot) {
			s.LeaderSince, s.At = t0, t0.Add(led)
			for i := range s.Stores {
				s.Stores[i].LastHeartbeat = time.Time{}
			}
		}
	}
	tests := []struct {
		name          string
		before, after func(*Snapshot)
		want          Change
	}{
		{name: "nothing"},
		{
			name: "a newly elected leader of whom nobody is heard", before: unheard(10 * time.Second),
			after: unheard(12 * time.Second),
		},
		{
			name: "the same, when it has led for long", before: unheard(19 * time.Second),
			after: unheard(21 * time.Second), want: Heartbeats,
		},
		{
			name:  "an answer after a standstill",
			after: func(s *Snapshot) { s.At = t0.Add(DefaultMaxAge + time.Minute) }, want: Reachability,
		},
		{name: "the same, ever after", before: unheard(21 * time.Second), after: unheard(23 * time.Second)},
		{
			name: "figures that move by themselves",
			after: func(s *Snapshot) {
				s.At, s.CellsAt, s.MembersAt = t0.Add(time.Minute), t0.Add(time.Minute), t0.Add(time.Minute)
				for i := range s.Stores {
					st := &s.Stores[i]
					st.LastHeartbeat, st.ObservedAt = t0.Add(58*time.Second), t0.Add(time.Minute)
					st.Available, st.UsedSize, st.CellCount, st.LeaderCount, st.SendingSnapCount, st.Busy = 1, 2,
						50, 20, 3, true
				}
				s.System.CellCount, s.System.OperatorCount, s.System.StorageAvailable = 50, 4, 1
				s.Cells[0].ConfVer, s.Cells[0].CellVer = 9, 9
				s.Cells = append(s.Cells, s.Cells[0]) // a split
				s.Cells[2].ID = 30
			},
		},
		{name: "became unreachable", after: fail(unreachable), want: Reachability},
		{name: "still unreachable", before: fail(unreachable), after: fail(unreachable)},
		{
			name: "unreachable, then without a leader", before: fail(unreachable), after: fail(noLeader),
			want: Reachability,
		},
		{name: "back again", before: fail(noLeader), want: Reachability},
		{
			name: "members are seen though nobody leads", before: fail(noLeader),
			after: func(s *Snapshot) { fail(noLeader)(s); s.Members = s.Members[:1] }, want: MemberSet,
		},
		{name: "another leader", after: func(s *Snapshot) { s.LeaderEndpoint = "http://pd-1:2379" }, want: Leader},
		{name: "bootstrapped", before: func(s *Snapshot) { s.System.AlreadyBootstrapped = false }, want: Bootstrap},
		{
			name: "replica count", after: func(s *Snapshot) { s.System.MaxReplicas = 5; s.CellsAt = time.Time{} },
			want: Bootstrap,
		},
		{name: "member started", after: func(s *Snapshot) { s.Members[1].Name = "pd-1" }, want: MemberSet},
		{name: "member gone", after: func(s *Snapshot) { s.Members = s.Members[:1] }, want: MemberSet},
		{name: "member's URL", after: func(s *Snapshot) { s.Members[0].ClientURLs = nil }, want: MemberSet},
		{name: "store added", before: func(s *Snapshot) { s.Stores = s.Stores[:2] }, want: StoreSet},
		{name: "store replaced", before: func(s *Snapshot) { s.Stores[2].ID = 4 }, want: StoreSet},
		{name: "store down", after: func(s *Snapshot) { s.Stores[1].State = pdapi.Down }, want: StoreSet},
		{name: "store down written back", before: func(s *Snapshot) { s.Stores[1].State = pdapi.Down }, want: StoreSet},
		{name: "store moved", after: func(s *Snapshot) { s.Stores[1].Address = "b:1" }, want: StoreSet},
		{name: "store restarted", after: func(s *Snapshot) { s.Stores[1].StartTime = t0 }, want: StoreSet},
		{
			name: "heartbeat stale", after: func(s *Snapshot) { s.Stores[1].LastHeartbeat = t0.Add(-21 * time.Second) },
			want: Heartbeats,
		},
		{
			name:  "heartbeat older, within the limit",
			after: func(s *Snapshot) { s.Stores[1].LastHeartbeat = t0.Add(-20 * time.Second) },
		},
		{
			name: "heartbeat at another limit", after: func(s *Snapshot) { s.HeartbeatLimit = 2 * time.Second },
			want: Heartbeats,
		},
		{
			name:   "heartbeat still stale, and older",
			before: func(s *Snapshot) { s.Stores[1].LastHeartbeat = t0.Add(-time.Minute) },
			after:  func(s *Snapshot) { s.Stores[1].LastHeartbeat = t0.Add(-2 * time.Minute) },
		},
		{
			name: "fresh leader has not heard of a store",
			after: func(s *Snapshot) {
				s.Stores[1].LastHeartbeat, s.Stores[1].StartTime = time.Time{}, time.Time{}
			},
			want: Heartbeats,
		},
		{
			name: "its statistics came back",
			before: func(s *Snapshot) {
				st := &s.Stores[1]
				st.LastHeartbeat, st.CellCount, st.LeaderCount = time.Time{}, 0, 0
			},
			want: Heartbeats | Emptiness,
		},
		{name: "store led its last cell", after: func(s *Snapshot) { s.Stores[0].LeaderCount = 0 }, want: Emptiness},
		{name: "store emptied", after: func(s *Snapshot) { s.Stores[0].CellCount = 0 }, want: Emptiness},
		{name: "cells not full", after: func(s *Snapshot) { s.System.ReplicasNotFullCellCount = 1 }, want: Replicas},
		{
			name: "cell lost a peer", after: func(s *Snapshot) { s.Cells[0].Peers = s.Cells[0].Peers[:2] },
			want: Replicas,
		},
		{
			name: "peer pending", after: func(s *Snapshot) { s.Cells[0].PendingPeers = s.Cells[0].Peers[:1] },
			want: Replicas,
		},
		{
			name:   "one of two pending peers ready",
			before: func(s *Snapshot) { s.Cells[0].PendingPeers = s.Cells[0].Peers[:2] },
			after:  func(s *Snapshot) { s.Cells[0].PendingPeers = s.Cells[0].Peers[:1] }, want: Replicas,
		},
		{name: "peer down", after: func(s *Snapshot) { s.Cells[0].DownPeers = []pdapi.DownPeer{{}} }, want: Replicas},
		{
			name:   "peer down for longer",
			before: func(s *Snapshot) { s.Cells[0].DownPeers = []pdapi.DownPeer{{DownFor: 1}} },
			after:  func(s *Snapshot) { s.Cells[0].DownPeers = []pdapi.DownPeer{{DownFor: 2}} },
		},
		{
			name: "leader moved, both still lead", before: func(s *Snapshot) { s.Cells = append(s.Cells, s.Cells[0]) },
			after: func(s *Snapshot) { s.Cells = append(s.Cells, s.Cells[1]) },
		},
		{
			name: "last leader moved away", after: func(s *Snapshot) { s.Cells[0].Leader = s.Cells[1].Leader },
			want: Emptiness,
		},
		{
			name:   "cell without a leader, its store still leads",
			before: func(s *Snapshot) { s.Cells = append(s.Cells, s.Cells[0]) },
			after:  func(s *Snapshot) { s.Cells = append(s.Cells, s.Cells[0]); s.Cells[2].Leader = nil },
			want:   Replicas,
		},
		{name: "cells asked for", before: func(s *Snapshot) { s.Cells, s.CellsAt = nil, time.Time{} }, want: Replicas},
		{name: "cells no longer asked for", after: func(s *Snapshot) { s.Cells, s.CellsAt = nil, time.Time{} }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			before, after := healthySnapshot(), healthySnapshot()
			if tt.before != nil {
				tt.before(before)
			}
			if tt.after != nil {
				tt.after(after)
			}
			assert.Equal(t, tt.want, Changes(before, after), "got: %v", Changes(before, after))
		})
	}
	assert.Equal(t, FirstAnswer, Changes(nil, healthySnapshot()))
	assert.Equal(t, FirstAnswer, Changes(nil, &Snapshot{Err: errors.New("x")}))
}

func TestChangeString(t *testing.T) {
	assert.Equal(t, "none", Change(0).String())
	assert.Equal(t, "first answer, leader, emptiness", (FirstAnswer | Leader | Emptiness).String())
}
