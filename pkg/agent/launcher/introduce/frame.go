// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package introduce

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

const (
	// frameRaft marks a raft message on the port for other stores. A frame is its length in 4 bytes, this
	// byte, and an mraft.RaftMessage (Elasticell, pkg/raftstore/codec.go).
	frameRaft = 1
	// messageApp is raftpb.MsgApp. Stores answer only this type and heartbeats, and it never creates a
	// replica.
	messageApp = 3
	// oldTerm is lower than any real term: cells begin with term 5.
	oldTerm = 1
)

// Frame returns the message that introduces one replica of a cell to another.
func Frame(cell *pdapi.Cell, from, to pdapi.Peer) []byte {
	raft := encodeVarints(1, messageApp, 2, to.ID, 3, from.ID, 4, oldTerm)
	m := encodeVarints(1, cell.ID)
	m = appendMessage(m, 2, encodeReplica(from))
	m = appendMessage(m, 3, encodeReplica(to))
	m = appendMessage(m, 4, raft)
	m = appendMessage(m, 5, encodeVarints(1, cell.ConfVer, 2, cell.CellVer))
	frame := binary.BigEndian.AppendUint32(nil, uint32(len(m)+1))
	return append(append(frame, frameRaft), m...)
}

func encodeReplica(r pdapi.Peer) []byte { return encodeVarints(1, r.ID, 2, r.StoreID) }

// encodeVarints encodes pairs of field number and value.
func encodeVarints(pairs ...uint64) []byte {
	var m []byte
	for i := 0; i < len(pairs); i += 2 {
		m = protowire.AppendVarint(protowire.AppendTag(m, protowire.Number(pairs[i]), protowire.VarintType), pairs[i+1])
	}
	return m
}

func appendMessage(m []byte, field protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(m, field, protowire.BytesType), value)
}
