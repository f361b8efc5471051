// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package link

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
)

// frameOf returns a frame like those of proxies and stores.
func frameOf(id string, kind uint64, body string) []byte {
	m := protowire.AppendString(protowire.AppendTag(nil, fieldID, protowire.BytesType), id)
	m = protowire.AppendVarint(protowire.AppendTag(m, fieldType, protowire.VarintType), kind)
	m = protowire.AppendString(protowire.AppendTag(m, 7, protowire.BytesType), body)
	return append(binary.BigEndian.AppendUint32([]byte{frameBegin}, uint32(len(m))), m...)
}

const done = 103 // any type but a refusal

// store is a program that answers the requests for which it is the leader, and refuses the others.
type store struct {
	leads, silent, repeats atomic.Bool
	asked                  atomic.Int32
}

// startStore runs a store in a pod.
func startStore(p *pod, address string) *store {
	s := &store{}
	program, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(p.pods.t, err)
	p.pods.t.Cleanup(func() { program.Close() })
	go accept(program, func(conn net.Conn) {
		defer conn.Close()
		for in := bufio.NewReader(conn); ; {
			frame, err := readFrame(in, nil)
			if err != nil {
				return
			}
			s.asked.Add(1)
			id, _ := parseHead(frame)
			switch {
			case s.silent.Load():
			case s.repeats.Load():
				_, _ = conn.Write(slices.Repeat(frameOf(id, done, p.Pod), 2))
			case s.leads.Load():
				_, _ = conn.Write(frameOf(id, done, p.Pod))
			default:
				_, _ = conn.Write(frameOf(id, refusal, ""))
			}
		}
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.serves[address] = program.Addr().String()
	return s
}

// cluster has one proxy and two stores.
type cluster struct {
	t         *testing.T
	proxy     *pod
	pods      [2]*pod
	stores    [2]*store
	addresses [2]string
}

func newCluster(t *testing.T) *cluster {
	ps := newPods(t)
	port := freePort(t)
	c := &cluster{t: t, proxy: ps.start("proxy", "127.0.9.1", func(c *Config) {
		c.StorePort = port
		c.Uses = func(string) bool { return false }
	})}
	for i, ip := range []string{"127.0.9.2", "127.0.9.3"} {
		c.addresses[i] = (&net.TCPAddr{IP: net.IPv4(127, 1, 0, byte(i)), Port: port}).String()
		c.pods[i] = ps.start([]string{"store-0", "store-1"}[i], ip, func(c *Config) {
			c.Uses = func(string) bool { return false }
		})
		c.stores[i] = startStore(c.pods[i], c.addresses[i])
	}
	eventually(t, func() bool { return len(c.proxy.servedAddresses(port)) == 2 }, "both stores are known")
	return c
}

// connect returns a connection of the proxy to a store's address.
func (c *cluster) connect(store int) net.Conn {
	conn, err := net.Dial("tcp", c.addresses[store])
	require.NoError(c.t, err)
	c.t.Cleanup(func() { conn.Close() })
	require.NoError(c.t, conn.SetDeadline(time.Now().Add(20*time.Second)))
	return conn
}

func (c *cluster) send(conn net.Conn, ids ...string) {
	for _, id := range ids {
		_, err := conn.Write(frameOf(id, done, strings.Repeat("x", 1<<17)))
		require.NoError(c.t, err)
	}
}

// answer reads one reply. It returns the request ID, and the name of the store or the error.
func (c *cluster) answer(in *bufio.Reader) (id, text string) {
	c.t.Helper()
	frame, err := readFrame(in, nil)
	require.NoError(c.t, err)
	id, kind := parseHead(frame)
	require.NotEqual(c.t, uint64(refusal), kind, "a refusal never reaches the proxy")
	m := frame[frameHead:]
	for len(m) > 0 {
		number, wire, n := protowire.ConsumeTag(m)
		require.Positive(c.t, n)
		if number == fieldError || number == 7 {
			text, _ = protowire.ConsumeString(m[n:])
		}
		m = m[n+protowire.ConsumeFieldValue(number, wire, m[n:]):]
	}
	return id, text
}

func TestSurplusReplyHoldsNoReplyBack(t *testing.T) {
	c := newCluster(t)
	c.stores[0].repeats.Store(true)
	conn := c.connect(0)
	c.send(conn, "a")
	id, _ := c.answer(bufio.NewReader(conn))
	assert.Equal(t, "a", id)
}

// TestOtherPodsCannotReachStores connects to a proxy's pod from outside of its loopback.
func TestOtherPodsCannotReachStores(t *testing.T) {
	addresses, err := net.InterfaceAddrs()
	require.NoError(t, err)
	i := slices.IndexFunc(addresses, func(a net.Addr) bool {
		ip := a.(*net.IPNet).IP
		return ip.To4() != nil && !ip.IsLoopback()
	})
	if i < 0 {
		t.Skip("this machine has no IPv4 address besides the loopback")
	}
	c := newCluster(t)
	_, port, err := net.SplitHostPort(c.addresses[0])
	require.NoError(t, err)
	conn, err := net.Dial("tcp", net.JoinHostPort(addresses[i].(*net.IPNet).IP.String(), port))
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(20*time.Second)))
	_, err = conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
}

func TestRequestsReachLeader(t *testing.T) {
	c := newCluster(t)
	c.stores[1].leads.Store(true)
	conn := c.connect(0)
	in := bufio.NewReader(conn)
	c.send(conn, "a", "b", "c")
	answered := map[string]string{}
	for range 3 {
		id, by := c.answer(in)
		answered[id] = by
	}
	assert.Equal(t, map[string]string{"a": "store-1", "b": "store-1", "c": "store-1"}, answered)
}

func TestRequestWaitsForElection(t *testing.T) {
	c := newCluster(t)
	conn := c.connect(0)
	c.send(conn, "a")
	eventually(t, func() bool { return c.stores[0].asked.Load() > 1 && c.stores[1].asked.Load() > 1 },
		"both stores are asked again")
	c.stores[0].leads.Store(true)
	id, by := c.answer(bufio.NewReader(conn))
	assert.Equal(t, []string{"a", "store-0"}, []string{id, by})
}

// A lost store may have carried out the requests that it had received, so the router answers them with an error. Later
// requests go to the remaining store.
func TestRouterAnswersForLostStore(t *testing.T) {
	c := newCluster(t)
	c.stores[0].leads.Store(true)
	conn := c.connect(0)
	in := bufio.NewReader(conn)
	c.send(conn, "a")
	_, by := c.answer(in)
	require.Equal(t, "store-0", by)

	c.stores[0].silent.Store(true)
	c.send(conn, "b")
	eventually(t, func() bool { return c.stores[0].asked.Load() == 2 }, "the store has taken the request")
	c.pods[0].stop()
	id, text := c.answer(in)
	assert.Equal(t, []string{"b", errorLost}, []string{id, text})

	c.stores[1].leads.Store(true)
	c.send(conn, "c")
	id, by = c.answer(in)
	assert.Equal(t, []string{"c", "store-1"}, []string{id, by}, "on the same connection")
}

func TestProxyDisconnects(t *testing.T) {
	c := newCluster(t)
	conn := c.connect(0)
	c.send(conn, "a")
	eventually(t, func() bool { return c.stores[0].asked.Load() > 0 }, "the store is asked")
	reset(conn.(*net.TCPConn))
	eventually(t, func() bool {
		before := c.stores[0].asked.Load() + c.stores[1].asked.Load()
		time.Sleep(2 * maxPause)
		return c.stores[0].asked.Load()+c.stores[1].asked.Load() == before
	}, "nobody is asked any more for a proxy that is gone")
}

func TestInvalidFrames(t *testing.T) {
	for name, bytes := range map[string]string{
		"another protocol":        "*1\r\n$4\r\nPING\r\n",
		"a length over the limit": "\x01\xff\xff\xff\xff\x00",
	} {
		_, err := readFrame(bufio.NewReader(strings.NewReader(bytes)), nil)
		assert.ErrorIs(t, err, errFrame, name)
	}
	_, err := readFrame(bufio.NewReader(strings.NewReader("\x01\x00\x00\x00\x09x")), nil)
	assert.ErrorIs(t, err, io.ErrUnexpectedEOF, "a frame that is cut off")
	for name, message := range map[string]string{
		"no id": "\x10\x01", "an id that is cut off": "\x0a\x09x", "nothing": "",
	} {
		id, _ := parseHead([]byte("\x01\x00\x00\x00\x00" + message))
		assert.Empty(t, id, name)
	}
}
