// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"context"
	"encoding/gob"
	"errors"
	"io"
	"net"
	"net/rpc"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/kv"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/listen"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// fakePD answers a proxy's requests.
type fakePD struct {
	mu              sync.Mutex
	proxy           string // its address for notifications
	routes          []pdrpc.Route
	paused, failing bool
	fetched         int
}

func (f *fakePD) Info(_ *pdrpc.InfoRequest, resp *pdrpc.InfoResponse) error {
	resp.ClusterID = 1
	return nil
}

func (f *fakePD) Routes(_ *pdrpc.RoutesRequest, resp *pdrpc.RoutesResponse) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failing {
		return errors.New("cluster not bootstrapped")
	}
	f.fetched++
	resp.Routes = f.routes
	return nil
}

func (f *fakePD) Watch(req *pdrpc.WatchRequest, _ *pdrpc.Empty) error {
	f.update(func() { f.proxy = req.Addr })
	return nil
}

func (f *fakePD) WatchHeartbeat(_ *pdrpc.WatchHeartbeatRequest, resp *pdrpc.WatchHeartbeatResponse) error {
	f.update(func() { resp.Paused, f.paused = f.paused, false })
	return nil
}

func (f *fakePD) update(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fakePD) hasFetched(n int) func() bool {
	return func() bool { f.mu.Lock(); defer f.mu.Unlock(); return f.fetched == n }
}

// notify sends the proxy a notification.
func (f *fakePD) notify(t *testing.T, n pdrpc.Notification) {
	t.Helper()
	conn, err := net.Dial("tcp", f.proxy)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, gob.NewEncoder(conn).Encode(n))
}

// startProxy starts a proxy, and returns when the proxy has fetched its routes.
func startProxy(t *testing.T, f *fakePD) (p *Proxy, ended <-chan error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := rpc.NewServer()
	require.NoError(t, server.RegisterName(pdrpc.Service, f))
	go func() { _ = pdrpc.NewServer(server).Serve(l) }()
	t.Cleanup(func() { _ = l.Close() })
	addrs := testcluster.FreeAddrs(t, "127.0.0.1", 2)
	p = New(Config{
		Addr: addrs[0], AddrNotify: addrs[1], PDAddrs: []string{l.Addr().String()}, WorkerCount: 2,
		WatcherHeartbeatSec: 1,
		SupportCMDs:         []string{"get", "mget"},
	})
	done := make(chan error, 1)
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	go func() { done <- p.Run(ctx) }()
	require.Eventually(t, func() bool { f.mu.Lock(); defer f.mu.Unlock(); return f.proxy != "" },
		5*time.Second, 10*time.Millisecond)
	f.notify(t, pdrpc.Notification{All: true})
	require.Eventually(t, f.hasFetched(1), 5*time.Second, 10*time.Millisecond)
	return p, done
}

// A proxy that PD had paused fetches all routes. If that fails, the proxy ends.
func TestFailedRefreshIsFatal(t *testing.T) {
	f := &fakePD{}
	_, ended := startProxy(t, f)
	f.update(func() { f.paused = true })
	require.Eventually(t, f.hasFetched(2), 5*time.Second, 10*time.Millisecond)
	f.update(func() { f.paused, f.failing = true, true })
	select {
	case err := <-ended:
		require.ErrorIs(t, err, errRefresh)
		assert.ErrorContains(t, err, "get cell ranges from pd failed")
	case <-time.After(10 * time.Second):
		t.Fatal("the proxy goes on")
	}
}

// startFakeStore starts a store that gives the answers in order, one for each request.
func startFakeStore(t *testing.T, answers ...wire.Response) (addr string, requests <-chan wire.Request) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan wire.Request, len(answers))
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		for _, answer := range answers {
			r, err := wire.ReadRequest(conn)
			if err != nil {
				return
			}
			got <- r
			answer.ID = r.ID
			_, _ = conn.Write(answer.Frame())
		}
		<-t.Context().Done()
	}()
	return l.Addr().String(), got
}

// A command that its store refuses waits for a notification from PD. An error instead of a reply goes to the
// client.
func TestRefusedCommandsWaitForPD(t *testing.T) {
	cell := meta.Cell{ID: 1, Peers: []meta.Peer{{ID: 11, StoreID: 1}, {ID: 12, StoreID: 2}}}
	old, refused := startFakeStore(t, wire.Response{Refused: true})
	next, answered := startFakeStore(t, wire.Response{Error: "ERR lost"}, wire.Response{Reply: []byte("$1\r\n1\r\n")})
	f := &fakePD{routes: []pdrpc.Route{{Cell: cell, Leader: meta.Store{ID: 1, ClientAddress: old}}}}
	p, _ := startProxy(t, f)
	client := redis.NewClient(&redis.Options{Addr: p.cfg.Addr, Protocol: 2, MaxRetries: -1, DisableIdentity: true})
	defer client.Close()
	reply := make(chan error, 1)
	go func() { reply <- client.Get(t.Context(), "x").Err() }()
	assert.Equal(t, [][]byte{[]byte("get"), []byte("x")}, (<-refused).Args)
	select {
	case err := <-reply:
		t.Fatalf("answered without a word of PD: %v", err)
	case <-time.After(300 * time.Millisecond):
	}
	f.notify(t, pdrpc.Notification{Route: pdrpc.Route{Cell: cell, Leader: meta.Store{ID: 2, ClientAddress: next}}})
	require.EqualError(t, <-reply, " ERR lost")
	assert.Equal(t, "1", client.Get(t.Context(), "x").Val())
	assert.Len(t, answered, 2)
}

// Two commands are in flight to two stores. The client first reads the answer of the store that answers
// first, whichever command it belongs to.
func TestAnswersComeInStoreOrder(t *testing.T) {
	slow, release := startSlowStore(t, "$4\r\nslow\r\n")
	quick, _ := startFakeStore(t, wire.Response{Reply: []byte("$5\r\nquick\r\n")}, wire.Response{
		Reply: kv.ErrorReply("some error"),
	})
	f := &fakePD{routes: []pdrpc.Route{
		{Cell: meta.Cell{ID: 1, End: []byte("m")}, Leader: meta.Store{ID: 1, ClientAddress: slow}},
		{Cell: meta.Cell{ID: 2, Start: []byte("m")}, Leader: meta.Store{ID: 2, ClientAddress: quick}},
	}}
	p, _ := startProxy(t, f)
	conn, err := net.Dial("tcp", p.cfg.Addr)
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write([]byte("*2\r\n$3\r\nGET\r\n$1\r\na\r\n*2\r\n$3\r\nGET\r\n$1\r\nz\r\n"))
	require.NoError(t, err)
	assert.Equal(t, "$5\r\nquick\r\n", readBytes(t, conn, 11))
	release()
	assert.Equal(t, "$4\r\nslow\r\n", readBytes(t, conn, 10))

	// MGET keeps the order of its keys, and hides errors.
	_, err = conn.Write([]byte("*3\r\n$4\r\nMGET\r\n$1\r\nz\r\n$1\r\na\r\n"))
	require.NoError(t, err)
	release()
	assert.Equal(t, "*2\r\n$-1\r\n$4\r\nslow\r\n", readBytes(t, conn, 19))
	_, err = conn.Write([]byte("*2\r\n$4\r\nMGET\r\n$1\r\nz\r\n"))
	require.NoError(t, err)
	assert.Equal(t, "- invalid command\r\n", readBytes(t, conn, 19))
}

func readBytes(t *testing.T, conn net.Conn, size int) string {
	t.Helper()
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(10*time.Second)))
	got := make([]byte, size)
	_, err := io.ReadFull(conn, got)
	require.NoError(t, err)
	return string(got)
}

// startSlowStore starts a store that gives the same answer to each request, one for each call of release.
func startSlowStore(t *testing.T, answer string) (addr string, release func()) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	released := make(chan struct{})
	go listen.Serve(t.Context(), l, func(conn net.Conn) {
		for {
			r, err := wire.ReadRequest(conn)
			if err != nil {
				return
			}
			<-released
			_, _ = conn.Write(wire.Response{ID: r.ID, Reply: []byte(answer)}.Frame())
		}
	})
	return l.Addr().String(), func() { released <- struct{}{} }
}

// With CELL_CRASH_ON_NEW_PD_LEADER, the proxy ends when PD has a new leader, with the message of the real
// proxy.
func TestNewPDLeaderEndsProxy(t *testing.T) {
	t.Setenv("CELL_CRASH_ON_NEW_PD_LEADER", "1")
	f := &fakePD{}
	_, ended := startProxy(t, f)
	f.notify(t, pdrpc.Notification{All: true})
	select {
	case err := <-ended:
		require.EqualError(t, err,
			"route refresh failed: get cell ranges from pd failed: grpc: the client connection is closing")
	case <-time.After(10 * time.Second):
		t.Fatal("the proxy goes on")
	}
}

// While the proxy connects to a store that does not respond, commands for all other stores wait.
func TestSilentStoreBlocksAllCommands(t *testing.T) {
	alive, _ := startFakeStore(t, wire.Response{Reply: []byte("$-1\r\n")})
	f := &fakePD{routes: []pdrpc.Route{
		{
			Cell:   meta.Cell{ID: 1, End: []byte("m")},
			Leader: meta.Store{ID: 1, ClientAddress: testcluster.SilentAddress(t)},
		},
		{Cell: meta.Cell{ID: 2, Start: []byte("m")}, Leader: meta.Store{ID: 2, ClientAddress: alive}},
	}}
	p, _ := startProxy(t, f)
	client := redis.NewClient(&redis.Options{
		Addr: p.cfg.Addr, Protocol: 2, MaxRetries: -1, DisableIdentity: true, ReadTimeout: -1,
	})
	defer client.Close()
	go client.Get(t.Context(), "a")
	testcluster.Await(t, 5*time.Second, "the proxy dials", func() bool {
		free := p.backends.mu.TryLock()
		if free {
			p.backends.mu.Unlock()
		}
		return !free
	})
	begin := time.Now()
	require.ErrorIs(t, client.Get(t.Context(), "z").Err(), redis.Nil)
	assert.Greater(t, time.Since(begin), storeDialTimeout-time.Second)
}

func TestReadConfig(t *testing.T) {
	whole := `{"addr":":6379","addrNotify":"h:9998","watcherHeartbeatSec":5,"pdAddrs":["h:20800"],"maxRetries":100,` +
		`"retryDuration":2000,"workerCount":2,"supportCMDs":["PING","get"]}`
	for _, test := range []struct{ name, content, want string }{
		{"whole", whole, ""}, {"not JSON", "{", "parse -cfg"}, {"no addr", `{}`, "addr must be set"},
		{"workerCount", `{"addr":"a","addrNotify":"b","pdAddrs":["c"],"workerCount":3}`, "must be a power of two"},
		{"no PD", `{"addr":"a","addrNotify":"b","workerCount":2}`, "pdAddrs must be set"},
	} {
		t.Run(test.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "cfg.json")
			require.NoError(t, os.WriteFile(file, []byte(test.content), 0o600))
			cfg, err := ReadConfig(file)
			if test.want != "" {
				require.ErrorContains(t, err, test.want)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, map[string]bool{"PING": true, "get": true}, cfg.supportedCommands())
			assert.Equal(t, 5*time.Second, cfg.heartbeatInterval())
		})
	}
}
