// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestUpgradeAndScaleUnderLoad upgrades every component, and scales PDs and stores out and in, while clients
// write.
func TestUpgradeAndScaleUnderLoad(t *testing.T) {
	t.Parallel()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "life", "baseline")
	life := w.Cluster("life", "cell", "life")
	life.Install(t)
	life.AwaitReady(t)
	life.WriteKeys(t, "before")

	t.Run("upgrade of all", func(t *testing.T) {
		before := life.PodIncarnations(t, naming.PD, naming.Store, naming.Proxy)
		life.RunPlannedChange(t, "upgrade of all", "upgrade", func() {
			life.Upgrade(t, generationArgs("1")...)
			life.AwaitReady(t)
		})
		for pod, life := range life.PodIncarnations(t, naming.PD, naming.Store, naming.Proxy) {
			assert.NotEqual(t, before[pod], life, "pod %s runs the old spec", pod)
		}
	})

	t.Run("out", func(t *testing.T) {
		life.RunPlannedChange(t, "PD and stores 3 → 5", "out", func() {
			life.Upgrade(t, append(generationArgs("1"), "--set=pd.replicas=5,store.replicas=5")...)
			life.AwaitReady(t)
		})
		assert.Len(t, pdMembers(t, life), 5)
		assert.Len(t, storesInState(t, life, pdapi.Up), 5)
	})

	t.Run("in", func(t *testing.T) {
		life.RunPlannedChange(t, "PD and stores 5 → 3", "in", func() {
			life.Upgrade(t, generationArgs("1")...)
			life.AwaitReady(t)
		})
		assert.Len(t, pdMembers(t, life), 3)
		assert.Len(t, storesInState(t, life, pdapi.Up), 3)
		assert.Len(t, storesInState(t, life, pdapi.Tombstone), 2)
		assert.Empty(t, storesInState(t, life, pdapi.Down))
		for _, pod := range []string{"life-store-3", "life-store-4", "life-pd-3", "life-pd-4"} {
			claim := w.Kubectl(t, "--namespace=life", "get", "persistentvolumeclaim", "data-"+pod,
				"--output=jsonpath={.metadata.annotations}")
			assert.Contains(t, claim, naming.AnnotationRetired, "the claim of a removed member is set aside")
		}
	})

	t.Run("out again, on fresh volumes", func(t *testing.T) {
		life.Upgrade(t, append(generationArgs("1"), "--set=store.replicas=4")...)
		life.AwaitReady(t)
		assert.Len(t, storesInState(t, life, pdapi.Up), 4)
		assert.Len(t, storesInState(t, life, pdapi.Tombstone), 2)
	})
	life.RequireKeys(t, "before")
}

// generationArgs returns helm arguments that change the pods of every component, so that all pods restart.
func generationArgs(value string) []string {
	var out []string
	for _, component := range naming.Components() {
		out = append(out,
			"--set-string="+fmt.Sprintf("%[1]s.env[0].name=GENERATION,%[1]s.env[0].value=%[2]s", component, value))
	}
	return out
}

func pdMembers(t *testing.T, c *harness.Cluster) []pdapi.Member {
	t.Helper()
	members, err := c.PDClient(t).Members(t.Context())
	require.NoError(t, err)
	return members
}

func storesInState(t *testing.T, c *harness.Cluster, state pdapi.StoreState) []uint64 {
	t.Helper()
	all, err := c.PDClient(t).Stores(t.Context())
	require.NoError(t, err)
	var out []uint64
	for _, s := range all {
		if s.State == state {
			out = append(out, s.ID)
		}
	}
	return out
}
