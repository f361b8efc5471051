// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
)

// tailLines is the number of log lines that an error contains.
const tailLines = 12

// launchSpec describes a component to start.
type launchSpec struct {
	name  string
	node  string // empty for the control plane
	netns string // empty for the machine's own
	args  []string
	env   []string
	files []*os.File
}

// startedComponent is a component that this process has started.
type startedComponent struct {
	Component
	ended <-chan struct{}
}

// startComponent starts a component and records it in the state.
func (c *Cluster) startComponent(l launchSpec) (*startedComponent, error) {
	daemon := host.Daemon{Args: l.args, NetNS: l.netns, Log: c.dirs.Log(l.name, l.node), Env: l.env, Files: l.files}
	process, ended, err := daemon.Start()
	if err != nil {
		return nil, err
	}
	component := Component{Name: l.name, Node: l.node, Process: process, Log: daemon.Log}
	err = c.update(func(s *State) {
		s.Components = slices.DeleteFunc(s.Components, func(old Component) bool {
			return old.Name == l.name && old.Node == l.node
		})
		s.Components = append(s.Components, component)
	})
	return &startedComponent{Component: component, ended: ended}, err
}

// await waits until condition returns no error. If the component ends, await fails at once. Its errors
// contain the end of the component's log.
func (r *startedComponent) await(
	ctx context.Context, timeout time.Duration, what string, condition func(context.Context) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := poll(ctx, r.ended, condition)
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w\n%s", what, err, r.logTail())
}

// logTail returns the end of the component's log, with the name of the log.
func (c Component) logTail() string {
	return fmt.Sprintf("the end of %s:\n    %s", c.Log, strings.Join(host.Tail(c.Log, tailLines), "\n    "))
}

const pollInterval = 50 * time.Millisecond

// poll repeats condition until it returns no error. If poll has to stop earlier, it returns the last error
// and the reason.
func poll(ctx context.Context, ended <-chan struct{}, condition func(context.Context) error) error {
	for {
		err := condition(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ended:
			return fmt.Errorf("the program ended: %w", err)
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		case <-time.After(pollInterval):
		}
	}
}
