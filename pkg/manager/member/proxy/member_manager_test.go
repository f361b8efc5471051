// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/proxy"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

func syncOnce(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster, state *pdstate.Snapshot) manager.Result {
	t.Helper()
	f.Reset()
	r, err := proxy.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, state))
	require.NoError(t, err)
	return r
}

// A proxy needs PD and all cells to start. A running proxy keeps working without them.
func TestCanStart(t *testing.T) {
	fresh, old := Cluster("demo"), Cluster("demo", Bootstrapped)
	five := Cluster("demo", Bootstrapped, func(c *v1alpha1.CellCluster) {
		c.Spec.PD.Config.MaxReplicas = new(int32(5))
	})
	running := func() *FakeDependencies {
		f := NewFakeDependencies()
		f.ApplyWorkloads(old)
		return f
	}
	volumes := func(n int32) *FakeDependencies {
		f := NewFakeDependencies()
		for i := range n {
			f.Add(Claim(old, naming.Store, i, func(p *corev1.PersistentVolumeClaim) {
				p.Labels[naming.LabelStoreID] = fmt.Sprint(i + 1)
			}))
		}
		return f
	}
	woken := func(stores int32) *FakeDependencies {
		f := volumes(stores)
		f.ApplyWorkloads(old)
		d := f.Deployments.Get(Namespace, "demo-proxy").DeepCopy()
		metav1.SetMetaDataAnnotation(&d.ObjectMeta, naming.AnnotationSuspended, "2")
		d.Spec.Replicas = new(int32(0))
		f.Add(d)
		return f
	}
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		fakes   *FakeDependencies
		state   *pdstate.Snapshot
		start   bool
		message string
	}{
		"a new cluster": {
			cluster: fresh, fakes: NewFakeDependencies(),
			message: "waiting to start proxies: PD or the first store is not available yet",
		},
		"bootstrapped, not yet recorded": {
			cluster: fresh, fakes: NewFakeDependencies(), state: PDState(fresh, Stores(3)),
			message: "waiting to start proxies: PD or the first store is not available yet",
		},
		"PD does not answer": {
			cluster: old, fakes: NewFakeDependencies(), state: PDState(old, Stores(3), Unreachable),
			message: "waiting to start proxies: PD or the first store is not available yet",
		},
		"PD has just elected": {
			cluster: old, fakes: NewFakeDependencies(), state: PDState(old, Stores(3), NewlyElectedLeader),
			message: "waiting to start proxies: PD or the first store is not available yet",
		},
		"one store": {
			cluster: old, fakes: NewFakeDependencies(), state: PDState(old, Stores(1)),
			message: "waiting to start proxies until every cell can have all its replicas: 1 of 3 stores are up",
		},
		"one of three is silent": {
			cluster: old, fakes: NewFakeDependencies(), state: PDState(old, Stores(3), SetStore(2, NotReporting)),
			message: "2 of 3 stores are up",
		},
		"one of three is on its way": {
			cluster: old, fakes: NewFakeDependencies(),
			state: PDState(old, Stores(3), SetStore(2, InState(pdapi.Down))), message: "2 of 3 stores are up",
		},
		"three stores": {cluster: old, fakes: NewFakeDependencies(), state: PDState(old, Stores(3)), start: true},
		"three stores for five replicas": {
			cluster: five, fakes: NewFakeDependencies(), state: PDState(five, Stores(3)),
			message: "3 of 5 stores are up",
		},
		"one of three, after a complete cluster": {
			cluster: old, fakes: volumes(3),
			state:   PDState(old, Stores(3), SetStore(1, NotReporting), SetStore(2, NotReporting)),
			message: "every cell can have most of its replicas: 1 of 2 stores are up",
		},
		"two of three, after a complete cluster": {
			cluster: old, fakes: volumes(3), state: PDState(old, Stores(3), SetStore(2, NotReporting)), start: true,
		},
		"two of three that never were complete": {
			cluster: old, fakes: volumes(2), state: PDState(old, Stores(2)), message: "2 of 3 stores are up",
		},
		"one of three, after a suspension": {
			cluster: old, fakes: woken(3),
			state:   PDState(old, Stores(3), SetStore(1, NotReporting), SetStore(2, NotReporting)),
			message: "1 of 2 stores are up",
		},
		"two of three, five replicas from now on": {
			cluster: five, fakes: woken(3), state: PDState(five, Stores(3), SetStore(2, NotReporting)), start: true,
		},
		"they run already": {cluster: old, fakes: running(), start: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			start, wait := proxy.CanStart(test.fakes.Observe(test.cluster, test.state))
			assert.Equal(t, test.start, start)
			if test.start {
				assert.Equal(t, manager.Cause{}, wait)
			} else {
				assert.Equal(t, v1alpha1.ReasonWaitingForStores, wait.Reason)
				assert.Contains(t, wait.Message, test.message)
			}
		})
	}
}

func TestCreateProxies(t *testing.T) {
	f, c := NewFakeDependencies(), Cluster("demo")
	r := syncOnce(t, f, c, nil)
	assert.Equal(t, []string{"apply Service demo-proxy", "apply PodDisruptionBudget demo-proxy"}, f.Writes(),
		"clients may know the name before there is anybody")
	assert.Equal(t, []manager.Cause{{
		Reason:  v1alpha1.ReasonWaitingForStores,
		Message: "waiting to start proxies: PD or the first store is not available yet",
	}}, r.Waits)

	Bootstrapped(c)
	r = syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, []string{"apply Deployment demo-proxy"}, f.Writes())
	assert.Equal(t, []string{"Normal Created: Created Deployment demo-proxy with 2 proxies"}, f.Events.All())
	assert.Equal(t, []manager.Cause{{Reason: v1alpha1.ReasonWaitingForPods, Message: "0 of 2 proxy pods are ready"}},
		r.Waits)

	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Empty(t, f.Writes())
	assert.Empty(t, f.Events.All())
}

func TestSettledClusterCostsNothing(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	for name, state := range map[string]*pdstate.Snapshot{"PD answers": PDState(c, Stores(3)), "PD does not": nil} {
		f := Settled(c)
		assert.Equal(t, manager.Result{}, syncOnce(t, f, c, state), name)
		assert.Empty(t, f.Writes(), name)
		assert.Empty(t, f.Events.All(), name)
	}
}

// Every change records an event, once.
func TestChangesRecordEvents(t *testing.T) {
	for name, test := range map[string]struct {
		change func(f *FakeDependencies, c *v1alpha1.CellCluster)
		want   []string
	}{
		"another number": {
			func(_ *FakeDependencies, c *v1alpha1.CellCluster) { c.Spec.Proxy.Replicas = new(int32(5)) },
			[]string{"Normal Scaling: Scaled proxies from 2 to 5"},
		},
		"another image": {
			func(_ *FakeDependencies, c *v1alpha1.CellCluster) { c.Spec.Proxy.Image = "proxy:2" },
			[]string{"Normal RollingUpdate: Started rolling out the new proxy spec"},
		},
		"a Service that is gone": {func(f *FakeDependencies, _ *v1alpha1.CellCluster) {
			f.Services.Remove(f.Services.Get(Namespace, "demo-proxy"))
		},
			[]string{"Normal Applied: Updated Service demo-proxy to match the spec"}},
		"a budget that is gone": {func(f *FakeDependencies, _ *v1alpha1.CellCluster) {
			f.Budgets.Remove(f.Budgets.Get(Namespace, "demo-proxy"))
		},
			[]string{"Normal Applied: Updated PodDisruptionBudget demo-proxy to match the spec"}},
		"autoscaling": {
			func(_ *FakeDependencies, c *v1alpha1.CellCluster) { withAutoscaling(c) },
			[]string{"Normal Scaling: Configured HorizontalPodAutoscaler demo-proxy for 1 to 8 proxies"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped)
			f := Settled(c)
			syncOnce(t, f, c, PDState(c, Stores(3)))
			test.change(f, c)
			syncOnce(t, f, c, PDState(c, Stores(3)))
			assert.Equal(t, test.want, f.Events.All())
			syncOnce(t, f, c, PDState(c, Stores(3)))
			assert.Empty(t, f.Events.All())
		})
	}
}

func TestScaleProxies(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	c.Spec.Proxy.Replicas = new(int32(5))
	r := syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, []string{"apply Deployment demo-proxy"}, f.Writes())
	assert.EqualValues(t, 5, *f.Deployments.Get("ns", "demo-proxy").Spec.Replicas)
	assert.Equal(t, []manager.Cause{{Reason: v1alpha1.ReasonWaitingForPods, Message: "2 of 5 proxy pods are ready"}},
		r.Waits)
	c.Spec.Proxy.Replicas = new(int32(0))
	assert.Empty(t, syncOnce(t, f, c, PDState(c, Stores(3))).Waits)
	assert.EqualValues(t, 0, *f.Deployments.Get("ns", "demo-proxy").Spec.Replicas)
}

// While updates are held back, proxies keep their spec, but not their number. A broken one gets the new spec only if
// that replaces no proxy that works.
func TestHeldUpdates(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	c.Spec.UpdatePolicy = &v1alpha1.UpdatePolicy{Mode: v1alpha1.ManualUpdates}
	c.Spec.Proxy.Image, c.Spec.Proxy.Replicas = "proxy:2", new(int32(3))
	image := func() string { return f.Deployments.Get("ns", "demo-proxy").Spec.Template.Spec.Containers[0].Image }
	r := syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, []string{"replace the proxies with new ones"}, r.Held)
	assert.Equal(t, "proxy:1", image())
	assert.EqualValues(t, 3, *f.Deployments.Get("ns", "demo-proxy").Spec.Replicas)

	f.Add(Pod(c, naming.Proxy, 0, Crashing(1, "bad config"), Named("demo-proxy-7d9f-0")))
	assert.NotEmpty(t, syncOnce(t, f, c, PDState(c, Stores(3))).Held)
	assert.Equal(t, "proxy:1", image())

	f.Add(Pod(c, naming.Proxy, 1, Running, Named("demo-proxy-7d9f-1")))
	assert.Empty(t, syncOnce(t, f, c, PDState(c, Stores(3))).Held)
	assert.Equal(t, "proxy:2", image())
}

// A new launcher alone does not restart the proxies.
func TestNewLauncherRestartsNothing(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	f := Settled(cc)
	c := f.Observe(cc, PDState(cc, Stores(3)))
	c.LauncherImage = "launcher:new"
	_, err := proxy.NewMemberManager(f.Controls).Sync(t.Context(), c)
	require.NoError(t, err)
	assert.Empty(t, f.Writes())
	c.Object.Spec.Proxy.Image = "proxy:2"
	_, err = proxy.NewMemberManager(f.Controls).Sync(t.Context(), c)
	require.NoError(t, err)
	assert.Equal(t, []string{"apply Deployment demo-proxy"}, f.Writes())
	assert.Equal(t, "launcher:new", desired.LauncherImage(&f.Deployments.Get("ns", "demo-proxy").Spec.Template))
}

func TestReportProblems(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	t.Run("a foreign object has the name", func(t *testing.T) {
		f := Settled(c)
		f.Deployments.Remove(f.Deployments.Get("ns", "demo-proxy"))
		f.Deployments.SetError(controltest.Apply, &control.ConflictError{
			Kind: "Deployment", Name: "demo-proxy", Cause: "it has no owner",
		})
		r, err := proxy.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
		require.Error(t, err)
		require.Len(t, r.Problems, 1)
		assert.Equal(t, v1alpha1.ReasonNameConflict, r.Problems[0].Reason)
		assert.Empty(t, f.Events.All())
	})
	t.Run("a proxy that crashes", func(t *testing.T) {
		f := Settled(c)
		f.Add(Pod(c, naming.Proxy, 0, Crashing(1, "bad config"), Named("demo-proxy-7d9f-0")))
		r := syncOnce(t, f, c, PDState(c, Stores(3)))
		require.Len(t, r.Problems, 1)
		assert.Equal(t, v1alpha1.ReasonPodFailing, r.Problems[0].Reason)
	})
	t.Run("a Service that cannot be written keeps nothing else from being written", func(t *testing.T) {
		f := NewFakeDependencies()
		f.Services.SetError(controltest.Apply, errors.New("refused"))
		_, err := proxy.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
		require.Error(t, err)
		assert.Equal(t, []string{"apply PodDisruptionBudget demo-proxy", "apply Deployment demo-proxy"}, f.Writes())
	})
}
