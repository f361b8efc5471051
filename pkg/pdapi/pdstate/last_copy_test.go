// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLastCopy(t *testing.T) {
	pending := func(s *Snapshot) { s.Cells[0].PendingPeers = s.Cells[0].Peers[2:] } // led by store 1, sent to store 3
	stale := func(id uint64) func(*Snapshot) {
		return func(s *Snapshot) { s.Store(id).LastHeartbeat = t0.Add(-time.Minute) }
	}
	unheard := func(id uint64) func(*Snapshot) {
		return func(s *Snapshot) { s.Store(id).LastHeartbeat = time.Time{} }
	}
	newLeader := func(s *Snapshot) { s.LeaderSince = t0.Add(-time.Second) }
	type changes []func(*Snapshot)
	tests := map[string]struct {
		before, after changes
		copies        bool
	}{
		"all replicas are complete":               {nil, nil, false},
		"a replica is being copied":               {nil, changes{pending}, true},
		"the store that receives it is down":      {nil, changes{pending, stale(3)}, false},
		"the store that sends it is down":         {nil, changes{pending, stale(1)}, false},
		"the store was down before PD elected":    {nil, changes{pending, unheard(3)}, false},
		"the store may report to PD's new leader": {nil, changes{pending, unheard(3), newLeader}, true},
		"the store is new": {nil, changes{pending, unheard(3), func(s *Snapshot) {
			s.Registered = map[uint64]time.Time{3: t0.Add(-time.Second)}
		}}, true},
		"a cell may report to PD's new leader":  {nil, changes{newLeader, func(s *Snapshot) { s.Cells[1].Leader = nil }}, true},
		"a cell has lost its leader":            {nil, changes{func(s *Snapshot) { s.Cells[1].Leader = nil }}, false},
		"PD was not asked for the cells":        {nil, changes{func(s *Snapshot) { s.Cells, s.CellsAt = nil, time.Time{} }}, true},
		"PD was not asked for the cells before": {changes{func(s *Snapshot) { s.CellsAt = time.Time{} }}, nil, true},
		"PD did not answer before":              {changes{func(s *Snapshot) { s.Err = errors.New("refused") }}, nil, true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			before, after := healthySnapshot(), healthySnapshot()
			before.LastCopy = t0.Add(-time.Hour)
			for _, change := range test.before {
				change(before)
			}
			for _, change := range test.after {
				change(after)
			}
			want := before.LastCopy
			if test.copies {
				want = after.At
			}
			assert.Equal(t, want, lastCopy(before, after))
		})
	}
	assert.Equal(t, t0, lastCopy(nil, healthySnapshot()), "nobody knows what was before")
}

func TestSnapshotsRememberLastCopy(t *testing.T) {
	p := newPolledPD()
	p.target = Target{WantCells: true}
	p.addStores(t, "store-0")
	first := p.poll()
	assert.Equal(t, first.At, first.LastCopy)
	p.advance(DefaultHeartbeatLimit) // after that, a cell without a leader has lost it
	for range 3 {
		assert.Equal(t, first.At, p.poll().LastCopy)
	}
}
