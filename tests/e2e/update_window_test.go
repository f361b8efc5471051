// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestUpdateWindow holds back a restart until a window opens. The window is in the default time zone, and the
// operator runs from its image, which has no files about time zones.
func TestUpdateWindow(t *testing.T) {
	t.Parallel()
	w := harness.EnvironmentOrSkip(t)
	w.EnsureOperator(t)
	w.CreateTestNamespace(t, "window", "baseline")
	c := w.Cluster("window", "cell", "window")
	c.Install(t, harness.SingleMembers)
	c.AwaitReady(t)
	before := c.PodIncarnations(t, naming.Store)
	upgradeInWindow := func(opens time.Time) {
		c.Upgrade(t, harness.SingleMembers, "--set-string=store.env[0].name=CHANGED,store.env[0].value=yes",
			fmt.Sprintf(`--set-json=updatePolicy.windows=[{"schedule": "0 %d * * *", "duration": "2h"}]`, opens.Hour()))
	}

	opens := time.Now().UTC().Add(12 * time.Hour).Truncate(time.Hour)
	upgradeInWindow(opens)
	harness.Eventually(t, "the restart waits for the window", func() error {
		object, err := c.Get(t)
		if err != nil {
			return err
		}
		pending := object.Status.PendingUpdates
		if pending == nil || pending.NextWindow == nil || !pending.NextWindow.Time.Equal(opens) {
			return fmt.Errorf("the pending updates are %+v: %s", pending, object.Status.Message)
		}
		return nil
	})
	assert.Equal(t, before, c.PodIncarnations(t, naming.Store))

	upgradeInWindow(time.Now().UTC())
	harness.Eventually(t, "the store restarts", func() error {
		if assert.ObjectsAreEqual(before, c.PodIncarnations(t, naming.Store)) {
			return errors.New("the old pod still runs")
		}
		return nil
	})
	c.AwaitReady(t)
}
