// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"sync"
	"time"
)

const (
	// maxBatch is the number of reads in a full batch.
	maxBatch = 64
	// maxBatchedSize is the largest request or reply, in bytes, that gains from a batch.
	maxBatchedSize = 32 << 10
	// concurrentBatches lets Redis work on one batch while the replies to another are on their way.
	concurrentBatches = 2
)

// batcher sends the single reads of several clients to Redis as one pipeline, which saves system calls on both sides.
// Only reads are batched, since each client can repeat its read alone if the batch fails. Elasticell's proxy answers in
// any order, so it never gets a batch.
type batcher struct {
	pool    *pool
	buffers chan []byte // one for each batch that may be under way

	mu   sync.Mutex
	open *batch // accepts further reads; nil if there is none
}

// batch holds the sessions whose reads are sent together. The first session sends them, and the others wait for done.
type batch struct {
	sessions []*session
	parts    []*part
	done     sync.WaitGroup
}

func newBatcher(p *pool) *batcher {
	b := &batcher{pool: p, buffers: make(chan []byte, concurrentBatches)}
	for range concurrentBatches {
		b.buffers <- nil
	}
	return b
}

// read sends a session's read with the next batch. If the batch fails, the part remains without a reply.
func (b *batcher) read(s *session, p *part, deadline time.Time) {
	b.mu.Lock()
	isFirst := b.open == nil || len(b.open.parts) == maxBatch
	if isFirst {
		b.open = &batch{}
		b.open.done.Add(1)
	}
	joined := b.open
	joined.sessions, joined.parts = append(joined.sessions, s), append(joined.parts, p)
	b.mu.Unlock()
	if !isFirst {
		joined.done.Wait()
		return
	}
	buffer := <-b.buffers // meanwhile, other reads join
	b.mu.Lock()
	if b.open == joined {
		b.open = nil
	}
	b.mu.Unlock()
	b.buffers <- b.exchange(joined, buffer[:0], deadline)
	joined.done.Done()
}

// exchange sends a batch, and copies each reply to its session. It returns the buffer for the next batch.
func (b *batcher) exchange(x *batch, buffer []byte, deadline time.Time) []byte {
	u, err := b.pool.get(true, deadline)
	if err != nil {
		return buffer
	}
	for _, p := range x.parts {
		buffer = append(buffer, p.request...)
	}
	ends := make([]int, 0, maxBatch)
	if err = u.sendRequests(buffer, deadline); err == nil {
		buffer, ends, err = u.receiveReplies(buffer[:0], ends, len(x.parts), limitBatchSize)
	}
	if err != nil {
		b.pool.discard(u, isConnectionLost(err))
		return buffer
	}
	b.pool.put(u)
	from := 0
	for i, s := range x.sessions {
		reply := buffer[from:ends[i]]
		from = ends[i]
		if had := len(s.replies); s.reserveForReplies(had+len(reply)) == nil {
			s.replies = append(s.replies, reply...)
			x.parts[i].reply = s.replies[had:len(s.replies):len(s.replies)]
		}
	}
	return buffer
}

func limitBatchSize(bytes int) error {
	if bytes > maxBatch*maxBatchedSize {
		return errMemory
	}
	return nil
}
