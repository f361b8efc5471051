// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"fmt"
	"slices"
	"time"
)

// operatorTimeout is the time after which PD drops an operator (maxOperatorWaitTime in Elasticell's pkg/pdserver).
const operatorTimeout = 5 * time.Minute

type peer struct {
	id, store uint64
	pending   int    // steps until it has caught up; until then it neither votes nor leads
	on        *store // see storeOf
}

type cell struct {
	id               uint64
	start, end       []byte
	confVer, cellVer uint64
	peers            []*peer
	leader           *peer
	reported         bool // to the current PD leader, by a heartbeat
}

func (c *cell) peerOn(store uint64) *peer {
	for _, p := range c.peers {
		if p.store == store {
			return p
		}
	}
	return nil
}

func (c *cell) removePeer(p *peer) {
	c.peers = slices.DeleteFunc(c.peers, func(q *peer) bool { return q == p })
	if c.leader == p {
		c.leader = nil
	}
	c.confVer++
}

// operator is a leader transfer. Replicas move in Step, without operators.
type operator struct {
	cell    *cell
	target  *peer
	startAt time.Time
}

// transferLeader handles PUT leader.
func (pd *PD) transferLeader(cellID, peerID uint64) error {
	i := slices.IndexFunc(pd.cells, func(c *cell) bool { return c.id == cellID })
	if i < 0 {
		return fmt.Errorf("Cell %d not found", cellID) //lint:ignore ST1005 PD's own words
	}
	c := pd.cells[i]
	j := slices.IndexFunc(c.peers, func(p *peer) bool { return p.id == peerID })
	if j < 0 {
		return fmt.Errorf("Peer %d not found", peerID) //lint:ignore ST1005 PD's own words
	}
	if len(pd.operators) >= pd.config.TransferLimit {
		return fmt.Errorf("Scheduler not performed by limit") //lint:ignore ST1005 PD's own words
	}
	pd.operators = append(pd.operators, &operator{cell: c, target: c.peers[j], startAt: pd.config.Now()})
	return nil
}

// Step simulates one round of cell heartbeats. First, dead leaders are replaced, pending replicas catch up,
// and requested leader transfers finish. Then PD drains Down stores, removes dead replicas and adds missing
// ones. The statistics of the stores (cellCount, leaderCount) change with their next Heartbeat.
func (pd *PD) Step() {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	for _, c := range pd.cells {
		pd.electCellLeader(c)
		for _, p := range c.peers {
			if p.pending > 0 && pd.runs(p) {
				p.pending--
			}
		}
	}
	if !pd.canReceiveHeartbeats() {
		return
	}
	pd.finishTransfers()
	moves := pd.config.MovesPerStep
	count := pd.replicaCounts()
	settled := !slices.ContainsFunc(pd.stores, func(s *store) bool {
		return s.state == down || s.state == up && !s.running && pd.downtime(s) >= pd.config.PeerDownAfter
	})
	for _, c := range pd.cells {
		hasWork := !settled || len(c.peers) < pd.config.MaxReplicas
		if hasWork && moves > 0 && pd.scheduleCell(c, count) {
			moves--
		}
		c.reported = c.reported || c.leader != nil
	}
}

// Tick runs a Step, followed by a Heartbeat of all running stores.
func (pd *PD) Tick() {
	pd.Step()
	pd.Heartbeat()
}

// TickUntilStable ticks until nothing changes, at most a thousand times.
func (pd *PD) TickUntilStable() {
	for range 1000 {
		before := pd.fingerprint()
		pd.Tick()
		if pd.fingerprint() == before {
			return
		}
	}
}

func (pd *PD) fingerprint() string {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	var b []byte
	for _, c := range pd.cells {
		b = fmt.Append(b, c.id, c.confVer, c.reported, c.leader)
		for _, p := range c.peers {
			b = fmt.Append(b, *p)
		}
	}
	for _, s := range pd.stores {
		b = fmt.Append(b, s.id, s.state, s.cellCount, s.leaderCount)
	}
	return string(fmt.Append(b, len(pd.operators)))
}

// BalanceOneLeader moves one leader from a store to another one that leads at least two cells fewer. The real
// PD does this seconds after an eviction.
func (pd *PD) BalanceOneLeader() {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	leaders := pd.leaderCounts()
	for _, c := range pd.cells {
		for _, p := range c.peers {
			if c.leader != nil && p.pending == 0 && pd.runs(p) && leaders[c.leader.store] >= leaders[p.store]+2 {
				c.leader = p
				return
			}
		}
	}
}

// replicaCounts returns how many replicas each store has.
func (pd *PD) replicaCounts() map[uint64]int {
	return pd.countByStore(func(c *cell, count func(*peer)) {
		for _, p := range c.peers {
			count(p)
		}
	})
}

// leaderCounts returns how many cells each store leads.
func (pd *PD) leaderCounts() map[uint64]int {
	return pd.countByStore(func(c *cell, count func(*peer)) {
		if c.leader != nil {
			count(c.leader)
		}
	})
}

// countByStore counts the peers that pick chooses of each cell. It counts in the stores, since a map is slow for
// thousands of cells.
func (pd *PD) countByStore(pick func(c *cell, count func(*peer))) map[uint64]int {
	for _, s := range pd.stores {
		s.counted = 0
	}
	for _, c := range pd.cells {
		pick(c, func(p *peer) {
			if s := pd.storeOf(p); s != nil {
				s.counted++
			}
		})
	}
	counts := make(map[uint64]int, len(pd.stores))
	for _, s := range pd.stores {
		counts[s.id] = s.counted
	}
	return counts
}

// storeOf returns the store of a peer, or nil if there is none. It remembers the store.
func (pd *PD) storeOf(p *peer) *store {
	if p.on == nil {
		p.on = pd.findStore(p.store)
	}
	return p.on
}

// runs reports whether the store of a peer runs.
func (pd *PD) runs(p *peer) bool {
	s := pd.storeOf(p)
	return s != nil && s.running
}

// electCellLeader simulates raft. If a cell's leader is dead, the cell elects another one, as long as a
// majority is alive.
func (pd *PD) electCellLeader(c *cell) {
	if c.leader != nil && pd.runs(c.leader) {
		return
	}
	var next *peer
	alive := 0
	for _, p := range c.peers {
		if p.pending == 0 && pd.runs(p) {
			alive++
			if next == nil {
				next = p
			}
		}
	}
	if 2*alive > len(c.peers) {
		c.leader = next
	} else {
		c.leader = nil
	}
}

// finishTransfers completes the transfers to living stores. The others keep their slots until they time out.
func (pd *PD) finishTransfers() {
	pd.operators = slices.DeleteFunc(pd.operators, func(o *operator) bool {
		if pd.config.Now().Sub(o.startAt) > operatorTimeout {
			return true
		}
		if o.cell.leader != nil && o.target.pending == 0 && pd.runs(o.target) {
			if o.cell.leader != o.target {
				pd.transferred++
			}
			o.cell.leader = o.target
			return true
		}
		return false
	})
}

// scheduleCell changes at most one replica of a cell, and reports whether it did. count is the number of replicas on
// each store.
func (pd *PD) scheduleCell(c *cell, count map[uint64]int) bool {
	if c.leader == nil {
		return false
	}
	for _, p := range c.peers {
		if pd.shouldRemovePeer(c, p) {
			c.removePeer(p) // before there is a replacement, like the real PD
			count[p.store]--
			return true
		}
	}
	for _, p := range c.peers {
		if pd.storeOf(p).state == down {
			return pd.drainPeer(c, p, count)
		}
	}
	return len(c.peers) < pd.config.MaxReplicas && pd.addPeer(c, count)
}

// peerDowntime returns for how long a cell's leader has missed a peer, or 0 if the peer's store runs. A leader that has
// just started has not waited yet.
func (pd *PD) peerDowntime(c *cell, p *peer) time.Duration {
	s := pd.storeOf(p)
	if s == nil || s.running {
		return 0
	}
	if c.leader != nil {
		if leader := pd.storeOf(c.leader); leader != nil && leader.started.After(s.stopped) {
			return max(pd.config.Now().Sub(leader.started), 1)
		}
	}
	return pd.downtime(s)
}

// downtime returns how long ago a store that does not run has stopped, and at least 1 ns.
func (pd *PD) downtime(s *store) time.Duration { return max(pd.config.Now().Sub(s.stopped), 1) }

// shouldRemovePeer reports whether PD removes a dead peer. The cell must report the peer as down, and PD must
// not have heard from its store for too long. A newly elected leader has not heard from the store at all.
func (pd *PD) shouldRemovePeer(c *cell, p *peer) bool {
	s := pd.storeOf(p)
	return s.state == up && pd.peerDowntime(c, p) >= pd.config.PeerDownAfter &&
		(s.heartbeat.IsZero() || pd.config.Now().Sub(s.heartbeat) >= pd.config.DownAfter)
}

// drainPeer moves a peer off a Down store. The old peer is removed as soon as another one has the data, so
// the store's list of cells is empty while the copy is still pending. Without a spare store nothing happens,
// and PD does not say why.
func (pd *PD) drainPeer(c *cell, p *peer, count map[uint64]int) bool {
	if len(c.peers) <= pd.config.MaxReplicas && !pd.addPeer(c, count) {
		return false
	}
	for _, other := range c.peers {
		if other != p && other.pending == 0 {
			c.removePeer(p)
			count[p.store]--
			pd.electCellLeader(c)
			break
		}
	}
	return true
}

// addPeer adds a replica to the running Up store with the fewest replicas that has none of this cell. It
// reports whether there is such a store.
func (pd *PD) addPeer(c *cell, count map[uint64]int) bool {
	var target *store
	for _, s := range pd.stores {
		if s.state == up && s.running && c.peerOn(s.id) == nil && (target == nil || count[s.id] < count[target.id]) {
			target = s
		}
	}
	if target == nil {
		return false
	}
	c.peers = append(c.peers, &peer{id: pd.nextID(), store: target.id, pending: max(pd.config.PendingSteps, 0)})
	c.confVer++
	count[target.id]++
	pd.copied++
	return true
}
