// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package naming_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/util/validation"

	. "github.com/deepfabric/elasticell-operator/pkg/naming"
)

func TestNames(t *testing.T) {
	assert.Equal(t, "demo-pd", Workload("demo", PD))
	assert.Equal(t, "demo-store-peer", PeerService("demo", Store))
	assert.Equal(t, "demo-proxy", Service("demo", Proxy))
	assert.Equal(t, "demo-start", StartConfigMap("demo"))
	assert.Equal(t, "demo-store-12", Pod("demo", Store, 12))
	assert.Equal(t, "data-demo-store-12", Claim("demo", Store, 12))
	assert.Equal(t, "demo-pd-peer.ns.svc", PeerHost("ns", "demo", PD))
	assert.Equal(t, "demo-pd.ns.svc", ServiceHost("ns", "demo", PD))
	assert.Equal(t, []Component{PD, Store, Proxy}, Components())
}

// Clusters with different names never share the name of an object, even if one name is a prefix of the other.
func TestNamesDoNotCollide(t *testing.T) {
	owner := map[string]string{}
	for _, cluster := range []string{"a", "a-pd", "a-pd-peer", "a-start", "a-store", "a-store-0", "a-proxy"} {
		names := map[string]string{}
		for _, c := range Components() {
			names["StatefulSet "+Workload(cluster, c)] = cluster
			names["Service "+PeerService(cluster, c)] = cluster
			names["Service "+Service(cluster, c)] = cluster
			names["Pod "+Pod(cluster, c, 0)] = cluster
			names["Claim "+Claim(cluster, c, 0)] = cluster
		}
		names["ConfigMap "+StartConfigMap(cluster)] = cluster
		for name := range names {
			assert.Empty(t, owner[name], "%s is of %s and of %s", name, owner[name], cluster)
			owner[name] = cluster
		}
	}
}

// The longest name that the schema accepts leaves room for all suffixes.
func TestLongestNames(t *testing.T) {
	const longest, greatest = 40, 1000
	cluster := strings.Repeat("c", longest)
	for _, c := range Components() {
		for _, name := range []string{PeerService(cluster, c), Service(cluster, c)} {
			assert.Empty(t, validation.IsDNS1035Label(name), name)
		}
		// A StatefulSet's pods have two labels made from names: the pod's name, and the StatefulSet's name
		// with a hash of the template.
		assert.Empty(t, validation.IsValidLabelValue(Pod(cluster, c, greatest)))
		assert.Empty(t, validation.IsValidLabelValue(Workload(cluster, c)+"-1234567890"))
		assert.Empty(t, validation.IsDNS1123Subdomain(Claim(cluster, c, greatest)))
	}
	for key := range Labels(cluster, PD) {
		assert.Empty(t, validation.IsQualifiedName(key))
	}
	for _, key := range []string{
		AnnotationAppliedHash, AnnotationRestartHash, AnnotationHeartbeat, AnnotationZone, AnnotationRack,
		LabelMemberID, LabelStoreID, LabelClusterID,
	} {
		assert.Empty(t, validation.IsQualifiedName(key))
	}
}

func TestOrdinal(t *testing.T) {
	tests := map[string]struct {
		ordinal int32
		ok      bool
	}{
		"demo-pd-0":                {0, true},
		"demo-store-117":           {117, true},
		"data-demo-store-2":        {2, true},
		"demo-pd-2047":             {2047, true},
		"demo-pd-2048":             {0, false},
		"demo-pd-2147483647":       {0, false},
		"demo-pd-00":               {0, false},
		"demo-pd-07":               {0, false},
		"demo-pd-+1":               {0, false},
		"demo-pd-":                 {0, false},
		"demo-pd":                  {0, false},
		"demo":                     {0, false},
		"":                         {0, false},
		"demo-proxy-7c9d8f6b5-x2x": {0, false},
	}
	for name, want := range tests {
		ordinal, ok := Ordinal(name)
		assert.Equal(t, want.ok, ok, name)
		assert.Equal(t, want.ordinal, ordinal, name)
	}
}

func TestIsMember(t *testing.T) {
	tests := []struct {
		component       Component
		pod, controller string
		want            bool
	}{
		{PD, "demo-pd-1", "demo-pd", true},
		{PD, "demo-pd-1", "", true},
		{PD, "demo-pd-1", "other", false},
		{PD, "x-1", "", false},
		{PD, "x-1", "demo-pd", false},
		{PD, "demo-store-1", "demo-store", false},
		{Store, "demo-store-1", "demo-store", true},
		{Store, "demo-store-1-1", "", false},
		{Proxy, "demo-proxy-7d9f-x2x", "demo-proxy-7d9f", true},
		{Proxy, "demo-proxy-7d9f-x2x", "", false},
		{Proxy, "demo-proxy-2-7d9f-x2x", "demo-proxy-2-7d9f", false},
		{"", "demo--1", "", false},
	}
	for _, test := range tests {
		assert.Equal(t, test.want, IsMember("demo", test.component, test.pod, test.controller), "%+v", test)
	}
}

func TestLabels(t *testing.T) {
	for _, c := range Components() {
		all, selector := Labels("demo", c), SelectorLabels("demo", c)
		for key, value := range selector {
			assert.Equal(t, value, all[key], "the selector of %s must select what is labelled", c)
		}
		assert.NotEqual(t, SelectorLabels("other", c), selector, "clusters do not select each other's pods")
		assert.Equal(t, ManagedBy, all[LabelManagedBy])
	}
	assert.NotContains(t, Labels("demo", ""), LabelComponent)
	assert.Equal(t, "demo", Labels("demo", "")[LabelInstance])
}

func TestPaths(t *testing.T) {
	assert.True(t, strings.HasPrefix(LauncherPath, LauncherDir+"/"))
	assert.True(t, strings.HasPrefix(DataDir, StateDir+"/"),
		"a store's data directory must be empty at its first start, so what is remembered stands beside it")
}
