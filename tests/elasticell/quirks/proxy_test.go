// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

// sendCommand sends a Redis command and returns the first line of the answer, or the error of waiting for it.
func sendCommand(conn net.Conn, wait time.Duration, words ...string) (string, error) {
	var b strings.Builder
	b.WriteString("*" + strconv.Itoa(len(words)) + "\r\n")
	for _, w := range words {
		b.WriteString("$" + strconv.Itoa(len(w)) + "\r\n" + w + "\r\n")
	}
	if _, err := conn.Write([]byte(b.String())); err != nil {
		return "", err
	}
	if err := conn.SetReadDeadline(time.Now().Add(wait)); err != nil {
		return "", err
	}
	line, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(line), err
}

func isTimeout(err error) bool {
	var netErr net.Error
	return errors.As(err, &netErr) && netErr.Timeout()
}

// A command that no store supports ends the store that receives it. If clients may use such a command, one
// store after another dies.
func TestUnknownCommandEndsStore(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, Stores: 1, Proxies: 1, SupportCMDs: []string{"ping", "del"}, PDFlags: []string{"-limit-replicas=1"},
	})
	c.Up()
	conn, err := dial(c.Proxies[0].Addr)
	require.NoError(t, err)
	defer conn.Close()
	_, err = sendCommand(conn, time.Second, "del", "x")
	assert.True(t, isTimeout(err), "no answer: %v", err)
	requireExit(t, c.Stores[0].Process, 1, "requests and response count not match")
}

// Commands that are not on the list are refused with upstream's text. So are commands that are on the list in
// upper case. An empty list refuses everything.
func TestSupportedCommands(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, Stores: 1, Proxies: 2, SupportCMDs: []string{"ping", "get", "mget", "STRLEN"},
		PDFlags: []string{"-limit-replicas=1"},
	})
	c.Up()
	conn, err := dial(c.Proxies[0].Addr)
	require.NoError(t, err)
	defer conn.Close()
	for _, test := range []struct{ words, want string }{
		{"PING", "+PONG"}, {"get x", "$-1"}, {"info", "- command not support: info"},
		{"HELLO 3", "- command not support: hello"},
		{"strlen x", "- command not support: strlen"}, {"mget x", "- invalid command"},
		{"get", "- command is not support"}, {"get x y", "- invalid command"},
	} {
		got, err := sendCommand(conn, 5*time.Second, strings.Fields(test.words)...)
		require.NoError(t, err)
		assert.Equal(t, test.want, got)
	}
	c.Options.SupportCMDs = []string{}
	c.Proxies[1].Terminate()
	c.StartProxy(c.Proxies[1])
	testcluster.Await(t, 10*time.Second, "the proxy listens", func() bool {
		conn, err = dial(c.Proxies[1].Addr)
		return err == nil
	})
	defer conn.Close()
	got, err := sendCommand(conn, 5*time.Second, "ping")
	require.NoError(t, err)
	assert.Equal(t, "- command not support: ping", got)
}

// Commands on one connection are answered in the order in which their stores answer. A client with several
// commands in flight mistakes one key's value for another's.
func TestAnswersAreSwapped(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, Stores: 2, Proxies: 1, InitCells: 2, PDFlags: []string{"-limit-replicas=1"},
	})
	c.Up()
	slow := c.StoreByAddr(c.Stores[1]).Meta.ID
	testcluster.Await(t, 30*time.Second, "each store has a cell", func() bool {
		return len(cellsLedBy(c, slow)) == 1 && c.IsFull()
	})
	held := meta.Cell{Start: cellsLedBy(c, slow)[0].Meta.Start, End: cellsLedBy(c, slow)[0].Meta.End}
	keys := map[bool]string{} // by whether the store that will freeze holds the key
	for i := range 100 {
		key := strconv.Itoa(i)
		keys[held.Contains(meta.RouteKey(&meta.InitParams{InitCellCount: 2}, []byte(key)))] = key
	}
	for _, key := range keys {
		require.NoError(t, c.Redis(c.Proxies[0]).Set(t.Context(), key, "of "+key, 0).Err())
	}
	conn, err := dial(c.Proxies[0].Addr)
	require.NoError(t, err)
	defer conn.Close()
	c.Stores[1].Freeze(t)
	_, err = fmt.Fprintf(conn, "*2\r\n$3\r\nGET\r\n$2\r\n%s\r\n*2\r\n$3\r\nGET\r\n$2\r\n%s\r\n",
		keys[true], keys[false])
	require.NoError(t, err)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(20*time.Second)))
	in := bufio.NewReader(conn)
	for _, want := range []string{keys[false], keys[true]} {
		_, err = in.ReadString('\n')
		require.NoError(t, err)
		value, err := in.ReadString('\n')
		require.NoError(t, err)
		assert.Equal(t, "of "+want+"\r\n", value)
		c.Stores[1].Thaw()
	}
}

// A command for a store that does not answer waits for the next notification from PD. PD sends none if the
// store returns and leads the same cells. Meanwhile other commands are answered.
func TestCommandWaitsForPDNotification(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}, PDListRepeat: 8,
	})
	c.Up()
	conn, err := dial(c.Proxies[0].Addr)
	require.NoError(t, err)
	defer conn.Close()
	c.Stores[0].Kill()
	testcluster.Await(t, 5*time.Second, "the proxy has noticed", func() bool {
		return contains(c.Proxies[0].Log(), "connection to store broken")
	})
	_, err = sendCommand(conn, time.Second, "PING")
	require.True(t, isTimeout(err), "%v", err)
	c.StartStore(c.Stores[0])
	c.AwaitPong(c.Proxies[0], 20*time.Second)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(2*time.Second)))
	_, err = conn.Read(make([]byte, 1))
	require.True(t, isTimeout(err), "%v", err)

	c.PDs[0].Terminate() // a new PD leader tells every proxy to fetch all
	c.StartPD(c.PDs[0])
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(30*time.Second)))
	line, err := bufio.NewReader(conn).ReadString('\n')
	require.NoError(t, err)
	assert.Equal(t, "+PONG\r\n", line)
}

// A PING without an argument goes to the first cell that the proxy knows. If the proxy knows none, it
// crashes.
func TestPingWithoutACell(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.StartPDs()
	c.StartStore(c.Stores[0])
	testcluster.Await(t, 10*time.Second, "bootstrapped", func() bool { return c.System().AlreadyBootstrapped })
	c.Stores[0].Kill()
	c.PDs[0].Kill() // after its restart PD knows no leader of the cell
	c.StartPD(c.PDs[0])
	c.AwaitLeader()
	c.StartProxy(c.Proxies[0])
	var conn net.Conn
	testcluster.Await(t, 10*time.Second, "the proxy listens", func() (ok bool) {
		var err error
		conn, err = dial(c.Proxies[0].Addr)
		return err == nil
	})
	defer conn.Close()
	_, err := sendCommand(conn, time.Second, "PING", "up")
	require.True(t, isTimeout(err), "%v", err)
	other, err := dial(c.Proxies[0].Addr)
	require.NoError(t, err)
	defer other.Close()
	_, _ = sendCommand(other, time.Second, "PING")
	requireExit(t, c.Proxies[0].Process, 1, "nil pointer dereference")
}

// A request in flight when the connection to the store breaks is never answered.
func TestBrokenConnectionLosesAnswers(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.Up()
	conn, err := dial(c.Proxies[0].Addr)
	require.NoError(t, err)
	defer conn.Close()
	c.Stores[0].Freeze(t)
	_, err = sendCommand(conn, time.Second, "set", "a", "b")
	require.True(t, isTimeout(err))
	c.Stores[0].Kill()
	c.StartStore(c.Stores[0])
	c.AwaitPong(c.Proxies[0], 20*time.Second)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(3*time.Second)))
	_, err = conn.Read(make([]byte, 1))
	assert.True(t, isTimeout(err), "%v", err)
}

// Without PD the proxy serves from the routes it knows. A new PD leader makes it fetch its routes, and if it
// has given PD up, it ends. Stores that have given PD up never return to it. Programs survive if their list
// repeats the PDs often enough.
func TestPDIsGivenUpForGood(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, Stores: 2, Proxies: 2, PDFlags: []string{"-limit-replicas=2"},
		Env: []string{"CELL_PD_DIAL_WAIT_MS=400"},
	})
	c.StartPDs()
	c.StartStore(c.Stores[0])
	testcluster.Await(t, 10*time.Second, "bootstrapped", func() bool { return c.System().AlreadyBootstrapped })
	c.Options.PDListRepeat = 20
	c.StartStore(c.Stores[1]) // this store has 20 attempts
	c.AwaitFull(2 * time.Minute)
	c.StartProxy(c.Proxies[1])
	c.Options.PDListRepeat = 1
	c.StartProxy(c.Proxies[0])
	c.AwaitPong(c.Proxies[0], 20*time.Second)
	c.AwaitPong(c.Proxies[1], 20*time.Second)

	c.PDs[0].Kill()
	time.Sleep(3 * time.Second)
	for _, p := range c.Proxies {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		require.NoError(t, c.Redis(p).Set(ctx, "a", p.Name, 0).Err(), "without PD")
		cancel()
	}
	c.StartPD(c.PDs[0])
	c.AwaitLeader()
	lost, kept := c.StoreByAddr(c.Stores[0]).Meta.ID, c.StoreByAddr(c.Stores[1]).Meta.ID
	beats := func(id uint64) bool {
		for _, s := range c.ListStores() {
			if s.Meta.ID == id {
				return s.Status.LastHeartbeatTS > 0
			}
		}
		return false
	}
	testcluster.Await(t, 15*time.Second, "the patient store reports again", func() bool { return beats(kept) })
	time.Sleep(3 * time.Second)
	assert.False(t, beats(lost), "the other never does")
	assert.True(t, c.Stores[0].IsAlive())
	assert.Contains(t, c.Stores[0].Log(), "the client connection is closing")
	requireExit(t, c.Proxies[0].Process, 1, "get cell ranges from pd failed")
	assert.True(t, c.Proxies[1].IsAlive())
	c.Stores[0].Terminate()
	c.StartStore(c.Stores[0])
	testcluster.Await(t, 15*time.Second, "a restart cures it", func() bool { return beats(lost) })
}

// With CELL_CRASH_ON_NEW_PD_LEADER, a proxy ends when PD has a new leader. After a restart it serves again.
func TestNewPDLeaderEndsProxy(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{
		PDs: 1, Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}, PDListRepeat: 8,
		Env: []string{"CELL_CRASH_ON_NEW_PD_LEADER=1"},
	})
	c.Up()
	c.PDs[0].Terminate()
	c.StartPD(c.PDs[0])
	requireExit(t, c.Proxies[0].Process, 1, "get cell ranges from pd failed: grpc: the client connection is closing")
	c.StartProxy(c.Proxies[0])
	c.AwaitPong(c.Proxies[0], 20*time.Second)
}

// The registration of a proxy is permanent. PD keeps notifying the other proxies even if one refuses
// connections.
func TestRegistrationsStay(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, Proxies: 1, InitCells: 2})
	c.Up()
	client := newEtcdClient(t, c.PDs[0])
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	watchers := func() int {
		n := 0
		got := must(client.Get(ctx, "/pd/cluster/", clientv3.WithPrefix()))
		for _, kv := range got.Kvs {
			if contains(string(kv.Key), "/watchers/") {
				n++
			}
		}
		return n
	}
	require.Equal(t, 1, watchers())
	c.Proxies[0].Terminate()
	c.Proxies[0].Notify = testcluster.FreeAddrs(t, "127.0.0.1", 1)[0]
	c.StartProxy(c.Proxies[0])
	c.AwaitPong(c.Proxies[0], 20*time.Second)
	assert.Equal(t, 2, watchers(), "the old address stays")

	// The JSON gateway of PD's etcd can list and delete registrations.
	old := must(client.Get(ctx, "/pd/cluster/", clientv3.WithPrefix(),
		clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend), clientv3.WithLimit(1))).Kvs[0].Key
	for _, question := range []struct{ path, answer string }{{"range", `"kvs":`}, {"deleterange", `"deleted":"1"`}} {
		assert.Contains(t, string(postToGateway(t, c.PDs[0], "kv/"+question.path, map[string][]byte{"key": old})),
			question.answer)
	}
	assert.Equal(t, 1, watchers())

	for range 3 {
		for _, s := range c.Stores {
			evictLeaders(c, c.StoreByAddr(s).Meta.ID)
			require.NoError(t, c.Redis(c.Proxies[0]).Set(ctx, "a", "b", 0).Err())
		}
	}
}

// SIGTERM ends a proxy and its connections within one or two seconds.
func TestProxyTermination(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1, Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.Up()
	took := c.Proxies[0].Terminate()
	assert.GreaterOrEqual(t, took, time.Second)
	assert.Less(t, took, 3*time.Second)
	code, err := c.Proxies[0].ExitCode(time.Second)
	require.NoError(t, err)
	assert.Zero(t, code)
}
