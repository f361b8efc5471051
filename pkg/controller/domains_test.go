// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

func TestDomainCounts(t *testing.T) {
	s, err := newInformers(Options{ClusterResources: true}, nil)
	require.NoError(t, err)
	nodes := s.Shared.Core().V1().Nodes().Informer().GetStore()
	put := func(name, zone string) {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"host": name}}}
		if zone != "" {
			n.Labels["zone"] = zone
		}
		require.NoError(t, nodes.Add(n))
	}
	put("a", "z1")
	put("b", "z1")
	put("c", "")
	assert.Equal(t, 1, s.Domains("zone"))
	assert.Equal(t, 3, s.Domains("host"))
	assert.Zero(t, s.Domains("rack"))

	put("c", "z2")
	assert.Equal(t, 1, s.Domains("zone"), "domains are recounted only on request")
	assert.True(t, s.RecountDomains())
	assert.Equal(t, 2, s.Domains("zone"))
	assert.False(t, s.RecountDomains(), "nothing has changed since")

	for i := range 2 * observed.MaxDomains {
		put(fmt.Sprintf("n%d", i), "z1")
	}
	assert.True(t, s.RecountDomains())
	assert.Equal(t, observed.MaxDomains, s.Domains("host"))
	put("one-more", "z1")
	assert.False(t, s.RecountDomains(), "enough is enough, and no cluster is looked at again")

	s, err = newInformers(Options{ClusterResources: false}, nil)
	require.NoError(t, err)
	assert.Zero(t, s.Domains("zone"), "nodes may not be read")
}
