// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
)

// Errors have upstream's texts and HTTP status 200.
func TestAPIErrors(t *testing.T) {
	c := newTestCluster("a", "b", "c")
	c.addCell(1, 1, 2, 3)
	c.stores[2].meta.State = meta.Tombstone
	for _, test := range []struct{ method, path, body, want string }{
		{"DELETE", "stores/9", "", "store is not found"},
		{"DELETE", "stores/9?force", "", "store is not found"},
		{"DELETE", "stores/2", "", "store has been removed"},
		{"DELETE", "stores/x", "", `strconv.ParseUint: parsing "x": invalid syntax`},
		{"GET", "stores/x/cells", "", `strconv.ParseUint: parsing "x": invalid syntax`},
		{"GET", "cells/9/operator", "", "Cell 9 not found"},
		{"PUT", "cells/1/leader", `{"cellId":9,"toPeerId":1}`, "Cell 9 not found"},
		{"PUT", "cells/1/leader", `{"cellId":1,"toPeerId":9}`, "Peer 9 not found"},
		{"PUT", "cells/1/leader", "", ": unexpected end of JSON input"},
		{"POST", "system", `{"initCellCount":8}`, "cluster is already bootstrapped"},
	} {
		answer := httptest.NewRecorder()
		c.apiHandler().ServeHTTP(answer,
			httptest.NewRequest(test.method, "/pd/api/v1/"+test.path, strings.NewReader(test.body)))
		assert.Equal(t, 200, answer.Code)
		quoted := strings.ReplaceAll(test.want, `"`, `\"`)
		assert.JSONEq(t, `{"code":1,"error":"`+quoted+`","value":null}`, answer.Body.String(), "%s %s",
			test.method, test.path)
	}
}

// Only stores that are Up count towards the cluster's storage.
func TestSystemCountsStorageOfUpStores(t *testing.T) {
	c := newTestCluster("a", "b", "c")
	c.stores[1].meta.State, c.stores[2].meta.State = meta.Down, meta.Tombstone
	sys := c.systemInfo()
	assert.Equal(t, []uint64{100, 90}, []uint64{sys.StorageCapacity, sys.StorageAvailable})
	assert.Equal(t, []int{3, 1, 1}, []int{sys.StoreCount, sys.OfflineStoreCount, sys.TombStoneStoreCount})
}
