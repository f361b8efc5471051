// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"io"
	"net"
)

// relay copies data in both directions, until both directions have ended or one has failed.
func relay(a, b *net.TCPConn) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		copyStream(a, b)
	}()
	copyStream(b, a)
	<-done
	_ = a.Close()
	_ = b.Close()
}

// copyStream copies one direction. The end of the stream, or its failure, reaches the other side.
func copyStream(to, from *net.TCPConn) {
	// The wrappers hide ReadFrom and WriteTo. With them the kernel would move the bytes through a pipe, which is
	// slower for messages as short as these.
	if _, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, make([]byte, 32<<10)); err != nil {
		reset(to)
		reset(from)
		return
	}
	_ = to.CloseWrite()
}

// reset closes a connection with an error for the other side, not with the end of the stream.
func reset(conn *net.TCPConn) {
	_ = conn.SetLinger(0)
	_ = conn.Close()
}
