// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package handover moves the last leaders away from a store that is about to stop.
//
// The operator moves all leaders away before it allows an eviction. But the eviction may come at any time after that,
// and PD moves a leader back every few seconds. Only the pod itself knows the moment when the store stops.
package handover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Store is a store that is about to stop.
type Store struct {
	// Address is where the store listens for other stores.
	Address string
	PD      pdapi.Client
	// Reachable reports whether a store listens on an address. A transfer to a lost store would block all
	// other transfers for five minutes.
	Reachable func(address string) bool
	// RetryInterval is the time between two attempts.
	RetryInterval time.Duration
}

// MoveLeaders returns once the store leads no cell that another store could lead. The caller must then stop the store
// at once. If ctx ends first, the error says what MoveLeaders was waiting for.
func (s *Store) MoveLeaders(ctx context.Context) error {
	for {
		err := s.tryToFinish(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(s.RetryInterval):
		}
	}
}

// tryToFinish requests one transfer. It returns nil if the store may stop now.
func (s *Store) tryToFinish(ctx context.Context) error {
	next, err := s.observe(ctx)
	if err != nil || next == (transfer{}) {
		return err
	}
	if err := s.PD.TransferLeader(ctx, next.cell, next.toPeer); err != nil {
		return err
	}
	if !next.moves { // a leader may have arrived right before PD's slot was taken
		next, err = s.observe(ctx)
	}
	if next.moves {
		return fmt.Errorf("the store still leads cell %d", next.cell)
	}
	return err
}

// observe asks PD for the stores and the cells, and returns the next transfer.
func (s *Store) observe(ctx context.Context) (transfer, error) {
	stores, err := s.PD.Stores(ctx)
	if err != nil {
		return transfer{}, err
	}
	var self uint64
	successors := map[uint64]bool{}
	for i := range stores {
		switch store := &stores[i]; {
		case store.State == pdapi.Tombstone:
		case store.Address == s.Address:
			self = store.ID
		default:
			successors[store.ID] = store.State == pdapi.Up && s.Reachable(store.Address)
		}
	}
	cells, err := s.PD.StoreCells(ctx, self)
	if err != nil {
		return transfer{}, err
	}
	if slices.ContainsFunc(cells, func(c pdapi.Cell) bool { return c.Leader == nil }) {
		return transfer{}, errors.New("PD does not know all leaders yet")
	}
	return nextTransfer(cells, self, successors), nil
}

// transfer gives the leadership of a cell to a peer.
type transfer struct {
	cell, toPeer uint64
	// moves is false if the peer already leads the cell.
	moves bool
}

// nextTransfer returns a transfer from the store self to one of its successors. If there is none, it returns a transfer
// that moves nothing. That transfer takes PD's only slot, so that PD moves no leader back while the store stops.
// The result is zero if no successor has a healthy peer.
func nextTransfer(cells []pdapi.Cell, self uint64, successors map[uint64]bool) transfer {
	canLead := func(store uint64) bool { return successors[store] }
	if moves, _ := pdapi.ChooseTransfers(cells, []uint64{self}, canLead); len(moves) > 0 {
		return transfer{cell: moves[0].Cell, toPeer: moves[0].ToPeer, moves: true}
	}
	if noops := pdapi.NoopTransfers(cells, canLead); len(noops) > 0 {
		last := noops[len(noops)-1]
		return transfer{cell: last.Cell, toPeer: last.ToPeer}
	}
	return transfer{}
}
