// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package kube starts and stops a real kube-apiserver and etcd, on request with kube-controller-manager. All
// that it knows of the operator is the path of its CRD.
package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// Options configure a control plane.
type Options struct {
	// Name is the first part of the name. A number that no other process uses is appended.
	Name string
	// ControllerManager adds kube-controller-manager.
	ControllerManager bool
	// Volumes makes kube-controller-manager bind claims to volumes.
	Volumes bool
	// FakeNodes is the number of nodes, in three zones, that KWOK simulates together with their pods.
	FakeNodes int
}

// ControlPlane is a running control plane.
type ControlPlane struct {
	// Kubeconfig is the path of the administrator's kubeconfig.
	Kubeconfig string
	// Bin is the folder of Kubernetes' programs, including kubectl.
	Bin string

	name string
	dir  string
	tool string
	lock *os.File
}

// Controllers that tests do not need. The node controllers are off unless KWOK runs, as nothing sends the
// nodes' heartbeats. The volume binder is off unless volumes are requested, as package simnodes binds the claims.
const (
	baseControllers        = "*,-ttl-controller,-node-ipam-controller,-persistentvolume-attach-detach-controller"
	withoutNodeControllers = ",-node-lifecycle-controller,-taint-eviction-controller"
	withoutVolumeBinder    = ",-persistentvolume-binder-controller"
)

// Up starts a control plane. That takes a few seconds if its programs are already built. The caller must call
// Down. If a process is killed, the next one with the same name cleans up.
func Up(ctx context.Context, o Options) (_ *ControlPlane, err error) {
	c := &ControlPlane{}
	if c.dir, err = os.MkdirTemp("", "kube-"); err != nil {
		return nil, fmt.Errorf("make a folder for the control plane: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Down())
		}
	}()
	if c.name, c.lock, err = reserveName(o.Name); err != nil {
		return nil, err
	}
	root, err := RepositoryRoot()
	if err != nil {
		return nil, err
	}
	c.tool = filepath.Join(c.dir, "cell-cluster")
	if err := BuildProgram(ctx, filepath.Join(root, "tests", "cluster"), ".", c.tool); err != nil {
		return nil, err
	}
	if _, err := c.runTool(ctx, "apiserver", "down"); err != nil {
		return nil, fmt.Errorf("clean up after an earlier run: %w", err)
	}
	out, err := c.runTool(ctx, o.toolArgs()...)
	if err != nil {
		return nil, fmt.Errorf("bring up a control plane: %w", err)
	}
	var result struct{ Kubeconfig, Bin string }
	if err := json.Unmarshal(out, &result); err != nil {
		return nil, fmt.Errorf("bring up a control plane: unexpected answer %q: %w", out, err)
	}
	c.Kubeconfig, c.Bin = result.Kubeconfig, result.Bin
	return c, nil
}

// toolArgs returns the arguments for the tool that starts the control plane.
func (o Options) toolArgs() []string {
	args := []string{"apiserver", "up", "--output=json"}
	if o.ControllerManager {
		controllers := baseControllers
		if o.FakeNodes == 0 {
			controllers += withoutNodeControllers
		}
		if !o.Volumes {
			controllers += withoutVolumeBinder
		}
		args = append(args, "--with=controller-manager", "--arg=kube-controller-manager=--controllers="+controllers)
	}
	if o.FakeNodes > 0 {
		args = append(args, "--with=kwok", fmt.Sprintf("--kwok-nodes=%d", o.FakeNodes))
	}
	return args
}

// Down stops the control plane and removes its files.
func (c *ControlPlane) Down() error {
	var err error
	if c.tool != "" {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		_, err = c.runTool(ctx, "apiserver", "down")
	}
	if c.lock != nil {
		err = errors.Join(err, c.lock.Close())
	}
	return errors.Join(err, os.RemoveAll(c.dir))
}

// Config returns the administrator's configuration without client-side rate limits.
func (c *ControlPlane) Config() (*rest.Config, error) {
	config, err := clientcmd.BuildConfigFromFlags("", c.Kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("read kubeconfig: %w", err)
	}
	config.QPS = -1
	return config, nil
}

// Kubectl runs kubectl with the given input and returns its output.
func (c *ControlPlane) Kubectl(ctx context.Context, input []byte, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(c.Bin, "kubectl"),
		append([]string{"--kubeconfig=" + c.Kubeconfig}, args...)...)
	cmd.Stdin = bytes.NewReader(input)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, stderr.String())
	}
	return stdout.String(), nil
}

func (c *ControlPlane) runTool(ctx context.Context, args ...string) ([]byte, error) {
	root, err := RepositoryRoot()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, c.tool,
		append(args, "--name="+c.name, "--state-dir="+filepath.Join(c.dir, "state"))...)
	cmd.Env = append(os.Environ(), "CELL_CLUSTER_TOOLS="+filepath.Join(root, "tests", "cluster", "tools"))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("cell-cluster %s: %w: %s", strings.Join(args, " "), err, stderr.String())
	}
	return out, nil
}

// Prepare builds everything that Up needs. It may download Go modules.
func Prepare(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "kube-")
	if err != nil {
		return fmt.Errorf("make a folder: %w", err)
	}
	defer os.RemoveAll(dir)
	root, err := RepositoryRoot()
	if err != nil {
		return err
	}
	c := &ControlPlane{dir: dir, name: "prepare", tool: filepath.Join(dir, "cell-cluster")}
	if err := BuildProgram(ctx, filepath.Join(root, "tests", "cluster"), ".", c.tool); err != nil {
		return err
	}
	_, err = c.runTool(ctx, "build")
	return err
}
