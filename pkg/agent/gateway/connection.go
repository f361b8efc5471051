// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"io"
	"net"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/tcp"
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
	_ = tcp.Cork(s.rawConn())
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
func (s *session) hasMoreInput() bool {
	unread, _ := tcp.Unread(s.rawConn())
	return unread > 0 || s.from < s.to
}

// rawConn returns the connection below TLS.
func (s *session) rawConn() net.Conn {
	if secure, ok := s.conn.(interface{ NetConn() net.Conn }); ok {
		return secure.NetConn()
	}
	return s.conn
}
