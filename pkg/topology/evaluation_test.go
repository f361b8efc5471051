// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	zone = "topology.kubernetes.io/zone"
	host = "kubernetes.io/hostname"
)

// parseTopology creates a topology from "zone:node,node zone:node", where "-" means no zone and "node!" a
// closed node.
func parseTopology(text string) *Topology {
	var nodes []Node
	for part := range strings.FieldsSeq(text) {
		z, list, _ := strings.Cut(part, ":")
		for name := range strings.SplitSeq(list, ",") {
			name, closed := strings.CutSuffix(name, "!")
			n := Node{Name: name, Labels: map[string]string{host: name}, Open: !closed}
			if z != "-" {
				n.Labels[zone] = z
			}
			nodes = append(nodes, n)
		}
	}
	return New([]string{zone, host}, slices.Values(nodes))
}

func findDomains(t *Topology, names string) []Domain {
	var out []Domain
	for name := range strings.FieldsSeq(names) {
		if z, pinned := strings.CutPrefix(name, "zone="); pinned {
			p, _ := t.WidestDomain(z)
			out = append(out, p)
			continue
		}
		p, _ := t.DomainOf(name)
		out = append(out, p)
	}
	return out
}

func allowedNodes(t *Topology, rule Rule, places []Domain, pinned int) string {
	j := t.Evaluate(rule, places)
	var out []string
	for name := range t.leaves {
		p, _ := t.DomainOf(name)
		if _, ok := j.Allows(p, pinned); ok {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func TestAllows(t *testing.T) {
	three := "z1:a,b z2:c,d z3:e,f"
	tests := map[string]struct {
		nodes string
		rule  Rule
		there string
		want  string
	}{
		"the first PD may stand anywhere":                  {three, PDRule(3), "", "a b c d e f"},
		"no second PD in a zone of three":                  {three, PDRule(3), "a", "c d e f"},
		"nor a third":                                      {three, PDRule(3), "a c", "e f"},
		"two of five PDs may share a zone":                 {three, PDRule(5), "a c", "a b c d e f"},
		"but not three":                                    {three, PDRule(5), "a b c", "c d e f"},
		"three zones are too few for four PDs, nodes not":  {three, PDRule(4), "a c e", "b d f"},
		"with four zones they stand apart":                 {three + " z4:g", PDRule(4), "a c e", "g"},
		"two zones: as even as it goes":                    {"z1:a,b z2:c,d", PDRule(3), "a b", "c d"},
		"two zones: but never two on a node where it goes": {"z1:a,b z2:c,d", PDRule(3), "a c", "b d"},
		"no zones: by node":                                {"-:a,b,c", PDRule(3), "a", "b c"},
		"nodes without a zone are a zone of their own":     {"z1:a z2:b -:c,d", PDRule(3), "c", "a b"},
		"one node":                        {"-:a", PDRule(3), "a a", "a"},
		"two nodes: two and one":          {"-:a,b", PDRule(3), "a a", "b"},
		"one zone is no reason to refuse": {"z1:a,b,c", PDRule(3), "a b", "c"},
		"a lopsided zone does not keep the last one waiting": {"z1:a z2:b,c,d,e,f", PDRule(4), "a b c", "d e f"},
		"one PD":                                          {three, PDRule(1), "", "a b c d e f"},
		"stores stand apart by zone":                      {three, StoreRule(3, 3), "a", "c d e f"},
		"one more than replicas may share":                {three, StoreRule(4, 3), "a", "a b c d e f"},
		"as long as enough are to come":                   {three, StoreRule(4, 3), "a b", "c d e f"},
		"and the last one may stand anywhere":             {three, StoreRule(4, 3), "a c e", "a b c d e f"},
		"two replicas need two zones":                     {three, StoreRule(3, 2), "a b", "c d e f"},
		"one replica needs none":                          {three, StoreRule(3, 1), "a a", "a b c d e f"},
		"five replicas in three zones: two and two":       {three, StoreRule(5, 5), "a b c", "d e f"},
		"on nodes of their own":                           {three, StoreRule(5, 5), "a b", "c d e f"},
		"fewer stores than replicas":                      {three, StoreRule(2, 3), "a", "c d e f"},
		"two nodes for three stores":                      {"-:a,b", StoreRule(3, 3), "a", "a b"},
		"never all three on one":                          {"-:a,b", StoreRule(3, 3), "a a", "b"},
		"what stands badly already does not block others": {three, StoreRule(3, 3), "a b", "c d e f"},
		"PDs that stand badly neither":                    {three, PDRule(3), "a a", "c d e f"},
		"a volume in a zone counts there":                 {three, PDRule(3), "zone=z1", "c d e f"},
		"a closed node is no way out":                     {"z1:a z2:b z3:c!", PDRule(3), "a b", "a b"},
		"unless one stands there":                         {"z1:a,d z2:b z3:c!", PDRule(3), "a c", "b"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			top := parseTopology(test.nodes)
			assert.Equal(t, test.want, strings.Join(slices.DeleteFunc(strings.Fields(allowedNodes(top, test.rule,
				findDomains(top, test.there), -1)), func(n string) bool {
				return strings.Contains(test.nodes, n+"!")
			}), " "))
		})
	}
}

// A volume may already be in a full zone. Only the choice of the node within the zone remains.
func TestAllowsPinned(t *testing.T) {
	top := parseTopology("z1:a,b z2:c,d z3:e,f")
	j := top.Evaluate(PDRule(3), findDomains(top, "a c"))
	inZone := findDomains(top, "zone=z1")[0].Level()
	for node, want := range map[string]bool{"a": false, "b": true} {
		p, _ := top.DomainOf(node)
		_, ok := j.Allows(p, inZone)
		assert.Equal(t, want, ok, node)
	}
}

func TestKeys(t *testing.T) {
	nodes := []Node{
		{Name: "a", Labels: map[string]string{host: "a"}, Open: true},
		{Name: "b", Labels: map[string]string{host: "b", zone: "z"}},
	}
	assert.Equal(t, []string{host}, New([]string{"rack", zone, host, host}, slices.Values(nodes)).Keys(),
		"a key that only closed nodes have is passed over, as one that none has")
	none := New([]string{"rack"}, slices.Values(nodes))
	assert.Empty(t, none.Keys())
	p, known := none.DomainOf("a")
	assert.True(t, known)
	_, ok := none.Evaluate(PDRule(3), []Domain{p, p}).Allows(p, -1)
	assert.True(t, ok, "without a key nothing is kept apart")
	_, known = none.DomainOf("c")
	assert.False(t, known)
}

func TestAllowsReturnsFullDomain(t *testing.T) {
	top := parseTopology("z1:a,b z2:c,d z3:e,f")
	full, ok := top.Evaluate(PDRule(3), findDomains(top, "a")).Allows(findDomains(top, "a")[0], -1)
	assert.False(t, ok)
	assert.Equal(t, "z1", top.Value(full), "the widest domain is the reason")
	assert.Equal(t, []string{"z2", "z3"}, top.Evaluate(PDRule(3), findDomains(top, "a")).DomainsWithRoom(0, 3))
}

// Whatever the order in which members take allowed nodes, there is one for the last member and no domain
// exceeds its limit. The limits are the smallest ones with that property.
func TestLastMemberFindsDomain(t *testing.T) {
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 1))
		var text []string
		for z := range 1 + r.IntN(4) {
			var names []string
			for n := range 1 + r.IntN(4) {
				names = append(names, fmt.Sprintf("n%d-%d", z, n))
			}
			text = append(text, fmt.Sprintf("z%d:%s", z, strings.Join(names, ",")))
		}
		members := 1 + r.IntN(7)
		rule := PDRule(members)
		if r.IntN(2) == 0 {
			rule = StoreRule(members, 1+r.IntN(5))
		}
		top := parseTopology(strings.Join(text, " "))
		var places []Domain
		for range members {
			choice := strings.Fields(allowedNodes(top, rule, places, -1))
			require.NotEmpty(t, choice, "seed %d: %v %+v after %d", seed, text, rule, len(places))
			places = append(places, findDomains(top, choice[r.IntN(len(choice))])[0])
		}
		j := top.Evaluate(rule, places)
		require.GreaterOrEqual(t, j.apart, rule.Apart, "seed %d: %v %+v", seed, text, rule)
		if limits := top.DomainLimits(rule); limits[0] == 1 {
			for _, loss := range top.WorstLosses(rule, places) {
				require.LessOrEqual(t, loss.Apart, 1, "seed %d: %v %+v", seed, text, rule)
			}
		}
		for level, limit := range top.DomainLimits(rule) {
			if level == len(top.keys)-1 && limit > max(rule.SafePerDomain, 1) {
				require.Less(t, (limit-1)*top.DomainCount(level), rule.Apart,
					"seed %d: one less would do as well", seed)
			}
			for i := range top.DomainCount(level) {
				if members := j.members[level][int32(i)]; rule.Apart == rule.Members {
					require.LessOrEqual(t, members, limit, "seed %d: %v %+v", seed, text, rule)
				}
			}
		}
	}
}
