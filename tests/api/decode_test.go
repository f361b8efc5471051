// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The operator must be able to decode every object that the API server accepts. A single
// undecodable object would hide all others.
func TestWhatIsStoredDecodes(t *testing.T) {
	ns := newNamespace(t)
	tests := []struct{ name, path, value string }{
		{name: "duration that is none", path: "spec.store.config", value: "{peerDownTime: soon}"},
		{name: "duration without a unit", path: "spec.store.config", value: `{peerDownTime: "30"}`},
		{name: "duration in days", path: "spec.pd.failover", value: "{period: 1d}"},
		{name: "duration out of range", path: "spec.pd.config", value: "{maxStoreDownTime: 9999999999h}"},
		{name: "odd exponent", path: "spec.pd.requests", value: `{cpu: "1e1.5"}`},
		{name: "huge exponent", path: "spec.pd.requests", value: `{memory: "1e9999999999999"}`},
		{
			name: "odd exponent of a metric", path: "spec.proxy.autoscaling",
			value: `{maxReplicas: 2, metrics: [{type: Resource, resource: {name: cpu, target: {type: Value, value: ` +
				`"1e1.5"}}}]}`,
		},
		{
			name: "odd exponent of a divisor", path: "spec.pd.env",
			value: `[{name: a, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: "1e1.5"}}}]`,
		},
		{name: "integer beyond 64 bits", path: "spec.store.config", value: "{cellCapacity: 1e30}"},
		{name: "integer beyond 32 bits", path: "spec.pd.config", value: "{limits: {leader: 99999999999}}"},
		{
			name: "seconds beyond 64 bits", path: "spec.pd.tolerations",
			value: "[{operator: Exists, tolerationSeconds: 1e30}]",
		},
		{
			name: "skew beyond 32 bits", path: "spec.pd.topologySpreadConstraints",
			value: "[{maxSkew: 99999999999, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]",
		},
		{name: "user beyond 64 bits", path: "spec.pd.podSecurityContext", value: "{runAsUser: 1e30}"},
		{
			name: "fraction as an integer", path: "spec.pd.tolerations",
			value: "[{operator: Exists, tolerationSeconds: 1.5}]",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			o := parseManifest(t, minimalManifest)
			set(test.path, test.value)(t, o)
			_, err := cellClusters(ns).Create(t.Context(), o, metav1.CreateOptions{})
			if err != nil {
				assert.True(t, apierrors.IsInvalid(err), "%v", err)
				return
			}
			_, err = env.cells.DeepfabricV1alpha1().CellClusters(ns).List(t.Context(), metav1.ListOptions{})
			assert.NoError(t, err)
			require.NoError(t, cellClusters(ns).Delete(t.Context(), "demo", metav1.DeleteOptions{}))
		})
	}
}
