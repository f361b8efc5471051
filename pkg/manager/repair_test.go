// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"errors"
	"testing"
	"time"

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
)

func TestDecideRepair(t *testing.T) {
	crashing := Crashing(1, "bad flag")
	old := Age(time.Hour)
	unready := func(p *corev1.Pod) { old(p); Running(p) }
	worked := func(p *corev1.Pod) {
		unready(p)
		p.Status.StartTime = &p.CreationTimestamp
		p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().Add(-2 * time.Minute))
	}
	ended := func(restarts int32) PodModifier {
		return func(p *corev1.Pod) {
			worked(p)
			p.Status.ContainerStatuses[0].RestartCount = restarts
			p.Status.ContainerStatuses[0].State = corev1.ContainerState{
				Terminated: &corev1.ContainerStateTerminated{ExitCode: 137},
			}
		}
	}
	awayForLong := func(p *corev1.Pod) {
		worked(p)
		p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().Add(-6 * time.Minute))
	}
	triesAgain := func(p *corev1.Pod) {
		crashing(p)
		p.Status.ContainerStatuses[0].State = corev1.ContainerState{
			Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(Now())},
		}
	}
	hangs := func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: Now().Add(-2 * time.Minute)} }
	tests := map[string]struct {
		pods []*corev1.Pod
		want string
	}{
		"no pods":   {nil, ""},
		"all ready": {[]*corev1.Pod{storePod(0, Ready), storePod(1, Ready)}, ""},
		"ready ones are never repaired": {
			[]*corev1.Pod{storePod(0, Ready, Outdated), storePod(1, Ready, Outdated)}, "",
		},
		"broken by the present spec": {[]*corev1.Pod{storePod(0, crashing), storePod(1, unready)}, ""},
		"crashing with an older spec": {
			[]*corev1.Pod{storePod(0, Ready), storePod(1, crashing, Outdated)}, "demo-store-1",
		},
		"cannot pull with an older spec": {
			[]*corev1.Pod{storePod(0, Waiting("ImagePullBackOff", "x"), Outdated)}, "demo-store-0",
		},
		"no node with an older spec": {
			[]*corev1.Pod{storePod(0, old, Unschedulable("no room"), Outdated)}, "demo-store-0",
		},
		"not ready for long, an older spec":  {[]*corev1.Pod{storePod(0, unready, Outdated)}, "demo-store-0"},
		"not ready for a moment, older spec": {[]*corev1.Pod{storePod(0, Age(20*time.Second), Running, Outdated)}, ""},
		"one at a time, the lowest first": {
			[]*corev1.Pod{
				storePod(2, crashing, Outdated), storePod(0, crashing, Outdated), storePod(1, crashing, Outdated),
			},
			"demo-store-0",
		},
		"none while one is terminating": {
			[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, crashing, Outdated, Terminating)}, "",
		},
		"none while a good one is going": {
			[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, Ready, Terminating)}, "",
		},
		"worked, while the present spec fails": {
			[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, crashing)}, "",
		},
		"worked, and crashes, while the present spec fails": {
			[]*corev1.Pod{storePod(0, ended(1), Outdated), storePod(1, crashing)}, "",
		},
		"worked, while the present spec has no node": {
			[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, old, Unschedulable("no room"))}, "",
		},
		"worked, and crashes again and again": {
			[]*corev1.Pod{storePod(0, ended(7), Outdated), storePod(1, crashing)}, "demo-store-0",
		},
		"worked, and is away for long": {
			[]*corev1.Pod{storePod(0, awayForLong, Outdated), storePod(1, crashing)}, "demo-store-0",
		},
		"worked, while the present spec runs again for now": {
			[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, triesAgain)}, "",
		},
		"worked, while the present spec hangs": {
			[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, unready)}, "",
		},
		"worked, while the present spec may": {
			[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, Running)}, "demo-store-0",
		},
		"worked, while the present spec does": {
			[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, crashing), storePod(2, Ready)}, "demo-store-0",
		},
		"never worked, while the present spec fails": {
			[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, crashing)}, "demo-store-0",
		},
		"going for longer than its time": {
			[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, hangs)}, "demo-store-0",
		},
		"ready ones are passed over": {
			[]*corev1.Pod{storePod(0, Ready, Outdated), storePod(1, crashing, Outdated)}, "demo-store-1",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			got := ""
			c := clusterWithStores(t, test.pods...)
			if p := manager.DecideRepair(c, &c.Store); p != nil {
				got = p.Name
			}
			assert.Equal(t, test.want, got)
		})
	}
	t.Run("its volume would go with it", func(t *testing.T) {
		for _, mark := range []string{"", naming.AnnotationReplacing} {
			f, cc := NewFakeDependencies(), Cluster("demo")
			applyStoreSet(t, f, cc, LauncherImage)
			f.Add(storePod(0, crashing, Outdated),
				Claim(cc, naming.Store, 0, func(claim *corev1.PersistentVolumeClaim) {
					now := metav1.NewTime(Now())
					claim.DeletionTimestamp, claim.Annotations = &now, map[string]string{mark: "7"}
				}))
			c := f.Observe(cc, nil)
			assert.Nil(t, manager.DecideRepair(c, &c.Store), mark)
		}
	})
	t.Run("a pod that a dead node holds keeps none", func(t *testing.T) {
		f := NewFakeDependencies(&corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "a"},
			Status: corev1.NodeStatus{
				Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}},
			},
		})
		applyStoreSet(t, f, Cluster("demo"), LauncherImage)
		f.Add(storePod(0, Ready), storePod(1, Ready, OnNode("a"), Terminating), storePod(2, crashing, Outdated))
		c := f.Observe(Cluster("demo"), nil)
		c.Now = c.Now.Add(time.Hour)
		require.NotNil(t, manager.DecideRepair(c, &c.Store))
		assert.Equal(t, "demo-store-2", manager.DecideRepair(c, &c.Store).Name)
	})
	t.Run("without a StatefulSet nothing is older", func(t *testing.T) {
		f := NewFakeDependencies(storePod(0, crashing, Outdated))
		c := f.Observe(Cluster("demo"), nil)
		assert.Nil(t, manager.DecideRepair(c, &c.Store))
	})
}

// While updates are held back, a broken pod gets the new spec only if the old one is to blame.
func TestRepairWhileUpdatesAreHeld(t *testing.T) {
	unready := func(p *corev1.Pod) { Age(time.Hour)(p); Running(p); Outdated(p) }
	worked := func(restarts int32, now corev1.ContainerState) PodModifier {
		return func(p *corev1.Pod) {
			unready(p)
			p.Status.StartTime = &p.CreationTimestamp
			p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().
				Add(-10 * time.Minute))
			p.Status.ContainerStatuses[0].RestartCount, p.Status.ContainerStatuses[0].State = restarts, now
		}
	}
	runs := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}}
	for name, test := range map[string]struct {
		pod  PodModifier
		held bool
	}{
		"it has never been ready":               {unready, false},
		"it has been away for ten minutes":      {worked(0, runs), true},
		"it has crashed":                        {worked(1, ended), true},
		"it keeps crashing":                     {worked(5, ended), false},
		"it has crashed often, and is away now": {worked(5, runs), true},
	} {
		cc := Cluster("demo", Bootstrapped)
		f := Settled(cc)
		f.Add(Pod(cc, naming.PD, 1, test.pod))
		repaired := func() bool {
			c := f.Observe(cc, PDState(cc, Stores(3)))
			return manager.DecideRepair(c, &c.PD) != nil
		}
		assert.True(t, repaired(), name)
		cc.Spec.UpdatePolicy = &v1alpha1.UpdatePolicy{Mode: v1alpha1.ManualUpdates}
		assert.Equal(t, !test.held, repaired(), name)
	}
}

// All probes may fail for a common reason while the programs still serve.
func TestRepairWaitsForLastPod(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	starved := func(p *corev1.Pod) { Age(time.Hour)(p); Running(p); Outdated(p) }
	starts := func(p *corev1.Pod) { Age(10 * time.Minute)(p); Running(p) }
	silent := []StateModifier{SetStore(1, NotReporting), SetStore(2, NotReporting)}
	tests := map[string]struct {
		component naming.Component
		second    PodModifier // the first and third pods are starved
		state     []StateModifier
		want, why string
	}{
		"stores of which PD hears": {
			component: naming.Store, second: starved, why: "pod demo-store-0 is not ready, but still reports to PD",
		},
		"stores of which PD does not": {component: naming.Store, second: starved, state: silent, want: "demo-store-0"},
		"stores without PD": {
			component: naming.Store, second: starved, state: []StateModifier{Unreachable},
			why: "pod demo-store-0 is not ready, but may still serve requests, which only PD knows",
		},
		"stores, and the last is not up yet": {
			component: naming.Store, second: starts, state: silent,
			why: "it restarts once pod demo-store-1 works with the new spec",
		},
		"stores, and the last is up": {component: naming.Store, second: Ready, state: silent, want: "demo-store-0"},
		"PDs, the leader last":       {component: naming.PD, second: starved, want: "demo-pd-1"},
		"PDs, and the last is not up yet": {
			component: naming.PD, second: starts, why: "it restarts once pod demo-pd-1 works with the new spec",
		},
		"PDs, and the last is up": {component: naming.PD, second: Ready, want: "demo-pd-2"},
		"PDs without a quorum": {
			component: naming.PD, second: starts, state: []StateModifier{Unreachable}, want: "demo-pd-0",
		},
		"PDs without a quorum, one at a time": {
			component: naming.PD, second: func(p *corev1.Pod) { Age(10 * time.Second)(p); Running(p) },
			state: []StateModifier{Unreachable}, why: "it restarts once pod demo-pd-1",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f := Settled(cc)
			for i, modify := range []PodModifier{starved, test.second, starved} {
				f.Add(Pod(cc, test.component, int32(i), modify))
			}
			c := f.Observe(cc, PDState(cc, append([]StateModifier{Stores(3)}, test.state...)...))
			s := &c.Store
			if test.component == naming.PD {
				s = &c.PD
			}
			got := ""
			if p := manager.DecideRepair(c, s); p != nil {
				got = p.Name
			}
			assert.Equal(t, test.want, got)
			if test.want == "" {
				var r manager.Result
				require.NoError(t, manager.RepairBrokenPods(t.Context(), c, s, f.Controls, &r))
				require.NotEmpty(t, r.Waits)
				assert.Contains(t, r.Waits[0].Message, test.why)
			}
		})
	}
}

// A deleted claim disappears as soon as its pod stops.
func TestRestartNeverLosesVolume(t *testing.T) {
	cc := Cluster("demo")
	f := NewFakeDependencies()
	applyStoreSet(t, f, cc, LauncherImage)
	f.Add(storePod(0, Crashing(1, "x"), Outdated), Claim(cc, naming.Store, 0,
		func(claim *corev1.PersistentVolumeClaim) { claim.DeletionTimestamp = new(metav1.NewTime(Now())) }))
	c := f.Observe(cc, nil)
	assert.Nil(t, manager.DecideRepair(c, &c.Store))
	assert.ErrorContains(t, manager.RestartPod(t.Context(), f.Controls, c.Store.Member(0)),
		"has been deleted, so its data would be lost")
	assert.Empty(t, f.Writes())
	for _, mark := range []string{naming.AnnotationReplacing, naming.AnnotationRetired} {
		c.Store.Member(0).Claim.Annotations = map[string]string{mark: "7"}
		assert.Empty(t, manager.VolumeStays(c, c.Store.Member(0)), "its volume is to go")
	}
}

func TestRepairBrokenPods(t *testing.T) {
	cc := Cluster("demo")
	setUp := func() (*FakeDependencies, *observed.Cluster) {
		f := NewFakeDependencies()
		applyStoreSet(t, f, cc, LauncherImage)
		f.Add(storePod(0, Crashing(1, "x"), Outdated), storePod(1, Crashing(1, "x"), Outdated))
		return f, f.Observe(cc, nil)
	}
	t.Run("one pod goes", func(t *testing.T) {
		f, c := setUp()
		var r manager.Result
		require.NoError(t, manager.RepairBrokenPods(t.Context(), c, &c.Store, f.Controls, &r))
		assert.Equal(t, []string{"delete Pod demo-store-0"}, f.Writes())
		assert.Equal(t, v1alpha1.ReasonRepairing, r.Waits[0].Reason)
		assert.Equal(t,
			[]string{"Normal Repairing: Restarted pod demo-store-0 with the corrected spec, since it was not ready"},
			f.Events.All())
	})
	t.Run("a failure is told and no event says otherwise", func(t *testing.T) {
		f, c := setUp()
		f.Pods.SetError(controltest.Delete, errors.New("refused"))
		var r manager.Result
		assert.ErrorContains(t, manager.RepairBrokenPods(t.Context(), c, &c.Store, f.Controls, &r),
			"repair pod: refused")
		assert.Empty(t, f.Events.All())
	})
}
