// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pdsim is an in-memory PD that behaves like Elasticell's real one, for tests, benchmarks and simulations.
//
// Nothing happens by itself. The caller controls the stores (AddStore, Heartbeat), the elections (Elect), PD's
// scheduler (Step) and the time (Config.Now). A PD costs a few kilobytes and no goroutine, so a thousand of
// them fit into one Farm.
package pdsim

import (
	"fmt"
	"hash/fnv"
	"sync"
	"time"
)

// Mode determines how a member answers.
type Mode int

// The modes of a member.
const (
	// Healthy members answer normally.
	Healthy Mode = iota
	// Unresponsive members accept requests but never answer.
	Unresponsive
	// Garbage members answer HTTP 200 with content that is not PD's.
	Garbage
	// Refusing members answer every request under /pd with code 1.
	Refusing
	// Panicking members answer every request under /pd with HTTP 500 and the text of a panic, whether or not
	// there is a leader.
	Panicking
)

// Config configures a PD. The zero value is one member, 3 replicas and the real time.
type Config struct {
	// Members are the names of the members. The first one leads. Default "pd-0".
	Members []string
	// ClientURL and PeerURL return a member's advertised URLs. Default http://<name>:2379 and
	// http://<name>:2380.
	ClientURL, PeerURL func(name string) string
	// ClusterID is the ID that PD chose for the cluster. Default 1.
	ClusterID uint64
	// Now is PD's clock.
	Now func() time.Time
	// Cells is the number of cells that the first store creates. Default 1, as in the real PD, where this
	// cell is split later.
	Cells int
	// MaxReplicas is the number of replicas of each cell. Default 3.
	MaxReplicas int
	// ReplicaSize is what a replica takes on a disk, in bytes. By default, the disks stay empty.
	ReplicaSize uint64
	// TransferLimit is the maximum number of leader transfers in flight. Default 1.
	TransferLimit int
	// PendingSteps is the number of steps for which a new replica is pending. Default 1; negative for none.
	PendingSteps int
	// MovesPerStep is the maximum number of cells whose replicas change in one step. Default 2.
	MovesPerStep int
	// PeerDownAfter is the time after which cells report the peers on a stopped store as down. Default 5 min.
	PeerDownAfter time.Duration
	// DownAfter is the time without a heartbeat after which PD removes a store's peers. Default 1 h.
	DownAfter time.Duration
	// MemberPause is how long etcd refuses further changes after a membership change. Default 5 s; negative
	// for not at all.
	MemberPause time.Duration
	// RequireQuorum makes etcd unhealthy, and makes it refuse membership changes, while a majority of the
	// members is down.
	RequireQuorum bool
	// KeepCalls is the number of calls to record. All calls are counted. Default 1,000; negative for none.
	KeepCalls int
	// OnCall is called for every request before it is answered.
	OnCall func(Call)
}

func (c *Config) setDefaults() {
	if len(c.Members) == 0 {
		c.Members = []string{"pd-0"}
	}
	if c.ClientURL == nil {
		c.ClientURL = func(name string) string { return "http://" + name + ":2379" }
	}
	if c.PeerURL == nil {
		c.PeerURL = func(name string) string { return "http://" + name + ":2380" }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	setIfZero(&c.ClusterID, 1)
	setIfZero(&c.Cells, 1)
	setIfZero(&c.MaxReplicas, 3)
	setIfZero(&c.TransferLimit, 1)
	setIfZero(&c.PendingSteps, 1)
	setIfZero(&c.MovesPerStep, 2)
	setIfZero(&c.PeerDownAfter, 5*time.Minute)
	setIfZero(&c.DownAfter, time.Hour)
	setIfZero(&c.MemberPause, 5*time.Second)
	setIfZero(&c.KeepCalls, 1000)
}

func setIfZero[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// PD is the placement driver of one cluster, with all its members.
type PD struct {
	config Config

	mu      sync.Mutex
	members []*member
	// leader is the name in the leader's record. The record remains after the leader's process stops, until
	// the next election.
	leader       string
	memberChange time.Time

	isolated     bool // from the stores
	bootstrapped bool
	stores       []*store
	cells        []*cell
	operators    []*operator
	lastID       uint64
	// copied counts the replicas that PD has added, transferred the leaders that were moved on request.
	copied, transferred int

	calls calls
}

// member is a PD process and its entry in etcd's membership.
type member struct {
	id      uint64
	name    string
	peerURL string
	client  string

	started     bool // has run at least once, so etcd knows its name
	running     bool
	needsVolume bool // stopped, and its launcher is waiting for another volume
	removed     bool // from the membership; the process may still run
	wedged      bool // lost its leadership but kept running; it never campaigns again
	// anyAddress is set if the member listens on 0.0.0.0. Followers then forward to themselves.
	anyAddress bool
	mode       Mode
	changed    chan struct{} // closed when the mode changes, to release waiting requests
}

// New returns a PD whose members are all running and whose first member leads.
func New(config Config) *PD {
	config.setDefaults()
	pd := &PD{config: config, lastID: 0}
	pd.calls.keep = config.KeepCalls
	for _, name := range config.Members {
		m := pd.newMember(name, config.PeerURL(name))
		m.started, m.running = true, true
		pd.members = append(pd.members, m)
	}
	pd.leader = config.Members[0]
	return pd
}

func (pd *PD) newMember(name, peerURL string) *member {
	h := fnv.New64a()
	fmt.Fprintf(h, "%s %d", peerURL, pd.config.Now().UnixNano())
	return &member{
		id: h.Sum64(), name: name, peerURL: peerURL, client: pd.config.ClientURL(name), changed: make(chan struct{}),
	}
}

// findMember returns the latest member with a name, even if it was removed.
func (pd *PD) findMember(name string) *member {
	for i := len(pd.members) - 1; i >= 0; i-- {
		if pd.members[i].name == name {
			return pd.members[i]
		}
	}
	panic("pdsim: there is no member " + name)
}

// listedMembers returns the members in etcd's membership.
func (pd *PD) listedMembers() []*member {
	out := make([]*member, 0, len(pd.members))
	for _, m := range pd.members {
		if !m.removed {
			out = append(out, m)
		}
	}
	return out
}

// Endpoints returns the advertised client URLs of all listed members that have started.
func (pd *PD) Endpoints() []string {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	var urls []string
	for _, m := range pd.listedMembers() {
		if m.started {
			urls = append(urls, m.client)
		}
	}
	return urls
}

// Leader returns the name in the leader's record, or "" if there is none.
func (pd *PD) Leader() string {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return pd.leader
}

// SetMode changes how a member answers from the next request on. Requests held by an unresponsive member are
// dropped.
func (pd *PD) SetMode(name string, mode Mode) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	m := pd.findMember(name)
	m.mode = mode
	close(m.changed)
	m.changed = make(chan struct{})
}

// SetAllModes changes how all members answer.
func (pd *PD) SetAllModes(mode Mode) {
	for _, m := range pd.processNames() {
		pd.SetMode(m, mode)
	}
}

func (pd *PD) processNames() []string {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	var names []string
	for _, m := range pd.members {
		if m.name != "" {
			names = append(names, m.name)
		}
	}
	return names
}

// ListenOnAnyAddress makes a member advertise 0.0.0.0. While it leads, every follower answers "redirect to
// not leader".
func (pd *PD) ListenOnAnyAddress(name string) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	pd.findMember(name).anyAddress = true
}

// StopMember stops a member's process. If it was the leader, its record remains until the next election, and
// followers answer "redirect failed".
func (pd *PD) StopMember(name string) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	m := pd.findMember(name)
	m.running, m.wedged, m.needsVolume = false, false, false
}

// RequireNewVolume stops a member's process. Until the member starts again or is removed, its launcher reports
// that it needs another volume.
func (pd *PD) RequireNewVolume(name string) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	m := pd.findMember(name)
	m.running, m.needsVolume = false, true
}

// StartMember starts a process, either again or for the first time after AddMember. It fails if the member is
// not listed, just as the real process would exit.
func (pd *PD) StartMember(name string) error {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	peerURL := pd.config.PeerURL(name)
	for _, m := range pd.listedMembers() {
		if m.peerURL != peerURL {
			continue
		}
		m.name, m.client = name, pd.config.ClientURL(name)
		m.started, m.running, m.needsVolume = true, true, false
		return nil
	}
	return fmt.Errorf("member %s is not on the list of members: add %s first", name, peerURL)
}

// ExpireLeaderLease deletes the leader's record. Every member then answers with a panic.
func (pd *PD) ExpireLeaderLease() {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	pd.leader = ""
}

// SetIsolated cuts PD off from the stores, or reconnects it. The stores keep serving.
func (pd *PD) SetIsolated(isolated bool) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	pd.isolated = isolated
}

// Wedge takes the leadership away from a member without stopping its process. The member never campaigns
// again until it is restarted.
func (pd *PD) Wedge(name string) {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	pd.findMember(name).wedged = true
	if pd.leader == name {
		pd.leader = ""
	}
}

// Elect makes a member the leader. The new leader knows no heartbeats, statistics, cell leaders or operators,
// and allocates IDs from the next thousand. A wedged, removed or stopped member cannot be elected.
func (pd *PD) Elect(name string) error {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	m := pd.findMember(name)
	if m.wedged || m.removed || !m.running {
		return fmt.Errorf("member %s cannot be elected: wedged %v, removed %v, running %v", name, m.wedged,
			m.removed, m.running)
	}
	pd.leader = name
	pd.operators = nil
	pd.lastID = (pd.lastID/1000 + 1) * 1000
	for _, s := range pd.stores {
		s.resetLeaderMemory()
	}
	for _, c := range pd.cells {
		c.reported = false
	}
	return nil
}
