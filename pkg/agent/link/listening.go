// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"errors"
	"net/netip"
	"syscall"
)

// IsListening reports whether a program of this pod listens on an IPv4 address and port. It does not connect, since a
// store never closes an idle connection. It does not listen either, so the program can take the address at any time.
func IsListening(address string) bool {
	a, err := netip.ParseAddrPort(address)
	if err != nil || !a.Addr().Is4() {
		return false
	}
	syscall.ForkLock.RLock() // no program that the launcher starts meanwhile may inherit the socket
	defer syscall.ForkLock.RUnlock()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return false
	}
	defer syscall.Close(fd)
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return false
	}
	err = syscall.Bind(fd, &syscall.SockaddrInet4{Port: int(a.Port()), Addr: a.Addr().As4()})
	return errors.Is(err, syscall.EADDRINUSE)
}
