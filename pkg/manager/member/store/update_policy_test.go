// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// holdUpdates holds updates back until somebody approves them.
func holdUpdates(c *v1alpha1.CellCluster) {
	c.Spec.UpdatePolicy = &v1alpha1.UpdatePolicy{Mode: v1alpha1.ManualUpdates}
}

// A window closes while the leaders move away from a store. The store does not restart, and may lead cells again.
func TestWindowClosesDuringUpgrade(t *testing.T) {
	c := clusterWithStores(3)
	r := newFixture(t, c, withOutdatedStores(c, 1))
	upgrade, end := operation("UpgradeStore"), operation("LetLeadersReturn")
	assert.Equal(t, manager.Action("Mark"), r.runStep(upgrade).Action)
	assert.Nil(t, r.runStep(end))
	r.Writes()

	holdUpdates(c)
	assert.Nil(t, r.runStep(upgrade))
	require.NotNil(t, r.runStep(end))
	assert.Equal(t, []string{"patch Pod demo-store-1"}, r.Writes())
	assert.Len(t, r.Events.All(), 1)
	marks := r.Pods.Get(Namespace, "demo-store-1").Annotations
	assert.NotContains(t, marks, naming.AnnotationEvicting)
	assert.Contains(t, marks, naming.AnnotationInterrupted)
	assert.Nil(t, r.runStep(end))

	manager.ApproveUpdates(c, Now())
	r.advance(time.Hour) // longer than spec.store.evictLeaderTimeout
	assert.Equal(t, manager.Action("Mark"), r.runStep(upgrade).Action, "the time counts anew")
}

// What has begun to leave is told again to do so, whether or not updates are held back.
func TestHeldUpdatesLetRemovalFinish(t *testing.T) {
	cc := clusterWithStores(4)
	f := Settled(cc)
	f.Add(Claim(cc, naming.Store, 3, Retired))
	modifyPod(f, 3, markedForEviction(f, time.Minute, "remove"))
	state := PDState(cc, Stores(4))
	cc.Spec.Store.Replicas = 3
	holdUpdates(cc)
	c := f.Observe(cc, state)
	assert.NotNil(t, decide("DrainStoreAgain", c))
	assert.Nil(t, decide("LetLeadersReturn", c))
}

// Only stores that an approval would remove are listed.
func TestHeldRemovals(t *testing.T) {
	for name, test := range map[string]struct {
		state []StateModifier
		want  []string
	}{
		"all serve":          {nil, []string{"remove demo-store-3 and demo-store-4"}},
		"they may be spares": {[]StateModifier{SetStore(1, NotReporting)}, nil},
		"PD drains the last one already": {
			[]StateModifier{SetStore(5, InState(pdapi.Down))}, []string{"remove demo-store-3"},
		},
	} {
		c := clusterWithStores(5)
		f, state := Settled(c), PDState(c, append([]StateModifier{Stores(5)}, test.state...)...)
		c.Spec.Store.Replicas = 3
		holdUpdates(c)
		assert.Equal(t, test.want, syncOnce(t, f, c, state).Held, name)
	}
}

// A lost store gets a spare although a new spec is waiting to be rolled out.
func TestHeldUpgradeDelaysNoFailover(t *testing.T) {
	c := clusterWithStores(3)
	lost := PDState(c, Stores(3), notReportingFor(2, time.Hour))
	assert.Empty(t, store.SpareReason(withOutdatedStores(c, 0).Observe(c, lost)))
	holdUpdates(c)
	assert.Contains(t, store.SpareReason(withOutdatedStores(c, 0).Observe(c, lost)),
		"has not reported to PD for longer than spec.store.failover.period")
}
