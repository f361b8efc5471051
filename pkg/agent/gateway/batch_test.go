// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each client of a batch gets its own reply, whatever happens to the read of another client.
func TestBatchedReads(t *testing.T) {
	valueOf := func(key string) string {
		if key == "huge" {
			return strings.Repeat("x", 2*maxBatch*maxBatchedSize)
		}
		return key
	}
	for _, other := range []string{"plain", "huge", "disconnects"} {
		t.Run(other, func(t *testing.T) {
			addr, _ := startUpstream(t, "127.0.0.1:0", func(n int, conn net.Conn, in *bufio.Reader) {
				for args := readRequest(in); args != nil && (n > 1 || args[1] != "disconnects"); args = readRequest(in) {
					value := valueOf(args[1])
					fmt.Fprintf(conn, "$%d\r\n%s\r\n", len(value), value)
				}
			})
			g, front, _ := startGateway(t, addr, func(c *Config) { c.UpstreamIsRedis = true })
			for range concurrentBatches {
				<-g.batcher.buffers // holds the batch back until all reads have joined
			}
			clients := map[string]testClient{}
			for _, key := range []string{"first", other, "last"} {
				clients[key] = dialGateway(t, front)
				clients[key].send("get " + key)
				require.Eventually(t, func() bool {
					g.batcher.mu.Lock()
					defer g.batcher.mu.Unlock()
					return g.batcher.open != nil && len(g.batcher.open.parts) == len(clients)
				}, testTimeout, time.Millisecond, "the read of %s joins the batch", key)
			}
			g.batcher.buffers <- nil
			for key, c := range clients {
				require.Equal(t, fmt.Sprint("$", len(valueOf(key))), c.readLine(), key)
				assert.True(t, c.readLine() == valueOf(key), "the client of %s gets its value", key)
			}
		})
	}
}

// A batch that fails is repeated, so it must never hold a write.
func TestWritesToRedisAreNotRepeated(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", func(n int, conn net.Conn, in *bufio.Reader) {
		if readRequest(in); n > 1 {
			fmt.Fprint(conn, ":2\r\n")
		}
	})
	_, front, _ := startGateway(t, addr, func(c *Config) { c.UpstreamIsRedis = true })
	c := dialGateway(t, front)
	c.send("incr a")
	assert.Contains(t, c.readLine(), "the write may have been carried out")
}
