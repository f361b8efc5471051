// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// sendMany sends a command with many short arguments.
func (c testClient) sendMany(command string, arguments int) {
	c.send(fmt.Sprintf("*%d\r\n$%d\r\n%s", arguments+1, len(command), command) +
		strings.Repeat("\r\n$1\r\na", arguments))
}

func TestManyArgumentsAreCopiedRarely(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, front, _ := startGateway(t, addr, nil)
	c := dialGateway(t, front)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c.sendMany("sadd", 20_000)
	require.Equal(t, "$1 a", c.readLine()+" "+c.readLine())
	runtime.ReadMemStats(&after)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(50<<20), "bytes allocated for a request of 140 kB")

	c.send("ping")
	require.Equal(t, "+PONG", c.readLine())
	assert.Zero(t, g.memory.Load(), "a busy client returns its memory")
}

func TestTranslationsAndLocalRepliesNeedMemory(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	_, front, _ := startGateway(t, addr, func(c *Config) { c.MaxMemory = 150 << 10 })
	c := dialGateway(t, front)
	large := strings.Repeat("a", 60<<10)
	c.sendMany("exists", 500)
	c.send("exists "+large, "echo "+large)
	for range 3 {
		assert.Equal(t, "-ERR "+errMemory.Error(), c.readLine())
	}
	c.send("client setname " + large)
	assert.Equal(t, "-"+clientNameError, c.readLine())
}

func TestManyKeysTakeFewConnections(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, front, stop := startGateway(t, addr, func(c *Config) { c.MaxPipeline = 4 })
	c := dialGateway(t, front)
	c.sendMany("mget", 100)
	assert.Equal(t, "*100", c.readLine())
	stop()
	assert.Equal(t, 4, g.pool.open)
}

func TestTricklingClientsAreDisconnected(t *testing.T) {
	users, err := NewUsers([]byte(someUsers))
	require.NoError(t, err)
	_, front, _ := startGateway(t, "", func(c *Config) { c.Users, c.SlowTimeout = users, 200*time.Millisecond })
	for greeting, drop := range map[string]string{"ping": "ping\r\n", "auth writer first": "a"} {
		c := dialGateway(t, front)
		c.send(greeting)
		assert.Eventually(t, func() bool {
			_, err := io.WriteString(c, drop)
			return err != nil
		}, testTimeout/3, 20*time.Millisecond, "a client that keeps sending %q", drop)
	}
}

func TestFullGatewayAnswersProbes(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, _, stop := startGateway(t, addr, func(c *Config) { c.MaxClients = 0 })
	c := dialGateway(t, serveOn(t, &stop, g.ServeProbes))
	c.send("get a")
	assert.Equal(t, "+OK", c.readLine())
}
