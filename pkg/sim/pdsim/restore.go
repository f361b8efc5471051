// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"cmp"
	"slices"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// State is what a PD has answered, and what runs.
type State struct {
	System  pdapi.System
	Members []pdapi.Member
	// Leader is the name of the leading member, or "".
	Leader string
	Stores []pdapi.Store
	Cells  []pdapi.Cell
	// Running reports whether the program of a member or store runs.
	Running func(id uint64) bool
}

// Restore returns a PD that goes on from an earlier answer. Config.Members, ClusterID and MaxReplicas have no effect.
func Restore(config Config, s State) *PD {
	config.MaxReplicas = s.System.MaxReplicas
	if len(s.Members) > 0 {
		config.ClusterID = s.Members[0].ClusterID
	}
	config.setDefaults()
	pd := &PD{config: config, bootstrapped: s.System.AlreadyBootstrapped, leader: s.Leader}
	pd.calls.keep = config.KeepCalls
	for _, m := range s.Members {
		restored := &member{
			id: m.ID, name: m.Name, started: m.HasStarted(), running: s.Running(m.ID), changed: make(chan struct{}),
		}
		if len(m.PeerURLs) > 0 {
			restored.peerURL = m.PeerURLs[0]
		}
		if m.HasStarted() {
			restored.client = m.ClientURLs[0]
		}
		pd.members = append(pd.members, restored)
	}
	for i := range s.Stores {
		pd.restoreStore(&s.Stores[i], s.Running(s.Stores[i].ID))
	}
	for i := range s.Cells {
		pd.restoreCell(&s.Cells[i])
	}
	return pd
}

func (pd *PD) restoreStore(s *pdapi.Store, running bool) {
	pd.lastID = max(pd.lastID, s.ID)
	pd.stores = append(pd.stores, &store{
		Store: Store{
			Address: s.Address, ClientAddress: s.ClientAddress, Zone: s.Labels["zone"], Rack: s.Labels["rack"],
			Capacity: s.Capacity,
		},
		id: s.ID, state: int(s.State), stored: int(s.State), running: running, started: s.StartTime,
		stopped:   s.LastHeartbeat,
		heartbeat: s.LastHeartbeat, cellCount: s.CellCount, leaderCount: s.LeaderCount,
		taken: s.Capacity - min(s.Available, s.Capacity), used: s.UsedSize, cellsBefore: s.CellCount,
	})
}

func (pd *PD) restoreCell(c *pdapi.Cell) {
	restored := &cell{
		id: c.ID, start: c.Start, end: c.End, confVer: c.ConfVer, cellVer: c.CellVer, reported: c.Leader != nil,
	}
	for _, p := range c.Peers {
		pd.lastID = max(pd.lastID, p.ID)
		r := &peer{id: p.ID, store: p.StoreID}
		if slices.Contains(c.PendingPeers, p) {
			r.pending = max(pd.config.PendingSteps, 0)
		}
		if c.Leader != nil && c.Leader.ID == p.ID {
			restored.leader = r
		}
		restored.peers = append(restored.peers, r)
	}
	pd.lastID = max(pd.lastID, c.ID)
	pd.cells = append(pd.cells, restored)
}

// Stores returns the stores as the leader reports them, without JSON.
func (pd *PD) Stores() []pdapi.Store {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	at, out := pd.config.Now().UTC().Truncate(time.Second), []pdapi.Store{}
	for _, w := range pd.storeList() {
		s := pdapi.Store{
			ID: w.Meta.ID, Address: w.Meta.Address, ClientAddress: w.Meta.ClientAddress,
			State:  pdapi.StoreState(w.Meta.State),
			Labels: map[string]string{}, ObservedAt: at,
		}
		for _, l := range w.Meta.Labels {
			s.Labels[l.Key] = l.Value
		}
		if heard := w.Status.LastHeartbeatTS; heard > 0 {
			stats := &w.Status.Stats
			s.LastHeartbeat, s.LeaderCount, s.CellCount = time.Unix(heard, 0).UTC(),
				w.Status.LeaderCount, stats.CellCount
			s.Capacity, s.Available, s.UsedSize, s.ReceivingSnapCount = stats.Capacity,
				stats.Available, stats.UsedSize, stats.ReceivingSnapCount
			if stats.StartTime > 0 {
				s.StartTime = time.Unix(stats.StartTime, 0).UTC()
			}
		}
		out = append(out, s)
	}
	slices.SortFunc(out, func(a, b pdapi.Store) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Cells returns the cells as the leader reports them. It spares callers who have thousands of cells the JSON.
func (pd *PD) Cells() []pdapi.Cell {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	out, peers := make([]pdapi.Cell, len(pd.cells)), make([]pdapi.Peer, 0, len(pd.cells)*pd.config.MaxReplicas)
	allRun := !slices.ContainsFunc(pd.stores, func(s *store) bool { return !s.running })
	for i, c := range pd.cells {
		first := len(peers)
		o := &out[i]
		*o = pdapi.Cell{ID: c.id, Start: c.start, End: c.end, ConfVer: c.confVer, CellVer: c.cellVer}
		for _, p := range c.peers {
			peers = append(peers, pdapi.Peer{ID: p.id, StoreID: p.store})
		}
		o.Peers = peers[first:len(peers):len(peers)]
		if !c.reported {
			continue // a newly elected leader only knows the peers, which are in etcd
		}
		for j, p := range c.peers {
			if c.leader == p {
				o.Leader = &o.Peers[j]
			}
			if p.pending > 0 {
				o.PendingPeers = append(o.PendingPeers, o.Peers[j])
			}
			if allRun {
				continue
			}
			if downtime := pd.peerDowntime(c, p); downtime >= pd.config.PeerDownAfter {
				o.DownPeers = append(o.DownPeers, pdapi.DownPeer{Peer: o.Peers[j], DownFor: downtime})
			}
		}
	}
	slices.SortFunc(out, func(a, b pdapi.Cell) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Moves returns how many replicas PD has had copied, and how many leaders moved on request.
func (pd *PD) Moves() (replicas, leaders int) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return pd.copied, pd.transferred
}

// SetCapacity changes the size of a store's disk, in bytes.
func (pd *PD) SetCapacity(id, capacity uint64) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	if s := pd.findStore(id); s != nil {
		s.Capacity = capacity
	}
}
