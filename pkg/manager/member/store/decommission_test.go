// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

func (r *fixture) storeState(ordinal int32) pdapi.StoreState {
	return r.observeNow().PDState.Store(r.ids[ordinal]).State
}

// A store becomes a tombstone once two observations, a heartbeat apart, have found it drained.
func TestTombstoneNeedsTwoObservations(t *testing.T) {
	c := clusterWithStores(4)
	r := newFixture(t, c, Settled(c))
	c.Spec.Store.Replicas = 3
	begin, finish := operation("RemoveStore"), operation("FinishStoreRemoval")
	for rounds := 0; r.storeState(3) == pdapi.Up; rounds++ {
		require.Less(t, rounds, 20)
		r.runStep(begin)
		r.advance(time.Second)
	}
	for range 60 { // PD has drained the store long ago
		r.advance(time.Second)
	}
	tryTombstone := func() {
		step := r.runStep(finish)
		require.NotNil(t, step)
		require.Equal(t, manager.Action("Drain"), step.Action, step.Message)
	}
	require.Equal(t, manager.Action("RetireVolume"), r.runStep(finish).Action)
	tryTombstone()
	assert.Equal(t, pdapi.Down, r.storeState(3), "seen once")
	assert.Equal(t, []time.Duration{5 * time.Second}, r.requeues)
	r.advance(time.Second)
	tryTombstone()
	assert.Equal(t, pdapi.Down, r.storeState(3), "too soon")
	r.advance(5 * time.Second)
	tryTombstone()
	assert.Equal(t, pdapi.Tombstone, r.storeState(3))
}

// A drain cannot be undone, so it starts only if all stores are healthy at that moment.
func TestDrainNeedsFullHealth(t *testing.T) {
	cc := clusterWithStores(5)
	r := newFixture(t, cc, Settled(cc))
	cc.Spec.Store.Replicas = 4
	begin := operation("RemoveStore")
	r.runStep(begin)
	c := r.observeNow()
	step := begin.Decide(c)
	require.Equal(t, manager.Action("EvictLeaders"), step.Action, step.Message)
	r.pd.StopStore(r.ids[1])
	for range 30 {
		r.advance(time.Second)
	}
	require.NoError(t, begin.Act(t.Context(), r.deps(), c, step))
	assert.Equal(t, pdapi.Up, r.storeState(4),
		"four stores of which three report could take its replicas, but one of them is away")
}
