// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// The operator waits for the deletion of an earlier cluster's objects, and takes over those that were kept.
func TestObjectWithStaleOwner(t *testing.T) {
	earlier, c, old := Cluster("demo"), Cluster("demo"), Cluster("demo", Bootstrapped)
	earlier.UID = "the-first"
	owned := func(by types.UID) func(*corev1.PersistentVolumeClaim) {
		return func(p *corev1.PersistentVolumeClaim) {
			p.OwnerReferences = []metav1.OwnerReference{{Kind: v1alpha1.Kind, Name: "demo", UID: by}}
		}
	}
	orphan := func(p *corev1.Pod) {
		p.OwnerReferences = []metav1.OwnerReference{{
			Kind: "StatefulSet", Name: "demo-pd", UID: "gone", Controller: new(true),
		}}
	}
	assert.Equal(t, "StatefulSet demo-pd", Settled(earlier).Observe(c, nil).ObjectWithStaleOwner())
	assert.Empty(t, Settled(c).Observe(c, nil).ObjectWithStaleOwner())
	assert.Empty(t, NewFakeDependencies().Observe(c, nil).ObjectWithStaleOwner())
	assert.Equal(t, "volume claim data-demo-store-1",
		NewFakeDependencies(Claim(c, naming.Store, 1, owned("the-first"))).Observe(c, nil).ObjectWithStaleOwner())
	assert.Empty(t, NewFakeDependencies(Claim(c, naming.Store, 1, owned(c.UID))).Observe(c, nil).ObjectWithStaleOwner())
	assert.Empty(t, NewFakeDependencies(Claim(c, naming.Store, 1)).Observe(c, nil).ObjectWithStaleOwner(),
		"kept claims")
	assert.Equal(t, "pod demo-pd-1",
		NewFakeDependencies(Pod(c, naming.PD, 1, orphan)).Observe(c, nil).ObjectWithStaleOwner())
	assert.Empty(t, NewFakeDependencies(Pod(c, naming.PD, 1)).Observe(c, nil).ObjectWithStaleOwner(), "kept pods")
	assert.Empty(t, NewFakeDependencies(Pod(old, naming.PD, 1, orphan)).Observe(old, nil).ObjectWithStaleOwner(),
		"a StatefulSet that was deleted by hand")
}
