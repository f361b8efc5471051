// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"fmt"
	"io"
	"net"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// serveProxies answers for the proxies of all simulated clusters, until the caller closes the listener. The operator
// reads keys through the proxies, and a cluster is not Ready if nobody answers.
func serveProxies() (net.Listener, error) {
	listener, err := net.Listen("tcp", fmt.Sprintf(":%d", naming.ProxyRedisPort))
	if err != nil {
		return nil, fmt.Errorf("listen for the proxies: %w", err)
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go answerReads(conn)
		}
	}()
	return listener, nil
}

// answerReads answers each GET with "no such key".
func answerReads(conn net.Conn) {
	defer conn.Close()
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if lines.Text() == "GET" {
			_, _ = io.WriteString(conn, "$-1\r\n") // after a failure, the next read fails too
		}
	}
}
