// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

func TestCellsMissingReplicas(t *testing.T) {
	peers := []pdapi.Peer{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}}
	s := &Snapshot{System: pdapi.System{MaxReplicas: 3, ReplicasNotFullCellCount: 7}, Cells: []pdapi.Cell{
		{Peers: peers[:3]},
		{Peers: peers[:2]},
		{Peers: peers[:3], DownPeers: make([]pdapi.DownPeer, 1)},
		{Peers: peers[:3], PendingPeers: peers[:1]},
		{Peers: peers, PendingPeers: peers[:1]}, // moves to another store
	}}
	assert.Equal(t, 7, s.CellsMissingReplicas(), "not asked about the cells")
	s.CellsAt = t0
	assert.Equal(t, 3, s.CellsMissingReplicas())
}

func TestInconclusive(t *testing.T) {
	unheard := func(s *Snapshot) { s.Stores[1].LastHeartbeat = time.Time{} }
	tests := []struct {
		name   string
		change func(*Snapshot)
		now    time.Duration // after the answer
		want   string
	}{
		{name: "healthy"},
		{name: "healthy, old enough", now: DefaultMaxAge},
		{name: "too old", now: DefaultMaxAge + 2*time.Second, want: "PD's last answer is 1m17s old"},
		{
			name: "too old by its own limit", change: func(s *Snapshot) { s.MaxAge = time.Second },
			now: 3 * time.Second, want: "PD's last answer is 3s old",
		},
		{
			name: "failed",
			change: func(s *Snapshot) {
				s.Err, s.FailedSince = &pdapi.CallError{
					Op: "find leader", Endpoint: "http://pd-0:2379", Kind: pdapi.ErrUnreachable,
				}, t0
			},
			now: 7 * time.Second,
			want: "PD has given no answer for 7s: find leader at http://pd-0:2379: PD is unreachable; " +
				"check that the PD pods are running",
		},
		{name: "fresh leader, stores have reported", change: func(s *Snapshot) { s.LeaderSince = t0 }},
		{
			name:   "fresh leader, one has not",
			change: func(s *Snapshot) { s.LeaderSince = t0.Add(-3 * time.Second); unheard(s) },
			want:   "PD at http://pd-0:2379 has been the leader for 3s, and 1 of 3 stores have not reported to it",
		},
		{
			name:   "PD was not asked again",
			change: func(s *Snapshot) { s.LeaderSince = t0.Add(-3 * time.Second); unheard(s) },
			now:    DefaultHeartbeatLimit,
			want:   "PD at http://pd-0:2379 has been the leader for 3s, and 1 of 3 stores have not reported to it",
		},
		{
			name:   "PD had time to hear from the stores",
			change: func(s *Snapshot) { s.LeaderSince = t0.Add(-DefaultHeartbeatLimit); unheard(s) },
		},
		{
			name:   "only a tombstone is silent",
			change: func(s *Snapshot) { s.LeaderSince = t0; unheard(s); s.Stores[1].State = pdapi.Tombstone },
		},
		{
			name:   "not bootstrapped",
			change: func(s *Snapshot) { s.LeaderSince, s.Stores, s.System = t0, nil, pdapi.System{} },
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := healthySnapshot()
			if tt.change != nil {
				tt.change(s)
			}
			now := t0.Add(tt.now)
			assert.Equal(t, tt.want, s.Inconclusive(now))
			assert.Equal(t, tt.want == "", s.IsConclusive(now))
		})
	}
	var none *Snapshot
	assert.Equal(t, "PD has not been asked yet", none.Inconclusive(t0))
	assert.Nil(t, none.Store(1))
}

func TestFreshness(t *testing.T) {
	s := healthySnapshot()
	s.Stores[1].LastHeartbeat = time.Time{}
	s.Stores[2].LastHeartbeat = t0.Add(-time.Minute)
	assert.Equal(t, Fresh, s.Freshness(s.Store(1)))
	assert.Equal(t, Unheard, s.Freshness(s.Store(2)))
	assert.Equal(t, Stale, s.Freshness(s.Store(3)))
	assert.Nil(t, s.Store(4))
	assert.Equal(t, "fresh unheard stale", Fresh.String()+" "+Unheard.String()+" "+Stale.String())

	// PD's clock is an hour ahead of this process, but only PD's clock counts.
	s.Stores[0].LastHeartbeat, s.Stores[0].ObservedAt = t0.Add(time.Hour), t0.Add(time.Hour+5*time.Second)
	assert.Equal(t, Fresh, s.Freshness(s.Store(1)))
	s.Stores[0].ObservedAt = t0.Add(2 * time.Hour)
	assert.Equal(t, Stale, s.Freshness(s.Store(1)))
}
