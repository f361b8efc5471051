// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"errors"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
)

// handlers implements the RPC methods. A follower forwards each call to the leader.
type handlers struct{ s *Server }

// runOrForward runs f on the leader's cluster, or forwards the call.
func (h *handlers) runOrForward(method string, req pdrpc.Request, resp any, f func(*cluster) error) error {
	c := h.s.leading.Load()
	if c == nil {
		return h.s.forwardRPC(method, req, resp)
	}
	err := f(c)
	if errors.Is(err, errNotLeaderAnyMore) {
		return errors.New(pdrpc.NotLeader)
	}
	return err
}

// Info returns the cluster's identity.
func (h *handlers) Info(req *pdrpc.InfoRequest, resp *pdrpc.InfoResponse) error {
	return h.runOrForward("Info", req, resp, func(c *cluster) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		*resp = pdrpc.InfoResponse{
			ClusterID: c.persist.cluster, Bootstrapped: c.bootstrapped, Init: c.init, MaxReplicas: c.cfg.MaxReplicas,
		}
		return nil
	})
}

// Alloc allocates IDs.
func (h *handlers) Alloc(req *pdrpc.AllocRequest, resp *pdrpc.AllocResponse) error {
	return h.runOrForward("Alloc", req, resp, func(c *cluster) (err error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		resp.First, err = c.ids.alloc(c.ctx, max(req.Count, 1))
		return err
	})
}

// Bootstrap creates the cluster from its first store.
func (h *handlers) Bootstrap(req *pdrpc.BootstrapRequest, resp *pdrpc.BootstrapResponse) error {
	return h.runOrForward("Bootstrap", req, resp, func(c *cluster) (err error) {
		resp.Already, err = c.bootstrap(req.Store, req.Cells)
		return err
	})
}

// PutStore registers a store.
func (h *handlers) PutStore(req *pdrpc.PutStoreRequest, resp *pdrpc.Empty) error {
	return h.runOrForward("PutStore", req, resp, func(c *cluster) error { return c.putStore(req.Store) })
}

// Store returns one store.
func (h *handlers) Store(req *pdrpc.StoreRequest, resp *pdrpc.StoreResponse) error {
	return h.runOrForward("Store", req, resp, func(c *cluster) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		store := c.stores[req.ID]
		if store == nil {
			return errNoSuchStore
		}
		resp.Store = store.meta
		return nil
	})
}

// StoreHeartbeat handles the heartbeat of a store.
func (h *handlers) StoreHeartbeat(req *pdrpc.StoreHeartbeatRequest, resp *pdrpc.Empty) error {
	return h.runOrForward("StoreHeartbeat", req, resp, func(c *cluster) error {
		return c.handleStoreHeartbeat(req.Stats)
	})
}

// CellHeartbeat handles the report of a cell's leader.
func (h *handlers) CellHeartbeat(req *pdrpc.CellHeartbeatRequest, resp *pdrpc.CellHeartbeatResponse) error {
	return h.runOrForward("CellHeartbeat", req, resp, func(c *cluster) (err error) {
		*resp, err = c.handleCellHeartbeat(req)
		return err
	})
}

// Cell returns one cell as PD knows it.
func (h *handlers) Cell(req *pdrpc.CellRequest, resp *pdrpc.CellResponse) error {
	return h.runOrForward("Cell", req, resp, func(c *cluster) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if cell := c.cells[req.ID]; cell != nil {
			resp.Found, resp.Cell = true, cell.meta
		}
		return nil
	})
}

// Routes returns the whole routing table.
func (h *handlers) Routes(req *pdrpc.RoutesRequest, resp *pdrpc.RoutesResponse) error {
	return h.runOrForward("Routes", req, resp, func(c *cluster) (err error) {
		*resp, err = c.allRoutes()
		return err
	})
}

// Watch registers a proxy's notification address.
func (h *handlers) Watch(req *pdrpc.WatchRequest, resp *pdrpc.Empty) error {
	return h.runOrForward("Watch", req, resp, func(c *cluster) error { return c.registerWatcher(req.Addr) })
}

// WatchHeartbeat handles the heartbeat of a proxy, and returns whether PD had paused it.
func (h *handlers) WatchHeartbeat(req *pdrpc.WatchHeartbeatRequest, resp *pdrpc.WatchHeartbeatResponse) error {
	return h.runOrForward("WatchHeartbeat", req, resp, func(c *cluster) error {
		resp.Paused = c.watchers.heartbeat(req.Addr)
		return nil
	})
}
