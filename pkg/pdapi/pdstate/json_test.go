// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

func TestJSON(t *testing.T) {
	leader := pdapi.Peer{ID: 5, StoreID: 1}
	s := &Snapshot{
		At: t0, LeaderEndpoint: "http://10.0.0.1:2379", System: pdapi.System{MaxReplicas: 3},
		HeartbeatLimit: time.Minute,
		Stores: []pdapi.Store{{
			ID: 1, State: pdapi.Down, Labels: map[string]string{"zone": "a"}, LastHeartbeat: t0,
		}},
		Registered: map[uint64]time.Time{1: t0},
		Cells:      []pdapi.Cell{{ID: 2, Start: []byte{0, 255}, Peers: []pdapi.Peer{leader}, Leader: &leader}},
	}
	for _, err := range []error{nil, fmt.Errorf("find leader: %w", pdapi.ErrNoLeader)} {
		s.Err = err
		text, err := json.Marshal(s)
		require.NoError(t, err)
		read := &Snapshot{}
		require.NoError(t, json.Unmarshal(text, read))
		if s.Err != nil {
			require.ErrorIs(t, read.Err, pdapi.ErrNoLeader)
			assert.NotErrorIs(t, read.Err, pdapi.ErrGarbage)
			assert.Equal(t, s.Err.Error(), read.Err.Error())
			read.Err = s.Err
		}
		assert.Equal(t, s, read)
	}
}
