// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pdrpc is the protocol that stores and proxies use to talk to PD. It has the form of gRPC, as in
// upstream, but its own message bodies. The client behaves like upstream's, including its fatal quirks.
package pdrpc

import "github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"

// Service is the name under which PD's methods are registered.
const Service = "PD"

// Texts of refusals that callers distinguish.
const (
	NotLeader           = "PD Server Not Leader"
	NotBootstrapped     = "cluster not bootstrapped"
	AlreadyBootstrapped = "cluster is already bootstrapped"
	DuplicatedAddress   = "duplicated store address"
	StoreIsTombstone    = "store is tombstone"
	StaleCell           = "cell is stale"
)

// Header is part of every request. Forwarded keeps a PD from forwarding the request again.
type Header struct{ Forwarded bool }

// MarkForwarded is called by a follower before it forwards the request.
func (h *Header) MarkForwarded() { h.Forwarded = true }

// WasForwarded reports whether another PD forwarded the request because it takes this PD for the leader.
func (h *Header) WasForwarded() bool { return h.Forwarded }

// Request is any request to PD.
type Request interface {
	MarkForwarded()
	WasForwarded() bool
}

// InfoRequest asks for the cluster's identity.
type InfoRequest struct{ Header }

// InfoResponse is the cluster's identity.
type InfoResponse struct {
	ClusterID    uint64
	Bootstrapped bool
	Init         *meta.InitParams
	MaxReplicas  int
}

// AllocRequest asks for Count consecutive IDs.
type AllocRequest struct {
	Header
	Count uint64
}

// AllocResponse contains the first of the IDs.
type AllocResponse struct{ First uint64 }

// BootstrapRequest creates the cluster from its first store and that store's cells.
type BootstrapRequest struct {
	Header
	Store meta.Store
	Cells []meta.Cell
}

// BootstrapResponse reports whether another store was first.
type BootstrapResponse struct{ Already bool }

// PutStoreRequest registers a store, or its new address.
type PutStoreRequest struct {
	Header
	Store meta.Store
}

// Empty is an answer without content.
type Empty struct{ Ok bool }

// StoreRequest asks for one store.
type StoreRequest struct {
	Header
	ID uint64
}

// StoreResponse contains the store.
type StoreResponse struct{ Store meta.Store }

// StoreHeartbeatRequest is the heartbeat of a store.
type StoreHeartbeatRequest struct {
	Header
	Stats meta.StoreStats
}

// CellHeartbeatRequest is the report of a cell's leader.
type CellHeartbeatRequest struct {
	Header
	Cell    meta.Cell
	Leader  meta.Peer
	Term    uint64
	Down    []meta.DownPeer
	Pending []meta.Peer
}

// CellHeartbeatResponse contains at most one order for the leader.
type CellHeartbeatResponse struct {
	AddPeer    *meta.Peer
	RemovePeer *meta.Peer
	Transfer   *meta.Peer
}

// CellRequest asks for one cell.
type CellRequest struct {
	Header
	ID uint64
}

// CellResponse contains the cell if PD knows it.
type CellResponse struct {
	Found bool
	Cell  meta.Cell
}

// RoutesRequest asks for the whole routing table.
type RoutesRequest struct{ Header }

// Route is a cell and the store that leads it. Leader is zero if PD does not know the leader.
type Route struct {
	Cell   meta.Cell
	Leader meta.Store
}

// RoutesResponse lists the cells whose leader PD knows.
type RoutesResponse struct{ Routes []Route }

// WatchRequest registers a proxy's notification address.
type WatchRequest struct {
	Header
	Addr string
}

// WatchHeartbeatRequest is the heartbeat of a proxy.
type WatchHeartbeatRequest struct {
	Header
	Addr string
}

// WatchHeartbeatResponse reports whether PD had paused the proxy. If so, the proxy must fetch all routes.
type WatchHeartbeatResponse struct{ Paused bool }

// Notification is what PD sends to a proxy: a cell that has moved, or the order to fetch all routes. It
// travels as gob on a connection to the proxy's notification address.
type Notification struct {
	All   bool
	Route Route
}
