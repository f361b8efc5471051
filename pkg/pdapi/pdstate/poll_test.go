// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// polledPD is a fake PD with the snapshots from polling it repeatedly.
type polledPD struct {
	*pdsim.PD
	client pdapi.Client
	target Target
	now    time.Time
	last   *Snapshot
	// elapsed is the time on PD's clock. It is atomic, since late requests of the previous poll may still
	// read the clock.
	elapsed atomic.Int64
}

func newPolledPD() *polledPD {
	p := &polledPD{now: t0}
	p.PD = pdsim.New(pdsim.Config{
		Members: []string{"pd-0", "pd-1", "pd-2"},
		Now:     func() time.Time { return t0.Add(time.Duration(p.elapsed.Load())) },
	})
	p.client = pdapi.New(p.Endpoints(), pdapi.Options{Transport: pdsim.NewFarm(p.PD), Timeout: 20 * time.Millisecond})
	return p
}

func (p *polledPD) advance(d time.Duration) {
	p.now = p.now.Add(d)
	p.elapsed.Add(int64(d))
}

// poll polls PD once, a second later.
func (p *polledPD) poll() *Snapshot {
	p.advance(time.Second)
	p.last = nextSnapshot(context.Background(), p.client, p.target, p.last, p.now)
	return p.last
}

func (p *polledPD) addStores(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		_, err := p.AddStore(pdsim.Store{Address: name + ":10800", ClientAddress: name + ":6370"})
		require.NoError(t, err)
	}
}

func (p *polledPD) requestPaths() []string {
	var paths []string
	for _, c := range p.Calls() {
		paths = append(paths, c.Member+" "+c.Path)
	}
	p.ResetCalls()
	return paths
}

func TestNextSnapshotRequests(t *testing.T) {
	p := newPolledPD()
	s := p.poll()
	require.NoError(t, s.Err)
	assert.Equal(t, []string{"pd-0 /pd/api/v1/system", "pd-0 /v2/members"}, p.requestPaths(),
		"no stores before the bootstrap")
	assert.False(t, s.System.AlreadyBootstrapped)
	assert.Equal(t, "http://pd-0:2379", s.LeaderEndpoint)
	assert.Equal(t, p.now, s.At)

	p.addStores(t, "store-0")
	s = p.poll()
	assert.Equal(t, []string{"pd-0 /pd/api/v1/system", "pd-0 /v2/members", "pd-0 /pd/api/v1/stores"}, p.requestPaths())
	assert.Len(t, s.Stores, 1)
	assert.Zero(t, s.CellsAt)

	for _, target := range []Target{{Busy: true}, {WantCells: true}} {
		p.target = target
		s = p.poll()
		assert.Equal(t, "pd-0 /pd/api/v1/cells", p.requestPaths()[3])
		assert.Len(t, s.Cells, 1)
		assert.Equal(t, s.At, s.CellsAt)
	}
	p.target = Target{}
	s = p.poll()
	assert.Nil(t, s.Cells, "a settled cluster keeps no cells")
	assert.Zero(t, s.CellsAt)
}

func TestNextSnapshotFailures(t *testing.T) {
	p := newPolledPD()
	p.target = Target{WantCells: true, HeartbeatLimit: time.Minute}
	p.addStores(t, "store-0")
	good := p.poll()
	require.NoError(t, good.Err)

	p.ExpireLeaderLease()
	s := p.poll()
	require.ErrorIs(t, s.Err, pdapi.ErrNoLeader)
	assert.Equal(t, p.now, s.FailedSince)
	assert.Equal(t, 1, s.Failures)
	assert.Equal(t, p.now, s.MembersAt, "etcd's list needs no leader")
	assert.Equal(t, good.At, s.At)
	assert.Equal(t, good.Stores, s.Stores, "the last good answer stays")
	assert.Equal(t, good.Cells, s.Cells)
	assert.Equal(t, good.LeaderSince, s.LeaderSince)

	since := s.FailedSince
	for _, m := range []string{"pd-0", "pd-1", "pd-2"} {
		p.StopMember(m)
	}
	s = p.poll()
	require.ErrorIs(t, s.Err, pdapi.ErrUnreachable)
	assert.Equal(t, since, s.FailedSince)
	assert.Equal(t, 2, s.Failures)
	assert.Less(t, s.MembersAt, p.now)
	assert.Len(t, s.Members, 3)

	require.NoError(t, p.StartMember("pd-1"))
	require.NoError(t, p.Elect("pd-1"))
	s = p.poll()
	require.NoError(t, s.Err)
	assert.Zero(t, s.Failures)
	assert.Zero(t, s.FailedSince)
	assert.Equal(t, "http://pd-1:2379", s.LeaderEndpoint)
	assert.Equal(t, p.now, s.LeaderSince)
	assert.False(t, s.IsConclusive(p.now), "the store has not reported to it")
	p.Heartbeat()
	assert.True(t, p.poll().IsConclusive(p.now))
}

func TestNextSnapshotFirstFailure(t *testing.T) {
	p := newPolledPD()
	p.SetAllModes(pdsim.Unresponsive)
	s := p.poll()
	require.ErrorIs(t, s.Err, pdapi.ErrUnreachable)
	assert.Zero(t, s.At)
	assert.Equal(t, 1, s.Failures)
	assert.False(t, s.IsConclusive(p.now))
}

// If any request fails, the whole poll fails: a snapshot shows one moment.
func TestNextSnapshotAllOrNothing(t *testing.T) {
	for _, mode := range []pdsim.Mode{pdsim.Panicking, pdsim.Garbage, pdsim.Refusing} {
		p := newPolledPD()
		p.addStores(t, "store-0")
		good := p.poll()
		p.SetAllModes(mode)
		s := p.poll()
		require.Error(t, s.Err)
		assert.Equal(t, good.At, s.At)
		assert.Equal(t, good.Stores, s.Stores)
	}
}

func TestNextSnapshotStaysBootstrapped(t *testing.T) {
	p := newPolledPD()
	p.addStores(t, "store-0")
	good := p.poll()
	other := pdsim.New(pdsim.Config{Members: []string{"pd-0", "pd-1", "pd-2"}})
	p.client = pdapi.New(other.Endpoints(), pdapi.Options{Transport: pdsim.NewFarm(other)})
	s := p.poll()
	require.ErrorIs(t, s.Err, pdapi.ErrUnknown)
	assert.Contains(t, s.Err.Error(), "PD at http://pd-0:2379 says that the cluster is not bootstrapped, though it was")
	assert.Equal(t, good.System, s.System)
}

// A store registers one interval before its first heartbeat.
func TestRegistrationTimes(t *testing.T) {
	p := newPolledPD()
	p.addStores(t, "store-0")
	first := p.poll()
	p.addStores(t, "store-1")
	second := p.poll()
	p.ExpireLeaderLease()
	p.poll()
	require.NoError(t, p.Elect("pd-2"))
	third := p.poll()
	one, two := third.Stores[0].ID, third.Stores[1].ID
	assert.Equal(t, map[uint64]time.Time{one: first.At, two: second.At}, third.Registered)
}

func TestLeaderSince(t *testing.T) {
	p := newPolledPD()
	p.addStores(t, "store-0")
	first := p.poll().LeaderSince
	assert.Equal(t, first, p.poll().LeaderSince, "the same PD still leads")

	require.NoError(t, p.Elect("pd-2"))
	second := p.poll().LeaderSince
	assert.Equal(t, p.now, second, "another leader")
	p.Heartbeat()
	assert.Equal(t, second, p.poll().LeaderSince, "heard of a store again")

	require.NoError(t, p.Elect("pd-2"))
	third := p.poll().LeaderSince
	assert.Equal(t, p.now, third, "the same process started again and forgot the stores")
	assert.Equal(t, third, p.poll().LeaderSince, "PD still has not heard from the stores")

	p.Heartbeat()
	p.ExpireLeaderLease()
	p.poll()
	require.NoError(t, p.Elect("pd-2"))
	p.Heartbeat()
	assert.Equal(t, p.now.Add(time.Second), p.poll().LeaderSince, "nobody led in between")
}
