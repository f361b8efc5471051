// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/tcp"
)

// retryPause is the pause before another attempt, such as to connect to the upstream.
const retryPause = 20 * time.Millisecond

var (
	errBusy        = errors.New("all connections to the upstream are taken")
	errExtraAnswer = errors.New("the upstream has sent an answer without a request")
)

// upstream is a connection that handles one exchange at a time.
type upstream struct {
	net.Conn
	idleSince    time.Time // when it was last used
	sent         uint64    // bytes sent in total, including the last request
	lastSize     uint64    // bytes of the last request
	acknowledged func() (uint64, bool)
}

// pool holds the connections to the upstream.
type pool struct {
	addr  string
	limit int

	mu    sync.Mutex
	free  []*upstream // the most recently used connection is last and is taken first
	open  int
	queue []chan *upstream // waiting sessions; nil allows the receiver to open a connection
}

// get returns a free connection, or opens one if the limit permits, retrying until the deadline. If all
// connections are in use, it waits for one if wait is set, and otherwise returns errBusy.
func (p *pool) get(wait bool, deadline time.Time) (*upstream, error) {
	if time.Until(deadline) <= 0 { // a request would fail at once, and cost the connection
		return nil, os.ErrDeadlineExceeded
	}
	p.mu.Lock()
	if n := len(p.free); n > 0 {
		u := p.free[n-1]
		p.free = p.free[:n-1]
		p.mu.Unlock()
		return u, nil
	}
	if p.open < p.limit {
		p.open++
		p.mu.Unlock()
		return p.dial(deadline)
	}
	if !wait {
		p.mu.Unlock()
		return nil, errBusy
	}
	turn := make(chan *upstream, 1)
	p.queue = append(p.queue, turn)
	p.mu.Unlock()
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case u := <-turn:
		if u == nil {
			return p.dial(deadline)
		}
		return u, nil
	case <-timer.C:
	}
	p.mu.Lock()
	i := slices.Index(p.queue, turn)
	if i >= 0 {
		p.queue = slices.Delete(p.queue, i, i+1)
	}
	p.mu.Unlock()
	if i < 0 { // a connection was assigned at the last moment
		if u := <-turn; u != nil {
			p.put(u)
		} else {
			p.releaseSlot()
		}
	}
	return nil, errBusy
}

func (p *pool) dial(deadline time.Time) (*upstream, error) {
	for {
		dialer := net.Dialer{Deadline: deadline}
		conn, err := dialer.DialContext(context.Background(), "tcp", p.addr)
		if err == nil {
			return &upstream{Conn: conn, acknowledged: newAckCounter(conn)}, nil
		}
		if time.Until(deadline) < retryPause {
			p.releaseSlot()
			return nil, err
		}
		time.Sleep(retryPause)
	}
}

// put returns a connection to the pool.
func (p *pool) put(u *upstream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) > 0 {
		p.queue[0] <- u
		p.queue = p.queue[1:]
		return
	}
	u.idleSince = time.Now()
	p.free = append(p.free, u)
}

// discard closes a connection. If the connection was lost, the free ones are assumed to be lost too.
func (p *pool) discard(u *upstream, lost bool) {
	_ = u.Close()
	if lost {
		p.closeIdle(time.Now())
	}
	p.releaseSlot()
}

// releaseSlot lets another session open a connection.
func (p *pool) releaseSlot() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) > 0 {
		p.queue[0] <- nil
		p.queue = p.queue[1:]
		return
	}
	p.open--
}

// closeIdle closes the connections that have not been used since the given time.
func (p *pool) closeIdle(since time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := 0
	for n < len(p.free) && p.free[n].idleSince.Before(since) {
		_ = p.free[n].Close()
		n++
	}
	p.free = slices.Delete(p.free, 0, n)
	p.open -= n
}

// sendRequest writes a request. After an error, the upstream may have received all, some or none of it.
func (u *upstream) sendRequest(request []byte, deadline time.Time) error {
	_ = u.SetDeadline(deadline)
	u.lastSize = uint64(len(request))
	u.sent += u.lastSize
	_, err := u.Write(request)
	return err
}

// receiveReply appends a reply to dst. It appends nothing unless the reply is complete. It calls reserve before it
// needs much memory.
func (u *upstream) receiveReply(dst []byte, reserve func(int) error) ([]byte, error) {
	from := len(dst)
	s := scanner{missing: 1}
	needed := 1
	for {
		if err := reserve(from + needed); err != nil {
			return dst[:from], err
		}
		dst = slices.Grow(dst, max(needed-(len(dst)-from), len(dst)-from, 512))
		n, err := u.Read(dst[len(dst):cap(dst)])
		dst = dst[:len(dst)+n]
		var malformed error
		switch needed, malformed = s.scan(dst[from:]); {
		case malformed != nil:
			return dst[:from], malformed
		case needed == 0 && from+s.at < len(dst):
			return dst[:from+s.at], errExtraAnswer
		case needed == 0:
			return dst, nil
		case err != nil:
			return dst[:from], err
		}
	}
}

// mayHaveReceived reports whether the last request may have reached the upstream.
func (u *upstream) mayHaveReceived() bool {
	n, known := u.acknowledged()
	return !known || n > u.sent-u.lastSize
}

// isConnectionLost reports whether an error means that the connection is lost, rather than that the reply is
// late or too large.
func isConnectionLost(err error) bool {
	var timeout net.Error
	return !errors.Is(err, errMemory) && !(errors.As(err, &timeout) && timeout.Timeout())
}

// newAckCounter returns a function that reports how many bytes the other side of a connection has received.
// It works even after the connection has broken: a process that ended has received exactly what its kernel
// acknowledged. This is certain only for a process on the same machine, where no acknowledgement gets lost.
func newAckCounter(conn net.Conn) func() (uint64, bool) {
	first, err := tcp.Acknowledged(conn)
	if remote, isTCP := conn.RemoteAddr().(*net.TCPAddr); err != nil || !isTCP || !remote.IP.IsLoopback() {
		return func() (uint64, bool) { return 0, false }
	}
	return func() (uint64, bool) {
		n, err := tcp.Acknowledged(conn)
		return n - first, err == nil
	}
}
