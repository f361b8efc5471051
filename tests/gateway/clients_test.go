// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/rueidis"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
)

func TestGoRedis(t *testing.T) {
	ctx := t.Context()
	users, err := gateway.NewUsers([]byte("user default on >right"))
	require.NoError(t, err)
	upstream := startFakeElasticell(t, startRedis(t))
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream, c.Users = upstream, users })

	wrong := redis.NewClient(&redis.Options{Addr: addr, Password: "wrong"})
	defer wrong.Close()
	assert.ErrorContains(t, wrong.Ping(ctx).Err(), "WRONGPASS")

	c := redis.NewClient(&redis.Options{Addr: addr, Password: "right"})
	defer c.Close()
	require.NoError(t, c.Set(ctx, "a", "1", 0).Err())
	assert.Equal(t, "1", c.Get(ctx, "a").Val())
	assert.ErrorIs(t, c.Get(ctx, "none").Err(), redis.Nil)
	require.NoError(t, c.HSet(ctx, "h", "f", "v", "g", "w").Err())
	assert.Equal(t, map[string]string{"f": "v", "g": "w"}, c.HGetAll(ctx, "h").Val())
	require.NoError(t, c.ZAdd(ctx, "z", redis.Z{Score: 1.5, Member: "m"}, redis.Z{Score: -1, Member: "n"}).Err())
	assert.Equal(t, []redis.Z{{Score: -1, Member: "n"}, {Score: 1.5, Member: "m"}},
		c.ZRangeWithScores(ctx, "z", 0, -1).Val())
	assert.ErrorContains(t, c.Set(ctx, "a", "1", time.Minute).Err(), "keys do not expire")
	assert.ErrorContains(t, c.Del(ctx, "a").Err(), "unknown command 'del'")

	replies, err := c.Pipelined(ctx, func(p redis.Pipeliner) error {
		for i := range 100 {
			p.Set(ctx, "p"+strconv.Itoa(i), i, 0)
			p.Get(ctx, "p"+strconv.Itoa(i))
		}
		return nil
	})
	require.NoError(t, err)
	for i := range 100 {
		assert.Equal(t, strconv.Itoa(i), replies[2*i+1].(*redis.StringCmd).Val())
	}
	require.NoError(t, c.Do(ctx, "quit").Err())
	assert.Equal(t, "1", c.Get(ctx, "a").Val(), "after the server closed the connection")
}

func TestRedisCLI(t *testing.T) {
	program, err := exec.LookPath("redis-cli")
	require.NoError(t, err, "run hack/install-needs.sh, or install the package redis-tools")
	users, err := gateway.NewUsers([]byte("user default on >right"))
	require.NoError(t, err)
	upstream := startFakeElasticell(t, startRedis(t))
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream, c.Users = upstream, users })
	_, port, _ := net.SplitHostPort(addr)
	run := func(password, input string, args ...string) string {
		command := exec.CommandContext(t.Context(), program, append([]string{"-p", port}, args...)...)
		command.Env, command.Stdin = append(os.Environ(), "REDISCLI_AUTH="+password), strings.NewReader(input)
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	for _, protocol := range []string{"2", "3"} {
		session := "set a " + protocol + "\nget a\nconnect 127.0.0.1 " + port + "\nget a\n"
		assert.Equal(t, []string{"OK", protocol, protocol}, strings.Fields(run("right", session, "-"+protocol)))
	}
	assert.Contains(t, run("right", strings.Repeat(encode("incr", "n"), 100), "--pipe"), "errors: 0, replies: 100")
	assert.Equal(t, "100\n", run("right", "", "get", "n"))
	assert.Contains(t, run("wrong", "", "get", "n"), "WRONGPASS")
}

func TestRueidis(t *testing.T) {
	users, err := gateway.NewUsers([]byte("user default on >right"))
	require.NoError(t, err)
	upstream := startFakeElasticell(t, startRedis(t))
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream, c.Users = upstream, users })
	_, err = rueidis.NewClient(rueidis.ClientOption{InitAddress: []string{addr}, Password: "wrong"})
	assert.ErrorContains(t, err, "WRONGPASS")

	c, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: []string{addr}, Password: "right"})
	require.NoError(t, err)
	defer c.Close()
	var requests sync.WaitGroup
	for i := range 100 { // rueidis combines them into a few pipelines
		requests.Go(func() {
			key := strconv.Itoa(i)
			assert.NoError(t, c.Do(t.Context(), c.B().Set().Key(key).Value(key).Build()).Error())
			value, err := c.Do(t.Context(), c.B().Get().Key(key).Build()).ToString()
			assert.NoError(t, err)
			assert.Equal(t, key, value)
		})
	}
	requests.Wait()
	require.NoError(t, c.Do(t.Context(), c.B().Quit().Build()).Error())
	value, err := c.Do(t.Context(), c.B().Get().Key("7").Build()).ToString()
	require.NoError(t, err, "after the server closed the connection")
	assert.Equal(t, "7", value)
}

// The clients for Node.js use one connection for all requests.
func TestNodeClients(t *testing.T) {
	for _, program := range []string{"node", "npm"} {
		_, err := exec.LookPath(program)
		require.NoError(t, err,
			"this test runs clients of Node.js: run hack/install-needs.sh, or install the packages nodejs and npm")
	}
	users, err := gateway.NewUsers([]byte("user default on >right"))
	require.NoError(t, err)
	upstream := startFakeElasticell(t, startRedis(t))
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream, c.Users = upstream, users })
	_, port, _ := net.SplitHostPort(addr)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("node")))
	for _, line := range []string{"npm ci --no-audit --no-fund", "node clients.js " + port} {
		words := strings.Fields(line)
		command := exec.CommandContext(t.Context(), words[0], words[1:]...)
		command.Dir = dir
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s: %s", line, out)
	}
}

// When a gateway is replaced, its clients need a new connection and notice nothing else.
func TestGatewayReplacement(t *testing.T) {
	upstream := startFakeElasticell(t, startRedis(t))
	begin := func() (addr string, end func()) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		ctx, stop := context.WithCancel(t.Context())
		ended := serveGateway(ctx, l, func(c *gateway.Config) { c.Upstream, c.DrainTimeout = upstream, time.Minute })
		return l.Addr().String(), func() {
			stop()
			require.NoError(t, <-ended)
		}
	}
	// New connections go to the latest gateway, as with a Service.
	var service sync.RWMutex
	addr, end := begin()
	c := redis.NewClient(&redis.Options{
		MaxRetries: -1, PoolSize: 4, Dialer: func(context.Context, string, string) (net.Conn, error) {
			service.RLock()
			defer service.RUnlock()
			return net.Dial("tcp", addr)
		},
	})
	var clients sync.WaitGroup
	done := make(chan struct{})
	var requests [8]int
	for i := range requests {
		clients.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				if assert.NoError(t, c.Incr(t.Context(), strconv.Itoa(i)).Err(), "without a second attempt") {
					requests[i]++
				}
			}
		})
	}
	for range 3 {
		next, endNext := begin()
		service.Lock()
		addr = next
		service.Unlock()
		end()
		end = endNext
	}
	close(done)
	clients.Wait()
	for i, n := range requests {
		assert.Equal(t, strconv.Itoa(n), c.Get(t.Context(), strconv.Itoa(i)).Val(), "each was carried out once")
	}
	require.NoError(t, c.Close())
	end()
}

// Each client gets the answers to its own requests, whatever other clients send at the same time.
func TestAnswersBelongToTheirRequests(t *testing.T) {
	upstream := startFakeElasticell(t, startRedis(t))
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream, c.MaxUpstreamConnections = upstream, 40 })
	var clients sync.WaitGroup
	for n := range 8 {
		clients.Go(func() {
			c := newClient(t, addr)
			latest := map[string]int{}
			for round := range 30 {
				text, want := "", []string{}
				for i := range 32 {
					key := fmt.Sprintf("%d-%d", n, rand.IntN(12))
					if rand.IntN(2) == 0 {
						latest[key] = 100*round + i + 1
						text += encode("set", key, strconv.Itoa(latest[key]))
						want = append(want, "+OK\r\n")
						continue
					}
					text += encode("get", key)
					value := strconv.Itoa(latest[key])
					want = append(want, fmt.Sprintf("$%d\r\n%s\r\n", len(value), value))
					if latest[key] == 0 {
						want[len(want)-1] = "$-1\r\n"
					}
				}
				c.send(text)
				for i := range want {
					if !assert.Equal(t, want[i], string(c.reply())) {
						return
					}
				}
			}
		})
	}
	clients.Wait()
}
