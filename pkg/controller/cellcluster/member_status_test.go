// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// withSettledName gives a pod its name from Settled.
func withSettledName(component naming.Component, ordinal int) ct.PodModifier {
	if component == naming.Proxy {
		return ct.Named([]string{"demo-proxy-7d9f-0", "demo-proxy-7d9f-1"}[ordinal])
	}
	return ct.Named(naming.Pod("demo", component, int32(ordinal)))
}

func TestComponentStatus(t *testing.T) {
	c := ct.Cluster("demo", ct.Bootstrapped)
	f := ct.Settled(c)
	f.Add(ct.Pod(c, naming.PD, 1, ct.Ready, ct.Outdated), ct.Pod(c, naming.Store, 2, ct.Running))
	s := ComputeStatus(f.Observe(c, ct.PDState(c, ct.Stores(4), ct.SetStore(4, ct.InState(pdapi.Tombstone)),
		ct.SetStore(2, ct.InState(pdapi.Down)))), manager.Result{}, c.Status)

	assert.Equal(t, v1alpha1.ComponentStatus{
		Phase: "Upgrade", Replicas: 3, ReadyReplicas: 3, UpdatedReplicas: 2, Summary: "3/3",
		Selector: selectorOf(naming.PD),
	}, s.PD.ComponentStatus)
	assert.Equal(t, "demo-pd-0", s.PD.Leader)
	assert.Equal(t, map[string]v1alpha1.PDMember{
		"demo-pd-0": {ID: "a0", ClientURL: "http://demo-pd-0.demo-pd-peer.ns.svc:2379", Health: true},
		"demo-pd-1": {ID: "a1", ClientURL: "http://demo-pd-1.demo-pd-peer.ns.svc:2379", Health: true},
		"demo-pd-2": {ID: "a2", ClientURL: "http://demo-pd-2.demo-pd-peer.ns.svc:2379", Health: true},
	}, s.PD.Members)
	assert.Equal(t, "1Gi", s.PD.Storage)

	assert.Equal(t, v1alpha1.ComponentStatus{
		Phase: "Normal", Replicas: 3, ReadyReplicas: 2, UpdatedReplicas: 3, Summary: "2/3",
		Selector: selectorOf(naming.Store),
	}, s.Store.ComponentStatus)
	assert.Len(t, s.Store.Stores, 3)
	assert.Equal(t, v1alpha1.Store{
		PodName: "demo-store-1", Address: "127.1.0.1:10800", State: "Down", Zone: "zone-1", Rack: "node-1",
	}, s.Store.Stores["2"])
	assert.Equal(t, v1alpha1.StoreTombstone, s.Store.TombstoneStores["4"].State)
	assert.Equal(t, "2/2", s.Proxy.Summary)

	c.Spec.Store.Replicas = 5
	s = ComputeStatus(f.Observe(c, nil), manager.Result{}, c.Status)
	assert.EqualValues(t, "Scale", s.Store.Phase)
	assert.Equal(t, "2/5", s.Store.Summary)
}

func selectorOf(c naming.Component) string {
	return labels.SelectorFromSet(naming.SelectorLabels("demo", c)).String()
}

// The status keeps what must never be lost, and PD's last answer.
func TestStatusKeepsKnownFacts(t *testing.T) {
	c := ct.Cluster("demo")
	f := ct.Settled(c)
	first := ComputeStatus(f.Observe(c, ct.PDState(c, ct.Stores(3))), manager.Result{}, v1alpha1.CellClusterStatus{})
	assert.True(t, first.Bootstrapped)
	assert.Equal(t, ct.ClusterID, first.ClusterID)

	for name, state := range map[string]*pdstate.Snapshot{
		"PD says otherwise": ct.PDState(c), "PD is silent": ct.PDState(c, ct.Stores(3), ct.Unreachable),
		"nothing is known": nil,
	} {
		s := ComputeStatus(f.Observe(c, state), manager.Result{}, first)
		assert.True(t, s.Bootstrapped, name)
		assert.Equal(t, ct.ClusterID, s.ClusterID, name)
	}
	silent := ComputeStatus(f.Observe(c, ct.PDState(c, ct.Unreachable)), manager.Result{}, first)
	assert.Equal(t, first.PD.Members, silent.PD.Members)
	assert.Equal(t, first.Store.Stores, silent.Store.Stores)
	assert.Empty(t, silent.PD.Leader, "who led once need not lead now")

	other := ct.PDState(c, ct.Stores(3))
	for i := range other.Members {
		other.Members[i].ClusterID = 0xdead
	}
	assert.Equal(t, ct.ClusterID, ComputeStatus(f.Observe(c, other), manager.Result{}, first).ClusterID,
		"another PD's id does not replace it")

	none := ComputeStatus(ct.NewFakeDependencies().Observe(c, ct.PDState(c)), manager.Result{},
		v1alpha1.CellClusterStatus{})
	assert.False(t, none.Bootstrapped)
	assert.Empty(t, none.ClusterID, "before the bootstrap an id stands for no data")
}
