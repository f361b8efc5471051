// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Labels alone do not make a pod a member: its name and its owner must match too.
func TestNonMemberPods(t *testing.T) {
	cc := Cluster("demo")
	of := func(controller string) PodModifier {
		return func(p *corev1.Pod) {
			p.OwnerReferences = []metav1.OwnerReference{{
				Kind: "StatefulSet", Name: controller, UID: "x", Controller: new(true),
			}}
		}
	}
	c := NewFakeDependencies(
		Pod(cc, naming.PD, 0, Ready), Pod(cc, naming.Store, 0, Ready, of("demo-store")),
		Pod(cc, naming.Proxy, 0, Ready),
		Pod(cc, naming.PD, 1, Ready, Named("x-1")),
		Pod(cc, naming.Store, 1, Ready, of("other")),
		Pod(cc, naming.Proxy, 1, Ready, func(p *corev1.Pod) { p.OwnerReferences = nil }),
		Pod(cc, naming.PD, 2, Ready, Named("y-2"), Failed("Evicted", "")),
		Claim(cc, naming.Store, 0), Claim(cc, naming.Store, 2_000_000_000),
	).Observe(cc, nil)
	require.Len(t, c.PD.Pods(), 1)
	require.Len(t, c.Store.Pods(), 1)
	require.Len(t, c.Proxy.Pods, 1)
	assert.Equal(t, int32(1), c.Store.KnownReplicas())
	var names []string
	for _, p := range c.NonMemberPods {
		names = append(names, p.Name)
	}
	assert.Equal(t, []string{"demo-proxy-1", "demo-store-1", "x-1"}, names)
}
