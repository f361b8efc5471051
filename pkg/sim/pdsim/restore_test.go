// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// answersOf asks a PD for everything that Restore needs.
func answersOf(t *testing.T, pd *PD, now func() time.Time) State {
	t.Helper()
	client, ctx := pdapi.New(pd.Endpoints(), pdapi.Options{Transport: NewFarm(pd), Now: now}), t.Context()
	s, err := State{Leader: pd.Leader()}, error(nil)
	s.System, err = client.System(ctx)
	require.NoError(t, err)
	s.Members, err = client.Members(ctx)
	require.NoError(t, err)
	s.Stores, err = client.Stores(ctx)
	require.NoError(t, err)
	s.Cells, err = client.Cells(ctx)
	require.NoError(t, err)
	assert.Equal(t, s.Stores, pd.Stores(), "without JSON")
	assert.Equal(t, s.Cells, pd.Cells(), "without JSON")
	return s
}

// A restored PD answers like the one before, and goes on like it.
func TestRestore(t *testing.T) {
	at := time.Date(2026, time.March, 4, 5, 6, 7, 0, time.UTC)
	config := Config{
		Members: []string{"pd-0", "pd-1", "pd-2"}, Cells: 5, ReplicaSize: 1 << 20, Now: func() time.Time { return at },
	}
	pd := New(config)
	for i := range 4 {
		_, err := pd.AddStore(Store{
			Address: fmt.Sprint("store-", i), ClientAddress: fmt.Sprint("client-", i), Zone: "a", Rack: "b",
		})
		require.NoError(t, err)
	}
	pd.TickUntilStable()
	drained := pd.StoreInfos()[1].ID
	require.NoError(t, pd.MarkDown(drained))
	pd.Tick()

	before := answersOf(t, pd, config.Now)
	before.Running = func(uint64) bool { return true }
	restored := Restore(config, before)
	after := answersOf(t, restored, config.Now)
	after.Running = nil
	before.Running = nil
	assert.Equal(t, before, after)

	pd.TickUntilStable()
	restored.TickUntilStable()
	before, after = answersOf(t, pd, config.Now), answersOf(t, restored, config.Now)
	assert.Equal(t, before.Stores, after.Stores)
	for _, c := range after.Cells {
		_, on := c.PeerOn(drained)
		assert.False(t, on, "cell %d is still on the drained store", c.ID)
	}
}
