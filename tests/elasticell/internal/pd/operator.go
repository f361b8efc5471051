// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"log/slog"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/meta"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
)

// The steps of an operator, with upstream's names.
const (
	stepTransfer = "transfer_leader"
	stepAdd      = "add_peer"
	stepRemove   = "remove_peer"
)

// step is one change of a cell. Peer is the peer to add, to remove, or to make the leader.
type step struct {
	Name string    `json:"name"`
	Peer meta.Peer `json:"peer"`
}

// operator is a plan for one cell. It exists only in the PD leader's memory, and at most until its timeout.
// The answers to the cell's heartbeats carry it out.
type operator struct {
	CellID    uint64    `json:"cellID"`
	StartAt   time.Time `json:"startAt"`
	EndAt     time.Time `json:"endAt"` // when it is dropped if it is not finished
	LastIndex int       `json:"lastIndex"`
	Ops       []step    `json:"ops"`
	kind      kind
}

// kind is the limit that an operator counts against.
type kind int

const (
	kindLeader  kind = iota // leaders moved by balance or by the API
	kindReplica             // repair
	kindCell                // balance of replicas
)

func (c *cluster) newOperator(cell *cellInfo, k kind, now time.Time, steps ...step) *operator {
	return &operator{
		CellID: cell.meta.ID, StartAt: now, EndAt: now.Add(c.cfg.Switches.OperatorTimeout), Ops: steps, kind: k,
	}
}

// advance skips the steps that are done, and reports whether the operator is finished or has timed out. An
// added peer counts as done before any data has been copied to it. That is why a store can look drained too
// early.
func (o *operator) advance(cell *cellInfo, now time.Time) bool {
	if now.After(o.EndAt) {
		slog.Warn("operator timed out", "cell", o.CellID, "steps", o.Ops)
		return true
	}
	for o.LastIndex < len(o.Ops) && o.Ops[o.LastIndex].isDone(cell) {
		o.LastIndex++
	}
	return o.LastIndex == len(o.Ops)
}

func (s step) isDone(cell *cellInfo) bool {
	switch s.Name {
	case stepAdd:
		_, there := cell.meta.PeerByID(s.Peer.ID)
		return there
	case stepRemove:
		_, there := cell.meta.PeerByID(s.Peer.ID)
		return !there
	default:
		return cell.leader != nil && cell.leader.ID == s.Peer.ID
	}
}

// currentOrder returns the current order for the cell's leader. A leader is never told to remove itself. It
// first hands over to a peer that has all data and whose store is fresh.
func (o *operator) currentOrder(cell *cellInfo, fresh func(store uint64) bool) pdrpc.CellHeartbeatResponse {
	current := o.Ops[o.LastIndex]
	peer := current.Peer
	switch current.Name {
	case stepAdd:
		return pdrpc.CellHeartbeatResponse{AddPeer: &peer}
	case stepTransfer:
		return pdrpc.CellHeartbeatResponse{Transfer: &peer}
	}
	if cell.leader.ID != peer.ID {
		return pdrpc.CellHeartbeatResponse{RemovePeer: &peer}
	}
	if heir, ok := cell.findSuccessor(peer, fresh); ok {
		return pdrpc.CellHeartbeatResponse{Transfer: &heir}
	}
	return pdrpc.CellHeartbeatResponse{}
}

// findSuccessor returns a peer that could lead after the leaving one.
func (cell *cellInfo) findSuccessor(leaving meta.Peer, fresh func(store uint64) bool) (meta.Peer, bool) {
	for _, p := range cell.meta.Peers {
		if p.ID != leaving.ID && cell.isPeerHealthy(p) && fresh(p.StoreID) {
			return p, true
		}
	}
	return meta.Peer{}, false
}

// isPeerHealthy reports whether the leader hears from the peer and has nothing to copy to it.
func (cell *cellInfo) isPeerHealthy(p meta.Peer) bool {
	for _, d := range cell.down {
		if d.Peer.ID == p.ID {
			return false
		}
	}
	for _, q := range cell.pending {
		if q.ID == p.ID {
			return false
		}
	}
	return true
}

func (c *cluster) countOperators(k kind) int {
	n := 0
	for _, op := range c.operators {
		if op.kind == k {
			n++
		}
	}
	return n
}

func (c *cluster) countReplicaOperators() int { return c.countOperators(kindReplica) }
