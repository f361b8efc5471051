// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/kv"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/listen"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// Store is one store process.
type Store struct {
	cfg       Config
	pd        *pdrpc.Client
	db        *bbolt.DB
	id        ident
	hadData   bool // the store started with data
	transport *transport
	reports   *reportQueue
	stats     counters
	started   time.Time
	done      chan struct{}

	events   chan event
	requests chan clientRequest

	// Only the loop uses the fields below.
	peers      map[uint64]*peer // by cell
	tombstones map[uint64]record
	dirty      map[*peer]bool
	nextID     uint64 // of proposals and rounds of reads
	// storeOf maps the replicas that this store knows, of any cell, to their stores. It knows a replica from
	// its disk at the start, from any message of that replica, or from an applied change of members. It sends
	// nothing to other replicas.
	storeOf map[uint64]uint64

	cellCount atomic.Int64
}

// event is work for the loop.
type event func(now time.Time)

// clientRequest is a command and the connection that waits for the answer.
type clientRequest struct {
	wire.Request
	from *clientConn
}

// New returns a store that is not running yet.
func New(cfg Config) *Store {
	return &Store{
		cfg: cfg, reports: newReportQueue(), started: time.Now(), done: make(chan struct{}),
		events: make(chan event, 4096), requests: make(chan clientRequest, 4096),
		peers: map[uint64]*peer{}, tombstones: map[uint64]record{}, dirty: map[*peer]bool{}, nextID: rand.Uint64(),
		storeOf: map[uint64]uint64{},
	}
}

// Run serves until ctx ends. It returns early only if the store cannot start. Every such error is fatal in
// upstream, too.
func (s *Store) Run(ctx context.Context) error {
	s.pd = pdrpc.NewClient(s.cfg.PD)
	defer s.pd.Close()
	raftListener, err := net.Listen("tcp", s.cfg.Addr)
	if err != nil {
		return fmt.Errorf("listen on -addr: %w", err)
	}
	defer raftListener.Close()
	if s.db, err = openDB(s.cfg.Data, s.cfg.SyncLog); err != nil {
		return err
	}
	defer s.db.Close()
	if err := s.join(ctx); err != nil {
		return err
	}
	s.transport = newTransport(s)
	if err := s.loadPeers(); err != nil {
		return err
	}
	if err := s.simulateSplitCrash(); err != nil {
		return err
	}
	clientListener, err := net.Listen("tcp", s.cfg.AddrClient) // opens only after PD has accepted the store
	if err != nil {
		return fmt.Errorf("listen on -addr-cli: %w", err)
	}
	defer clientListener.Close()
	slog.Info("store serves", "id", s.id.StoreID, "cells", len(s.peers))

	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, work := range []func(context.Context){
		s.sendCellReports, s.sendStoreHeartbeats, s.pushMetrics, s.checkStalePeers,
		func(ctx context.Context) { listen.Serve(ctx, raftListener, s.serveRaft) },
		func(ctx context.Context) { listen.Serve(ctx, clientListener, s.serveClient) },
	} {
		wg.Go(func() { work(ctx) })
	}
	s.loop(ctx)
	cancel()
	close(s.done)
	s.pd.Close()
	raftListener.Close()
	clientListener.Close()
	wg.Wait()
	return nil
}

// post passes an event to the loop, unless the store is stopping.
func (s *Store) post(e event) {
	select {
	case s.events <- e:
	case <-s.done:
	}
}

// maxRound limits what is taken in before the next round of writes.
const maxRound = 1024

// loop drives all cells. It takes in everything that has arrived, and then processes it in rounds.
func (s *Store) loop(ctx context.Context) {
	ticker := time.NewTicker(s.cfg.RaftTick)
	defer ticker.Stop()
	beat := time.NewTicker(max(s.cfg.CellHeartbeat, 100*time.Millisecond))
	defer beat.Stop()
	for {
		var requests []clientRequest
		idle, since := len(s.events)+len(s.requests) == 0, time.Now()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.tickPeers()
		case now := <-beat.C:
			for _, p := range s.peers {
				if p.isLeader() && !p.pd.waits {
					s.reports.put(s.cellReport(p, now))
				}
			}
		case e := <-s.events:
			e(time.Now())
		case r := <-s.requests:
			requests = append(requests, r)
		}
		if poll := s.cfg.Switches.PollInterval; poll > 0 && idle {
			time.Sleep(poll - time.Since(since)%poll)
		}
		requests = s.drainQueues(requests)
		now := time.Now()
		// Proposals come last. So raft's log cannot change again before their positions in it are recorded.
		s.handleRequests(requests)
		s.processReady(now)
	}
}

func (s *Store) drainQueues(requests []clientRequest) []clientRequest {
	for range maxRound {
		select {
		case e := <-s.events:
			e(time.Now())
		case r := <-s.requests:
			requests = append(requests, r)
		default:
			return requests
		}
	}
	return requests
}

func (s *Store) tickPeers() {
	for _, p := range s.peers {
		s.tickPeer(p, 1)
	}
}

// handleRequests proposes writes, and starts a round of reads for each cell.
func (s *Store) handleRequests(requests []clientRequest) {
	batches := map[*peer]*readBatch{}
	for _, r := range requests {
		p := s.peers[r.Cell]
		switch {
		case p == nil || !p.isInitialized() || r.Cluster != s.id.ClusterID:
			refuseRequest(r)
		case p.pd.waits:
			p.pd.requests = append(p.pd.requests, r)
		case !p.isLeader():
			refuseRequest(r)
		case kv.IsWrite(r.Args):
			s.propose(p, r)
		default:
			if batches[p] == nil {
				batches[p] = &readBatch{term: p.term()}
			}
			batches[p].requests = append(batches[p].requests, r)
		}
	}
	for p, batch := range batches {
		s.nextID++
		ctx := binary.BigEndian.AppendUint64(nil, s.nextID)
		p.reads[string(ctx)] = batch
		p.rn.ReadIndex(ctx)
		s.dirty[p] = true
	}
}

func (s *Store) propose(p *peer, r clientRequest) {
	s.nextID++
	data := appendArgs(binary.BigEndian.AppendUint64(nil, s.nextID), r.Args)
	if err := p.rn.Propose(data); err != nil {
		refuseRequest(r) // dropped before it reached the log, for example during a transfer
		return
	}
	p.proposals[s.nextID] = &proposal{from: r.from, id: r.ID}
	s.dirty[p] = true
}

// receiveRaftMessage handles a message from another store, or from a sender that knows the cell's replicas
// but not the cluster's ID.
func (s *Store) receiveRaftMessage(env wire.Envelope, now time.Time) {
	if env.Cluster != 0 && env.Cluster != s.id.ClusterID || env.To.StoreID != s.id.StoreID {
		return
	}
	m := &raftpb.Message{}
	if !env.Remove {
		if err := proto.Unmarshal(env.Message, m); err != nil {
			slog.Error("decode raft message failed", "error", err)
			return
		}
	}
	p := s.findOrCreatePeer(env, m, now)
	if p == nil {
		return
	}
	if p.pd.waits {
		p.pd.events = append(p.pd.events, func(now time.Time) { s.receiveRaftMessage(env, now) })
		return
	}
	if env.Remove {
		s.processReady(now) // earlier messages may complete writes that clients wait for
		if !p.destroyed && env.Epoch.ConfVer > p.Cell.Epoch.ConfVer {
			s.destroyPeer(p, "the cell's members say so")
		}
		return
	}
	if _, member := p.Cell.PeerByID(env.From.ID); !member && p.isInitialized() &&
		env.Epoch.ConfVer < p.Cell.Epoch.ConfVer {
		// The sender was removed, but does not know it yet.
		s.transport.send(wire.Envelope{
			Cell: env.Cell, From: p.asMember(s.id.StoreID), To: env.From, Epoch: p.Cell.Epoch, Remove: true,
		})
		return
	}
	p.heard[env.From.ID], s.storeOf[env.From.ID] = now, env.From.StoreID
	p.SeenConf = max(p.SeenConf, env.Epoch.ConfVer)
	if err := p.rn.Step(m); err != nil && !errors.Is(err, raft.ErrStepPeerNotFound) &&
		!errors.Is(err, raft.ErrProposalDropped) {
		slog.Warn("raft message refused", "cell", env.Cell, "error", err)
	}
	s.dirty[p] = true
}

// findOrCreatePeer returns the replica that a message is for. It creates the replica if a member of the cell
// calls for a new one.
func (s *Store) findOrCreatePeer(env wire.Envelope, m *raftpb.Message, now time.Time) *peer {
	p := s.peers[env.Cell]
	if p != nil && p.Peer == env.To.ID {
		return p
	}
	if env.Remove || p != nil && env.To.ID < p.Peer || s.tombstones[env.Cell].Peer >= env.To.ID {
		return nil
	}
	if p != nil { // an older replica of this store, which was removed without its knowledge
		if env.Epoch.ConfVer <= p.Cell.Epoch.ConfVer {
			return nil
		}
		s.destroyPeer(p, "a newer replica takes its place")
	}
	if !createsPeer(m) {
		return nil
	}
	fresh := savedPeer{
		record: record{Cell: meta.Cell{ID: env.Cell}, Peer: env.To.ID, SeenConf: env.Epoch.ConfVer},
		hard:   &raftpb.HardState{},
	}
	err := s.db.Update(func(tx *bbolt.Tx) error { return putRecord(tx, fresh.record) })
	if err == nil {
		p, err = s.newPeer(fresh, now)
	}
	if err != nil {
		slog.Error("make a new replica failed", "cell", env.Cell, "error", err)
		return nil
	}
	slog.Info("new replica", "cell", env.Cell, "peer", env.To.ID, "caller", env.From.StoreID)
	s.peers[env.Cell] = p
	s.cellCount.Store(int64(len(s.peers)))
	return p
}

// createsPeer reports whether a message creates a new replica. That is a vote request, or the heartbeat of a
// leader that has not heard from the replica yet.
func createsPeer(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgVote || m.GetType() == raftpb.MsgHeartbeat && m.GetCommit() == 0
}
