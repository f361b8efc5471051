// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"context"
	"net"
	"net/http"
	"syscall"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// network is a client's way to the PDs, without connections.
type network struct {
	world   *World
	handler http.Handler
}

// Connect returns a transport to the PDs. If wrap is not nil, all requests pass through its handler.
func (w *World) Connect(wrap func(http.Handler) http.Handler) http.RoundTripper {
	n := &network{world: w, handler: http.HandlerFunc(w.servePD)}
	if wrap != nil {
		n.handler = wrap(n.handler)
	}
	return n
}

// OverrideHandler serves a pod's address with another handler, such as a PD of another cluster
// that has received the address.
func (w *World) OverrideHandler(ip string, handler http.Handler) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.overrides[ip] = handler
}

// handlerAt returns the PD at an address, or nil.
func (w *World) handlerAt(host string) http.Handler {
	ip, _, err := net.SplitHostPort(host)
	if err != nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if override := w.overrides[ip]; override != nil {
		return override
	}
	if name := w.podsByIP[ip]; name != "" {
		return w.PD.Handler(name)
	}
	return nil
}

// servePD passes a request to the PD at its address.
func (w *World) servePD(out http.ResponseWriter, r *http.Request) {
	pd := w.handlerAt(r.Host)
	if pd == nil {
		panic(http.ErrAbortHandler)
	}
	pd.ServeHTTP(out, r)
}

// RoundTrip implements http.RoundTripper.
func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	if n.world.handlerAt(r.URL.Host) == nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return pdsim.Serve(n.handler, r)
}

// PDClients returns a factory of clients of the PDs. If wrap is not nil, all requests pass through its handler, except
// those for the lists of stores and cells: they are read from memory, since the JSON of thousands of cells takes too
// long.
func (w *World) PDClients(wrap func(http.Handler) http.Handler) pdapi.Factory {
	factory := pdapi.NewFactory(pdapi.Options{Transport: w.Connect(wrap), Now: w.now})
	return func(endpoints []string) pdapi.Client { return directClient{factory(endpoints), w} }
}

// directClient reads the lists of stores and cells from memory.
type directClient struct {
	pdapi.Client
	world *World
}

// ForCluster implements pdapi.Client.
func (c directClient) ForCluster(whose pdapi.Identity) pdapi.Client {
	return directClient{c.Client.ForCluster(whose), c.world}
}

// Stores implements pdapi.Client.
func (c directClient) Stores(ctx context.Context) ([]pdapi.Store, error) {
	if _, err := c.System(ctx); err != nil {
		return nil, err
	}
	return c.world.PD.Stores(), nil
}

// Cells implements pdapi.Client.
func (c directClient) Cells(ctx context.Context) ([]pdapi.Cell, error) {
	if _, err := c.System(ctx); err != nil {
		return nil, err
	}
	if c.world.cells == nil {
		c.world.cells = c.world.PD.Cells()
	}
	return c.world.cells, nil
}
