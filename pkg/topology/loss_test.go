// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWorstLosses(t *testing.T) {
	tests := map[string]struct {
		nodes, there string
		rule         Rule
		zone, host   Loss
	}{
		"PDs apart": {
			"z1:a z2:b z3:c", "a b c", PDRule(3),
			Loss{zone, "z1", 1, 1}, Loss{host, "a", 1, 1},
		},
		"two PDs in a zone": {
			"z1:a z2:b,c z3:d", "a b c", PDRule(3),
			Loss{zone, "z2", 2, 2}, Loss{host, "a", 1, 1},
		},
		"six stores in three zones hold each cell three times": {
			"z1:a,b z2:c,d z3:e,f", "a b c d e f", StoreRule(6, 3),
			Loss{zone, "z1", 2, 1}, Loss{host, "a", 1, 1},
		},
		"an uneven zone is harmless as long as there are three": {
			"z1:a,b z2:c z3:e", "a b a c e", StoreRule(5, 3),
			Loss{zone, "z1", 3, 1}, Loss{host, "a", 2, 1},
		},
		"two zones": {
			"z1:a,b z2:c,d", "a b c d", StoreRule(4, 3),
			Loss{zone, "z1", 2, 2}, Loss{host, "a", 1, 1},
		},
		"a zone with one store takes one replica, the other the rest": {
			"z1:a,b,c z2:d", "a b c d", StoreRule(4, 3),
			Loss{zone, "z1", 3, 2}, Loss{host, "a", 1, 1},
		},
		"a node with two stores of three": {
			"z1:a z1:b", "a b b", StoreRule(3, 3),
			Loss{zone, "z1", 3, 3}, Loss{host, "b", 2, 2},
		},
		"five replicas": {
			"z1:a,b z2:c,d z3:e", "a b c d e", StoreRule(5, 5),
			Loss{zone, "z1", 2, 2}, Loss{host, "a", 1, 1},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			top := parseTopology(test.nodes)
			assert.Equal(t, []Loss{test.zone, test.host}, top.WorstLosses(test.rule, findDomains(top, test.there)))
		})
	}
}

func TestRules(t *testing.T) {
	for n, want := range map[int]Rule{
		0: {Members: 1, Apart: 1}, 1: {Members: 1, Apart: 1}, 2: {Members: 2, Apart: 2},
		3: {Members: 3, Apart: 3, SafePerDomain: 1}, 4: {Members: 4, Apart: 4, SafePerDomain: 1},
		5: {Members: 5, Apart: 5, SafePerDomain: 2}, 7: {Members: 7, Apart: 7, SafePerDomain: 3},
	} {
		assert.Equal(t, want, PDRule(n), n)
	}
	assert.Equal(t, Rule{3, 3, 1}, StoreRule(3, 3))
	assert.Equal(t, Rule{6, 3, 1}, StoreRule(6, 3))
	assert.Equal(t, Rule{2, 2, 1}, StoreRule(2, 3))
	assert.Equal(t, 1, StoreRule(3, 3).TolerableLosses())
	assert.Equal(t, 2, PDRule(5).TolerableLosses())
	assert.Equal(t, 3, PDRule(5).DomainsNeeded())
	assert.Equal(t, 4, PDRule(4).DomainsNeeded())
	assert.Equal(t, 3, StoreRule(9, 3).DomainsNeeded())
}
