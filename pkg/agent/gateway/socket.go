// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// socket is a TCP connection whose reads and writes bypass Go's scheduler. The scheduler takes each system call for one
// that may block: it wakes its monitor thread, and hands the processor to another thread if the call takes 20 µs. These
// calls never block, but a write on the loopback often takes that long. Only one goroutine may use a socket at a time.
type socket struct {
	*net.TCPConn
	raw syscall.RawConn

	// The current call is kept here, since a closure for each call would be allocated.
	attempt func(fd uintptr) (done bool)
	trap    uintptr
	data    []byte
	n       uintptr
	errno   syscall.Errno
}

// newSocket returns a socket for a TCP connection, and any other connection as it is.
func newSocket(conn net.Conn) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	s := &socket{TCPConn: tcp, raw: raw}
	s.attempt = func(fd uintptr) bool {
		for s.errno = syscall.EINTR; s.errno == syscall.EINTR; {
			s.n, _, s.errno = syscall.RawSyscall6(s.trap, fd, uintptr(unsafe.Pointer(unsafe.SliceData(s.data))), uintptr(len(s.data)), 0, 0, 0)
		}
		return s.errno != syscall.EAGAIN
	}
	return s
}

// Read implements io.Reader.
func (s *socket) Read(p []byte) (int, error) {
	s.trap, s.data = syscall.SYS_RECVFROM, p
	n, err := s.result("recvfrom", s.raw.Read(s.attempt))
	if n == 0 && err == nil && len(p) > 0 {
		return 0, io.EOF
	}
	return n, err
}

// Write implements io.Writer.
func (s *socket) Write(p []byte) (written int, err error) {
	for n := 0; written < len(p) && err == nil; written += n {
		s.trap, s.data = syscall.SYS_SENDTO, p[written:]
		n, err = s.result("sendto", s.raw.Write(s.attempt))
	}
	return written, err
}

// result returns the result of the current call. err is the error of the wait for the socket.
func (s *socket) result(call string, err error) (int, error) {
	s.data = nil
	switch {
	case err != nil:
		return 0, err
	case s.errno != 0:
		return 0, os.NewSyscallError(call, s.errno)
	}
	return int(s.n), nil
}
