// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/program"
)

// A store that cannot be identified does not start.
var (
	errNotBootstrapped = errors.New("the data dir holds a store, but PD's cluster is not bootstrapped")
	errOtherCluster    = errors.New("the data dir belongs to another cluster")
)

// join identifies this store, bootstraps the cluster if this is its first store, and registers the store.
func (s *Store) join(ctx context.Context) error {
	var info pdrpc.InfoResponse
	if err := s.pd.Call(ctx, "Info", &pdrpc.InfoRequest{}, &info); err != nil {
		return fmt.Errorf("get cluster from pd failed: %w", err)
	}
	id, hasData, err := readIdent(s.db)
	if err != nil {
		return fmt.Errorf("read store identity: %w", err)
	}
	switch {
	case hasData && !info.Bootstrapped:
		return errNotBootstrapped
	case hasData && id.ClusterID != info.ClusterID:
		return fmt.Errorf("%w: data %d, pd %d", errOtherCluster, id.ClusterID, info.ClusterID)
	case !hasData:
		if id, err = s.newIdent(ctx, info.ClusterID); err != nil {
			return err
		}
	}
	s.id, s.hadData = id, hasData
	if !info.Bootstrapped {
		if err := s.bootstrap(ctx, info.Init); err != nil {
			return err
		}
	}
	if err := s.pd.Call(ctx, "PutStore", &pdrpc.PutStoreRequest{Store: s.meta()}, &pdrpc.Empty{}); err != nil {
		return fmt.Errorf("register at pd: %w", err)
	}
	return nil
}

// newIdent allocates an ID and saves it before the registration, which may fail.
func (s *Store) newIdent(ctx context.Context, cluster uint64) (ident, error) {
	var alloc pdrpc.AllocResponse
	if err := s.pd.Call(ctx, "Alloc", &pdrpc.AllocRequest{Count: 1}, &alloc); err != nil {
		return ident{}, fmt.Errorf("alloc store id: %w", err)
	}
	id := ident{ClusterID: cluster, StoreID: alloc.First}
	return id, writeIdent(s.db, id)
}

func (s *Store) meta() meta.Store {
	return meta.Store{
		ID: s.id.StoreID, Address: s.cfg.Addr, ClientAddress: s.cfg.AddrClient,
		Labels: []meta.Label{{Key: "zone", Value: s.cfg.Zone}, {Key: "rack", Value: s.cfg.Rack}},
	}
}

// initialIndex and initialTerm are where the log of a bootstrapped cell begins. They are above zero, so that
// a new replica always needs a snapshot.
const (
	initialIndex = 5
	initialTerm  = 5
)

// bootstrap creates the first cells and offers them to PD. As in upstream, a store that loses the race keeps
// its cells, and PD then hears of two cells for the same keys. So start one store first, and then the others.
func (s *Store) bootstrap(ctx context.Context, params *meta.InitParams) error {
	ranges := meta.InitialRanges(params)
	var alloc pdrpc.AllocResponse
	if err := s.pd.Call(ctx, "Alloc", &pdrpc.AllocRequest{Count: uint64(2 * len(ranges))}, &alloc); err != nil {
		return fmt.Errorf("alloc cell ids: %w", err)
	}
	var cells []meta.Cell
	for i, r := range ranges {
		cell := alloc.First + uint64(2*i)
		cells = append(cells, meta.Cell{
			ID: cell, Start: r[0], End: r[1], Epoch: meta.Epoch{ConfVer: 1, CellVer: 1},
			Peers: []meta.Peer{{ID: cell + 1, StoreID: s.id.StoreID}},
		})
	}
	if err := s.db.Update(func(tx *bbolt.Tx) error { return writeInitialCells(tx, cells) }); err != nil {
		return fmt.Errorf("write first cells: %w", err)
	}
	time.Sleep(s.cfg.Switches.BootstrapDelay)
	var resp pdrpc.BootstrapResponse
	if err := s.pd.Call(ctx, "Bootstrap", &pdrpc.BootstrapRequest{Store: s.meta(), Cells: cells}, &resp); err != nil {
		return fmt.Errorf("bootstrap cluster: %w", err)
	}
	slog.Info("bootstrapped", "cells", len(cells), "another-store-was-first", resp.Already)
	return nil
}

func writeInitialCells(tx *bbolt.Tx, cells []meta.Cell) error {
	for _, cell := range cells {
		index, term := uint64(initialIndex), uint64(initialTerm)
		r := record{
			Cell: cell, Peer: cell.Peers[0].ID, Voters: []uint64{cell.Peers[0].ID}, TruncIndex: index, TruncTerm: term,
		}
		_, err := resetData(tx, cell.ID)
		err = errors.Join(err, putRecord(tx, r), putApplied(tx, cell.ID, index),
			putHardState(tx, cell.ID, &raftpb.HardState{Term: &term, Commit: &index}))
		if err != nil {
			return err
		}
	}
	return nil
}

// simulateSplitCrash simulates a store that restarts while its cells are splitting. It dies after it has
// completed the split, so the next start succeeds.
func (s *Store) simulateSplitCrash() error {
	if !s.cfg.Switches.CrashOnRestart || !s.hadData {
		return nil
	}
	died := false
	err := s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucketStore)
		if died = b.Get(keySplit) != nil; died {
			return b.Delete(keySplit)
		}
		return b.Put(keySplit, []byte{1})
	})
	if err != nil {
		return fmt.Errorf("note the end of this store: %w", err)
	}
	if !died {
		program.Fatal("duplicated cell for split")
	}
	return nil
}

// loadPeers starts the raft group of every replica on disk. If a snapshot has broken a replica, the whole
// store can never start again.
func (s *Store) loadPeers() error {
	var all []savedPeer
	err := s.db.View(func(tx *bbolt.Tx) (err error) { all, err = readSavedPeers(tx); return err })
	if err != nil {
		return fmt.Errorf("read cells: %w", err)
	}
	now := time.Now()
	for _, sv := range all {
		for _, member := range sv.Cell.Peers {
			s.storeOf[member.ID] = member.StoreID
		}
		if sv.Tombstone {
			s.tombstones[sv.Cell.ID] = sv.record
			continue
		}
		if sv.Broken {
			return fmt.Errorf("find no peer for store %d in cell %d peers:<> peers:<>", s.id.StoreID, sv.Cell.ID)
		}
		p, err := s.newPeer(sv, now)
		if err != nil {
			return err
		}
		if len(sv.Voters) == 1 && sv.Voters[0] == sv.Peer {
			_ = p.rn.Campaign() // the only member; no other can become the leader
			s.dirty[p] = true
		}
		s.peers[sv.Cell.ID] = p
	}
	s.cellCount.Store(int64(len(s.peers)))
	return nil
}
