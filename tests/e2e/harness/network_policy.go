// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// policyTable is the nftables table with the rules, on each node.
const policyTable = "table inet cell_network_policies"

// EnforceNetworkPolicies enforces the NetworkPolicies of a namespace until the test ends, since the network of
// cell-cluster does not. It writes rules into the network namespaces of the nodes, and keeps up with new pods.
func (w *Environment) EnforceNetworkPolicies(t *testing.T, namespace string) {
	t.Helper()
	nodes, err := w.Kube.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	require.NoError(t, err)
	load := func(ctx context.Context, rules string) error {
		for i := range nodes.Items {
			nft := w.clusterCommand(ctx, "run", "--node="+nodes.Items[i].Name, "--", "nft", "-f", "-")
			nft.Stdin = strings.NewReader(rules)
			if out, err := nft.CombinedOutput(); err != nil {
				return fmt.Errorf("load rules on node %s: %w: %s", nodes.Items[i].Name, err, out)
			}
		}
		return nil
	}
	current := ""
	update := func(ctx context.Context) error {
		rules, err := w.readPolicyRules(ctx, namespace)
		if err != nil || rules == current {
			return err
		}
		if err := load(ctx, rules); err != nil {
			return err
		}
		current = rules
		return nil
	}

	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() {
		stop()
		running.Wait()
		assert.NoError(t, load(context.Background(), policyTable+"\ndelete "+policyTable+"\n"))
	})
	require.NoError(t, update(ctx))
	running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pollInterval):
			}
			if err := update(ctx); err != nil && ctx.Err() == nil {
				t.Logf("network policies: %v", err)
			}
		}
	})
}

func (w *Environment) readPolicyRules(ctx context.Context, namespace string) (string, error) {
	policies, err := w.Kube.NetworkingV1().NetworkPolicies(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return "", err
	}
	namespaces, err := w.Kube.CoreV1().Namespaces().List(ctx, metav1.ListOptions{})
	if err != nil {
		return "", err
	}
	pods, err := w.Kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return "", err
	}
	return policyRules(policies.Items, namespaces.Items, pods.Items)
}

// policyRules translates policies for ingress to a table of nftables that replaces the previous one. Nodes
// forward the traffic between pods, but not that of the kubelet to the pods of its node, which no policy may
// block.
func policyRules(
	policies []networkingv1.NetworkPolicy, namespaces []corev1.Namespace, pods []corev1.Pod,
) (string, error) {
	var allow, drop []string
	for _, policy := range policies {
		closed := networkingv1.NetworkPolicyPeer{PodSelector: &policy.Spec.PodSelector}
		to := selectAddresses(namespaces, pods, policy.Namespace, closed)
		if len(to) == 0 {
			continue
		}
		drop = append(drop, "ip daddr "+set(to)+" drop")
		for _, rule := range policy.Spec.Ingress {
			match := "ip daddr " + set(to)
			var from, ports []string
			for _, peer := range rule.From {
				if peer.IPBlock != nil {
					return "", fmt.Errorf("policy %s: these tests do not support ipBlock", policy.Name)
				}
				from = append(from, selectAddresses(namespaces, pods, policy.Namespace, peer)...)
			}
			for _, p := range rule.Ports {
				isTCP := p.Protocol == nil || *p.Protocol == corev1.ProtocolTCP
				if !isTCP || p.Port == nil || p.Port.Type != intstr.Int || p.EndPort != nil {
					return "", fmt.Errorf("policy %s: these tests only support TCP ports with a number", policy.Name)
				}
				ports = append(ports, p.Port.String())
			}
			if len(rule.From) > 0 {
				if len(from) == 0 {
					continue
				}
				match += " ip saddr " + set(from)
			}
			if len(ports) > 0 {
				match += " tcp dport " + set(ports)
			}
			allow = append(allow, match+" accept")
		}
	}
	begin := []string{"type filter hook forward priority filter; policy accept;", "ct state established,related accept"}
	lines := strings.Join(slices.Concat(begin, allow, drop), "\n\t\t")
	return fmt.Sprintf("%[1]s\ndelete %[1]s\n%[1]s {\n\tchain forward {\n\t\t%[2]s\n\t}\n}\n", policyTable, lines), nil
}

func set(elements []string) string {
	slices.Sort(elements)
	return "{ " + strings.Join(slices.Compact(elements), ", ") + " }"
}

// selectAddresses returns the addresses of the pods that a peer selects in a policy of the given namespace.
func selectAddresses(
	namespaces []corev1.Namespace, pods []corev1.Pod, namespace string, peer networkingv1.NetworkPolicyPeer,
) []string {
	matches := func(selector *metav1.LabelSelector, values map[string]string) bool {
		s, err := metav1.LabelSelectorAsSelector(selector)
		return err == nil && s.Matches(labels.Set(values))
	}
	selected := map[string]bool{namespace: true}
	if peer.NamespaceSelector != nil {
		for _, n := range namespaces {
			selected[n.Name] = matches(peer.NamespaceSelector, n.Labels)
		}
	}
	var addresses []string
	for _, p := range pods {
		ended := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
		if ended || p.Status.PodIP == "" || !selected[p.Namespace] {
			continue
		}
		if peer.PodSelector == nil || matches(peer.PodSelector, p.Labels) {
			addresses = append(addresses, p.Status.PodIP)
		}
	}
	return addresses
}
