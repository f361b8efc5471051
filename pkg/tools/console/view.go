// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// Health says in one word whether a cluster needs somebody.
type Health string

// The kinds of health, most urgent first.
const (
	// NotServing: clients cannot read or write.
	NotServing Health = "NotServing"
	// Degraded: something is broken, or the spec cannot be carried out.
	Degraded Health = "Degraded"
	// Unseen: no operator has reported on the cluster yet.
	Unseen Health = "Unseen"
	// Working: the operator is acting or waiting.
	Working Health = "Working"
	// Waiting: updates wait for a window or an approval, as the spec asks for.
	Waiting Health = "Waiting"
	// Paused: the operator changes nothing, as the spec asks for.
	Paused Health = "Paused"
	// Suspended: no pod runs, as the spec asks for.
	Suspended Health = "Suspended"
	// Well: nothing is wrong, and nothing is left to do.
	Well Health = "Well"
)

var urgency = []Health{NotServing, Degraded, Unseen, Working, Waiting, Paused, Suspended, Well}

// healthOf derives the health of a cluster from what the operator last reported.
func healthOf(c *v1alpha1.CellCluster) Health {
	is := func(kind string, status metav1.ConditionStatus) bool {
		return meta.IsStatusConditionPresentAndEqual(c.Status.Conditions, kind, status)
	}
	broken := is(v1alpha1.ConditionDegraded, metav1.ConditionTrue) ||
		is(v1alpha1.ConditionStalled, metav1.ConditionTrue)
	switch {
	case c.DeletionTimestamp != nil:
		return Working
	case len(c.Status.Conditions) == 0:
		return Unseen
	case isSuspended(c) && !broken:
		return Suspended
	case (c.Status.Phase == v1alpha1.PhaseCreating || c.Status.Phase == v1alpha1.PhaseWaking) && !broken:
		return Working // nobody expects it to serve already
	case is(v1alpha1.ConditionAvailable, metav1.ConditionFalse):
		return NotServing
	case broken:
		return Degraded
	case c.Spec.Paused:
		return Paused
	case c.Status.Phase == v1alpha1.PhaseWaiting:
		return Waiting
	case is(v1alpha1.ConditionReady, metav1.ConditionTrue) && !is(v1alpha1.ConditionProgressing, metav1.ConditionTrue):
		return Well
	}
	return Working
}

// isSuspended reports whether a cluster serves nobody because its spec asks for that.
func isSuspended(c *v1alpha1.CellCluster) bool {
	available := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionAvailable)
	return available != nil && available.Reason == v1alpha1.ReasonSuspended
}

// Summary is what the operator last reported of a cluster.
type Summary struct {
	cli.Summary
	Health Health `json:"health"`
}

func summaryOf(c *v1alpha1.CellCluster) Summary {
	return Summary{cli.ListOf([]v1alpha1.CellCluster{*c}, time.Time{}).Clusters[0], healthOf(c)}
}

// Overview is all clusters, most urgent first.
type Overview struct {
	Clusters []Summary `json:"clusters"`
	// Note says why no operator acts on the clusters, or on some of them.
	Note   string  `json:"note,omitempty"`
	Outage *Outage `json:"outage,omitempty"`
}

// overviewOf returns the overview of some clusters. operatorOf returns the operator that looks after a namespace, or
// nil.
func overviewOf(clusters []*v1alpha1.CellCluster, operatorOf func(namespace string) *capture.Operator) *Overview {
	o := &Overview{Clusters: []Summary{}}
	for _, c := range clusters {
		o.Clusters = append(o.Clusters, summaryOf(c))
	}
	slices.SortFunc(o.Clusters, func(a, b Summary) int {
		return cmp.Or(cmp.Compare(slices.Index(urgency, a.Health), slices.Index(urgency, b.Health)),
			cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	for i := 0; i < len(o.Clusters) && o.Note == ""; i++ {
		namespace := o.Clusters[i].Namespace
		o.Note = cli.IdleNote(operatorOf(namespace), namespace)
	}
	return o
}

// Cluster is everything that the page shows of one cluster.
type Cluster struct {
	Summary
	// Generation is the generation of the spec.
	Generation int64 `json:"generation"`
	// Status and Explanation are those of kubectl cell. They are nil until PD has been asked.
	Status      *cli.Status      `json:"status,omitempty"`
	Explanation *cli.Explanation `json:"explanation,omitempty"`
	// Nodes says what is wrong with nodes that have members, by name.
	Nodes map[string]string `json:"nodes,omitempty"`
	// Events are the latest ones about the cluster, newest first.
	Events []Event `json:"events,omitempty"`
	// Next is what the operator still has to do, or nil if there is nothing or if it is not known yet.
	Next *PlanView `json:"next,omitempty"`
	// Changeable means that the page may offer to change the cluster.
	Changeable bool    `json:"changeable,omitempty"`
	Outage     *Outage `json:"outage,omitempty"`
}

// Event is something that happened to a cluster.
type Event struct {
	At      time.Time `json:"at"`
	Warning bool      `json:"warning,omitempty"`
	Message string    `json:"message"`
}

// maxEvents is how many events a page shows.
const maxEvents = 15

// clusterOf returns the view of a captured cluster.
func clusterOf(ctx context.Context, c *capture.Capture) (*Cluster, error) {
	x := &Cluster{
		Summary: summaryOf(c.Cluster), Generation: c.Cluster.Generation, Nodes: nodeTroubles(c), Events: eventsOf(c),
	}
	if c.PD == nil && !isSuspended(c.Cluster) {
		return x, nil
	}
	// The console comes with the operator, so nobody needs to compare their versions.
	const version = cli.DevelopmentVersion
	var err error
	if x.Status, err = cli.StatusOf(ctx, c, version); err != nil {
		return nil, err
	}
	if x.Explanation, err = cli.ExplanationOf(ctx, c, version); err != nil {
		return nil, err
	}
	if len(x.Explanation.Problems) > 0 && slices.Index(urgency, x.Health) > slices.Index(urgency, Degraded) {
		x.Health = Degraded // the operator has yet to report it, or cannot
	}
	return x, nil
}

// nodeTroubles returns what is wrong with the nodes of a cluster's pods, by name.
func nodeTroubles(c *capture.Capture) map[string]string {
	used := map[string]bool{}
	for i := range c.Pods {
		used[c.Pods[i].Spec.NodeName] = true
	}
	out := map[string]string{}
	for i := range c.Nodes {
		switch n := &c.Nodes[i]; {
		case !used[n.Name]:
		case observed.IsNodeNotReady(n):
			out[n.Name] = "does not answer"
		case n.Spec.Unschedulable:
			out[n.Name] = "cordoned"
		}
	}
	return out
}

func eventsOf(c *capture.Capture) []Event {
	var out []Event
	for i := range slices.Backward(c.Events) {
		if e := &c.Events[i]; e.InvolvedObject.UID == c.Cluster.UID && len(out) < maxEvents {
			out = append(out, Event{capture.EventTime(e).UTC(), e.Type == corev1.EventTypeWarning, e.Message})
		}
	}
	return out
}

// PlanView is a plan as the page shows it.
type PlanView struct {
	// Summary is the number of steps and about how long they take.
	Summary string `json:"summary"`
	Steps   []Step `json:"steps"`
	// Conclusion says how it ends.
	Conclusion string   `json:"conclusion"`
	RestsOn    []string `json:"restsOn"`
}

// Step is a step of a plan.
type Step struct {
	Message string `json:"message"`
	// Costs is what the step moves and how long it takes, or "".
	Costs string `json:"costs,omitempty"`
	// Waits says what keeps the operator from taking this step earlier.
	Waits []string `json:"waits,omitempty"`
}

func planOf(p *plan.Plan) *PlanView {
	x := &PlanView{Summary: p.Summary(), Steps: []Step{}, Conclusion: p.Conclusion(), RestsOn: p.RestsOn}
	for _, s := range p.Steps {
		x.Steps = append(x.Steps, Step{s.Message, s.Costs(), s.Waits})
	}
	return x
}
