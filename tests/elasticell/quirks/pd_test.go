// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package quirks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

const (
	panicBody     = "PANIC: runtime error: invalid memory address"
	unknownTS     = -62135596800
	leaderKey     = "/pd/meta/leader"
	systemPath    = "/pd/api/v1/system"
	redirectProbe = "PD-Redirector"
)

func newEtcdClient(t *testing.T, pds ...*testcluster.PD) *clientv3.Client {
	t.Helper()
	var endpoints []string
	for _, pd := range pds {
		endpoints = append(endpoints, "http://"+pd.Client)
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, DialTimeout: 3 * time.Second, Logger: zap.NewNop(),
	})
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func getBody(t *testing.T, url string) (int, string) {
	t.Helper()
	resp, err := http.Get(url)
	require.NoError(t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(b)
}

// The etcd paths answer in the format of the etcd that Elasticell embeds. Current etcd clients work, too.
func TestEtcdPaths(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{})
	c.StartPDs()
	pd := c.PDs[0]
	status, health := getBody(t, "http://"+pd.Client+"/health")
	assert.Equal(t, 200, status)
	assert.JSONEq(t, `{"health":"true"}`, health)
	_, version := getBody(t, "http://"+pd.Client+"/version")
	assert.Contains(t, version, `"etcdserver":"3.`)
	_, members := getBody(t, "http://"+pd.Client+"/v2/members")
	for _, each := range c.PDs {
		assert.Contains(t, members, fmt.Sprintf(`"name":"%s","peerURLs":["http://%s"],"clientURLs":["http://%s"]`,
			each.Name, each.Peer, each.Client))
	}
	_, metrics := getBody(t, "http://"+pd.Client+"/metrics")
	assert.Contains(t, metrics, "etcd_server_has_leader 1")
	_, self := getBody(t, "http://"+pd.Client+"/v2/stats/self")
	assert.Contains(t, self, `"name":"pd0"`)

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	got, err := newEtcdClient(t, pd).Get(ctx, leaderKey)
	require.NoError(t, err)
	require.Len(t, got.Kvs, 1)
	assert.Contains(t, string(got.Kvs[0].Value), c.AwaitLeader().Name)
	assert.Contains(t, string(got.Kvs[0].Value), "http://"+c.AwaitLeader().Client)
	assert.Len(t, clusterID(t, pd), 8)
	for _, each := range c.PDs {
		assert.Equal(t, clusterID(t, pd), clusterID(t, each))
	}
}

// clusterID returns PD's cluster ID. Every member provides it through etcd's JSON gateway.
func clusterID(t *testing.T, pd *testcluster.PD) []byte {
	t.Helper()
	var answer struct {
		Kvs []struct{ Value []byte }
	}
	question := map[string]any{"key": []byte("/pd/meta/cluster_id"), "serializable": true}
	require.NoError(t, json.Unmarshal(postToGateway(t, pd, "kv/range", question), &answer))
	require.Len(t, answer.Kvs, 1)
	return answer.Kvs[0].Value
}

// Only the leader answers the probe, even for a path that it does not know. Followers forward all other
// requests to the leader. An unknown ID causes a panic.
func TestFollowersForward(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Stores: 1})
	c.StartPDs()
	c.StartStore(c.Stores[0])
	testcluster.Await(t, 10*time.Second, "bootstrapped", func() bool { return c.System().AlreadyBootstrapped })
	leader, leading := c.AwaitLeader(), 0
	for _, pd := range c.PDs {
		a, err := pd.CallAPI("GET", systemPath, "", redirectProbe, "probe")
		require.NoError(t, err)
		unknown, err := pd.CallAPI("GET", "/pd/api/v1/leading", "", redirectProbe, "probe")
		require.NoError(t, err)
		if a.Status == http.StatusOK {
			leading++
			assert.Equal(t, 404, unknown.Status)
		} else {
			for _, refused := range []testcluster.Answer{a, unknown} {
				assert.Equal(t, 500, refused.Status)
				assert.Contains(t, refused.Body, "redirect to not leader")
			}
		}
		a, err = pd.CallAPI("GET", systemPath, "")
		require.NoError(t, err)
		assert.Equal(t, http.StatusOK, a.Status)
		for _, path := range []string{"/stores/4711", "/cells/4711"} {
			a, err := pd.CallAPI("GET", "/pd/api/v1"+path, "")
			require.NoError(t, err)
			assert.Equal(t, 500, a.Status, path)
			assert.Contains(t, a.Body, panicBody)
		}
	}
	assert.Equal(t, 1, leading)

	leader.Kill()
	for _, pd := range c.PDs {
		if pd != leader {
			a, err := pd.CallAPI("GET", systemPath, "")
			require.NoError(t, err)
			assert.Equal(t, 500, a.Status)
			assert.Contains(t, a.Body, "redirect failed", "the record still names the dead one")
		}
	}
}

// The leader's record contains the URL it listens on, not the one it advertises. In pods all ports are the
// same. If the leader listens on 0.0.0.0 there, a follower asks itself: see internal/pd.
func TestRecordNamesTheListenURL(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 1})
	pd := c.PDs[0]
	_, port, err := net.SplitHostPort(pd.Client)
	require.NoError(t, err)
	pd.Flags = []string{"-urls-client=http://0.0.0.0:" + port, "-urls-advertise-client=http://" + pd.Client}
	c.StartPDs()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	got, err := newEtcdClient(t, pd).Get(ctx, leaderKey)
	require.NoError(t, err)
	assert.Contains(t, string(got.Kvs[0].Value), "http://0.0.0.0:")
}

// After an election, the figures are unknown until the stores report again.
func TestFiguresUnknownAfterElection(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Stores: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.StartPDs()
	c.StartStore(c.Stores[0])
	known := func() bool {
		var stores []testcluster.StoreInfo
		var cells []testcluster.CellInfo
		return c.GetValue("/pd/api/v1/stores", &stores) == nil && c.GetValue("/pd/api/v1/cells", &cells) == nil &&
			len(cells) == 1 &&
			cells[0].Leader != nil && stores[0].Status.LastHeartbeatTS > 0
	}
	testcluster.Await(t, 20*time.Second, "everything is known", known)
	c.Stores[0].Freeze(t) // keeps it from reporting to the new PD leader
	c.AwaitLeader().Kill()
	begin := time.Now()
	c.AwaitLeader()
	t.Logf("another PD leads after %s", time.Since(begin))
	assert.Greater(t, time.Since(begin), 3*time.Second, "the lease has to run out")
	store := c.ListStores()[0]
	assert.Equal(t, int64(unknownTS), store.Status.LastHeartbeatTS)
	assert.Zero(t, store.Status.Stats.Capacity)
	assert.Nil(t, c.ListCells()[0].Leader)
}

// A PD leader does not resign when it stops. If it restarts at once, it leads again.
func TestLeaderRestart(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{})
	c.StartPDs()
	leader := c.AwaitLeader()
	begin := time.Now()
	took := leader.Terminate()
	assert.GreaterOrEqual(t, took, time.Second)
	assert.Less(t, took, 3*time.Second)
	c.StartPD(leader)
	assert.Equal(t, leader.Name, c.AwaitLeader().Name)
	t.Logf("the same PD leads again %s after SIGTERM", time.Since(begin))
}

// revokeLeaderLease revokes the lease of the PD leader.
func revokeLeaderLease(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	client := newEtcdClient(t, c.PDs...)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	got, err := client.Get(ctx, leaderKey)
	require.NoError(t, err)
	require.Len(t, got.Kvs, 1)
	_, err = client.Revoke(ctx, clientv3.LeaseID(got.Kvs[0].Lease))
	require.NoError(t, err)
}

// A PD that loses its leadership while a proxy is registered never campaigns again. Once this has happened to
// all PDs, there is no leader, although each PD reports to be healthy. Restarting one PD cures this.
func TestLostLeadershipWedgesPD(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{PDs: 2, Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.Up()
	first := c.AwaitLeader()
	revokeLeaderLease(t, c)
	testcluster.Await(t, 5*time.Second, "the other leads", func() bool {
		l := c.FindLeader()
		return l != nil && l != first
	})
	time.Sleep(1500 * time.Millisecond) // one heartbeat of the proxy; registrations are loaded from etcd anyway
	revokeLeaderLease(t, c)
	testcluster.Await(t, 5*time.Second, "the leader has noticed", func() bool { return c.FindLeader() == nil })
	for begin := time.Now(); time.Since(begin) < 10*time.Second; time.Sleep(500 * time.Millisecond) {
		require.Nil(t, c.FindLeader(), "nobody campaigns")
	}
	for _, pd := range c.PDs {
		_, health := getBody(t, "http://"+pd.Client+"/health")
		assert.JSONEq(t, `{"health":"true"}`, health)
		a, err := pd.CallAPI("GET", systemPath, "")
		require.NoError(t, err)
		assert.Contains(t, a.Body, panicBody)
	}
	first.Terminate()
	c.StartPD(first)
	assert.Equal(t, first.Name, c.AwaitLeader().Name)
}

// A PD leader that is frozen for longer than its lease loses the leadership, and never campaigns again
// either.
func TestStalledLeaderIsWedged(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Stores: 1, Proxies: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.Up()
	stalled := c.AwaitLeader()
	stalled.Freeze(t)
	var next *testcluster.PD
	testcluster.Await(t, 20*time.Second, "another leads", func() bool {
		for _, pd := range otherPDs(c, stalled) {
			a, err := pd.CallAPI("GET", systemPath, "", redirectProbe, "probe")
			if err == nil && a.Status == http.StatusOK {
				next = pd
			}
		}
		return next != nil
	})
	stalled.Thaw()
	testcluster.Await(t, 10*time.Second, "the stalled PD knows that it lost", func() bool {
		return contains(stalled.Log(), "PD leadership lost")
	})
	next.Kill()
	third := c.AwaitLeader()
	require.NotEqual(t, stalled.Name, third.Name)
	a, err := stalled.CallAPI("GET", systemPath, "")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, a.Status, "the stalled PD still forwards")
}

// A PD leader that was removed from the members keeps leading, although its etcd has ended. Another PD leads
// only after it stops. If the removed PD restarts with its old data, it has no API but still accepts RPC
// connections.
func TestRemovedLeaderKeepsLeading(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Stores: 1, PDFlags: []string{"-limit-replicas=1"}})
	c.StartPDs()
	c.StartStore(c.Stores[0])
	testcluster.Await(t, 10*time.Second, "bootstrapped", func() bool { return c.System().AlreadyBootstrapped })
	victim := c.AwaitLeader()
	removeMember(t, c, victim)
	testcluster.Await(t, 20*time.Second, "its etcd is gone", func() bool {
		status, health := getBody(t, "http://"+victim.Client+"/health")
		return status == 503 && health == `{"health":"false"}`
	})
	for begin := time.Now(); time.Since(begin) < 12*time.Second; time.Sleep(time.Second) {
		a, err := victim.CallAPI("GET", "/pd/api/v1/stores", "", redirectProbe, "probe")
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, a.Status, a.Body)
		require.Equal(t, victim.Name, c.AwaitLeader().Name)
	}
	a, err := victim.CallAPI("DELETE", "/pd/api/v1/stores/1", "")
	require.NoError(t, err)
	assert.Zero(t, a.Code, "the removed PD even writes: %s", a.Error)

	victim.Terminate()
	testcluster.Await(t, 20*time.Second, "another leads", func() bool { l := c.FindLeader(); return l != nil })
	assert.Equal(t, down, c.ListStores()[0].Meta.State)
	c.StartPD(victim)
	time.Sleep(4 * time.Second)
	assert.True(t, victim.IsAlive())
	conn, err := dial(victim.RPC)
	require.NoError(t, err)
	_ = conn.Close()
	_, err = victim.CallAPI("GET", systemPath, "", redirectProbe, "probe")
	assert.Error(t, err, "no API")
}

func removeMember(t *testing.T, c *testcluster.Cluster, victim *testcluster.PD) {
	t.Helper()
	through := otherPDs(c, victim)[0]
	var list struct{ Members []struct{ ID, Name string } }
	require.NoError(t, json.Unmarshal(postToGateway(t, through, "cluster/member/list", struct{}{}), &list))
	for _, m := range list.Members {
		if m.Name == victim.Name {
			changeMembership(t, through, "remove", map[string]string{"ID": m.ID})
		}
	}
}

const isEtcdLeader = "etcd_server_is_leader 1"

// A member that lost its data cannot start with the cluster state `new`. With `existing` it can start only
// after its old member was removed and it was added again.
func TestMemberLosesItsData(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{})
	c.StartPDs()
	// The start with `existing` fails because etcd's leader remembers how long the victim's log was. A new leader would
	// not remember that, so the victim must not be etcd's leader, which need not be PD's.
	followers := otherPDs(c, c.AwaitLeader())
	victim := followers[0]
	if _, metrics := getBody(t, "http://"+victim.Client+"/metrics"); strings.Contains(metrics, isEtcdLeader) {
		victim = followers[1]
	}
	victim.Kill()
	lose := func() { require.NoError(t, os.RemoveAll(victim.Data)) }
	lose()
	c.StartPD(victim)
	code, err := victim.ExitCode(2 * time.Minute)
	require.NoError(t, err)
	assert.NotZero(t, code)
	assert.Contains(t, victim.Log(), "has already been bootstrapped")
	lose()
	c.StartPD(victim, "-initial-cluster-state=existing")
	code, err = victim.ExitCode(2 * time.Minute)
	require.NoError(t, err)
	assert.NotZero(t, code)

	removeMember(t, c, victim)
	addMember(t, c, victim)
	lose()
	c.StartPD(victim, "-initial-cluster-state=existing")
	testcluster.Await(t, 2*time.Minute, "the PD answers", func() bool {
		a, err := victim.CallAPI("GET", systemPath, "")
		return err == nil && a.Status == http.StatusOK
	})
}

func addMember(t *testing.T, c *testcluster.Cluster, pd *testcluster.PD) {
	t.Helper()
	changeMembership(t, otherPDs(c, pd)[0], "add", map[string][]string{"peerURLs": {"http://" + pd.Peer}})
}

// changeMembership changes the members as the operator does. etcd refuses changes within 5 s of another change
// or of a start.
func changeMembership(t *testing.T, through *testcluster.PD, change string, body any) {
	t.Helper()
	testcluster.Await(t, 2*time.Minute, "the membership changes", func() bool {
		answer := string(postToGateway(t, through, "cluster/member/"+change, body))
		if strings.Contains(answer, `"message":"etcdserver: unhealthy cluster"`) {
			time.Sleep(500 * time.Millisecond)
			return false
		}
		require.Contains(t, answer, `"header":`)
		return true
	})
}

// postToGateway sends a request to etcd's JSON gateway.
func postToGateway(t *testing.T, pd *testcluster.PD, path string, body any) []byte {
	t.Helper()
	question, err := json.Marshal(body)
	require.NoError(t, err)
	resp, err := http.Post("http://"+pd.Client+"/v3beta/"+path, "application/json", bytes.NewReader(question))
	require.NoError(t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return answer
}

// otherPDs returns all PDs except one.
func otherPDs(c *testcluster.Cluster, but *testcluster.PD) []*testcluster.PD {
	var list []*testcluster.PD
	for _, each := range c.PDs {
		if each != but {
			list = append(list, each)
		}
	}
	return list
}
