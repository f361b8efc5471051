// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"io"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// closeTimeout is how long a client may take to notice that its connection was closed.
const closeTimeout = time.Second

// writeReply sends replies. A client that is too slow to read them is disconnected.
func (s *session) writeReply(reply []byte) error {
	if now := time.Now(); s.writeDeadline.Sub(now) < s.g.SlowTimeout/2 {
		s.writeDeadline = now.Add(s.g.SlowTimeout)
		_ = s.conn.SetWriteDeadline(s.writeDeadline)
	}
	_, err := s.conn.Write(reply)
	return err
}

// writeAndClose sends the last replies together with the end of the connection, so that the client sees the
// end before it can send another request.
func (s *session) writeAndClose(reply []byte) {
	s.withSocket(func(fd int) { _ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_CORK, 1) })
	if s.writeReply(reply) != nil {
		return
	}
	under := s.rawConn()
	for _, conn := range []net.Conn{s.conn, under} { // the end of TLS alone would not flush the socket
		if half, ok := conn.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
	}
	// Closing the connection fully while data arrives would discard the replies.
	_ = under.SetReadDeadline(time.Now().Add(closeTimeout))
	_, _ = io.Copy(io.Discard, under)
}

// hasMoreInput reports whether the client has sent anything after its current requests.
func (s *session) hasMoreInput() (more bool) {
	s.withSocket(func(fd int) {
		n, err := unix.IoctlGetInt(fd, unix.TIOCINQ)
		more = err == nil && n > 0
	})
	return more || s.from < s.to
}

// rawConn returns the connection below TLS.
func (s *session) rawConn() net.Conn {
	if secure, ok := s.conn.(interface{ NetConn() net.Conn }); ok {
		return secure.NetConn()
	}
	return s.conn
}

// withSocket calls f with the connection's file descriptor.
func (s *session) withSocket(f func(fd int)) {
	if conn, ok := s.rawConn().(syscall.Conn); ok {
		if raw, err := conn.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { f(int(fd)) })
		}
	}
}
