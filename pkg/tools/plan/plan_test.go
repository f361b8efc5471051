// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

var update = flag.Bool("update", false, "write the golden files again")

func storage(size string) *v1alpha1.ResourceRequirement {
	q := resource.MustParse(size)
	return &v1alpha1.ResourceRequirement{Storage: &q}
}

// Each plan of an edit to a settled cluster is in testdata, as people read it.
func TestPlans(t *testing.T) {
	type spec = v1alpha1.CellClusterSpec
	for name, x := range map[string]struct {
		before  func(*v1alpha1.CellCluster)
		prepare func(*capture.Capture)
		edit    func(*spec)
		end     End
	}{
		"nothing":        {end: Ready},
		"store-image":    {edit: func(s *spec) { s.Store.Image = "store:2" }, end: Ready},
		"pd-image":       {edit: func(s *spec) { s.PD.Image = "pd:2" }, end: Ready},
		"proxy-image":    {edit: func(s *spec) { s.Proxy.Image = "proxy:2" }, end: Ready},
		"proxies-2-to-4": {edit: func(s *spec) { s.Proxy.Replicas = new(int32(4)) }, end: Ready},
		"stores-3-to-5":  {edit: func(s *spec) { s.Store.Replicas = 5 }, end: Ready},
		"stores-5-to-3": {
			before: func(c *v1alpha1.CellCluster) { c.Spec.Store.Replicas, c.Spec.EnablePVReclaim = 5, true },
			edit:   func(s *spec) { s.Store.Replicas = 3 }, end: Ready,
		},
		"stores-3-to-2": {edit: func(s *spec) { s.Store.Replicas = 2 }, end: Waiting},
		"pds-3-to-5":    {edit: func(s *spec) { s.PD.Replicas = 5 }, end: Ready},
		"more-cpu": {edit: func(s *spec) {
			q := resource.MustParse("2")
			s.Store.Requests = &v1alpha1.ResourceRequirement{CPU: &q}
		}, end: Ready},
		"larger-volumes": {edit: func(s *spec) { s.Store.Requests = storage("100Gi") }, end: Ready},
		"service-type": {
			edit: func(s *spec) { s.Proxy.Service = &v1alpha1.ServiceSpec{Type: "NodePort"} }, end: Ready,
		},
		"cordoned-node": {prepare: cordon("demo-store-1"), end: Ready},
		"approval": {edit: func(s *spec) {
			s.Store.Image, s.UpdatePolicy = "store:2", &v1alpha1.UpdatePolicy{Mode: v1alpha1.ManualUpdates}
		}, end: Ready},
		"paused":    {edit: func(s *spec) { s.Paused, s.Store.Image = true, "store:2" }, end: Paused},
		"suspended": {edit: func(s *spec) { s.Suspend = true }, end: Suspended},
		"failing-store": {
			prepare: crash("demo-store-1"), edit: func(s *spec) { s.Store.Image = "store:2" }, end: Ready,
		},
		"pd-unreachable": {
			prepare: func(c *capture.Capture) { c.PD.Err = errors.New("connection refused") },
			edit:    func(s *spec) { s.Store.Image = "store:2" }, end: Waiting,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if x.before == nil {
				x.before = func(*v1alpha1.CellCluster) {}
			}
			c := captureCluster(t, 6, 8, x.before)
			if x.prepare != nil {
				x.prepare(c)
			}
			edited := c.Cluster.DeepCopy()
			if x.edit != nil {
				x.edit(&edited.Spec)
			}
			p, err := Make(t.Context(), c, edited)
			require.NoError(t, err)
			assert.Equal(t, x.end, p.End, p.EndMessage)
			var text bytes.Buffer
			require.NoError(t, p.WriteText(&text))
			compareGolden(t, filepath.Join("testdata", name+".txt"), text.String())
		})
	}
}

// Each member is simulated, so a spec that no API server has checked must not ask for a million.
func TestPlanOfTooManyMembers(t *testing.T) {
	c := emptyKubernetes(1)
	c.Cluster = ct.Cluster("demo")
	for field, set := range map[string]func(*v1alpha1.CellClusterSpec){
		"spec.pd.replicas":    func(s *v1alpha1.CellClusterSpec) { s.PD.Replicas = 1001 },
		"spec.store.replicas": func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas = 1001 },
		"spec.proxy.replicas": func(s *v1alpha1.CellClusterSpec) { s.Proxy.Replicas = new(int32(1001)) },
		"spec.proxy.autoscaling.minReplicas": func(s *v1alpha1.CellClusterSpec) {
			s.Proxy.Autoscaling = &v1alpha1.AutoscalingSpec{MinReplicas: new(int32(1001)), MaxReplicas: 1001}
		},
	} {
		edited := c.Cluster.DeepCopy()
		set(&edited.Spec)
		_, err := Make(t.Context(), c, edited)
		assert.ErrorContains(t, err, field+" is 1001, but a plan can have at most 1000")
	}
}

func compareGolden(t *testing.T, path, have string) {
	t.Helper()
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(have), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err, "run the test with -update to write it")
	assert.Equal(t, string(want), have,
		"%s differs; if that is meant, run the test with -update and look at the difference", path)
}

// cordon cordons the node of a pod.
func cordon(pod string) func(*capture.Capture) {
	return func(c *capture.Capture) {
		for i := range c.Nodes {
			c.Nodes[i].Spec.Unschedulable = c.Nodes[i].Name == podNamed(c, pod).Spec.NodeName
		}
	}
}

// crash makes the program of a store crash again and again.
func crash(pod string) func(*capture.Capture) {
	return func(c *capture.Capture) {
		p := podNamed(c, pod)
		for i := range p.Status.Conditions {
			if p.Status.Conditions[i].Type == corev1.PodReady {
				p.Status.Conditions[i].Status = corev1.ConditionFalse
			}
		}
		s := &p.Status.ContainerStatuses[0]
		s.Ready, s.RestartCount, s.State = false, 7, corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{
				Reason: "CrashLoopBackOff", Message: "back-off restarting failed container",
			},
		}
		for i := range c.PD.Stores {
			if store := &c.PD.Stores[i]; strings.Contains(store.Address, "127.1.0.1:") {
				store.LastHeartbeat = c.At.Add(-10 * time.Minute)
			}
		}
	}
}

func podNamed(c *capture.Capture, name string) *corev1.Pod {
	for i := range c.Pods {
		if c.Pods[i].Name == name {
			return &c.Pods[i]
		}
	}
	panic("there is no pod " + name)
}

// A plan for a cluster that does not exist yet says how it is created.
func TestPlanOfNewCluster(t *testing.T) {
	c := emptyKubernetes(3)
	c.Cluster = &v1alpha1.CellCluster{}
	c.Cluster.Namespace, c.Cluster.Name = "ns", "demo"
	c.Cluster.Spec.PD.Replicas, c.Cluster.Spec.PD.Image = 3, "pd:1"
	c.Cluster.Spec.Store.Replicas, c.Cluster.Spec.Store.Image = 3, "store:1"
	c.Cluster.Spec.Proxy.Image = "proxy:1"
	v1alpha1.SetDefaults(c.Cluster)
	p, err := Make(t.Context(), c, c.Cluster)
	require.NoError(t, err)
	assert.Equal(t, Ready, p.End, p.EndMessage)
	var text bytes.Buffer
	require.NoError(t, p.WriteText(&text))
	compareGolden(t, filepath.Join("testdata", "new-cluster.txt"), text.String())
}

// A plan for a suspended cluster rests on what its status remembers.
func TestPlanOfWaking(t *testing.T) {
	captured := captureCluster(t, 6, 8)
	c, err := captured.Observe()
	require.NoError(t, err)
	suspended := captured.Cluster.DeepCopy()
	suspended.Spec.Suspend = true
	s, err := newSimulation(captured, c, suspended)
	require.NoError(t, err)
	require.NoError(t, s.run(t.Context()))

	captured = s.capture(t, captured.Operator)
	edited := captured.Cluster.DeepCopy()
	edited.Spec.Suspend = false
	p, err := Make(t.Context(), captured, edited)
	require.NoError(t, err)
	assert.Equal(t, Ready, p.End, p.EndMessage)
	var text bytes.Buffer
	require.NoError(t, p.WriteText(&text))
	compareGolden(t, filepath.Join("testdata", "waking.txt"), text.String())
}

// A plan changes nothing, neither in the capture nor in the spec.
func TestMakeChangesNothing(t *testing.T) {
	c := captureCluster(t, 6, 8)
	edited := c.Cluster.DeepCopy()
	edited.Spec.Store.Image = "store:2"
	var before, after bytes.Buffer
	require.NoError(t, c.Write(&before))
	want := edited.DeepCopy()
	_, err := Make(t.Context(), c, edited)
	require.NoError(t, err)
	require.NoError(t, c.Write(&after))
	assert.Equal(t, before.String(), after.String())
	assert.Equal(t, want, edited)
}

// A plan for a large cluster takes less than 5 s on a machine that does nothing else.
func BenchmarkMake(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // as kubectl-cell does
	const stores, cells = 50, 10_000
	c := captureCluster(b, 60, cells, func(c *v1alpha1.CellCluster) {
		c.Spec.Store.Replicas, c.Spec.Store.Requests = stores, storage("200Gi")
	})
	spreadCells(c)
	for name, edit := range map[string]func(*v1alpha1.CellClusterSpec){
		"restart all stores": func(s *v1alpha1.CellClusterSpec) { s.Store.Image = "store:2" },
		"remove 10 stores":   func(s *v1alpha1.CellClusterSpec) { s.Store.Replicas -= 10 },
	} {
		b.Run(name, func(b *testing.B) {
			edited := c.Cluster.DeepCopy()
			edit(&edited.Spec)
			for b.Loop() {
				p, err := Make(b.Context(), c, edited)
				require.NoError(b, err)
				require.Equal(b, Ready, p.End, p.EndMessage)
			}
			assert.Less(b, b.Elapsed()/time.Duration(b.N), 5*time.Second)
		})
	}
}
