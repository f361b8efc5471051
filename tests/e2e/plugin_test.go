// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

var update = flag.Bool("update", false, "rewrite the golden files in testdata")

// TestPlugin types the commands of kubectl cell, and checks their output and their effect. TestSuspendAndWake types the
// remaining two.
func TestPlugin(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	cell := newPlugin(t, w, demo)

	cell.await("status", "status")
	cell.await("explain", "explain")
	cell.expect("redis-set", "redis", "set", "plugin", "hello")
	cell.expect("redis-get", "redis", "get", "plugin")
	cell.await("plan", "plan", "--set=spec.proxy.replicas=3")
	cell.expect("plan-refused", "plan", "--set=spec.store.replicas=2")
	cell.expect("report", "report", "--file=report.tar.gz")
	cell.expect("plan-of-report", "plan", "--capture=report.tar.gz", "--set=spec.proxy.replicas=3")

	cell.expect("pause", "pause", "--yes")
	cell.await("explain-paused", "explain")
	cell.expect("resume", "resume", "--yes")

	proxies := demo.PodIncarnations(t, naming.Proxy)
	demo.Upgrade(t, "--set=updatePolicy.mode=Manual,proxy.logLevel=debug")
	cell.await("explain-held", "explain")
	assert.Equal(t, proxies, demo.PodIncarnations(t, naming.Proxy), "the update waits for an approval")
	cell.expect("approve", "approve", "--yes")
	awaitOtherProxies(t, demo, proxies)
	demo.Upgrade(t)
	demo.AwaitReady(t)

	proxies = demo.PodIncarnations(t, naming.Proxy)
	cell.expect("restart", "restart", "--component=proxy", "--yes")
	awaitOtherProxies(t, demo, proxies)

	follower := "demo-pd-0"
	if demo.AwaitReady(t).Status.PD.Leader == follower {
		follower = "demo-pd-1"
	}
	old := demo.PDMemberID(t, follower)
	cell.expect("replace", "replace", follower, "--yes")
	demo.AwaitPDReplaced(t, follower, old, harness.DefaultTimeout)
	demo.AwaitReady(t)

	cell.await("status", "status") // all cells have a leader
	cells, err := demo.PDClient(t).Cells(t.Context())
	require.NoError(t, err)
	for pod, id := range demo.StoreIDs(t) {
		if cells[0].IsLedBy(id) {
			cell.expect("move-leaders", "move-leaders", pod, "--yes")
		}
	}
	demo.RequireKeys(t, "demo")
}

func awaitOtherProxies(t *testing.T, c *harness.Cluster, old map[string]string) {
	t.Helper()
	harness.Eventually(t, "the proxies have been replaced", func() error {
		for pod := range c.PodIncarnations(t, naming.Proxy) {
			if old[pod] != "" {
				return fmt.Errorf("%s is still there", pod)
			}
		}
		return nil
	})
}

// TestSuspendAndWake suspends a cluster while clients write, and wakes it up. The clients go on with the same data.
func TestSuspendAndWake(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	cell := newPlugin(t, w, demo)
	stores, claims := demo.StoreIDs(t), demo.ClaimUIDs(t)
	demo.RunUnderLoad(t, "suspend", func() {
		cell.expect("suspend", "suspend", "--yes")
		require.Equal(t, v1alpha1.PhaseSuspended, demo.AwaitReady(t).Status.Phase)
		for _, component := range naming.Components() {
			assert.Empty(t, demo.Pods(t, component))
		}
		cell.expect("wake", "wake", "--yes")
		demo.AwaitReady(t)
	})
	assert.Equal(t, claims, demo.ClaimUIDs(t))
	assert.Equal(t, stores, demo.StoreIDs(t), "the stores are the same")
	demo.RequireKeys(t, "demo")
}

// plugin runs kubectl cell in a folder of its own.
type plugin struct {
	t              *testing.T
	w              *harness.Environment
	namespace, dir string
}

func newPlugin(t *testing.T, w *harness.Environment, c *harness.Cluster) *plugin {
	require.FileExists(t, filepath.Join(w.Root, "_out", "bin", "kubectl-cell"), "run `make kubectl-cell` first")
	return &plugin{t, w, c.Namespace, t.TempDir()}
}

// expect runs a command once, and compares its output with a golden file.
func (p *plugin) expect(golden string, args ...string) {
	p.t.Helper()
	assert.NoError(p.t, p.compare(golden, args))
}

// await repeats a command until its output matches a golden file.
func (p *plugin) await(golden string, args ...string) {
	p.t.Helper()
	harness.Eventually(p.t, "the output is that of "+golden, func() error { return p.compare(golden, args) })
}

func (p *plugin) compare(golden string, args []string) error {
	command := exec.CommandContext(p.t.Context(), filepath.Join(p.w.Bin, "kubectl"),
		append([]string{"cell", "--namespace=" + p.namespace}, args...)...)
	command.Dir, command.Env = p.dir, p.w.ClusterEnv()
	have, err := command.CombinedOutput()
	if err != nil {
		have = fmt.Appendln(have, err)
	}
	file := filepath.Join(p.w.Root, "tests", "e2e", "testdata", golden+".txt")
	if *update {
		return os.WriteFile(file, have, 0o644)
	}
	want, err := os.ReadFile(file)
	if err == nil && !slices.Equal(stableLines(want), stableLines(have)) {
		err = fmt.Errorf("kubectl cell %s prints\n%s\nbut %s holds\n%s", strings.Join(args, " "), have, file, want)
	}
	return err
}

// variable matches what differs between two runs: events, the step of the moment, a word of older API servers, the
// places and names of pods, times and numbers.
var variable = regexp.MustCompile(`(?m)^Recent events:\n(  - .*\n)*|^First step: .*|"object": ` +
	`|zone-\w+|node-\w+|proxy-\w+-\w+|\d[\d.:hms]*`)

// stableLines returns the distinct lines of an output without their variable parts. The lines are sorted, since their
// order depends on the places of pods.
func stableLines(output []byte) []string {
	lines := strings.Split(variable.ReplaceAllString(string(output), ""), "\n")
	for i, line := range lines {
		lines[i] = strings.Join(strings.Fields(line), " ")
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
