// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// peer is this store's replica of one cell. Only the store's loop uses it.
type peer struct {
	record
	rn      *raft.RawNode
	log     *raftLog
	applied uint64
	logSize int // approximate size of the entries since the last compaction

	proposals map[uint64]*proposal // by the proposal's id, which is in the entry
	byIndex   map[uint64]uint64    // by log index: the proposal's id
	reads     map[string]*readBatch
	readable  []*readBatch // confirmed, waiting for the applied index

	heard       map[uint64]time.Time // time of the last message from each peer, by peer id
	leaderSince time.Time            // zero while this replica does not lead
	leaderIndex uint64               // end of the log when this replica became the leader
	leaderSeen  time.Time            // when a leader was last known
	snap        snapshotJob
	pd          pdWait
	destroyed   bool
}

// proposal is a write that is in the log but not answered yet.
type proposal struct {
	from  *clientConn
	id    string // of the client's request
	index uint64
}

// readBatch contains the reads that one round of heartbeats confirms.
type readBatch struct {
	term     uint64
	index    uint64
	requests []clientRequest
}

// newPeer starts the raft group of a replica.
func (s *Store) newPeer(sv savedPeer, now time.Time) (*peer, error) {
	ms, err := restoreLog(sv)
	if err != nil {
		return nil, err
	}
	p := &peer{
		record: sv.record, applied: sv.applied,
		proposals: map[uint64]*proposal{}, byIndex: map[uint64]uint64{}, reads: map[string]*readBatch{},
		heard: map[uint64]time.Time{}, leaderSeen: now,
	}
	p.log = &raftLog{ms, func() (*raftpb.Snapshot, error) { return s.takeReadySnapshot(p) }}
	p.rn, err = raft.NewRawNode(&raft.Config{
		ID: p.Peer, Applied: p.applied, Storage: p.log, Logger: quietLogger{},
		ElectionTick: s.cfg.ElectionTicks, HeartbeatTick: s.cfg.HeartbeatTicks,
		MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256, MaxUncommittedEntriesSize: 64 << 20,
		MaxCommittedSizePerReady: 4 << 20,
		CheckQuorum:              true, ReadOnlyOption: raft.ReadOnlySafe,
		DisableProposalForwarding: true, StepDownOnRemoval: true,
	})
	if err != nil {
		return nil, fmt.Errorf("start raft of cell %d: %w", p.Cell.ID, err)
	}
	return p, nil
}

func (p *peer) isInitialized() bool { return len(p.Voters) > 0 }

func (p *peer) isLeader() bool { return p.rn.BasicStatus().RaftState == raft.StateLeader }

func (p *peer) term() uint64 { return p.rn.BasicStatus().GetTerm() }

// leader returns the peer that leads, as far as this one knows, or zero.
func (p *peer) leader() meta.Peer {
	l, _ := p.Cell.PeerByID(p.rn.BasicStatus().Lead)
	return l
}

// asMember returns this replica as a member of its cell.
func (p *peer) asMember(store uint64) meta.Peer { return meta.Peer{ID: p.Peer, StoreID: store} }

// downPeers returns the members that have been silent for at least limit. The leader reports them to PD.
func (p *peer) downPeers(now time.Time, limit time.Duration) []meta.DownPeer {
	var down []meta.DownPeer
	for _, other := range p.Cell.Peers {
		silent := now.Sub(p.lastHeard(other.ID))
		if other.ID != p.Peer && silent >= limit {
			down = append(down, meta.DownPeer{Peer: other, DownSeconds: uint64(silent / time.Second)})
		}
	}
	return down
}

// lastHeard returns when a peer last sent a message, but no time before this replica became the leader,
// because peers only talk to the leader.
func (p *peer) lastHeard(id uint64) time.Time {
	if t := p.heard[id]; t.After(p.leaderSince) {
		return t
	}
	return p.leaderSince
}

// pendingPeers returns the members that still need the data from the leader.
func (p *peer) pendingPeers() []meta.Peer {
	var pending []meta.Peer
	p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if member, ok := p.Cell.PeerByID(id); ok && id != p.Peer && pr.Match < p.TruncIndex {
			pending = append(pending, member)
		}
	})
	slices.SortFunc(pending, func(a, b meta.Peer) int { return int(a.ID) - int(b.ID) })
	return pending
}

// healthyPeers returns the members that have the data and have sent a message within the limit.
func (p *peer) healthyPeers(now time.Time, limit time.Duration) []uint64 {
	sound := []uint64{p.Peer}
	p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != p.Peer && pr.Match >= p.TruncIndex && now.Sub(p.lastHeard(id)) <= limit {
			sound = append(sound, id)
		}
	})
	return sound
}

// refuseRequest answers a request that was certainly not executed.
func refuseRequest(r clientRequest) { r.from.reply(wire.Response{ID: r.ID, Refused: true}) }
