// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// A pod on a cordoned node may be evicted once its store leads nothing, and no longer once the node is uncordoned.
func TestNodeDrainMovesLeadersFirst(t *testing.T) {
	c := clusterWithStores(3)
	r := newFixture(t, c, Settled(c))
	node := Node("node-1")
	node.Spec.Unschedulable = true
	r.Add(node)
	n := operation("EvictStore")
	for range 10 { // give it leaders
		r.pd.BalanceOneLeader()
	}
	r.advance(time.Second)
	require.Positive(t, r.leaderCount(1))
	label := func() string { return r.Pods.Get(Namespace, "demo-store-1").Labels[naming.LabelEvictable] }

	assert.Equal(t, manager.Action("Mark"), r.runStep(n).Action)
	for rounds := 0; r.leaderCount(1) > 0; rounds++ {
		require.Less(t, rounds, 20)
		assert.Equal(t, manager.Action("KeepLeadersAway"), r.runStep(n).Action)
		assert.Empty(t, r.Writes(), "not while it leads cells")
		assert.Empty(t, label())
		r.advance(time.Second)
	}
	all := []string{"patch Pod demo-store-0", "patch Pod demo-store-1", "patch Pod demo-store-2"}
	r.runStep(n)
	assert.Equal(t, all, r.Writes())
	assert.Equal(t, "true", label())
	assert.Equal(t, []string{
		"Normal NodeDrain: Pod demo-store-1 may be evicted from cordoned node node-1; its leaders have moved away",
	}, r.Events.All())

	for range 10 {
		r.pd.BalanceOneLeader()
	}
	r.advance(time.Second)
	back := r.leaderCount(1)
	require.Positive(t, back, "PD gives some back")
	for range 10 {
		r.runStep(n)
		assert.Empty(t, r.Writes())
		r.pd.Step()
		r.advance(time.Second)
	}
	assert.Less(t, r.leaderCount(1), back, "leaders are kept away")

	node = node.DeepCopy()
	node.Spec.Unschedulable = false
	r.Add(node)
	assert.Equal(t, manager.Action("Hold"), r.runStep(operation("RevokeEviction")).Action)
	assert.Equal(t, all, r.Writes())
	assert.Empty(t, label())
	assert.Nil(t, r.runStep(operation("RevokeEviction")))
	assert.Nil(t, r.runStep(n))
}

// If two nodes are drained at once, nobody knows which store Kubernetes is asked to evict first.
func TestTwoNodesAreDrained(t *testing.T) {
	c := clusterWithStores(3)
	r := newFixture(t, c, Settled(c))
	for _, name := range []string{"node-0", "node-1"} {
		node := Node(name)
		node.Spec.Unschedulable = true
		r.Add(node)
	}
	for range 10 {
		r.pd.BalanceOneLeader()
	}
	r.advance(time.Second)
	n := operation("EvictStore")
	for rounds := 0; r.Pods.Get(Namespace, "demo-store-2").Labels[naming.LabelEvictable] == ""; rounds++ {
		require.Less(t, rounds, 40)
		r.runStep(n)
		r.advance(time.Second)
	}
	assert.Zero(t, r.leaderCount(0))
	assert.Zero(t, r.leaderCount(1))
	assert.Nil(t, decide("RevokeEviction", r.observeNow()))
}

// A store is not stopped while PD moves a leader, since the leader may be moving to that very store.
func TestNoRestartDuringTransfer(t *testing.T) {
	cc := clusterWithStores(3)
	r := newFixture(t, cc, withOutdatedStores(cc, 1))
	u := operation("UpgradeStore")
	r.runStep(u)
	for rounds := 0; r.leaderCount(1) > 0; rounds++ {
		require.Less(t, rounds, 20)
		r.runStep(u)
		r.advance(time.Second)
	}
	c := r.observeNow()
	to := c.PDState.Cells[0].Leader.ID
	require.NoError(t, r.client(c).TransferLeader(t.Context(), c.PDState.Cells[0].ID, to))
	r.runStep(u)
	assert.Empty(t, r.Writes(), "the one transfer that PD allows at a time is another's")
	assert.Equal(t, []time.Duration{200 * time.Millisecond}, r.requeues)
	r.advance(2 * time.Second)
	r.runStep(u)
	assert.Equal(t, []string{"delete Pod demo-store-1"}, r.Writes())
}

// balancingClient is a client of a PD that moves a leader to its preferred store right after each requested transfer.
type balancingClient struct {
	pdapi.Client
	pd *pdsim.PD
}

func (m balancingClient) TransferLeader(ctx context.Context, cell, peer uint64) error {
	defer m.pd.BalanceOneLeader()
	return m.Client.TransferLeader(ctx, cell, peer)
}

// A leader that returns after the last check found none is noticed in time.
func TestLeaderReturnsBeforeRestart(t *testing.T) {
	for name, o := range map[string]*manager.Operation{
		"upgrade": operation("UpgradeStore"), "drain of a node": operation("EvictStore"),
	} {
		t.Run(name, func(t *testing.T) {
			cc := clusterWithStores(3)
			f := Settled(cc)
			if name == "upgrade" {
				f = withOutdatedStores(cc, 1)
			}
			r := newFixture(t, cc, f)
			if name == "drain of a node" {
				node := Node("node-1")
				node.Spec.Unschedulable = true
				r.Add(node)
			}
			meddles, client := false, r.client
			r.client = func(c *observed.Cluster) pdapi.Client {
				if meddles {
					return balancingClient{client(c), r.pd}
				}
				return client(c)
			}
			r.runStep(o) // marks
			for rounds := 0; r.leaderCount(1) > 0; rounds++ {
				require.Less(t, rounds, 20)
				r.runStep(o)
				r.advance(time.Second)
			}
			meddles = true
			r.runStep(o)
			require.Positive(t, r.leaderCount(1))
			assert.Empty(t, r.Writes())
			assert.Equal(t, []time.Duration{200 * time.Millisecond}, r.requeues)
			meddles = false
			for rounds := 0; len(r.Writes()) == 0; rounds++ {
				require.Less(t, rounds, 20)
				r.advance(2 * time.Second)
				r.runStep(o)
			}
			assert.Zero(t, r.leaderCount(1))
		})
	}
}
