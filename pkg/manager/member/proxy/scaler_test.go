// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/proxy"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func withAutoscaling(c *v1alpha1.CellCluster) {
	c.Spec.Proxy.Autoscaling = &v1alpha1.AutoscalingSpec{MaxReplicas: 8}
	v1alpha1.SetDefaults(c)
}

// handOverToAutoscaler makes an autoscaler scale the Deployment, currently to this many proxies.
func handOverToAutoscaler(f *FakeDependencies, replicas int32) {
	d := f.Deployments.Get(Namespace, "demo-proxy").DeepCopy()
	d.Annotations[naming.AnnotationAutoscaled], d.Spec.Replicas = "true", &replicas
	f.Add(d)
}

func TestScalerReplicas(t *testing.T) {
	fixed, scaled := Cluster("demo", Bootstrapped), Cluster("demo", Bootstrapped, withAutoscaling)
	none := Cluster("demo", Bootstrapped, withAutoscaling, func(c *v1alpha1.CellCluster) {
		c.Spec.Proxy.Replicas = new(int32(0))
	})
	others := Cluster("demo", Bootstrapped, func(c *v1alpha1.CellCluster) { c.Spec.Proxy.Replicas = nil })
	tests := map[string]struct {
		cluster  *v1alpha1.CellCluster
		fakes    func() *FakeDependencies
		want     *int32
		handOver *int32
	}{
		"the spec's": {cluster: fixed, fakes: func() *FakeDependencies { return Settled(fixed) }, want: new(int32(2))},
		"the spec's, before there are any": {
			cluster: fixed, fakes: func() *FakeDependencies { return NewFakeDependencies() }, want: new(int32(2)),
		},
		"autoscaled ones begin with the spec's": {
			cluster: scaled, fakes: func() *FakeDependencies { return NewFakeDependencies() }, want: new(int32(2)),
		},
		"the number is handed over first": {
			cluster: scaled, fakes: func() *FakeDependencies { return Settled(fixed) }, handOver: new(int32(2)),
		},
		"then it is the autoscaler's": {
			cluster: scaled,
			fakes:   func() *FakeDependencies { f := Settled(fixed); handOverToAutoscaler(f, 7); return f },
		},
		"an autoscaler does not begin with none": {
			cluster: none, fakes: func() *FakeDependencies { return NewFakeDependencies() }, want: new(int32(1)),
		},
		"none are too few for it to begin": {
			cluster:  scaled,
			fakes:    func() *FakeDependencies { f := Settled(fixed); handOverToAutoscaler(f, 0); return f },
			handOver: new(int32(1)),
		},
		"nobody names one: some to begin with": {
			cluster: others, fakes: func() *FakeDependencies { return NewFakeDependencies() }, want: new(int32(2)),
		},
		"nobody names one: what there are": {
			cluster: others, fakes: func() *FakeDependencies { return Settled(fixed) }, handOver: new(int32(2)),
		},
		"nobody names one: whoever scales them": {
			cluster: others,
			fakes:   func() *FakeDependencies { f := Settled(fixed); handOverToAutoscaler(f, 7); return f },
		},
		"nobody names one: none are as good": {
			cluster: others,
			fakes:   func() *FakeDependencies { f := Settled(fixed); handOverToAutoscaler(f, 0); return f },
		},
		"without an autoscaler the spec's once more": {
			cluster: fixed,
			fakes:   func() *FakeDependencies { f := Settled(fixed); handOverToAutoscaler(f, 7); return f },
			want:    new(int32(2)),
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			replicas, handOver := proxy.Scaler{}.Replicas(test.fakes().Observe(test.cluster, nil))
			assert.Equal(t, test.want, replicas)
			assert.Equal(t, test.handOver, handOver)
		})
	}
}

// The cluster changes from a fixed number to an autoscaler and back.
func TestAutoscalerLifecycle(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	withAutoscaling(c)
	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, []string{
		"keep replicas of Deployment demo-proxy", "apply Deployment demo-proxy",
		"apply HorizontalPodAutoscaler demo-proxy",
	}, f.Writes(),
		"the number is kept before it is no longer asked for")
	assert.Equal(t, new(int32(2)), f.Deployments.Get(Namespace, "demo-proxy").Spec.Replicas, "the number survives")
	assert.EqualValues(t, 8, f.Autoscalers.Get(Namespace, "demo-proxy").Spec.MaxReplicas)

	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Empty(t, f.Writes())

	c.Spec.Proxy.Autoscaling.MaxReplicas = 9
	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, []string{"apply HorizontalPodAutoscaler demo-proxy"}, f.Writes())

	c.Spec.Proxy.Autoscaling = nil
	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, []string{"apply Deployment demo-proxy", "delete HorizontalPodAutoscaler demo-proxy"}, f.Writes())
	assert.EqualValues(t, 2, *f.Deployments.Get(Namespace, "demo-proxy").Spec.Replicas)
	assert.Equal(t, []string{
		"Normal Scaling: Deleted HorizontalPodAutoscaler demo-proxy, since spec.proxy.autoscaling is no longer set",
	}, f.Events.All())

	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Empty(t, f.Writes())
}

// The operator must not give up the field before it has handed over the number, or one proxy would remain.
func TestFailedHandOver(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	withAutoscaling(c)
	f.Deployments.SetError(controltest.KeepReplicas, errors.New("etcd is gone"))
	_, err := proxy.NewMemberManager(f.Controls).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
	assert.ErrorContains(t, err, "etcd is gone")
	assert.NotContains(t, f.Writes(), "apply Deployment demo-proxy")
}

// Proxies are upgraded after PDs and stores, unless they are broken.
func TestShouldHoldTemplate(t *testing.T) {
	tests := map[string]struct {
		change func(*v1alpha1.CellCluster)
		stand  func(*FakeDependencies, *v1alpha1.CellCluster)
		hold   bool
	}{
		"nothing changes": {change: func(*v1alpha1.CellCluster) {}},
		"theirs alone":    {change: func(c *v1alpha1.CellCluster) { c.Spec.Proxy.Image = "proxy:2" }},
		"not theirs":      {change: func(c *v1alpha1.CellCluster) { c.Spec.PD.Image = "pd:2" }},
		"PD's too": {
			change: func(c *v1alpha1.CellCluster) { c.Spec.PD.Image, c.Spec.Proxy.Image = "pd:2", "proxy:2" },
			hold:   true,
		},
		"the stores' too": {
			change: func(c *v1alpha1.CellCluster) { c.Spec.Store.Image, c.Spec.Proxy.Image = "store:2", "proxy:2" },
			hold:   true,
		},
		"the last store is behind": {
			change: func(c *v1alpha1.CellCluster) { c.Spec.Proxy.Image = "proxy:2" },
			stand: func(f *FakeDependencies, c *v1alpha1.CellCluster) {
				f.Add(Pod(c, naming.Store, 2, Ready, Outdated))
			},
			hold: true,
		},
		"PD's too, and a proxy is broken": {
			change: func(c *v1alpha1.CellCluster) { c.Spec.PD.Image, c.Spec.Proxy.Image = "pd:2", "proxy:2" },
			stand: func(f *FakeDependencies, c *v1alpha1.CellCluster) {
				f.Add(Pod(c, naming.Proxy, 0, Crashing(1, "bad flag"), Named("demo-proxy-7d9f-0")))
			},
		},
		"PD's too, and a proxy is starting": {
			change: func(c *v1alpha1.CellCluster) { c.Spec.PD.Image, c.Spec.Proxy.Image = "pd:2", "proxy:2" },
			stand: func(f *FakeDependencies, c *v1alpha1.CellCluster) {
				f.Add(Pod(c, naming.Proxy, 0, Age(10*time.Second), Running, Named("demo-proxy-7d9f-0")))
			},
			hold: true,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped)
			f := Settled(c)
			if test.stand != nil {
				test.stand(f, c)
			}
			test.change(c)
			want, err := desired.ProxyDeployment(c, nil, LauncherImage)
			require.NoError(t, err)
			hold, err := proxy.Upgrader{}.HoldsTemplate(f.Observe(c, nil), &want.Spec.Template)
			require.NoError(t, err)
			assert.Equal(t, test.hold, hold)

			before := proxyImage(f)
			syncOnce(t, f, c, PDState(c, Stores(3)))
			if test.hold {
				assert.Equal(t, before, proxyImage(f))
				assert.Empty(t, f.Writes())
			} else {
				assert.Equal(t, c.Spec.Proxy.Image, proxyImage(f))
			}
		})
	}
}

// While the template is held back, the number of proxies still follows the spec.
func TestHeldProxiesScale(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	c.Spec.PD.Image, c.Spec.Proxy.Image, c.Spec.Proxy.Replicas = "pd:2", "proxy:2", new(int32(4))
	syncOnce(t, f, c, PDState(c, Stores(3)))
	assert.Equal(t, "proxy:1", proxyImage(f))
	assert.EqualValues(t, 4, *f.Deployments.Get(Namespace, "demo-proxy").Spec.Replicas)
}

func proxyImage(f *FakeDependencies) string {
	var main corev1.Container
	for _, c := range f.Deployments.Get(Namespace, "demo-proxy").Spec.Template.Spec.Containers {
		if c.Name == string(naming.Proxy) {
			main = c
		}
	}
	return main.Image
}
