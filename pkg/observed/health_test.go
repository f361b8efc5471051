// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// changePDState changes PD's answer.
func changePDState(change func(*pdstate.Snapshot)) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { change(s) }
}

// changeFirstCell changes the cell with the lowest ID.
func changeFirstCell(change func(*pdapi.Cell)) StateModifier {
	return changePDState(func(s *pdstate.Snapshot) { change(&s.Cells[0]) })
}

// becameReadyAt makes a pod ready since a given time.
func becameReadyAt(at time.Time) PodModifier {
	return func(p *corev1.Pod) {
		Ready(p)
		for i := range p.Status.Conditions {
			p.Status.Conditions[i].LastTransitionTime = metav1.NewTime(at)
		}
	}
}

// startedAt makes a pod ready and sets the start time of its container.
func startedAt(at time.Time) PodModifier {
	return func(p *corev1.Pod) {
		Ready(p)
		p.Status.ContainerStatuses[0].State.Running.StartedAt = metav1.NewTime(at)
	}
}

func TestUnhealthy(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	asked, heard := Now().Add(-time.Second), Now().Add(-2*time.Second)
	pod := func(component naming.Component, ordinal int32, modify ...PodModifier) func(*FakeDependencies) {
		return func(f *FakeDependencies) { f.Add(Pod(c, component, ordinal, modify...)) }
	}
	without := func(component naming.Component, ordinal int32) func(*FakeDependencies) {
		return func(f *FakeDependencies) {
			f.Pods.Remove(f.Pods.Get(Namespace, naming.Pod("demo", component, ordinal)))
		}
	}
	withoutSet := func(component naming.Component) func(*FakeDependencies) {
		return func(f *FakeDependencies) {
			f.StatefulSets.Remove(f.StatefulSets.Get(Namespace, naming.Workload("demo", component)))
		}
	}
	tests := map[string]struct {
		stand func(*FakeDependencies)
		state StateModifier
		want  string
	}{
		"full health": {},

		"PD does not answer": {state: Unreachable, want: "PD does not answer: connection refused"},
		"PD's answer is old": {state: Stale, want: "PD's last answer is too old"},
		"PD's leader is new": {
			state: NewlyElectedLeader,
			want:  "PD demo-pd-0 has just become the leader, and not all stores have reported to it yet",
		},
		"no StatefulSet: PD":  {stand: withoutSet(naming.PD), want: "the pd StatefulSet does not exist"},
		"no StatefulSet":      {stand: withoutSet(naming.Store), want: "the store StatefulSet does not exist"},
		"a PD is missing":     {stand: without(naming.PD, 1), want: "2 of 3 pd pods exist"},
		"a store is missing":  {stand: without(naming.Store, 2), want: "2 of 3 store pods exist"},
		"a store too many":    {stand: pod(naming.Store, 3, Ready), want: "4 of 3 store pods exist"},
		"a PD is not ready":   {stand: pod(naming.PD, 1, Running), want: "pod demo-pd-1 is not ready"},
		"a store is starting": {stand: pod(naming.Store, 1), want: "pod demo-store-1 is not ready"},
		"a ready pod goes":    {stand: pod(naming.Store, 1, Ready, Terminating), want: "pod demo-store-1 is not ready"},

		"ready since PD was asked": {
			stand: pod(naming.Store, 0, becameReadyAt(asked)),
			want:  "PD has not been asked since the readiness of pod demo-store-0 changed",
		},
		"ready just before PD was asked": {stand: pod(naming.Store, 0, becameReadyAt(asked.Add(-time.Nanosecond)))},
		"a PD is ready since PD was asked": {
			stand: pod(naming.PD, 2, becameReadyAt(Now())),
			want:  "PD has not been asked since the readiness of pod demo-pd-2 changed",
		},
		"started since the heartbeat": {
			stand: pod(naming.Store, 0, startedAt(heard.Add(time.Millisecond))),
			want:  "store 1 has not reported to PD since its start",
		},
		"started at the heartbeat's moment": {
			stand: pod(naming.Store, 0, startedAt(heard)), want: "store 1 has not reported to PD since its start",
		},
		"started just before the heartbeat": {stand: pod(naming.Store, 0, startedAt(heard.Add(-time.Second)))},
		"a member more than pods": {
			state: changePDState(func(s *pdstate.Snapshot) { s.Members = append(s.Members, PDMember(c, 3)) }),
			want:  "PD has 4 members and 3 pods",
		},
		"a member less than pods": {
			state: changePDState(func(s *pdstate.Snapshot) { s.Members = s.Members[1:] }),
			want:  "PD has 2 members and 3 pods",
		},
		"another's member": {
			state: changePDState(func(s *pdstate.Snapshot) { s.Members[1] = PDMember(c, 7) }),
			want:  "PD has no member in pod demo-pd-1",
		},
		"another's store": {
			state: changePDState(func(s *pdstate.Snapshot) { s.Stores[1].Address = Store(9, 7).Address }),
			want:  "PD knows no store in pod demo-store-1",
		},
		"a store less than pods": {
			state: changePDState(func(s *pdstate.Snapshot) { s.Stores = s.Stores[1:] }),
			want:  "PD knows 2 stores and there are 3 pods",
		},
		"a store more than pods": {state: Stores(4), want: "PD knows 7 stores and there are 3 pods"},
		"a tombstone is nobody": {
			state: changePDState(func(s *pdstate.Snapshot) {
				s.Stores = append(s.Stores, pdapi.Store{ID: 9, State: pdapi.Tombstone})
			}),
		},
		"a store is drained":      {state: SetStore(2, InState(pdapi.Down)), want: "store 2 is Down"},
		"a store is silent":       {state: SetStore(2, NotReporting), want: "store 2 does not report to PD"},
		"a store was never heard": {state: SetStore(2, NoHeartbeatYet), want: "store 2 does not report to PD"},
		"the cells are not known": {
			state: changePDState(func(s *pdstate.Snapshot) { s.Cells, s.CellsAt = nil, time.Time{} }),
			want:  "PD has not been asked about the cells yet",
		},
		"a cell is without a leader": {
			state: changeFirstCell(func(c *pdapi.Cell) { c.Leader = nil }), want: "cell 100 has not reported to PD",
		},
		"a cell has a dead replica": {
			state: changeFirstCell(func(c *pdapi.Cell) { c.DownPeers = []pdapi.DownPeer{{Peer: c.Peers[0]}} }),
			want:  "cell 100 has a replica that is down",
		},
		"a cell has a replica on its way": {
			state: changeFirstCell(func(c *pdapi.Cell) { c.PendingPeers = c.Peers[:1] }),
			want:  "cell 100 has a replica that is being filled",
		},
		"a cell lacks a replica": {
			state: changeFirstCell(func(c *pdapi.Cell) { c.Peers = c.Peers[:2] }), want: "cell 100 has 2 of 3 replicas",
		},
		"a cell has a replica too many": {
			state: changeFirstCell(func(c *pdapi.Cell) { c.Peers = append(c.Peers, pdapi.Peer{ID: 9, StoreID: 9}) }),
		},
		"more replicas than PD has learnt of": {
			state: changePDState(func(s *pdstate.Snapshot) { s.System.MaxReplicas = 5 }),
			want:  "cell 100 has 3 of 5 replicas",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := Settled(c)
			if test.stand != nil {
				test.stand(f)
			}
			modify := []StateModifier{Stores(3)}
			if test.state != nil {
				modify = append(modify, test.state)
			}
			v := f.Observe(c, PDState(c, modify...))
			assert.Equal(t, test.want, errorText(v.CheckHealth()))
			v.Now = v.Now.Add(5 * time.Second)
			if test.want != "" {
				assert.Equal(t, test.want, errorText(v.CheckHealth()), "nothing in it changes by itself")
			}
		})
	}
	assert.Equal(t, "PD has not answered yet", errorText(Settled(c).Observe(c, nil).CheckHealth()))

	for name, state := range map[string]StateModifier{
		"":                                changePDState(func(s *pdstate.Snapshot) { s.System.MaxReplicas = 5 }),
		"store 2 is Down":                 SetStore(2, InState(pdapi.Down)),
		"cell 100 has not reported to PD": changeFirstCell(func(c *pdapi.Cell) { c.Leader = nil }),
	} {
		assert.Equal(t, name, errorText(Settled(c).Observe(c, PDState(c, Stores(3), state)).CheckHealthForPDRestart()),
			"for PD, cells may lack replicas")
	}
}

func TestLeaderCount(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	v := Settled(c).Observe(c, PDState(c, Stores(3), changeFirstCell(func(c *pdapi.Cell) { c.Leader = nil })))
	all := 0
	for id := range uint64(5) {
		all += v.LeaderCount(id)
	}
	assert.Equal(t, len(v.PDState.Cells)-1, all)
	assert.Zero(t, v.LeaderCount(9))
}

func TestStoreInPod(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	dead := Store(9, 1)
	dead.State = pdapi.Tombstone
	c := Settled(cc).Observe(cc, PDState(cc, Stores(3),
		changePDState(func(s *pdstate.Snapshot) { s.Stores = append([]pdapi.Store{dead}, s.Stores...) })))
	s := c.Store.Named("demo-store-1").Store
	require.NotNil(t, s)
	assert.EqualValues(t, 2, s.ID, "not the tombstone that was there before")
	assert.Nil(t, c.Store.Named("demo-store-7").Store)
	assert.Nil(t, c.Store.Named("").Store)
	assert.Nil(t, Settled(cc).Observe(cc, nil).Store.Named("demo-store-1").Store)
}
