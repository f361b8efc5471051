// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"net"

	"golang.org/x/sys/unix"
)

// newAckCounter returns a function that reports how many bytes the other side of a connection has received.
// It works even after the connection has broken: a process that ended has received exactly what its kernel
// acknowledged. This is certain only for a process on the same machine, where no acknowledgement gets lost.
func newAckCounter(conn *net.TCPConn) func() (uint64, bool) {
	raw, err := conn.SyscallConn()
	if remote, isTCP := conn.RemoteAddr().(*net.TCPAddr); err != nil || !isTCP || !remote.IP.IsLoopback() {
		return func() (uint64, bool) { return 0, false }
	}
	count := func() (n uint64, known bool) {
		err := raw.Control(func(fd uintptr) {
			if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				n, known = info.Bytes_acked, true
			}
		})
		return n, known && err == nil
	}
	first, known := count() // opening the connection counts as a byte
	return func() (uint64, bool) {
		n, still := count()
		return n - first, known && still
	}
}
