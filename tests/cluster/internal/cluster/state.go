// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package cluster brings clusters up and down, and simulates what can happen to nodes.
package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

// NodeState is a node and what commands have done to it.
type NodeState struct {
	layout.Node
	Stopped bool `json:"stopped"` // by `node stop`
	Cut     bool `json:"cut"`     // by `node cut`
}

// Component is a program that was started and should run.
type Component struct {
	Name    string       `json:"name"`
	Node    string       `json:"node,omitempty"` // empty for the control plane
	Process host.Process `json:"process"`
	Log     string       `json:"log"`
}

// State is the recorded state of a cluster. Each process is recorded as soon as it runs. So even if an `up`
// is killed, the next command knows everything it has left behind.
type State struct {
	Setup      render.Setup `json:"setup"`
	Nodes      []NodeState  `json:"nodes"`
	Components []Component  `json:"components"`
	Complete   bool         `json:"complete"` // `up` has completed

	// Kernel contains the machine's settings that kubelets have changed, with their previous values.
	Kernel map[string]string `json:"kernel,omitempty"`
}

// Cluster is a cluster whose state is loaded.
type Cluster struct {
	dirs layout.Dirs

	mu    sync.Mutex // guards state; several nodes start at once
	state State
}

// ErrNotFound means that there is no such cluster.
var ErrNotFound = errors.New("no such cluster")

// Load loads the state that `up` has recorded. If there is none, the error is [ErrNotFound].
func Load(dirs layout.Dirs) (*Cluster, error) {
	data, err := os.ReadFile(dirs.StateFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w in %s: bring one up with `cell-cluster up`, "+
			"or say which with --name or --state-dir", ErrNotFound, string(dirs))
	}
	if err != nil {
		return nil, fmt.Errorf("read cluster's state: %w", err)
	}
	c := &Cluster{dirs: dirs}
	if err := json.Unmarshal(data, &c.state); err != nil {
		return nil, fmt.Errorf("read cluster's state %s: %w", dirs.StateFile(), err)
	}
	return c, nil
}

// State returns a copy of the state.
func (c *Cluster) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.state
	s.Nodes, s.Components = slices.Clone(s.Nodes), slices.Clone(s.Components)
	return s
}

// newSuffix marks a state file that is still being written.
const newSuffix = ".new"

// update changes the state and saves it.
func (c *Cluster) update(change func(*State)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.state)
	data, err := json.MarshalIndent(c.state, "", "  ")
	if err != nil {
		return fmt.Errorf("write cluster's state: %w", err)
	}
	file := c.dirs.StateFile()
	if err := os.WriteFile(file+newSuffix, data, 0o600); err != nil {
		return fmt.Errorf("write cluster's state: %w", err)
	}
	if err := os.Rename(file+newSuffix, file); err != nil {
		return fmt.Errorf("write cluster's state: %w", err)
	}
	return nil
}

func (c *Cluster) setup() render.Setup { return c.state.Setup }

func (c *Cluster) name() string { return c.state.Setup.Options.Name }

// node returns the node with a name.
func (c *Cluster) node(name string) (NodeState, error) {
	state := c.State()
	var names []string
	for _, n := range state.Nodes {
		if n.Name == name {
			return n, nil
		}
		names = append(names, n.Name)
	}
	return NodeState{}, fmt.Errorf("no node %q: there are %v", name, names)
}

func (c *Cluster) updateNode(name string, change func(*NodeState)) error {
	return c.update(func(s *State) {
		for i := range s.Nodes {
			if s.Nodes[i].Name == name {
				change(&s.Nodes[i])
			}
		}
	})
}

// deadComponents lists the components that should run but do not.
func (s State) deadComponents() []Component {
	return slices.DeleteFunc(slices.Clone(s.Components), func(c Component) bool { return c.Process.IsAlive() })
}
