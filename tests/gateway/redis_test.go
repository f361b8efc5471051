// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"context"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
)

// startRedis starts an empty Redis and returns its address.
func startRedis(t testing.TB) string {
	t.Helper()
	program, err := exec.LookPath("redis-server")
	require.NoError(t, err,
		"this test compares with a real Redis: run hack/install-needs.sh, or install the package redis-server")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	addr := l.Addr().String()
	require.NoError(t, l.Close())
	_, port, _ := net.SplitHostPort(addr)
	command := exec.Command(program, "--port", port, "--bind", "127.0.0.1", "--save", "", "--dir", t.TempDir())
	command.Stderr = os.Stderr
	require.NoError(t, command.Start())
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	require.Eventually(t, func() bool {
		conn, err := net.Dial("tcp", addr)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	}, 10*time.Second, 10*time.Millisecond)
	return addr
}

// startGateway starts a gateway and returns its address.
func startGateway(t testing.TB, change func(*gateway.Config)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	ended := serveGateway(t.Context(), l, func(c *gateway.Config) {
		c.DrainTimeout = 0
		change(c)
	})
	t.Cleanup(func() { assert.NoError(t, <-ended) })
	return l.Addr().String()
}

// serveGateway runs a gateway until ctx ends. Then the channel receives its error, or nil.
func serveGateway(ctx context.Context, l net.Listener, change func(*gateway.Config)) <-chan error {
	c := gateway.DefaultConfig()
	c.Log = slog.New(slog.DiscardHandler)
	change(&c)
	ended := make(chan error, 1)
	go func() { ended <- gateway.New(c, prometheus.NewRegistry()).Serve(ctx, l, nil) }()
	return ended
}

// sameAsRedis are requests that the gateway must answer exactly as Redis does, byte for byte. Each line
// starts without any keys. "" is an empty argument.
const sameAsRedis = `
ping | ping hi | ping a b | echo hi | echo | PiNg
get | get a b | get none | set a | nonsense | nonsense a b | del-me with many many arguments
set a 1 | get a | GET a | strlen a | append a 23 | get a | incr a | incrby a 10 | decr a | decrby a 5 | incrby a x | decrby a 1.5
set a x | incr a | getset a y | get a | getset b z | get b | setnx a q | setnx c q | get c | strlen none
set a 1 nx | set a 2 nx | get a | set a 3 get | set b 3 get | get a | set a 4 keepttl | set a 4 nonsense | get a
set a 9223372036854775806 | incr a | incr a | decrby a 9223372036854775807
mset a 1 b 2 a 3 | mget a | mget a b | mget none | mget a none b a | mset a | mset a 1 b | mget
set a 1 | hset h f v | rpush l x | sadd s x | zadd z 1 x | exists a h l s z none a | type a | type h | type l | type s | type z | type none | exists
hset h a 1 | hset h a 2 | hset h a 3 b 4 c 5 c 6 | hget h a | hget h none | hget none a | hlen h | hexists h a | hexists h x | hset h a | hset h a 1 b
hset h a 1 e "" | hget h e | hmget h a e x | hmget none a | hstrlen h a | hstrlen h e | hvals h | hkeys h | hgetall h | hgetall none | hkeys none | hvals none
hmset h a 1 b 2 | hmset h a | hmset h a 1 b | hgetall h | hsetnx h a 2 | hsetnx h c 2 | hdel h a x | hdel h b c | hgetall h | hincrby h n 5 | hincrby h n -7 | hincrby h n x
hset h f x | hincrby h f 1
rpush l a b c | lpush l x y | lrange l 0 -1 | lrange l 1 2 | lrange l 5 9 | lrange none 0 -1 | lrange l a b | llen l | llen none | lindex l 0 | lindex l -1 | lindex l 99
rpush l a b c | linsert l before b x | linsert l AFTER b y | linsert l after none y | linsert l nowhere b y | linsert none before a b | lrange l 0 -1
rpush l a b c d | lpop l | rpop l | lpop none | rpop none | lpop l 0 | lpop l 5 | lpop l 1 | lpop l -1 | lpop l x | lpop l 1 2 | lpop none 0
rpush l a b a c a | lrem l 2 a | lrem l 0 none | lrange l 0 -1 | lset l 0 z | lset l 99 z | lset none 0 z | lset l x z | ltrim l 0 1 | lrange l 0 -1 | lpushx l q r | lpushx none q | rpushx l s | lrange l 0 -1
sadd s a b a | sadd s a | smembers s | smembers none | scard s | scard none | sismember s a | sismember s x | smismember s a x b | smismember s | srem s a x | srem none a | smembers s
zadd z 1 a 2.5 b -3 c | zadd z 1 a | zadd z 4 a 5 d | zscore z a | zscore z b | zscore z none | zscore none a | zcard z | zrank z b | zrank z none | zrank none a
zadd z 1 a | zadd z x a | zadd z 1 | zadd z 1 a 2 | zadd z incr 2 a | zadd z incr 2 a 3 b | zincrby z 1.5 a | zincrby z x a | zincrby z 1 new
zadd z 1 a 2 b 3 c 4 d | zrange z 0 -1 | zrange z 0 -1 withscores | zrange z 1 2 WithScores | zrange z -2 -1 | zrange z 5 9 | zrange none 0 -1 | zrange none 0 -1 withscores | zrange z a b | zrange z 0 -1 nonsense
zadd z 1 a 2 b 3 c 4 d | zrevrange z 0 -1 | zrevrange z 0 1 withscores | zrevrange z -2 -1 | zrevrange z -99 0 | zrevrange z 1 99 | zrevrange z 3 1 | zrevrange z 9 12 | zrevrange none 0 -1 | zrevrange z a b
zadd z -1 a 0 b 1 c 2 d | zrangebyscore z -inf +inf | zrangebyscore z -inf inf withscores | zrangebyscore z (0 2 | zrangebyscore z (0 (2 | zrangebyscore z -inf +inf limit 1 2 | zrangebyscore z -inf +inf withscores limit 1 -1
zadd z -1 a 0 b 1 c 2 d | zrangebyscore z x y | zrangebyscore z 0 1 nonsense | zrangebyscore z -inf +inf limit 9 1 | zrangebyscore z -inf +inf limit a 1 | zrevrangebyscore z +inf -inf | zrevrangebyscore z 1 -1 withscores limit 0 2 | zrevrangebyscore z (1 -inf
zadd z -1 a 0 b 1 c | zcount z -inf +inf | zcount z (-1 1 | zcount z a b | zcount none 0 1 | zremrangebyscore z -inf (0 | zrange z 0 -1 | zremrangebyrank z 0 0 | zrange z 0 -1 | zrem z c x | zcard z
zadd z 0 a 0 b 0 c 0 ~ 0 ! | zrangebylex z - + | zrangebylex z [a (c | zrangebylex z (a + limit 0 1 | zrangebylex z a c | zrevrangebylex z + - | zrevrangebylex z [b [a | zlexcount z - + | zlexcount z [a [b | zremrangebylex z [a [b | zrange z 0 -1
select 0 | select 99 | select x | select
auth x | auth default x | auth nobody x | auth a b c
client getname | client setname me | client getname | client setname "" | client getname | client nonsense | client | client setname | client no-evict on | client no-evict maybe
hello 4 | hello x | hello 2 nonsense | hello 2 auth x | hello 2 auth nobody x
command getkeys get a | command getkeys mset a 1 b 2 | command getkeys ping | command getkeys | command info nonsense
config get databases-x | config get | config get nonsense appendonly | config get save
reset | quit
`

// parseRequests parses the requests above.
func parseRequests(text string) (all [][][]string) {
	for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
		var requests [][]string
		for _, request := range strings.Split(line, " | ") {
			args := strings.Fields(request)
			for i := range args {
				args[i] = strings.ReplaceAll(args[i], `""`, "")
			}
			requests = append(requests, args)
		}
		all = append(all, requests)
	}
	return all
}

func TestRepliesMatchRedis(t *testing.T) {
	redis := startRedis(t)
	addr := startGateway(t, func(c *gateway.Config) { c.Upstream = startFakeElasticell(t, redis) })
	for _, protocol := range []string{"2", "3"} {
		t.Run("RESP"+protocol, func(t *testing.T) {
			for _, requests := range parseRequests(sameAsRedis) {
				// The answer to a request must not depend on whether other requests wait behind it.
				want := collectReplies(t, redis, redis, protocol, requests, false)
				for _, pipeline := range []bool{false, true} {
					for i, got := range collectReplies(t, redis, addr, protocol, requests, pipeline) {
						assert.Equal(t, want[i], got, "request %d of %q, pipeline %t", i+1, requests, pipeline)
					}
				}
			}
		})
	}
}

// collectReplies empties the Redis, sends requests to an address, and returns the replies.
func collectReplies(t *testing.T, redis, addr, protocol string, requests [][]string, pipeline bool) []string {
	require.Equal(t, "+OK\r\n", string(newClient(t, redis).do("flushall")))
	c := newClient(t, addr)
	require.NotContains(t, string(c.do("hello", protocol)), "-")
	if pipeline {
		text := ""
		for _, request := range requests {
			text += encode(request...)
		}
		c.send(text)
	}
	var all []string
	for _, request := range requests {
		if !pipeline {
			c.send(encode(request...))
		}
		all = append(all, strings.Join(request, " ")+" -> "+string(c.reply()))
	}
	return all
}
