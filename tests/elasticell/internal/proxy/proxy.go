// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/kv"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/listen"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/program"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/queue"
	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/wire"
)

// Proxy is one proxy process.
type Proxy struct {
	cfg       Config
	supported map[string]bool
	pd        *pdrpc.Client
	cluster   uint64
	routes    *routes
	backends  *backends
	workers   []*queue.Queue[*request]
	refused   *queue.Queue[*request] // by a store, or could not be sent
	done      chan struct{}

	crashOnNewLeader bool // CELL_CRASH_ON_NEW_PD_LEADER
}

// New returns a proxy that is not running yet.
func New(cfg Config) *Proxy {
	pd := pdrpc.NewClient(cfg.PDAddrs)
	p := &Proxy{
		cfg: cfg, supported: cfg.supportedCommands(), pd: pd, routes: &routes{pd: pd},
		backends: &backends{all: map[string]*backend{}},
		refused:  queue.New[*request](), done: make(chan struct{}),
		crashOnNewLeader: os.Getenv("CELL_CRASH_ON_NEW_PD_LEADER") != "",
	}
	for range cfg.WorkerCount {
		p.workers = append(p.workers, queue.New[*request]())
	}
	return p
}

// Run serves until ctx ends or the routes cannot be fetched. It needs PD to start, and later serves from the
// routes it knows.
func (p *Proxy) Run(ctx context.Context) error {
	defer p.pd.Close()
	var info pdrpc.InfoResponse
	if err := p.pd.Call(ctx, "Info", &pdrpc.InfoRequest{}, &info); err != nil {
		return fmt.Errorf("get init params failed: %w", err)
	}
	p.cluster, p.routes.init = info.ClusterID, info.Init
	notify, err := net.Listen("tcp", p.cfg.AddrNotify)
	if err != nil {
		return fmt.Errorf("listen on addrNotify: %w", err)
	}
	defer notify.Close()
	news := make(chan pdrpc.Notification, 32)
	go p.receiveNotifications(notify, news)
	if err := p.pd.Call(ctx, "Watch", &pdrpc.WatchRequest{Addr: p.cfg.AddrNotify}, &pdrpc.Empty{}); err != nil {
		return fmt.Errorf("register at pd: %w", err)
	}
	clients, err := net.Listen("tcp", p.cfg.Addr)
	if err != nil {
		return fmt.Errorf("listen on addr: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer close(p.done)
	for _, requests := range p.workers {
		go p.runWorker(requests)
	}
	go p.retryRefused()
	go listen.Serve(ctx, clients, p.serveClient)
	slog.Info("proxy serves", "addr", p.cfg.Addr)
	go p.sendHeartbeats(ctx, news)
	return p.applyNotifications(ctx, news)
}

// request is a command for one key that no store has answered yet. It outlives its client.
type request struct {
	command [][]byte
	reply   func([]byte)
	epoch   uint64 // of the routes when the command arrived or was last sent
}

// key returns the command's key, or nil if it has none.
func (r *request) key() []byte {
	if len(r.command) == 1 {
		return nil
	}
	return r.command[1]
}

// handleCommand starts to execute a client's command.
func (p *Proxy) handleCommand(command [][]byte, reply func([]byte)) {
	name := strings.ToLower(string(command[0]))
	switch {
	case !p.supported[name]:
		reply(kv.ErrorReply("command not support: " + name))
	case name == "mget" && len(command) < 3:
		reply(kv.ErrorReply("invalid command"))
	case name == "mget":
		p.handleMGet(command[1:], reply)
	default:
		p.enqueue(&request{command: command, reply: reply, epoch: p.routes.currentEpoch()})
	}
}

// handleMGet gets each key separately, and answers when all replies have arrived. An error looks like a
// missing value.
func (p *Proxy) handleMGet(keys [][]byte, reply func([]byte)) {
	var mu sync.Mutex
	parts, missing := make([][]byte, len(keys)), len(keys)
	for i, key := range keys {
		p.enqueue(&request{
			command: [][]byte{[]byte("get"), key}, epoch: p.routes.currentEpoch(), reply: func(part []byte) {
				mu.Lock()
				defer mu.Unlock()
				if part[0] == '-' {
					part = kv.NullReply
				}
				parts[i] = part
				if missing--; missing == 0 {
					reply(kv.ArrayReply(parts))
				}
			},
		})
	}
}

// enqueue queues a command with the worker of its cell, so that commands for one cell are sent in the order
// in which they arrived.
func (p *Proxy) enqueue(r *request) {
	route, _ := p.routes.routeForKey(r.key())
	p.workers[route.Cell.ID&uint64(len(p.workers)-1)].Put(r)
}

func (p *Proxy) runWorker(requests *queue.Queue[*request]) {
	for batch := requests.Take(p.done); batch != nil; batch = requests.Take(p.done) {
		for _, r := range batch {
			if err := p.sendToStore(r); err != nil {
				slog.Debug("command not sent", "error", err)
				p.refused.Put(r)
			}
		}
	}
}

var errNoRoute = errors.New("nobody leads the cell")

// sendToStore sends a command to the store that leads its cell.
func (p *Proxy) sendToStore(r *request) error {
	route, found := p.routes.routeForKey(r.key())
	if !found && r.key() == nil {
		program.Fatal("panic: runtime error: invalid memory address or nil pointer dereference",
			"command", string(r.command[0]))
	}
	if route.Leader.ClientAddress == "" {
		return errNoRoute
	}
	store, err := p.backends.connectionTo(route.Leader.ClientAddress)
	if err != nil {
		return err
	}
	r.epoch = p.routes.currentEpoch()
	return store.send(wire.Request{Cluster: p.cluster, Cell: route.Cell.ID, Args: r.command}, func(resp wire.Response) {
		switch {
		case resp.Error != "":
			r.reply(kv.ErrorReply(resp.Error))
		case resp.Refused:
			p.refused.Put(r)
		default:
			r.reply(resp.Reply)
		}
	})
}

// retryPause keeps commands that are retried over and over from using a whole CPU.
const retryPause = 10 * time.Millisecond

// retryRefused retries commands that a store has refused or that could not be sent. It waits for the next
// notification from PD, whatever that is about. PD sends none if a store returns and leads the same cells.
// From then on, a command that could not be sent is retried until it can.
func (p *Proxy) retryRefused() {
	for batch := p.refused.Take(p.done); batch != nil; batch = p.refused.Take(p.done) {
		now := p.routes.currentEpoch()
		for _, r := range batch {
			if r.epoch < now {
				p.enqueue(r)
			} else {
				p.refused.Put(r)
			}
		}
		time.Sleep(retryPause)
	}
}
