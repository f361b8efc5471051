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
	c := Cluster("demo")
	of := func(controller string) PodModifier {
		return func(p *corev1.Pod) {
			p.OwnerReferences = []metav1.OwnerReference{{Kind: "StatefulSet", Name: controller, UID: "x", Controller: new(true)}}
		}
	}
	v := NewFakeDependencies(
		Pod(c, naming.PD, 0, Ready), Pod(c, naming.Store, 0, Ready, of("demo-store")), Pod(c, naming.Proxy, 0, Ready),
		Pod(c, naming.PD, 1, Ready, Named("x-1")),
		Pod(c, naming.Store, 1, Ready, of("other")),
		Pod(c, naming.Proxy, 1, Ready, func(p *corev1.Pod) { p.OwnerReferences = nil }),
		Pod(c, naming.PD, 2, Ready, Named("y-2"), Failed("Evicted", "")),
		Claim(c, naming.Store, 0), Claim(c, naming.Store, 2_000_000_000),
	).Observe(c, nil)
	require.Len(t, v.PD.Pods(), 1)
	require.Len(t, v.Store.Pods(), 1)
	require.Len(t, v.Proxy.Pods, 1)
	assert.Equal(t, int32(1), v.Store.KnownReplicas())
	var names []string
	for _, p := range v.NonMemberPods {
		names = append(names, p.Name)
	}
	assert.Equal(t, []string{"demo-proxy-1", "demo-store-1", "x-1"}, names)
}
