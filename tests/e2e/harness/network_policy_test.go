// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

func TestPolicyRules(t *testing.T) {
	pod := func(namespace, app, address string) corev1.Pod {
		return corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Labels: map[string]string{"app": app}},
			Status:     corev1.PodStatus{PodIP: address},
		}
	}
	app := func(name string) *metav1.LabelSelector {
		return &metav1.LabelSelector{MatchLabels: map[string]string{"app": name}}
	}
	tcp := func(numbers ...int32) (ports []networkingv1.NetworkPolicyPort) {
		for _, n := range numbers {
			ports = append(ports, networkingv1.NetworkPolicyPort{
				Protocol: new(corev1.ProtocolTCP), Port: new(intstr.FromInt32(n)),
			})
		}
		return ports
	}
	policy := networkingv1.NetworkPolicy{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "p"}, Spec: networkingv1.NetworkPolicySpec{
			PodSelector: *app("db"),
			Ingress: []networkingv1.NetworkPolicyIngressRule{
				{From: []networkingv1.NetworkPolicyPeer{{PodSelector: app("db")}}, Ports: tcp(1)},
				{Ports: tcp(3, 2)},
				{
					From:  []networkingv1.NetworkPolicyPeer{{NamespaceSelector: app("b"), PodSelector: app("web")}},
					Ports: tcp(4),
				},
				{From: []networkingv1.NetworkPolicyPeer{{NamespaceSelector: &metav1.LabelSelector{}}}, Ports: tcp(5)},
				{From: []networkingv1.NetworkPolicyPeer{{PodSelector: app("none")}}, Ports: tcp(6)},
			},
		},
	}
	namespaces := []corev1.Namespace{
		{ObjectMeta: metav1.ObjectMeta{Name: "a"}},
		{ObjectMeta: metav1.ObjectMeta{Name: "b", Labels: map[string]string{"app": "b"}}},
	}
	ended := pod("a", "db", "10.0.0.9")
	ended.Status.Phase = corev1.PodFailed
	pods := []corev1.Pod{
		pod("a", "db", "10.0.0.2"), pod("a", "db", "10.0.0.1"), pod("a", "web", "10.0.0.3"), ended,
		pod("b", "db", "10.0.1.1"), pod("b", "web", "10.0.1.2"),
	}
	rules, err := policyRules([]networkingv1.NetworkPolicy{policy}, namespaces, pods)
	require.NoError(t, err)
	assert.Equal(t, `table inet cell_network_policies
delete table inet cell_network_policies
table inet cell_network_policies {
	chain forward {
		type filter hook forward priority filter; policy accept;
		ct state established,related accept
		ip daddr { 10.0.0.1, 10.0.0.2 } ip saddr { 10.0.0.1, 10.0.0.2 } tcp dport { 1 } accept
		ip daddr { 10.0.0.1, 10.0.0.2 } tcp dport { 2, 3 } accept
		ip daddr { 10.0.0.1, 10.0.0.2 } ip saddr { 10.0.1.2 } tcp dport { 4 } accept
		ip daddr { 10.0.0.1, 10.0.0.2 } ip saddr { 10.0.0.1, 10.0.0.2, 10.0.0.3, 10.0.1.1, 10.0.1.2 } tcp dport { 5 } accept
		ip daddr { 10.0.0.1, 10.0.0.2 } drop
	}
}
`, rules)

	policy.Spec.Ingress[0].From[0].IPBlock = &networkingv1.IPBlock{CIDR: "10.0.0.0/8"}
	_, err = policyRules([]networkingv1.NetworkPolicy{policy}, namespaces, pods)
	require.ErrorContains(t, err, "ipBlock")
}
