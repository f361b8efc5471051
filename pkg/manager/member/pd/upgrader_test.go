// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// withOutdatedPDs returns a settled cluster in which some PDs run an old spec.
func withOutdatedPDs(c *v1alpha1.CellCluster, ordinals ...int32) *FakeDependencies {
	f := Settled(c)
	for _, i := range ordinals {
		modifyPod(f, i, Outdated)
	}
	return f
}

// change modifies the pod of a PD.
func modifyPod(f *FakeDependencies, ordinal int32, modify ...PodModifier) {
	p := f.Pods.Get(Namespace, naming.Pod("demo", naming.PD, ordinal)).DeepCopy()
	for _, m := range modify {
		m(p)
	}
	f.Add(p)
}

// ledByPD makes the PD of an ordinal the leader.
func ledByPD(ordinal int32) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		s.LeaderEndpoint = "http://" + PodIP(naming.PD, ordinal) + ":2379"
	}
}

// preventReschedule puts a PD with a local volume on a cordoned node.
func preventReschedule(f *FakeDependencies, ordinal int32) *FakeDependencies {
	node := Node("node-x")
	node.Spec.Unschedulable = true
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("pv-pd-%d", ordinal)}}
	volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{
		Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{
				Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{"node-x"},
			}}}}},
	}
	f.Add(node, volume)
	modifyPod(f, ordinal, OnNode("node-x"), Ready)
	return f
}

// terminateClaim marks the claim of a PD as being deleted.
func terminateClaim(f *FakeDependencies, c *v1alpha1.CellCluster, ordinal int32) *FakeDependencies {
	f.Add(Claim(c, naming.PD, ordinal, func(p *corev1.PersistentVolumeClaim) {
		p.DeletionTimestamp = &metav1.Time{Time: Now()}
	}))
	return f
}

func TestDecideUpgrade(t *testing.T) {
	old := Cluster("demo", Bootstrapped)
	well := PDState(old, Stores(3), ledByPD(1))
	two := Cluster("demo", Bootstrapped, func(c *v1alpha1.CellCluster) { c.Spec.PD.Replicas = 2 })
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		fakes   *FakeDependencies
		state   *pdstate.Snapshot
		do      manager.Action
		target  string // "" for no step at all
		message string
	}{
		"nothing to upgrade":            {cluster: old, fakes: Settled(old), state: well},
		"a new cluster is not upgraded": {cluster: Cluster("demo"), fakes: withOutdatedPDs(old, 0), state: well},
		"the highest first": {
			cluster: old, fakes: withOutdatedPDs(old, 0, 1, 2), state: well, do: "Restart", target: "demo-pd-2",
			message: "pd 0/3 upgraded; restarting pod demo-pd-2",
		},
		"then the others": {
			cluster: old, fakes: withOutdatedPDs(old, 0, 1), state: well, do: "Restart", target: "demo-pd-0",
			message: "pd 1/3 upgraded; restarting pod demo-pd-0",
		},
		"the leader last": {
			cluster: old, fakes: withOutdatedPDs(old, 1), state: well, do: "Restart", target: "demo-pd-1",
			message: "pd 2/3 upgraded; restarting pod demo-pd-1",
		},
		"not while PD is unknown": {
			cluster: old, fakes: withOutdatedPDs(old, 0), state: PDState(old, Stores(3), Unreachable),
			target: "demo-pd-0", message: "waiting to restart pod demo-pd-0: PD does not answer",
		},
		"not while a PD is not ready": {
			cluster: old,
			fakes: func() *FakeDependencies {
				f := withOutdatedPDs(old, 0)
				modifyPod(f, 2, Running)
				return f
			}(),
			state:   well,
			target:  "demo-pd-0",
			message: "waiting to restart pod demo-pd-0: pod demo-pd-2 is not ready",
		},
		"while cells lack replicas, which it may cure": {
			cluster: old, fakes: withOutdatedPDs(old, 0),
			state: PDState(old, Stores(3), ledByPD(1), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
				s.System.MaxReplicas = 5
			}),
			do: "Restart", target: "demo-pd-0", message: "restarting",
		},
		"not one that could not start again": {
			cluster: old, fakes: preventReschedule(withOutdatedPDs(old, 0, 2), 2), state: well, do: "Restart",
			target: "demo-pd-0", message: "restarting pod demo-pd-0",
		},
		"none could start again": {
			cluster: old, fakes: preventReschedule(withOutdatedPDs(old, 2), 2), state: well, target: "demo-pd-2",
			message: "waiting to restart pod demo-pd-2: node node-x is cordoned, " +
				"and the volume of pod demo-pd-2 is there",
		},
		"of two, one loses its volume, and more are wanted": {
			cluster: func() *v1alpha1.CellCluster { c := two.DeepCopy(); c.Spec.PD.Replicas = 3; return c }(),
			fakes:   terminateClaim(withOutdatedPDs(two, 1), two, 1), state: PDState(two, Stores(3), ledByPD(0)),
		},
		"of two, one loses its volume": {
			cluster: two, fakes: terminateClaim(withOutdatedPDs(two, 1), two, 1),
			state: PDState(two, Stores(3), ledByPD(0)), target: "demo-pd-1", message: "has been deleted",
		},
		"not while a store is silent": {
			cluster: old, fakes: withOutdatedPDs(old, 0),
			state: PDState(old, Stores(3), ledByPD(1), SetStore(2, NotReporting)), target: "demo-pd-0",
			message: "waiting to restart pod demo-pd-0: store 2 does not report to PD",
		},
		"not while a store is on its way": {
			cluster: old, fakes: withOutdatedPDs(old, 0),
			state: PDState(old, Stores(3), ledByPD(1), SetStore(2, InState(pdapi.Down))), target: "demo-pd-0",
			message: "waiting to restart pod demo-pd-0: store 2 is Down",
		},
		"not with the leader unknown to be where": {
			cluster: old, fakes: withOutdatedPDs(old, 0), state: PDState(old, Stores(3), NewlyElectedLeader),
			target: "demo-pd-0", message: "waiting to restart pod demo-pd-0: ",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			step := operation("UpgradePD").Decide(test.fakes.Observe(test.cluster, test.state))
			if test.target == "" {
				assert.Nil(t, step)
				return
			}
			require.NotNil(t, step)
			assert.Equal(t, v1alpha1.ReasonRollingUpdate, step.Type)
			assert.Equal(t, test.target, step.Target())
			assert.Equal(t, test.do, step.Action)
			assert.Contains(t, step.Message, test.message)
		})
	}
}

// A PD restarts only if PD still confirms what was decided.
func TestRunUpgrade(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	tests := map[string]struct {
		change func(t *testing.T, r *fixture)
		writes []string
		err    string
	}{
		"all is well": {change: func(*testing.T, *fixture) {}, writes: []string{"delete Pod demo-pd-2"}},
		"a store has died since": {
			change: func(t *testing.T, r *fixture) {
				stores := storeIDs(t, r)
				r.pd.StopStore(stores[0])
				require.NoError(t, r.pd.Elect("demo-pd-1"))
			},
		},
		"another PD has died since": {
			change: func(_ *testing.T, r *fixture) { r.pd.StopMember("demo-pd-0") },
			err:    "check the health of pod demo-pd-0",
		},
		"another PD is sick": {
			change: func(_ *testing.T, r *fixture) { r.pd.SetMode("demo-pd-0", pdsim.Garbage) },
			err:    "check the health of pod demo-pd-0",
		},
		"PD is silent": {change: func(_ *testing.T, r *fixture) { r.pd.SetAllModes(pdsim.Panicking) }},
		"the pod has changed since": {
			change: func(_ *testing.T, r *fixture) {
				modifyPod(r.FakeDependencies, 2, func(p *corev1.Pod) { p.Labels["x"] = "y" })
			},
			err: "Precondition failed",
		},
		"the pod cannot be deleted": {
			change: func(_ *testing.T, r *fixture) { r.Pods.SetError(controltest.Delete, errors.New("refused")) },
			err:    "refused",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := newFixture(withOutdatedPDs(cc, 2))
			AddStores(t, r.pd, cc, 3)
			factory := PDFactory(r.pd)
			u, deps := operation("UpgradePD"),
				depsWith(r.FakeDependencies, func(*observed.Cluster) pdapi.Client { return factory(r.pd.Endpoints()) })
			c := r.Observe(cc, PDState(cc, Stores(3), ledByPD(1)))
			step := u.Decide(c)
			require.Equal(t, manager.Action("Restart"), step.Action)
			r.Reset()
			require.NoError(t, r.pd.Elect("demo-pd-1"))
			r.pd.TickUntilStable()
			test.change(t, r)
			err := u.Act(t.Context(), deps, c, step)
			if test.err == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, test.err)
			}
			assert.Equal(t, test.writes, r.Writes())
			if test.writes == nil {
				assert.Empty(t, r.Events.All())
			} else {
				assert.Equal(t, []string{"Normal RollingUpdate: Restarted pod demo-pd-2 with the new spec"},
					r.Events.All())
			}
		})
	}
}

func storeIDs(t *testing.T, r *fixture) []uint64 {
	t.Helper()
	client := pdapi.New(r.pd.Endpoints(), pdapi.Options{Transport: pdsim.NewFarm(r.pd)})
	stores, err := client.Stores(t.Context())
	require.NoError(t, err)
	var ids []uint64
	for _, s := range stores {
		ids = append(ids, s.ID)
	}
	return ids
}
