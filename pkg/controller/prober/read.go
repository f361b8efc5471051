// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package prober

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
)

// ReadKeys reads keys through a proxy, one after another. Any answer will do, even an error: without an
// answer from a store, a proxy does not answer at all.
func ReadKeys(ctx context.Context, proxy string, keys [][]byte) error {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", proxy)
	if err != nil {
		return fmt.Errorf("connect to a proxy: %w", err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	in := bufio.NewReader(conn)
	for _, key := range keys {
		if _, err := fmt.Fprintf(conn, "*2\r\n$3\r\nGET\r\n$%d\r\n%s\r\n", len(key), key); err != nil {
			return fmt.Errorf("send a request to proxy %s: %w", proxy, err)
		}
		if err := skipReply(in); err != nil {
			if ctx.Err() != nil {
				return fmt.Errorf("proxy %s does not answer a GET of key %.40q within %s", proxy, key, probeTimeout)
			}
			return fmt.Errorf("read the answer of proxy %s: %w", proxy, err)
		}
	}
	return nil
}

// skipReply reads the reply to a GET: a line, and the value after it if there is one.
func skipReply(in *bufio.Reader) error {
	line, err := in.ReadSlice('\n') // fails if the line is longer than the buffer
	if err != nil || line[0] != '$' {
		return err
	}
	size, err := strconv.ParseInt(string(line[1:max(len(line)-2, 1)]), 10, 64)
	if err != nil || size < 0 {
		return err
	}
	_, err = io.CopyN(io.Discard, in, size+2)
	return err
}
