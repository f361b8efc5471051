// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
)

// System implements Client.
func (c *client) System(ctx context.Context) (System, error) {
	return askAnyEndpoint(ctx, c, getRequest("get system", apiPath+"/system"), decodeSystem)
}

// Stores implements Client.
func (c *client) Stores(ctx context.Context) ([]Store, error) {
	list, err := askAnyEndpoint(ctx, c, getRequest("list stores", apiPath+"/stores"),
		decodeList(stores, maxStores, toStore))
	slices.SortFunc(list, func(a, b Store) int { return cmp.Compare(a.ID, b.ID) })
	return list, err
}

// Store implements Client.
func (c *client) Store(ctx context.Context, id uint64) (Store, error) {
	stores, err := c.Stores(ctx)
	if err != nil {
		return Store{}, err
	}
	for _, s := range stores {
		if s.ID == id {
			return s, nil
		}
	}
	return Store{}, fmt.Errorf("get store %d: %w", id, ErrNotFound)
}

// StoreCells implements Client.
func (c *client) StoreCells(ctx context.Context, id uint64) ([]Cell, error) {
	r := getRequest("list store's cells", fmt.Sprintf("%s/stores/%d/cells", apiPath, id))
	r.target = strconv.FormatUint(id, 10)
	return c.listCells(ctx, r)
}

// Cells implements Client.
func (c *client) Cells(ctx context.Context) ([]Cell, error) {
	return c.listCells(ctx, getRequest("list cells", apiPath+"/cells"))
}

func (c *client) listCells(ctx context.Context, r request) ([]Cell, error) {
	list, err := askAnyEndpoint(ctx, c, r, decodeList(cells, maxCells, toCell))
	slices.SortFunc(list, func(a, b Cell) int { return cmp.Compare(a.ID, b.ID) })
	return list, err
}

// Operators implements Client.
func (c *client) Operators(ctx context.Context) ([]Operator, error) {
	return askAnyEndpoint(ctx, c, getRequest("list operators", apiPath+"/operators"),
		decodeList(operators, maxCells, toOperator))
}

// Health implements Client.
func (c *client) Health(ctx context.Context, endpoint string) (bool, error) {
	one := newClient(c.sharedConfig, []string{endpoint})
	one.identity = c.identity
	healthy, err := askEndpoint(ctx, one, getRequest("get health", "/health"), one.endpoints[0], decodeHealth)
	if err == nil && healthy {
		err = one.verifyIdentity(ctx, 0) // a removed member cannot prove its identity, and is not healthy
	}
	return healthy && err == nil, err
}

// decodeHealth decodes etcd's health, which is 200 with "true" or 503 with "false". If PD is not running, its
// launcher answers instead and adds what PD is waiting for.
func decodeHealth(r request, endpoint string, a answer) (bool, error) {
	var w struct {
		Health      *string `json:"health"`
		NeedsVolume bool    `json:"needsVolume"`
		Now         string  `json:"now"`
	}
	if err := json.NewDecoder(a.body).Decode(&w); err != nil || w.Health == nil {
		if failed := a.checkStatus(&r, endpoint); failed != nil {
			return false, failed
		}
		return false, garbageError(r, endpoint, a, err)
	}
	if w.NeedsVolume {
		return false, &CallError{Op: r.name(), Endpoint: endpoint, Kind: ErrNeedsVolume, Detail: w.Now}
	}
	return a.status == http.StatusOK && *w.Health == "true", nil
}

// DownStore implements Client.
func (c *client) DownStore(ctx context.Context, id uint64) error {
	target := strconv.FormatUint(id, 10)
	_, err := sendWrite(ctx, c,
		request{op: "down store", target: target, method: http.MethodDelete, path: apiPath + "/stores/" + target},
		nil, decodeEmpty)
	return err
}

// TombstoneStore implements Client.
func (c *client) TombstoneStore(ctx context.Context, id uint64) error {
	target := strconv.FormatUint(id, 10)
	_, err := sendWrite(ctx, c, request{
		op: "tombstone store", target: target, method: http.MethodDelete,
		path: apiPath + "/stores/" + target + "?force=true",
	}, nil, decodeEmpty)
	return err
}

// TransferLeader implements Client.
func (c *client) TransferLeader(ctx context.Context, cellID, toPeerID uint64) error {
	// PD reads the IDs from the body and ignores the one in the path.
	body := struct {
		CellID   uint64 `json:"cellId"`
		ToPeerID uint64 `json:"toPeerId"`
	}{cellID, toPeerID}
	_, err := sendWrite(ctx, c, request{
		op:     "transfer leader",
		target: fmt.Sprintf("of cell %d to peer %d", cellID, toPeerID),
		method: http.MethodPut,
		path:   fmt.Sprintf("%s/cells/%d/leader", apiPath, cellID),
	}, body, decodeEmpty)
	return err
}

func sendWrite[T any](ctx context.Context, c *client, r request, body any, decode decoder[T]) (T, error) {
	r.isWrite = true
	if body != nil {
		encoded, err := json.Marshal(body)
		if err != nil {
			var none T
			return none, fmt.Errorf("%s: encode body: %w", r.name(), err)
		}
		r.body = encoded
	}
	return askAnyEndpoint(ctx, c, r, decode)
}
