// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"errors"
	"net"
	"net/rpc"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// fakePD knows the addresses of some stores.
type fakePD map[uint64]string

func (f fakePD) Store(req *pdrpc.StoreRequest, resp *pdrpc.StoreResponse) error {
	if f[req.ID] == "" {
		return errors.New("store not found")
	}
	resp.Store.Address = f[req.ID]
	return nil
}

// connectToFakePD connects the store to a PD with the methods of f.
func connectToFakePD(t *testing.T, s *Store, f any) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := rpc.NewServer()
	require.NoError(t, server.RegisterName(pdrpc.Service, f))
	go func() { _ = pdrpc.NewServer(server).Serve(l) }()
	s.pd, s.transport = pdrpc.NewClient([]string{l.Addr().String()}), newTransport(s)
	t.Cleanup(func() { close(s.done); s.pd.Close(); _ = l.Close() })
}

// startOtherStore starts a listener that receives the messages to a store.
func startOtherStore(t *testing.T) (addr string, received <-chan wire.Envelope) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan wire.Envelope, 100)
	go func() {
		conn, err := l.Accept()
		for err == nil {
			var env wire.Envelope
			if env, err = wire.ReadEnvelope(conn); err == nil {
				got <- env
			}
		}
	}()
	return l.Addr().String(), got
}

func newEnvelope(t *testing.T, kind raftpb.MessageType, from, to meta.Peer, term uint64) wire.Envelope {
	t.Helper()
	b, err := proto.Marshal(&raftpb.Message{Type: &kind, From: &from.ID, To: &to.ID, Term: &term})
	require.NoError(t, err)
	return wire.Envelope{Cell: 1, From: from, To: to, Message: b, Epoch: meta.Epoch{ConfVer: 3, CellVer: 1}}
}

// A store learns which store a replica is on only from the replica's messages. An empty append with an old
// term is enough. It is answered, and changes nothing else.
func TestOldAppendIntroducesReplica(t *testing.T) {
	s, p := newPeerOfThree(t)
	s.id.StoreID, s.peers[1] = 1, p
	addr, received := startOtherStore(t)
	connectToFakePD(t, s, fakePD{2: addr})
	self, other := meta.Peer{ID: 11, StoreID: 1}, meta.Peer{ID: 12, StoreID: 2}

	vote := raftpb.MsgVote
	s.sendRaftMessage(p, &raftpb.Message{Type: &vote, To: &other.ID})
	assert.Empty(t, s.transport.lines, "a replica that is in the cell, and that nobody has introduced")

	term := uint64(9)
	require.NoError(t,
		p.rn.Step(&raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: proto.Uint64(13), To: &self.ID, Term: &term}))
	s.receiveRaftMessage(newEnvelope(t, raftpb.MsgApp, other, self, 1), time.Now())
	s.processReady(time.Now())
	answer := <-received
	m := &raftpb.Message{}
	require.NoError(t, proto.Unmarshal(answer.Message, m))
	assert.Equal(t, raftpb.MsgAppResp, m.GetType())
	assert.Equal(t, term, m.GetTerm())
	assert.Equal(t, other, answer.To)
	assert.Equal(t, uint64(13), p.rn.BasicStatus().Lead)
}

// Vote requests and the first heartbeat of a leader create a replica. Appends and snapshots do not.
func TestWhatCreatesAReplica(t *testing.T) {
	from, to := meta.Peer{ID: 12, StoreID: 2}, meta.Peer{ID: 21, StoreID: 1}
	for kind, creates := range map[raftpb.MessageType]bool{
		raftpb.MsgApp: false, raftpb.MsgSnap: false, raftpb.MsgAppResp: false, raftpb.MsgVote: true,
		raftpb.MsgHeartbeat: true,
	} {
		t.Run(kind.String(), func(t *testing.T) {
			s := New(Config{ElectionTicks: 10, HeartbeatTicks: 2})
			s.db, s.id.StoreID = newTestDB(t), 1
			s.receiveRaftMessage(newEnvelope(t, kind, from, to, 6), time.Now())
			assert.Equal(t, creates, s.peers[1] != nil)
			assert.Equal(t, creates, s.storeOf[from.ID] == from.StoreID)
		})
	}
}

// slowPD answers a cell's heartbeat only after the test has received it.
type slowPD struct {
	fakePD
	reports chan *pdrpc.CellHeartbeatRequest
}

func (f slowPD) CellHeartbeat(req *pdrpc.CellHeartbeatRequest, _ *pdrpc.CellHeartbeatResponse) error {
	f.reports <- req
	return nil
}

// A new leader sends nothing to its followers, and handles none of their messages, until PD has answered its
// heartbeat.
func TestNewLeaderWaitsForPD(t *testing.T) {
	s, p := newPeerOfThree(t)
	s.id.StoreID, s.peers[1], s.storeOf[12] = 1, p, 2
	addr, received := startOtherStore(t)
	f := slowPD{fakePD{2: addr}, make(chan *pdrpc.CellHeartbeatRequest)}
	connectToFakePD(t, s, f)
	next := func() raftpb.MessageType {
		m := &raftpb.Message{}
		require.NoError(t, proto.Unmarshal((<-received).Message, m))
		return m.GetType()
	}
	require.NoError(t, p.rn.Campaign())
	s.dirty[p] = true
	s.processReady(time.Now())
	require.Equal(t, raftpb.MsgVote, next())
	vote := newEnvelope(t, raftpb.MsgVoteResp, meta.Peer{ID: 12, StoreID: 2}, meta.Peer{ID: 11, StoreID: 1}, p.term())
	s.receiveRaftMessage(vote, time.Now())
	s.processReady(time.Now())
	require.True(t, p.isLeader())
	s.receiveRaftMessage(vote, time.Now())
	s.tickPeers()
	s.processReady(time.Now())
	select {
	case <-received:
		t.Fatal("the new leader spoke before PD")
	case <-time.After(300 * time.Millisecond):
	}
	assert.Len(t, p.pd.events, 1)
	assert.Equal(t, 1, p.pd.ticks)
	report := <-f.reports
	assert.Len(t, report.Pending, 2)
	(<-s.events)(time.Now())
	assert.Equal(t, raftpb.MsgApp, next())
}

// If PD once fails to provide an address, the store sends nothing to any other store, not even to those it
// knows.
func TestStoreIsMuteAfterFailedLookup(t *testing.T) {
	s := New(Config{})
	addr, received := startOtherStore(t)
	connectToFakePD(t, s, fakePD{2: addr})
	known := wire.Envelope{Cell: 1, To: meta.Peer{ID: 12, StoreID: 2}}
	s.transport.send(known)
	<-received
	s.transport.send(wire.Envelope{Cell: 1, To: meta.Peer{ID: 13, StoreID: 3}})
	<-s.events // reports the replica as unreachable
	s.transport.send(known)
	select {
	case <-received:
		t.Fatal("the store still sends messages")
	case <-time.After(300 * time.Millisecond):
	}
}
