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
		"all replicas are complete":               {},
		"a replica is being copied":               {after: changes{pending}, copies: true},
		"the store that receives it is down":      {after: changes{pending, stale(3)}},
		"the store that sends it is down":         {after: changes{pending, stale(1)}},
		"the store was down before PD elected":    {after: changes{pending, unheard(3)}},
		"the store may report to PD's new leader": {after: changes{pending, unheard(3), newLeader}, copies: true},
		"the store is new": {
			after: changes{pending, unheard(3), func(s *Snapshot) {
				s.Registered = map[uint64]time.Time{3: t0.Add(-time.Second)}
			}},
			copies: true,
		},
		"a cell may report to PD's new leader": {
			after: changes{newLeader, func(s *Snapshot) { s.Cells[1].Leader = nil }}, copies: true,
		},
		"a cell has lost its leader": {after: changes{func(s *Snapshot) { s.Cells[1].Leader = nil }}},
		"PD was not asked for the cells": {
			after: changes{func(s *Snapshot) { s.Cells, s.CellsAt = nil, time.Time{} }}, copies: true,
		},
		"PD was not asked for the cells before": {
			before: changes{func(s *Snapshot) { s.CellsAt = time.Time{} }}, copies: true,
		},
		"PD did not answer before": {
			before: changes{func(s *Snapshot) { s.Err = errors.New("refused") }}, copies: true,
		},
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
