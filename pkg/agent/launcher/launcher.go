// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/atomicfile"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Network is the launcher's access to other members. Each question is answered within a few seconds.
type Network interface {
	// HasPDLeader reports whether PD has a leader. If not, detail describes what was observed instead.
	HasPDLeader() (leads bool, now string)
	// IsConnected reports whether the pod of another member answers.
	IsConnected(pod string) bool
	// ListMembers asks one PD for the list of PD's members.
	ListMembers(ctx context.Context, from startplan.PDMember) membership.Answer
	// MoveLeaders moves the last leaders away from the store in a pod. It tries until ctx ends.
	MoveLeaders(ctx context.Context, pod Pod) error
}

// Launcher starts the program of one pod.
type Launcher struct {
	Pod  Pod
	Plan startplan.Plan
	// MembershipPath is the file with PD's membership, AnnotationsPath the file with the pod's annotations.
	// Both are mounted into the pod. They may appear or change while the launcher waits.
	MembershipPath, AnnotationsPath string
	// LocationWait is how long to wait for the annotations before using a remembered location.
	LocationWait time.Duration
	// RetryInterval is the time between two checks, LogInterval the time between two log lines about the same
	// wait.
	RetryInterval, LogInterval time.Duration

	Network Network
	// WaitStatus, if set, publishes what the launcher is waiting for.
	WaitStatus *WaitStatus
	// RunProgram runs the program until it ends. When ctx ends, it asks the program to stop.
	RunProgram func(ctx context.Context, program string, argv []string) error
	Log        *slog.Logger
}

// ExitError is the exit of a program that failed. The program itself has logged the reason.
type ExitError struct{ Code int }

func (e ExitError) Error() string { return fmt.Sprintf("the program exited with code %d", e.Code) }

// The launcher restarts a program up to maxRestarts times within restartWindow. After that the kubelet restarts the
// container, with a delay of up to 5 minutes. If another store is down, that delay is an outage. One restart is not
// enough: a starting store exits each time a PD leader without a quorum fails to register it.
const (
	maxRestarts   = 4
	restartWindow = 10 * time.Minute
	// minStartInterval keeps a program that fails at once from using up its restarts in an instant.
	minStartInterval = time.Second
)

// Run runs the program, and restarts it after a failure, until it is told to stop or the program fails too
// often. It returns nil if ctx ends while it waits.
func (l *Launcher) Run(ctx context.Context) error {
	var restarts []time.Time
	for {
		nextStart := time.After(minStartInterval)
		err := l.waitAndRun(ctx)
		restarts = slices.DeleteFunc(restarts, func(at time.Time) bool { return time.Since(at) >= restartWindow })
		var ended ExitError
		if ctx.Err() != nil || !errors.As(err, &ended) || len(restarts) == maxRestarts {
			return err
		}
		restarts = append(restarts, time.Now())
		l.Log.Warn("the program has failed; restarting it", "code", ended.Code)
		select {
		case <-ctx.Done():
			return nil
		case <-nextStart:
		}
	}
}

// waitAndRun waits until the program can start, and runs it until it ends.
func (l *Launcher) waitAndRun(ctx context.Context) error {
	if err := l.ensureVolumeOwner(); err != nil {
		return err
	}
	waits := waitLogger{logger: l.Log, interval: l.LogInterval}
	began := time.Now()
	for {
		plan, wait, err := l.preparePlan(ctx, time.Since(began))
		switch {
		case ctx.Err() != nil:
			l.Log.Info("stopped while waiting", "for", waits.latest.For)
			return nil
		case err != nil:
			return err
		case wait == nil:
			l.WaitStatus.set(nil)
			l.Log.Info("starting", "program", plan.Program, "args", plan.Args, "waited",
				time.Since(began).Round(time.Millisecond))
			return l.executePlan(ctx, plan)
		}
		waits.log(*wait, time.Now())
		l.WaitStatus.set(wait)
		select {
		case <-ctx.Done():
		case <-time.After(l.RetryInterval):
		}
	}
}

// preparePlan checks in order what the program needs, and stops at the first thing that is missing. Every
// call starts over, since anything may have changed.
func (l *Launcher) preparePlan(ctx context.Context, waited time.Duration) (startplan.FilledPlan, *Wait, error) {
	values, err := l.Pod.placeholderValues(l.Plan.Component)
	if err != nil {
		return startplan.FilledPlan{}, nil, err
	}
	steps := []func() (*Wait, error){
		func() (*Wait, error) { return l.resolveLocation(values, waited) },
		func() (*Wait, error) { return l.checkPDLeader(), nil },
		func() (*Wait, error) { return l.checkMembership(ctx, values, waited) },
	}
	for _, step := range steps {
		if wait, err := step(); wait != nil || err != nil {
			return startplan.FilledPlan{}, wait, err
		}
	}
	plan, err := l.Plan.Fill(values)
	return plan, nil, err
}

// checkPDLeader makes stores and proxies wait for a PD leader: without one, they exit at startup.
func (l *Launcher) checkPDLeader() *Wait {
	if l.Plan.Component == naming.PD {
		return nil
	}
	if leads, detail := l.Network.HasPDLeader(); !leads {
		return &Wait{For: "a PD leader", Detail: detail}
	}
	return nil
}

// ReadPlan decodes the plan in the pod's environment and checks that it is for the component.
func ReadPlan(component naming.Component, text string) (startplan.Plan, error) {
	plan, err := startplan.Decode([]byte(text))
	if err != nil {
		return startplan.Plan{}, fmt.Errorf("the environment's %s: %w", startplan.PlanVariable, err)
	}
	if plan.Component != component {
		return startplan.Plan{}, fmt.Errorf("the environment's %s starts a %s, but this pod is a %s of cluster %s: "+
			"check the container's command",
			startplan.PlanVariable, plan.Component, component, plan.Cluster)
	}
	return plan, nil
}

// readMounted reads a key of a mounted ConfigMap. If the file does not exist yet, it returns a Wait.
func readMounted(path, what string) ([]byte, *Wait, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &Wait{
			For:    "the operator to write " + what + ", " + path,
			Detail: "the file does not exist; the kubelet may take a minute to update a mounted ConfigMap",
		}, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", what, err)
	}
	return data, nil, nil
}

// executePlan writes the plan's files and runs its program.
func (l *Launcher) executePlan(ctx context.Context, plan startplan.FilledPlan) error {
	for _, file := range plan.Files {
		if err := os.MkdirAll(filepath.Dir(file.Path), 0o755); err != nil {
			return fmt.Errorf("make directory for file of start plan: %w", err)
		}
		if err := atomicfile.Write(file.Path, os.FileMode(file.Mode), strings.NewReader(file.Content)); err != nil {
			return fmt.Errorf("write file of start plan: %w", err)
		}
	}
	return l.runUntilStopped(ctx, plan.Program, append([]string{plan.Program}, plan.Args...))
}
