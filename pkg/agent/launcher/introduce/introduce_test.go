// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package introduce

import (
	"encoding/hex"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// These are the bytes that a store of Elasticell decodes: length, type, cell 2, from replica 7 of store 5 to
// replica 6 of store 4, an append of term 1, epoch 3.1.
func TestFrame(t *testing.T) {
	frame := Frame(&pdapi.Cell{ID: 2, ConfVer: 3, CellVer: 1}, pdapi.Peer{ID: 7, StoreID: 5}, pdapi.Peer{
		ID: 6, StoreID: 4,
	})
	assert.Equal(t, "0000001f"+"01"+"0802"+"120408071005"+"1a0408061004"+"22080803100618072001"+"2a0408031001",
		hex.EncodeToString(frame))
}

func newCell(id uint64, peers ...pdapi.Peer) pdapi.Cell { return pdapi.Cell{ID: id, Peers: peers} }

func TestIntroductionFrames(t *testing.T) {
	own, second, third := pdapi.Peer{ID: 10, StoreID: 1}, pdapi.Peer{ID: 20, StoreID: 2}, pdapi.Peer{ID: 30, StoreID: 3}
	frame := func(cell uint64, from pdapi.Peer) []byte { return Frame(&pdapi.Cell{ID: cell}, from, own) }
	tests := map[string]struct {
		cells     []pdapi.Cell
		reachable map[uint64]bool
		want      []byte
	}{
		"no cell": {reachable: map[uint64]bool{2: true}},
		"all others": {
			cells: []pdapi.Cell{newCell(5, own, second, third)}, reachable: map[uint64]bool{2: true, 3: true},
			want: append(frame(5, second), frame(5, third)...),
		},
		"a store that is lost": {
			cells: []pdapi.Cell{newCell(5, own, second, third)}, reachable: map[uint64]bool{3: true},
			want: frame(5, third),
		},
		"a cell that this store has left": {
			cells: []pdapi.Cell{newCell(5, second, third)}, reachable: map[uint64]bool{2: true, 3: true},
		},
		"two cells": {
			cells: []pdapi.Cell{newCell(5, own, second), newCell(6, second, own)}, reachable: map[uint64]bool{2: true},
			want: append(frame(5, second), frame(6, second)...),
		},
	}
	for name, tt := range tests {
		assert.Equal(t, tt.want, introductionFrames(tt.cells, 1, tt.reachable), name)
	}
}

// The introducer asks PD for the store's cells, and the store receives a message from the other replica.
func TestIntroducer(t *testing.T) {
	store, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer store.Close()
	answers := map[string]string{
		"/pd/api/v1/stores": `{"code":0,"error":"","value":[
			{"meta":{"id":3,"address":"` + store.Addr().String() + `","state":2}},
			{"meta":{"id":4,"address":"` + store.Addr().String() + `","state":0}},
			{"meta":{"id":5,"address":"127.1.0.2:10800","state":0}}]}`,
		"/pd/api/v1/stores/4/cells": `{"code":0,"value":[{"meta":{"id":2,"epoch":{"confVer":3,"cellVer":1},` +
			`"peers":[{"id":6,"storeID":4},{"id":7,"storeID":5}]}}]}`,
	}
	pd := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, ok := answers[r.URL.Path]
		if !ok {
			answer = `{"code":1,"error":"unknown path ` + r.URL.Path + `"}`
		}
		assert.True(t, json.Valid([]byte(answer)))
		_, _ = io.WriteString(w, answer)
	}))
	defer pd.Close()
	i := Introducer{
		Address: store.Addr().String(), PD: pdapi.New([]string{pd.URL}, pdapi.Options{}),
		Reachable: func(string) bool { return true },
	}
	cells, err := i.introduceReplicas(t.Context())
	require.NoError(t, err)
	assert.Equal(t, 1, cells)
	conn, err := store.Accept()
	require.NoError(t, err)
	defer conn.Close()
	want := Frame(&pdapi.Cell{ID: 2, ConfVer: 3, CellVer: 1}, pdapi.Peer{ID: 7, StoreID: 5}, pdapi.Peer{
		ID: 6, StoreID: 4,
	})
	got := make([]byte, len(want))
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(10*time.Second)))
	_, err = io.ReadFull(conn, got)
	require.NoError(t, err)
	assert.Equal(t, want, got)

	answers["/pd/api/v1/stores"] = `{"code":1,"error":"cluster not bootstrapped"}`
	_, err = i.introduceReplicas(t.Context())
	assert.ErrorContains(t, err, "cluster not bootstrapped")
}
