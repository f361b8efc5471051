// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package predicates

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// Request asks which of kube-scheduler's candidate nodes the pod of a PD or store may run on.
type Request struct {
	// Cluster is namespace/name.
	Cluster   string
	Component naming.Component
	Ordinal   int32

	// Topology is the tree of all nodes that may ever accept the pod, including those that are full or down now.
	Topology *topology.Topology
	Rule     topology.Rule
	// Members are the domains where the other members run, or where their volumes will make them run.
	Members []topology.Domain
	// Reserved are the domains within which kube-scheduler is choosing nodes for other pods at this moment.
	// The zero Domain stands for any node.
	Reserved []topology.Domain
	// Pinned is the domain that the pod's own volume binds it to, if there is one.
	Pinned topology.Domain

	// Nodes are the candidates.
	Nodes []string
}

// Result answers a Request.
type Result struct {
	// Nodes are the candidates that the pod may run on.
	Nodes []string
	// Domain is the domain of the first topology key that holds all of Nodes, if the filter has chosen one.
	Domain topology.Domain
	// Refused lists all candidates, each with the index of its reason. It is empty if any node is allowed,
	// since nobody reads it then.
	Refused []Refusal
	Reasons []string
	// Undecided reports that the answer may be better in a moment: it depends on a node that is being chosen
	// for another pod, or the only possible nodes are not cached yet.
	Undecided bool
}

// Refusal is a candidate that is not allowed.
type Refusal struct {
	Node   string
	Reason int
}

type filter struct {
	*Request
	evaluation *topology.Evaluation
	result     Result
	reasons    map[topology.Domain]int
	special    [2]int // index plus one of each reason that is not about a domain
	unknown    bool   // kube-scheduler knows a node that is not cached yet
}

// candidate is a node of the request, by its index.
type candidate struct {
	node   int32
	domain topology.Domain
}

const (
	unknownNode = iota
	contestedNode
)

// Filter answers a request. If several zones are allowed it chooses the emptiest one, so that the next
// decision need not wait to see in which zone the pod ends up.
func Filter(q *Request) Result {
	f, allowed, undecided := classifyNodes(q)
	if len(allowed) > 0 {
		f.keepEmptiestDomain(allowed)
	}
	f.result.Undecided = f.canImproveLater(undecided)
	return f.result
}

// classifyNodes finds the nodes that the rule allows, and those for which that is not certain yet.
func classifyNodes(q *Request) (f *filter, allowed, undecided []candidate) {
	f = &filter{
		Request: q, evaluation: q.Topology.Evaluate(q.Rule, slices.Concat(q.Members, q.Reserved)),
		reasons: map[topology.Domain]int{},
	}
	allowed = make([]candidate, 0, len(q.Nodes))
	// A pod may always return to its data, whatever the rule says.
	returns := q.Pinned.IsValid() && q.Topology.IsNarrowest(q.Pinned)
	for i, node := range q.Nodes {
		s := candidate{node: int32(i)}
		at, known := q.Topology.DomainOf(node)
		if !known {
			f.unknown = true
			f.refuse(node, unknownNode, "the extender does not know the node yet; this takes a moment")
			continue
		}
		s.domain = at
		full, ok := f.evaluation.Allows(at, q.Pinned.Level())
		switch {
		case returns:
			allowed = append(allowed, s)
		case !ok:
			f.refuseFullDomain(node, full)
		case f.isContested(at):
			undecided = append(undecided, s)
			f.refuse(node, contestedNode,
				"another of the "+f.membersText()+" is being scheduled right now, and may use this node")
		default:
			allowed = append(allowed, s)
		}
	}
	return f, allowed, undecided
}

// canImproveLater reports whether a later answer may be better. That is so if no node is allowed and some are
// undecided or unknown, or if an undecided node is in an emptier domain of the first key than the chosen one.
func (f *filter) canImproveLater(undecided []candidate) bool {
	if f.unknown && len(f.result.Nodes) == 0 {
		return true
	}
	for _, s := range undecided {
		if len(f.result.Nodes) == 0 ||
			f.result.Domain.IsValid() && f.evaluation.Compare(f.Topology.AncestorAt(s.domain, 0), f.result.Domain) < 0 {
			return true
		}
	}
	return false
}

// isContested reports whether a node may go to another pod that is being scheduled. Once the node of that pod
// is known, there is nothing to wait for.
func (f *filter) isContested(at topology.Domain) bool {
	return slices.ContainsFunc(f.Reserved, func(c topology.Domain) bool {
		return !f.Topology.IsNarrowest(c) && f.Topology.Contains(c, at)
	})
}

func (f *filter) refuse(node string, which int, text string) {
	if f.special[which] == 0 {
		f.result.Reasons = append(f.result.Reasons, text)
		f.special[which] = len(f.result.Reasons)
	}
	f.addRefusal(node, f.special[which]-1)
}

func (f *filter) addRefusal(node string, reason int) {
	if f.result.Refused == nil {
		f.result.Refused = make([]Refusal, 0, len(f.Nodes))
	}
	f.result.Refused = append(f.result.Refused, Refusal{node, reason})
}

// refuseFullDomain refuses a node because a domain around it holds enough members. All single nodes share a
// reason, or kube-scheduler's event would list each of them.
func (f *filter) refuseFullDomain(node string, full topology.Domain) {
	group := full
	if f.isSingleNodeLevel(full.Level()) {
		group = f.Topology.AncestorAt(full, full.Level()-1)
		if full.Level() == 0 {
			group = topology.Domain{}
		}
	}
	reason, there := f.reasons[group]
	if !there {
		reason = len(f.result.Reasons)
		f.reasons[group] = reason
		f.result.Reasons = append(f.result.Reasons, f.explainFullDomain(full))
	}
	f.addRefusal(node, reason)
}

// isSingleNodeLevel reports whether each domain of a level is a single node.
func (f *filter) isSingleNodeLevel(level int) bool {
	return f.Topology.DomainCount(level) == f.Topology.NodeCount()
}

// keepEmptiestDomain keeps only the allowed nodes in the emptiest domain of the first key. Among equally
// empty domains it chooses the one with the most nodes, and then by a hash, so that clusters differ.
func (f *filter) keepEmptiestDomain(allowed []candidate) {
	f.result = Result{Nodes: make([]string, 0, len(allowed))}
	if f.Topology.HasMultiNodeDomains() {
		f.result.Domain = f.emptiestDomain(allowed)
	}
	for _, s := range allowed {
		if f.Topology.Contains(f.result.Domain, s.domain) {
			f.result.Nodes = append(f.result.Nodes, f.Nodes[s.node])
		}
	}
}

// emptiestDomain returns the domain of the first key that the pod goes to.
func (f *filter) emptiestDomain(allowed []candidate) topology.Domain {
	sizes := map[topology.Domain]int{}
	for _, s := range allowed {
		sizes[f.Topology.AncestorAt(s.domain, 0)]++
	}
	var best topology.Domain
	for p := range sizes {
		if !best.IsValid() || f.isBetterDomain(p, best, sizes) {
			best = p
		}
	}
	return best
}

func (f *filter) isBetterDomain(a, b topology.Domain, sizes map[topology.Domain]int) bool {
	if d := f.evaluation.Compare(a, b); d != 0 {
		return d < 0
	}
	if d := sizes[a] - sizes[b]; d != 0 {
		return d > 0
	}
	return cmp.Or(cmp.Compare(f.tieBreaker(a), f.tieBreaker(b)),
		strings.Compare(f.Topology.Value(a), f.Topology.Value(b))) < 0
}

func (f *filter) tieBreaker(p topology.Domain) uint32 {
	h := fnv.New32a()
	fmt.Fprintf(h, "%s/%s/%d/%s", f.Cluster, f.Component, f.Ordinal, f.Topology.Value(p))
	return h.Sum32()
}

// explainFullDomain says which rule one more member in a domain would break, and what would help.
func (f *filter) explainFullDomain(full topology.Domain) string {
	level := full.Level()
	where := f.domainName(full)
	if f.isSingleNodeLevel(level) {
		where = "the node"
	}
	help := "add a node that the pod may run on"
	if names := f.evaluation.DomainsWithRoom(level, 3); len(names) > 0 {
		help = fmt.Sprintf("make room on a node with %s=%s, or add one", f.Topology.Keys()[level],
			strings.Join(names, " or "))
		if f.isSingleNodeLevel(level) && f.Topology.DomainCount(level) > 3 {
			help = "make room on another node, or add one"
		}
	}
	return fmt.Sprintf("%s already holds %d of the %d %s, and with one more %s: %s",
		where, f.evaluation.MemberCount(full), f.Rule.Members, f.membersText(), f.lossRisk(full), help)
}

// lossRisk says what the loss of a domain would cost if it held one member too many.
func (f *filter) lossRisk(full topology.Domain) string {
	if f.Component == naming.PD {
		return fmt.Sprintf("its loss would take %d PDs, and the quorum is %d",
			f.evaluation.MemberCount(full)+1, f.Rule.Members/2+1)
	}
	return fmt.Sprintf("its loss could take %d replicas of a cell", f.Topology.DomainLimits(f.Rule)[full.Level()]+1)
}

func (f *filter) membersText() string {
	if f.Component == naming.PD {
		return "PDs of " + f.Cluster
	}
	return "stores of " + f.Cluster
}

func (f *filter) domainName(p topology.Domain) string {
	value := f.Topology.Value(p)
	if value == "" {
		return "the nodes without " + f.Topology.Keys()[p.Level()]
	}
	return f.Topology.Keys()[p.Level()] + "=" + value
}
