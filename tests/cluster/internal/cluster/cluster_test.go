// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

// newStoppedCluster returns a cluster with a state folder, but without running programs.
func newStoppedCluster(t *testing.T) *Cluster {
	t.Helper()
	dirs := layout.Dirs(t.TempDir())
	c := &Cluster{dirs: dirs}
	require.NoError(t, c.update(func(s *State) {
		s.Setup = render.Setup{Options: layout.Options{Name: "test", Nodes: 2}, Dirs: dirs, OnHost: true}
		for _, n := range s.Setup.Options.RealNodes() {
			s.Nodes = append(s.Nodes, NodeState{Node: n})
		}
	}))
	require.NoError(t, c.makeDirs())
	return c
}

func TestStateIsSaved(t *testing.T) {
	c := newStoppedCluster(t)
	require.NoError(t, c.updateNode("node-2", func(n *NodeState) { n.Cut = true }))
	loaded, err := Load(c.dirs)
	require.NoError(t, err)
	assert.Equal(t, c.State(), loaded.State())
	n, err := loaded.node("node-2")
	require.NoError(t, err)
	assert.True(t, n.Cut)
	_, err = loaded.node("node-9")
	assert.ErrorContains(t, err, `no node "node-9": there are [node-1 node-2]`)
}

func TestLoad(t *testing.T) {
	dirs := layout.Dirs(t.TempDir())
	_, err := Load(dirs)
	require.ErrorIs(t, err, ErrNotFound)
	require.NoError(t, os.WriteFile(dirs.StateFile(), []byte("{"), 0o600))
	_, err = Load(dirs)
	require.Error(t, err)
	assert.NotErrorIs(t, err, ErrNotFound)
}

func TestFindRunningCluster(t *testing.T) {
	self, err := host.ProcessOf(os.Getpid())
	require.NoError(t, err)
	alive := Component{Name: render.Etcd, Process: self}
	dead := Component{Name: render.Etcd, Process: host.Process{PID: self.PID, Start: self.Start + 1}}
	tests := []struct {
		name    string
		state   func(*State)
		change  func(*render.Setup)
		reused  bool
		wantErr string
	}{
		{
			name: "whole", state: func(s *State) { s.Complete, s.Components = true, []Component{alive} },
			change: func(*render.Setup) {}, reused: true,
		},
		{
			name: "other port", state: func(s *State) { s.Complete = true },
			change: func(s *render.Setup) { s.Ports.API = 1 }, reused: true,
		},
		{
			name: "cut short", state: func(s *State) { s.Components = []Component{alive} },
			change: func(*render.Setup) {},
		},
		{
			name: "something died", state: func(s *State) { s.Complete, s.Components = true, []Component{alive, dead} },
			change: func(*render.Setup) {},
		},
		{
			name: "other settings", state: func(s *State) { s.Complete = true },
			change: func(s *render.Setup) { s.Options.Nodes = 5 }, wantErr: "runs with other settings",
		},
		{
			name:   "other settings of a dead one",
			state:  func(s *State) { s.Complete, s.Components = true, []Component{dead} },
			change: func(s *render.Setup) { s.Options.Nodes = 5 },
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newStoppedCluster(t)
			require.NoError(t, c.update(tt.state))
			setup := c.setup()
			tt.change(&setup)
			got, err := findRunningCluster(setup, NewReport(io.Discard))
			if tt.wantErr != "" {
				require.ErrorContains(t, err, tt.wantErr)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, tt.reused, got != nil)
		})
	}
}

func TestStartAndAwait(t *testing.T) {
	c := newStoppedCluster(t)
	sleeper, err := c.startComponent(launchSpec{name: "sleeper", args: []string{"sleep", "60"}})
	require.NoError(t, err)
	t.Cleanup(func() { _ = sleeper.Process.Kill() })
	require.NoError(t, sleeper.await(t.Context(), time.Minute, "wait", func(context.Context) error { return nil }))
	loaded, err := Load(c.dirs)
	require.NoError(t, err)
	assert.Equal(t, []Component{sleeper.Component}, loaded.State().Components)
	assert.Empty(t, loaded.State().deadComponents())

	broken, err := c.startComponent(launchSpec{name: "broken", args: []string{"sh", "-c", "echo no such luck; exit 1"}})
	require.NoError(t, err)
	err = broken.await(t.Context(), time.Minute, "wait for it", func(context.Context) error {
		return errors.New("not ready")
	})
	for _, part := range []string{"wait for it", "not ready", "the program ended", "no such luck", broken.Log} {
		assert.ErrorContains(t, err, part)
	}
	assert.Equal(t, []Component{broken.Component}, c.State().deadComponents())

	err = sleeper.await(t.Context(), time.Millisecond, "wait", func(context.Context) error {
		return errors.New("not ready")
	})
	assert.ErrorIs(t, err, context.DeadlineExceeded)

	again, err := c.startComponent(launchSpec{name: "broken", args: []string{"true"}})
	require.NoError(t, err)
	<-again.ended
	assert.Len(t, c.State().Components, 2, "a component that is started again takes its own place")
	require.NoError(t, c.forgetComponents(""))
	assert.Empty(t, c.State().Components)
}

func TestStatusShowsDeadComponents(t *testing.T) {
	c := newStoppedCluster(t)
	log := c.dirs.Log(render.Scheduler, "")
	require.NoError(t, os.WriteFile(log, []byte("early\n1\n2\n3\n4\npanic: out of luck\n"), 0o600))
	require.NoError(t, c.update(func(s *State) {
		s.Complete = true
		s.Components = []Component{{Name: render.Scheduler, Process: host.Process{PID: -1}, Log: log}}
	}))
	status := c.Status(t.Context())
	assert.False(t, status.Healthy)
	assert.Error(t, status.Err())
	var out bytes.Buffer
	require.NoError(t, status.Write(&out))
	assert.Contains(t, out.String(), "DEAD")
	assert.Contains(t, out.String(), "panic: out of luck")
	assert.NotContains(t, out.String(), "early", "the end of the log alone")
}

func TestNodeCondition(t *testing.T) {
	assert.Equal(t, "running", nodeCondition(NodeState{}))
	assert.Equal(t, "stopped", nodeCondition(NodeState{Stopped: true}))
	assert.Equal(t, "cut", nodeCondition(NodeState{Cut: true}))
	assert.Equal(t, "stopped,cut", nodeCondition(NodeState{Stopped: true, Cut: true}))
}

func TestCheckOwnFolder(t *testing.T) {
	dirs := layout.Dirs(t.TempDir())
	require.NoError(t, checkOwnFolder(dirs), "empty")
	require.NoError(t, checkOwnFolder(dirs+"/none"), "absent")
	require.NoError(t, os.WriteFile(filepath.Join(string(dirs), "precious"), nil, 0o600))
	require.ErrorContains(t, checkOwnFolder(dirs), "no cluster's")
	require.NoError(t, os.WriteFile(dirs.StateFile()+newSuffix, nil, 0o600))
	require.NoError(t, checkOwnFolder(dirs), "an up that was killed while it wrote its first state")
}

func TestContainerLeftovers(t *testing.T) {
	dirs := layout.Dirs(t.TempDir())
	socket := filepath.Join(t.TempDir(), "shim")
	for _, file := range []string{
		taskDir(dirs, "node-1") + "/c1/address", taskDir(dirs, "node-2") + "/c2/address", socket,
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte("unix://"+socket), 0o600))
	}
	assert.Equal(t, []string{"c1", "c2"}, containerIDs(dirs, "*"))
	assert.Equal(t, []string{"c2"}, containerIDs(dirs, "node-2"))
	removeShimSockets(dirs, "node-1")
	assert.NoFileExists(t, socket)
}

func TestReportPhases(t *testing.T) {
	var out bytes.Buffer
	r := NewReport(&out)
	require.NoError(t, r.RunPhase("first", func() error { return nil }))
	require.Error(t, r.RunPhase("second", func() error { return errors.New("no") }))
	require.Len(t, r.Phases(), 1)
	assert.Equal(t, "first", r.Phases()[0].Name)
	assert.Equal(t, 1, strings.Count(out.String(), "\n"))
}

func TestBareAPIServerHasNoNodes(t *testing.T) {
	c := newStoppedCluster(t)
	_, err := c.AddNode(t.Context(), "")
	assert.ErrorContains(t, err, "bare apiserver")
	_, err = c.LoadImages(t.Context(), []string{"x"})
	assert.ErrorContains(t, err, "bare apiserver")
	_, _, err = c.RunCommand("", []string{"true"})
	assert.ErrorContains(t, err, "bare apiserver")
}
