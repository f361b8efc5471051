// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// NetworkPolicy returns the policy that closes the pods of a cluster to everyone who has no business there, or
// nil if the spec asks for none. operatorNamespace is "" if the operator runs outside of Kubernetes.
func NetworkPolicy(c *v1alpha1.CellCluster, operatorNamespace string) *networkingv1.NetworkPolicy {
	spec := c.Spec.NetworkPolicy
	if !*spec.Enabled {
		return nil
	}
	pods := metav1.LabelSelector{MatchLabels: naming.Labels(c.Name, "")}
	rules := []networkingv1.NetworkPolicyIngressRule{
		ingressRule([]networkingv1.NetworkPolicyPeer{{PodSelector: &pods}}, naming.LinkPort),
		ingressRule(spec.Clients, naming.ProxyRedisPort),
		// Without a gateway, the operator asks the proxies at the clients' port.
		ingressRule(operatorPeers(operatorNamespace), naming.PDClientPort, naming.GatewayProbePort,
			naming.ProxyRedisPort),
		ingressRule([]networkingv1.NetworkPolicyPeer{{NamespaceSelector: &metav1.LabelSelector{}}}, naming.MetricsPort),
	}
	service := clientService(c, naming.PD, c.Spec.PD.Service, servicePort(naming.PortClient, naming.PDClientPort))
	if service.Spec.Type != corev1.ServiceTypeClusterIP {
		rules = append(rules, ingressRule(nil, naming.PDClientPort)) // the spec publishes PD
	}
	return &networkingv1.NetworkPolicy{
		ObjectMeta: objectMeta(c, naming.NetworkPolicy(c.Name), ""),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: pods,
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
			Ingress:     append(rules, spec.Ingress...),
		},
	}
}

// operatorPeers selects the operator's pods. No rule can name an operator outside of Kubernetes, so everyone is
// let in for its sake.
func operatorPeers(namespace string) []networkingv1.NetworkPolicyPeer {
	if namespace == "" {
		return nil
	}
	return []networkingv1.NetworkPolicyPeer{{
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
		PodSelector:       &metav1.LabelSelector{MatchLabels: map[string]string{naming.LabelName: naming.OperatorName}},
	}}
}

// ingressRule lets peers connect to ports. No peers means everyone.
func ingressRule(from []networkingv1.NetworkPolicyPeer, ports ...int32) networkingv1.NetworkPolicyIngressRule {
	rule := networkingv1.NetworkPolicyIngressRule{From: from}
	for _, port := range ports {
		protocol, number := corev1.ProtocolTCP, intstr.FromInt32(port)
		rule.Ports = append(rule.Ports, networkingv1.NetworkPolicyPort{Protocol: &protocol, Port: &number})
	}
	return rule
}
