// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"errors"
	"net"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/tcp"
)

// session is the permanent connection to the link of another pod. It shows which addresses the pod serves, and
// whether the pod is alive. All other connections to the pod end with the session.
type session struct {
	link    *Link
	conn    *net.TCPConn
	ip, pod string
	called  bool // this link has opened the connection

	// The lock of the link guards the fields below.
	serves  map[string]int          // value of Link.count when each address was announced
	streams map[*net.TCPConn]string // connections to the other pod, with the address that each is for
	ended   bool
}

// runSession handles the messages of a session until the other pod is silent or gone.
func (l *Link) runSession(s *session, first message) {
	defer s.conn.Close()
	s.serves, s.streams = map[string]int{}, map[*net.TCPConn]string{}
	if err := setSilenceLimit(s.conn); err != nil {
		l.Log.Error("cannot set a timeout for the connection to another pod", "pod", s.pod, "error", err)
		return
	}
	if !l.addSession(s, first) {
		return
	}
	l.Log.Info("connected to another pod", "other", s.pod, "ip", s.ip)
	for {
		next, err := readMessage(s.conn)
		if err != nil {
			l.endSession(s)
			if !errors.Is(err, net.ErrClosed) { // otherwise this link has closed the session itself
				// The key is not "error", since the status quotes the last log line that mentions an error.
				l.Log.Info("lost the connection to another pod", "other", s.pod, "ip", s.ip, "reason", err)
			}
			return
		}
		l.mu.Lock()
		l.applyGreeting(s, next)
		l.mu.Unlock()
	}
}

// isCallFromLowerAddress reports whether the pod with the lower address has opened a session.
func (l *Link) isCallFromLowerAddress(s *session) bool {
	if s.called {
		return l.IP < s.ip
	}
	return s.ip <= l.IP
}

// addSession registers a session. It returns false if the session is redundant: if two pods call each other at the
// same time, both keep the call from the lower address.
func (l *Link) addSession(s *session, first message) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.sessions[s.ip]; old != nil {
		if callsCrossed := old.called != s.called; callsCrossed && !l.isCallFromLowerAddress(s) {
			return false
		}
		l.closeSession(old)
	}
	// The other pods would find a new pod in DNS only after several seconds.
	introduction := l.greeting()
	introduction.Newcomer = s.ip
	for _, other := range l.sessions {
		other.send(introduction)
	}
	l.sessions[s.ip] = s
	s.send(l.greeting()) // the served addresses may have changed since the greeting
	l.applyGreeting(s, first)
	return true
}

func (l *Link) endSession(s *session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !s.ended {
		l.closeSession(s)
		l.updateListeners()
	}
}

// closeSession closes a session and all connections to its pod. The caller holds the lock.
func (l *Link) closeSession(s *session) {
	s.ended = true
	delete(l.sessions, s.ip)
	_ = s.conn.Close()
	for conn := range s.streams {
		reset(conn)
	}
}

// applyGreeting records which addresses the other pod serves. The caller holds the lock.
func (l *Link) applyGreeting(s *session, m message) {
	if s.ended {
		return
	}
	if m.Newcomer != "" {
		l.newcomers = append(l.newcomers, m.Newcomer)
	}
	l.count++
	serves := make(map[string]int, len(m.Serves))
	for _, address := range m.Serves {
		serves[address] = l.count
		if since := s.serves[address]; since > 0 {
			serves[address] = since
		}
	}
	for conn, address := range s.streams {
		if s.serves[address] > 0 && serves[address] == 0 {
			reset(conn) // for example, a PD that is no longer the leader
		}
	}
	s.serves = serves
	l.updateListeners()
}

// send sends a message. The session ends if the message cannot be sent.
func (s *session) send(m message) {
	_ = s.conn.SetWriteDeadline(time.Now().Add(dialTimeout))
	if err := m.write(s.conn); err != nil {
		_ = s.conn.Close()
	}
}

// relayStream connects this pod's program to the other pod until either side closes the connection or the session
// ends.
func (s *session) relayStream(program, network *net.TCPConn, address string) {
	if !s.addStream(network, address) {
		reset(program)
		reset(network)
		return
	}
	relay(program, network)
	s.removeStream(network)
}

// addStream ties a connection to the session, and reports whether the session is still open.
func (s *session) addStream(conn *net.TCPConn, address string) bool {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	if !s.ended {
		s.streams[conn] = address
	}
	return !s.ended
}

func (s *session) removeStream(conn *net.TCPConn) {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()
	delete(s.streams, conn)
}

// sessionConn is a connection that ends with its session.
type sessionConn struct {
	*net.TCPConn
	session *session
}

// Close closes the connection.
func (h *sessionConn) Close() error {
	h.session.removeStream(h.TCPConn)
	return h.TCPConn.Close()
}

// hasUnacknowledgedData reports whether the pod at the address has not yet acknowledged all data sent there.
func (l *Link) hasUnacknowledgedData(address string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	to := l.sessionServing(address)
	if to == nil {
		return true
	}
	for conn, a := range to.streams {
		if a != address {
			continue
		}
		if bytes, _ := tcp.Unacknowledged(conn); bytes > 0 {
			return true
		}
	}
	return false
}

// silenceLimit is how long a pod may stay silent, even at the TCP level, before it counts as lost.
const silenceLimit = 3 * time.Second

// setSilenceLimit makes the kernel close a connection whose other side is silent. Keepalive probes are sent every
// second on an idle connection, so a single lost packet does no harm.
func setSilenceLimit(conn *net.TCPConn) error {
	err := conn.SetKeepAliveConfig(net.KeepAliveConfig{
		Enable: true, Idle: time.Second, Interval: time.Second, Count: int(silenceLimit / time.Second),
	})
	if err != nil {
		return err
	}
	return tcp.SetUserTimeout(conn, silenceLimit)
}
