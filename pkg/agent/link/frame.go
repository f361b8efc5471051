// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"

	"google.golang.org/protobuf/encoding/protowire"
)

// Proxies and stores exchange frames: the byte 1, the message length in 4 bytes, and a protobuf message, Request
// or Response. The first fields of a message are the request ID and a type (Elasticell, pkg/codec and
// pkg/pb/raftcmdpb).
const (
	frameBegin = 1
	frameHead  = 5
	fieldID    = 1
	fieldType  = 2
	fieldError = 3 // of a Response: an error for the client
	// refusal is the type of a Response to a request that was not carried out, usually because the store does
	// not lead the key's cell.
	refusal = 1
	// maxFrame is far above what a store accepts.
	maxFrame = 512 << 20
)

var errFrame = errors.New("not a frame between a proxy and a store")

// readFrame reads a frame into the buffer, or into a new one if the buffer is too small.
func readFrame(from *bufio.Reader, buffer []byte) ([]byte, error) {
	head, err := from.Peek(frameHead)
	if err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint32(head[1:]))
	if head[0] != frameBegin || size > maxFrame {
		return nil, errFrame
	}
	if cap(buffer) < frameHead+size {
		buffer = make([]byte, frameHead+size)
	}
	frame := buffer[:frameHead+size]
	_, err = io.ReadFull(from, frame)
	return frame, err
}

// parseHead returns the request ID and the type of a frame's message. The ID is empty if the message has none.
func parseHead(frame []byte) (id string, kind uint64) {
	m := frame[frameHead:]
	number, wire, n := protowire.ConsumeTag(m)
	if n < 0 || number != fieldID || wire != protowire.BytesType {
		return "", 0
	}
	m = m[n:]
	raw, n := protowire.ConsumeBytes(m)
	if n < 0 {
		return "", 0
	}
	m = m[n:]
	if number, wire, n = protowire.ConsumeTag(m); n > 0 && number == fieldType && wire == protowire.VarintType {
		kind, _ = protowire.ConsumeVarint(m[n:])
	}
	return string(raw), kind
}

// errorFrame returns a Response with an error for the client.
func errorFrame(id, text string) []byte {
	var m []byte
	m = protowire.AppendString(protowire.AppendTag(m, fieldID, protowire.BytesType), id)
	m = protowire.AppendString(protowire.AppendTag(m, fieldError, protowire.BytesType), text)
	return append(binary.BigEndian.AppendUint32([]byte{frameBegin}, uint32(len(m))), m...)
}
