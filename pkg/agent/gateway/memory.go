// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import "errors"

// Sizes in bytes.
const (
	// idleBufferSize is the size of the input buffer of a silent client, activeBufferSize the minimum for an active
	// client.
	idleBufferSize, activeBufferSize = 512, 16 << 10
	// maxPipelineBufferSize is how far the input buffer grows to hold more requests of a pipeline. It leaves most of
	// freeMemory for the replies.
	maxPipelineBufferSize = 32 << 10
	// freeMemory is what a client may use without a reservation. So small requests succeed whatever other clients do.
	freeMemory = 80 << 10
	// maxKeptMemory is the most that a client keeps between requests.
	maxKeptMemory = 512 << 10
	// parsedArgumentSize is what the parser needs for an argument. translatedArgumentSize is the most that a
	// translation needs: EXISTS makes five calls for each key.
	parsedArgumentSize, translatedArgumentSize = 40, 1 << 10
)

var errMemory = errors.New("the gateway is short of memory; send less at a time")

// reserveMemory reserves memory for the client's current requests and for some more bytes. It returns errMemory if all
// clients together would exceed MaxMemory.
func (s *session) reserveMemory(more int) error {
	size := len(s.buffer) + s.parserSize() + s.translated + more
	if size <= max(freeMemory, s.reserved) {
		return nil
	}
	added := int64(size - s.reserved)
	if s.g.memory.Add(added) > s.g.MaxMemory {
		s.g.memory.Add(-added)
		return errMemory
	}
	s.reserved = size
	return nil
}

func (s *session) parserSize() int {
	return max(cap(s.parser.spans), cap(s.parser.args)) * parsedArgumentSize
}

// reserveForTranslation reserves memory until the current requests are answered.
func (s *session) reserveForTranslation(size int) error {
	err := s.reserveMemory(size)
	if err == nil {
		s.translated += size
	}
	return err
}

// reserveForReplies reserves memory for replies of this size. Large replies count three times, since they may be copied
// to be combined and translated.
func (s *session) reserveForReplies(size int) error {
	return s.reserveMemory(size + 2*max(size-maxKeptMemory, 0))
}

// growBuffer gives the input buffer a new size, or returns errMemory.
func (s *session) growBuffer(size int) error {
	if err := s.reserveMemory(size - len(s.buffer)); err != nil {
		return err
	}
	s.buffer = append(make([]byte, 0, size), s.buffer[:s.to]...)[:size]
	return nil
}

// releaseMemory returns all reserved memory.
func (s *session) releaseMemory() {
	if s.reserved > 0 {
		s.g.memory.Add(-int64(s.reserved))
		s.reserved = 0
	}
}

// recycleBuffers keeps the buffers for the next requests, unless the buffers are large or memory is getting short.
func (s *session) recycleBuffers() {
	clear(s.waves)
	s.translated = 0
	if s.reserved > maxKeptMemory || s.reserved > 0 && s.g.memory.Load() > s.g.MaxMemory/2 {
		s.freeBuffers(activeBufferSize)
	}
}

// freeBuffers frees all buffers, and shrinks the input buffer to the given size if the unprocessed input fits.
func (s *session) freeBuffers(size int) {
	s.tasks, s.parts, s.waves, s.parser.args = nil, nil, nil, nil
	s.requests, s.replies, s.results, s.out = nil, nil, nil, nil
	if rest := s.buffer[s.from:s.to]; len(rest) <= size {
		s.buffer, s.parser = make([]byte, size), parser{limit: s.parser.limit}
		s.from, s.to = 0, copy(s.buffer, rest)
		s.releaseMemory()
	}
}
