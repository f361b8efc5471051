// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bufio"
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/program"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/queue"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// transport carries raft messages to other stores, on one connection for each store. As in upstream, it has
// no time limits: connecting and writing take as long as the kernel allows, and a connection ends only when a
// write fails.
type transport struct {
	s     *Store
	lines map[uint64]*queue.Queue[wire.Envelope] // by store; used only by the loop

	// lock guards addrs, and is held while PD is asked.
	lock  chan struct{}
	addrs map[uint64]string // never updated
}

func newTransport(s *Store) *transport {
	return &transport{
		s: s, lines: map[uint64]*queue.Queue[wire.Envelope]{}, lock: make(chan struct{}, 1), addrs: map[uint64]string{},
	}
}

// send queues a message.
func (t *transport) send(env wire.Envelope) {
	env.Cluster = t.s.id.ClusterID
	line := t.lines[env.To.StoreID]
	if line == nil {
		line = queue.New[wire.Envelope]()
		t.lines[env.To.StoreID] = line
		go t.sendQueued(line)
	}
	line.Put(env)
}

// sendQueued sends the messages that are queued for one store.
func (t *transport) sendQueued(line *queue.Queue[wire.Envelope]) {
	var conn net.Conn
	for batch := line.Take(t.s.done); batch != nil; batch = line.Take(t.s.done) {
		for _, env := range batch {
			var err error
			if conn, err = t.write(conn, env); err != nil {
				slog.Debug("store not reached", "store", env.To.StoreID, "error", err)
				t.s.post(func(time.Time) {
					if p := t.s.peers[env.Cell]; p != nil {
						p.rn.ReportUnreachable(env.To.ID)
					}
				})
			}
		}
	}
	if conn != nil {
		_ = conn.Close()
	}
}

// write sends a message on the connection, or on a new one. It returns the connection if it can still be
// used, or nil.
func (t *transport) write(conn net.Conn, env wire.Envelope) (net.Conn, error) {
	addr, err := t.storeAddress(env.To.StoreID)
	if err != nil {
		return conn, err
	}
	if conn == nil {
		if conn, err = net.Dial("tcp", addr); err != nil {
			return nil, err
		}
	}
	if _, err := conn.Write(env.Frame()); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// sendOnOwnConnection sends a message on a new connection.
func (t *transport) sendOnOwnConnection(env wire.Envelope) error {
	env.Cluster = t.s.id.ClusterID
	conn, err := t.write(nil, env)
	if err != nil {
		return err
	}
	return conn.Close()
}

var errEnds = errors.New("the store ends")

// storeAddress returns the address of a store. It asks PD only once for each store. If PD does not provide
// the address, the lock is never released, because upstream forgets to. From then on this store sends nothing
// to any other.
func (t *transport) storeAddress(store uint64) (string, error) {
	select {
	case t.lock <- struct{}{}:
	case <-t.s.done:
		return "", errEnds
	}
	if _, known := t.addrs[store]; !known {
		var resp pdrpc.StoreResponse
		if err := t.s.pd.Call(context.Background(), "Store", &pdrpc.StoreRequest{ID: store}, &resp); err != nil {
			slog.Error("PD did not tell the address of a store: this one sends nothing to any other until it is "+
				"restarted", "store", store, "error", err)
			return "", err
		}
		t.addrs[store] = resp.Store.Address
	}
	addr := t.addrs[store]
	<-t.lock
	return addr, nil
}

// serveRaft receives messages from another store. A message of an unknown type ends this store.
func (s *Store) serveRaft(conn net.Conn) {
	in := bufio.NewReader(conn)
	for {
		env, err := wire.ReadEnvelope(in)
		if unknown := wire.UnknownTypeError(0); errors.As(err, &unknown) {
			program.Fatal(err.Error())
		}
		if err != nil {
			return
		}
		s.deliverMessage(env)
	}
}

// deliverMessage passes a message to the loop. It delays a snapshot, and its receiver has no data during that
// time.
func (s *Store) deliverMessage(env wire.Envelope) {
	if env.Snapshot {
		s.stats.receiving.Add(1)
		s.stats.received.Add(1)
		defer s.stats.receiving.Add(-1)
		select {
		case <-time.After(s.cfg.Switches.SnapshotDelay):
		case <-s.done:
			return
		}
	}
	s.post(func(now time.Time) { s.receiveRaftMessage(env, now) })
}
