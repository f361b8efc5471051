// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package handover

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// scriptedPD knows one cell on the stores 1 to 3, whose peers have the IDs 11 to 13.
type scriptedPD struct {
	pdapi.Client
	leaders   []uint64 // the leading store in each answer, or 0; the last one stays
	refusals  int
	pending   []pdapi.Peer
	transfers []uint64
}

func peerOn(store uint64) pdapi.Peer { return pdapi.Peer{ID: 10 + store, StoreID: store} }

func (*scriptedPD) Stores(context.Context) ([]pdapi.Store, error) {
	return []pdapi.Store{
		{ID: 1, Address: "a"}, {ID: 2, Address: "b"}, {ID: 3, Address: "c"},
		{ID: 4, Address: "a", State: pdapi.Tombstone},
	}, nil
}

func (p *scriptedPD) StoreCells(context.Context, uint64) ([]pdapi.Cell, error) {
	cell := pdapi.Cell{ID: 7, Peers: []pdapi.Peer{peerOn(1), peerOn(2), peerOn(3)}, PendingPeers: p.pending}
	if p.leaders[0] != 0 {
		cell.Leader = new(peerOn(p.leaders[0]))
	}
	if len(p.leaders) > 1 {
		p.leaders = p.leaders[1:]
	}
	return []pdapi.Cell{cell}, nil
}

func (p *scriptedPD) TransferLeader(_ context.Context, _, peer uint64) error {
	if p.refusals--; p.refusals >= 0 {
		return pdapi.ErrLimited
	}
	p.transfers = append(p.transfers, peer)
	return nil
}

func TestMoveLeaders(t *testing.T) {
	for name, test := range map[string]struct {
		pd        scriptedPD
		lost      string
		transfers []uint64
		err       string
	}{
		"the store leads nothing": {pd: scriptedPD{leaders: []uint64{3}}, transfers: []uint64{13}},
		"a leader has returned":   {pd: scriptedPD{leaders: []uint64{1, 2}}, transfers: []uint64{12, 12}},
		"a leader is on its way back": {
			pd: scriptedPD{leaders: []uint64{3, 1, 2}, refusals: 1}, transfers: []uint64{12, 12},
		},
		"a leader arrives at the very end": {
			pd: scriptedPD{leaders: []uint64{3, 1, 1, 2}}, transfers: []uint64{13, 12, 12},
		},
		"PD has just elected a leader": {pd: scriptedPD{leaders: []uint64{0, 1, 2}}, transfers: []uint64{12, 12}},
		"a lost store gets no leader": {
			pd: scriptedPD{leaders: []uint64{1, 3}}, lost: "b", transfers: []uint64{13, 13},
		},
		"no other peer can lead": {pd: scriptedPD{leaders: []uint64{1}, pending: []pdapi.Peer{peerOn(3)}}, lost: "b"},
		"the leader does not move in time": {
			pd: scriptedPD{leaders: []uint64{1}}, transfers: []uint64{12, 12, 12}, err: "the store still leads cell 7",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
				defer cancel()
				store := Store{
					Address: "a", PD: &test.pd, Reachable: func(a string) bool { return a != test.lost },
					RetryInterval: time.Second,
				}
				if err := store.MoveLeaders(ctx); test.err == "" {
					assert.NoError(t, err)
				} else {
					assert.EqualError(t, err, test.err)
				}
				assert.Equal(t, test.transfers, test.pd.transfers, "the peers that PD was asked to make leader")
			})
		})
	}
}
