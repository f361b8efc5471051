// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// executeOrder executes PD's answer to the cell's heartbeat. It ignores an order for an older epoch of the
// cell.
func (s *Store) executeOrder(p *peer, order pdOrder, now time.Time) {
	if p.pd.waits || !p.isLeader() || order.epoch != p.Cell.Epoch {
		return
	}
	switch {
	case order.AddPeer != nil:
		s.proposeMemberChange(p, raftpb.ConfChangeAddNode, *order.AddPeer, now)
	case order.RemovePeer != nil:
		s.proposeMemberChange(p, raftpb.ConfChangeRemoveNode, *order.RemovePeer, now)
	case order.Transfer != nil:
		s.transferLead(p, *order.Transfer, now)
	}
	s.dirty[p] = true
}

// proposeMemberChange proposes a change of members unless the change is unsafe. Afterwards, the members that
// respond and have the data must be a majority. So a cell of three with one dead member accepts no fourth:
// "needs 3 healthy of 4".
func (s *Store) proposeMemberChange(p *peer, kind raftpb.ConfChangeType, member meta.Peer, now time.Time) {
	_, there := p.Cell.PeerByID(member.ID)
	if there == (kind == raftpb.ConfChangeAddNode) {
		return
	}
	if kind == raftpb.ConfChangeRemoveNode && member.ID == p.Peer {
		slog.Warn("a leader does not remove itself", "cell", p.Cell.ID)
		return
	}
	if kind == raftpb.ConfChangeRemoveNode && !p.canRemoveMember(member.ID, now, s.silenceLimit()) {
		slog.Info("the leaving member is to hear of the present leader first", "cell", p.Cell.ID, "peer", member.ID)
		return // PD repeats the order
	}
	sound, needed := countHealthyMembers(len(p.Cell.Peers), kind, member, p.healthyPeers(now, s.silenceLimit()))
	if sound < needed {
		slog.Warn("rejects unsafe conf change", "cell", p.Cell.ID, "change", kind.String(), "peer",
			member.ID, "healthy", sound, "needed", needed)
		return
	}
	context, err := json.Marshal(member)
	if err != nil {
		panic(err) // cannot happen: member is two numbers
	}
	cc := raftpb.ConfChange{Type: kind.Enum(), NodeId: &member.ID, Context: context}
	if err := p.rn.ProposeConfChange(&cc); err != nil {
		slog.Info("change of members not proposed", "cell", p.Cell.ID, "error", err)
	}
}

// canRemoveMember reports whether a member may be removed, which requires that it follows this leader or is
// silent. The member may have led until a moment ago, and clients may still wait for writes of that time. It
// answers them when it learns that they are committed. Once it is no longer a member, nobody tells it.
func (p *peer) canRemoveMember(id uint64, now time.Time, limit time.Duration) bool {
	follows := now.Sub(p.lastHeard(id)) > limit
	p.rn.WithProgress(func(member uint64, _ raft.ProgressType, pr tracker.Progress) {
		if member == id && pr.State == tracker.StateReplicate && pr.Match >= p.leaderIndex {
			follows = true
		}
	})
	return follows
}

// countHealthyMembers returns how many members will be healthy after the change, and how many must be.
func countHealthyMembers(
	members int, kind raftpb.ConfChangeType, member meta.Peer, soundNow []uint64,
) (sound, needed int) {
	if members == 1 {
		return 1, 1 // a single replica may always take a second one
	}
	if kind == raftpb.ConfChangeAddNode {
		members++
	} else {
		members--
	}
	for _, id := range soundNow {
		if kind == raftpb.ConfChangeAddNode || id != member.ID {
			sound++
		}
	}
	return sound, members/2 + 1
}

// silenceLimit is the silence after which a member counts as unhealthy. It is two election timeouts.
func (s *Store) silenceLimit() time.Duration {
	return 2 * time.Duration(s.cfg.ElectionTicks) * s.cfg.RaftTick
}

// maxTransferLag is how many entries a new leader may be behind, as in upstream.
const maxTransferLag = 10

// transferLead transfers the leadership to a member that responds and is nearly up to date, unless a member
// is just receiving a snapshot. Otherwise the order is not executed, and stays with PD until it times out.
func (s *Store) transferLead(p *peer, to meta.Peer, now time.Time) {
	if to.ID == p.Peer || !slices.Contains(p.healthyPeers(now, s.silenceLimit()), to.ID) {
		return
	}
	behind, filling := uint64(0), false
	p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == to.ID {
			behind = p.log.lastIndex() - min(p.log.lastIndex(), pr.Match)
		}
		filling = filling || pr.State == tracker.StateSnapshot
	})
	if behind <= maxTransferLag && !filling {
		slog.Info("hand the cell over", "cell", p.Cell.ID, "to", to.StoreID)
		p.rn.TransferLeader(to.ID)
	}
}

// applyConfChange applies a committed change of members.
func (s *Store) applyConfChange(st *peerRound, e *raftpb.Entry, now time.Time) error {
	p := st.p
	cc := &raftpb.ConfChange{}
	if err := proto.Unmarshal(e.GetData(), cc); err != nil {
		return fmt.Errorf("decode change of members: %w", err)
	}
	if cc.GetNodeId() == 0 {
		p.rn.ApplyConfChange(cc)
		return nil
	}
	var member meta.Peer
	if err := json.Unmarshal(cc.GetContext(), &member); err != nil {
		return fmt.Errorf("decode changed member: %w", err)
	}
	state := p.rn.ApplyConfChange(cc)
	p.Voters = state.GetVoters()
	p.Cell.Epoch.ConfVer++
	p.Cell.Peers = slices.DeleteFunc(slices.Clone(p.Cell.Peers), func(m meta.Peer) bool { return m.ID == member.ID })
	st.changed, p.snap = true, snapshotJob{}
	if cc.GetType() == raftpb.ConfChangeAddNode {
		p.Cell.Peers = append(p.Cell.Peers, member)
		p.heard[member.ID], s.storeOf[member.ID] = now, member.StoreID
	} else {
		delete(p.heard, member.ID)
		delete(s.storeOf, member.ID)
		// The member itself may never see the entry that removes it.
		st.removed = append(st.removed, wire.Envelope{
			Cell: p.Cell.ID, From: p.asMember(s.id.StoreID), To: member, Epoch: p.Cell.Epoch, Remove: true,
		})
		if member.ID == p.Peer {
			p.destroyed = true
		}
	}
	slog.Info("members changed", "cell", p.Cell.ID, "change", cc.GetType().String(), "peer", member.ID,
		"store", member.StoreID)
	return nil
}

// pdOrder is an answer of PD, and the epoch of the cell for which PD gave it.
type pdOrder struct {
	pdrpc.CellHeartbeatResponse
	epoch meta.Epoch
}
