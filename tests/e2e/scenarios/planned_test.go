// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// changeTimeout limits a single planned change.
const changeTimeout = 10 * time.Minute

// TestPlannedChanges makes every kind of planned change to a cluster. No client may wait longer than the
// limit.
func TestPlannedChanges(t *testing.T) {
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "planned", "baseline")
	c := w.Cluster("planned", "cell", "planned")
	c.Install(t)
	c.AwaitReady(t)
	c.WriteKeys(t, "before")

	all := naming.Components()
	var values []string // all helm arguments so far
	change := func(name, prefix string, more ...string) {
		t.Run(name, func(t *testing.T) {
			c.RunPlannedChange(t, name, prefix, func() {
				values = append(values, more...)
				c.Upgrade(t, values...)
				c.AwaitReadyWithin(t, changeTimeout)
				awaitPDIdle(t, c)
			})
		})
	}
	change("upgrade of PD", "pd", generationArgs("1", naming.PD)...)
	change("upgrade of the stores", "store", generationArgs("1", naming.Store)...)
	t.Run("upgrade of the proxies", func(t *testing.T) { upgradeProxies(t, c, &values) })
	change("upgrade of all", "all", generationArgs("2", all...)...)
	change("PD 3 → 5", "pd-out", "--set=pd.replicas=5")
	change("PD 5 → 3", "pd-in", "--set=pd.replicas=3")
	change("stores 3 → 5", "store-out", "--set=store.replicas=5")
	change("stores 5 → 3", "store-in", "--set=store.replicas=3")
	change("all 3 → 5", "all-out", "--set=pd.replicas=5,store.replicas=5,proxy.replicas=3")
	change("all 5 → 3", "all-in", "--set=pd.replicas=3,store.replicas=3,proxy.replicas=2")
	t.Run("disks are changed", func(t *testing.T) { replaceMembers(t, c) })
	t.Run("a node is drained", func(t *testing.T) { drainNode(t, w, c) })
	t.Run("operator killed", func(t *testing.T) {
		upgradeWhileKillingOperator(t, w, c, append(values, generationArgs("3", all...)...))
	})
	c.RequireKeys(t, "before")
}

// quietPeriod is how long PD must have been idle to have moved everything it wants to. PD looks for more work
// every 5 seconds.
const quietPeriod = 7 * time.Second

// awaitPDIdle waits until PD has spread cells and leaders over the current stores.
func awaitPDIdle(t *testing.T, c *harness.Cluster) {
	t.Helper()
	client := c.PDClient(t)
	busy := time.Now()
	harness.EventuallyWithin(t, changeTimeout, "PD has nothing more to move", func() error {
		system, err := client.System(t.Context())
		if err != nil || system.OperatorCount > 0 {
			busy = time.Now()
		}
		if still := time.Since(busy); still < quietPeriod {
			return fmt.Errorf("PD was busy %.0f s ago", still.Seconds())
		}
		return nil
	})
}

// upgradeProxies ends when the old proxies have no clients left, or have disconnected them.
func upgradeProxies(t *testing.T, c *harness.Cluster, values *[]string) {
	c.RunPlannedChange(t, "upgrade of the proxies", "proxy", func() {
		*values = append(*values, generationArgs("1", naming.Proxy)...)
		c.Upgrade(t, *values...)
		c.AwaitReady(t)
		harness.Eventually(t, "the old proxies are gone", func() error {
			if n := len(c.Pods(t, naming.Proxy)); n > 2 {
				return fmt.Errorf("there are %d", n)
			}
			return nil
		})
	})
}

// replaceMembers replaces a PD and a store on request.
func replaceMembers(t *testing.T, c *harness.Cluster) {
	store, pd := naming.Pod(c.Name, naming.Store, 1), naming.Pod(c.Name, naming.PD, 1)
	c.RunPlannedChange(t, "a PD is replaced on request", "pd-replaced", func() {
		old := c.PDMemberID(t, pd)
		c.RequestReplacement(t, pd)
		c.AwaitPDReplaced(t, pd, old, changeTimeout)
		c.AwaitReadyWithin(t, changeTimeout)
	})
	c.RunPlannedChange(t, "a store is replaced on request", "store-replaced", func() {
		old := c.StoreIDs(t)[store]
		c.RequestReplacement(t, store)
		c.AwaitStoreReplaced(t, store, old, changeTimeout)
		c.AwaitReadyWithin(t, changeTimeout)
		awaitPDIdle(t, c)
	})
	requireCompleteCluster(t, c)
}

// drainNode does what an administrator does before and after maintenance of a node.
func drainNode(t *testing.T, w *harness.Environment, c *harness.Cluster) {
	pod := naming.Pod(c.Name, naming.Store, 1)
	node := c.NodeOfPod(t, pod)
	on := func() (names []string) {
		for _, component := range naming.Components() {
			for _, p := range c.Pods(t, component) {
				if p.Spec.NodeName == node && p.DeletionTimestamp == nil {
					names = append(names, p.Name)
				}
			}
		}
		return names
	}
	c.RunPlannedChange(t, "`kubectl drain` of a node, and back", "drain", func() {
		t.Logf("on %s are %v", node, on())
		t.Cleanup(func() { w.Kubectl(t, "uncordon", node) })
		w.Kubectl(t, "cordon", node)
		awaitReturnedLeader(t, c, pod)
		began := time.Now()
		_, err := w.TryRunWithin(changeTimeout, "kubectl", "drain", node, "--ignore-daemonsets",
			"--delete-emptydir-data", "--timeout=5m")
		require.NoError(t, err)
		t.Logf("drained after %.1f s", time.Since(began).Seconds())
		assert.Empty(t, on())
		w.Kubectl(t, "uncordon", node)
		c.AwaitReadyWithin(t, changeTimeout)
	})
}

// awaitReturnedLeader waits for the worst moment of an eviction: the operator has allowed it, and PD has moved a
// leader back since.
func awaitReturnedLeader(t *testing.T, c *harness.Cluster, pod string) {
	t.Helper()
	client, id := c.PDClient(t), c.StoreIDs(t)[pod]
	harness.EventuallyWithin(t, changeTimeout, pod+" may be evicted and leads a cell", func() error {
		for _, p := range c.Pods(t, naming.Store) {
			if p.Labels[naming.LabelEvictable] == "" {
				return fmt.Errorf("%s is not evictable", p.Name)
			}
		}
		cells, err := client.Cells(t.Context())
		if err == nil && !slices.ContainsFunc(cells, func(cell pdapi.Cell) bool { return cell.IsLedBy(id) }) {
			err = fmt.Errorf("store %d leads no cell", id)
		}
		return err
	})
}

// upgradeWhileKillingOperator upgrades everything while the operator is killed every few seconds.
func upgradeWhileKillingOperator(t *testing.T, w *harness.Environment, c *harness.Cluster, values []string) {
	// Run a single operator, which does not wait for a lease.
	w.UninstallOperator(t)
	w.InstallCustomOperator(t, "--set=controllerManager.replicas=1,controllerManager.leaderElection.enabled=false")
	before := c.PodIncarnations(t, naming.Components()...)
	killed := 0
	c.RunPlannedChange(t, "operator killed every 4 seconds during an upgrade of all", "killed", func() {
		c.Upgrade(t, values...)
		updated := func() error {
			var old []string
			for pod, life := range c.PodIncarnations(t, naming.Components()...) {
				if before[pod] == life {
					old = append(old, pod)
				}
			}
			if len(old) > 0 {
				slices.Sort(old)
				return fmt.Errorf("not yet restarted: %s", strings.Join(old, ", "))
			}
			return nil
		}
		for begin := time.Now(); updated() != nil && time.Since(begin) < changeTimeout; killed++ {
			time.Sleep(4 * time.Second)
			w.CrashOperator(t)
		}
		c.AwaitReadyWithin(t, changeTimeout)
		require.NoError(t, updated())
	})
	t.Logf("the operator was killed %d times", killed)
	assert.Greater(t, killed, 5, "the upgrade was quicker than the kills")
}
