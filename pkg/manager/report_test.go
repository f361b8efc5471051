// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

func TestReportPods(t *testing.T) {
	tests := map[string]struct {
		pods     []*corev1.Pod
		want     int32
		waits    []manager.Cause
		problems []manager.Cause
	}{
		"all ready":   {pods: storePods(3, Ready), want: 3},
		"none wanted": {},
		"none yet": {
			want: 3, waits: []manager.Cause{{Reason: "WaitingForPods", Message: "0 of 3 store pods are ready"}},
		},
		"starting": {
			pods: []*corev1.Pod{storePod(0, Ready), storePod(1, Running), storePod(2)}, want: 3,
			waits: []manager.Cause{{
				Reason:  "WaitingForPods",
				Message: "1 of 3 store pods are ready, waiting for demo-store-1, demo-store-2",
			}},
		},
		"many starting": {
			pods: storePods(5), want: 5,
			waits: []manager.Cause{{
				Reason:  "WaitingForPods",
				Message: "0 of 5 store pods are ready, waiting for demo-store-0, demo-store-1, demo-store-2 and 2 more",
			}},
		},
		"enough are ready": {pods: storePods(3, Ready), want: 2},
		"crashing": {
			pods: []*corev1.Pod{storePod(0, Crashing(2, "no such flag"))}, want: 1,
			waits: []manager.Cause{{Reason: "WaitingForPods", Message: "0 of 1 store pods are ready"}},
			problems: []manager.Cause{{
				Reason:  "PodFailing",
				Message: "pod demo-store-0, container store: CrashLoopBackOff, exited with code 2: no such flag",
			}},
		},
		"no node": {
			pods: []*corev1.Pod{storePod(0, Unschedulable("0/3 nodes are available: 3 Insufficient memory."))}, want: 1,
			waits: []manager.Cause{{Reason: "WaitingForPods", Message: "0 of 1 store pods are ready"}},
			problems: []manager.Cause{{
				Reason:  "Unschedulable",
				Message: "pod demo-store-0 cannot be scheduled: 0/3 nodes are available: 3 Insufficient memory.",
			}},
		},
		"a terminating pod is not ready": {
			pods: []*corev1.Pod{storePod(0, Ready, Terminating)}, want: 1,
			waits: []manager.Cause{{
				Reason: "WaitingForPods", Message: "0 of 1 store pods are ready, waiting for demo-store-0",
			}},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var r manager.Result
			manager.ReportPods(&r, naming.Store, test.pods, test.want)
			assert.Equal(t, test.waits, r.Waits)
			assert.Equal(t, test.problems, r.Problems)
		})
	}
}

// storePods returns the first n store pods of demo.
func storePods(n int32, modify ...PodModifier) []*corev1.Pod {
	return Pods(Cluster("demo"), naming.Store, n, modify...)
}

// Users must not be told to delete a cluster that has already started.
func TestReportMissingStorageClass(t *testing.T) {
	fast := func(cc *v1alpha1.CellCluster) { cc.Spec.Store.StorageClassName = new("fast") }
	waits := Claim(Cluster("demo"), naming.Store, 3, func(p *corev1.PersistentVolumeClaim) {
		p.Spec.VolumeName, p.Status.Phase, p.Spec.StorageClassName = "", corev1.ClaimPending, new("fast")
	})
	const missing = `spec.store.storageClassName: StorageClass "fast" does not exist; create it`
	tests := map[string]struct {
		cluster *v1alpha1.CellCluster
		fakes   *FakeDependencies
		want    string
	}{
		"there": {cluster: Cluster("demo", fast), fakes: NewFakeDependencies(StorageClass("fast"))},
		"a new cluster": {
			cluster: Cluster("demo", fast), fakes: NewFakeDependencies(),
			want: missing + ", or recreate the cluster, which is still empty, with another class",
		},
		"a cluster that has begun": {cluster: Cluster("demo", fast, Bootstrapped), fakes: Settled(Cluster("demo"))},
		"a member is being added": {
			cluster: Cluster("demo", fast, Bootstrapped), fakes: withObjects(Settled(Cluster("demo")), waits),
			want: missing,
		},
		"its StatefulSets are gone": {
			cluster: Cluster("demo", fast, Bootstrapped), fakes: NewFakeDependencies(), want: missing,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var r manager.Result
			c := test.fakes.Observe(test.cluster, nil)
			manager.ReportMissingStorageClass(&r, c, &c.Store)
			if test.want == "" {
				assert.Empty(t, r.Problems)
				return
			}
			assert.Equal(t, []manager.Cause{{Reason: v1alpha1.ReasonWaitingForVolume, Message: test.want}}, r.Problems)
		})
	}
}

func withObjects(f *FakeDependencies, objects ...runtime.Object) *FakeDependencies {
	f.Add(objects...)
	return f
}

// A pod that Kubernetes does not create becomes a problem after a while, with or without a known reason.
func TestReportUncreatedPod(t *testing.T) {
	const quota = `pods "demo-store-0" is forbidden: exceeded quota: small`
	tests := map[string]struct {
		component naming.Component
		age       time.Duration
		why, want string
	}{
		"for a moment": {component: naming.Store, age: 9 * time.Second, why: quota},
		"for a while": {
			component: naming.Store, age: 10 * time.Second, why: quota,
			want: "Kubernetes refuses to create pod demo-store-0: " + quota,
		},
		"no reason is known yet": {component: naming.Store, age: 44 * time.Second},
		"no reason is known": {
			component: naming.Store, age: 45 * time.Second,
			want: "Kubernetes does not create pod demo-store-0, for an unknown reason; " +
				"see kubectl describe statefulset demo-store, and check that kube-controller-manager is running",
		},
		"a proxy": {
			component: naming.Proxy, age: time.Minute, why: quota,
			want: "Kubernetes refuses to create a pod of Deployment demo-proxy: " + quota,
		},
		"a proxy, no reason is known": {
			component: naming.Proxy, age: time.Minute,
			want: "Kubernetes does not create a pod of Deployment demo-proxy, for an unknown reason; " +
				"see kubectl describe deployment demo-proxy, and check that kube-controller-manager is running",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var r manager.Result
			c := NewFakeDependencies().Observe(Cluster("demo"), nil)
			manager.ReportUncreatedPod(&r, c, test.component)
			assert.Equal(t, manager.Result{}, r, "nothing is missing")
			c.UncreatedPods = map[naming.Component]observed.UncreatedPod{
				test.component: {Pod: "demo-store-0", Since: c.Now.Add(-test.age), Message: test.why},
			}
			manager.ReportUncreatedPod(&r, c, test.component)
			assert.Equal(t, 10*time.Second, r.RequeueAfter, "nothing tells when the time is up")
			if test.want == "" {
				assert.Empty(t, r.Problems)
				return
			}
			assert.Equal(t, []manager.Cause{{Reason: v1alpha1.ReasonPodRefused, Message: test.want}}, r.Problems)
		})
	}
}
