// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/cluster"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/doctor"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/programs"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

const defaultNodes = 3

// upOptions are the flags of both `up` commands.
type upOptions struct {
	options layout.Options
	extra   []string // --arg
	prepare prepareOptions
}

func (b *upOptions) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.IntVar(&b.options.FakeNodes, "kwok-nodes", 0,
		"further nodes that KWOK plays: their pods become ready and nothing runs")
	flags.StringArrayVar(&b.extra, "arg", nil, "COMPONENT=--flag=value: a further argument of a component, "+
		"as in kube-controller-manager=--node-monitor-grace-period=20s")
	b.prepare.addFlags(cmd)
}

func (a *app) newUpCommand() *cobra.Command {
	var b upOptions
	cmd := &cobra.Command{
		Use:   "up",
		Short: "Bring a cluster up, or say that it is",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			controllers := []string{render.ControllerManager, render.Scheduler, render.CoreDNS}
			if b.options.FakeNodes > 0 {
				controllers = append(controllers, render.Kwok)
			}
			setup, err := a.bringUp(cmd.Context(), b, doctor.ForCluster, controllers)
			if err != nil {
				return err
			}
			return a.printResult(setup, func(w io.Writer) error { return printUsage(w, setup) })
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&b.options.Nodes, "nodes", defaultNodes, "how many nodes")
	flags.IntVar(&b.options.Zones, "zones", 0,
		"over how many zones they are spread (default 3, or the number of nodes if that is less)")
	flags.IntVar(&b.options.VolumesPerNode, "volumes-per-node", 6, "how many local volumes each node offers")
	b.addFlags(cmd)
	return cmd
}

func (a *app) newAPIServerCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "apiserver",
		Short: "A bare control plane on the loopback, without nodes and without root",
	}
	var b upOptions
	var with []string
	up := &cobra.Command{
		Use:   "up",
		Short: "Bring a bare control plane up and print the path of its kubeconfig",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			controllers, err := parseControllers(with, b.options.FakeNodes)
			if err != nil {
				return err
			}
			setup, err := a.bringUp(cmd.Context(), b, doctor.ForAPIServer, controllers)
			if err != nil {
				return err
			}
			return a.printResult(setup, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, setup.Kubeconfig)
				return err
			})
		},
	}
	up.Flags().StringSliceVar(&with, "with", nil, "further components: controller-manager, scheduler, kwok")
	b.addFlags(up)
	cmd.AddCommand(up, a.newDownCommandFor(defaultAPIServerName))
	return cmd
}

// parseControllers expands the short names of --with.
func parseControllers(with []string, fakeNodes int) ([]string, error) {
	var list []string
	for _, name := range with {
		full := name
		if name != render.Kwok && !strings.HasPrefix(name, "kube-") {
			full = "kube-" + name
		}
		if !slices.Contains(cluster.ControllerComponents, full) {
			return nil, fmt.Errorf("--with %s: use some of controller-manager, scheduler, kwok", name)
		}
		if !slices.Contains(list, full) {
			list = append(list, full)
		}
	}
	if fakeNodes > 0 && !slices.Contains(list, render.Kwok) {
		return nil, errors.New("--kwok-nodes: nobody would play them: add kwok to --with")
	}
	return list, nil
}

// bringUp checks the machine, builds the missing programs, and brings up the cluster.
func (a *app) bringUp(
	ctx context.Context, b upOptions, purpose doctor.Purpose, controllers []string,
) (cluster.Status, error) {
	begin := time.Now()
	onHost, fallback := purpose == doctor.ForAPIServer, defaultName
	if onHost {
		fallback = defaultAPIServerName
	}
	dirs, err := a.resolveCluster(fallback)
	if err != nil {
		return cluster.Status{}, err
	}
	b.options.Name = a.name
	if err := b.options.Validate(); err != nil {
		return cluster.Status{}, err
	}
	extra, err := parseExtraArgs(b.extra)
	if err != nil {
		return cluster.Status{}, err
	}
	b.prepare.nodes = b.options.Nodes
	report := cluster.NewReport(a.progress)
	wanted := programs.ForCluster(slices.Contains(controllers, render.Kwok))
	if onHost {
		wanted = programs.ForAPIServer(controllers)
	}
	var ready preparedMachine
	err = report.RunPhase("machine checked, programs built", func() error {
		ready, err = a.prepare(ctx, b.prepare, purpose, wanted)
		return err
	})
	if err != nil {
		return cluster.Status{}, err
	}
	setup := render.Setup{
		Options: b.options, Dirs: dirs, Bin: ready.bin, OnHost: onHost, Extra: extra, Controllers: controllers,
		CNIBin: ready.facts.CNIBin, Snapshotter: doctor.Snapshotter(nearestExistingDir(string(dirs))),
	}
	var status cluster.Status
	err = a.withClusterLock(ctx, dirs, func() error {
		c, err := cluster.Up(ctx, setup, report)
		if err != nil {
			return err
		}
		status = c.Status(ctx)
		status.Phases = report.Phases()
		return nil
	})
	if err == nil {
		report.Logf("%6.1f s  in all", time.Since(begin).Seconds())
	}
	return status, err
}

// parseExtraArgs groups the values of --arg by component.
func parseExtraArgs(list []string) (map[string][]string, error) {
	var extra map[string][]string
	for _, item := range list {
		component, arg, found := strings.Cut(item, "=")
		if !found || !strings.HasPrefix(arg, "-") {
			return nil, fmt.Errorf("--arg %q: use COMPONENT=--flag=value", item)
		}
		if !slices.Contains(render.Components, component) {
			return nil, fmt.Errorf("--arg %q: no component %q: there are %s", item, component,
				strings.Join(render.Components, ", "))
		}
		if extra == nil {
			extra = map[string][]string{}
		}
		extra[component] = append(extra[component], arg)
	}
	return extra, nil
}

func printUsage(w io.Writer, s cluster.Status) error {
	_, err := fmt.Fprintf(w, `
Cluster %s is up. To use it:

    export KUBECONFIG=%s PATH=%s:$PATH
    kubectl get nodes -L topology.kubernetes.io/zone
`, s.Name, s.Kubeconfig, s.Bin)
	return err
}
