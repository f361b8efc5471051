// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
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

// firstStep returns the step of the first operation that has one.
func firstStep(c *observed.Cluster) *manager.Step {
	for _, o := range cellcluster.Operations(pd.NewMemberManager(nil), store.NewMemberManager(nil)) {
		if s := o.Decide(c); s != nil {
			return s
		}
	}
	return nil
}

// operation returns an operation from the table.
func operation(name string) *manager.Operation {
	table := cellcluster.Operations(pd.NewMemberManager(nil), store.NewMemberManager(nil))
	return &table[slices.IndexFunc(table, func(o manager.Operation) bool { return o.Name == name })]
}

// depsWith returns what operations act with.
func depsWith(f *FakeDependencies, client func(*observed.Cluster) pdapi.Client) *manager.Deps {
	return &manager.Deps{Controls: f.Controls, NewClient: client, Requeue: func(*observed.Cluster, time.Duration) {}}
}

// longWithoutLeader leaves PD without a leader for the last hour.
func longWithoutLeader(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
	s.Err, s.FailedSince = pdapi.ErrNoLeader, Now().Add(-time.Hour)
}

// longReady returns a settled cluster whose PDs have been ready for an hour.
func longReady(c *v1alpha1.CellCluster) *FakeDependencies {
	f := Settled(c)
	for i := range int32(3) {
		modifyPod(f, i, func(p *corev1.Pod) {
			p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().Add(-time.Hour))
		})
	}
	return f
}

// withPDReplicas returns a settled cluster whose StatefulSet asks for n PDs.
func withPDReplicas(c *v1alpha1.CellCluster, n int32) *FakeDependencies {
	f := Settled(c)
	set := f.StatefulSets.Get(Namespace, "demo-pd").DeepCopy()
	set.Spec.Replicas = &n
	f.Add(set)
	return f
}

// From one PD to three: as soon as the second PD is a member, the first has no quorum without it. So it must
// run by then. Until then it can be removed again.
func TestSecondPDRunsBeforeJoining(t *testing.T) {
	cc := Cluster("demo", Bootstrapped, pdReplicas(1))
	one := func(modify ...StateModifier) *pdstate.Snapshot {
		return PDState(cc, append([]StateModifier{
			Stores(3), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Members = s.Members[:1] },
		}, modify...)...)
	}
	f := Settled(cc)
	cc.Spec.PD.Replicas = 3
	c := f.Observe(cc, one())
	assert.Len(t, pd.DecideMembership(c, 1).Members, 2, "the pod will find its PD in the list")
	step := firstStep(c)
	assert.Equal(t, manager.Action("AddPod"), step.Action, step.Message)
	assert.Equal(t, "demo-pd-1", step.Target())

	cc.Spec.PD.Replicas = 1
	f = withPDReplicas(cc, 2)
	f.Add(Claim(cc, naming.PD, 1))
	tests := map[string]struct {
		pod  *corev1.Pod
		want int32
		do   manager.Action
	}{
		"it has no node":             {Pod(cc, naming.PD, 1, Unschedulable("no room")), 3, ""},
		"it has just started":        {Pod(cc, naming.PD, 1, Age(8*time.Second), Running), 3, ""},
		"it has been running":        {Pod(cc, naming.PD, 1, Age(time.Minute), Running), 3, "AddMember"},
		"it is not wanted any more":  {Pod(cc, naming.PD, 1, Unschedulable("no room")), 1, "RemovePod"},
		"it runs, and is not wanted": {Pod(cc, naming.PD, 1, Age(time.Minute), Running), 1, "RemovePod"},
		"its image cannot be pulled": {
			Pod(cc, naming.PD, 1, Age(time.Hour), Waiting("ImagePullBackOff", "x")), 3, "",
		},
		"its claim is wanted by users": {Pod(cc, naming.PD, 1, Age(time.Minute), Running), 2, "AddMember"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc.Spec.PD.Replicas = test.want
			f.Add(test.pod)
			step := firstStep(f.Observe(cc, one()))
			require.NotNil(t, step)
			assert.Equal(t, test.do, step.Action, step.Message)
			assert.Equal(t, "demo-pd-1", step.Target())
		})
	}
}

// A cluster is recreated over old volumes, and one volume is lost. The PD that starts first must not form a
// new cluster.
func TestRecreateOverOldVolumes(t *testing.T) {
	cc := Cluster("demo")
	f := NewFakeDependencies()
	for i := int32(1); i < 3; i++ {
		f.Add(Claim(cc, naming.PD, i, func(p *corev1.PersistentVolumeClaim) { p.Labels[naming.LabelMemberID] = "a1" }))
	}
	c := f.Observe(cc, nil)
	join := pd.DecideMembership(c, pd.Scaler{}.Replicas(c))
	assert.Equal(t, startplan.ClusterExisting, join.State)
	require.Len(t, join.Members, 3)
	refused := errors.New("connection refused")
	verdict := membership.Decide(membership.Facts{Self: "demo-pd-0", Planned: join,
		Answers: []membership.Answer{{From: join.Members[1], Err: refused}, {From: join.Members[2], Err: refused}}})
	assert.False(t, verdict.MayStart)

	assert.Equal(t, startplan.ClusterNew,
		pd.DecideMembership(NewFakeDependencies(Claim(cc, naming.PD, 0)).Observe(cc, nil), 3).State,
		"volumes without data")
}

// Somebody scales the StatefulSet to zero. There is no PD left to ask, so all of them are recreated.
func TestScaledToZeroByHand(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := withPDReplicas(c, 0)
	for i := range int32(3) {
		f.Pods.Remove(f.Pods.Get(Namespace, naming.Pod("demo", naming.PD, i)))
		f.Add(Claim(c, naming.PD, i))
	}
	assert.EqualValues(t, 3, pd.Scaler{}.Replicas(f.Observe(c, nil)))
}

// The number of PDs changes before there is a quorum that could change the membership.
func TestReplicasChangedBeforeBootstrap(t *testing.T) {
	c := Cluster("demo")
	r := newFixture(Settled(c))
	c.Spec.PD.Replicas = 1
	result := r.sync(t, c, nil)
	require.NotEmpty(t, result.Problems)
	assert.Contains(t, result.Problems[0].Message, "spec.pd.replicas is now 1, but the cluster was created with 3 PDs")
}

// A deleted claim disappears as soon as its pod stops, so the pod keeps running until its PD is replaced.
func TestDeletedClaimBlocksRestart(t *testing.T) {
	cc := Cluster("demo", Bootstrapped, pdReplicas(1))
	f := withOutdatedPDs(cc, 0)
	f.Add(Claim(cc, naming.PD, 0, terminatingClaim))
	one := func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Members = s.Members[:1] }
	c := f.Observe(cc, PDState(cc, Stores(3), one))
	step := operation("UpgradePD").Decide(c)
	assert.Empty(t, step.Action)
	assert.Contains(t, step.Message, "volume claim data-demo-pd-0 has been deleted")

	cc.Spec.PD.Replicas = 3
	r := newFixture(f)
	result := r.sync(t, cc, PDState(cc, Stores(3), one))
	require.NotEmpty(t, result.Problems)
	assert.Contains(t, result.Problems[0].Message, "PD demo-pd-0 cannot be replaced: that takes at least 3 PDs")
	step = firstStep(f.Observe(cc, PDState(cc, Stores(3), one)))
	assert.NotEqual(t, v1alpha1.ReasonReplacing, step.Type, "more PDs are the way out: "+step.Message)

	assert.Nil(t,
		operation("RestartLeaderlessPD").Decide(f.Observe(cc, PDState(cc, Stores(3), one, longWithoutLeader))),
		"its volume would go with it")
}

// A PD keeps its volume if it has recovered in the last moment or may have its data, unless a user has requested the
// replacement.
func TestRecoveredPDKeepsVolume(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	for name, test := range map[string]struct {
		claim     func(*corev1.PersistentVolumeClaim)
		meanwhile func(*fixture)
		err       string // "" if the volume is deleted
	}{
		"it is back": {
			nil, func(r *fixture) { modifyPod(r.FakeDependencies, 1, Ready) }, "the PD is ready again",
		},
		"it answers": {nil, func(*fixture) {}, "its data may still be there: PD answers"},
		"it does not answer": {
			nil, func(r *fixture) { r.pd.StopMember("demo-pd-1") }, "its data may still be there: ",
		},
		"its data is lost":        {nil, func(r *fixture) { r.pd.RequireNewVolume("demo-pd-1") }, ""},
		"a user has requested it": {replacementRequested, func(*fixture) {}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(replacementFakes(t, cc, nil, longNotReady, nil, test.claim, nil))
			AddStores(t, r.pd, cc, 3)
			client := PDFactory(r.pd)(r.pd.Endpoints())
			x, deps := operation("ReplacePD"),
				depsWith(r.FakeDependencies, func(*observed.Cluster) pdapi.Client { return client })
			c := r.Observe(cc, PDState(cc, Stores(3)))
			step := x.Decide(c)
			require.Equal(t, manager.Action("DeleteVolumeClaim"), step.Action, step.Message)
			test.meanwhile(r)
			r.Reset()
			err := x.Act(t.Context(), deps, c, step)
			if test.err != "" {
				assert.ErrorContains(t, err, test.err)
				assert.Empty(t, r.Writes())
				return
			}
			require.NoError(t, err)
			assert.Equal(t, []string{
				"apply ConfigMap demo-start", "delete PersistentVolumeClaim data-demo-pd-1", "delete Pod demo-pd-1",
			}, r.Writes())
			assert.Equal(t, "demo-pd-1", desired.PDReplacementFrom(r.ConfigMaps.Get(Namespace, "demo-start")).Pod)
		})
	}
}

// PDs that have a quorum but no leader restart one at a time: the next one waits until the last one is back.
func TestRemediateOneAtATime(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := longReady(c)
	require.Equal(t, manager.Action("Restart"),
		operation("RestartLeaderlessPD").Decide(f.Observe(c, PDState(c, Stores(3), longWithoutLeader))).Action)
	f.Pods.Remove(f.Pods.Get(Namespace, "demo-pd-1"))
	step := operation("RestartLeaderlessPD").Decide(f.Observe(c, PDState(c, Stores(3), longWithoutLeader)))
	require.NotNil(t, step)
	assert.Empty(t, step.Action)
	assert.Contains(t, step.Message, "waiting for pod demo-pd-1")

	assert.NotEmpty(t, operation("RestartLeaderlessPD").Decide(f.Observe(c,
		PDState(c, Stores(3), withoutMember(1), longWithoutLeader))).Action, "one that is no member leads nobody")
	f.Add(Claim(c, naming.PD, 1, terminatingClaim))
	assert.NotEmpty(t,
		operation("RestartLeaderlessPD").Decide(f.Observe(c, PDState(c, Stores(3), longWithoutLeader))).Action,
		"one whose volume goes first may not come for long")
}

// A PD with a local volume on a cordoned node could not start again.
func TestUnreschedulablePDIsNotRestarted(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := longReady(c)
	decide := func() *manager.Step {
		return operation("RestartLeaderlessPD").Decide(f.Observe(c, PDState(c, Stores(3), longWithoutLeader)))
	}
	preventReschedule(f, 0)
	assert.Equal(t, "demo-pd-1", decide().Target())
	preventReschedule(f, 1)
	assert.Equal(t, "demo-pd-2", decide().Target())
	preventReschedule(f, 2)
	assert.Empty(t, decide().Action)
	assert.Contains(t, decide().Message, "node node-x is cordoned")
}

// Tests which PD restarts for lack of a leader while not all PDs are healthy.
func TestDecideRemediation(t *testing.T) {
	for name, test := range map[string]struct {
		pods  map[int32]PodModifier
		claim func(*corev1.PersistentVolumeClaim) // of demo-pd-0
		want  string                              // "" for no step
	}{
		"all are ready":                     {want: "demo-pd-0"},
		"the claim of one has been deleted": {claim: terminatingClaim, want: "demo-pd-1"},
		"one is away for good":              {pods: map[int32]PodModifier{2: longNotReady}, want: "demo-pd-0"},
		"one is on its way back": {
			pods: map[int32]PodModifier{2: func(p *corev1.Pod) { Age(20 * time.Second)(p); Running(p) }},
		},
		"two are away, and so is the quorum": {pods: map[int32]PodModifier{1: longNotReady, 2: longNotReady}},
		"one is away, and one's claim is gone": {
			pods: map[int32]PodModifier{2: longNotReady}, claim: terminatingClaim, want: "demo-pd-1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped)
			f := longReady(c)
			for i, modify := range test.pods {
				f.Add(Pod(c, naming.PD, i, Ready, modify))
			}
			if test.claim != nil {
				f.Add(Claim(c, naming.PD, 0, test.claim))
			}
			step := operation("RestartLeaderlessPD").Decide(f.Observe(c, PDState(c, Stores(3), longWithoutLeader)))
			if test.want == "" {
				assert.Nil(t, step)
				return
			}
			require.NotNil(t, step)
			assert.Equal(t, manager.Action("Restart"), step.Action, step.Message)
			assert.Equal(t, test.want, step.Target())
		})
	}
}

// A PD restarts for lack of a leader only if there is still none at that moment and the others have a quorum.
func TestRunRemediation(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(p *pdsim.PD) error
		want      []string
		fails     string
	}{
		"it has none":       {meanwhile: func(*pdsim.PD) error { return nil }, want: []string{"delete Pod demo-pd-0"}},
		"it has one by now": {meanwhile: func(p *pdsim.PD) error { return p.Elect("demo-pd-1") }},
		"one leads that is not reached from here": {meanwhile: func(p *pdsim.PD) error { return p.Elect("demo-pd-2") }},
		"another has just ended": {
			meanwhile: func(p *pdsim.PD) error { p.StopMember("demo-pd-2"); return nil },
			fails:     "restart pod demo-pd-0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			r := newFixture(longReady(cc))
			AddStores(t, r.pd, cc, 3)
			r.pd.Wedge(r.pd.Leader())
			factory := PDFactory(r.pd)
			reached := r.pd.Endpoints()
			if strings.Contains(name, "not reached") {
				reached = reached[:2]
			}
			a, deps := operation("RestartLeaderlessPD"),
				depsWith(r.FakeDependencies, func(*observed.Cluster) pdapi.Client { return factory(reached) })
			c := r.Observe(cc, PDState(cc, Stores(3), longWithoutLeader))
			step := a.Decide(c)
			require.NotNil(t, step)
			require.Equal(t, "demo-pd-0", step.Target())
			require.NoError(t, test.meanwhile(r.pd))
			r.Reset()
			err := a.Act(t.Context(), deps, c, step)
			if test.fails == "" {
				require.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, test.fails)
			}
			assert.Equal(t, test.want, r.Writes())
		})
	}
}

// If PD loses its quorum before it could remove a stopped member, the member restarts with its data.
func TestMemberKeptForQuorum(t *testing.T) {
	for name, test := range map[string]struct {
		mode pdsim.Mode
		want []string
	}{
		"PD is silent": {
			pdsim.Panicking, []string{"patch PersistentVolumeClaim data-demo-pd-2", "apply StatefulSet demo-pd"},
		},
		"PD is back": {pdsim.Healthy, nil},
	} {
		t.Run(name, func(t *testing.T) {
			cc := clusterWithPDs(2)
			r := newFixture(Settled(cc))
			r.Add(Claim(cc, naming.PD, 2, Retired))
			AddStores(t, r.pd, cc, 3)
			client := PDFactory(r.pd)(r.pd.Endpoints())
			state := PDState(cc, Stores(3), listMembers(nil, 0, 1, 2), unavailableFor(time.Minute))
			c := r.Observe(cc, state)
			x, deps := operation("FinishPDChange"),
				depsWith(r.FakeDependencies, func(*observed.Cluster) pdapi.Client { return client })
			step := x.Decide(c)
			require.NotNil(t, step)
			require.Equal(t, manager.Action("AddPod"), step.Action, step.Message)
			r.pd.SetAllModes(test.mode)
			r.Reset()
			require.NoError(t, x.Act(t.Context(), deps, c, step))
			assert.Equal(t, test.want, r.Writes())
		})
	}
}
