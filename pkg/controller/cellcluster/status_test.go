// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

func resultWithWait(reason, message string) manager.Result {
	return manager.Result{
		Waits: []manager.Cause{{Reason: reason, Message: message}, {Reason: "Other", Message: "less important"}},
	}
}

func resultWithOperation(kind manager.Kind) manager.Result {
	r := resultWithWait(v1alpha1.ReasonWaitingForPods, "2 of 3")
	r.Phase, r.Operation = kind.Phase, &v1alpha1.Operation{
		Type: kind.Reason, Target: "demo-pd-2", Step: "Restart", Message: "restarting pod demo-pd-2",
	}
	return r
}

// resultWithDrain returns the result of a cluster that is settled, but for a store that cannot leave its node.
func resultWithDrain() (r manager.Result) {
	r.Operation = &v1alpha1.Operation{
		Type: v1alpha1.ReasonNodeDrain, Target: "demo-store-1", Message: "pod demo-store-1 may be evicted",
	}
	r.AddWork(manager.NodeDrain, "%s", r.Operation.Message)
	r.Problems = []manager.Cause{{
		Reason: v1alpha1.ReasonEvictionRefused, Message: "another budget covers the pod", StaysReady: true,
	}}
	return r
}

func resultWithProblem(message string) manager.Result {
	r := resultWithOperation(manager.Scaling)
	r.AddProblem(v1alpha1.ReasonPodFailing, "%s", message)
	return r
}

// conditionSummary returns the conditions of a status as "Type=Status/Reason".
func conditionSummary(s *v1alpha1.CellClusterStatus) map[string]string {
	out := map[string]string{}
	for _, c := range s.Conditions {
		out[c.Type] = string(c.Status) + "/" + c.Reason
	}
	return out
}

func TestPhasesAndConditions(t *testing.T) {
	fresh, old := ct.Cluster("demo"), ct.Cluster("demo", ct.Bootstrapped)
	all := ct.PDState(old, ct.Stores(3))
	without := func(change func(f *ct.FakeDependencies)) *ct.FakeDependencies {
		f := ct.Settled(old)
		change(f)
		return f
	}
	unready := func(component naming.Component) *ct.FakeDependencies {
		return without(func(f *ct.FakeDependencies) {
			f.Add(ct.Pod(old, component, 0, ct.Running, withSettledName(component, 0)))
		})
	}
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		fakes   *ct.FakeDependencies
		state   *pdstate.Snapshot
		result  manager.Result
		phase   v1alpha1.Phase
		message string
		// conditions other than Degraded=False, Stalled=False and Paused=False
		ready, available, progressing string
		more                          map[string]string
	}{
		"nothing yet": {
			cluster: fresh, fakes: ct.NewFakeDependencies(), result: resultWithWait("WaitingForPD", "waiting for PD"),
			phase: "Creating", message: "waiting for PD", ready: "False/MembersNotReady",
			available: "False/MembersNotReady", progressing: "True/WaitingForPD",
		},
		"bootstrapped, no proxies yet": {
			cluster: old, state: all, result: resultWithWait("WaitingForStores", "proxies wait"),
			fakes: without(func(f *ct.FakeDependencies) {
				f.Deployments.Remove(f.Deployments.Get("ns", "demo-proxy"))
				f.Pods.Remove(f.Pods.Get("ns", "demo-proxy-7d9f-0"))
				f.Pods.Remove(f.Pods.Get("ns", "demo-proxy-7d9f-1"))
			}),
			phase: "Creating", message: "proxies wait", ready: "False/MembersNotReady",
			available: "False/MembersNotReady", progressing: "True/WaitingForStores",
		},
		"settled": {cluster: old, fakes: ct.Settled(old), state: all,
			phase: "Normal", ready: "True/AsExpected", available: "True/AsExpected", progressing: "False/Settled"},
		"a pod is not ready": {
			cluster: old, fakes: unready(naming.PD), state: all,
			result: resultWithWait("WaitingForPods", "2 of 3 pd pods are ready"),
			phase:  "Repair", message: "2 of 3 pd pods are ready", ready: "False/MembersNotReady",
			available: "True/AsExpected", progressing: "True/WaitingForPods",
		},
		"something is broken": {
			cluster: old, fakes: unready(naming.Store), state: all,
			result: resultWithProblem("pod demo-store-0 crashes"),
			phase:  "Degraded", message: "pod demo-store-0 crashes", ready: "False/MembersNotReady",
			available: "True/AsExpected", progressing: "True/Scaling",
			more: map[string]string{"Degraded": "True/PodFailing"},
		},
		"all ready and something is wrong": {
			cluster: old, fakes: ct.Settled(old), state: all, result: resultWithProblem("x"),
			phase: "Degraded", message: "x", ready: "False/PodFailing", available: "True/AsExpected",
			progressing: "True/Scaling",
			more:        map[string]string{"Degraded": "True/PodFailing"},
		},
		"an upgrade": {
			cluster: old, fakes: ct.Settled(old), state: all, result: resultWithOperation(manager.RollingUpdate),
			phase: "Upgrade", message: "restarting pod demo-pd-2", ready: "False/WaitingForPods",
			available: "True/AsExpected", progressing: "True/RollingUpdate",
		},
		"scaling": {cluster: old, fakes: ct.Settled(old), state: all, result: resultWithOperation(manager.Scaling),
			phase: "Scale", message: "restarting pod demo-pd-2", ready: "False/WaitingForPods",
			available: "True/AsExpected", progressing: "True/Scaling"},
		"a drained node": {cluster: old, fakes: ct.Settled(old), state: all, result: resultWithDrain(),
			phase: "Degraded", message: "another budget covers the pod", ready: "True/AsExpected",
			available: "True/AsExpected", progressing: "True/NodeDrain",
			more: map[string]string{"Degraded": "True/EvictionRefused"}},
		"a repair": {
			cluster: old, fakes: ct.Settled(old), state: all, result: resultWithWait("Repairing", "restarting"),
			phase: "Repair", message: "restarting", ready: "False/Repairing", available: "True/AsExpected",
			progressing: "True/Repairing",
		},
		"paused": {
			cluster: ct.Cluster("demo", ct.Bootstrapped, ct.Paused, withObservedGeneration), fakes: ct.Settled(old),
			state: all,
			phase: "Paused", ready: "True/AsExpected", available: "True/AsExpected", progressing: "False/Paused",
			more: map[string]string{"Paused": "True/Paused"},
		},
		"being deleted": {
			cluster: ct.Cluster("demo", ct.Bootstrapped, ct.BeingDeleted), fakes: ct.Settled(old), state: nil,
			phase: "Deleting", ready: "True/AsExpected", available: "Unknown/PDUnknown", progressing: "True/Deleting",
		},
		"PD is silent": {cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3), ct.Unreachable),
			phase: "Normal", ready: "True/AsExpected", available: "Unknown/PDUnknown", progressing: "False/Settled"},
		"no proxy is ready": {
			cluster: old, state: all, phase: "Normal", ready: "False/MembersNotReady",
			available: "False/MembersNotReady", progressing: "False/Settled",
			fakes: without(func(f *ct.FakeDependencies) {
				f.Add(ct.Pod(old, naming.Proxy, 0, ct.Running, withSettledName(naming.Proxy, 0)),
					ct.Pod(old, naming.Proxy, 1, ct.Running, withSettledName(naming.Proxy, 1)))
			}),
		},
		"a pod too many": {
			cluster: old,
			fakes:   without(func(f *ct.FakeDependencies) { f.Add(ct.Pod(old, naming.Store, 3, ct.Ready)) }),
			state:   all,
			phase:   "Normal", ready: "False/MembersNotReady", available: "True/AsExpected",
			progressing: "False/Settled",
		},
		"a pod too many that is going": {
			cluster: old,
			fakes: without(func(f *ct.FakeDependencies) {
				f.Add(ct.Pod(old, naming.Store, 3, ct.Ready, ct.Terminating))
			}),
			state: all,
			phase: "Normal", ready: "True/AsExpected", available: "True/AsExpected", progressing: "False/Settled",
		},
		"no proxy is wanted": {
			cluster: ct.Cluster("demo", ct.Bootstrapped, withoutProxies),
			fakes:   ct.Settled(ct.Cluster("demo", ct.Bootstrapped, withoutProxies)), state: all,
			phase: "Normal", ready: "True/AsExpected", available: "True/AsExpected", progressing: "False/Settled",
		},
		"one of three stores is silent": {
			cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3), ct.SetStore(2, ct.NotReporting)),
			phase: "Normal", ready: "True/AsExpected", available: "True/AsExpected", progressing: "False/Settled",
		},
		"two of three stores are silent": {
			cluster: old, fakes: ct.Settled(old),
			state: ct.PDState(old, ct.Stores(3), ct.SetStore(2, ct.NotReporting), ct.SetStore(1, ct.NotReporting)),
			phase: "Normal", ready: "True/AsExpected", available: "False/StoreDown", progressing: "False/Settled",
		},
		"the only replica is silent": {
			cluster: ct.Cluster("demo", ct.Bootstrapped, withOneReplica), fakes: ct.Settled(old),
			state: ct.PDState(old, ct.Stores(3), ct.SetStore(2, ct.NotReporting), withoutCells),
			phase: "Normal", ready: "True/AsExpected", available: "False/StoreDown", progressing: "False/Settled",
		},
		"one of the two replicas that are left is silent": {
			cluster: old, fakes: ct.Settled(old),
			state: ct.PDState(old, ct.Stores(3), ct.SetStore(3, func(s *pdapi.Store) { s.State = pdapi.Tombstone }),
				ct.SetStore(2, ct.NotReporting), withCellsOn(1, 2)),
			phase: "Normal", ready: "True/AsExpected", available: "False/StoreDown", progressing: "False/Settled",
		},
		"two stores are silent that hold nothing": {
			cluster: old, fakes: ct.Settled(old),
			state: ct.PDState(old, ct.Stores(3), ct.SetStore(3, ct.NotReporting),
				ct.SetStore(2, ct.NotReporting), withCellsOn(1)),
			phase: "Normal", ready: "True/AsExpected", available: "True/AsExpected", progressing: "False/Settled",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			test.result.SpecApplied = !test.cluster.Spec.Paused
			s := ComputeStatus(test.fakes.Observe(test.cluster, test.state), test.result, test.cluster.Status)
			assert.Equal(t, test.phase, s.Phase)
			assert.Equal(t, test.message, s.Message)
			want := map[string]string{
				"Ready": test.ready, "Available": test.available, "Progressing": test.progressing,
				"Degraded": "False/AsExpected", "Stalled": "False/AsExpected", "Paused": "False/AsExpected",
			}
			for k, v := range test.more {
				want[k] = v
			}
			got := conditionSummary(&s)
			assert.Contains(t, got, v1alpha1.ConditionSpread)
			delete(got, v1alpha1.ConditionSpread) // tested in pkg/observed
			assert.Equal(t, want, got)
			for _, c := range s.Conditions {
				assert.Equal(t, test.cluster.Generation, c.ObservedGeneration)
				assert.Equal(t, ct.Now(), c.LastTransitionTime.UTC())
			}
			assert.Equal(t, test.cluster.Generation, s.ObservedGeneration)
		})
	}
}

func withObservedGeneration(c *v1alpha1.CellCluster) { c.Status.ObservedGeneration = c.Generation }

func withoutProxies(c *v1alpha1.CellCluster) { c.Spec.Proxy.Replicas = new(int32(0)) }

func withOneReplica(c *v1alpha1.CellCluster) { c.Spec.PD.Config.MaxReplicas = new(int32(1)) }

func TestConditionTransitionTimes(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	c := ct.Settled(cc).Observe(cc, ct.PDState(cc, ct.Stores(3)))
	first := ComputeStatus(c, manager.Result{}, cc.Status)
	later := *c
	later.Now = ct.Now().Add(10 * time.Second)
	second := ComputeStatus(&later, resultWithWait("Repairing", "x"), first)
	for kind, changed := range map[string]bool{
		"Ready": true, "Available": false, "Progressing": true, "Degraded": false, "Paused": false,
	} {
		condition := meta.FindStatusCondition(second.Conditions, kind)
		if changed {
			assert.Equal(t, ct.Now().Add(10*time.Second), condition.LastTransitionTime.UTC(), kind)
		} else {
			assert.Equal(t, ct.Now(), condition.LastTransitionTime.UTC(), kind)
		}
	}
	later.Now = ct.Now().Add(20 * time.Second)
	third := ComputeStatus(&later, resultWithWait("Repairing", "y"), second)
	progressing := meta.FindStatusCondition(third.Conditions, "Progressing")
	assert.Equal(t, "y", progressing.Message)
	assert.Equal(t, ct.Now().Add(10*time.Second), progressing.LastTransitionTime.UTC(),
		"another message is no transition")
	fourth := ComputeStatus(&later, resultWithWait("WaitingForPods", "z"), third)
	for kind, since := range map[string]time.Duration{
		"Progressing": 20 * time.Second, "Ready": 10 * time.Second, "Available": 0,
	} {
		condition := meta.FindStatusCondition(fourth.Conditions, kind)
		assert.Equal(t, ct.Now().Add(since), condition.LastTransitionTime.UTC(),
			"%s: by its reason Progressing tells since when something is awaited", kind)
	}
	require.Len(t, third.Conditions, 7)
}

// An even number of PDs is unwise but allowed: the cluster is Ready, and the status contains advice.
func TestEvenPDsAreAllowed(t *testing.T) {
	for n, want := range map[int32]string{
		3: "", 4: "4 PDs tolerate the loss of 1, no more than 3 would",
		2: "2 PDs tolerate the loss of 0, no more than 1 would",
	} {
		c := ct.Cluster("demo", ct.Bootstrapped, func(c *v1alpha1.CellCluster) { c.Spec.PD.Replicas = n })
		s := ComputeStatus(ct.Settled(c).Observe(c, ct.PDState(c, ct.Stores(3))), manager.Result{}, c.Status)
		ready := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionReady)
		assert.Equal(t, metav1.ConditionTrue, ready.Status, ready.Message)
		assert.Contains(t, ready.Message, want)
		assert.Equal(t, want == "", ready.Message == "")
		assert.Empty(t, s.Message)
	}
}

func TestOperationSince(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	c := ct.Settled(cc).Observe(cc, ct.PDState(cc, ct.Stores(3)))
	first := ComputeStatus(c, resultWithOperation(manager.Scaling), cc.Status)
	require.NotNil(t, first.Operation)
	assert.Equal(t, ct.Now(), first.Operation.Since.UTC())
	c.Now = ct.Now().Add(time.Minute)
	r := resultWithOperation(manager.Scaling)
	r.Operation.Message = "another word"
	second := ComputeStatus(c, r, first)
	assert.Equal(t, ct.Now(), second.Operation.Since.UTC())
	assert.Equal(t, "another word", second.Operation.Message)
	r.Operation.Step = "next"
	assert.Equal(t, ct.Now().Add(time.Minute), ComputeStatus(c, r, second).Operation.Since.UTC())
	assert.Nil(t, ComputeStatus(c, manager.Result{}, second).Operation)
}

// The status of an unchanged cluster stays the same as time passes. Otherwise each sync would write it.
func TestStatusIsStable(t *testing.T) {
	old := ct.Cluster("demo", ct.Bootstrapped)
	outdated := func(f *ct.FakeDependencies) {
		f.Add(ct.Pod(old, naming.PD, 0, ct.Ready, ct.Outdated), ct.Pod(old, naming.Store, 0, ct.Ready, ct.Outdated))
	}
	worlds := map[string]struct {
		cluster *v1alpha1.CellCluster
		fakes   *ct.FakeDependencies
		state   *pdstate.Snapshot
	}{
		"nothing":           {cluster: ct.Cluster("demo"), fakes: ct.NewFakeDependencies()},
		"settled":           {cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3))},
		"PD never answered": {cluster: old, fakes: ct.Settled(old)},
		"PD is away": {
			cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3), ct.Unreachable),
		},
		"PD's answer is old": {cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3), ct.Stale)},
		"PD's leader is newly elected": {
			cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3), ct.NewlyElectedLeader),
		},
		"a store is silent": {
			cluster: old, fakes: ct.Settled(old), state: ct.PDState(old, ct.Stores(3), ct.SetStore(1, ct.NotReporting)),
		},
		"a new one, PD leads": {
			cluster: ct.Cluster("demo"), fakes: ct.Settled(ct.Cluster("demo")), state: ct.PDState(old),
		},
		"troubled pods": {
			cluster: old,
			fakes: func() *ct.FakeDependencies {
				f := ct.Settled(old)
				f.Add(ct.Pod(old, naming.PD, 0, ct.Crashing(1, "x")),
					ct.Pod(old, naming.Store, 1, ct.Unschedulable("no")), ct.Pod(old, naming.Store, 2))
				return f
			}(),
			state: ct.PDState(old, ct.Stores(3)),
		},
		"an upgrade": {
			cluster: old, fakes: func() *ct.FakeDependencies { f := ct.Settled(old); outdated(f); return f }(),
			state: ct.PDState(old, ct.Stores(3)),
		},
		"an upgrade that waits": {
			cluster: old, fakes: func() *ct.FakeDependencies { f := ct.Settled(old); outdated(f); return f }(),
			state: ct.PDState(old, ct.Stores(3), ct.SetStore(1, ct.NotReporting)),
		},
	}
	for name, w := range worlds {
		t.Run(name, func(t *testing.T) {
			c := w.fakes.Observe(w.cluster, w.state)
			first := ComputeStatus(c, decideAll(t, c), w.cluster.Status)
			later := *c
			later.Now = c.Now.Add(4 * time.Second)
			assert.Equal(t, first, ComputeStatus(&later, decideAll(t, &later), first))
		})
	}
}

// decideAll returns what the managers and operations decide about an observed cluster. All their writes fail.
func decideAll(t *testing.T, c *observed.Cluster) manager.Result {
	t.Helper()
	ctl := newIdleController(t)
	var r manager.Result
	for _, m := range ctl.managers.all {
		x, _ := m.Sync(t.Context(), c)
		r.Merge(x)
	}
	for _, o := range ctl.managers.operations {
		if step := o.Decide(c); step != nil {
			r.Operation = step.ToStatus()
			r.AddWait(step.Type, "%s", step.Message)
			break
		}
	}
	return r
}

// newIdleController returns a controller that does not run. Its API server and PDs refuse every request.
func newIdleController(t *testing.T) *Controller {
	t.Helper()
	api := sim.NewAPI()
	refuse := func(clienttesting.Action) (bool, runtime.Object, error) { return true, nil, errors.New("refused") }
	api.Kube.PrependReactor("*", "*", refuse)
	api.Cells.PrependReactor("*", "*", refuse)
	ctl, err := newTestController(controller.Options{
		Kube: api.Kube, Cells: api.Cells, Events: &ct.Events{}, PD: ct.FarmPDFactory(pdsim.NewFarm()),
		LauncherImage: ct.LauncherImage, ClusterResources: true,
	})
	require.NoError(t, err)
	t.Cleanup(ctl.queue.ShutDown)
	return ctl
}

// withoutCells removes the cells from PD's answer. withCellsOn puts all cells on the given stores.
func withoutCells(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
	s.CellsAt, s.Cells = time.Time{}, nil
}

func withCellsOn(ids ...uint64) ct.StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		for i := range s.Cells {
			s.Cells[i].Peers = nil
			for _, id := range ids {
				s.Cells[i].Peers = append(s.Cells[i].Peers, pdapi.Peer{ID: s.Cells[i].ID*10 + id, StoreID: id})
			}
		}
	}
}

// The status keeps saying that a cluster runs the stand-in while PD does not answer.
func TestStatusOfStandIn(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	f, state := ct.Settled(cc), ct.PDState(cc, ct.Stores(3))
	assert.False(t, ComputeStatus(f.Observe(cc, state), manager.Result{}, cc.Status).StandIn)

	state.System.IsStandIn = true
	s := ComputeStatus(f.Observe(cc, state), manager.Result{}, cc.Status)
	assert.True(t, s.StandIn)
	assert.Equal(t, "runs a stand-in for tests, not Elasticell", s.Message)
	assert.True(t, ComputeStatus(f.Observe(cc, nil), manager.Result{}, s).StandIn)
}
