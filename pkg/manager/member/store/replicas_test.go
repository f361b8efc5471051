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
func TestDecideReplicas(t *testing.T) {
	fresh := Cluster("demo")
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		have    int32 // noStatefulSet if there is none
		state   *pdstate.Snapshot
		add     func(*FakeDependencies)
		want    int32
		reason  string
	}{
		"PD has not answered":                              {fresh, noStatefulSet, nil, nil, 0, v1alpha1.ReasonWaitingForPD},
		"PD does not answer":                               {fresh, noStatefulSet, PDState(fresh, Unreachable), nil, 0, v1alpha1.ReasonWaitingForPD},
		"PD is ready: one":                                 {fresh, noStatefulSet, PDState(fresh), nil, 1, v1alpha1.ReasonWaitingForBootstrap},
		"one is starting":                                  {fresh, 1, PDState(fresh), nil, 1, v1alpha1.ReasonWaitingForBootstrap},
		"one is starting and PD went silent":               {fresh, 1, PDState(fresh, Unreachable), nil, 1, v1alpha1.ReasonWaitingForPD},
		"bootstrapped and not yet recorded":                {fresh, 1, PDState(fresh, Stores(1)), nil, 1, v1alpha1.ReasonWaitingForBootstrap},
		"a set that was made larger by hand":               {fresh, 3, PDState(fresh), nil, 3, v1alpha1.ReasonWaitingForBootstrap},
		"recorded: all":                                    {clusterWithStores(3), 1, PDState(fresh, Stores(1)), nil, 3, ""},
		"recorded, PD silent: all the same":                {clusterWithStores(3), 1, nil, nil, 3, ""},
		"more are wanted":                                  {clusterWithStores(5), 3, PDState(fresh, Stores(3)), nil, 5, ""},
		"fewer are wanted: they are removed one at a time": {clusterWithStores(3), 5, PDState(fresh, Stores(5)), nil, 5, ""},
		"a stray claim":                                    {clusterWithStores(3), 3, PDState(fresh, Stores(3)), func(f *FakeDependencies) { f.Add(Claim(fresh, naming.Store, 99)) }, 3, ""},
		"a claim of a store that PD lists":                 {clusterWithStores(3), 3, PDState(fresh, Stores(4)), func(f *FakeDependencies) { f.Add(Claim(fresh, naming.Store, 3)) }, 4, ""},
		"a removal has begun":                              {clusterWithStores(5), 5, PDState(fresh, Stores(5), SetStore(5, InState(pdapi.Down))), nil, 5, ""},
		"a removed store's volume is in the way":           {clusterWithStores(6), 3, PDState(fresh, Stores(3)), func(f *FakeDependencies) { f.Add(Claim(fresh, naming.Store, 4, Retired)) }, 4, v1alpha1.ReasonWaitingForVolume},
		"a set that is gone comes back with its pods":      {clusterWithStores(3), noStatefulSet, PDState(fresh, Stores(5)), func(f *FakeDependencies) { f.Add(Pod(fresh, naming.Store, 4)) }, 5, ""},
		"a set that is gone comes back with its claims": {clusterWithStores(3), noStatefulSet, PDState(fresh, Stores(5), SetStore(5, InState(pdapi.Tombstone))), func(f *FakeDependencies) {
			f.Add(Claim(fresh, naming.Store, 3), Claim(fresh, naming.Store, 4, Retired))
		}, 4, ""},
		"a set that is gone comes back with a store that is being drained": {clusterWithStores(3), noStatefulSet, PDState(fresh, Stores(5), SetStore(5, InState(pdapi.Down))), func(f *FakeDependencies) {
			f.Add(Claim(fresh, naming.Store, 3), Claim(fresh, naming.Store, 4, Retired))
		}, 5, ""},
		"a set that is gone comes back with all that may be, before PD is asked": {clusterWithStores(3), noStatefulSet, nil, func(f *FakeDependencies) {
			f.Add(Claim(fresh, naming.Store, 3), Claim(fresh, naming.Store, 4, Retired))
		}, 5, ""},
		"a set that is gone with all it had": {clusterWithStores(3), noStatefulSet, PDState(fresh, Stores(3)), nil, 3, ""},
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
