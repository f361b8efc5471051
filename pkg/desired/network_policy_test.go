// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// client is a pod that connects to a cluster. The zero value is somebody outside of Kubernetes.
type client struct {
	namespace string
	labels    map[string]string
}

// canReach reports whether a policy in namespace ns lets a client connect to a port.
func canReach(t *testing.T, policy *networkingv1.NetworkPolicy, who client, port int32) bool {
	t.Helper()
	matches := func(s *metav1.LabelSelector, values map[string]string) bool {
		selector, err := metav1.LabelSelectorAsSelector(s)
		require.NoError(t, err)
		return selector.Matches(labels.Set(values))
	}
	return slices.ContainsFunc(policy.Spec.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool {
		opens := slices.ContainsFunc(rule.Ports, func(p networkingv1.NetworkPolicyPort) bool {
			return p.Port.IntVal == port
		})
		return opens && (len(rule.From) == 0 ||
			who.namespace != "" && slices.ContainsFunc(rule.From, func(peer networkingv1.NetworkPolicyPeer) bool {
				inNamespace := who.namespace == policy.Namespace
				if peer.NamespaceSelector != nil {
					inNamespace = matches(peer.NamespaceSelector, map[string]string{
						corev1.LabelMetadataName: who.namespace,
					})
				}
				return inNamespace && (peer.PodSelector == nil || matches(peer.PodSelector, who.labels))
			}))
	})
}

var (
	outsider   = client{}
	neighbour  = client{"ns", map[string]string{"app": "shop"}}
	foreign    = client{"other", map[string]string{"app": "shop"}}
	operator   = client{"cell-system", map[string]string{naming.LabelName: "cell-operator"}}
	impostor   = client{"other", operator.labels}
	member     = client{"ns", naming.Labels("demo", naming.Store)}
	foreigner  = client{"ns", naming.Labels("other", naming.Store)}
	namesake   = client{"other", member.labels}
	allClients = map[string]client{
		"outsider": outsider, "neighbour": neighbour, "foreign": foreign, "operator": operator, "impostor": impostor,
		"member": member, "member of another cluster": foreigner, "member of a cluster of the same name": namesake,
	}
)

// The table holds every port of every pod. A new port fails the test until it has a rule.
func TestNetworkPolicy(t *testing.T) {
	everyone := slices.Sorted(maps.Keys(allClients))
	inKubernetes := slices.DeleteFunc(slices.Clone(everyone), func(name string) bool { return name == "outsider" })
	reachableBy := map[int32][]string{
		naming.LinkPort:         {"member"},
		naming.PDClientPort:     {"operator"},
		naming.GatewayProbePort: {"operator"},
		naming.ProxyRedisPort:   everyone,
		naming.MetricsPort:      inKubernetes,
	}
	c := smallCluster(t)
	policy := NetworkPolicy(c, "cell-system")
	open := map[int32]bool{}
	for component, template := range podTemplates(t, c) {
		selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.PodSelector)
		require.NoError(t, err)
		assert.True(t, selector.Matches(labels.Set(template.Labels)), "the policy selects the pods of %s", component)
		for _, container := range template.Spec.Containers {
			for _, p := range container.Ports {
				open[p.ContainerPort] = true
			}
		}
	}
	assert.ElementsMatch(t, slices.Collect(maps.Keys(reachableBy)), slices.Collect(maps.Keys(open)),
		"the ports of all pods")
	for port := range open {
		var got []string
		for _, name := range everyone {
			if canReach(t, policy, allClients[name], port) {
				got = append(got, name)
			}
		}
		assert.Equal(t, reachableBy[port], got, "who reaches port %d", port)
	}
}

func TestNetworkPolicySettings(t *testing.T) {
	c := smallCluster(t)
	c.Spec.NetworkPolicy.Clients = []networkingv1.NetworkPolicyPeer{{
		PodSelector: &metav1.LabelSelector{MatchLabels: neighbour.labels},
	}}
	c.Spec.NetworkPolicy.Ingress = []networkingv1.NetworkPolicyIngressRule{ingressRule(nil, naming.MetricsPort)}
	policy := NetworkPolicy(c, "cell-system")
	assert.True(t, canReach(t, policy, neighbour, naming.ProxyRedisPort))
	assert.False(t, canReach(t, policy, foreign, naming.ProxyRedisPort))
	assert.True(t, canReach(t, policy, operator, naming.ProxyRedisPort),
		"the operator reads keys there if there is no gateway")
	assert.True(t, canReach(t, policy, outsider, naming.MetricsPort))

	assert.False(t, canReach(t, policy, outsider, naming.PDClientPort))
	assert.True(t, canReach(t, NetworkPolicy(c, ""), outsider, naming.PDClientPort),
		"the operator runs outside of Kubernetes")
	c.Spec.PD.Service = &v1alpha1.ServiceSpec{Type: "NodePort"}
	assert.True(t, canReach(t, NetworkPolicy(c, "cell-system"), outsider, naming.PDClientPort), "the spec publishes PD")

	c.Spec.NetworkPolicy.Enabled = new(false)
	assert.Nil(t, NetworkPolicy(c, "cell-system"))
}
