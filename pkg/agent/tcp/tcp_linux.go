// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package tcp

import (
	"errors"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Cork holds back partial segments until the connection is closed for writing.
func Cork(conn net.Conn) error { return setOption(conn, unix.TCP_CORK, 1) }

// SetUserTimeout makes the kernel close a connection whose data stays unacknowledged for that long.
func SetUserTimeout(conn net.Conn, d time.Duration) error {
	return setOption(conn, unix.TCP_USER_TIMEOUT, int(d.Milliseconds()))
}

// Unread returns how many received bytes have not been read yet.
func Unread(conn net.Conn) (int, error) { return queueLength(conn, unix.SIOCINQ) }

// Unacknowledged returns how many sent bytes the other side has not acknowledged.
func Unacknowledged(conn net.Conn) (int, error) { return queueLength(conn, unix.SIOCOUTQ) }

// Acknowledged returns how many bytes the other side has acknowledged in all. Opening the connection counts as a byte.
// It works even after the connection has broken.
func Acknowledged(conn net.Conn) (bytes uint64, err error) {
	err = withSocket(conn, func(fd int) error {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil {
			bytes = info.Bytes_acked
		}
		return err
	})
	return bytes, err
}

func setOption(conn net.Conn, option, value int) error {
	return withSocket(conn, func(fd int) error { return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, option, value) })
}

func queueLength(conn net.Conn, request uint) (bytes int, err error) {
	err = withSocket(conn, func(fd int) (err error) {
		bytes, err = unix.IoctlGetInt(fd, request)
		return err
	})
	return bytes, err
}

// withSocket calls f with a connection's file descriptor.
func withSocket(conn net.Conn, f func(fd int) error) error {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return errors.ErrUnsupported
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	if err := raw.Control(func(fd uintptr) { failed = f(int(fd)) }); err != nil {
		return err
	}
	return failed
}
