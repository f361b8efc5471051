// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command kubectl-cell is a plugin of kubectl that shows, explains and changes cell clusters, see docs/kubectl-cell.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
)

// gcPercent lets plans of large clusters take more memory and less time.
const gcPercent = 400

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	version = findVersion()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	streams := genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}
	if err := newRoot(streams).ExecuteContext(ctx); err != nil {
		stop()
		if ended := (*exec.ExitError)(nil); errors.As(err, &ended) {
			os.Exit(ended.ExitCode()) // redis-cli has said why
		}
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func newRoot(streams genericiooptions.IOStreams) *cobra.Command {
	root := &cobra.Command{
		Use:           "kubectl-cell",
		Short:         "Show, explain and change cell clusters",
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl cell"},
		Version:       version,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetOut(streams.Out)
	root.SetErr(streams.ErrOut)
	a := &app{IOStreams: streams, flags: genericclioptions.NewConfigFlags(true)}
	a.flags.AddFlags(root.PersistentFlags())
	root.AddCommand(a.status(), a.explain(), a.plan())
	root.AddCommand(a.restart(), a.replace(), a.moveLeaders(), a.approve(), a.pause(), a.resume(),
		a.suspend(), a.wake())
	root.AddCommand(a.redis(), a.report())
	return root
}
