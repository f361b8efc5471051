// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// clusterWithStores returns a bootstrapped cluster of n stores.
func clusterWithStores(n int32) *v1alpha1.CellCluster {
	return Cluster("demo", Bootstrapped, func(c *v1alpha1.CellCluster) { c.Spec.Store.Replicas = n })
}

// addStatefulSet adds a StatefulSet of n stores to the caches.
func addStatefulSet(t *testing.T, f *FakeDependencies, n int32) {
	t.Helper()
	s, err := desired.StoreStatefulSet(Cluster("demo"), n, LauncherImage)
	require.NoError(t, err)
	_, err = f.StatefulSets.Apply(t.Context(), s, nil)
	require.NoError(t, err)
	f.Reset()
}

const noStatefulSet = -1

// One store starts first. The others follow once the status has recorded that it created the first cells.
func TestScalerReplicas(t *testing.T) {
	fresh := Cluster("demo")
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		have    int32 // noStatefulSet if there is none
		state   *pdstate.Snapshot
		add     func(*FakeDependencies)
		want    int32
		reason  string
	}{
		"PD has not answered": {cluster: fresh, have: noStatefulSet, reason: v1alpha1.ReasonWaitingForPD},
		"PD does not answer": {
			cluster: fresh, have: noStatefulSet, state: PDState(fresh, Unreachable),
			reason: v1alpha1.ReasonWaitingForPD,
		},
		"PD is ready: one": {
			cluster: fresh, have: noStatefulSet, state: PDState(fresh), want: 1,
			reason: v1alpha1.ReasonWaitingForBootstrap,
		},
		"one is starting": {
			cluster: fresh, have: 1, state: PDState(fresh), want: 1, reason: v1alpha1.ReasonWaitingForBootstrap,
		},
		"one is starting and PD went silent": {
			cluster: fresh, have: 1, state: PDState(fresh, Unreachable), want: 1, reason: v1alpha1.ReasonWaitingForPD,
		},
		"bootstrapped and not yet recorded": {
			cluster: fresh, have: 1, state: PDState(fresh, Stores(1)), want: 1,
			reason: v1alpha1.ReasonWaitingForBootstrap,
		},
		"a set that was made larger by hand": {
			cluster: fresh, have: 3, state: PDState(fresh), want: 3, reason: v1alpha1.ReasonWaitingForBootstrap,
		},
		"recorded: all": {
			cluster: clusterWithStores(3), have: 1, state: PDState(fresh, Stores(1)), want: 3,
		},
		"recorded, PD silent: all the same": {cluster: clusterWithStores(3), have: 1, want: 3},
		"more are wanted": {
			cluster: clusterWithStores(5), have: 3, state: PDState(fresh, Stores(3)), want: 5,
		},
		"fewer are wanted: they are removed one at a time": {
			cluster: clusterWithStores(3), have: 5, state: PDState(fresh, Stores(5)), want: 5,
		},
		"a stray claim": {
			cluster: clusterWithStores(3), have: 3, state: PDState(fresh, Stores(3)),
			add: func(f *FakeDependencies) { f.Add(Claim(fresh, naming.Store, 99)) }, want: 3,
		},
		"a claim of a store that PD lists": {
			cluster: clusterWithStores(3), have: 3, state: PDState(fresh, Stores(4)),
			add: func(f *FakeDependencies) { f.Add(Claim(fresh, naming.Store, 3)) }, want: 4,
		},
		"a removal has begun": {
			cluster: clusterWithStores(5), have: 5, state: PDState(fresh, Stores(5), SetStore(5, InState(pdapi.Down))),
			want: 5,
		},
		"a removed store's volume is in the way": {
			cluster: clusterWithStores(6), have: 3, state: PDState(fresh, Stores(3)),
			add: func(f *FakeDependencies) { f.Add(Claim(fresh, naming.Store, 4, Retired)) }, want: 4,
			reason: v1alpha1.ReasonWaitingForVolume,
		},
		"a set that is gone comes back with its pods": {
			cluster: clusterWithStores(3), have: noStatefulSet, state: PDState(fresh, Stores(5)),
			add: func(f *FakeDependencies) { f.Add(Pod(fresh, naming.Store, 4)) }, want: 5,
		},
		"a set that is gone comes back with its claims": {
			cluster: clusterWithStores(3),
			have:    noStatefulSet,
			state:   PDState(fresh, Stores(5), SetStore(5, InState(pdapi.Tombstone))),
			add: func(f *FakeDependencies) {
				f.Add(Claim(fresh, naming.Store, 3), Claim(fresh, naming.Store, 4, Retired))
			},
			want: 4,
		},
		"a set that is gone comes back with a store that is being drained": {
			cluster: clusterWithStores(3),
			have:    noStatefulSet,
			state:   PDState(fresh, Stores(5), SetStore(5, InState(pdapi.Down))),
			add: func(f *FakeDependencies) {
				f.Add(Claim(fresh, naming.Store, 3), Claim(fresh, naming.Store, 4, Retired))
			},
			want: 5,
		},
		"a set that is gone comes back with all that may be, before PD is asked": {
			cluster: clusterWithStores(3),
			have:    noStatefulSet,
			add: func(f *FakeDependencies) {
				f.Add(Claim(fresh, naming.Store, 3), Claim(fresh, naming.Store, 4, Retired))
			},
			want: 5,
		},
		"a set that is gone with all it had": {
			cluster: clusterWithStores(3), have: noStatefulSet, state: PDState(fresh, Stores(3)), want: 3,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := NewFakeDependencies()
			if test.have != noStatefulSet {
				addStatefulSet(t, f, test.have)
			}
			if test.add != nil {
				test.add(f)
			}
			replicas, wait := store.Scaler{}.Replicas(f.Observe(test.cluster, test.state))
			assert.Equal(t, test.want, replicas)
			assert.Equal(t, test.reason, wait.Reason, wait.Message)
		})
	}
}
