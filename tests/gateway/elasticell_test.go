// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fakeElasticell behaves like Elasticell's proxy and stores, but keeps its data in a Redis. It answers in any
// order, supports few commands and few of their forms, has its own error texts, and dies of commands that it
// does not know.
type fakeElasticell struct {
	t     *testing.T
	redis string
	idle  sync.Pool
}

// startFakeElasticell starts a fakeElasticell and returns its address.
func startFakeElasticell(t *testing.T, redis string) string {
	e := &fakeElasticell{t: t, redis: redis}
	return listen(t, "127.0.0.1:0", e.serve)
}

// listen accepts connections until the test ends, and calls serve for each.
func listen(t *testing.T, addr string, serve func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				serve(conn)
			}()
		}
	}()
	return l.Addr().String()
}

func (e *fakeElasticell) serve(conn net.Conn) {
	var mu sync.Mutex
	for in := bufio.NewReader(conn); ; {
		args, err := readRequest(in)
		if err != nil {
			return
		}
		go func() {
			time.Sleep(time.Duration(rand.IntN(2000)) * time.Microsecond)
			reply := e.execute(args)
			mu.Lock()
			defer mu.Unlock()
			_, _ = conn.Write(reply)
		}()
	}
}

func readRequest(in *bufio.Reader) ([]string, error) {
	count, err := readCount(in)
	args := make([]string, 0, max(count, 0))
	for range count {
		size, err := readCount(in)
		if err != nil {
			return nil, err
		}
		text := make([]byte, size+2)
		if _, err := io.ReadFull(in, text); err != nil {
			return nil, err
		}
		args = append(args, string(text[:size]))
	}
	return args, err
}

func readCount(in *bufio.Reader) (int, error) {
	line, err := in.ReadString('\n')
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(line[1 : len(line)-2])
}

// storeCommands are the commands of Elasticell's stores, with their number of arguments including the name. A
// negative number is a minimum.
var storeCommands = map[string]int{
	"get": 2, "set": 3, "setnx": 3, "getset": 3, "append": 3, "strlen": 2, "incr": 2, "incrby": 3, "decr": 2,
	"decrby": 3,
	"hset":   4, "hget": 3, "hdel": -3, "hexists": 3, "hkeys": 2, "hvals": 2, "hgetall": 2, "hlen": 2, "hmget": -3,
	"hmset":  -4,
	"hsetnx": 4, "hstrlen": 3, "hincrby": 4,
	"lindex": 3, "linsert": 5, "llen": 2, "lpop": 2, "lpush": -3, "lpushx": 3, "lrange": 4, "lrem": 4, "lset": 4,
	"ltrim": 4,
	"rpop":  2, "rpush": -3, "rpushx": 3, "sadd": -3, "scard": 2, "srem": -3, "smembers": 2, "sismember": 3,
	"zadd": 4, "zcard": 2, "zcount": 4, "zincrby": 4, "zlexcount": 4, "zrange": -4, "zrangebylex": 4,
	"zrangebyscore": -4,
	"zrank":         3, "zrem": -3, "zremrangebylex": 4, "zremrangebyrank": 4, "zremrangebyscore": 4, "zscore": 3,
}

func (e *fakeElasticell) execute(args []string) []byte {
	name := strings.ToLower(args[0])
	arity, known := storeCommands[name]
	switch {
	case !known:
		e.t.Errorf("%q would have ended a store", args)
		return []byte("- command is not support\r\n")
	case arity != len(args) && !(arity < 0 && len(args) >= -arity):
		return []byte("- invalid command\r\n")
	}
	args = slices.Clone(args)
	switch name {
	case "lpush", "rpush":
		args = args[:3]
	case "linsert":
		args[2] = map[string]string{"0": "before", "1": "after"}[args[2]]
	case "zincrby":
		args[2], args[3] = args[3], args[2]
	case "zrange", "zrangebyscore":
		if len(args) > 4 {
			args = append(args[:4], "withscores")
		}
	}
	if strings.Contains(name, "byscore") || name == "zcount" {
		for i := 2; i < 4; i++ {
			if args[i] == "-inf" {
				args[i] = "5e-324"
			}
		}
	}
	reply := e.askRedis(args)
	if text, isError := bytes.CutPrefix(reply, []byte("-ERR ")); isError {
		return append([]byte("- "), text...)
	}
	return bytes.ReplaceAll(reply, []byte("$0\r\n\r\n"), []byte("$-1\r\n"))
}

// askRedis sends a request to the Redis that keeps the data.
func (e *fakeElasticell) askRedis(args []string) []byte {
	c, _ := e.idle.Get().(*client)
	if c == nil {
		c = newClient(e.t, e.redis)
	}
	defer e.idle.Put(c)
	return c.do(args...)
}

// client sends requests and returns the replies, byte for byte.
type client struct {
	t    testing.TB
	conn net.Conn
	in   *bufio.Reader
}

func newClient(t testing.TB, addr string) *client {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Errorf("connect to %s: %v", addr, err)
		return nil
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &client{t, conn, bufio.NewReader(conn)}
}

func encode(args ...string) string {
	text := fmt.Sprintf("*%d\r\n", len(args))
	for _, a := range args {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(a), a)
	}
	return text
}

func (c *client) send(text string) { _, _ = io.WriteString(c.conn, text) }

func (c *client) do(args ...string) []byte {
	c.send(encode(args...))
	return c.reply()
}

// reply reads one reply of RESP2 or RESP3.
func (c *client) reply() []byte {
	_ = c.conn.SetReadDeadline(time.Now().Add(20 * time.Second))
	line, err := c.in.ReadBytes('\n')
	if err != nil {
		return append(line, fmt.Sprintf("<%v>", err)...)
	}
	n, _ := strconv.Atoi(string(line[1 : len(line)-2]))
	switch line[0] {
	case '$', '=':
		if n >= 0 {
			text := make([]byte, n+2)
			_, _ = io.ReadFull(c.in, text)
			line = append(line, text...)
		}
	case '*', '~', '%':
		if line[0] == '%' {
			n *= 2
		}
		for range n {
			line = append(line, c.reply()...)
		}
	}
	return line
}
