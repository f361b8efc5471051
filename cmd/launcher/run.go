// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// environment is what the commands need from their process.
type environment struct {
	getenv         func(string) string
	stdout, stderr io.Writer
	runProgram     func(ctx context.Context, program string, argv []string) error
	procNet        string
}

// command is one of the launcher's subcommands.
type command struct {
	name, args, summary string
	run                 func(ctx context.Context, env environment, args []string) error
}

func commands() []command {
	return []command{
		{name: "install", args: "DEST", summary: "copy this program to DEST, for an init container", run: runInstall},
		{
			name: "pd", summary: "wait for what PD needs at its start, then run it and carry its connections",
			run: bootCommand(naming.PD),
		},
		{name: "store", summary: "the same for a store", run: bootCommand(naming.Store)},
		{name: "proxy", summary: "the same for a proxy", run: bootCommand(naming.Proxy)},
		{
			name: "probe", args: "pd|store|proxy|tcp [HOST:PORT]",
			summary: "exit 0 if the member is healthy, else print the reason and exit 1", run: runProbe,
		},
		{name: "drain", args: "proxy", summary: "wait until the clients have left, for preStop", run: runDrain},
		{name: "version", summary: "print the version", run: runVersion},
	}
}

// errUsage marks errors in the command line, which lead to exit code 2.
var errUsage = errors.New("usage")

// run executes one command and returns the exit code.
func run(ctx context.Context, args []string, env environment) int {
	if len(args) == 0 || slices.Contains([]string{"help", "-h", "-help", "--help"}, args[0]) {
		printUsage(env.stderr)
		return 2
	}
	for _, c := range commands() {
		if c.name != args[0] {
			continue
		}
		err := c.run(ctx, env, args[1:])
		var exit launcher.ExitError
		switch {
		case errors.As(err, &exit):
			return exit.Code
		case err == nil || errors.Is(err, flag.ErrHelp):
			return 0
		case errors.Is(err, errUsage):
			fmt.Fprintf(env.stderr, "cell-launcher %s: %v\n", c.name, err)
			return 2
		default:
			fmt.Fprintf(env.stderr, "cell-launcher %s: %s\n", c.name, oneLine(err))
			return 1
		}
	}
	fmt.Fprintf(env.stderr, "cell-launcher: unknown command %q\n", args[0])
	printUsage(env.stderr)
	return 2
}

func printUsage(to io.Writer) {
	fmt.Fprintln(to, "cell-launcher starts the programs of a cell cluster in their pods.")
	for _, c := range commands() {
		fmt.Fprintf(to, "  cell-launcher %-40s %s\n", c.name+" "+c.args, c.summary)
	}
}

func runVersion(_ context.Context, env environment, _ []string) error {
	_, err := fmt.Fprintln(env.stdout, version)
	return err
}

// parseArgs parses flags before, between and after the arguments, and returns the arguments.
func parseArgs(flags *flag.FlagSet, args []string) ([]string, error) {
	var rest []string
	for {
		if err := flags.Parse(args); err != nil {
			if errors.Is(err, flag.ErrHelp) {
				return nil, err
			}
			return nil, fmt.Errorf("%w: %w", errUsage, err)
		}
		if flags.NArg() == 0 {
			return rest, nil
		}
		rest, args = append(rest, flags.Arg(0)), flags.Args()[1:]
	}
}

func newFlags(name string, env environment) *flag.FlagSet {
	flags := flag.NewFlagSet("cell-launcher "+name, flag.ContinueOnError)
	flags.SetOutput(env.stderr)
	return flags
}

// oneLine joins the lines of an error, since the kubelet shows only one.
func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }
