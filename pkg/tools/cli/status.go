// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Status is the state of a cluster at one moment.
type Status struct {
	Namespace string         `json:"namespace"`
	Name      string         `json:"name"`
	Phase     v1alpha1.Phase `json:"phase"`
	// Ready and Available are the conditions of these names, as the operator last wrote them.
	Ready     metav1.ConditionStatus `json:"ready"`
	Available metav1.ConditionStatus `json:"available"`
	// Operation is what the operator is doing to the members, or nil.
	Operation *v1alpha1.Operation `json:"operation,omitempty"`
	// Waits lists what else the operator is waiting for, most important first.
	Waits []string `json:"waits,omitempty"`
	// Problems is what is wrong, most important first.
	Problems []string `json:"problems,omitempty"`
	Members  []Member `json:"members"`
	// Cells is nil if PD does not tell.
	Cells *Cells `json:"cells,omitempty"`
	// StandIn means that the cluster runs the stand-in for tests, and not Elasticell.
	StandIn bool `json:"standIn,omitempty"`
	// Notes say what is missing from this status, and why.
	Notes []string `json:"notes,omitempty"`

	at time.Time
}

// Cells counts the cells of a cluster.
type Cells struct {
	Total int `json:"total"`
	// Incomplete cells lack a replica, or have one that is down or being filled.
	Incomplete int `json:"incomplete"`
	// Leaderless cells have not reported to PD's leader, and may have no leader.
	Leaderless int `json:"leaderless"`
}

// Member is a PD, a store or a proxy.
type Member struct {
	Component naming.Component `json:"component"`
	// Pod is the name of the pod, whether or not it exists. It is "" for a store outside of the cluster's pods.
	Pod  string `json:"pod,omitempty"`
	Zone string `json:"zone,omitempty"`
	Node string `json:"node,omitempty"`
	// State is one word, or a few, such as "leader" or "draining".
	State string `json:"state"`
	// Healthy means that nothing about the member needs attention.
	Healthy bool `json:"healthy"`
	// Store is set for stores that PD knows.
	Store *Store `json:"store,omitempty"`
}

// Store is what PD knows of a store.
type Store struct {
	ID uint64 `json:"id"`
	// Cells and Leaders are how many cells have a replica there, and how many the store leads.
	Cells   int `json:"cells"`
	Leaders int `json:"leaders"`
	// Capacity and Used are in bytes, of the whole disk. Capacity is 0 if it is unknown.
	Capacity uint64 `json:"capacity,omitempty"`
	Used     uint64 `json:"used,omitempty"`
}

// StatusOf returns the status of a captured cluster. version is the version of this program.
func StatusOf(ctx context.Context, captured *capture.Capture, version string) (*Status, error) {
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	e, err := cellcluster.Explain(ctx, c)
	if err != nil {
		return nil, err
	}
	recorded := &captured.Cluster.Status
	s := &Status{
		Namespace: captured.Cluster.Namespace,
		Name:      captured.Cluster.Name,
		Phase:     cmp.Or(recorded.Phase, v1alpha1.PhaseCreating),
		Ready:     conditionStatus(recorded, v1alpha1.ConditionReady),
		Available: conditionStatus(recorded, v1alpha1.ConditionAvailable),
		Operation: recorded.Operation,
		StandIn:   recorded.StandIn,
		Problems:  problems(recorded, e),
		Members:   members(c),
		Cells:     countCells(c),
		Notes:     Notes(captured, version),
		at:        captured.At,
	}
	for _, wait := range e.Waits {
		if s.Operation == nil || wait.Reason != s.Operation.Type {
			s.Waits = append(s.Waits, wait.Message)
		}
	}
	return s, nil
}

func conditionStatus(s *v1alpha1.CellClusterStatus, kind string) metav1.ConditionStatus {
	if c := meta.FindStatusCondition(s.Conditions, kind); c != nil {
		return c.Status
	}
	return metav1.ConditionUnknown
}

// problems returns what is wrong now, and what only the operator knows, such as requests without an answer.
func problems(recorded *v1alpha1.CellClusterStatus, e cellcluster.Explanation) []string {
	var out []string
	add := func(message string) {
		if message != "" && !slices.Contains(out, message) {
			out = append(out, message)
		}
	}
	available := meta.FindStatusCondition(recorded.Conditions, v1alpha1.ConditionAvailable)
	if available != nil && available.Reason == v1alpha1.ReasonRequestsUnanswered {
		add(available.Message)
	}
	for _, p := range e.Problems {
		add(p.Message)
	}
	degraded := meta.FindStatusCondition(recorded.Conditions, v1alpha1.ConditionDegraded)
	if degraded != nil && slices.Contains(onlyOperatorKnows, degraded.Reason) {
		add(degraded.Message)
	}
	return out
}

// onlyOperatorKnows are the problems that no capture shows.
var onlyOperatorKnows = []string{
	v1alpha1.ReasonContested, v1alpha1.ReasonWriteFailed, v1alpha1.ReasonOperatorFailed, v1alpha1.ReasonNameConflict,
}

func countCells(c *observed.Cluster) *Cells {
	if !c.IsPDAvailable() || c.PDState.CellsAt.IsZero() {
		return nil
	}
	n := &Cells{Total: len(c.PDState.Cells), Incomplete: c.PDState.CellsMissingReplicas()}
	for i := range c.PDState.Cells {
		if c.PDState.Cells[i].Leader == nil {
			n.Leaderless++
		}
	}
	return n
}

// members returns all members by zone, node and name. Those without a node come last.
func members(c *observed.Cluster) []Member {
	var out []Member
	for _, m := range withMissing(&c.PD) {
		out = append(out, describe(c, naming.PD, m.Name, m.Pod, pdState(c, m)))
	}
	for _, m := range withMissing(&c.Store) {
		x := describe(c, naming.Store, m.Name, m.Pod, storeState(c, m))
		x.Store = storeNumbers(c, m)
		out = append(out, x)
	}
	for _, m := range c.Stores() {
		if m.Ordinal < 0 {
			state := "in no pod of this cluster, at " + m.Store.Address
			out = append(out, Member{Component: naming.Store, State: state, Store: storeNumbers(c, m)})
		}
	}
	for _, p := range c.Proxy.Pods {
		out = append(out, describe(c, naming.Proxy, p.Name, p, ""))
	}
	if c.IsSuspended() {
		for i := range out {
			out[i].State, out[i].Healthy = "suspended", true
		}
	}
	slices.SortStableFunc(out, func(a, b Member) int {
		if (a.Node == "") != (b.Node == "") {
			return cmp.Compare(b.Node, a.Node)
		}
		return cmp.Or(cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.Node, b.Node))
	})
	return out
}

// withMissing returns the members that have a pod, that should have one, or that PD still counts on.
func withMissing(s *observed.MemberSet) []*observed.Member {
	var out []*observed.Member
	n := s.Replicas()
	for _, m := range s.Members {
		n = max(n, m.Ordinal+1)
	}
	for _, m := range s.Range(0, n) {
		if m.Pod != nil || m.Ordinal < s.Replicas() || m.Store != nil || m.PD != nil {
			out = append(out, m)
		}
	}
	return out
}

// describe returns a member with what its pod and its node say. state is what PD says, or "" if PD says nothing.
func describe(c *observed.Cluster, component naming.Component, name string, p *corev1.Pod, state string) Member {
	m := Member{Component: component, Pod: name, Node: nodeOf(p), Zone: zoneOf(c, p)}
	trouble := podTrouble(c, p)
	switch {
	case trouble == "" && state == "":
		m.State, m.Healthy = "ready", true
	case trouble == "":
		m.State, m.Healthy = state, healthyStates[state]
	case state == "" || healthyStates[state]:
		m.State = trouble
	default:
		m.State = trouble + ", " + state
	}
	return m
}

func nodeOf(p *corev1.Pod) string {
	if p == nil {
		return ""
	}
	return p.Spec.NodeName
}

func zoneOf(c *observed.Cluster, p *corev1.Pod) string {
	if p == nil || p.Spec.NodeName == "" {
		return ""
	}
	if node := c.Nodes[p.Spec.NodeName]; node != nil {
		return node.Labels[c.Object.Spec.Store.LocationLabels.Zone]
	}
	at, _ := observed.AnnotatedLocation(p)
	return at.Zone
}
