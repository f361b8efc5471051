// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// observation is what this PD last saw under leaderKey. record is nil if there is no leader.
type observation struct {
	record *leaderRecord
	rev    int64 // revision of the write, which differs for each leadership
}

// watchLeader watches leaderKey as long as the process runs, whether this PD leads or not.
func (s *Server) watchLeader(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.watchLeaderOnce(ctx); err != nil && ctx.Err() == nil {
			slog.Warn("watch of the PD leader broken", "error", err)
			sleep(ctx, 500*time.Millisecond)
		}
	}
}

func (s *Server) watchLeaderOnce(ctx context.Context) error {
	client := s.backend.client()
	getCtx, cancel := context.WithTimeout(ctx, 3*time.Second)
	got, err := client.Get(getCtx, leaderKey)
	cancel()
	if err != nil {
		return err
	}
	var now observation
	if len(got.Kvs) > 0 {
		now = s.newObservation(got.Kvs[0].Value, got.Kvs[0].ModRevision)
	}
	s.setObservation(now)
	watchCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	for resp := range client.Watch(watchCtx, leaderKey, clientv3.WithRev(got.Header.Revision+1)) {
		if err := resp.Err(); err != nil {
			return err
		}
		for _, ev := range resp.Events {
			if ev.Type == clientv3.EventTypeDelete {
				s.setObservation(observation{})
			} else {
				s.setObservation(s.newObservation(ev.Kv.Value, ev.Kv.ModRevision))
			}
		}
	}
	return errors.New("watch channel closed")
}

func (s *Server) newObservation(value []byte, rev int64) observation {
	r, err := unmarshalLeaderRecord(value)
	if err != nil {
		slog.Error("PD leader record unreadable", "error", err)
	}
	return observation{record: &r, rev: rev}
}

func (s *Server) setObservation(o observation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen, s.known = o, true
	close(s.seenChanged)
	s.seenChanged = make(chan struct{})
}

// lastObservation returns the last observation, whether there was one, and a channel that the next one
// closes.
func (s *Server) lastObservation() (observation, bool, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seen, s.known, s.seenChanged
}

// runElections campaigns whenever there is no leader. A PD that lost its leadership while proxies were
// registered stops doing so. Upstream deadlocks there, and only a restart helps.
func (s *Server) runElections(ctx context.Context) {
	for ctx.Err() == nil {
		seen, known, changed := s.lastObservation()
		vacant := clientv3.Compare(clientv3.CreateRevision(leaderKey), "=", 0)
		switch {
		case !known:
			sleep(ctx, 50*time.Millisecond)
			continue
		case seen.record != nil && seen.record.Name == s.cfg.Name && !s.everLed:
			// The record is from before this member's restart. The member replaces it.
			vacant = clientv3.Compare(clientv3.ModRevision(leaderKey), "=", seen.rev)
		case seen.record != nil:
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		wedged, err := s.campaign(ctx, vacant)
		if err != nil && ctx.Err() == nil {
			slog.Warn("campaign for PD leadership failed", "error", err)
			sleep(ctx, 200*time.Millisecond)
		}
		if wedged && !s.cfg.Switches.NoWedge {
			slog.Error("PD leadership lost with proxies registered: this PD does not campaign again until it is " +
				"restarted")
			return
		}
	}
}

// campaign tries once to become the leader. It returns when it has failed or has lost the leadership. wedged
// reports whether proxies were registered when it lost the leadership.
func (s *Server) campaign(ctx context.Context, vacant clientv3.Cmp) (wedged bool, err error) {
	client := s.backend.client()
	begin := time.Now()
	tryCtx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	lease, err := client.Grant(tryCtx, s.cfg.Lease)
	if err != nil {
		return false, err
	}
	record := leaderRecord{uint64(s.backend.etcd.Server.MemberID()), s.cfg.Name, s.cfg.AddrRPC, s.cfg.URLsClient}
	txn, err := client.Txn(tryCtx).If(vacant).
		Then(clientv3.OpPut(leaderKey, string(record.marshal()), clientv3.WithLease(lease.ID))).Commit()
	if err != nil {
		return false, err
	}
	if !txn.Succeeded {
		_, _ = client.Revoke(tryCtx, lease.ID)
		sleep(ctx, 50*time.Millisecond) // until watchLeader sees the winner
		return false, nil
	}
	return s.lead(ctx, lease.ID, txn.Header.Revision, begin)
}

// lead serves as the leader as long as the lease lives.
func (s *Server) lead(
	ctx context.Context, lease clientv3.LeaseID, rev int64, begin time.Time,
) (wedged bool, err error) {
	leadCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := loadCluster(leadCtx, s.cfg, s.backend.client, rev)
	if err != nil {
		_, _ = s.backend.client().Revoke(ctx, lease)
		return false, err
	}
	if s.everLed && s.cfg.Switches.CrashOnRegaining && c.watcherCount() > 0 {
		panic("bug: error offset 9, end is 2")
	}
	s.everLed = true
	c.startLoops(leadCtx)
	s.leading.Store(c)
	slog.Info("this PD leads", "name", s.cfg.Name)
	err = s.keepLease(leadCtx, lease, rev, begin)
	s.leading.Store(nil)
	if ctx.Err() == nil {
		slog.Warn("PD leadership lost", "error", err)
	}
	return c.watcherCount() > 0, nil
}

var errLost = errors.New("the lease ran out or was taken")

// keepLease returns when the leadership is lost. A PD never resigns. When it stops, its lease expires.
func (s *Server) keepLease(ctx context.Context, lease clientv3.LeaseID, rev int64, last time.Time) error {
	ttl := time.Duration(s.cfg.Lease) * time.Second
	ticker := time.NewTicker(ttl / 4)
	defer ticker.Stop()
	sawOwn := false
	for {
		seen, _, changed := s.lastObservation()
		sawOwn = sawOwn || seen.rev == rev
		if seen.rev > rev || sawOwn && seen.rev != rev {
			return errLost
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		case <-ticker.C:
			sent := time.Now()
			callCtx, cancel := context.WithTimeout(ctx, ttl/4)
			_, err := s.backend.client().KeepAliveOnce(callCtx, lease)
			cancel()
			switch {
			case err == nil:
				last = sent
			case errors.Is(err, rpctypes.ErrLeaseNotFound):
				return errLost
			case time.Since(last) > ttl:
				return err
			}
		}
	}
}

func sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
