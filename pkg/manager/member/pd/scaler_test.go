// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// clusterWithPDs returns a bootstrapped cluster with n PDs.
func clusterWithPDs(n int32) *v1alpha1.CellCluster {
	return Cluster("demo", Bootstrapped, func(c *v1alpha1.CellCluster) { c.Spec.PD.Replicas = n })
}

func removePod(f *FakeDependencies, ordinal int32) {
	f.Pods.Remove(f.Pods.Get(Namespace, naming.Pod("demo", naming.PD, ordinal)))
}

// listMembers makes PD list the members of these ordinals. Those in unstarted have never started.
func listMembers(unstarted map[int32]bool, ordinals ...int32) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		s.Members = nil
		for _, i := range ordinals {
			m := PDMember(c, i)
			if unstarted[i] {
				m.Name, m.ClientURLs = "", nil
			}
			s.Members = append(s.Members, m)
		}
	}
}

// unavailableFor makes PD fail to answer for a while.
func unavailableFor(d time.Duration) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		Unreachable(c, s)
		s.FailedSince = Now().Add(-d)
	}
}

// Tests the next step of a change. have is the number of PDs in the StatefulSet, and want the number in the
// spec. begun means that the step comes before other operations.
func TestDecideChange(t *testing.T) {
	pod := func(ordinal int32, modify ...PodModifier) func(*FakeDependencies) {
		return func(f *FakeDependencies) { f.Add(Pod(clusterWithPDs(5), naming.PD, ordinal, modify...)) }
	}
	claim := func(ordinal int32, modify ...func(*corev1.PersistentVolumeClaim)) func(*FakeDependencies) {
		return func(f *FakeDependencies) { f.Add(Claim(clusterWithPDs(5), naming.PD, ordinal, modify...)) }
	}
	unstarted := map[int32]bool{3: true}
	tests := map[string]struct {
		have, want int32
		stand      func(f *FakeDependencies)
		members    []StateModifier
		do         manager.Action
		target     string // "" for no step at all
		begun      bool
		message    string
	}{
		"as many as are wanted": {have: 3, want: 3},

		"out: first a pod": {have: 3, want: 5, do: "AddPod", target: "demo-pd-3",
			message: "changing the number of PDs from 3 to 5: adding pod demo-pd-3"},
		"out: not with a removed PD's volume": {have: 3, want: 5, stand: claim(3, Retired), target: "-",
			message: "waiting to change the number of PDs from 3 to 5: volume claim data-demo-pd-3 of a removed PD " +
				"must be deleted first"},
		"out: the pod must run": {
			have: 4, want: 5, stand: pod(3, Unschedulable("no room")),
			members: []StateModifier{listMembers(nil, 0, 1, 2)}, target: "demo-pd-3", begun: true,
			message: "waiting to add PD demo-pd-3: its pod has not been running for 10s yet",
		},
		"out: and for a while": {
			have: 4, want: 5, stand: pod(3, Age(8*time.Second), Running),
			members: []StateModifier{listMembers(nil, 0, 1, 2)}, target: "demo-pd-3", begun: true,
			message: "its pod has not been running for 10s yet",
		},
		"out: then the member": {
			have: 4, want: 5, stand: pod(3, Age(time.Minute), Running),
			members: []StateModifier{listMembers(nil, 0, 1, 2)}, do: "AddMember", target: "demo-pd-3", begun: true,
			message: "adding PD demo-pd-3 to the members",
		},
		"out: not while another is not healthy": {
			have: 4, want: 5,
			stand:   func(f *FakeDependencies) { pod(3, Age(time.Minute), Running)(f); pod(1, Running)(f) },
			members: []StateModifier{listMembers(nil, 0, 1, 2)}, target: "demo-pd-3", begun: true,
			message: "waiting to add PD demo-pd-3: all other PDs must be healthy, and PD demo-pd-1 is not",
		},
		"out: then it joins": {
			have: 4, want: 5, members: []StateModifier{listMembers(unstarted, 0, 1, 2, 3)}, target: "demo-pd-3",
			begun:   true,
			message: "adding PD demo-pd-3: waiting until it has joined",
		},
		"out: then the next": {have: 4, want: 5, do: "AddPod", target: "demo-pd-4"},
		"out, reverted before the member": {
			have: 4, want: 3, stand: pod(3, Running), members: []StateModifier{listMembers(nil, 0, 1, 2)},
			do: "RemovePod", target: "demo-pd-3", begun: true,
			message: "removing pod demo-pd-3, whose PD has not joined and is no longer wanted",
		},
		"out, reverted before it joins": {
			have: 4, want: 3, stand: pod(3, Running), members: []StateModifier{listMembers(unstarted, 0, 1, 2, 3)},
			do: "RemovePod", target: "demo-pd-3", begun: true,
		},
		"out, reverted, and its pod is gone": {
			have: 3, want: 3, members: []StateModifier{listMembers(unstarted, 0, 1, 2, 3)}, do: "RemoveMember",
			target: "demo-pd-3", begun: true,
			message: "removing PD demo-pd-3, which has stopped, from the members",
		},

		"in: first the pod": {
			have: 5, want: 3, do: "RemovePod", target: "demo-pd-4",
			message: "changing the number of PDs from 5 to 3: removing pod demo-pd-4",
		},
		"in: the pod must end": {
			have: 4, want: 3, stand: pod(4, Ready, Terminating),
			members: []StateModifier{listMembers(nil, 0, 1, 2, 3, 4)}, target: "demo-pd-4", begun: true,
			message: "removing PD demo-pd-4: waiting until its pod has ended",
		},
		"in: then the member": {
			have: 4, want: 3, stand: claim(4), members: []StateModifier{listMembers(nil, 0, 1, 2, 3, 4)},
			do: "RemoveMember", target: "demo-pd-4", begun: true,
		},
		"in: then the next": {have: 4, want: 3, do: "RemovePod", target: "demo-pd-3"},
		"in, reverted after the pod": {
			have: 4, want: 5, stand: claim(4), members: []StateModifier{listMembers(nil, 0, 1, 2, 3, 4)}, do: "AddPod",
			target: "demo-pd-4", begun: true,
			message: "starting PD demo-pd-4 again, which is still a member",
		},
		"in, reverted after the pod, without a volume": {
			have: 4, want: 5, members: []StateModifier{listMembers(nil, 0, 1, 2, 3, 4)}, do: "RemoveMember",
			target: "demo-pd-4", begun: true,
		},
		"in, during an election": {
			have: 2, want: 2, stand: claim(2),
			members: []StateModifier{listMembers(nil, 0, 1, 2), unavailableFor(8 * time.Second)},
		},
		"in, and PD has lost its quorum": {
			have: 2, want: 2, stand: claim(2, Retired),
			members: []StateModifier{listMembers(nil, 0, 1, 2), unavailableFor(time.Minute)},
			do:      "AddPod", target: "demo-pd-2", begun: true,
		},

		"never to a single one":    {have: 3, want: 1},
		"as far as it goes":        {have: 5, want: 1, do: "RemovePod", target: "demo-pd-4", message: "from 5 to 3"},
		"not even from two to one": {have: 2, want: 1},
		"nor while one is replaced": {
			have: 3, want: 1, stand: pod(2, Age(time.Minute), Running),
			members: []StateModifier{listMembers(nil, 0, 1)}, do: "AddMember", target: "demo-pd-2", begun: true,
		},

		"not while the cluster is not healthy": {
			have: 3, want: 5, stand: func(f *FakeDependencies) { modifyPod(f, 1, Running) },
			message: "waiting to change the number of PDs from 3 to 5: pod demo-pd-1 is not ready", target: "-",
		},
		"not while PD is unknown": {
			have: 3, want: 5, members: []StateModifier{Unreachable}, message: "from 3 to 5: PD does not answer",
			target: "-",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := clusterWithPDs(test.have)
			f := Settled(cc)
			if test.stand != nil {
				test.stand(f)
			}
			state := PDState(cc, append([]StateModifier{Stores(3)}, test.members...)...)
			cc.Spec.PD.Replicas = test.want
			c := f.Observe(cc, state)
			begun, begin := operation("FinishPDChange").Decide(c), nextChange(c)
			if test.target == "" {
				assert.Nil(t, begun)
				assert.Nil(t, begin)
				return
			}
			require.NotNil(t, begin)
			if test.begun {
				assert.Equal(t, begin, begun)
			} else {
				assert.Nil(t, begun)
			}
			assert.Equal(t, v1alpha1.ReasonScaling, begin.Type)
			assert.Equal(t, test.do, begin.Action)
			assert.Contains(t, begin.Message, test.message)
			if test.target != "-" {
				assert.Equal(t, test.target, begin.Target())
			}
		})
	}
}

// Nothing changes as long as not enough is known.
func TestNoChangeWhileUnknown(t *testing.T) {
	cc := clusterWithPDs(3)
	more := clusterWithPDs(5)
	more.Status.Bootstrapped = false
	tests := map[string]*observed.Cluster{
		"a new cluster":       Settled(cc).Observe(more, PDState(cc, Stores(3))),
		"without a set":       NewFakeDependencies().Observe(clusterWithPDs(5), PDState(cc, Stores(3))),
		"PD never answered":   Settled(cc).Observe(clusterWithPDs(5), nil),
		"PD names no members": Settled(cc).Observe(clusterWithPDs(5), PDState(cc, Stores(3), listMembers(nil))),
	}
	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			assert.Nil(t, nextChange(c))
		})
	}
}

// nextChange returns the next step of a change of PD's membership, begun or not.
func nextChange(c *observed.Cluster) *manager.Step {
	_, step := nextChangeOperation(c)
	return step
}

// nextChangeOperation returns the operation whose turn it is, with its next step, or nil.
func nextChangeOperation(c *observed.Cluster) (*manager.Operation, *manager.Step) {
	for _, name := range []string{"FinishPDChange", "AddPD", "RemovePD"} {
		if o := operation(name); o.Decide(c) != nil {
			return o, o.Decide(c)
		}
	}
	return nil, nil
}

// act carries out a step of nextChange.
func (s *changeFixture) act(t *testing.T, c *observed.Cluster, step *manager.Step) error {
	t.Helper()
	o, _ := nextChangeOperation(c)
	return o.Act(t.Context(), s.deps, c, step)
}

// changeFixture is a fixture with a PD in the state that a test of a membership change needs.
type changeFixture struct {
	*fixture
	deps     *manager.Deps
	requeues []time.Duration
}

func newChangeFixture(t *testing.T, c *v1alpha1.CellCluster, stores int32) *changeFixture {
	t.Helper()
	s := &changeFixture{fixture: &fixture{FakeDependencies: Settled(c), pd: NewPD(c)}}
	AddStores(t, s.pd, c, stores)
	factory := PDFactory(s.pd)
	s.deps = depsWith(s.FakeDependencies, func(*observed.Cluster) pdapi.Client { return factory(s.pd.Endpoints()) })
	s.deps.Requeue = func(_ *observed.Cluster, after time.Duration) { s.requeues = append(s.requeues, after) }
	return s
}

// pdState returns PD's current state, as the operator's poller would see it.
func (s *changeFixture) pdState(t *testing.T, c *v1alpha1.CellCluster) *pdstate.Snapshot {
	t.Helper()
	client := pdapi.New(s.pd.Endpoints(), pdapi.Options{Transport: pdsim.NewFarm(s.pd), Now: Now})
	return pdstate.Fetch(t.Context(), client, PDState(c), 20*time.Second, Now())
}

// runStep carries out the next step of a change and returns it.
func (s *changeFixture) runStep(t *testing.T, cc *v1alpha1.CellCluster) *manager.Step {
	t.Helper()
	s.Reset()
	c := s.Observe(cc, s.pdState(t, cc))
	step := nextChange(c)
	if step != nil && step.Action != "" {
		require.NoError(t, s.act(t, c, step))
	}
	return step
}

func TestScaleOut(t *testing.T) {
	c := clusterWithPDs(3)
	s := newChangeFixture(t, c, 3)
	c.Spec.PD.Replicas = 4

	assert.Equal(t, manager.Action("AddPod"), s.runStep(t, c).Action)
	assert.Equal(t, []string{"apply StatefulSet demo-pd"}, s.Writes())
	assert.EqualValues(t, 4, *s.StatefulSets.Get("ns", "demo-pd").Spec.Replicas)

	s.Add(Pod(c, naming.PD, 3, Age(time.Minute), Running), Claim(c, naming.PD, 3))
	assert.Equal(t, manager.Action("AddMember"), s.runStep(t, c).Action)
	assert.Empty(t, s.Writes())
	assert.Equal(t, []string{"Normal Scaling: Added demo-pd-3 to PD's members"}, s.Events.All())
	assert.Len(t, s.pdState(t, c).Members, 4)
	assert.NotEmpty(t, s.requeues)

	assert.Empty(t, s.runStep(t, c).Action, "the new PD joins")
	s.Add(Pod(c, naming.PD, 3, Ready))
	require.NoError(t, s.pd.StartMember("demo-pd-3"))
	assert.Nil(t, s.runStep(t, c))
}

func TestScaleIn(t *testing.T) {
	c := clusterWithPDs(4)
	s := newChangeFixture(t, c, 3)
	c.Spec.PD.Replicas = 3

	assert.Equal(t, manager.Action("RemovePod"), s.runStep(t, c).Action)
	assert.Equal(t, []string{"apply StatefulSet demo-pd"}, s.Writes())
	assert.EqualValues(t, 3, *s.StatefulSets.Get("ns", "demo-pd").Spec.Replicas)

	assert.Empty(t, s.runStep(t, c).Action, "its process must end first: removed while it leads it would go on leading")
	assert.Empty(t, s.Writes())
	removePod(s.FakeDependencies, 3)
	s.pd.StopMember("demo-pd-3")

	assert.Equal(t, manager.Action("RemoveMember"), s.runStep(t, c).Action)
	assert.Equal(t, []string{"patch PersistentVolumeClaim data-demo-pd-3"}, s.Writes(),
		"no new member may use its volume")
	assert.Equal(t, []string{"Normal Scaling: Removed demo-pd-3 from PD's members"}, s.Events.All())
	assert.Len(t, s.pdState(t, c).Members, 3)
	assert.Nil(t, s.runStep(t, c))
}

// PD would wait for a member that never starts.
func TestRemovedPodDoesNotJoin(t *testing.T) {
	c := clusterWithPDs(3)
	s := newChangeFixture(t, c, 3)
	c.Spec.PD.Replicas = 4
	s.runStep(t, c)
	s.Add(Pod(c, naming.PD, 3, Age(time.Minute), Running), Claim(c, naming.PD, 3))
	stale := s.Observe(c, s.pdState(t, c))
	step := nextChange(stale)
	require.Equal(t, manager.Action("AddMember"), step.Action)

	removePod(s.FakeDependencies, 3)
	require.NoError(t, s.act(t, stale, step))
	assert.Len(t, s.pdState(t, c).Members, 3)
}

// A PD whose volume holds the data of a removed member could not join. It gets a new volume instead.
func TestRemovedDataNeverJoins(t *testing.T) {
	c := clusterWithPDs(4)
	s := newChangeFixture(t, c, 3)
	client := PDFactory(s.pd)(s.pd.Endpoints())
	for _, m := range s.pdState(t, c).Members {
		if m.Name == "demo-pd-3" {
			s.pd.StopMember(m.Name)
			require.NoError(t, client.RemoveMember(t.Context(), m.ID))
		}
	}
	s.pd.RequireNewVolume("demo-pd-3")
	s.Add(Pod(c, naming.PD, 3, Age(time.Minute), Running))

	assert.Equal(t, manager.Action("AddMember"), s.runStep(t, c).Action)
	assert.Equal(t, []string{"patch PersistentVolumeClaim data-demo-pd-3"}, s.Writes())
	assert.Len(t, s.pdState(t, c).Members, 3)
	stale := s.Observe(c, s.pdState(t, c))
	step := operation("ReplacePD").Decide(stale)
	require.NotNil(t, step)
	assert.Equal(t, manager.Action("DeleteVolumeClaim"), step.Action)

	s.Add(Claim(c, naming.PD, 3, withUID("new")))
	s.Reset()
	require.NoError(t, operation("ReplacePD").Act(t.Context(), s.deps, stale, step))
	assert.Empty(t, s.Writes(), "the pod has got a new volume meanwhile")
}

// A member whose volume is to be deleted stays until the API server confirms that the volume is gone.
func TestStaleClaimRemovesNoMember(t *testing.T) {
	for name, uid := range map[string]types.UID{"it is gone": "new", "it is still there": "old"} {
		t.Run(name, func(t *testing.T) {
			cc := clusterWithPDs(3)
			s := newChangeFixture(t, cc, 3)
			recorded := &desired.PDReplacement{Pod: "demo-pd-1", Claim: "old"}
			for _, m := range s.pdState(t, cc).Members {
				if m.Name == recorded.Pod {
					recorded.Member = m.ID
				}
			}
			s.pd.StopMember(recorded.Pod)
			s.FakeDependencies = replacementFakes(t, cc, recorded, longNotReady, nil, withUID("new"), nil)
			s.deps.Controls = s.Controls
			c := s.Observe(cc, s.pdState(t, cc))
			step := operation("ReplacePD").Decide(c)
			require.NotNil(t, step)
			require.Equal(t, manager.Action("RemoveMember"), step.Action, step.Message)
			s.Add(Claim(cc, naming.PD, 1, withUID(uid)))
			require.NoError(t, operation("ReplacePD").Act(t.Context(), s.deps, c, step))
			assert.Len(t, s.pdState(t, cc).Members, map[types.UID]int{"new": 2, "old": 3}[uid])
		})
	}
}

// A change goes on only if PD still confirms what was decided.
func TestChangeRefreshesPD(t *testing.T) {
	dies := func(t *testing.T, s *changeFixture) {
		s.pd.StopStore(storeIDs(t, s.fixture)[0])
		require.NoError(t, s.pd.Elect("demo-pd-1"))
	}
	tests := map[string]struct {
		have, want int32
		change     func(t *testing.T, s *changeFixture)
		err        string
	}{
		"adding, a store has died": {have: 3, want: 4, change: dies},
		"adding, PD is silent": {
			have: 3, want: 4, change: func(_ *testing.T, s *changeFixture) { s.pd.SetAllModes(pdsim.Panicking) },
		},
		"removing, a store has died": {have: 4, want: 3, change: dies},
		"removing, another PD is not healthy": {
			have: 4, want: 3, change: func(_ *testing.T, s *changeFixture) { s.pd.SetMode("demo-pd-1", pdsim.Garbage) },
			err: "remove pod demo-pd-3: ",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := clusterWithPDs(test.have)
			s := newChangeFixture(t, cc, 3)
			cc.Spec.PD.Replicas = test.want
			c := s.Observe(cc, s.pdState(t, cc))
			step := nextChange(c)
			require.NotEmpty(t, step.Action)
			s.Reset()
			test.change(t, s)
			err := s.act(t, c, step)
			if test.err == "" {
				assert.NoError(t, err)
				assert.NotEmpty(t, s.requeues, "the cluster is requeued")
			} else {
				assert.ErrorContains(t, err, test.err)
			}
			assert.Empty(t, s.Writes())
			assert.Empty(t, s.Events.All())
		})
	}
}
