// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/model/apiserver"
)

// Fields that are fixed at the cluster's creation take effect, and reject every change.
func TestFixedFields(t *testing.T) {
	t.Parallel()
	values := map[string][2]string{
		"spec.pd.storageClassName":    {apiserver.Growing, apiserver.Fixed},
		"spec.store.storageClassName": {apiserver.Fixed, apiserver.Growing},
	}
	for i := range 2 {
		l := plane.NewLab(t)
		l.StartOperator(nil)
		set := apiserver.All()
		for path, v := range values {
			set = apiserver.All(set, apiserver.Set(path, v[i]))
		}
		l.CreateCluster(apiserver.MinimalCluster, set)
		c := l.AwaitReady()
		for component, class := range map[string]string{
			"pd": *c.Spec.PD.StorageClassName, "store": *c.Spec.Store.StorageClassName,
		} {
			claim, err := l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).Get(context.Background(),
				"data-demo-"+component+"-0", metav1.GetOptions{})
			require.NoError(t, err)
			assert.Equal(t, class, *claim.Spec.StorageClassName)
		}
		for path, v := range values {
			assert.ErrorContains(t, l.TryEditCluster(apiserver.Set(path, v[1-i])), "create a new cluster", path)
			assert.ErrorContains(t, l.TryEditCluster(apiserver.Unset(path)), "create a new cluster", "%s unset", path)
		}
	}
}

// Volumes grow if their class allows it, and never shrink. They and their claims follow the
// reclaim and retention policies.
func TestVolumeFields(t *testing.T) {
	t.Parallel()
	l := plane.NewLab(t)
	l.StartOperator(nil)
	l.CreateCluster(apiserver.MinimalCluster, apiserver.Set("spec.pd.storageClassName", apiserver.Growing),
		apiserver.Set("spec.store.storageClassName", apiserver.Fixed),
		apiserver.Set("spec.pd.requests", "{storage: 2Gi}"), apiserver.Set("spec.store.requests", "{storage: 3Gi}"))
	l.AwaitReady()
	size := func(component string) string {
		claim := l.Claim("demo-" + component + "-0")
		q := claim.Spec.Resources.Requests[corev1.ResourceStorage]
		return q.String()
	}
	assert.Equal(t, []string{"2Gi", "3Gi"}, []string{size("pd"), size("store")})
	assert.Equal(t, corev1.PersistentVolumeReclaimRetain, l.Volume("demo-pd-0").Spec.PersistentVolumeReclaimPolicy)

	l.EditCluster(apiserver.Set("spec.pd.requests.storage", "5Gi"))
	l.AwaitReady()
	assert.Equal(t, "5Gi", size("pd"))
	assert.Equal(t, "5Gi", shownValue(t, l.State(),
		"StatefulSet/demo-pd:spec.volumeClaimTemplates[0].spec.resources.requests.storage", ""))
	for _, path := range []string{"spec.pd.requests", "spec.store.requests"} {
		assert.ErrorContains(t, l.TryEditCluster(apiserver.Set(path+".storage", "1Gi")),
			"set it to the size of the volumes or more")
		assert.ErrorContains(t, l.TryEditCluster(apiserver.Unset(path)), "set it to the size of the volumes or more")
	}
	l.EditCluster(apiserver.Set("spec.store.requests.storage", "9Gi"))
	l.AwaitDegraded("InvalidSpec",
		"StorageClass "+apiserver.Fixed+" of volume claim data-demo-store-0 does not allow expansion")
	assert.Equal(t, "3Gi", size("store"))

	owners := func() int {
		return len(l.Claim("demo-pd-0").OwnerReferences) + len(l.Claim("demo-store-0").OwnerReferences)
	}
	assert.Zero(t, owners())
	for _, x := range []struct {
		policy, whenDeleted string
		owners              int
	}{{"Delete", "Delete", 2}, {"Retain", "Retain", 0}} {
		l.EditCluster(apiserver.Set("spec.pvReclaimPolicy", x.policy),
			apiserver.Set("spec.persistentVolumeClaimRetentionPolicy", "{whenDeleted: "+x.whenDeleted+"}"))
		l.WaitUntil(func() bool {
			return owners() == x.owners &&
				string(l.Volume("demo-pd-0").Spec.PersistentVolumeReclaimPolicy) == x.policy &&
				string(l.Volume("demo-store-0").Spec.PersistentVolumeReclaimPolicy) == x.policy
		}, func() string { return "claims are owned and volumes reclaimed as the spec says" })
	}
}

// A preferred node selector becomes a required one, and a preferred one again.
func TestPreferredNodes(t *testing.T) {
	t.Parallel()
	l := plane.NewLab(t)
	l.StartOperator(nil)
	prefer, demand, drop := apiserver.All(), apiserver.All(), apiserver.All()
	for _, c := range components {
		prefer = apiserver.All(prefer, apiserver.Set("spec."+c+".nodeSelector", "{disk: ssd}"),
			apiserver.Set("spec."+c+".nodeSelectorRequired", "false"))
		demand = apiserver.All(demand, apiserver.Set("spec."+c+".nodeSelectorRequired", "true"))
		drop = apiserver.All(drop, apiserver.Unset("spec."+c+".nodeSelectorRequired"))
	}
	term := apiserver.ParseYAML(t, "[{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]")
	preferred := apiserver.ParseYAML(t,
		"[{preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}, weight: 100}]")
	is := func(want any, at string) {
		t.Helper()
		l.AwaitReady()
		s := l.State()
		for _, c := range components {
			affinity := shownValue(t, s, template+"affinity.nodeAffinity", c)
			assert.Len(t, affinity, 1)
			assert.True(t, containsValue(want, valueAtPath(affinity, at)), "%s: %v", c, affinity)
		}
	}
	const required = "requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"
	l.CreateCluster(apiserver.MinimalCluster, prefer)
	is(preferred, "preferredDuringSchedulingIgnoredDuringExecution")
	l.EditCluster(demand)
	is(term, required)
	l.EditCluster(prefer)
	is(preferred, "preferredDuringSchedulingIgnoredDuringExecution")
	l.EditCluster(drop)
	is(term, required)
}

// A store is restarted to learn its new zone and rack when the location labels change.
func TestLocationLabels(t *testing.T) {
	t.Parallel()
	l := plane.NewLab(t)
	l.StartOperator(nil)
	l.CreateCluster(apiserver.MinimalCluster)
	node := func() string {
		p, err := l.Kube.CoreV1().Pods(l.Namespace).Get(context.Background(), "demo-store-0", metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return ""
		}
		require.NoError(t, err)
		return p.Annotations[naming.AnnotationZone] + " " + p.Annotations[naming.AnnotationRack]
	}
	l.AwaitReady()
	assert.Equal(t, "zone-1 node-1", node())
	for _, x := range []struct{ labels, location string }{
		{"{zone: kubernetes.io/hostname, rack: topology.kubernetes.io/zone}", "node-1 zone-1"},
		{"{zone: no.such/label, rack: kubernetes.io/hostname}", "default node-1"},
	} {
		l.EditCluster(apiserver.Set("spec.store.locationLabels", x.labels))
		l.WaitUntil(func() bool { return node() == x.location }, func() string {
			return "the store is at " + x.location + ", not at " + node()
		})
		l.AwaitReady()
	}
}

// A new launcher image restarts nothing. It takes effect with the next change that restarts pods anyway.
func TestLauncherImage(t *testing.T) {
	t.Parallel()
	l := plane.NewLab(t)
	l.StartOperator(nil)
	l.CreateCluster(apiserver.MinimalCluster)
	l.AwaitReady()
	before, pods := l.State(), l.PodUIDs()
	launcher := template + "initContainers[0].image"
	l.EditCluster(apiserver.Set("spec.launcherImage", "launcher:2"))
	l.AwaitReady()
	apiserver.CheckSameState(t, before, l.State(), "a launcher changes nothing by itself")
	assert.Equal(t, pods, l.PodUIDs(), "and restarts nobody")
	l.EditCluster(apiserver.Set("spec.store.image", "store:2"))
	l.AwaitReady()
	assert.Equal(t, "launcher:2", shownValue(t, l.State(), launcher, "store"))
	assert.Equal(t, apiserver.LauncherImage, shownValue(t, l.State(), launcher, "pd"))
	l.EditCluster(apiserver.Unset("spec.launcherImage"), apiserver.Set("spec.pd.image", "pd:2"))
	l.AwaitReady()
	assert.Equal(t, "launcher:2", shownValue(t, l.State(), launcher, "store"))
	assert.Equal(t, apiserver.LauncherImage, shownValue(t, l.State(), launcher, "pd"))
	assert.Equal(t, pods["proxy"], l.PodUIDs()["proxy"])
}

// Bad values that the API server accepts are reported, and a good value repairs the cluster.
func TestGoodHealsBad(t *testing.T) {
	t.Parallel()
	tests := []struct{ name, path, bad, good, reason, words string }{
		{
			name: "PD's image", path: "spec.pd.image", bad: "missing/pd", good: "pd:2", reason: "PodFailing",
			words: "ImagePullBackOff",
		},
		{
			name: "a PD's program", path: "spec.pd.image", bad: "crashing/pd", good: "pd:2", reason: "PodFailing",
			words: "CrashLoopBackOff",
		},
		{
			name: "a store's program", path: "spec.store.image", bad: "crashing/store", good: "store:2",
			reason: "PodFailing", words: "CrashLoopBackOff",
		},
		{
			name: "a proxy's image", path: "spec.proxy.image", bad: "crashing/proxy", good: "proxy:2",
			reason: "PodFailing", words: "CrashLoopBackOff",
		},
		{
			name: "a store's resources", path: "spec.store.requests", bad: "{cpu: 99}", good: "{cpu: 1}",
			reason: "Unschedulable", words: "Insufficient cpu",
		},
		{
			name: "a label that is none", path: "spec.store.labels", bad: `{"not a label": x}`, good: "{a: b}",
			reason: "WriteFailed", words: "not a label",
		},
		{
			name: "a value of a label", path: "spec.proxy.labels", bad: `{a: "not a value"}`, good: "{a: b}",
			reason: "WriteFailed", words: "not a value",
		},
		{
			name: "an annotation that is none", path: "spec.pd.annotations", bad: `{"not a key": x}`, good: "{a: b}",
			reason: "WriteFailed", words: "not a key",
		},
		{
			name: "a variable that is none", path: "spec.pd.env",
			bad:  "[{name: A, value: a, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]",
			good: "[{name: A, value: a}]", reason: "WriteFailed",
			words: "may not be specified when `value` is not empty",
		},
		{
			name: "requests above limits", path: "spec.store.limits", bad: "{cpu: 10m}", good: "{cpu: 2}",
			reason: "WriteFailed", words: "must be less than or equal to cpu limit",
		},
		{
			name: "a toleration that is none", path: "spec.proxy.tolerations", bad: "[{operator: Equal}]",
			good: "[{operator: Exists}]", reason: "WriteFailed", words: "tolerations",
		},
		{
			name: "a context that contradicts itself", path: "spec.store.securityContext",
			bad: "{privileged: true, allowPrivilegeEscalation: false}", good: "{privileged: false}",
			reason: "WriteFailed", words: "allowPrivilegeEscalation",
		},
		{
			name: "a source range that is none", path: "spec.proxy.service",
			bad: "{type: LoadBalancer, loadBalancerSourceRanges: [here]}", good: "{type: ClusterIP}",
			reason: "WriteFailed", words: "LoadBalancerSourceRanges",
		},
		{
			name: "a metric that is none", path: "spec.proxy.autoscaling",
			bad: "{maxReplicas: 2, metrics: [{type: Resource}]}", good: "{maxReplicas: 2}", reason: "WriteFailed",
			words: "metrics",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			l := plane.NewLab(t)
			l.StartOperator(nil)
			l.CreateCluster(apiserver.MinimalCluster, apiserver.Set("spec.store.requests", "{cpu: 100m}"))
			l.AwaitReady()
			err := l.TryEditCluster(apiserver.Set(test.path, test.bad))
			if err != nil {
				t.Logf("refused at once: %v", err)
				assert.ErrorContains(t, err, test.words)
				return
			}
			l.AwaitDegraded(test.reason, test.words)
			l.EditCluster(apiserver.Set(test.path, test.good))
			l.AwaitReady()
			healed := l.State()

			fresh := plane.NewLab(t)
			fresh.StartOperator(nil)
			fresh.CreateCluster(apiserver.MinimalCluster, apiserver.Set("spec.store.requests", "{cpu: 100m}"),
				apiserver.Set(test.path, test.good))
			fresh.AwaitReady()
			apiserver.CheckSameState(t, fresh.State(), healed, "as if it had never been broken")
		})
	}
}
