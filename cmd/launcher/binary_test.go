// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/link"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

const (
	module = "github.com/deepfabric/elasticell-operator"
	// maxBinarySize limits the launcher's size, since each node pulls it and each pod holds a copy in an
	// emptyDir.
	maxBinarySize = 15 << 20
)

var binaryDir string

func TestMain(m *testing.M) {
	os.Exit(func() int {
		dir, err := os.MkdirTemp("", "cell-launcher")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(dir)
		binaryDir = dir
		return m.Run()
	}())
}

var buildOnce = sync.OnceValues(func() (string, error) {
	path := filepath.Join(binaryDir, "cell-launcher")
	cmd := exec.Command("go", "build", "-ldflags", "-s -w -X main.version=v1.2.3", "-o", path, ".")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	return path, cmd.Run()
})

// buildLauncher builds the launcher and returns its path.
func buildLauncher(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("builds the program")
	}
	path, err := buildOnce()
	require.NoError(t, err)
	return path
}

func TestBinaryIsSmall(t *testing.T) {
	info, err := os.Stat(buildLauncher(t))
	require.NoError(t, err)
	assert.Less(t, info.Size(), int64(maxBinarySize))
	t.Logf("the launcher has %.1f MB", float64(info.Size())/1e6)
}

// The launcher runs in every pod and must stay small. It may import only protowire and unix from other modules, and
// from this module only naming, PD's client and the packages in pkg/agent but the gateway.
func TestBinaryImportsLittle(t *testing.T) {
	allowed := append(listImports(t, "google.golang.org/protobuf/encoding/protowire"), "golang.org/x/sys/unix",
		module+"/cmd/launcher", module+"/pkg/naming", module+"/pkg/pdapi", module+"/pkg/internal/panics")
	for _, path := range listImports(t, ".") {
		ours := strings.HasPrefix(path, module+"/pkg/agent/") && path != module+"/pkg/agent/gateway"
		assert.True(t, ours || slices.Contains(allowed, path), "cmd/launcher imports %s", path)
	}
}

// listImports lists a package and its dependencies, without the standard library.
func listImports(t *testing.T, name string) []string {
	t.Helper()
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", name).Output()
	require.NoError(t, err)
	return strings.Fields(string(out))
}

func TestBinaryInstallsItself(t *testing.T) {
	installed := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, os.WriteFile(installed, []byte("an older one"), 0o600))
	out, err := exec.Command(buildLauncher(t), "install", installed).CombinedOutput()
	require.NoError(t, err, string(out))
	info, err := os.Stat(installed)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o755), info.Mode())

	out, err = exec.Command(installed, "version").Output()
	require.NoError(t, err)
	assert.Equal(t, "v1.2.3\n", string(out))
}

// startLeadingPD runs the link of a pod whose PD leads, and returns the pod's address.
func startLeadingPD(t *testing.T) string {
	t.Helper()
	const ip = "127.0.8.1"
	l := link.New(link.Config{
		Cluster: "cell/demo", Pod: "demo-pd-0", IP: ip, Port: naming.LinkPort, Log: slog.New(slog.DiscardHandler),
		Serves:   func() map[string]string { return map[string]string{naming.PDLeaderAddress: "127.0.0.1:1"} },
		Uses:     func(string) bool { return false },
		FindPods: func(context.Context) []string { return nil },
	})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- l.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		assert.NoError(t, <-ended, "the link of the leading PD")
	})
	return ip
}

// storeCommand returns the launcher's command in a store's pod, with a shell in place of the store.
func storeCommand(t *testing.T, pd, stateDir string, args ...string) *exec.Cmd {
	t.Helper()
	shell, err := exec.LookPath("sh")
	require.NoError(t, err)
	plan, err := startplan.Encode(startplan.Plan{
		Version: startplan.PlanVersion, Component: naming.Store, Cluster: "cell/demo", Pods: []string{pd},
		Program: shell, Args: args, StateDir: stateDir, Location: true,
	})
	require.NoError(t, err)
	annotations := filepath.Join(t.TempDir(), "annotations")
	require.NoError(t,
		os.WriteFile(annotations, []byte("cell.deepfabric.com/zone=\"z1\"\ncell.deepfabric.com/rack=\"r1\"\n"), 0o600))
	cmd := exec.Command(buildLauncher(t), "store", "--annotations", annotations)
	cmd.Env = []string{
		"POD_NAME=demo-store-0", "POD_NAMESPACE=cell", "POD_IP=127.0.8.2", "NODE_NAME=node-1", "TZ=Asia/Shanghai",
		startplan.PlanVariable + "=" + plan,
	}
	cmd.Stderr = os.Stderr
	return cmd
}

// The program runs with its arguments and the container's environment. When the launcher is told to stop, it
// stops the program and exits with the program's exit code.
func TestBinaryRunsTheProgram(t *testing.T) {
	stateDir := t.TempDir()
	cmd := storeCommand(t, startLeadingPD(t), stateDir,
		"-c", `trap 'exit 7' TERM; echo "$0 $TZ"; while sleep 0.01; do :; done`,
		"${MEMBER_IP} ${ZONE} ${RACK} $${ZONE}")
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	assert.Equal(t, "127.1.0.0 z1 r1 ${ZONE} Asia/Shanghai\n", line)
	assert.FileExists(t, filepath.Join(stateDir, "location.json"))

	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	_ = cmd.Wait()
	assert.Equal(t, 7, cmd.ProcessState.ExitCode(), "the exit code of the launcher")
}

func TestBinaryStopsWhileWaiting(t *testing.T) {
	cmd := storeCommand(t, "127.0.8.1", t.TempDir())
	cmd.Stderr = nil
	stderr, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	for lines := bufio.NewScanner(stderr); ; {
		require.True(t, lines.Scan(), "the launcher ended")
		if strings.Contains(lines.Text(), `for="a PD leader"`) {
			break
		}
	}
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Wait(), "exit code 0")
}
