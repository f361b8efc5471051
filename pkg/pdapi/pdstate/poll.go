// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Fetch asks PD right now, for decisions that need more than a snapshot. The answer includes the cells. last
// may be nil. Fetch never returns nil; a failure is in Err.
func Fetch(ctx context.Context, client pdapi.Client, last *Snapshot, limit time.Duration, now time.Time) *Snapshot {
	return nextSnapshot(ctx, client, Target{WantCells: true, HeartbeatLimit: limit}, last, now)
}

// nextSnapshot polls a PD once. It builds the next snapshot from the answer and the last snapshot, which may
// be nil. An idle cluster takes four requests, of which one verifies PD's identity.
func nextSnapshot(ctx context.Context, client pdapi.Client, t Target, last *Snapshot, now time.Time) *Snapshot {
	next, err := queryPD(ctx, client, t, last, now)
	if err == nil {
		next.HeartbeatLimit = t.HeartbeatLimit
		next.LastCopy = lastCopy(last, next)
		return next
	}
	failed := failedSnapshot(last, t, now, err)
	if !next.MembersAt.IsZero() {
		failed.Members, failed.MembersAt = next.Members, next.MembersAt
	}
	return failed
}

// failedSnapshot returns the last snapshot with a new failure.
func failedSnapshot(last *Snapshot, t Target, now time.Time, err error) *Snapshot {
	failed := Snapshot{}
	if last != nil {
		failed = *last
	}
	if failed.Err == nil {
		failed.FailedSince, failed.Failures = now, 0
	}
	failed.Err, failed.HeartbeatLimit = err, t.HeartbeatLimit
	failed.Failures++
	return &failed
}

// queryPD never returns nil. With an error, the snapshot contains at most the members.
func queryPD(ctx context.Context, client pdapi.Client, t Target, last *Snapshot, now time.Time) (*Snapshot, error) {
	s := &Snapshot{At: now}
	endpoint, system, err := client.Leader(ctx)
	if foreign := (*pdapi.ForeignError)(nil); errors.As(err, &foreign) {
		s.Members, s.MembersAt = foreign.Members, now
		return s, err
	}
	if err != nil && !errors.Is(err, pdapi.ErrUnknown) {
		return s, err // no PD answers, so none can list the members
	}
	members, membersErr := client.Members(ctx)
	if membersErr == nil {
		s.Members, s.MembersAt = members, now
	}
	if err != nil {
		return s, err
	}
	if membersErr != nil {
		return s, membersErr
	}
	s.LeaderEndpoint, s.System = endpoint, system
	if !system.AlreadyBootstrapped {
		if last != nil && last.System.AlreadyBootstrapped {
			return s, fmt.Errorf("PD at %s says that the cluster is not bootstrapped, though it was: %w",
				endpoint, pdapi.ErrUnknown)
		}
	} else if err := s.queryStores(ctx, client, t, last); err != nil {
		return s, err
	}
	s.LeaderSince = leaderSince(last, s)
	s.Registered = registrationTimes(last, s)
	s.dropFalsePending(last)
	return s, nil
}

func (s *Snapshot) queryStores(ctx context.Context, client pdapi.Client, t Target, last *Snapshot) (err error) {
	if s.Stores, err = client.Stores(ctx); err != nil {
		return err
	}
	if last != nil {
		s.cellKeys = last.cellKeys
	}
	// Cells split but never merge, so their keys change only with their number.
	lacksKeys := t.WantKeys && len(s.cellKeys) != s.System.CellCount
	if t.Busy || t.WantCells || lacksKeys {
		if s.Cells, err = client.Cells(ctx); err != nil {
			return err
		}
		s.CellsAt = s.At
	}
	if lacksKeys {
		s.cellKeys = firstKeys(s.Cells)
	}
	return nil
}

// firstKeys returns the lowest non-empty key of each cell.
func firstKeys(cells []pdapi.Cell) [][]byte {
	keys := make([][]byte, len(cells))
	for i := range cells {
		if keys[i] = cells[i].Start; len(keys[i]) == 0 {
			keys[i] = []byte{0}
		}
	}
	return keys
}

// registrationTimes returns since when PD has listed each store, keeping the times that the last snapshot
// knows.
func registrationTimes(last, s *Snapshot) map[uint64]time.Time {
	out := make(map[uint64]time.Time, len(s.Stores))
	for i := range s.Stores {
		id := s.Stores[i].ID
		out[id] = s.At
		if last != nil && !last.Registered[id].IsZero() {
			out[id] = last.Registered[id]
		}
	}
	return out
}

// leaderSince returns since when the leader has led. It keeps the time from the last snapshot, unless there
// is another leader or there may have been an election.
func leaderSince(last, s *Snapshot) time.Time {
	if last == nil || last.Err != nil || last.LeaderEndpoint != s.LeaderEndpoint || hasForgottenHeartbeat(last, s) {
		return s.At
	}
	return last.LeaderSince
}

// hasForgottenHeartbeat reports whether PD no longer knows a heartbeat that it knew before. Its process has
// then restarted and been elected again.
func hasForgottenHeartbeat(last, s *Snapshot) bool {
	for i := range s.Stores {
		now := &s.Stores[i]
		if before := last.Store(now.ID); before != nil && s.Freshness(now) == Unheard &&
			last.Freshness(before) != Unheard {
			return true
		}
	}
	return false
}
