// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Operation changes members in several steps and disrupts them, or might. Upgrades and removals are examples.
// A cluster runs one operation at a time. Nothing is remembered between steps: each is decided anew from what
// is observed, so a restarted operator can continue from any of them.
type Operation struct {
	// Name identifies the operation in the table.
	Name string
	Procedure
	Conditions
	// Voluntary means that the operation begins only when spec.updatePolicy allows it. Until then, others have their
	// turn. Steps after the point of no return belong in a separate operation that is not voluntary.
	Voluntary bool
}

// Procedure is what an operation does. A member manager's Scaler, Upgrader and Failover offer procedures, and the table
// of operations says when they may go on.
type Procedure struct {
	Kind
	// Next picks the next step of a bootstrapped cluster from the observed state alone. It returns nil if there is
	// nothing to do. It may read the conditions to pick a member or to word a message, but need not enforce them.
	Next func(c *observed.Cluster, when *Conditions) *Step
	// Prepare works towards the conditions of the point of no return, for example by moving leaders. It does only what
	// can be undone, and reports whether the step may go on to Run. It may be nil.
	Prepare func(ctx context.Context, t *Turn) (ready bool, err error)
	// Run passes the point of no return. It is called only if all conditions hold.
	Run func(ctx context.Context, t *Turn) error
	// Immediate means that the steps only prevent harm, so they do not wait for a fresh answer from PD.
	Immediate bool
}

// Kind is what users see of work on members.
type Kind struct {
	// Reason is from the API's list.
	Reason string
	// Phase is the cluster's phase meanwhile. If it is empty, a cluster in a phase of another kind of work stays in it.
	Phase v1alpha1.Phase
	// StaysReady means that the cluster remains Ready during the operation.
	StaysReady bool
}

// The kinds of work.
var (
	Scaling       = Kind{Reason: v1alpha1.ReasonScaling, Phase: v1alpha1.PhaseScale}
	RollingUpdate = Kind{Reason: v1alpha1.ReasonRollingUpdate, Phase: v1alpha1.PhaseUpgrade}
	Repairing     = Kind{Reason: v1alpha1.ReasonRepairing, Phase: v1alpha1.PhaseRepair}
	Replacing     = Kind{Reason: v1alpha1.ReasonReplacing}
	NodeDrain     = Kind{Reason: v1alpha1.ReasonNodeDrain, StaysReady: true}
)

// Conditions say when an operation may go on.
type Conditions struct {
	// Start must hold before the operation begins.
	Start Checks
	// Always must hold before the operation begins, and also until its point of no return.
	Always Checks
	// Commit must hold right before the point of no return. Start and Always are checked again there, all of
	// them on a fresh answer from PD.
	Commit Checks
	// Steps holds conditions like Commit, each for one action only.
	Steps map[Action]Checks
}

// toPrepare returns the conditions of Procedure.Prepare.
func (x *Conditions) toPrepare(s *Step) Checks {
	if s.Begun {
		return x.Always
	}
	return slices.Concat(x.Start, x.Always)
}

// toRun returns the conditions of Procedure.Run.
func (x *Conditions) toRun(s *Step) Checks {
	return slices.Concat(x.Start, x.Always, x.Commit, x.Steps[s.Action])
}

// Check is a condition. Its error says why an operation must not go on with a member.
type Check func(c *observed.Cluster, m *observed.Member) error

// Checks are conditions that must all hold.
type Checks []Check

// Check returns the error of the first condition that does not hold.
func (x Checks) Check(c *observed.Cluster, m *observed.Member) error {
	for _, check := range x {
		if err := check(c, m); err != nil {
			return err
		}
	}
	return nil
}

// Step is the next step of an operation, or what that step waits for.
type Step struct {
	// Type is the reason of the operation's kind. Next leaves it empty.
	Type string
	// Member is what the step affects; nil for a component as a whole.
	Member *observed.Member
	// Action is what to do now; empty if the step waits.
	Action Action
	// Begun means that the operation has begun with this member, so that it goes on preparing even if Start fails.
	Begun bool
	// Purpose says why the leaders move away from the member's store, if the step moves them.
	Purpose string
	// Message says what the step does or waits for, and how far the operation is.
	Message string
	// Obstacle is why the step does not go on yet, or "". BlockedBy sets it, and adds it to the message.
	Obstacle string
}

// BlockedBy records why the step does not go on yet, unless why is nil. A step that acts may still be held up before
// its point of no return.
func (s *Step) BlockedBy(why error) *Step {
	if why == nil {
		return s
	}
	separator := ": "
	if s.Action != "" {
		separator = "; blocked by: "
	}
	s.Obstacle = why.Error()
	s.Message += separator + s.Obstacle
	return s
}

// Action is what a step does. Each operation defines its own.
type Action string

// Target returns the name of the pod that the step affects, or "".
func (s *Step) Target() string {
	if s.Member == nil {
		return ""
	}
	return s.Member.Name
}

// ToStatus converts the step for the cluster's status.
func (s *Step) ToStatus() *v1alpha1.Operation {
	return &v1alpha1.Operation{Type: s.Type, Target: s.Target(), Step: string(s.Action), Message: s.Message}
}

// Deps holds the dependencies of operations.
type Deps struct {
	Controls *control.Controls
	// NewClient returns a client of a cluster's PD.
	NewClient func(*observed.Cluster) pdapi.Client
	// Requeue has a cluster synced again after a delay.
	Requeue func(*observed.Cluster, time.Duration)
}

// Turn is one step of an operation that is being carried out.
type Turn struct {
	*Deps
	// Cluster has a fresh answer from PD, after which the step was decided again.
	Cluster *observed.Cluster
	PD      pdapi.Client
	*Step
	when *Conditions
}

// CheckConditions returns why the step must not pass its point of no return now, or nil.
func (t *Turn) CheckConditions() error { return t.when.toRun(t.Step).Check(t.Cluster, t.Member) }

// RetryAfter has the cluster synced again after a delay, since it is too early to act.
func (t *Turn) RetryAfter(delay time.Duration) { t.Requeue(t.Cluster, delay) }

// RecordEvent records what the step has done.
func (t *Turn) RecordEvent(format string, args ...any) {
	t.Controls.Recorder.Event(t.Cluster.Object, corev1.EventTypeNormal, t.Type, fmt.Sprintf(format, args...))
}

// Decide returns the next step, or nil. A step whose conditions do not hold waits.
func (o *Operation) Decide(c *observed.Cluster) *Step {
	if !c.IsBootstrapped() || o.Voluntary && AreUpdatesHeld(c) {
		return nil
	}
	step := o.Next(c, &o.Conditions)
	if step == nil {
		return nil
	}
	step.Type = o.Reason
	if step.Action == "" {
		return step
	}
	needed := o.toRun
	if o.Prepare != nil {
		needed = o.toPrepare
	}
	if why := needed(step).Check(c, step.Member); why != nil {
		step.BlockedBy(why)
		step.Action = ""
	}
	return step
}

// Unmet returns why a step does not go on: its obstacle, and each condition of the operation that does not hold now. Of
// a step that acts, these are the conditions that must hold before its point of no return.
func (o *Operation) Unmet(c *observed.Cluster, s *Step) []string {
	checks := o.Start
	if m := s.Member; m != nil && (m.Store != nil || m.PD != nil) { // the others are about what PD knows of the member
		checks = slices.Concat(checks, o.Always)
		if s.Action != "" {
			checks = slices.Concat(checks, o.Commit, o.Steps[s.Action])
		}
	}
	var out []string
	if s.Obstacle != "" {
		out = append(out, s.Obstacle)
	}
	for _, check := range checks {
		if why := check(c, s.Member); why != nil && !slices.Contains(out, why.Error()) {
			out = append(out, why.Error())
		}
	}
	return out
}

// redecideDelay is the time until the next sync if PD's fresh answer calls for another step, or a condition of
// the point of no return does not hold yet.
const redecideDelay = 500 * time.Millisecond

// Act carries out a step, unless a fresh answer from PD calls for another step. No operation passes its point of no
// return unless all its conditions hold on that answer.
func (o *Operation) Act(ctx context.Context, d *Deps, c *observed.Cluster, s *Step) error {
	t := &Turn{Deps: d, Cluster: c, Step: s, when: &o.Conditions}
	if !o.Immediate {
		t.PD = d.NewClient(c)
		defer t.PD.Close()
		t.Cluster = c.Refresh(ctx, t.PD)
	}
	t.Step = o.Decide(t.Cluster)
	if t.Step == nil || t.Action != s.Action || t.Target() != s.Target() {
		t.RetryAfter(redecideDelay)
		return nil
	}
	if o.Prepare != nil {
		if ready, err := o.Prepare(ctx, t); err != nil || !ready {
			return err
		}
	}
	if t.CheckConditions() != nil {
		t.RetryAfter(redecideDelay)
		return nil
	}
	return o.Run(ctx, t)
}

// requeueWhileWaiting is the requeue delay of a step that waits. The step may be waiting only for newer data
// from PD, which does not always trigger a sync.
const requeueWhileWaiting = time.Second

// requeueAfterAction is the requeue delay of a step that acts. The step may find that it is too early to act,
// and nothing triggers a sync when the time has come.
const requeueAfterAction = 5 * time.Second

// Pending yields the operations that have something to do, each with its next step. Only the first one acts.
func Pending(c *observed.Cluster, operations []Operation) iter.Seq2[*Operation, *Step] {
	return func(yield func(*Operation, *Step) bool) {
		for i := range operations {
			if step := operations[i].Decide(c); step != nil && !yield(&operations[i], step) {
				return
			}
		}
	}
}

// Advance picks the first operation that has a step and carries that step out, unless it waits. The
// operations are in order of priority.
func Advance(ctx context.Context, d *Deps, c *observed.Cluster, operations []Operation, r *Result) error {
	for operation, step := range Pending(c, operations) {
		r.AddOperation(operation, step)
		if step.Action == "" {
			r.Requeue(requeueWhileWaiting)
			return nil
		}
		r.Requeue(requeueAfterAction)
		return operation.Act(ctx, d, c, step)
	}
	return nil
}
