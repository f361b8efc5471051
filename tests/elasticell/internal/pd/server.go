// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/rpc"
	"sync"
	"sync/atomic"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/pdrpc"
)

// Server is one PD process.
type Server struct {
	cfg        Config
	backend    *etcdBackend
	leading    atomic.Pointer[cluster] // set while this PD leads
	everLed    bool                    // used only by the goroutine of runElections
	leaderConn leaderConn

	mu          sync.Mutex
	seen        observation
	known       bool
	seenChanged chan struct{}
}

// New returns a PD that is not running yet.
func New(cfg Config) *Server {
	return &Server{cfg: cfg, seenChanged: make(chan struct{})}
}

// Run serves until ctx ends. It returns early only if PD cannot start. The RPC port opens first and stays
// open whatever happens to etcd. So a removed member that restarts hangs its clients, as in upstream.
func (s *Server) Run(ctx context.Context) error {
	listener, err := net.Listen("tcp", s.cfg.AddrRPC)
	if err != nil {
		return fmt.Errorf("listen on -addr-rpc: %w", err)
	}
	defer listener.Close()
	server := rpc.NewServer()
	if err := server.RegisterName(pdrpc.Service, &handlers{s}); err != nil {
		return fmt.Errorf("register RPC service: %w", err)
	}
	go func() { _ = pdrpc.NewServer(server).Serve(listener) }()

	s.backend, err = startEtcd(s.cfg, s.httpHandlers())
	if err != nil {
		return err
	}
	select {
	case <-s.backend.etcd.Server.ReadyNotify():
	case <-s.backend.etcd.Server.StopNotify():
		slog.Error("the embedded etcd has ended: this member was permanently removed from the cluster; " +
			"the process stays")
		<-ctx.Done()
		return nil
	case <-ctx.Done():
		s.backend.etcd.Close()
		return nil
	}
	slog.Info("PD has joined", "name", s.cfg.Name, "member", s.backend.etcd.Server.MemberID().String())
	var wg sync.WaitGroup
	for _, loop := range []func(context.Context){s.watchLeader, s.runElections, s.refreshMembers} {
		wg.Go(func() { loop(ctx) })
	}
	<-ctx.Done()
	wg.Wait()
	s.backend.etcd.Close()
	return nil
}

// refreshMembers keeps the list of the other members up to date.
func (s *Server) refreshMembers(ctx context.Context) {
	for ctx.Err() == nil {
		s.backend.rememberMembers()
		sleep(ctx, time.Second)
	}
}

func (s *Server) httpHandlers() map[string]http.Handler {
	return map[string]http.Handler{
		"/pd/":           http.HandlerFunc(s.serveAPI),
		"/health":        http.HandlerFunc(s.serveHealth),
		"/v2/members":    http.HandlerFunc(s.serveMembers),
		"/v2/stats/self": http.HandlerFunc(s.serveSelfStats),
	}
}
