// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/e2e/harness"
)

// TestOpenPortsHaveRules compares the ports on which the programs really listen with the NetworkPolicy.
func TestOpenPortsHaveRules(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	policy, err := w.Kube.NetworkingV1().NetworkPolicies(demo.Namespace).Get(t.Context(),
		naming.NetworkPolicy(demo.Name), metav1.GetOptions{})
	require.NoError(t, err)
	var allowed []int
	for _, rule := range policy.Spec.Ingress {
		for _, p := range rule.Ports {
			allowed = append(allowed, p.Port.IntValue())
		}
	}
	for _, component := range naming.Components() {
		for _, p := range demo.Pods(t, component) {
			open := harness.OpenPorts(t, &p)
			assert.Contains(t, open, naming.LinkPort, p.Name)
			if component == naming.Proxy { // open on all addresses, but serves only the pod itself
				open = slices.DeleteFunc(open, func(port int) bool { return port == naming.StoreClientPort })
			}
			assert.Subset(t, allowed, open, "ports of pod %s", p.Name)
		}
	}
}

// TestNetworkPolicyIsEnforced connects to every open port of a cluster from a pod that has no business there,
// first without and then with an enforced NetworkPolicy. Behind the policy, the cluster works as before: deleted
// pods return as the same members.
func TestNetworkPolicyIsEnforced(t *testing.T) {
	w, demo := ensureDemoCluster(t)
	foreign := runForeignPod(t, w, demo.Namespace)
	reachedPorts := func() []int {
		var addresses []string
		for _, component := range naming.Components() {
			for _, p := range demo.Pods(t, component) {
				for _, port := range harness.OpenPorts(t, &p) {
					addresses = append(addresses, net.JoinHostPort(p.Status.PodIP, strconv.Itoa(port)))
				}
			}
		}
		var ports []int
		for _, address := range harness.ReachableFrom(t, foreign, addresses) {
			_, text, err := net.SplitHostPort(address)
			require.NoError(t, err)
			port, err := strconv.Atoi(text)
			require.NoError(t, err)
			ports = append(ports, port)
		}
		slices.Sort(ports)
		return slices.Compact(ports)
	}
	all := []int{
		naming.PDClientPort, naming.GatewayProbePort, naming.ProxyRedisPort, naming.MetricsPort, naming.LinkPort,
		naming.StoreClientPort,
	}
	assert.Equal(t, all, reachedPorts(), "nothing enforces the policy yet")

	w.EnforceNetworkPolicies(t, demo.Namespace)
	public := []int{naming.ProxyRedisPort, naming.MetricsPort}
	assert.Equal(t, public, reachedPorts())
	before := demo.AwaitReady(t).Status
	for _, pod := range []string{"demo-store-1", before.PD.Leader} {
		demo.DeletePodAndWait(t, pod)
		demo.RequireKeys(t, "demo")
	}
	after := demo.AwaitReady(t).Status
	assert.ElementsMatch(t, slices.Collect(maps.Keys(before.Store.Stores)),
		slices.Collect(maps.Keys(after.Store.Stores)), "the stores are the same")
	demo.WriteKeys(t, "behind-the-policy")
	demo.RequireKeys(t, "behind-the-policy")
	assert.Equal(t, public, reachedPorts(), "new pods are closed, too")
}

// runForeignPod runs a pod that belongs to no cluster, until the test ends.
func runForeignPod(t *testing.T, w *harness.Environment, namespace string) *corev1.Pod {
	t.Helper()
	pods := w.Kube.CoreV1().Pods(namespace)
	p, err := pods.Create(t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "foreign"},
		Spec: corev1.PodSpec{
			Containers: []corev1.Container{{
				// Any program that keeps running will do.
				Name: "gateway", Image: w.OperatorPods(t)[0].Spec.Containers[0].Image,
				Command: []string{naming.GatewayPath},
			}},
			TerminationGracePeriodSeconds: new(int64(0)),
		},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
	t.Cleanup(func() {
		w.Kubectl(t, "--namespace="+namespace, "delete", "pod", p.Name)
	})
	harness.Eventually(t, "pod "+p.Name+" runs", func() error {
		if p, err = pods.Get(t.Context(), p.Name, metav1.GetOptions{}); err == nil && !harness.IsPodReady(p) {
			err = errors.New("the pod is not ready")
		}
		return err
	})
	return p
}
