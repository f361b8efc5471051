// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// MaxDomains limits the count of domains. No cluster needs more to spread its members.
const MaxDomains = 10

// SpreadCondition reports whether PD's quorum and every cell's majority survive the loss of any one domain,
// given the nodes of the pods. It always covers the last topology key, and wider keys only if they have
// enough domains. By default, it covers nodes, and zones if there are at least three.
func (c *Cluster) SpreadCondition() (status metav1.ConditionStatus, reason, message string) {
	var toleratedKeys, notes []string
	waiting := false
	for _, set := range []*MemberSet{&c.PD, &c.Store} {
		s := c.evaluateSpread(set)
		if s.problem != "" {
			return metav1.ConditionFalse, s.reason, s.problem
		}
		waiting = waiting || s.waiting
		notes = append(notes, s.notes...)
		for _, key := range s.toleratedKeys {
			if !slices.Contains(toleratedKeys, key) {
				toleratedKeys = append(toleratedKeys, key)
			}
		}
	}
	if waiting {
		return metav1.ConditionUnknown, v1alpha1.ReasonWaitingForPods, "not all PDs and stores have a node yet"
	}
	message = "the nodes have none of the topology keys, so nothing keeps members apart"
	if len(toleratedKeys) > 0 {
		message = fmt.Sprintf("PD's quorum and every cell's majority survive the loss of one %s",
			strings.Join(toleratedKeys, " or "))
	}
	return metav1.ConditionTrue, v1alpha1.ReasonSpread, strings.Join(append([]string{message}, notes...), "; ")
}

// componentSpread is how well a component's members are spread.
type componentSpread struct {
	reason, problem string
	notes           []string // losses that more domains would make tolerable
	toleratedKeys   []string // keys of which any one domain may be lost
	waiting         bool
}

func (c *Cluster) evaluateSpread(set *MemberSet) componentSpread {
	keys, wanted := c.Object.Spec.PD.TopologyKeys, int(c.Object.Spec.PD.Replicas)
	if set.Component == naming.Store {
		keys, wanted = c.Object.Spec.Store.TopologyKeys, int(c.Object.Spec.Store.Replicas)
	}
	nodes := c.nodesOfPods(set)
	t := topology.New(keys, slices.Values(nodes))
	var places []topology.Domain
	for _, n := range nodes {
		if p, _ := t.DomainOf(n.Name); p.IsValid() {
			places = append(places, p)
		}
	}
	rule := topology.PDRule(max(wanted, len(nodes)))
	if set.Component == naming.Store {
		rule = topology.StoreRule(max(wanted, len(nodes)), int(*c.Object.Spec.PD.Config.MaxReplicas))
	}
	s := componentSpread{waiting: len(nodes) < wanted}
	for i, loss := range t.WorstLosses(rule, places) {
		domains := max(c.DomainCounts[loss.Key], t.DomainCount(i))
		enough := rule.TolerableLosses() > 0 && domains*rule.TolerableLosses() >= rule.Apart
		switch {
		case loss.Apart <= rule.TolerableLosses():
			s.toleratedKeys = append(s.toleratedKeys, loss.Key)
		case !enough && i < len(t.Keys())-1:
			s.notes = append(s.notes, fmt.Sprintf("%s, which cannot be avoided with %d such domains",
				describeLoss(loss, set.Component, rule), domains))
		default:
			s.reason, s.problem = v1alpha1.ReasonCrowded,
				describeLoss(loss, set.Component, rule)+"; "+suggestRemedy(set.Component, rule, domains)
			if !enough && rule.TolerableLosses() > 0 {
				s.reason = v1alpha1.ReasonTooFewDomains
			}
			return s
		}
	}
	return s
}

// nodesOfPods returns the node of each pod of a component. If the operator may not read nodes, only their
// names are known.
func (c *Cluster) nodesOfPods(set *MemberSet) []topology.Node {
	var out []topology.Node
	for _, p := range set.Pods() {
		name := p.Spec.NodeName
		if name == "" || p.Status.Phase == corev1.PodFailed || p.Status.Phase == corev1.PodSucceeded {
			continue
		}
		n := topology.Node{Name: name, Labels: map[string]string{corev1.LabelHostname: name}, Open: true}
		if node := c.Nodes[name]; node != nil {
			n.Labels = node.Labels
		}
		out = append(out, n)
	}
	return out
}

// describeLoss describes what a domain holds and what its loss would cost.
func describeLoss(l topology.Loss, component naming.Component, rule topology.Rule) string {
	where := l.Key + "=" + l.Value
	if l.Value == "" {
		where = "the domain of nodes without " + l.Key
	}
	if component == naming.PD {
		return fmt.Sprintf("%s holds %d of %d PDs: its loss would cost the quorum of %d", where,
			l.Members, rule.Members, rule.Members/2+1)
	}
	return fmt.Sprintf("%s holds %d of %d stores: its loss could cost a cell %d of its %d replicas", where,
		l.Members, rule.Members, l.Apart, rule.Apart)
}

func suggestRemedy(component naming.Component, rule topology.Rule, domains int) string {
	switch {
	case rule.TolerableLosses() == 0 && component == naming.PD:
		return "set spec.pd.replicas to 3 or more to survive that"
	case rule.TolerableLosses() == 0:
		return "set spec.pd.config.maxReplicas to 3 or more to survive that"
	case domains*rule.TolerableLosses() < rule.Apart:
		return fmt.Sprintf("there are %d such domains, but %d are needed to survive that", domains,
			(rule.Apart+rule.TolerableLosses()-1)/rule.TolerableLosses())
	}
	return fmt.Sprintf("make room elsewhere, then move a member by annotating its volume claim with %s=true",
		naming.AnnotationReplace)
}
