// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// modifyPod replaces the pod of a store with a modified copy.
func modifyPod(f *FakeDependencies, ordinal int32, modify ...PodModifier) {
	p := f.Pods.Get(Namespace, naming.Pod("demo", naming.Store, ordinal)).DeepCopy()
	for _, m := range modify {
		m(p)
	}
	f.Add(p)
}

// withOutdatedStores returns a healthy cluster in which some stores run an older spec.
func withOutdatedStores(c *v1alpha1.CellCluster, ordinals ...int32) *FakeDependencies {
	f := Settled(c)
	for _, i := range ordinals {
		modifyPod(f, i, Outdated)
	}
	return f
}

// markedForEviction marks a pod as one whose leaders have been moving away for a given time. Without a
// purpose, it is the current upgrade.
func markedForEviction(f *FakeDependencies, before time.Duration, purpose string) PodModifier {
	return func(p *corev1.Pod) {
		if purpose == "" {
			set := f.StatefulSets.Get(Namespace, "demo-store")
			purpose = fmt.Sprintf("%s/%d", desired.RestartHash(set.Spec.Template.Annotations), set.Generation)
		}
		p.Annotations[naming.AnnotationEvicting] = Now().Add(-before).Format(time.RFC3339) + " " + purpose
	}
}

func TestDecideUpgrade(t *testing.T) {
	c := clusterWithStores(3)
	well := PDState(c, Stores(3))
	marked := func(ordinal int32, before time.Duration, purpose string, outdated ...int32) *FakeDependencies {
		f := withOutdatedStores(c, outdated...)
		modifyPod(f, ordinal, markedForEviction(f, before, purpose))
		return f
	}
	proceeding := Cluster("demo", Bootstrapped, proceedOnTimeout)
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		fakes   *FakeDependencies
		state   *pdstate.Snapshot
		do      manager.Action
		target  string // "" for no step
		message string
	}{
		"nothing to upgrade":            {cluster: c, fakes: Settled(c), state: well},
		"a new cluster is not upgraded": {cluster: Cluster("demo"), fakes: withOutdatedStores(c, 0), state: well},
		"the highest first": {
			cluster: c, fakes: withOutdatedStores(c, 0, 1, 2), state: well, do: "Mark", target: "demo-store-2",
			message: "store 0/3 upgraded; moving the leaders away from pod demo-store-2",
		},
		"its leaders are on the move": {
			cluster: c, fakes: marked(2, time.Minute, "", 0, 1, 2), state: well, do: "EvictLeaders",
			target: "demo-store-2", message: "moving the leaders away",
		},
		"what was begun is ended first": {
			cluster: c, fakes: marked(0, time.Minute, "", 0, 1, 2), state: well, do: "EvictLeaders",
			target: "demo-store-0",
		},
		"a mark of an older upgrade": {
			cluster: c, fakes: marked(0, time.Minute, "other", 0, 2), state: well, do: "Mark", target: "demo-store-2",
		},
		"a mark that is none": {
			cluster: c, fakes: marked(2, time.Minute, "\n", 2), state: well, do: "Mark", target: "demo-store-2",
		},
		"it takes too long": {
			cluster: c, fakes: marked(2, 11*time.Minute, "", 2), state: well, do: "EvictLeaders",
			target: "demo-store-2", message: "for longer than spec.store.evictLeaderTimeout",
		},
		"it may take no longer": {
			cluster: proceeding, fakes: marked(2, 11*time.Minute, "", 2), state: well, do: "Restart",
			target: "demo-store-2", message: "since spec.store.evictLeaderTimeout has passed",
		},
		"not while PD is unknown": {
			cluster: c, fakes: withOutdatedStores(c, 0), state: PDState(c, Stores(3), Unreachable),
			target: "demo-store-0", message: "waiting to restart pod demo-store-0: PD does not answer",
		},
		"not under a newly elected leader": {
			cluster: c, fakes: withOutdatedStores(c, 0), state: PDState(c, Stores(3), NewlyElectedLeader),
			target: "demo-store-0", message: "waiting to restart pod demo-store-0: ",
		},
		"not while a store is silent": {
			cluster: c, fakes: withOutdatedStores(c, 0), state: PDState(c, Stores(3), SetStore(1, NotReporting)),
			target: "demo-store-0", message: "waiting to restart pod demo-store-0: store 1 does not report to PD",
		},
		"not while a cell lacks a peer": {
			cluster: c,
			fakes:   withOutdatedStores(c, 0),
			state: PDState(c, Stores(3), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
				s.Cells[2].Peers = s.Cells[2].Peers[:2]
			}),
			target:  "demo-store-0",
			message: "waiting to restart pod demo-store-0: cell 102 has 2 of 3 replicas",
		},
		"not while a PD is not ready": {
			cluster: c,
			fakes: func() *FakeDependencies {
				f := withOutdatedStores(c, 0)
				f.Add(Pod(c, naming.PD, 1, Running))
				return f
			}(),
			state:   well,
			target:  "demo-store-0",
			message: "waiting to restart pod demo-store-0: pod demo-pd-1 is not ready",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			step := decide("UpgradeStore", test.fakes.Observe(test.cluster, test.state))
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

// fixture runs operations against a fake PD and its stores.
type fixture struct {
	*FakeDependencies
	t        *testing.T
	c        *v1alpha1.CellCluster
	pd       *pdsim.PD
	now      time.Time
	ids      []uint64 // store IDs by ordinal
	client   func(*observed.Cluster) pdapi.Client
	requeues []time.Duration
}

func newFixture(t *testing.T, c *v1alpha1.CellCluster, f *FakeDependencies) *fixture {
	t.Helper()
	r := &fixture{FakeDependencies: f, t: t, c: c, now: Now()}
	r.pd = NewPD(c, func(config *pdsim.Config) {
		config.Now = func() time.Time { return r.now }
		config.MaxReplicas = int(*c.Spec.PD.Config.MaxReplicas)
	})
	r.ids = AddStores(t, r.pd, c, c.Spec.Store.Replicas)
	factory := PDFactory(r.pd)
	r.client = func(*observed.Cluster) pdapi.Client { return factory(r.pd.Endpoints()) }
	return r
}

// deps returns what operations act with.
func (r *fixture) deps() *manager.Deps {
	return &manager.Deps{
		Controls: r.Controls, NewClient: r.client, Requeue: func(_ *observed.Cluster, after time.Duration) {
			r.requeues = append(r.requeues, after)
		},
	}
}

// operation returns an operation from the table.
func operation(name string) *manager.Operation {
	table := cellcluster.Operations(pd.NewMemberManager(nil), store.NewMemberManager(nil))
	return &table[slices.IndexFunc(table, func(o manager.Operation) bool { return o.Name == name })]
}

// decide returns the step of the first of several operations that has one.
func decide(names string, c *observed.Cluster) *manager.Step {
	for name := range strings.FieldsSeq(names) {
		if s := operation(name).Decide(c); s != nil {
			return s
		}
	}
	return nil
}

// advance lets time pass, during which everything reports to PD.
func (r *fixture) advance(d time.Duration) {
	r.now = r.now.Add(d)
	r.pd.Tick()
}

// observeNow returns what a sync would see now, with a fresh answer from PD.
func (r *fixture) observeNow() *observed.Cluster {
	r.t.Helper()
	c := r.Observe(r.c, nil)
	c.Now = r.now
	last := PDState(r.c)
	c.SetPDState(pdstate.Fetch(r.t.Context(), r.client(c), last, c.HeartbeatLimit(), r.now))
	return c
}

// runStep runs the next step of an operation and returns it.
func (r *fixture) runStep(o *manager.Operation) *manager.Step {
	r.t.Helper()
	r.Reset()
	r.requeues = nil
	c := r.observeNow()
	step := o.Decide(c)
	if step != nil && step.Action != "" {
		require.NoError(r.t, o.Act(r.t.Context(), r.deps(), c, step))
	}
	return step
}

// leaderCount returns how many cells the store of an ordinal leads.
func (r *fixture) leaderCount(ordinal int32) int { return r.observeNow().LeaderCount(r.ids[ordinal]) }

func TestUpgradeMovesLeadersFirst(t *testing.T) {
	c := clusterWithStores(3)
	r := newFixture(t, c, withOutdatedStores(c, 1))
	u := operation("UpgradeStore")
	for range 10 { // give it leaders
		r.pd.BalanceOneLeader()
	}
	r.advance(time.Second)
	require.Positive(t, r.leaderCount(1))

	assert.Equal(t, manager.Action("Mark"), r.runStep(u).Action)
	assert.Equal(t, []string{"patch Pod demo-store-1"}, r.Writes())

	for rounds := 0; r.leaderCount(1) > 0; rounds++ {
		require.Less(t, rounds, 20)
		assert.Equal(t, manager.Action("EvictLeaders"), r.runStep(u).Action)
		assert.Empty(t, r.Writes(), "not while it leads cells")
		assert.NotEmpty(t, r.requeues)
		r.advance(time.Second)
	}
	assert.Equal(t, manager.Action("EvictLeaders"), r.runStep(u).Action)
	assert.Equal(t, []string{"delete Pod demo-store-1"}, r.Writes())
	assert.Equal(t,
		[]string{"Normal RollingUpdate: Restarted pod demo-store-1 with the new spec; it still led 0 cells"},
		r.Events.All())
}

// proceedOnTimeout lets an upgrade continue although leaders have not moved in time.
func proceedOnTimeout(c *v1alpha1.CellCluster) {
	c.Spec.Store.EvictLeaderTimeoutPolicy = v1alpha1.EvictProceed
}

// An upgrade does not wait for leaders that no other store can take, nor for any leader beyond the timeout.
func TestUpgradeWithLeaders(t *testing.T) {
	t.Run("single replicas", func(t *testing.T) {
		c := Cluster("demo", Bootstrapped, func(c *v1alpha1.CellCluster) {
			c.Spec.PD.Config.MaxReplicas = new(int32(1))
		})
		r := newFixture(t, c, withOutdatedStores(c, 0))
		u := operation("UpgradeStore")
		require.Positive(t, r.leaderCount(0))
		assert.Equal(t, manager.Action("Mark"), r.runStep(u).Action)
		assert.Equal(t, manager.Action("EvictLeaders"), r.runStep(u).Action)
		assert.Equal(t, []string{"delete Pod demo-store-0"}, r.Writes())
	})
	t.Run("too late", func(t *testing.T) {
		c := clusterWithStores(3)
		proceedOnTimeout(c)
		r := newFixture(t, c, withOutdatedStores(c, 0))
		u := operation("UpgradeStore")
		require.Positive(t, r.leaderCount(0))
		modifyPod(r.FakeDependencies, 0, markedForEviction(r.FakeDependencies, time.Hour, ""))
		assert.Equal(t, manager.Action("Restart"), r.runStep(u).Action)
		assert.Equal(t, []string{"delete Pod demo-store-0"}, r.Writes())
	})
}

// A step runs only if a fresh answer from PD still calls for it.
func TestUpgradeRefreshesPD(t *testing.T) {
	cc := clusterWithStores(3)
	proceedOnTimeout(cc)
	tests := map[string]func(r *fixture){
		"a store has died": func(r *fixture) {
			r.pd.StopStore(r.ids[2])
			require.NoError(t, r.pd.Elect("demo-pd-1"))
		},
		"PD is silent":         func(r *fixture) { r.pd.SetAllModes(pdsim.Panicking) },
		"PD has a new leader":  func(r *fixture) { require.NoError(t, r.pd.Elect("demo-pd-1")) },
		"a store is going":     func(r *fixture) { require.NoError(t, r.pd.MarkDown(r.ids[2])) },
		"the store is unknown": func(r *fixture) { require.NoError(t, r.pd.MarkTombstone(r.ids[0])) },
	}
	for name, change0 := range tests {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t, cc, withOutdatedStores(cc, 0))
			modifyPod(r.FakeDependencies, 0, markedForEviction(r.FakeDependencies, time.Hour, ""))
			u := operation("UpgradeStore")
			c := r.observeNow()
			step := u.Decide(c)
			require.Equal(t, manager.Action("Restart"), step.Action)
			r.Reset()
			change0(r)
			require.NoError(t, u.Act(t.Context(), r.deps(), c, step))
			assert.Empty(t, r.Writes())
			assert.Empty(t, r.Events.All())
			assert.NotEmpty(t, r.requeues)
		})
	}
}
