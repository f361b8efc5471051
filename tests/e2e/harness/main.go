// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package harness brings up a Kubernetes cluster for a test binary. Its helpers run helm and kubectl, manage
// cell clusters, connect Redis clients, wait for conditions, and log the state of the cluster when a test
// fails.
package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

const (
	// EnableVariable is the environment variable that enables the tests. They need root, several minutes, and
	// the images in _out/images.
	EnableVariable = "CELL_E2E"
	// worldVariable passes the Environment to the test process that runs inside the cluster's network.
	worldVariable = "CELL_E2E_WORLD"
)

// Options describe the Kubernetes cluster that a test binary needs.
type Options struct {
	// Name is the name of the Kubernetes cluster. Each test binary uses a different one.
	Name string
	// Nodes is the number of nodes, 3 by default. VolumesPerNode is the number of local volumes on each node.
	Nodes, VolumesPerNode int
	// Args are extra flags of the Kubernetes components, each in the form component=--flag=value.
	Args []string
	// InNetwork runs the tests in the cluster's network instead of the machine's.
	InNetwork bool
}

var (
	keep = flag.Bool("keep", false, "leave the Kubernetes up after the tests; the next run replaces it")

	// currentWorld is the Environment of this process, or nil if the tests are not enabled.
	currentWorld *Environment
)

// Main runs the tests of a binary on a Kubernetes cluster of their own and returns the exit code. If
// EnableVariable is not set, the tests skip themselves.
func Main(m *testing.M, o Options) int {
	flag.Parse()
	if os.Getenv(EnableVariable) == "" || flag.Lookup("test.list").Value.String() != "" {
		return m.Run()
	}
	if text := os.Getenv(worldVariable); text != "" {
		return runWithWorld(m, text)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	code, err := createWorldAndRun(ctx, m, o)
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		return 1
	}
	return code
}

func runWithWorld(m *testing.M, text string) int {
	w := &Environment{}
	err := json.Unmarshal([]byte(text), w)
	if err == nil {
		err = w.connectClients()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		return 1
	}
	currentWorld = w
	return m.Run()
}

func createWorldAndRun(ctx context.Context, m *testing.M, o Options) (code int, err error) {
	bin, err := os.MkdirTemp("", "cell-e2e-")
	if err != nil {
		return 1, fmt.Errorf("make folder for the tools: %w", err)
	}
	defer os.RemoveAll(bin)
	unlock, err := lockClusterName(o.Name)
	if err != nil {
		return 1, err
	}
	defer unlock()
	w, err := newWorld(ctx, bin, o.Name)
	if err != nil {
		return 1, err
	}
	if !*keep {
		// The cleanup must run even if an interrupt has cancelled ctx.
		defer func() { err = errors.Join(err, w.removeKubernetes(context.WithoutCancel(ctx))) }()
	}
	if err := w.startKubernetes(ctx, o); err != nil {
		return 1, err
	}
	if *keep {
		defer fmt.Fprintf(os.Stderr, "kept: export KUBECONFIG=%s PATH=%s:$PATH\n", w.Kubeconfig, w.Bin)
	}
	if o.InNetwork {
		return w.rerunInClusterNetwork(ctx)
	}
	if err := w.connectClients(); err != nil {
		return 1, err
	}
	currentWorld = w
	return m.Run(), nil
}

// lockClusterName waits until no other run on this machine uses the cluster name. Otherwise this run would
// remove the other run's cluster.
func lockClusterName(name string) (unlock func(), err error) {
	file, err := os.OpenFile(filepath.Join(os.TempDir(), "cell-e2e-"+name+".lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock the cluster's name: %w", err)
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		fmt.Fprintf(os.Stderr, "e2e: waiting for another run on the cluster %s to end\n", name)
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	}
	if err != nil {
		_ = file.Close()
		return nil, fmt.Errorf("lock the cluster's name: %w", err)
	}
	return func() { _ = file.Close() }, nil
}

// newWorld builds cell-cluster, the tool that brings up Kubernetes.
func newWorld(ctx context.Context, bin, name string) (*Environment, error) {
	root, err := findProjectRoot()
	if err != nil {
		return nil, err
	}
	w := &Environment{Name: name, Root: root, Program: filepath.Join(bin, "cell-cluster")}
	build := exec.CommandContext(ctx, "go", "build", "-C", filepath.Join(root, "tests/cluster"), "-o", w.Program, ".")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build tests/cluster: %w: %s", err, out)
	}
	return w, nil
}

// findProjectRoot walks up from the working directory to the project's root.
func findProjectRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the project's folder: %w", err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "charts", "cell-operator", "Chart.yaml")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("find the project's folder: run this below the folder that holds charts/cell-operator")
}

// ImageArchives are the files that `make image standin-images` writes to _out/images.
var ImageArchives = []string{"cell-operator.tar", "standin-pd.tar", "standin-cell.tar", "standin-proxy.tar"}

func (w *Environment) startKubernetes(ctx context.Context, o Options) error {
	archives := make([]string, len(ImageArchives))
	for i, image := range ImageArchives {
		archives[i] = w.ImageArchivePath(image)
		if _, err := os.Stat(archives[i]); err != nil {
			return fmt.Errorf("find images: %w: run `make image standin-images` first", err)
		}
	}
	if err := w.removeKubernetes(ctx); err != nil {
		return err
	}
	args := []string{
		"--output=json", "up", fmt.Sprintf("--nodes=%d", cmp.Or(o.Nodes, 3)),
		fmt.Sprintf("--volumes-per-node=%d", o.VolumesPerNode),
	}
	for _, arg := range o.Args {
		args = append(args, "--arg="+arg)
	}
	up := w.clusterCommand(ctx, args...)
	up.Stderr = os.Stderr
	out, err := up.Output()
	if err != nil {
		return fmt.Errorf("bring up Kubernetes: %w", err)
	}
	if err := json.Unmarshal(out, w); err != nil {
		return fmt.Errorf("read what `cell-cluster up` prints: %w", err)
	}
	return w.LoadImages(ctx, archives...)
}

// removeKubernetes tries twice, because the kernel may still hold resources of processes that have just
// ended.
func (w *Environment) removeKubernetes(ctx context.Context) error {
	err := w.clusterCommand(ctx, "down").Run()
	if err == nil {
		return nil
	}
	if out, err := w.clusterCommand(ctx, "down").CombinedOutput(); err != nil {
		return fmt.Errorf("take down Kubernetes: %w: %s", err, out)
	}
	return nil
}

// rerunInClusterNetwork runs this test binary again, with the same arguments, in the cluster's network.
func (w *Environment) rerunInClusterNetwork(ctx context.Context) (int, error) {
	self, err := os.Executable()
	if err != nil {
		return 1, fmt.Errorf("find the test binary: %w", err)
	}
	text, err := json.Marshal(w)
	if err != nil {
		return 1, fmt.Errorf("encode what the tests run on: %w", err)
	}
	run := w.clusterCommand(ctx, append([]string{"run", "--", self}, os.Args[1:]...)...)
	run.Env = append(os.Environ(), worldVariable+"="+string(text))
	run.Stdin, run.Stdout, run.Stderr = os.Stdin, os.Stdout, os.Stderr
	run.Cancel = func() error { return run.Process.Signal(syscall.SIGTERM) }
	run.WaitDelay = 10 * time.Second
	err = run.Run()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return max(exit.ExitCode(), 1), nil
	}
	if err != nil {
		return 1, fmt.Errorf("run the tests in the cluster's network: %w", err)
	}
	return 0, nil
}
