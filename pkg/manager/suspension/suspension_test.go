// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package suspension_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/proxy"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/manager/suspension"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

func suspended(c *v1alpha1.CellCluster) { c.Spec.Suspend = true }

// endingIn makes a pod terminate whose grace period ends after a while.
func endingIn(d time.Duration) PodModifier {
	return func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: Now().Add(d)} }
}

// endPods removes the pods of some components, as their controllers do.
func endPods(f *FakeDependencies, components ...naming.Component) {
	for _, p := range f.Pods.List(Namespace) {
		if slices.Contains(components, naming.Component(p.Labels[naming.LabelComponent])) {
			f.Pods.Remove(p)
		}
	}
}

func sync(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
	t.Helper()
	_, err := suspension.NewManager(f.Controls).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
	require.NoError(t, err)
}

// stopAll scales all components to zero. The pods of PDs and stores are still there.
func stopAll(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
	t.Helper()
	sync(t, f, c)
	endPods(f, naming.Proxy)
	sync(t, f, c)
}

// The proxies stop first, then PDs and stores together.
func TestNextStep(t *testing.T) {
	const waiting = "stopping the proxies, after they have answered their clients"
	stopProxies := suspension.Step{Stop: []naming.Component{naming.Proxy}, Message: waiting}
	stopMembers := suspension.Step{
		Stop: []naming.Component{naming.PD, naming.Store}, Message: "stopping PDs and stores",
	}
	stopStores := suspension.Step{Stop: []naming.Component{naming.Store}, Message: "stopping PDs and stores"}
	type prepare func(*testing.T, *FakeDependencies, *v1alpha1.CellCluster)
	oneProxy := func(modify ...PodModifier) prepare {
		return func(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
			sync(t, f, c)
			endPods(f, naming.Proxy)
			f.Add(Pod(c, naming.Proxy, 0, append(modify, Ready, Named("demo-proxy-7d9f-0"))...))
		}
	}
	for name, test := range map[string]struct {
		prepare prepare
		want    suspension.Step
	}{
		"all run":                       {func(*testing.T, *FakeDependencies, *v1alpha1.CellCluster) {}, stopProxies},
		"a proxy has yet to be stopped": {oneProxy(), suspension.Step{Message: waiting}},
		"a proxy still serves its clients": {
			oneProxy(endingIn(20 * time.Second)), suspension.Step{Message: waiting, RecheckAfter: 20 * time.Second},
		},
		"a proxy is on a dead node": {oneProxy(endingIn(-time.Minute)), stopMembers},
		"the proxies have stopped": {func(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
			sync(t, f, c)
			endPods(f, naming.Proxy)
		}, stopMembers},
		"PDs and stores are stopping": {stopAll, suspension.Step{Message: "stopping PDs and stores"}},
		"somebody starts a store": {func(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
			stopAll(t, f, c)
			set := f.StatefulSets.Get(Namespace, "demo-store").DeepCopy()
			set.Spec.Replicas = new(int32(1))
			f.Add(set)
		}, stopStores},
		"the StatefulSet of the stores is being replaced": {
			func(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
				stopAll(t, f, c)
				f.StatefulSets.Remove(f.StatefulSets.Get(Namespace, "demo-store"))
			}, stopStores,
		},
		"nothing is left": {func(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) {
			stopAll(t, f, c)
			endPods(f, naming.PD, naming.Store)
		}, suspension.Step{}},
	} {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped, suspended)
			f := Settled(c)
			test.prepare(t, f, c)
			assert.Equal(t, test.want, suspension.NextStep(f.Observe(c, PDState(c, Stores(3)))))
		})
	}
	t.Run("nothing was ever created", func(t *testing.T) {
		assert.Equal(t, suspension.Step{},
			suspension.NextStep(NewFakeDependencies().Observe(Cluster("demo", suspended), nil)))
	})
}

// A store that stops while it receives a replica may never start again.
func TestCopiesEndFirst(t *testing.T) {
	copied := func(ago time.Duration) StateModifier {
		return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.LastCopy = s.At.Add(-ago) }
	}
	silent := func(since time.Duration) StateModifier {
		return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
			s.Err, s.FailedSince = errors.New("connection refused"), Now().Add(-since)
		}
	}
	c := Cluster("demo", Bootstrapped, suspended)
	for name, test := range map[string]struct {
		state *pdstate.Snapshot
		stops bool
	}{
		"a store receives a replica":             {PDState(c, Stores(3), copied(0)), false},
		"PD may be about to move another":        {PDState(c, Stores(3), copied(9*time.Second)), false},
		"nothing has been copied for a while":    {PDState(c, Stores(3), copied(10*time.Second)), true},
		"PD has not been asked yet":              {nil, false},
		"PD is electing a leader":                {PDState(c, Stores(3), silent(10*time.Second)), false},
		"PD is broken":                           {PDState(c, Stores(3), copied(0), silent(time.Minute)), true},
		"PD has lost its data, and has no cells": {PDState(c, copied(0)), true},
	} {
		t.Run(name, func(t *testing.T) {
			f := Settled(c)
			sync(t, f, c)
			endPods(f, naming.Proxy)
			want := suspension.Step{
				Message: "making sure that no store is receiving a replica: " +
					"a store that stops meanwhile may never start again",
				RecheckAfter: time.Second,
			}
			if test.stops {
				want = suspension.Step{
					Stop: []naming.Component{naming.PD, naming.Store}, Message: "stopping PDs and stores",
				}
			}
			assert.Equal(t, want, suspension.NextStep(f.Observe(c, test.state)))
		})
	}
	t.Run("no PD runs", func(t *testing.T) {
		f := Settled(c)
		sync(t, f, c)
		endPods(f, naming.Proxy, naming.PD)
		assert.NotEmpty(t, suspension.NextStep(f.Observe(c, nil)).Stop)
	})
}

// A pod on a dead node holds up the suspension, so the status says what to do about the node.
func TestStuckProxy(t *testing.T) {
	c := Cluster("demo", Bootstrapped, suspended)
	f := Settled(c)
	stopAll(t, f, c)
	endPods(f, naming.PD, naming.Store)
	node := Node("node-1")
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	f.Add(node, Pod(c, naming.Proxy, 0, endingIn(-time.Minute), OnNode("node-1"), Named("demo-proxy-7d9f-0")))
	r, err := suspension.NewManager(f.Controls).Sync(t.Context(), f.Observe(c, nil))
	require.NoError(t, err)
	require.Len(t, r.Problems, 1)
	assert.Contains(t, r.Problems[0].Message,
		"node node-1 does not respond, so pod demo-proxy-7d9f-0 cannot be deleted")
}

// No pod protects the claims of a suspended cluster from deletion.
func TestLostVolumes(t *testing.T) {
	now := metav1.Time{Time: Now()}
	for name, test := range map[string]struct {
		change func(*corev1.PersistentVolumeClaim)
		lost   bool
	}{
		"the claim is there":         {func(*corev1.PersistentVolumeClaim) {}, false},
		"the claim is gone":          {nil, true},
		"the claim is being deleted": {func(p *corev1.PersistentVolumeClaim) { p.DeletionTimestamp = &now }, true},
		"the volume is gone": {
			func(p *corev1.PersistentVolumeClaim) { p.Status.Phase = corev1.ClaimLost }, true,
		},
		"the store was being removed": {
			func(p *corev1.PersistentVolumeClaim) { Retired(p); p.DeletionTimestamp = &now }, false,
		},
		"the store was being replaced": {func(p *corev1.PersistentVolumeClaim) {
			p.Annotations[naming.AnnotationReplacing], p.DeletionTimestamp = "2", &now
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped, suspended)
			cc.Status.PD.Members = map[string]v1alpha1.PDMember{"demo-pd-0": {}}
			cc.Status.Store.Stores = map[string]v1alpha1.Store{"2": {PodName: "demo-store-1"}}
			f := Settled(cc)
			stopAll(t, f, cc)
			endPods(f, naming.PD, naming.Store)
			f.Claims.Remove(f.Claims.Get(Namespace, "data-demo-store-2")) // no store ever started there
			claim := f.Claims.Get(Namespace, "data-demo-store-1").DeepCopy()
			f.Claims.Remove(claim)
			if test.change != nil {
				test.change(claim)
				f.Add(claim)
			}
			var want []manager.Cause
			if test.lost {
				want = []manager.Cause{
					{
						Reason: v1alpha1.ReasonWaitingForVolume,
						Message: "volume claim data-demo-store-1 is gone or has lost its volume, " +
							"and with it the data of demo-store-1; restore both before you wake the cluster",
					},
				}
			}
			m, c := suspension.NewManager(f.Controls), f.Observe(cc, nil)
			r, err := m.Sync(t.Context(), c)
			require.NoError(t, err)
			assert.Equal(t, want, r.Problems)
			assert.Equal(t, want, m.Problems(c).Problems, "while the cluster is paused")
		})
	}
}

// A cluster wakes up with the members that it had, whatever its spec says by then.
func TestMembersAreRemembered(t *testing.T) {
	cc := Cluster("demo", Bootstrapped, func(cc *v1alpha1.CellCluster) {
		cc.Spec.PD.Replicas, cc.Spec.Store.Replicas = 5, 5
	})
	f := Settled(cc)
	cc.Spec.Proxy.Replicas = nil
	deployment := f.Deployments.Get(Namespace, "demo-proxy").DeepCopy()
	deployment.Spec.Replicas = new(int32(7)) // by somebody else
	f.Add(deployment)
	suspended(cc)
	stopAll(t, f, cc)
	endPods(f, naming.PD, naming.Store)
	f.Reset()
	sync(t, f, cc)
	assert.Empty(t, f.Writes())
	for _, name := range []string{"demo-pd", "demo-store"} {
		assert.Zero(t, *f.StatefulSets.Get(Namespace, name).Spec.Replicas, name)
	}
	assert.Zero(t, *f.Deployments.Get(Namespace, "demo-proxy").Spec.Replicas)

	cc.Spec.Suspend, cc.Spec.PD.Replicas, cc.Spec.Store.Replicas, cc.Spec.PD.Image = false, 3, 3, "pd:2"
	c := f.Observe(cc, nil)
	c.LauncherImage = "launcher:2"
	for _, m := range []manager.Manager{
		pd.NewMemberManager(f.Controls), store.NewMemberManager(f.Controls), proxy.NewMemberManager(f.Controls),
	} {
		_, err := m.Sync(t.Context(), c)
		require.NoError(t, err)
	}
	for _, name := range []string{"demo-pd", "demo-store"} {
		set := f.StatefulSets.Get(Namespace, name)
		assert.EqualValues(t, 5, *set.Spec.Replicas, name)
		assert.NotContains(t, set.Annotations, naming.AnnotationSuspended, name)
		assert.Equal(t, "launcher:2", set.Spec.Template.Spec.InitContainers[0].Image, name)
	}
	assert.Equal(t, "pd:2", f.StatefulSets.Get(Namespace, "demo-pd").Spec.Template.Spec.Containers[0].Image)
	assert.Zero(t, *f.Deployments.Get(Namespace, "demo-proxy").Spec.Replicas, "proxies wait for PD and the stores")
	replicas, handOver := proxy.Scaler{}.Replicas(f.Observe(cc, nil))
	assert.Nil(t, replicas)
	assert.EqualValues(t, 7, *handOver)
}

// A pod whose claim has been deleted would take its volume along, so it must be replaced first. That the cache does not
// show the deletion yet does no harm.
func TestDeletedClaim(t *testing.T) {
	cc := Cluster("demo", Bootstrapped, suspended)
	f := Settled(cc)
	sync(t, f, cc)
	endPods(f, naming.Proxy)
	before := f.Observe(cc, PDState(cc, Stores(3)))
	deleted := f.Claims.Get(Namespace, "data-demo-store-1").DeepCopy()
	deleted.DeletionTimestamp = &metav1.Time{Time: Now()}
	f.Add(deleted)
	f.Reset()
	_, err := suspension.NewManager(f.Controls).Sync(t.Context(), before)
	require.ErrorContains(t, err, "volume claim data-demo-store-1 has been deleted, so its data would be lost")
	assert.Empty(t, f.Writes(), "not even the PDs stop")

	c := f.Observe(cc, nil)
	assert.False(t, suspension.IsDue(c))
	r, err := suspension.NewManager(f.Controls).Sync(t.Context(), c)
	require.NoError(t, err)
	assert.Equal(t, []manager.Cause{
		{
			Reason: v1alpha1.ReasonSuspended,
			Message: "waiting to suspend the cluster: volume claim data-demo-store-1 has been deleted, " +
				"so its data would be lost with pod demo-store-1; the member must be replaced first",
		},
	}, r.Waits)
	assert.Empty(t, f.Writes())
}
