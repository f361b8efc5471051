// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
)

var (
	errNoSuchStore = errors.New("store is not found")
	errStale       = errors.New(pdrpc.StaleCell)
)

// handleStoreHeartbeat records a store's heartbeat. As in upstream, it works on a copy of the store and
// writes the whole copy back. So a DELETE in between is lost from PD's memory, though not from etcd. This
// window is wide only if CELL_PD_HEARTBEAT_WINDOW_MS is set.
func (c *cluster) handleStoreHeartbeat(stats meta.StoreStats) error {
	c.mu.Lock()
	info, known := c.stores[stats.StoreID]
	if !known {
		c.mu.Unlock()
		return errNoSuchStore
	}
	if info.meta.State == meta.Tombstone {
		c.mu.Unlock()
		return errTombstone
	}
	if window := c.cfg.Switches.HeartbeatWindow; window > 0 {
		held := info.meta
		c.mu.Unlock()
		time.Sleep(window)
		c.mu.Lock()
		if info.meta.State == meta.Down {
			slog.Warn("a heartbeat in flight writes the store's old state back over DELETE", "store", held.ID)
			info.meta = held
		}
	}
	defer c.mu.Unlock()
	info.stats, info.heartbeat, info.leaders = stats, time.Now(), 0
	for _, cell := range c.cells {
		if cell.leader != nil && cell.leader.StoreID == stats.StoreID {
			info.leaders++
		}
	}
	return nil
}

// handleCellHeartbeat handles the report of a cell's leader and answers with the next order. Orders reach a
// store in no other way.
func (c *cluster) handleCellHeartbeat(req *pdrpc.CellHeartbeatRequest) (pdrpc.CellHeartbeatResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.bootstrapped {
		return pdrpc.CellHeartbeatResponse{}, errNotBootstrapped
	}
	info, known := c.cells[req.Cell.ID]
	if !known {
		info = &cellInfo{} // may be a cell of a store that lost the bootstrap race
	}
	if known && (req.Cell.Epoch.ConfVer < info.meta.Epoch.ConfVer || req.Term < info.term) {
		return pdrpc.CellHeartbeatResponse{}, errStale
	}
	if !known || req.Cell.Epoch != info.meta.Epoch {
		if err := c.persist.commit(c.ctx, c.persist.putOp(req.Cell, "cells", formatID(req.Cell.ID))); err != nil {
			return pdrpc.CellHeartbeatResponse{}, err
		}
	}
	changed := !known || info.leader == nil || *info.leader != req.Leader || req.Cell.Epoch != info.meta.Epoch
	c.cells[req.Cell.ID] = info
	leader := req.Leader
	info.meta, info.leader, info.term, info.down, info.pending = req.Cell, &leader, req.Term, req.Down, req.Pending
	if changed {
		c.watchers.publish(c.routeToCell(info))
	}
	return c.nextOrder(info, time.Now()), nil
}

// nextOrder advances the cell's operator, or creates one if the cell's replicas need it, and returns the
// current order.
func (c *cluster) nextOrder(cell *cellInfo, now time.Time) pdrpc.CellHeartbeatResponse {
	op := c.operators[cell.meta.ID]
	if op != nil && op.advance(cell, now) {
		delete(c.operators, cell.meta.ID)
		op = nil
	}
	if op == nil && c.countReplicaOperators() < c.cfg.LimitReplica {
		if op = c.checkCell(cell, now); op != nil {
			c.operators[cell.meta.ID] = op
			slog.Info("new operator", "cell", cell.meta.ID, "steps", op.Ops)
		}
	}
	if op == nil {
		return pdrpc.CellHeartbeatResponse{}
	}
	return op.currentOrder(cell, func(store uint64) bool { s := c.stores[store]; return s != nil && c.isFresh(s, now) })
}

// allRoutes returns the whole routing table.
func (c *cluster) allRoutes() (pdrpc.RoutesResponse, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.bootstrapped {
		return pdrpc.RoutesResponse{}, errNotBootstrapped
	}
	var resp pdrpc.RoutesResponse
	for _, cell := range c.cells {
		if cell.leader != nil {
			resp.Routes = append(resp.Routes, c.routeToCell(cell))
		}
	}
	return resp, nil
}

// routeToCell returns the route to a cell that has a leader.
func (c *cluster) routeToCell(cell *cellInfo) pdrpc.Route {
	route := pdrpc.Route{Cell: cell.meta}
	if store := c.stores[cell.leader.StoreID]; store != nil {
		route.Leader = store.meta
	}
	return route
}

// registerWatcher registers a proxy. The registration stays in etcd forever.
func (c *cluster) registerWatcher(addr string) error {
	c.watchers.register(addr)
	return c.persist.commit(c.ctx, c.persist.putOp(map[string]string{"addr": addr}, "watchers",
		fmt.Sprintf("%s%s", strings.Repeat("0", max(21-len(addr), 0)), addr)))
}
