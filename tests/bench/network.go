// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/internal/simnodes"
)

// networkMarker is the environment variable that is set in the new network namespace.
const networkMarker = "CELL_BENCH_NETWORK"

func inNetwork() bool { return os.Getenv(networkMarker) != "" }

// enterNetwork runs this program again in a new network namespace, which disappears together with the process.
func enterNetwork(ctx context.Context, args []string) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Env = append(os.Environ(), networkMarker+"=1")
	// The measured programs must run with the garbage collector's defaults, as they do in pods.
	cmd.Env = append(cmd.Env, "GOGC=", "GOMEMLIMIT=")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGTERM}
	if uid, gid := os.Getuid(), os.Getgid(); uid != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: uid, Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: gid, Size: 1}}
	}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("enter a network of its own: %w; that needs root, or unprivileged user namespaces", err)
	}
	return cmd.Wait()
}

// setUpNetwork enables the loopback interface, and routes the addresses of all simulated pods to it.
func setUpNetwork(ctx context.Context) error {
	for _, args := range [][]string{
		{"link", "set", "lo", "up"},
		{"route", "add", "local", simnodes.PodCIDR, "dev", "lo"},
	} {
		if err := runIP(ctx, args...); err != nil {
			return err
		}
	}
	return nil
}

func runIP(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, "ip", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %v: %w: %s; the program ip is in the package iproute2", args, err, out)
	}
	return nil
}

// servePDs serves the simulated PDs at the addresses of their pods.
func servePDs(nodes *simnodes.Nodes) (*http.Server, error) {
	listener, err := net.Listen("tcp", ":"+strconv.Itoa(naming.PDClientPort))
	if err != nil {
		return nil, fmt.Errorf("listen for the PDs: %w", err)
	}
	server := &http.Server{Handler: nodes, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // ends with Close
	return server, nil
}

// freePort returns a free address of the loopback interface.
func freePort() (string, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("find a free port: %w", err)
	}
	defer listener.Close()
	return listener.Addr().String(), nil
}
