// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package cli implements the commands of cell-cluster.
package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/cluster"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
)

// app contains what the commands share.
type app struct {
	out      io.Writer // results, as text or JSON
	progress io.Writer // progress messages for users

	name     string
	stateDir string
	output   string
}

const (
	outputText = "text"
	outputJSON = "json"

	defaultName          = "cell"
	defaultAPIServerName = "api"
)

// New returns the root command.
func New(out, progress io.Writer) *cobra.Command {
	a := &app{out: out, progress: progress}
	root := &cobra.Command{
		Use:   "cell-cluster",
		Short: "A real Kubernetes on one Linux machine",
		Long: "Brings up a real Kubernetes on one Linux machine without any container engine: each node is a\n" +
			"network namespace with a kubelet, a kube-proxy and a containerd of its own.",
		SilenceUsage:  true,
		SilenceErrors: true,
		PersistentPreRunE: func(*cobra.Command, []string) error {
			if a.output != outputText && a.output != outputJSON {
				return fmt.Errorf("--output %q: use %s or %s", a.output, outputText, outputJSON)
			}
			return nil
		},
	}
	root.SetOut(out)
	root.SetErr(progress)
	flags := root.PersistentFlags()
	flags.StringVar(&a.name, "name", "",
		fmt.Sprintf("which cluster (default %q, of `apiserver` %q)", defaultName, defaultAPIServerName))
	flags.StringVar(&a.stateDir, "state-dir", "", "where the cluster keeps its files (default "+stateBase()+"/NAME)")
	flags.StringVarP(&a.output, "output", "o", outputText, "how results are printed: text or json")
	root.AddCommand(a.newUpCommand(), a.newDownCommand(), a.newStatusCommand(),
		a.newKubeconfigCommand(), a.newImageCommand(), a.newNodeCommand(), a.newVolumesCommand(), a.newRunCommand(),
		a.newBuildCommand(), a.newDoctorCommand(), a.newAPIServerCommand(), a.newInternalCommand())
	return root
}

// stateBase returns the parent folder of all clusters' folders. For root it does not depend on HOME, so that
// `sudo cell-cluster down` finds a cluster that a root shell has brought up.
func stateBase() string {
	if os.Geteuid() == 0 {
		return "/var/lib/cell-cluster"
	}
	if dir := os.Getenv("XDG_STATE_HOME"); dir != "" {
		return filepath.Join(dir, "cell-cluster")
	}
	return filepath.Join(os.Getenv("HOME"), ".local/state/cell-cluster")
}

// resolveCluster determines the name and the folder of the cluster.
func (a *app) resolveCluster(fallback string) (layout.Dirs, error) {
	if a.name == "" {
		a.name = fallback
	}
	dir := a.stateDir
	if dir == "" {
		dir = filepath.Join(stateBase(), a.name)
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("find state folder: %w", err)
	}
	return layout.Dirs(dir), layout.Dirs(dir).Validate()
}

// loadCluster loads the cluster that a command is about. If no name is given, it loads the default cluster.
func (a *app) loadCluster() (*cluster.Cluster, error) {
	dirs, err := a.resolveCluster(defaultName)
	if err != nil {
		return nil, err
	}
	return cluster.Load(dirs)
}

// changeCluster calls work with the cluster, while no other command can change it.
func (a *app) changeCluster(ctx context.Context, work func(*cluster.Cluster) error) error {
	dirs, err := a.resolveCluster(defaultName)
	if err != nil {
		return err
	}
	return a.withClusterLock(ctx, dirs, func() error {
		c, err := cluster.Load(dirs)
		if err != nil {
			return err
		}
		return work(c)
	})
}

func (a *app) withClusterLock(ctx context.Context, dirs layout.Dirs, work func() error) error {
	unlock, err := host.Lock(ctx, dirs.LockFile(), func() {
		fmt.Fprintln(a.progress, "waiting for another command on this cluster to end")
	})
	if err != nil {
		return err
	}
	defer unlock()
	return work()
}

// printResult prints a result as JSON, or calls text to print it.
func (a *app) printResult(result any, text func(io.Writer) error) error {
	if a.output == outputText {
		return text(a.out)
	}
	encoder := json.NewEncoder(a.out)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}
