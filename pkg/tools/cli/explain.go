// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// Explanation says why nothing happens to a cluster, or why something happens now.
type Explanation struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Answer is the explanation in one or two sentences.
	Answer string `json:"answer"`
	// Operation is the operation that has its turn, or nil.
	Operation *Operation `json:"operation,omitempty"`
	// Queue holds the operations that come after it.
	Queue []Operation `json:"queue,omitempty"`
	// Waits and Problems are all others that the operator reports, most important first. Problems name their remedies.
	Waits    []string `json:"waits,omitempty"`
	Problems []string `json:"problems,omitempty"`
	// Facts are what was seen and is not as it should be.
	Facts []string `json:"facts,omitempty"`
	// Recent holds the latest things that the operator did, newest first.
	Recent []string `json:"recent,omitempty"`
	// Notes say what is missing from this explanation, and why.
	Notes []string `json:"notes,omitempty"`
}

// Operation is an operation with something to do.
type Operation struct {
	// Name is the name in the operator's table of operations.
	Name string `json:"name"`
	// Member is the pod that it affects, or "".
	Member string `json:"member,omitempty"`
	// Step is what it does now, or "" if it waits.
	Step    string `json:"step,omitempty"`
	Message string `json:"message"`
	// Blocked is what holds the operation up now, or will before it does anything that cannot be undone. The operation
	// continues once none of this is true.
	Blocked []string `json:"blocked,omitempty"`
}

// ExplanationOf explains a captured cluster. version is the version of this program.
func ExplanationOf(ctx context.Context, captured *capture.Capture, version string) (*Explanation, error) {
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	e, err := cellcluster.Explain(ctx, c)
	if err != nil {
		return nil, err
	}
	out := &Explanation{
		Namespace: captured.Cluster.Namespace, Name: captured.Cluster.Name,
		Problems: problems(&captured.Cluster.Status, e), Facts: facts(c), Recent: recentEvents(captured),
		Notes: Notes(captured, version),
	}
	for _, o := range e.Operations {
		out.Queue = append(out.Queue, Operation{o.Name, o.Target(), string(o.Action), o.Message, o.Unmet})
	}
	if len(out.Queue) > 0 {
		out.Operation, out.Queue = &out.Queue[0], out.Queue[1:]
	}
	out.Answer = answer(c, e)
	for _, wait := range e.Waits {
		if !strings.Contains(out.Answer, strings.TrimPrefix(wait.Message, "waiting ")) {
			out.Waits = append(out.Waits, wait.Message)
		}
	}
	if captured.Cluster.Spec.Paused && captured.Cluster.DeletionTimestamp == nil {
		next, err := nextStep(ctx, resumed(captured))
		if err != nil {
			return nil, err
		}
		out.Answer += " After that: " + next
	}
	return out, nil
}

// answer says what the operator does, or why it does nothing.
func answer(c *observed.Cluster, e cellcluster.Explanation) string {
	switch {
	case c.Object.DeletionTimestamp != nil:
		return "The cluster is being deleted. Kubernetes deletes its objects, and the operator does nothing more."
	case c.Object.Spec.Paused:
		return fmt.Sprintf("The operator does nothing, since spec.paused is true. "+
			"To let it continue, run kubectl cell resume %s.", c.Object.Name)
	case c.IsSuspended() && len(e.Problems) == 0:
		return fmt.Sprintf("The cluster is suspended: no pod runs, and the volumes keep the data. "+
			"kubectl cell wake %s starts it again.", c.Object.Name)
	case e.Repairs:
		return "The operator is repairing a broken pod first: " + firstMessage(e.Waits) + "."
	case len(e.Operations) > 0 && e.Operations[0].Action != "":
		return "The operator is working: " + e.Operations[0].Message + "."
	case len(e.Operations) > 0:
		return joinWait("The operator is waiting", e.Operations[0].Message) + "."
	case len(e.Waits) > 0:
		return joinWait("The operator is waiting", firstMessage(e.Waits)) + "."
	case len(e.Problems) > 0:
		return "The operator has nothing to do, but there is a problem that it cannot solve: " +
			firstMessage(e.Problems) + "."
	}
	return "The operator has nothing to do: all members are ready and run the current spec."
}

func firstMessage(causes []manager.Cause) string {
	if len(causes) == 0 {
		return ""
	}
	return causes[0].Message
}

const nothingToDo = "nothing to do"

// nextStep returns what the operator would do next in a capture, in one sentence.
func nextStep(ctx context.Context, captured *capture.Capture) (string, error) {
	c, err := captured.Observe()
	if err != nil {
		return "", err
	}
	e, err := cellcluster.Explain(ctx, c)
	if err != nil {
		return "", err
	}
	if len(e.Operations) > 0 {
		return e.Operations[0].Message + ".", nil
	}
	return cmp.Or(firstMessage(e.Waits), firstMessage(e.Problems), nothingToDo) + ".", nil
}

// facts returns what is not as it should be, from PD over nodes and members to cells.
func facts(c *observed.Cluster) []string {
	if c.IsSuspended() {
		return nil // nobody misses its members
	}
	var out []string
	if why := c.CheckStoresKnown(); why != nil && c.IsBootstrapped() {
		out = append(out, why.Error())
	}
	for _, name := range nodeNames(c) {
		switch node := c.Nodes[name]; {
		case observed.IsNodeNotReady(node):
			out = append(out, fmt.Sprintf("node %s does not answer", name))
		case node.Spec.Unschedulable:
			out = append(out, fmt.Sprintf("node %s is cordoned", name))
		}
	}
	for _, m := range members(c) {
		if !m.Healthy {
			out = append(out,
				strings.TrimSpace(fmt.Sprintf("%s %s: %s", cmp.Or(m.Pod, "a store"), onNode(m.Node), m.State)))
		}
	}
	for _, s := range []*observed.MemberSet{&c.PD, &c.Store} {
		if old := manager.OutdatedPods(s); len(old) > 0 {
			out = append(out, fmt.Sprintf("%s with an older spec: %s", s.Component, joinNames(old)))
		}
	}
	if cells := countCells(c); cells != nil && cells.Incomplete+cells.Leaderless > 0 {
		out = append(out, strings.TrimSuffix(cells.String(), "."))
	}
	return out
}

func onNode(name string) string {
	if name == "" {
		return "on no node"
	}
	return "on " + name
}

func joinNames(members []*observed.Member) string {
	var names []string
	for _, m := range members {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// maxRecent is how many events an explanation quotes.
const maxRecent = 5

// recentEvents returns the latest events about the cluster itself, newest first. The operator writes them.
func recentEvents(c *capture.Capture) []string {
	var out []string
	for i := range slices.Backward(c.Events) {
		if e := &c.Events[i]; e.InvolvedObject.UID == c.Cluster.UID && len(out) < maxRecent {
			out = append(out, fmt.Sprintf("%s ago: %s", humanDuration(c.At.Sub(capture.EventTime(e))), e.Message))
		}
	}
	return out
}

// WriteText writes the explanation.
func (e *Explanation) WriteText(w io.Writer) error {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s\n", e.Answer)
	if o := e.Operation; o != nil {
		fmt.Fprintf(b, "\nOperation: %s", o.Name)
		if o.Member != "" {
			fmt.Fprintf(b, " of %s", o.Member)
		}
		if o.Step != "" {
			fmt.Fprintf(b, ", step %s", o.Step)
		}
		b.WriteByte('\n')
		plan.WriteList(b, "Blocked by", o.Blocked)
	}
	plan.WriteList(b, "Observed", e.Facts)
	plan.WriteList(b, "Problems", e.Problems)
	plan.WriteList(b, "Also waiting", e.Waits)
	var queue []string
	for _, o := range e.Queue {
		queue = append(queue, o.Name+": "+o.Message)
	}
	plan.WriteList(b, "Next operations", queue)
	plan.WriteList(b, "Recent events", e.Recent)
	plan.WriteList(b, "Notes", e.Notes)
	_, err := io.WriteString(w, b.String())
	return err
}
