// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// listAnswer returns an answer with a list that repeats one element n times.
func listAnswer(n int, part string) string {
	return `{"code":0,"error":"","value":[` + strings.TrimSuffix(strings.Repeat(part+",", n), ",") + `]}`
}

// Whoever creates a cluster chooses the program that answers as its PD. Its answers must not exhaust the
// memory.
func TestAnswerSizeIsBounded(t *testing.T) {
	peers := strings.TrimSuffix(strings.Repeat("{},", 200_000), ",")
	tests := map[string]struct{ body, says string }{
		"nothings":   {listAnswer(3_000_000, "{}"), "a cell has no id"},
		"many cells": {listAnswer(500_000, `{"meta":{"id":1}}`), "more than 50000 cells"},
		"many peers": {listAnswer(10, `{"meta":{"id":1,"peers":[`+peers+`]}}`), "cell 1 has more than 20 peers"},
		"one endless cell": {
			listAnswer(1, `{"meta":{"id":1,"x":"`+strings.Repeat("x", 3<<20)+`"}}`), "longer than 1048576 bytes",
		},
		"all too long": {
			listAnswer(100, `{"meta":{"id":1,"x":"`+strings.Repeat("x", 1<<19)+`"}}`), "longer than 33554432 bytes",
		},
		"an endless error": {`{"code":1,"error":"` + strings.Repeat("x", 1<<20) + `"}`, "longer than 65536 bytes"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			pd := newCannedClient(200, test.body)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := pd.Cells(context.Background())
			runtime.ReadMemStats(&after)
			require.ErrorIs(t, err, ErrGarbage)
			assert.Contains(t, err.Error(), test.says)
			assert.Less(t, (after.TotalAlloc-before.TotalAlloc)>>20, uint64(100), "MiB")
		})
	}
}

// The limits must leave room for the largest supported cluster.
func TestLargeClusterFits(t *testing.T) {
	var cells strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&cells, `{
          "meta": {"id": %d, "start": %q, "end": %q, "epoch": {"confVer": 5, "cellVer": 2},
            "peers": [{"id": 22, "storeID": 1}, {"id": 23, "storeID": 18}, {"id": 24, "storeID": 19}]},
          "leader": {"id": 22, "storeID": 1}, "downPeers": null, "pendingPeers": null},`, i+1,
			strings.Repeat("QUJD", 200), strings.Repeat("QUJE", 200))
	}
	got, err := newCannedClient(200,
		`{"code":0,"error":"","value":[`+strings.TrimSuffix(cells.String(), ",")+`]}`).Cells(context.Background())
	require.NoError(t, err)
	assert.Len(t, got, 10_000)
	assert.Len(t, got[0].Start, maxKeyBytes)
}

func TestTextOfStoresIsBounded(t *testing.T) {
	store := `{"meta":{"id":1,"state":0,"lables":[{"key":"zone","value":"` + strings.Repeat("x", 2000) + `"}]}}`
	_, err := newCannedClient(200, listAnswer(1, store)).Stores(t.Context())
	assert.ErrorContains(t, err, "labels of store 1 are longer than 1024 bytes")
}
