// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controllertest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// NewPD returns a PD at the addresses that Running gives to the PD pods of a cluster. Its clock stands at Now
// unless configure changes that.
func NewPD(c *v1alpha1.CellCluster, configure ...func(*pdsim.Config)) *pdsim.PD {
	config := pdsim.Config{
		ClusterID: 0xc1,
		Cells:     CellCount,
		Now:       Now,
		PeerURL: func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return desired.PDMember(c, ordinal).PeerURL
		},
		ClientURL: func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return pdEndpoint(ordinal)
		},
	}
	for i := range c.Spec.PD.Replicas {
		config.Members = append(config.Members, naming.Pod(c.Name, naming.PD, i))
	}
	for _, f := range configure {
		f(&config)
	}
	return pdsim.New(config)
}

// FarmPDFactory returns a factory of clients that reach the PDs in a farm.
func FarmPDFactory(farm *pdsim.Farm) pdapi.Factory {
	return pdapi.NewFactory(pdapi.Options{Transport: farm, Timeout: time.Second})
}

// PDFactory returns a factory of clients of the given PDs. The clients' time stands at Now.
func PDFactory(pds ...*pdsim.PD) pdapi.Factory {
	return pdapi.NewFactory(pdapi.Options{Transport: pdsim.NewFarm(pds...), Timeout: time.Second, Now: Now})
}

// AddStores starts stores in the pods of the first n ordinals and lets PD settle. It returns the IDs of the
// stores.
func AddStores(t testing.TB, pd *pdsim.PD, c *v1alpha1.CellCluster, n int32) []uint64 {
	t.Helper()
	var ids []uint64
	for i := range n {
		s := Store(0, i)
		id, err := pd.AddStore(pdsim.Store{
			Address: s.Address, ClientAddress: s.ClientAddress, Zone: s.Labels["zone"], Rack: s.Labels["rack"],
		})
		require.NoError(t, err)
		ids = append(ids, id)
	}
	pd.TickUntilStable()
	return ids
}
