// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"cmp"
	"slices"
)

// Loss describes what the loss of a domain would cost.
type Loss struct {
	// Key is the domain's topology key, and Value the value of that key.
	Key, Value string
	// Members is how many members the domain holds. Apart is how many of them must stand apart. For stores,
	// that is how many replicas of one cell the domain may hold.
	Members, Apart int
}

// WorstLosses returns the worst loss for each topology key. Elasticell's PD spreads the replicas of a cell
// evenly over zones and, within a zone, evenly over racks, as far as the stores allow. All domains must be of
// the last level.
func (t *Topology) WorstLosses(rule Rule, domains []Domain) []Loss {
	j := t.Evaluate(Rule{Members: rule.Members, Apart: rule.Apart, SafePerDomain: rule.Apart}, domains)
	out := make([]Loss, 0, len(t.keys))
	shares := map[Domain]int{{}: rule.Apart}
	for level, key := range t.keys {
		next, worst := map[Domain]int{}, Loss{Key: key}
		for outer, share := range shares {
			inner := t.occupiedDomains(j, level, outer)
			limit := evenShare(share, inner, j)
			for _, p := range inner {
				next[p] = min(limit, j.MemberCount(p))
				l := Loss{Key: key, Value: t.Value(p), Members: j.MemberCount(p), Apart: next[p]}
				d := cmp.Or(cmp.Compare(l.Apart, worst.Apart), cmp.Compare(l.Members, worst.Members),
					cmp.Compare(worst.Value, l.Value))
				if d > 0 {
					worst = l
				}
			}
		}
		shares = next
		out = append(out, worst)
	}
	return out
}

// occupiedDomains returns the domains of a level within an outer domain that hold members.
func (t *Topology) occupiedDomains(j *Evaluation, level int, outer Domain) []Domain {
	var out []Domain
	for index := range j.members[level] {
		if p := (Domain{depth: int32(level) + 1, index: index}); t.Contains(outer, p) {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, func(a, b Domain) int { return cmp.Compare(a.index, b.index) })
	return out
}

// evenShare returns the largest part that one domain gets if a share is spread evenly and no domain gets more
// than it has members.
func evenShare(share int, domains []Domain, j *Evaluation) int {
	for limit := 1; limit < share; limit++ {
		sum := 0
		for _, p := range domains {
			sum += min(limit, j.MemberCount(p))
		}
		if sum >= share {
			return limit
		}
	}
	return share
}
