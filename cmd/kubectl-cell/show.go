// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

// watchInterval is the time between two looks at a cluster that is watched.
const watchInterval = 2 * time.Second

func (a *app) status() *cobra.Command {
	var format string
	var watch, everywhere bool
	c := &cobra.Command{
		Use:   "status [NAME]",
		Short: "Show the members of a cluster, what is under way, and what is wrong",
		Long: "Show the members of a cluster by zone and node, what is under way, and what is wrong.\n" +
			"Without NAME, and with several clusters in the namespace, each has one line.",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.completeClusters,
	}
	c.Flags().BoolVarP(&watch, "watch", "w", false, "keep the screen current")
	c.Flags().BoolVarP(&everywhere, "all-namespaces", "A", false, "list the clusters of all namespaces")
	addOutputFlag(c, &format)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := a.connect(); err != nil {
			return err
		}
		show := func() (value, error) { return a.statusOf(c.Context(), args, everywhere) }
		if !watch {
			v, err := show()
			if err != nil {
				return err
			}
			return a.print(format, v)
		}
		return a.watch(c.Context(), format, show)
	}
	return c
}

// statusOf returns the status of one cluster, or a list of several.
func (a *app) statusOf(ctx context.Context, args []string, everywhere bool) (value, error) {
	if len(args) == 0 || everywhere {
		namespace := a.namespace
		if everywhere {
			namespace = metav1.NamespaceAll
		}
		all, err := a.clusters(ctx, namespace)
		if err != nil {
			return nil, err
		}
		switch {
		case len(all) == 0 && !everywhere:
			return nil, a.noClusters()
		case len(all) != 1 || everywhere:
			return cli.ListOf(all, time.Now()), nil
		}
		args = names(all)
	}
	c, err := capture.Read(ctx, a.Clients, a.namespace, args[0])
	if err != nil {
		return nil, err
	}
	return cli.StatusOf(ctx, c, version)
}

// clearScreen moves the cursor to the top left and clears everything.
const clearScreen = "\x1b[H\x1b[2J"

// watch shows a value again and again until the user stops it. An error is shown and passes, as when the API server
// restarts.
func (a *app) watch(ctx context.Context, format string, show func() (value, error)) error {
	for first := true; ; first = false {
		v, err := show()
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && first:
			return err
		}
		if isTerminal(a.Out) {
			fmt.Fprint(a.Out, clearScreen)
		}
		if err != nil {
			fmt.Fprintln(a.Out, "error:", err)
		} else if err := a.print(format, v); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(watchInterval):
		}
	}
}

func (a *app) explain() *cobra.Command {
	var format string
	c := &cobra.Command{
		Use:   "explain [NAME]",
		Short: "Explain what the operator is doing or waiting for",
		Long: "Say what the operator does to a cluster or waits for, what it has seen, and what would let it go on.\n" +
			"The command runs the operator's own logic on the objects you can read.",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.completeClusters,
	}
	addOutputFlag(c, &format)
	c.RunE = func(c *cobra.Command, args []string) error {
		captured, err := a.read(c.Context(), args)
		if err != nil {
			return err
		}
		e, err := cli.ExplanationOf(c.Context(), captured, version)
		if err != nil {
			return err
		}
		return a.print(format, e)
	}
	return c
}

// completeClusters completes the name of a cluster.
func (a *app) completeClusters(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 || a.connect() != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	all, err := a.clusters(c.Context(), a.namespace)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return names(all), cobra.ShellCompDirectiveNoFileComp
}

// completeMembers completes the name of a member of any cluster in the namespace.
func (a *app) completeMembers(components ...string) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 || a.connect() != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		selector := fmt.Sprintf("%s=%s,%s in (%s)", naming.LabelName, naming.AppName, naming.LabelComponent,
			strings.Join(components, ","))
		found, err := a.Kube.CoreV1().Pods(a.namespace).List(c.Context(), metav1.ListOptions{LabelSelector: selector})
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		var out []string
		for i := range found.Items {
			out = append(out, found.Items[i].Name)
		}
		return out, cobra.ShellCompDirectiveNoFileComp
	}
}
