// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
)

// envelope is the format of every answer. The HTTP status is 200 even for errors.
type envelope struct {
	Code  int    `json:"code"`
	Error string `json:"error"`
	Value any    `json:"value"`
}

// panicText is the body of a 500 answer where upstream dereferences a nil pointer.
const panicText = "PANIC: runtime error: invalid memory address or nil pointer dereference"

// upstreamPanic stands for a nil pointer dereference in upstream. The handler recovers and answers with 500.
type upstreamPanic struct{}

// serveAPI answers requests for /pd/…. A follower forwards them to the leader.
func (s *Server) serveAPI(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Server", "cell-operator-standin") // so that the status of a cluster can say what it runs
	defer func() {
		if caught := recover(); caught != nil {
			if _, meant := caught.(upstreamPanic); !meant {
				panic(caught)
			}
			http.Error(w, panicText, http.StatusInternalServerError)
		}
	}()
	c := s.leading.Load()
	if c == nil {
		s.forwardAPI(w, r)
		return
	}
	c.apiHandler().ServeHTTP(w, r)
}

// apiHandler returns the handler for all paths of the API.
func (c *cluster) apiHandler() http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, f func(*http.Request) (any, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			value, err := f(r)
			answer := envelope{Value: value}
			if err != nil {
				answer = envelope{Code: 1, Error: err.Error()}
			}
			writeJSON(w, answer)
		})
	}
	handle("GET /pd/api/v1/system", func(*http.Request) (any, error) { return c.systemInfo(), nil })
	handle("POST /pd/api/v1/system", c.postSystem)
	handle("GET /pd/api/v1/stores", func(*http.Request) (any, error) { return c.listStores() })
	handle("GET /pd/api/v1/stores/{id}",
		withID(func(id uint64, _ *http.Request) (any, error) { return c.getStore(id) }))
	handle("DELETE /pd/api/v1/stores/{id}", withID(func(id uint64, r *http.Request) (any, error) {
		return nil, c.deleteStore(id, r.URL.Query().Has("force"))
	}))
	handle("GET /pd/api/v1/stores/{id}/cells", withID(func(id uint64, _ *http.Request) (any, error) {
		return c.listCells(func(cell meta.Cell) bool { _, there := cell.PeerOn(id); return there })
	}))
	handle("GET /pd/api/v1/cells", func(*http.Request) (any, error) {
		return c.listCells(func(meta.Cell) bool { return true })
	})
	handle("GET /pd/api/v1/cells/{id}", withID(func(id uint64, _ *http.Request) (any, error) { return c.getCell(id) }))
	handle("GET /pd/api/v1/cells/{id}/operator",
		withID(func(id uint64, _ *http.Request) (any, error) { return c.getOperator(id) }))
	handle("PUT /pd/api/v1/cells/{id}/leader", c.putLeader)
	handle("GET /pd/api/v1/operators", func(*http.Request) (any, error) { return c.listOperators() })
	return mux
}

// withID answers with an error if the path contains no number.
func withID(f func(id uint64, r *http.Request) (any, error)) func(*http.Request) (any, error) {
	return func(r *http.Request) (any, error) {
		id, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
		if err != nil {
			return nil, err
		}
		return f(id, r)
	}
}

// systemJSON is the answer to GET /system. Before the bootstrap all numbers are 0.
type systemJSON struct {
	AlreadyBootstrapped      bool             `json:"alreadyBootstrapped"`
	InitParams               *meta.InitParams `json:"initParams"`
	MaxReplicas              int              `json:"maxReplicas"`
	StoreCount               int              `json:"storeCount"` // includes removed and dead stores
	OfflineStoreCount        int              `json:"offlineStoreCount"`
	TombStoneStoreCount      int              `json:"tombStoneStoreCount"`
	CellCount                int              `json:"cellCount"`
	ReplicasNotFullCellCount int              `json:"replicasNotFullCellCount"`
	StorageCapacity          uint64           `json:"storageCapacity"` // of the stores that are Up
	StorageAvailable         uint64           `json:"storageAvailable"`
	OperatorCount            int              `json:"operatorCount"`
}

func (c *cluster) systemInfo() systemJSON {
	c.mu.Lock()
	defer c.mu.Unlock()
	sys := systemJSON{AlreadyBootstrapped: c.bootstrapped, InitParams: c.init}
	if !c.bootstrapped {
		return sys
	}
	sys.MaxReplicas, sys.StoreCount, sys.CellCount, sys.OperatorCount = c.cfg.MaxReplicas, len(c.stores),
		len(c.cells), len(c.operators)
	for _, s := range c.stores {
		switch s.meta.State {
		case meta.Down:
			sys.OfflineStoreCount++
		case meta.Tombstone:
			sys.TombStoneStoreCount++
		default:
			sys.StorageCapacity += s.stats.Capacity
			sys.StorageAvailable += s.stats.Available
		}
	}
	for _, cell := range c.cells {
		if len(cell.meta.Peers) < c.cfg.MaxReplicas {
			sys.ReplicasNotFullCellCount++
		}
	}
	return sys
}

func (c *cluster) postSystem(r *http.Request) (any, error) {
	var params meta.InitParams
	if err := readJSON(r, &params); err != nil {
		return nil, err
	}
	return nil, c.setInitParams(params)
}

func (c *cluster) putLeader(r *http.Request) (any, error) {
	// Upstream ignores the ID in the path and uses the body.
	var body struct {
		CellID   uint64 `json:"cellId"`
		ToPeerID uint64 `json:"toPeerId"`
	}
	if err := readJSON(r, &body); err != nil {
		return nil, err
	}
	return nil, c.transferLeader(body.CellID, body.ToPeerID, c.now())
}

// readJSON decodes a request's body. Its errors begin like upstream's, which wraps them in an empty message.
func readJSON(r *http.Request, into any) error {
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(body, into)
	}
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	return nil
}
