// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"encoding/binary"
	"log/slog"
	"math/rand/v2"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/kv"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/program"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// peerRound is the work of one replica's raft in a round, and the results.
type peerRound struct {
	p       *peer
	rd      raft.Ready
	replies []pendingReply
	changed bool            // the members changed
	removed []wire.Envelope // messages to members that were removed
}

type pendingReply struct {
	to   *clientConn
	resp wire.Response
}

// processReady processes the work of all replicas, until none is left. It writes everything in one
// transaction, and then sends messages, applies entries and answers clients.
func (s *Store) processReady(now time.Time) {
	for {
		var steps []*peerRound
		for p := range s.dirty {
			if p.destroyed || p.pd.waits || !p.rn.HasReady() {
				delete(s.dirty, p)
				continue
			}
			steps = append(steps, &peerRound{p: p, rd: p.rn.Ready()})
		}
		if len(steps) == 0 {
			return
		}
		if err := s.writeRounds(steps, now); err != nil {
			program.Fatal("write data failed", "error", err)
		}
		for _, st := range steps {
			elected := st.rd.SoftState != nil && st.rd.SoftState.RaftState == raft.StateLeader
			if elected && !st.p.destroyed {
				slog.Info("this store leads the cell", "cell", st.p.Cell.ID, "term", st.p.term())
				st.p.leaderSince = now
				s.waitForPD(st.p, now, func(now time.Time) { s.finishRound(st, now) })
				continue
			}
			s.finishRound(st, now)
		}
		s.serveReads(steps)
	}
}

// writeRounds makes everything durable that must be before any message or reply is sent.
func (s *Store) writeRounds(steps []*peerRound, now time.Time) error {
	needed := false
	for _, st := range steps {
		rd := st.rd
		needed = needed || len(rd.Entries)+len(rd.CommittedEntries) > 0 || !raft.IsEmptyHardState(rd.HardState) ||
			!raft.IsEmptySnap(rd.Snapshot)
	}
	if !needed {
		return nil
	}
	return s.db.Update(func(tx *bbolt.Tx) error {
		for _, st := range steps {
			if err := s.writeRound(tx, st, now); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Store) writeRound(tx *bbolt.Tx, st *peerRound, now time.Time) error {
	p, rd := st.p, st.rd
	if !raft.IsEmptySnap(rd.Snapshot) {
		if err := s.applySnapshot(tx, p, rd.Snapshot); err != nil {
			return err
		}
	}
	if len(rd.Entries) > 0 {
		if err := putEntries(tx, p.Cell.ID, rd.Entries); err != nil {
			return err
		}
		p.trackProposals(rd.Entries)
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		if err := putHardState(tx, p.Cell.ID, rd.HardState); err != nil {
			return err
		}
	}
	for _, e := range rd.CommittedEntries {
		if err := s.applyEntry(tx, st, e, now); err != nil {
			return err
		}
	}
	if p.destroyed {
		return makeTombstone(tx, p.record)
	}
	if len(rd.CommittedEntries) > 0 {
		if err := putApplied(tx, p.Cell.ID, p.applied); err != nil {
			return err
		}
	}
	if st.changed {
		return putRecord(tx, p.record)
	}
	return nil
}

// trackProposals records the log index of each of our proposals, to detect later whether another entry has
// replaced it.
func (p *peer) trackProposals(entries []*raftpb.Entry) {
	for _, e := range entries {
		p.logSize += len(e.GetData())
		if id, ok := proposalID(e); ok && p.proposals[id] != nil {
			p.proposals[id].index = e.GetIndex()
			p.byIndex[e.GetIndex()] = id
		}
	}
}

func proposalID(e *raftpb.Entry) (uint64, bool) {
	if e.GetType() != raftpb.EntryNormal || len(e.GetData()) < 8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(e.GetData()), true
}

// applyEntry applies one committed entry.
func (s *Store) applyEntry(tx *bbolt.Tx, st *peerRound, e *raftpb.Entry, now time.Time) error {
	p := st.p
	if p.destroyed {
		return nil
	}
	p.applied = e.GetIndex()
	if e.GetType() == raftpb.EntryConfChange {
		return s.applyConfChange(st, e, now)
	}
	id, ok := proposalID(e)
	if waiting, ours := p.byIndex[e.GetIndex()]; ours && (!ok || waiting != id) {
		// An entry of another leader has replaced ours, so ours will never be applied.
		if w := p.takeProposal(waiting); w != nil {
			st.replies = append(st.replies, pendingReply{w.from, wire.Response{ID: w.id, Refused: true}})
		}
	}
	if !ok {
		return nil
	}
	args, err := decodeArgs(e.GetData()[8:])
	if err != nil {
		return err
	}
	reply := kv.Apply(tx.Bucket(bucketData).Bucket(cellKey(p.Cell.ID)), args)
	s.stats.countWrite(args)
	if w := p.takeProposal(id); w != nil {
		st.replies = append(st.replies, pendingReply{w.from, wire.Response{ID: w.id, Reply: reply}})
	}
	return nil
}

// takeProposal removes a proposal whose outcome is known.
func (p *peer) takeProposal(id uint64) *proposal {
	w := p.proposals[id]
	if w != nil {
		delete(p.proposals, id)
		delete(p.byIndex, w.index)
	}
	return w
}

// finishRound does what must wait until the round is durable.
func (s *Store) finishRound(st *peerRound, now time.Time) {
	p, rd := st.p, st.rd
	if p.destroyed {
		s.forgetPeer(p)
		for _, r := range st.replies {
			r.to.reply(r.resp)
		}
		return
	}
	if err := p.updateMemoryLog(rd); err != nil {
		program.Fatal("raft log in memory is at odds with itself", "cell", p.Cell.ID, "error", err)
	}
	for _, m := range rd.Messages {
		s.sendRaftMessage(p, m)
	}
	for _, env := range st.removed {
		s.transport.send(env)
	}
	for _, r := range st.replies {
		r.to.reply(r.resp)
	}
	for _, state := range rd.ReadStates {
		if batch := p.reads[string(state.RequestCtx)]; batch != nil {
			delete(p.reads, string(state.RequestCtx))
			batch.index = state.Index
			p.readable = append(p.readable, batch)
		}
	}
	p.rn.Advance(rd)
	s.handleRoleChanges(st, now)
	s.compactLog(p)
	s.buildSnapshot(p)
}

// updateMemoryLog updates the log in memory to match the file.
func (p *peer) updateMemoryLog(rd raft.Ready) error {
	if !raft.IsEmptySnap(rd.Snapshot) {
		if err := p.log.ApplySnapshot(rd.Snapshot); err != nil {
			return err
		}
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		if err := p.log.SetHardState(rd.HardState); err != nil {
			return err
		}
	}
	return p.log.Append(rd.Entries)
}

// handleRoleChanges handles changes of the leader and of the members.
func (s *Store) handleRoleChanges(st *peerRound, now time.Time) {
	p := st.p
	leads := p.isLeader()
	if p.rn.BasicStatus().Lead != raft.None {
		p.leaderSeen = now
	}
	switch {
	case !leads:
		p.leaderSince, p.leaderIndex = time.Time{}, 0
	case p.leaderIndex == 0:
		p.leaderIndex = p.log.lastIndex()
	}
	p.refuseStaleReads(leads)
	if st.changed && leads {
		s.waitForPD(p, now, func(time.Time) {})
		if s.cfg.Switches.CrashOnPeerChange > 0 && rand.Float64() < s.cfg.Switches.CrashOnPeerChange {
			slog.Error("CELL_CRASH_ON_PEER_CHANGE: this leader dies in a change of peers", "cell", p.Cell.ID)
			var nothing *peer
			_ = nothing.proposals // crashes like doApplyReads and proposeBatch.pop in upstream
		}
	}
}

// refuseStaleReads refuses the reads that no leader of this term can confirm any more.
func (p *peer) refuseStaleReads(leads bool) {
	for ctx, batch := range p.reads {
		if !leads || batch.term != p.term() {
			delete(p.reads, ctx)
			for _, r := range batch.requests {
				refuseRequest(r)
			}
		}
	}
}

// serveReads answers the reads whose index has been applied.
func (s *Store) serveReads(steps []*peerRound) {
	for _, st := range steps {
		p := st.p
		if len(p.readable) == 0 || p.destroyed {
			continue
		}
		var later []*readBatch
		err := s.db.View(func(tx *bbolt.Tx) error {
			data := tx.Bucket(bucketData).Bucket(cellKey(p.Cell.ID))
			for _, batch := range p.readable {
				if batch.index > p.applied {
					later = append(later, batch)
					continue
				}
				for _, r := range batch.requests {
					r.from.reply(wire.Response{ID: r.ID, Reply: kv.Apply(data, r.Args)})
				}
			}
			return nil
		})
		if err != nil {
			program.Fatal("read data failed", "error", err)
		}
		p.readable = later
	}
}

// sendRaftMessage sends a raft message, unless this store does not know which store the replica is on. A
// snapshot gets a connection of its own.
func (s *Store) sendRaftMessage(p *peer, m *raftpb.Message) {
	store, known := s.storeOf[m.GetTo()]
	if !known {
		slog.Debug("can not found peer", "cell", p.Cell.ID, "peer", m.GetTo())
		return
	}
	b, err := proto.Marshal(m)
	if err != nil {
		slog.Error("encode raft message failed", "error", err)
		return
	}
	env := wire.Envelope{
		Cell: p.Cell.ID, From: p.asMember(s.id.StoreID), To: meta.Peer{ID: m.GetTo(), StoreID: store}, Message: b,
		Epoch: p.Cell.Epoch,
	}
	if m.GetType() == raftpb.MsgSnap {
		s.sendSnapshot(p, env)
		return
	}
	s.transport.send(env)
}
