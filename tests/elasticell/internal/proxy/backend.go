// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"bufio"
	"encoding/binary"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/queue"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// backends holds one connection to each store address. The lock is held while a store is dialled, so the
// traffic to all other stores waits, as in upstream.
type backends struct {
	mu  sync.Mutex
	all map[string]*backend
}

// backend is a connection to a store. Neither its lifetime nor the time for an answer is limited. If it
// breaks, requests in flight are neither answered nor failed.
type backend struct {
	conn net.Conn
	out  *queue.Queue[wire.Request]
	gone chan struct{}

	mu      sync.Mutex
	sent    uint64
	waiting map[string]func(wire.Response) // nil when the connection is broken
}

// storeDialTimeout is upstream's dial timeout.
const storeDialTimeout = 5 * time.Second

var errBroken = errors.New("not connected")

// connectionTo returns the connection to a store.
func (b *backends) connectionTo(addr string) (*backend, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if line := b.all[addr]; line != nil && !line.isBroken() {
		return line, nil
	}
	conn, err := net.DialTimeout("tcp", addr, storeDialTimeout)
	if err != nil {
		return nil, err
	}
	line := &backend{
		conn: conn, out: queue.New[wire.Request](), gone: make(chan struct{}),
		waiting: map[string]func(wire.Response){},
	}
	b.all[addr] = line
	go line.readResponses(addr)
	go line.writeRequests()
	return line, nil
}

func (b *backend) isBroken() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.waiting == nil
}

// send queues a request, and calls answered if an answer arrives. An error means that the request was
// certainly not sent.
func (b *backend) send(r wire.Request, answered func(wire.Response)) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting == nil {
		return errBroken
	}
	b.sent++
	r.ID = string(binary.BigEndian.AppendUint64(nil, b.sent))
	b.waiting[r.ID] = answered
	b.out.Put(r)
	return nil
}

// writeRequests writes all queued requests at once. If a write fails, its requests are answered with the
// error.
func (b *backend) writeRequests() {
	for batch := b.out.Take(b.gone); batch != nil; batch = b.out.Take(b.gone) {
		var frames []byte
		for _, r := range batch {
			frames = append(frames, r.Frame()...)
		}
		if _, err := b.conn.Write(frames); err != nil {
			for _, r := range batch {
				b.deliverResponse(wire.Response{ID: r.ID, Error: err.Error()})
			}
		}
	}
}

func (b *backend) readResponses(addr string) {
	in := bufio.NewReader(b.conn)
	for {
		resp, err := wire.ReadResponse(in)
		if err != nil {
			_ = b.conn.Close()
			b.mu.Lock()
			defer b.mu.Unlock()
			slog.Warn("connection to store broken", "store", addr, "error", err, "never-answered", len(b.waiting))
			b.waiting = nil
			close(b.gone)
			return
		}
		b.deliverResponse(resp)
	}
}

func (b *backend) deliverResponse(resp wire.Response) {
	b.mu.Lock()
	answered := b.waiting[resp.ID]
	delete(b.waiting, resp.ID)
	b.mu.Unlock()
	if answered != nil {
		answered(resp)
	}
}
