// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"bufio"
	"fmt"
	"io"
	"strings"
)

// Whoever creates a cluster chooses the program that answers as its PD. These limits keep an answer from
// exhausting the memory of this process. For comparison, 50 stores with 10,000 cells take 10 MB.
const (
	defaultMaxBody  = 32 << 20
	maxNonListBytes = 64 << 10 // outside of list elements
	maxElementBytes = 1 << 20  // for each list element
	maxStores       = 10_000   // including tombstones
	maxCells        = 50_000
	maxPeers        = 20   // per cell
	maxLabels       = 20   // per store
	maxStoreText    = 1024 // bytes in the addresses and labels of a store
	maxKeyBytes     = 128  // of the keys that bound a cell; the rest is cut off
)

// tooLongError is the error for an answer, or a part of one, that exceeds this many bytes.
type tooLongError int64

func (t tooLongError) Error() string {
	return fmt.Sprintf("the answer, or a part of it, is longer than %d bytes", int64(t))
}

// boundedBody is the body of an answer. Reading it fails once a limit is exceeded.
type boundedBody struct {
	*bufio.Reader
	source *boundedReader
	start  string // for error messages
}

// boundedReader enforces the limits of a boundedBody.
type boundedReader struct {
	from                     io.Reader
	remaining, limit         int64 // in bytes, for the whole body
	partRemaining, partLimit int64 // in bytes, for the current part
	err                      error // the first read error except io.EOF
}

func newBoundedBody(from io.Reader, limit int64) *boundedBody {
	source := &boundedReader{
		from: from, remaining: limit, limit: limit, partRemaining: maxNonListBytes, partLimit: maxNonListBytes,
	}
	b := &boundedBody{Reader: bufio.NewReader(source), source: source}
	start, _ := b.Peek(excerptBytes)
	b.start = string(start)
	return b
}

// beginElement resets the limit of the current part for the next list element.
func (l *boundedReader) beginElement() {
	l.partRemaining, l.partLimit = maxElementBytes, maxElementBytes
}

// Read implements io.Reader.
func (l *boundedReader) Read(p []byte) (int, error) {
	if l.err != nil {
		return 0, l.err
	}
	n, err := l.from.Read(p[:min(int64(len(p)), l.remaining+1, l.partRemaining+1)])
	l.remaining -= int64(n)
	l.partRemaining -= int64(n)
	switch {
	case l.remaining < 0:
		l.err = tooLongError(l.limit)
	case l.partRemaining < 0:
		l.err = tooLongError(l.partLimit)
	case err != nil && err != io.EOF:
		l.err = err
	default:
		return n, err
	}
	return 0, l.err
}

const excerptBytes = 480

// excerpt returns the start of the body on one line, for error messages.
func (b *boundedBody) excerpt() string {
	const most = 120
	text := strings.Join(strings.Fields(b.start), " ")
	if len(text) > most {
		text = text[:most] + "…"
	}
	return strings.ToValidUTF8(text, "?")
}
