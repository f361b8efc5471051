// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package e2e brings up real clusters on this machine. It needs root, and runs only if CELL_CLUSTER_E2E is
// set.
package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/cluster"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
)

const enableVariable = "CELL_CLUSTER_E2E"

// clusterTool runs the built cell-cluster on one cluster.
type clusterTool struct {
	program string
	name    string
}

func newClusterTool(t *testing.T, name string) *clusterTool {
	t.Helper()
	if os.Getenv(enableVariable) == "" {
		t.Skip("set " + enableVariable + "=1 to bring a real cluster up (needs root)")
	}
	m := &clusterTool{program: filepath.Join(t.TempDir(), "cell-cluster"), name: name}
	build(t, m.program, "..")
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := m.tryRun("status")
			t.Log(out)
		}
		m.mustRun(t, "down")
	})
	return m
}

func build(t *testing.T, target, pkg string) {
	t.Helper()
	cmd := exec.Command("go", "build", "-o", target, pkg)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// tryRun runs a command and returns everything that it prints.
func (m *clusterTool) tryRun(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, m.program, append([]string{"--name=" + m.name}, args...)...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (m *clusterTool) mustRun(t *testing.T, args ...string) string {
	t.Helper()
	out, err := m.tryRun(args...)
	require.NoError(t, err, "%v: %s", args, out)
	return out
}

// runJSON runs a command and decodes its result.
func (m *clusterTool) runJSON(t *testing.T, result any, args ...string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(m.program, append([]string{"--name=" + m.name, "--output=json"}, args...)...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	require.NoError(t, cmd.Run(), "%v: %s", args, &stderr)
	require.NoError(t, json.Unmarshal(stdout.Bytes(), result))
	t.Log("\n" + stderr.String())
}

func (m *clusterTool) status(t *testing.T) cluster.Status {
	t.Helper()
	var status cluster.Status
	m.runJSON(t, &status, "status")
	return status
}

// kubectl runs kubectl from outside the cluster's network, as users do.
func kubectl(t *testing.T, s cluster.Status, input string, args ...string) string {
	t.Helper()
	cmd := exec.Command(filepath.Join(s.Bin, "kubectl"), args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+s.Kubeconfig)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "kubectl %v: %s", args, out)
	return strings.TrimSpace(string(out))
}

// eventually repeats condition until it returns no error, for two minutes at most.
func eventually(t *testing.T, what string, condition func() error) {
	t.Helper()
	var err error
	deadline := time.Now().Add(2 * time.Minute)
	for time.Now().Before(deadline) {
		if err = condition(); err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	require.NoError(t, err, what)
}

// findLeftovers lists what a cluster has left on the machine.
func findLeftovers(t *testing.T, name, stateDir string) []string {
	t.Helper()
	var found []string
	if _, err := os.Stat(stateDir); err == nil {
		found = append(found, stateDir)
	}
	namespaces, err := host.NetNSNames(func(netns string) bool { return layout.OwnsNetNS(name, netns) })
	require.NoError(t, err)
	found = append(found, namespaces...)
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	require.NoError(t, err)
	if strings.Contains(string(mounts), stateDir+"/") {
		found = append(found, "mounts")
	}
	cmdlines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(t, err)
	for _, file := range cmdlines {
		cmdline, err := os.ReadFile(file)
		if err == nil && strings.Contains(string(cmdline), stateDir+"/") {
			found = append(found, fmt.Sprintf("%s: %s", file, strings.ReplaceAll(string(cmdline), "\x00", " ")))
		}
	}
	links, err := filepath.Glob("/var/log/containers/*")
	require.NoError(t, err)
	for _, link := range links {
		if target, err := os.Readlink(link); err == nil && strings.HasPrefix(target, stateDir+"/") {
			found = append(found, link)
		}
	}
	return found
}
