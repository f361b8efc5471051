// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// space is the disk of a store, in bytes. A capacity of 0 means that the store does not report its capacity.
type space struct{ used, free, capacity uint64 }

const (
	mib = 1 << 20
	gib = 1 << 30
)

// The disks of the tests. PD's default threshold lets a store fill 80 % of its disk.
var (
	holds900MiB   = space{used: 900 * mib}
	full          = space{used: 99 * gib, free: 1 * gib, capacity: 100 * gib}
	overThreshold = space{used: 85 * gib, free: 15 * gib, capacity: 100 * gib}
	roomFor10GiB  = space{used: 70 * gib, free: 30 * gib, capacity: 100 * gib}
	roomFor15GiB  = space{used: 65 * gib, free: 35 * gib, capacity: 100 * gib}
)

// storeSpace sets the disk of a store, and gives the store more cells than its data needs.
func storeSpace(id uint64, disk space) StateModifier {
	return SetStore(id, func(s *pdapi.Store) {
		s.UsedSize, s.Available, s.Capacity, s.CellCount = disk.used, disk.free, disk.capacity, 100
	})
}

// storeCells sets the number of cells of a store.
func storeCells(id uint64, n int) StateModifier {
	return SetStore(id, func(s *pdapi.Store) { s.CellCount = n })
}

// The next step for the last of 4 stores.
func TestDecideRemoval(t *testing.T) {
	cluster := func(n int32) *v1alpha1.CellCluster { return Cluster("demo", Bootstrapped, storeReplicas(n)) }
	evicting := func(p *corev1.Pod) {
		Ready(p)
		p.Annotations[naming.AnnotationEvicting] = Now().Format(time.RFC3339) + " remove"
	}
	tests := map[string]struct {
		replicas int32 // spec.store.replicas
		state    []StateModifier
		retired  bool
		marked   bool // for replacement
		pod      PodModifier
		do       manager.Action
		begun    bool
		message  string // "" for no step
	}{
		"as many as are wanted": {replicas: 4},
		"more are wanted":       {replicas: 5},
		"its leaders move first": {
			replicas: 3, do: "EvictLeaders", message: "removing store 4 in pod demo-store-3: moving the leaders away",
		},
		"two at once go singly": {
			replicas: 2, do: "EvictLeaders", state: []StateModifier{pdMaxReplicas(2)},
			message: "removing store 4 in pod demo-store-3",
		},
		"not while it is unknown": {
			replicas: 3, state: []StateModifier{Unreachable},
			message: "waiting to remove 1 of 4 stores: PD does not answer",
		},
		"not from bad health": {
			replicas: 3, state: []StateModifier{SetStore(1, NotReporting)},
			message: "waiting to remove 1 of 4 stores: store 1 does not report to PD",
		},
		"its eviction goes on": {
			replicas: 3, pod: evicting, do: "EvictLeaders",
			message: "moving the leaders away; blocked by: cell 100 has a replica that is being filled",
			state: []StateModifier{func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
				s.Cells[0].PendingPeers = s.Cells[0].Peers[:1]
			}},
		},
		"a removal below the replicas is refused": {
			replicas: 3, pod: evicting, state: []StateModifier{SetStore(1, NotReporting)},
			message: "cannot remove 1 of 4 stores: only 2 stores would remain up, but cells have 3 replicas; " +
				"raise spec.store.replicas",
		},
		"a removal without space is refused": {
			replicas: 3,
			state: []StateModifier{
				storeSpace(4, holds900MiB), storeSpace(1, space{free: 300 * mib}),
				storeSpace(2, space{free: 300 * mib}), storeSpace(3, space{free: 300 * mib}),
			},
			message: "cannot remove 1 of 4 stores: the other stores have no room below " +
				"spec.pd.config.storageThreshold for the data of store 4, up to 900 MiB",
		},
		"space above PD's threshold does not count": {
			replicas: 3,
			state: []StateModifier{
				storeSpace(4, roomFor10GiB), storeSpace(1, roomFor10GiB), storeSpace(2, roomFor10GiB),
				storeSpace(3, overThreshold),
			},
			message: "for the data of store 4, up to 70 GiB",
		},
		"an empty store needs none, whoever fills its disk": {
			replicas: 3,
			state: []StateModifier{
				storeSpace(4, full), storeSpace(1, full), storeSpace(2, full), storeSpace(3, full), storeCells(4, 0),
			},
			do: "EvictLeaders", message: "moving the leaders away",
		},
		"cells need no more than their capacity": {
			replicas: 3,
			state: []StateModifier{
				storeSpace(4, full), storeSpace(1, full), storeSpace(2, full), storeSpace(3, full), storeCells(4, 23),
			},
			message: "for the data of store 4, up to 30 GiB",
		},
		"space below it does": {
			replicas: 3,
			state: []StateModifier{
				storeSpace(4, space{used: 20 * gib, free: 80 * gib, capacity: 100 * gib}), storeSpace(1, roomFor15GiB),
				storeSpace(2, roomFor15GiB), storeSpace(3, overThreshold),
			},
			do: "EvictLeaders", message: "moving the leaders away",
		},
		"its own space does not count": {
			replicas: 3,
			state: []StateModifier{
				storeSpace(4, space{used: 900 * mib, free: 900 * mib}), storeSpace(1, space{free: 400 * mib}),
			},
			message: "cannot remove 1 of 4 stores",
		},
		"space enough": {
			replicas: 3, state: []StateModifier{storeSpace(4, holds900MiB), storeSpace(1, space{free: 2 * gib})},
			do: "EvictLeaders", message: "moving the leaders away",
		},

		"Down: its volume is set aside": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Down))}, do: "RetireVolume", begun: true,
			message: "removing store 4 in pod demo-store-3: retiring its volume",
		},
		"Down, and wanted again: it is replaced": {
			replicas: 5, state: []StateModifier{SetStore(4, InState(pdapi.Down))},
		},
		"Down and set aside: it is drained": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Down))}, retired: true, do: "Drain",
			begun: true, message: "PD is moving its cells away, 0 left",
		},
		"set aside, and marked for a replacement": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Down))}, retired: true, marked: true,
			do: "Drain", begun: true, message: "PD is moving its cells away",
		},
		"drained, whatever is wanted now": {
			replicas: 4, state: []StateModifier{SetStore(4, InState(pdapi.Down))}, retired: true, do: "Drain",
			begun: true, message: "PD is moving its cells away",
		},
		"drained with no store to spare": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Down)), SetStore(1, NotReporting)},
			retired: true, do: "Drain", begun: true, message: "once 3 stores are up; 2 are up now",
		},
		"drained with no room, and more are wanted": {
			replicas: 5,
			state: []StateModifier{
				SetStore(4, InState(pdapi.Down)), storeSpace(4, holds900MiB), storeSpace(1, space{free: 9}),
				storeSpace(2, space{free: 9}), storeSpace(3, space{free: 9}),
			},
			retired: true, do: "KeepVolume", begun: true,
			message: "instead of removing it, so that stores can be added: the other stores have no room",
		},
		"drained with no room": {
			replicas: 4,
			state: []StateModifier{
				SetStore(4, InState(pdapi.Down)), storeSpace(4, holds900MiB), storeSpace(1, space{free: 9}),
				storeSpace(2, space{free: 9}), storeSpace(3, space{free: 9}),
			},
			retired: true, do: "Drain", begun: true, message: "PD is moving its cells away",
		},
		"Up again by a heartbeat under way": {
			replicas: 3, retired: true, do: "EvictLeaders", begun: true, message: "telling PD again to drain it",
		},
		"Up again, and not to be removed": {
			replicas: 4, retired: true, do: "EvictLeaders", begun: true, message: "telling PD again to drain it",
		},
		"a tombstone's pod goes": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Tombstone))}, retired: true, do: "RemovePod",
			begun: true, message: "removing pod demo-store-3, whose store is a tombstone",
		},
		"a tombstone's pod goes for a new one": {
			replicas: 5, state: []StateModifier{SetStore(4, InState(pdapi.Tombstone))}, retired: true, do: "RemovePod",
			begun: true, message: "whose store is a tombstone",
		},
		"a tombstone's pod stays while PD is silent": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Tombstone)), Unreachable}, retired: true,
			begun: true, message: "waiting to remove pod demo-store-3: PD does not answer",
		},
		"a tombstone that others made": {
			replicas: 3, state: []StateModifier{SetStore(4, InState(pdapi.Tombstone))}, do: "RetireVolume", begun: true,
			message: "retiring the volume of pod demo-store-3, since store 4 is a tombstone",
		},
		"one that PD never knew": {
			replicas: 3, pod: evicting, state: []StateModifier{unknownToPD(4)},
			message: "PD knows no store in pod demo-store-3",
		},
		"one that never came up": {
			replicas: 3, pod: Running, state: []StateModifier{unknownToPD(4)}, do: "RetireVolume", begun: true,
			message: "since no store has ever started in it",
		},
		"one that never came up, PD is unknown": {
			replicas: 3, pod: Running, state: []StateModifier{unknownToPD(4), Unreachable},
			message: "waiting to remove 1 of 4 stores: ",
		},
		"one that is gone": {
			replicas: 3, pod: Running, state: []StateModifier{notReportingFor(4, time.Hour), removedFromCells(4, 1)},
			do: "RetireVolume", begun: true,
			message: "since store 4 is lost, and PD has moved its replicas to other stores",
		},
		"one that is gone, and holds something": {
			replicas: 3, pod: Running, state: []StateModifier{notReportingFor(2, time.Hour)},
			message: "waiting to remove 1 of 4 stores: ",
		},
		"one that is away": {
			replicas: 3, pod: Running, state: []StateModifier{notReportingFor(4, time.Minute), removedFromCells(4, 1)},
			message: "waiting to remove 1 of 4 stores: ",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := cluster(4)
			f := Settled(cc)
			if test.retired {
				claim := Claim(cc, naming.Store, 3, Retired)
				if test.marked {
					claimAnnotation(naming.AnnotationReplacing, "4")(claim)
				}
				f.Add(claim)
			}
			if test.pod != nil {
				f.Add(Pod(cc, naming.Store, 3, test.pod))
			}
			state := PDState(cc, append([]StateModifier{Stores(4)}, test.state...)...)
			cc.Spec.Store.Replicas = test.replicas
			if test.replicas == 2 {
				cc.Spec.PD.Config.MaxReplicas = new(int32(2))
			}
			c := f.Observe(cc, state)
			begun, step := decide("DrainStoreAgain FinishStoreRemoval", c), decide("RemoveStore", c)
			if test.message == "" {
				assert.Nil(t, begun)
				assert.Nil(t, step)
				return
			}
			if test.begun {
				assert.Nil(t, step)
				step = begun
			} else {
				assert.Nil(t, begun)
			}
			require.NotNil(t, step)
			assert.Equal(t, v1alpha1.ReasonScaling, step.Type)
			assert.Equal(t, "demo-store-3", step.Target())
			assert.Contains(t, step.Message, test.message)
			assert.Equal(t, test.do, step.Action)
		})
	}
}

// pdMaxReplicas sets how many replicas PD keeps of each cell.
func pdMaxReplicas(n int) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.System.MaxReplicas = n }
}

func TestDecideRemovalPreconditions(t *testing.T) {
	c := Cluster("demo", Bootstrapped, storeReplicas(4))
	state := PDState(c, Stores(4), SetStore(4, InState(pdapi.Down)))
	fewer := Cluster("demo", Bootstrapped, storeReplicas(3))
	fresh := Cluster("demo", storeReplicas(3))
	assert.Nil(t, decide("DrainStoreAgain FinishStoreRemoval RemoveStore", Settled(c).Observe(fresh, state)),
		"before the bootstrap")
	assert.Nil(t,
		decide("DrainStoreAgain FinishStoreRemoval RemoveStore", NewFakeDependencies().Observe(fewer, state)),
		"without a StatefulSet")
	unknown := Settled(c).Observe(fewer, nil)
	assert.Nil(t, decide("DrainStoreAgain FinishStoreRemoval", unknown))
	step := decide("RemoveStore", unknown)
	require.NotNil(t, step, "before PD has answered")
	assert.Empty(t, step.Action)
}

// unknownToPD removes a store from PD's list.
func unknownToPD(id uint64) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		s.Stores = slices.DeleteFunc(s.Stores, func(x pdapi.Store) bool { return x.ID == id })
	}
}

func storeReplicas(n int32) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) { c.Spec.Store.Replicas = n }
}
