// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package wire

import (
	"bytes"
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
)

func TestFramesRoundTrip(t *testing.T) {
	requests := []Request{
		{ID: "a", Cluster: 2, Cell: 3, Args: [][]byte{[]byte("get"), {}, make([]byte, 70000)}}, {ID: "b"},
	}
	responses := []Response{{ID: "a", Reply: []byte("+OK\r\n")}, {ID: "b", Refused: true}}
	envelopes := []Envelope{
		{
			Cell: 1, From: meta.Peer{ID: 2, StoreID: 3}, To: meta.Peer{ID: 4, StoreID: 5}, Message: []byte("m"),
			Epoch: meta.Epoch{ConfVer: 6, CellVer: 7}, Cluster: 8, Snapshot: true,
		},
		{Cell: 1, Message: []byte{}, Remove: true},
	}
	var stream bytes.Buffer
	for _, want := range requests {
		stream.Write(want.Frame())
	}
	for _, want := range requests {
		got, err := ReadRequest(&stream)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	for _, want := range responses {
		stream.Write(want.Frame())
	}
	for _, want := range responses {
		got, err := ReadResponse(&stream)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	for _, want := range envelopes {
		stream.Write(want.Frame())
	}
	for _, want := range envelopes {
		got, err := ReadEnvelope(&stream)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
}

// The test data are frames of the operator's launcher and a Redis command.
func TestForeignFrames(t *testing.T) {
	// introduce.Frame(7, Epoch{5, 1}, Replica{12, 2}, Replica{300, 3})
	frame, err := hex.DecodeString("000000210108071204080c10021a0508ac0210032209080310ac02180c20012a0408051001")
	require.NoError(t, err)
	e, err := ReadEnvelope(bytes.NewReader(frame))
	require.NoError(t, err)
	m := &raftpb.Message{}
	require.NoError(t, proto.Unmarshal(e.Message, m))
	assert.Equal(t, raftpb.MsgApp, m.GetType())
	assert.Equal(t, []uint64{12, 300, 1}, []uint64{m.GetFrom(), m.GetTo(), m.GetTerm()})
	e.Message = nil
	assert.Equal(t, Envelope{
		Cell: 7, From: meta.Peer{ID: 12, StoreID: 2}, To: meta.Peer{ID: 300, StoreID: 3},
		Epoch: meta.Epoch{ConfVer: 5, CellVer: 1},
	}, e)

	// The link sends this answer if a store is lost.
	r, err := ReadResponse(bytes.NewReader([]byte("\x01\x00\x00\x00\x0d\x0a\x02id\x1a\x07ERR the")))
	require.NoError(t, err)
	assert.Equal(t, Response{ID: "id", Error: "ERR the"}, r)

	_, err = ReadRequest(bytes.NewReader([]byte("*1\r\n$4\r\nPING\r\n")))
	require.ErrorIs(t, err, ErrForeignFrame)
	_, err = ReadEnvelope(bytes.NewReader([]byte("GET / HTTP/1.1\r\n")))
	require.ErrorContains(t, err, "too long")
	_, err = ReadEnvelope(bytes.NewReader([]byte{0, 0, 0, 1, 9}))
	require.ErrorIs(t, err, UnknownTypeError(9))
	_, err = ReadEnvelope(bytes.NewReader([]byte{0, 0, 0, 3, 1, 0x0a, 0x05}))
	require.ErrorIs(t, err, errMessage)
}
