// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

func addYesFlag(c *cobra.Command, yes *bool) {
	c.Flags().BoolVarP(yes, "yes", "y", false, "do not ask before the change")
}

// carryOut shows a change with its plan, and makes it if the user agrees.
func (a *app) carryOut(ctx context.Context, change *cli.Change, yes bool) error {
	if err := change.WriteText(a.Out); err != nil {
		return err
	}
	if !yes {
		p, err := change.Plan(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintln(a.Out)
		if err := p.WriteText(a.Out); err != nil {
			return err
		}
	}
	if err := a.confirm(yes); err != nil {
		return err
	}
	if err := change.Apply(ctx, a.Clients); err != nil {
		return err
	}
	fmt.Fprintln(a.Out, "Done; kubectl cell status --watch shows the progress.")
	return nil
}

func (a *app) restart() *cobra.Command {
	var yes bool
	components := []string{}
	c := &cobra.Command{
		Use:               "restart [NAME]",
		Short:             "Restart members one by one, without an interruption",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.completeClusters,
	}
	var all []string
	for _, component := range naming.Components() {
		all = append(all, string(component))
	}
	c.Flags().StringSliceVar(&components, "component", all, "what to restart")
	_ = c.RegisterFlagCompletionFunc("component", cobra.FixedCompletions(all, cobra.ShellCompDirectiveNoFileComp))
	addYesFlag(c, &yes)
	c.RunE = func(c *cobra.Command, args []string) error {
		var chosen []naming.Component
		for _, name := range components {
			if !slices.Contains(all, name) {
				return fmt.Errorf("--component %s: there are only %v", name, all)
			}
			chosen = append(chosen, naming.Component(name))
		}
		captured, err := a.read(c.Context(), args)
		if err != nil {
			return err
		}
		change, err := cli.Restart(c.Context(), captured, version, chosen)
		if err != nil {
			return err
		}
		return a.carryOut(c.Context(), change, yes)
	}
	return c
}

func (a *app) replace() *cobra.Command {
	var yes, cancel bool
	c := &cobra.Command{
		Use:               "replace MEMBER",
		Short:             "Give a PD or a store a new volume",
		Example:           "  kubectl cell replace demo-store-1",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeMembers(string(naming.PD), string(naming.Store)),
	}
	c.Flags().BoolVar(&cancel, "cancel", false, "take back an earlier request")
	addYesFlag(c, &yes)
	c.RunE = func(c *cobra.Command, args []string) error {
		captured, err := a.readWithMember(c.Context(), args[0])
		if err != nil {
			return err
		}
		change, err := cli.Replace(c.Context(), captured, version, args[0], cancel)
		if err != nil {
			return err
		}
		return a.carryOut(c.Context(), change, yes)
	}
	return c
}

func (a *app) moveLeaders() *cobra.Command {
	var yes bool
	var keep time.Duration
	c := &cobra.Command{
		Use:   "move-leaders STORE",
		Short: "Let other stores serve the cells that a store leads",
		Long: "Let other stores serve the cells that a store leads, for example while its disk is slow.\n" +
			"PD balances leaders, so it moves some back after that. To stop a store, cordon its node instead:\n" +
			"the operator then keeps the leaders away until the node is drained.",
		Example:           "  kubectl cell move-leaders demo-store-1 --keep-away=10m",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeMembers(string(naming.Store)),
	}
	c.Flags().DurationVar(&keep, "keep-away", 0, "how long to keep leaders off the store")
	addYesFlag(c, &yes)
	c.RunE = func(c *cobra.Command, args []string) error {
		captured, err := a.readWithMember(c.Context(), args[0])
		if err != nil {
			return err
		}
		move, err := cli.MoveLeaders(captured, a.PD(captured.Pods), args[0], keep)
		if err != nil {
			return err
		}
		fmt.Fprintln(a.Out, move.Effect)
		if err := a.confirm(yes); err != nil {
			return err
		}
		return move.Run(c.Context(), a.Out, keep)
	}
	return c
}

func (a *app) approve() *cobra.Command {
	return a.simpleCommand("approve [NAME]", "Start updates that are waiting for a window or approval", cli.Approve)
}

func (a *app) pause() *cobra.Command {
	return a.simpleCommand("pause [NAME]",
		"Stop the operator from making changes, so that you can work on a cluster by hand", cli.Pause)
}

func (a *app) resume() *cobra.Command {
	return a.simpleCommand("resume [NAME]", "End the pause of a cluster", cli.Resume)
}

func (a *app) suspend() *cobra.Command {
	return a.simpleCommand("suspend [NAME]", "Stop all pods of a cluster, and keep its volumes", cli.Suspend)
}

func (a *app) wake() *cobra.Command {
	return a.simpleCommand("wake [NAME]", "Start a suspended cluster again", cli.Wake)
}

// prepare returns the change that a command makes.
type prepare func(ctx context.Context, c *capture.Capture, version string) (*cli.Change, error)

// simpleCommand returns a command that changes a cluster and has no options.
func (a *app) simpleCommand(use, short string, prepare prepare) *cobra.Command {
	var yes bool
	c := &cobra.Command{Use: use, Short: short, Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.completeClusters}
	addYesFlag(c, &yes)
	c.RunE = func(c *cobra.Command, args []string) error {
		captured, err := a.read(c.Context(), args)
		if err != nil {
			return err
		}
		change, err := prepare(c.Context(), captured, version)
		if err != nil {
			return err
		}
		return a.carryOut(c.Context(), change, yes)
	}
	return c
}
