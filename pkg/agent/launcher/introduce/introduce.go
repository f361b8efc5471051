// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package introduce

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

const (
	// roundPause is the time between two rounds, plus pausePerCell for each cell, since every round makes PD
	// list the store's cells.
	roundPause   = 2 * time.Second
	pausePerCell = 20 * time.Millisecond
	writeTimeout = 10 * time.Second
)

// Introducer makes the other replicas known to one store.
type Introducer struct {
	// Address is where the store listens for other stores.
	Address string
	PD      pdapi.Client
	// Reachable reports whether a store listens on an address. Replicas of lost stores must not be
	// introduced, since their leader would consider them alive.
	Reachable func(address string) bool

	conn net.Conn
}

// Run introduces replicas until ctx ends. It retries after errors: PD may have no leader, or the store may
// not have started yet.
func (i *Introducer) Run(ctx context.Context) {
	for {
		cells, err := i.introduceReplicas(ctx)
		if err != nil && i.conn != nil {
			_ = i.conn.Close()
			i.conn = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(roundPause + time.Duration(cells)*pausePerCell):
		}
	}
}

// introduceReplicas introduces all other replicas of this store's cells, and returns the number of cells.
func (i *Introducer) introduceReplicas(ctx context.Context) (int, error) {
	stores, err := i.PD.Stores(ctx)
	if err != nil {
		return 0, err
	}
	var self uint64
	reachable := map[uint64]bool{}
	for _, s := range stores {
		switch {
		case s.State == pdapi.Tombstone:
		case s.Address == i.Address:
			self = s.ID
		default:
			reachable[s.ID] = i.Reachable(s.Address)
		}
	}
	if self == 0 {
		return 0, errors.New("PD does not know this store yet")
	}
	cells, err := i.PD.StoreCells(ctx, self)
	if err != nil {
		return 0, err
	}
	frames := introductionFrames(cells, self, reachable)
	if len(frames) == 0 {
		return len(cells), nil
	}
	return len(cells), i.sendFrames(ctx, frames)
}

// introductionFrames returns the messages that introduce all reachable replicas of a store's cells to the
// store.
func introductionFrames(cells []pdapi.Cell, self uint64, reachable map[uint64]bool) []byte {
	var frames []byte
	for i := range cells {
		own, isHere := cells[i].PeerOn(self)
		for _, peer := range cells[i].Peers {
			if isHere && reachable[peer.StoreID] {
				frames = append(frames, Frame(&cells[i], peer, own)...)
			}
		}
	}
	return frames
}

func (i *Introducer) sendFrames(ctx context.Context, frames []byte) error {
	if i.conn == nil {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "tcp", i.Address)
		if err != nil {
			return err
		}
		i.conn = conn
	}
	_ = i.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
	_, err := i.conn.Write(frames)
	return err
}
