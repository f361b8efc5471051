// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/pushed"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// bootCommand returns the command that runs the component.
func bootCommand(component naming.Component) func(context.Context, environment, []string) error {
	return func(ctx context.Context, env environment, args []string) error {
		flags := newFlags(string(component), env)
		membership := flags.String("join", startplan.MembershipPath, "the membership of PD")
		annotations := flags.String("annotations", startplan.AnnotationsPath,
			"the pod's annotations, written by the downward API")
		locationWait := flags.Duration("location-wait", 10*time.Second,
			"how long to wait for zone and rack before the remembered ones are used")
		metrics := flags.String("metrics", "",
			"[HOST]:PORT to which the program pushes its metrics, and where they are served")
		rest, err := parseArgs(flags, args)
		if err != nil {
			return err
		}
		if len(rest) > 0 {
			return fmt.Errorf("%w: takes no arguments, got %q", errUsage, rest)
		}
		pod, err := launcher.PodFromEnv(env.getenv)
		if err != nil {
			return err
		}
		plan, err := launcher.ReadPlan(component, env.getenv(startplan.PlanVariable))
		if err != nil {
			return err
		}
		log := slog.New(slog.NewTextHandler(env.stderr, nil)).With("launcher", component, "pod", pod.Name)
		status := &launcher.WaitStatus{}
		link, err := launcher.NewLink(pod, plan, status, log)
		if err != nil {
			return err
		}
		network := launcher.NewLinkNetwork(link)
		launcher := launcher.Launcher{
			Pod: pod, Plan: plan, MembershipPath: *membership, AnnotationsPath: *annotations,
			LocationWait:  *locationWait,
			RetryInterval: 200 * time.Millisecond, LogInterval: 10 * time.Second,
			Network: network, WaitStatus: status, RunProgram: env.runProgram, Log: log,
		}
		if component == naming.Store {
			go network.IntroduceReplicas(ctx, pod)
		}
		if *metrics != "" {
			go func() { log.Warn("the metrics are not served", "error", pushed.Serve(*metrics)) }()
		}
		return runWithLink(ctx, link.Run, launcher.Run)
	}
}

// runWithLink runs a pod's program together with its link. The link outlives the program, which needs its
// connections until the end. If the link fails, the program is stopped.
func runWithLink(ctx context.Context, link, program func(context.Context) error) error {
	linked, unlink := context.WithCancel(context.WithoutCancel(ctx))
	defer unlink()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	failed := make(chan error, 1)
	go func() {
		failed <- link(linked)
		stop()
	}()
	err := program(ctx)
	unlink()
	return cmp.Or(<-failed, err)
}
