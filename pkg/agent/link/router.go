// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"bufio"
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

// router carries the requests on one connection of a proxy. The proxy connects to the store that it believes to be
// the leader of the cell. Only PD tells a proxy about new leaders. Until then, the proxy holds back every request that
// a store has refused, and it never answers a request that a lost store has received. The router therefore retries
// refused requests at the other stores, and answers for lost stores.
type router struct {
	link   *Link
	target string

	mu         sync.Mutex
	proxy      *bufio.Writer
	stores     map[string]*storeConn // by address
	unanswered map[string]*request   // by id
	leader     string                // address of the last store that answered in place of another
	closed     bool
}

// request is a request that no store has answered yet.
type request struct {
	id    string
	frame []byte
	since time.Time
	store string // address of the store that has received or refused the request
	tries int
}

// storeConn is a connection to a store.
type storeConn struct {
	address string
	conn    net.Conn
	writing sync.Mutex
	buffer  *bufio.Writer
}

const (
	// roundPause is the first pause after all stores have refused a request. Each round doubles the pause, up to
	// maxPause.
	roundPause = 10 * time.Millisecond
	maxPause   = 200 * time.Millisecond
	// requestLimit is how long a request waits for a store that carries it out.
	requestLimit = 10 * time.Second

	errorLost     = "ERR the store was lost before it answered; a write may have been carried out"
	errorNoLeader = "ERR no store leads the cell of this key; nothing was carried out"
)

// routeRequests serves one connection of the proxy in this pod.
func (l *Link) routeRequests(conn net.Conn) {
	defer conn.Close()
	if !conn.LocalAddr().(*net.TCPAddr).IP.IsLoopback() {
		return // from outside of the pod
	}
	r := &router{
		link: l, target: conn.LocalAddr().String(), proxy: bufio.NewWriterSize(conn, 32<<10),
		stores: map[string]*storeConn{}, unanswered: map[string]*request{},
	}
	defer r.close()
	for in := bufio.NewReaderSize(conn, 32<<10); ; {
		frame, err := readFrame(in, nil)
		if err != nil {
			return
		}
		id, _ := parseHead(frame)
		q := &request{id: id, frame: frame, since: time.Now(), store: r.target}
		if !l.IsServed(r.target) {
			r.mu.Lock()
			q.store = r.leader
			r.mu.Unlock()
		}
		if !r.send(q) {
			go r.retry(q)
		}
		if in.Buffered() == 0 {
			r.flush()
		}
	}
}

// flush sends all buffered requests to the stores.
func (r *router) flush() {
	r.mu.Lock()
	stores := slices.Collect(maps.Values(r.stores))
	r.mu.Unlock()
	for _, u := range stores {
		u.flush()
	}
}

// send writes a request to its store. It returns false if the store cannot be reached.
func (r *router) send(q *request) bool {
	to := r.connectedStore(q.store)
	if to == nil {
		return false
	}
	r.mu.Lock()
	if r.stores[q.store] != to { // the store was lost just now, so nothing would ever answer this request
		r.mu.Unlock()
		return false
	}
	if q.id != "" { // stores do not answer requests without an ID
		r.unanswered[q.id] = q
	}
	r.mu.Unlock()
	to.writing.Lock()
	defer to.writing.Unlock()
	_, _ = to.buffer.Write(q.frame) // readReplies notices an error and answers for the store
	return true
}

func (u *storeConn) flush() {
	u.writing.Lock()
	defer u.writing.Unlock()
	if err := u.buffer.Flush(); err != nil {
		_ = u.conn.Close()
	}
}

// connectedStore returns the connection to a store, and opens it if necessary; nil if the store cannot be reached.
func (r *router) connectedStore(address string) *storeConn {
	r.mu.Lock()
	known := r.stores[address]
	r.mu.Unlock()
	if known != nil {
		return known
	}
	conn, err := r.link.Dial(context.Background(), address)
	if err != nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if known := r.stores[address]; known != nil || r.closed {
		_ = conn.Close()
		return known
	}
	u := &storeConn{address: address, conn: conn, buffer: bufio.NewWriterSize(conn, 32<<10)}
	r.stores[address] = u
	go r.readReplies(u)
	return u
}

// readReplies forwards a store's replies to the proxy until the store is lost.
func (r *router) readReplies(u *storeConn) {
	in := bufio.NewReaderSize(u.conn, 32<<10)
	var buffer []byte
	for {
		frame, err := readFrame(in, buffer)
		if err != nil {
			break
		}
		r.handleReply(u, frame, in.Buffered() == 0)
		if buffer = frame; cap(buffer) > 1<<20 {
			buffer = nil
		}
	}
	_ = u.conn.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.stores, u.address)
	for id, q := range r.unanswered {
		if q.store == u.address {
			delete(r.unanswered, id)
			r.writeReply(errorFrame(id, errorLost))
		}
	}
	_ = r.proxy.Flush()
}

// handleReply forwards a reply to the proxy, or retries the request if the store has refused it.
func (r *router) handleReply(u *storeConn, frame []byte, flush bool) {
	id, kind := parseHead(frame)
	r.mu.Lock()
	defer r.mu.Unlock()
	if flush {
		defer r.proxy.Flush()
	}
	q := r.unanswered[id]
	if q == nil || q.store != u.address {
		return // the link has already answered
	}
	delete(r.unanswered, id)
	if kind == refusal {
		go r.retry(q)
	} else {
		r.writeReply(frame)
		if q.tries > 0 {
			r.leader = u.address
		}
	}
}

// writeReply writes a frame to the proxy. routeRequests notices errors. The caller holds the lock.
func (r *router) writeReply(frame []byte) { _, _ = r.proxy.Write(frame) }

// retry sends a refused request to one store after another, until a store can be reached.
func (r *router) retry(q *request) {
	for r.pickNextStore(q) {
		if r.send(q) {
			r.flush()
			return
		}
	}
}

// pickNextStore chooses the next store for a request. It pauses after all stores have refused the request. After
// requestLimit, pickNextStore answers the request with an error and returns false.
func (r *router) pickNextStore(q *request) bool {
	stores := r.link.servedAddresses(r.link.StorePort)
	if round := q.tries / max(len(stores), 1); round > 0 && q.tries%max(len(stores), 1) == 0 {
		time.Sleep(min(roundPause<<min(round, 10), maxPause))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	if time.Since(q.since) > requestLimit {
		r.writeReply(errorFrame(q.id, errorNoLeader))
		_ = r.proxy.Flush()
		return false
	}
	switch {
	case q.tries == 0 && r.leader != "" && r.leader != q.store:
		q.store = r.leader
	case len(stores) > 0:
		q.store = stores[(slices.Index(stores, q.store)+1)%len(stores)]
	}
	q.tries++
	return true
}

func (r *router) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	clear(r.unanswered)
	for _, u := range r.stores {
		_ = u.conn.Close()
	}
}
