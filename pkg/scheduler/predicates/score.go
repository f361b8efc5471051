// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package predicates

import (
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// MaxScore is the score of the best nodes. The worst nodes get 0.
const MaxScore = 10

// Score rates each node by how few members run near it: first in its domain of the first topology key, then
// in those below. Equally good nodes get the same score. If no node is better than the others, all get 0.
func Score(t *topology.Topology, members []topology.Domain, nodes []string) []int64 {
	evaluation := t.Evaluate(topology.Rule{
		Members: len(members) + 1, Apart: len(members) + 1, SafePerDomain: len(members) + 1,
	}, members)
	places := make([]topology.Domain, len(nodes))
	var kinds []topology.Domain // one for each distinct rating
	for i, node := range nodes {
		places[i], _ = t.DomainOf(node)
		if !places[i].IsValid() {
			continue // it gets 0
		}
		if at, there := slices.BinarySearchFunc(kinds, places[i], evaluation.Compare); !there {
			kinds = slices.Insert(kinds, at, places[i])
		}
	}
	out := make([]int64, len(nodes))
	if len(kinds) < 2 {
		return out
	}
	for i, p := range places {
		if !p.IsValid() {
			continue
		}
		rank, _ := slices.BinarySearchFunc(kinds, p, evaluation.Compare)
		out[i] = int64(MaxScore * (len(kinds) - 1 - rank) / (len(kinds) - 1))
	}
	return out
}

// Preempt returns the nodes that the pod could run on once victims have been evicted there. It leaves out
// nodes on which another member of the same cluster would be evicted. retry reports that there is no such
// node now, but may be one in a moment.
func Preempt(q *Request, siblings func(node string) bool) (out []string, retry bool) {
	f, allowed, undecided := classifyNodes(q)
	for _, s := range allowed {
		if node := q.Nodes[s.node]; !siblings(node) {
			out = append(out, node)
		}
	}
	return out, len(out) == 0 && (f.unknown || len(undecided) > 0)
}
