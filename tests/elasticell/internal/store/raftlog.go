// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"fmt"
	"log/slog"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/program"
)

// raftLog is the log as raft reads it. It is in memory, and the loop also writes it to the file. Snapshots
// are built separately.
type raftLog struct {
	*raft.MemoryStorage
	snapshot func() (*raftpb.Snapshot, error)
}

// Snapshot returns a snapshot, or an error if none is ready yet.
func (l *raftLog) Snapshot() (*raftpb.Snapshot, error) { return l.snapshot() }

// lastIndex ignores the error, because MemoryStorage always knows the last index.
func (l *raftLog) lastIndex() uint64 {
	i, _ := l.LastIndex()
	return i
}

// restoreLog restores the log from what was found on disk.
func restoreLog(s savedPeer) (*raft.MemoryStorage, error) {
	ms := raft.NewMemoryStorage()
	if len(s.Voters) > 0 {
		meta := raftpb.SnapshotMetadata{
			Index: &s.TruncIndex, Term: &s.TruncTerm, ConfState: &raftpb.ConfState{Voters: s.Voters},
		}
		if err := ms.ApplySnapshot(&raftpb.Snapshot{Metadata: &meta}); err != nil {
			return nil, fmt.Errorf("restore log of cell %d: %w", s.Cell.ID, err)
		}
	}
	if err := ms.Append(s.entries); err != nil {
		return nil, fmt.Errorf("restore log of cell %d: %w", s.Cell.ID, err)
	}
	return ms, ms.SetHardState(s.hard)
}

// quietLogger passes only raft's errors on.
type quietLogger struct{}

func (quietLogger) Debug(...any)            {}
func (quietLogger) Debugf(string, ...any)   {}
func (quietLogger) Info(...any)             {}
func (quietLogger) Infof(string, ...any)    {}
func (quietLogger) Warning(...any)          {}
func (quietLogger) Warningf(string, ...any) {}
func (quietLogger) Error(v ...any)          { slog.Error("raft: " + fmt.Sprint(v...)) }
func (quietLogger) Errorf(format string, v ...any) {
	slog.Error("raft: " + fmt.Sprintf(format, v...))
}
func (quietLogger) Fatal(v ...any) { program.Fatal("raft: " + fmt.Sprint(v...)) }
func (quietLogger) Fatalf(format string, v ...any) {
	program.Fatal("raft: " + fmt.Sprintf(format, v...))
}
func (quietLogger) Panic(v ...any)                 { panic(fmt.Sprint(v...)) }
func (quietLogger) Panicf(format string, v ...any) { panic(fmt.Sprintf(format, v...)) }
