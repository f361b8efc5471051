// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package network

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
)

func TestSync(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	f := Settled(c)
	sync := func() (writes, events []string) {
		f.Reset()
		r, err := NewManager(f.Controls).Sync(t.Context(), f.Observe(c, nil))
		require.NoError(t, err)
		assert.Empty(t, r)
		return f.Writes(), f.Events.All()
	}
	writes, _ := sync()
	assert.Empty(t, writes, "all is as it should be")

	c.Spec.NetworkPolicy.Enabled = new(false)
	writes, events := sync()
	assert.Equal(t, []string{"delete NetworkPolicy demo-pods"}, writes)
	assert.Equal(t,
		[]string{"Normal Applied: Deleted NetworkPolicy demo-pods, since spec.networkPolicy.enabled is false"}, events)
	writes, _ = sync()
	assert.Empty(t, writes)

	c.Spec.NetworkPolicy.Enabled = new(true)
	writes, events = sync()
	assert.Equal(t, []string{"apply NetworkPolicy demo-pods"}, writes)
	assert.Equal(t, []string{"Normal Applied: Updated NetworkPolicy demo-pods to match the spec"}, events)
}
