// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestWipedVolumesAreRepaired wipes the volume of a PD and then that of a store, under load. `make proof`
// tests many more failures.
func TestWipedVolumesAreRepaired(t *testing.T) {
	t.Parallel()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "wiped", "baseline")
	c := w.Cluster("wiped", "cell", "wiped")
	c.Install(t, harness.ShortRepairPeriods...)
	c.AwaitReady(t)
	c.WriteKeys(t, "before")
	store := naming.Pod(c.Name, naming.Store, 1)
	old := c.StoreIDs(t)[store]

	c.RunUnderLoad(t, "wiped", func() {
		c.WipeVolume(t, naming.PD, naming.Pod(c.Name, naming.PD, 1))
		c.AwaitNotReady(t)
		c.AwaitReadyWithin(t, 2*harness.DefaultTimeout)
		c.WipeVolume(t, naming.Store, store)
		c.AwaitStoreReplaced(t, store, old, 2*harness.DefaultTimeout)
		c.AwaitReadyWithin(t, 2*harness.DefaultTimeout)
	})
	c.RequireKeys(t, "before")
	assert.Len(t, pdMembers(t, c), 3)
	assert.Len(t, storesInState(t, c, pdapi.Up), 3)
	assert.Contains(t, storesInState(t, c, pdapi.Tombstone), old)
}
