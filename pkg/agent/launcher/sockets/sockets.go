// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package sockets reads the kernel's tables of TCP sockets. They show the state of a port without connecting
// to it.
package sockets

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// stateEstablished is the state of an open connection in /proc/net/tcp.
const stateEstablished = "01"

// socket is one line of a table.
type socket struct {
	state         string
	local, remote netip.AddrPort
}

// CountClients counts the open connections to a local port that come from outside the pod. Connections from
// loopback, or from the pod's own address, are probes and do not count. procNet, usually /proc/net, selects the
// network namespace.
func CountClients(procNet string, port uint16) (int, error) {
	return countSockets(procNet, func(s socket) bool {
		return s.state == stateEstablished && s.local.Port() == port && !s.remote.Addr().IsLoopback() &&
			s.remote.Addr() != s.local.Addr()
	})
}

// countSockets counts the matching sockets in both tables. A missing table counts as empty: without IPv6, the
// kernel has no tcp6.
func countSockets(procNet string, matches func(socket) bool) (int, error) {
	total, tables := 0, 0
	for _, name := range []string{"tcp", "tcp6"} {
		table, err := os.ReadFile(filepath.Join(procNet, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return 0, err
		}
		tables++
		for line := range strings.Lines(string(table)) {
			fields := strings.Fields(line)
			if len(fields) < 4 || fields[0] == "sl" {
				continue
			}
			s, err := parseSocket(fields)
			if err != nil {
				return 0, fmt.Errorf("read %s: %w", filepath.Join(procNet, name), err)
			}
			if matches(s) {
				total++
			}
		}
	}
	if tables == 0 {
		return 0, fmt.Errorf("%s has neither tcp nor tcp6", procNet)
	}
	return total, nil
}

func parseSocket(fields []string) (socket, error) {
	local, err := parseEndpoint(fields[1])
	if err != nil {
		return socket{}, err
	}
	remote, err := parseEndpoint(fields[2])
	return socket{state: fields[3], local: local, remote: remote}, err
}

// parseEndpoint parses an address as printed by the kernel. The IP consists of 32-bit words in the machine's
// byte order. IP and port are in hexadecimal.
func parseEndpoint(text string) (netip.AddrPort, error) {
	host, service, _ := strings.Cut(text, ":")
	raw, errHost := hex.DecodeString(host)
	port, errPort := strconv.ParseUint(service, 16, 16)
	if errHost != nil || errPort != nil || len(raw)%4 != 0 {
		return netip.AddrPort{}, fmt.Errorf("%q is not an address", text)
	}
	for i := 0; i < len(raw); i += 4 {
		binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
	}
	ip, ok := netip.AddrFromSlice(raw)
	if !ok {
		return netip.AddrPort{}, fmt.Errorf("%q is not an address", text)
	}
	return netip.AddrPortFrom(ip.Unmap(), uint16(port)), nil
}
