// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	k8slabels "k8s.io/apimachinery/pkg/labels"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// smallCluster returns a cluster that sets only fields without defaults.
func smallCluster(t *testing.T) *v1alpha1.CellCluster {
	t.Helper()
	return readCluster(t, "testdata/golden/small/cluster.yaml")
}

func findClientService(t *testing.T, c *v1alpha1.CellCluster, component naming.Component) *corev1.Service {
	t.Helper()
	for _, s := range Services(c, component) {
		if s.Name == naming.Service(c.Name, component) {
			return s
		}
	}
	require.Fail(t, "no Service for clients")
	return nil
}

func TestServiceType(t *testing.T) {
	tests := map[string]struct {
		services []v1alpha1.Service
		own      *v1alpha1.ServiceSpec
		want     corev1.ServiceType
	}{
		"by default": {want: corev1.ServiceTypeClusterIP},
		"by the list": {
			services: []v1alpha1.Service{{Name: "proxy", Type: "NodePort"}}, want: corev1.ServiceTypeNodePort,
		},
		"another's entry": {
			services: []v1alpha1.Service{{Name: "pd", Type: "NodePort"}}, want: corev1.ServiceTypeClusterIP,
		},
		"the list, if the own is empty": {
			services: []v1alpha1.Service{{Name: "proxy", Type: "NodePort"}}, own: &v1alpha1.ServiceSpec{},
			want: corev1.ServiceTypeNodePort,
		},
		"the own wins": {
			services: []v1alpha1.Service{{Name: "proxy", Type: "NodePort"}},
			own:      &v1alpha1.ServiceSpec{Type: "LoadBalancer"}, want: corev1.ServiceTypeLoadBalancer,
		},
		"the own wins as ClusterIP also": {
			services: []v1alpha1.Service{{Name: "proxy", Type: "NodePort"}},
			own:      &v1alpha1.ServiceSpec{Type: "ClusterIP"}, want: corev1.ServiceTypeClusterIP,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := smallCluster(t)
			c.Spec.Services, c.Spec.Proxy.Service = test.services, test.own
			assert.Equal(t, test.want, findClientService(t, c, naming.Proxy).Spec.Type)
		})
	}
}

// Each field must be set only for the types that support it.
func TestServiceFields(t *testing.T) {
	all := v1alpha1.ServiceSpec{
		Annotations:              map[string]string{"a": "b"},
		NodePort:                 30001,
		LoadBalancerSourceRanges: []string{"10.0.0.0/8"},
		ExternalTrafficPolicy:    corev1.ServiceExternalTrafficPolicyLocal,
	}
	tests := map[v1alpha1.ServiceType]struct {
		nodePort int32
		ranges   []string
		policy   corev1.ServiceExternalTrafficPolicy
	}{
		"ClusterIP":    {},
		"NodePort":     {nodePort: 30001, policy: "Local"},
		"LoadBalancer": {nodePort: 30001, policy: "Local", ranges: []string{"10.0.0.0/8"}},
	}
	for kind, want := range tests {
		for _, component := range []naming.Component{naming.PD, naming.Proxy} {
			t.Run(string(kind)+" of "+string(component), func(t *testing.T) {
				c := smallCluster(t)
				spec := all
				spec.Type = kind
				c.Spec.PD.Service, c.Spec.Proxy.Service = &spec, &spec
				s := findClientService(t, c, component)
				assert.Equal(t, want.nodePort, s.Spec.Ports[0].NodePort)
				assert.Equal(t, want.ranges, s.Spec.LoadBalancerSourceRanges)
				assert.Equal(t, want.policy, s.Spec.ExternalTrafficPolicy)
				assert.Equal(t, map[string]string{"a": "b"}, s.Annotations)
			})
		}
	}
}

// Peer Services must publish pods that are not ready, and every Service port must exist in the pods.
func TestPeerServices(t *testing.T) {
	c := smallCluster(t)
	for _, component := range []naming.Component{naming.PD, naming.Store} {
		s := Services(c, component)[0]
		assert.Equal(t, naming.PeerService("demo", component), s.Name)
		assert.Equal(t, corev1.ClusterIPNone, s.Spec.ClusterIP)
		assert.True(t, s.Spec.PublishNotReadyAddresses)
	}
	pd, err := PDStatefulSet(c, 3, launcherImage)
	require.NoError(t, err)
	store, err := StoreStatefulSet(c, 3, launcherImage)
	require.NoError(t, err)
	proxy, err := ProxyDeployment(c, nil, launcherImage)
	require.NoError(t, err)
	assert.Nil(t, proxy.Spec.Replicas, "an autoscaler chooses")
	for component, spec := range map[naming.Component]corev1.PodSpec{
		naming.PD: pd.Spec.Template.Spec, naming.Store: store.Spec.Template.Spec,
		naming.Proxy: proxy.Spec.Template.Spec,
	} {
		ports := map[string]int32{}
		for _, container := range spec.Containers {
			for _, p := range container.Ports {
				ports[p.Name] = p.ContainerPort
			}
		}
		for _, s := range Services(c, component) {
			for _, p := range s.Spec.Ports {
				assert.Equal(t, p.Port, ports[p.TargetPort.StrVal], "%s, port %s", s.Name, p.Name)
			}
		}
	}
}

func TestPodDisruptionBudgets(t *testing.T) {
	for component, unhealthy := range map[naming.Component]string{
		naming.PD: "IfHealthyBudget", naming.Proxy: "AlwaysAllow",
	} {
		budgets := PodDisruptionBudgets(smallCluster(t), component)
		require.Len(t, budgets, 1)
		assert.Equal(t, 1, budgets[0].Spec.MaxUnavailable.IntValue())
		assert.Equal(t, map[string]string{naming.LabelWorkload: "demo-" + string(component)},
			budgets[0].Spec.Selector.MatchLabels)
		assert.EqualValues(t, unhealthy, *budgets[0].Spec.UnhealthyPodEvictionPolicy)
	}
	single := smallCluster(t)
	single.Spec.PD.Replicas, single.Spec.Store.Replicas = 1, 1
	for _, b := range append(PodDisruptionBudgets(single, naming.PD), PodDisruptionBudgets(single, naming.Store)...) {
		assert.EqualValues(t, "AlwaysAllow", *b.Spec.UnhealthyPodEvictionPolicy,
			"%s: Kubernetes would never let a single broken pod go", b.Name)
	}
}

// Each store pod must match exactly one budget, since Kubernetes does not evict a pod with two budgets.
func TestStoreDisruptionBudgets(t *testing.T) {
	budgets := PodDisruptionBudgets(smallCluster(t), naming.Store)
	require.Len(t, budgets, 2)
	for name, test := range map[string]struct {
		labels      map[string]string
		unavailable int
	}{
		"kept":   {map[string]string{}, 0},
		"may go": {map[string]string{naming.LabelEvictable: "true"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			pod := podTemplates(t, smallCluster(t))[naming.Store].Labels
			maps.Copy(pod, test.labels)
			var covered []*policyv1.PodDisruptionBudget
			for _, b := range budgets {
				selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
				require.NoError(t, err)
				if selector.Matches(k8slabels.Set(pod)) {
					covered = append(covered, b)
				}
			}
			require.Len(t, covered, 1)
			assert.Equal(t, test.unavailable, covered[0].Spec.MaxUnavailable.IntValue())
			assert.EqualValues(t, "IfHealthyBudget", *covered[0].Spec.UnhealthyPodEvictionPolicy)
		})
	}
}

// Without metrics in the spec, the autoscaler uses the CPU utilization.
func TestAutoscaler(t *testing.T) {
	c := smallCluster(t)
	assert.Nil(t, Autoscaler(c))
	c.Spec.Proxy.Autoscaling = &v1alpha1.AutoscalingSpec{MaxReplicas: 9}
	v1alpha1.SetDefaults(c)
	a := Autoscaler(c)
	assert.EqualValues(t, 1, *a.Spec.MinReplicas)
	assert.EqualValues(t, 9, a.Spec.MaxReplicas)
	require.Len(t, a.Spec.Metrics, 1)
	assert.Equal(t, corev1.ResourceCPU, a.Spec.Metrics[0].Resource.Name)
	assert.EqualValues(t, 80, *a.Spec.Metrics[0].Resource.Target.AverageUtilization)
	proxy, err := ProxyDeployment(c, nil, launcherImage)
	require.NoError(t, err)
	assert.Equal(t, proxy.Name, a.Spec.ScaleTargetRef.Name)
}
