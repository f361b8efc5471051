// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// applyStoreSet applies the stores' StatefulSet as the operator does.
func applyStoreSet(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster, launcher string) {
	t.Helper()
	set, err := desired.StoreStatefulSet(c, c.Spec.Store.Replicas, launcher)
	require.NoError(t, err)
	_, err = f.StatefulSets.Apply(t.Context(), set, nil)
	require.NoError(t, err)
	f.Reset()
}

// clusterWithStores returns an observed cluster with these store pods.
func clusterWithStores(t *testing.T, pods ...*corev1.Pod) *observed.Cluster {
	t.Helper()
	c := Cluster("demo")
	f := NewFakeDependencies()
	applyStoreSet(t, f, c, LauncherImage)
	for _, p := range pods {
		f.Add(p)
	}
	return f.Observe(c, nil)
}

func storePod(ordinal int32, modify ...PodModifier) *corev1.Pod {
	return Pod(Cluster("demo"), naming.Store, ordinal, modify...)
}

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
			p.Status.ContainerStatuses[0].State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}}
		}
	}
	awayForLong := func(p *corev1.Pod) {
		worked(p)
		p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().Add(-6 * time.Minute))
	}
	triesAgain := func(p *corev1.Pod) {
		crashing(p)
		p.Status.ContainerStatuses[0].State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(Now())}}
	}
	hangs := func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: Now().Add(-2 * time.Minute)} }
	tests := map[string]struct {
		pods []*corev1.Pod
		want string
	}{
		"no pods":                                           {nil, ""},
		"all ready":                                         {[]*corev1.Pod{storePod(0, Ready), storePod(1, Ready)}, ""},
		"ready ones are never repaired":                     {[]*corev1.Pod{storePod(0, Ready, Outdated), storePod(1, Ready, Outdated)}, ""},
		"broken by the present spec":                        {[]*corev1.Pod{storePod(0, crashing), storePod(1, unready)}, ""},
		"crashing with an older spec":                       {[]*corev1.Pod{storePod(0, Ready), storePod(1, crashing, Outdated)}, "demo-store-1"},
		"cannot pull with an older spec":                    {[]*corev1.Pod{storePod(0, Waiting("ImagePullBackOff", "x"), Outdated)}, "demo-store-0"},
		"no node with an older spec":                        {[]*corev1.Pod{storePod(0, old, Unschedulable("no room"), Outdated)}, "demo-store-0"},
		"not ready for long, an older spec":                 {[]*corev1.Pod{storePod(0, unready, Outdated)}, "demo-store-0"},
		"not ready for a moment, older spec":                {[]*corev1.Pod{storePod(0, Age(20*time.Second), Running, Outdated)}, ""},
		"one at a time, the lowest first":                   {[]*corev1.Pod{storePod(2, crashing, Outdated), storePod(0, crashing, Outdated), storePod(1, crashing, Outdated)}, "demo-store-0"},
		"none while one is terminating":                     {[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, crashing, Outdated, Terminating)}, ""},
		"none while a good one is going":                    {[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, Ready, Terminating)}, ""},
		"worked, while the present spec fails":              {[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, crashing)}, ""},
		"worked, and crashes, while the present spec fails": {[]*corev1.Pod{storePod(0, ended(1), Outdated), storePod(1, crashing)}, ""},
		"worked, while the present spec has no node":        {[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, old, Unschedulable("no room"))}, ""},
		"worked, and crashes again and again":               {[]*corev1.Pod{storePod(0, ended(7), Outdated), storePod(1, crashing)}, "demo-store-0"},
		"worked, and is away for long":                      {[]*corev1.Pod{storePod(0, awayForLong, Outdated), storePod(1, crashing)}, "demo-store-0"},
		"worked, while the present spec runs again for now": {[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, triesAgain)}, ""},
		"worked, while the present spec hangs":              {[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, unready)}, ""},
		"worked, while the present spec may":                {[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, Running)}, "demo-store-0"},
		"worked, while the present spec does":               {[]*corev1.Pod{storePod(0, worked, Outdated), storePod(1, crashing), storePod(2, Ready)}, "demo-store-0"},
		"never worked, while the present spec fails":        {[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, crashing)}, "demo-store-0"},
		"going for longer than its time":                    {[]*corev1.Pod{storePod(0, crashing, Outdated), storePod(1, hangs)}, "demo-store-0"},
		"ready ones are passed over":                        {[]*corev1.Pod{storePod(0, Ready, Outdated), storePod(1, crashing, Outdated)}, "demo-store-1"},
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
			f.Add(storePod(0, crashing, Outdated), Claim(cc, naming.Store, 0, func(claim *corev1.PersistentVolumeClaim) {
				now := metav1.NewTime(Now())
				claim.DeletionTimestamp, claim.Annotations = &now, map[string]string{mark: "7"}
			}))
			c := f.Observe(cc, nil)
			assert.Nil(t, manager.DecideRepair(c, &c.Store), mark)
		}
	})
	t.Run("a pod that a dead node holds keeps none", func(t *testing.T) {
		f := NewFakeDependencies(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}}})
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
			p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().Add(-10 * time.Minute))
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
		"stores of which PD hears":            {naming.Store, starved, nil, "", "pod demo-store-0 is not ready, but still reports to PD"},
		"stores of which PD does not":         {naming.Store, starved, silent, "demo-store-0", ""},
		"stores without PD":                   {naming.Store, starved, []StateModifier{Unreachable}, "", "pod demo-store-0 is not ready, but may still serve requests, which only PD knows"},
		"stores, and the last is not up yet":  {naming.Store, starts, silent, "", "it restarts once pod demo-store-1 works with the new spec"},
		"stores, and the last is up":          {naming.Store, Ready, silent, "demo-store-0", ""},
		"PDs, the leader last":                {naming.PD, starved, nil, "demo-pd-1", ""},
		"PDs, and the last is not up yet":     {naming.PD, starts, nil, "", "it restarts once pod demo-pd-1 works with the new spec"},
		"PDs, and the last is up":             {naming.PD, Ready, nil, "demo-pd-2", ""},
		"PDs without a quorum":                {naming.PD, starts, []StateModifier{Unreachable}, "demo-pd-0", ""},
		"PDs without a quorum, one at a time": {naming.PD, func(p *corev1.Pod) { Age(10 * time.Second)(p); Running(p) }, []StateModifier{Unreachable}, "", "it restarts once pod demo-pd-1"},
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
	f.Add(storePod(0, Crashing(1, "x"), Outdated), Claim(cc, naming.Store, 0, func(claim *corev1.PersistentVolumeClaim) { claim.DeletionTimestamp = new(metav1.NewTime(Now())) }))
	c := f.Observe(cc, nil)
	assert.Nil(t, manager.DecideRepair(c, &c.Store))
	assert.ErrorContains(t, manager.RestartPod(t.Context(), f.Controls, c.Store.Member(0)), "has been deleted, so its data would be lost")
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
		assert.Equal(t, []string{"Normal Repairing: Restarted pod demo-store-0 with the corrected spec, since it was not ready"}, f.Events.All())
	})
	t.Run("a failure is told and no event says otherwise", func(t *testing.T) {
		f, c := setUp()
		f.Pods.SetError(controltest.Delete, errors.New("refused"))
		var r manager.Result
		assert.ErrorContains(t, manager.RepairBrokenPods(t.Context(), c, &c.Store, f.Controls, &r), "repair pod: refused")
		assert.Empty(t, f.Events.All())
	})
}

func TestApplyStatefulSet(t *testing.T) {
	cc := Cluster("demo")
	existing := func() (*FakeDependencies, *observed.Cluster) {
		f := NewFakeDependencies()
		applyStoreSet(t, f, cc, "launcher:old")
		return f, f.Observe(cc, nil)
	}
	t.Run("creation is told", func(t *testing.T) {
		f := NewFakeDependencies()
		c := f.Observe(cc, nil)
		set, err := desired.StoreStatefulSet(c.Object, 1, LauncherImage)
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Equal(t, []string{"apply StatefulSet demo-store"}, f.Writes())
		assert.Equal(t, []string{"Normal Created: Created StatefulSet demo-store, scaled to 1"}, f.Events.All())
	})
	t.Run("a new launcher writes nothing", func(t *testing.T) {
		f, c := existing()
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:new")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Empty(t, f.Writes())
		assert.Empty(t, f.Events.All())
	})
	t.Run("a new image takes the new launcher along", func(t *testing.T) {
		f, c := existing()
		c.Object.Spec.Store.Image = "store:2"
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:new")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Equal(t, []string{"apply StatefulSet demo-store"}, f.Writes())
		assert.Equal(t, "launcher:new", desired.LauncherImage(&f.StatefulSets.Get("ns", "demo-store").Spec.Template))
	})
	t.Run("a launcher that does not come is replaced", func(t *testing.T) {
		f, c := existing()
		failing := storePod(0, LauncherFailing("ErrImagePull"))
		c.Store.Members = []*observed.Member{{Pod: failing}}
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:new")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Equal(t, "launcher:new", desired.LauncherImage(&f.StatefulSets.Get("ns", "demo-store").Spec.Template))
		c = f.Observe(cc, nil)
		c.Store.Members = []*observed.Member{{Pod: failing}}
		assert.Equal(t, c.Store.Member(0), manager.DecideRepair(c, &c.Store), "its template has another one now")
		failing.Spec.InitContainers[0].Image = "launcher:new"
		assert.Nil(t, manager.DecideRepair(c, &c.Store), "a restart would change nothing")
	})
	t.Run("another default class changes no StatefulSet", func(t *testing.T) {
		f, c := existing()
		c.Object.Spec.Store.StorageClassName = new("fast")
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:old")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Empty(t, f.Writes())
	})
	t.Run("the claims' size stays, since Kubernetes lets nobody change it", func(t *testing.T) {
		f, c := existing()
		c.Object.Spec.Store.Requests = &v1alpha1.ResourceRequirement{Storage: new(resource.MustParse("9Gi"))}
		set, err := desired.StoreStatefulSet(c.Object, 3, "launcher:old")
		require.NoError(t, err)
		require.NoError(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls))
		assert.Empty(t, f.Writes())
	})
	t.Run("a failure is told and no event says otherwise", func(t *testing.T) {
		f := NewFakeDependencies()
		f.StatefulSets.SetError(controltest.Apply, errors.New("refused"))
		c := f.Observe(cc, nil)
		set, err := desired.StoreStatefulSet(c.Object, 1, LauncherImage)
		require.NoError(t, err)
		assert.ErrorContains(t, manager.ApplyStatefulSet(t.Context(), c, &c.Store, set, f.Controls), "refused")
		assert.Empty(t, f.Events.All())
	})
}

// A Service that cannot be written does not block the other writes.
func TestApplyServicesAndBudgets(t *testing.T) {
	f := NewFakeDependencies()
	c := f.Observe(Cluster("demo"), nil)
	require.NoError(t, manager.ApplyServicesAndBudgets(t.Context(), c, naming.PD, f.Controls))
	assert.Equal(t, []string{"apply Service demo-pd-peer", "apply Service demo-pd", "apply PodDisruptionBudget demo-pd"}, f.Writes())

	f = NewFakeDependencies()
	f.Services.SetError(controltest.Apply, errors.New("refused")).After(1)
	c = f.Observe(Cluster("demo"), nil)
	assert.ErrorContains(t, manager.ApplyServicesAndBudgets(t.Context(), c, naming.PD, f.Controls), "refused")
	assert.Equal(t, []string{"apply Service demo-pd-peer", "apply PodDisruptionBudget demo-pd"}, f.Writes())
}

func TestReportNameConflict(t *testing.T) {
	conflict := &control.ConflictError{Kind: "Service", Name: "demo-pd", Cause: "it has no owner"}
	tests := map[string]struct {
		err  error
		want []manager.Cause
	}{
		"no error": {nil, nil},
		"another":  {errors.New("etcd is gone"), nil},
		"a conflict, deep inside": {
			errors.Join(errors.New("x"), fmt.Errorf("apply: %w", conflict)),
			[]manager.Cause{{Reason: "NameConflict", Message: "Service demo-pd exists but does not belong to this cluster (it has no owner); delete it, or give the CellCluster another name"}},
		},
	}
	for name, test := range tests {
		var r manager.Result
		manager.ReportNameConflict(&r, test.err)
		assert.Equal(t, test.want, r.Problems, name)
	}
}

func storeClaim(ordinal int32, annotations map[string]string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Namespace: "ns", Name: naming.Claim("demo", naming.Store, ordinal), Labels: naming.Labels("demo", naming.Store), Annotations: annotations,
	}}
}

// No new member may mount the volume of a removed one.
func TestMarkRetired(t *testing.T) {
	f := NewFakeDependencies(storeClaim(0, nil))
	retire := func(claim *corev1.PersistentVolumeClaim, id uint64) error {
		return manager.MarkClaim(t.Context(), f.Controls, &observed.Member{Claim: claim}, naming.AnnotationRetired, id)
	}
	require.NoError(t, retire(f.Claims.Get("ns", "data-demo-store-0"), 48))
	require.NoError(t, retire(f.Claims.Get("ns", "data-demo-store-0"), 49))
	require.NoError(t, retire(nil, 50), "a member without a volume has nothing to retire")
	assert.Equal(t, []string{"patch PersistentVolumeClaim data-demo-store-0"}, f.Writes(), "once is enough")
	c := f.Claims.Get("ns", "data-demo-store-0")
	assert.True(t, observed.IsRetired(c))
	assert.Equal(t, "48", c.Annotations[naming.AnnotationRetired])
	assert.False(t, observed.IsRetired(nil))
	assert.False(t, observed.IsRetired(storeClaim(1, nil)))
}

func TestFirstBlockedOrdinal(t *testing.T) {
	c := Cluster("demo")
	going := func(p *corev1.PersistentVolumeClaim) { p.DeletionTimestamp = &metav1.Time{Time: Now()} }
	claim := func(ordinal int32, modify ...func(*corev1.PersistentVolumeClaim)) *corev1.PersistentVolumeClaim {
		return Claim(c, naming.Store, ordinal, modify...)
	}
	tests := map[string]struct {
		claims             []runtime.Object
		have, want, result int32
	}{
		"no claims":                       {nil, 3, 5, 5},
		"members' own claims":             {[]runtime.Object{claim(3), claim(4)}, 3, 5, 5},
		"the first is a removed member's": {[]runtime.Object{claim(3, Retired)}, 3, 5, 3},
		"the second is":                   {[]runtime.Object{claim(4, Retired)}, 3, 5, 4},
		"one is on its way out":           {[]runtime.Object{claim(4, going)}, 3, 5, 4},
		"below or above does not matter":  {[]runtime.Object{claim(2, Retired), claim(5, Retired)}, 3, 5, 5},
		"nothing to add":                  {[]runtime.Object{claim(3, Retired)}, 3, 3, 3},
	}
	for name, test := range tests {
		assert.Equal(t, test.result, manager.FirstBlockedOrdinal(&NewFakeDependencies(test.claims...).Observe(c, nil).Store, test.have, test.want), name)
	}
}

func TestOutdatedPodsAndProgress(t *testing.T) {
	s := &clusterWithStores(t, storePod(0, Ready), storePod(1, Ready, Outdated), storePod(2, Outdated)).Store
	var names []string
	for _, p := range manager.OutdatedPods(s) {
		names = append(names, p.Name)
	}
	assert.Equal(t, []string{"demo-store-2", "demo-store-1"}, names)
	assert.Equal(t, "store 1/3 upgraded", manager.UpgradeProgress(s))
}
