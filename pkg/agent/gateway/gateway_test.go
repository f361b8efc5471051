// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testTimeout is a limit that no passing test reaches.
const testTimeout = 30 * time.Second

// startGateway returns a gateway and its address. The gateway stops at the end of the test.
func startGateway(t *testing.T, upstream string, change func(*Config)) (g *Gateway, addr string, stop func()) {
	t.Helper()
	c := DefaultConfig()
	c.Upstream, c.DrainTimeout, c.Timeout, c.Log = upstream, 0, testTimeout, slog.New(slog.DiscardHandler)
	if change != nil {
		change(&c)
	}
	g = New(c, prometheus.NewRegistry())
	return g, serveGateway(t, g, nil, &stop), stop
}

func serveGateway(t *testing.T, g *Gateway, secure *tls.Config, stop *func()) string {
	return serveOn(t, stop, func(ctx context.Context, l net.Listener) error { return g.Serve(ctx, l, secure) })
}

func serveOn(t *testing.T, stop *func(), serve func(context.Context, net.Listener) error) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- serve(ctx, l) }()
	*stop = sync.OnceFunc(func() {
		cancel()
		assert.NoError(t, <-ended)
	})
	t.Cleanup(*stop)
	return l.Addr().String()
}

// startUpstream passes each connection and its number to serve, until the test ends.
func startUpstream(
	t *testing.T, addr string, serve func(n int, conn net.Conn, in *bufio.Reader),
) (string, net.Listener) {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for n := 1; ; n++ {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				serve(n, conn, bufio.NewReader(conn))
			}()
		}
	}()
	return l.Addr().String(), l
}

// readRequest reads a request. It returns nil at the end of the connection.
func readRequest(in *bufio.Reader) []string {
	line, err := in.ReadString('\n')
	if err != nil {
		return nil
	}
	n, _ := strconv.Atoi(strings.TrimSpace(line[1:]))
	args := make([]string, n)
	for i := range args {
		size, _ := in.ReadString('\n')
		n, _ := strconv.Atoi(strings.TrimSpace(size[1:]))
		text := make([]byte, n+2)
		_, _ = io.ReadFull(in, text)
		args[i] = string(text[:n])
	}
	return args
}

// echoKey answers each request with its key.
func echoKey(_ int, conn net.Conn, in *bufio.Reader) {
	for args := readRequest(in); args != nil; args = readRequest(in) {
		fmt.Fprintf(conn, "$%d\r\n%s\r\n", len(args[1]), args[1])
	}
}

type testClient struct {
	t *testing.T
	net.Conn
	in *bufio.Reader
}

func dialGateway(t *testing.T, addr string) testClient {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(testTimeout))
	return testClient{t, conn, bufio.NewReader(conn)}
}

// send sends lines.
func (c testClient) send(lines ...string) {
	_, err := io.WriteString(c, strings.Join(lines, "\r\n")+"\r\n")
	require.NoError(c.t, err)
}

// readLine returns the next line, or "" at the end of the connection.
func (c testClient) readLine() string {
	line, _ := c.in.ReadString('\n')
	return strings.TrimSuffix(line, "\r\n")
}

// A proxy that restarts closes its connections. Requests that it had not received go to its successor.
func TestUpstreamRestartGoesUnnoticed(t *testing.T) {
	closed := make(chan struct{})
	answerOne := func(n int, conn net.Conn, in *bufio.Reader) {
		readRequest(in)
		_, _ = io.WriteString(conn, "+OK\r\n")
		if n == 1 {
			_ = conn.Close()
			close(closed)
			return
		}
		echoKey(n, conn, in)
	}
	addr, listener := startUpstream(t, "127.0.0.1:0", answerOne)
	g, front, _ := startGateway(t, addr, nil)
	c := dialGateway(t, front)
	c.send("set a 1")
	assert.Equal(t, "+OK", c.readLine())
	<-closed
	c.send("set a 2")
	assert.Equal(t, "+OK", c.readLine(), "a write on a connection that was closed before")
	assert.EqualValues(t, 1, testutil.ToFloat64(g.metrics.repeatedRequests))

	require.NoError(t, listener.Close())
	g.pool.closeIdle(time.Now())
	c.send("set a 3")
	startUpstream(t, addr, func(n int, conn net.Conn, in *bufio.Reader) { answerOne(n+1, conn, in) })
	assert.Equal(t, "+OK", c.readLine(), "nobody listened for a while")
}

// If the proxy had received a write but did not answer, the outcome is unknown.
func TestWriteWithUnknownOutcome(t *testing.T) {
	var writes, reads atomic.Int32
	addr, _ := startUpstream(t, "127.0.0.1:0", func(_ int, conn net.Conn, in *bufio.Reader) {
		switch args := readRequest(in); {
		case args == nil:
		case args[0] == "set":
			writes.Add(1)
		case reads.Add(1) > 1:
			_, _ = io.WriteString(conn, "$1\r\nx\r\n")
		}
	})
	g, front, _ := startGateway(t, addr, nil)
	c := dialGateway(t, front)
	c.send("*3", "$3", "set", "$1", "a", "$1", "1")
	assert.Equal(t,
		"-ERR the connection to Elasticell was lost before it answered; the write may have been carried out",
		c.readLine())
	assert.EqualValues(t, 1, writes.Load(), "the write is not repeated")
	c.send("get a")
	assert.Equal(t, "$1", c.readLine())
	assert.Equal(t, "x", c.readLine(), "a read is repeated")
	assert.EqualValues(t, 1, testutil.ToFloat64(g.metrics.unknownWrites))
	assert.EqualValues(t, 1, testutil.ToFloat64(g.metrics.repeatedRequests))
}

func TestUpstreamTimeout(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", func(n int, conn net.Conn, in *bufio.Reader) {
		for args := readRequest(in); args != nil; args = readRequest(in) {
			if args[1] != "hangs" {
				fmt.Fprintf(conn, "$%d\r\n%s\r\n", len(args[1]), args[1])
			}
		}
	})
	g, front, _ := startGateway(t, addr, func(c *Config) { c.Timeout = 100 * time.Millisecond })
	c := dialGateway(t, front)
	c.send("get a", "set hangs 1", "get hangs", "get b")
	for _, want := range []string{
		"$1", "a",
		"-ERR no answer from Elasticell within 100ms; the write may have been carried out, or may yet be",
		"-ERR no answer from Elasticell within 100ms",
		"$1", "b",
	} {
		assert.Equal(t, want, c.readLine())
	}
	assert.EqualValues(t, 2, testutil.ToFloat64(g.metrics.timeouts))

	none, listener := startUpstream(t, "127.0.0.1:0", echoKey)
	require.NoError(t, listener.Close())
	_, front, _ = startGateway(t, none, func(c *Config) { c.Timeout = 100 * time.Millisecond })
	c = dialGateway(t, front)
	c.send("set a 1")
	assert.Contains(t, c.readLine(), "-ERR Elasticell was not reached within 100ms; nothing was done: ")
}

// An extra answer must not be mistaken for the answer to the next request.
func TestExtraAnswersAreDropped(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", func(_ int, conn net.Conn, in *bufio.Reader) {
		for args := readRequest(in); args != nil; args = readRequest(in) {
			fmt.Fprintf(conn, "+%s\r\n+more\r\n", args[1])
		}
	})
	_, front, _ := startGateway(t, addr, nil)
	c := dialGateway(t, front)
	for _, key := range []string{"a", "b", "c"} {
		c.send("get " + key)
		assert.Equal(t, "+"+key, c.readLine())
	}
}

// Pipelines need many connections at once. Clients hold none while they wait for one, so they cannot
// deadlock.
func TestClientsShareFewConnections(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, front, _ := startGateway(t, addr, func(c *Config) { c.MaxUpstreamConnections = 3 })
	var clients sync.WaitGroup
	for i := range 20 {
		c := dialGateway(t, front)
		clients.Go(func() {
			for range 10 {
				var keys []string
				for j := range 16 {
					keys = append(keys, fmt.Sprintf("%d-%d", i, j))
				}
				c.send("get " + strings.Join(keys, "\r\nget "))
				for _, key := range keys {
					c.readLine()
					assert.Equal(t, key, c.readLine())
				}
			}
		})
	}
	clients.Wait()
	g.pool.mu.Lock()
	defer g.pool.mu.Unlock()
	assert.LessOrEqual(t, g.pool.open, 3)
	assert.Len(t, g.pool.free, g.pool.open, "all are given back")
}

// Requests that share a key run one after another, others in parallel.
func TestRequestsWithSharedKeysWait(t *testing.T) {
	arrived, answer := make(chan string, 9), make(chan struct{})
	addr, _ := startUpstream(t, "127.0.0.1:0", func(_ int, conn net.Conn, in *bufio.Reader) {
		for args := readRequest(in); args != nil; args = readRequest(in) {
			arrived <- strings.Join(args, " ")
			<-answer
			_, _ = io.WriteString(conn, "+OK\r\n")
		}
	})
	_, front, _ := startGateway(t, addr, nil)
	dialGateway(t, front).send("set a 1", "set b 1", "set a 2", "mset c 1 b 2", "set c 2")
	for _, together := range [][]string{{"set a 1", "set b 1"}, {"set a 2", "set c 1", "set b 2"}, {"set c 2"}} {
		var got []string
		for range together {
			got = append(got, <-arrived)
		}
		assert.ElementsMatch(t, together, got)
		assert.Empty(t, arrived)
		for range together {
			answer <- struct{}{}
		}
	}
}

// The gateway remembers the keys of one pipeline at a time, whatever the pipeline begins with.
func TestKeysOfPipelinesAreForgotten(t *testing.T) {
	upstream, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, addr, stop := startGateway(t, upstream, nil)
	c := dialGateway(t, addr)
	for i := range 10 {
		c.send("PING", fmt.Sprintf("GET a%d", i), fmt.Sprintf("GET b%d", i))
		for range 5 {
			c.readLine()
		}
	}
	g.mu.Lock()
	s := g.sessions[1]
	g.mu.Unlock()
	_ = c.Close()
	stop()
	assert.Empty(t, s.waves)
}

func TestStopFinishesRequests(t *testing.T) {
	arrived, answer := make(chan struct{}), make(chan struct{})
	addr, _ := startUpstream(t, "127.0.0.1:0", func(_ int, conn net.Conn, in *bufio.Reader) {
		for readRequest(in) != nil {
			arrived <- struct{}{}
			<-answer
			_, _ = io.WriteString(conn, "+OK\r\n")
		}
	})
	g, front, stop := startGateway(t, addr, func(c *Config) { c.DrainTimeout = testTimeout })
	busy, later := dialGateway(t, front), dialGateway(t, front)
	later.send("ping")
	assert.Equal(t, "+PONG", later.readLine())
	busy.send("set a 1")
	<-arrived
	stopped := make(chan struct{})
	go func() {
		stop()
		close(stopped)
	}()
	require.Eventually(t, g.stopping.Load, testTimeout, time.Millisecond)
	answer <- struct{}{}
	assert.Equal(t, "+OK", busy.readLine(), "what is under way is finished")
	assert.Empty(t, busy.readLine(), "and then the connection ends")
	later.send("ping")
	assert.Equal(t, "+PONG", later.readLine())
	later.send("get a")
	<-arrived
	answer <- struct{}{}
	assert.Equal(t, "+OK", later.readLine(), "who was idle gets one more answer")
	assert.Empty(t, later.readLine())
	<-stopped
}

func TestStopDisconnectsIdleClients(t *testing.T) {
	_, front, stop := startGateway(t, "127.0.0.1:1", nil)
	c := dialGateway(t, front)
	c.send("ping")
	assert.Equal(t, "+PONG", c.readLine())
	stop()
	assert.Empty(t, c.readLine())
}

func TestClientLimits(t *testing.T) {
	addr, _ := startUpstream(t, "127.0.0.1:0", echoKey)
	g, front, _ := startGateway(t, addr, func(c *Config) {
		c.MaxClients, c.MaxRequest, c.MaxMemory = 3, 1<<20, 500<<10
		c.IdleTimeout, c.SlowTimeout = 1500*time.Millisecond, 1500*time.Millisecond
	})
	slow, idle, big := dialGateway(t, front), dialGateway(t, front), dialGateway(t, front)
	idle.send("ping")
	assert.Equal(t, "+PONG", idle.readLine())
	slow.send("*2", "$3", "get", "$1")
	big.send("ping")
	assert.Equal(t, "+PONG", big.readLine())
	assert.Equal(t, "-ERR max number of clients reached", dialGateway(t, front).readLine())

	big.send("get " + strings.Repeat("a", 60<<10))
	assert.Equal(t, "$61440", big.readLine())
	assert.Len(t, big.readLine(), 60<<10)
	go func() {
		_, _ = io.WriteString(big, "*2\r\n$3\r\nget\r\n$700000\r\n"+strings.Repeat("a", 700000)+"\r\n")
	}()
	assert.Empty(t, big.readLine(), "the request would take more memory than there is")
	assert.Empty(t, slow.readLine(), "the client did not finish its request")
	assert.Empty(t, idle.readLine())
	require.Eventually(t, func() bool { return g.memory.Load() == 0 }, testTimeout, time.Millisecond,
		"all memory is given back")
}
