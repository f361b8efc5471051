// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package manager defines what the managers of PDs, stores and proxies have in common. A manager first
// decides, using pure functions of the observed state, and then acts through the controls.
package manager

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Manager brings one part of a cluster closer to its spec.
type Manager interface {
	// Sync decides from the observed state and acts. The result reports waits and problems. An error means
	// that a read or write failed; the other managers still run.
	Sync(ctx context.Context, c *observed.Cluster) (Result, error)
	// Problems reports what is wrong with a paused cluster, without changing anything.
	Problems(c *observed.Cluster) Result
}

// ProblemsOnly drops the waits: they cannot end while the cluster is paused.
func ProblemsOnly(r Result) Result { return Result{Problems: r.Problems, RequeueAfter: r.RequeueAfter} }

// Result is what a manager reports.
type Result struct {
	// Waits lists what the manager is waiting for, most important first. A settled cluster has none.
	Waits []Cause
	// RequeueAfter is the delay until the next sync if nothing changes before; 0 means no requeue.
	RequeueAfter time.Duration
	// Phase is the cluster's phase by its operation, else by its first wait; empty if these say nothing about it.
	Phase v1alpha1.Phase
	// AwaitsPD means that PD will show the end of a wait, so it is asked often.
	AwaitsPD bool
	// Repairs means that a broken pod has just been restarted, so that the observed state is outdated.
	Repairs bool
	// WillReplace means that the operator is going to replace a lost member, so that the problem needs no user.
	WillReplace bool
	// Operation is the operation in progress; nil if there is none. Obstacle is what holds it up, or "".
	Operation *v1alpha1.Operation
	Obstacle  string
	// Held lists what spec.updatePolicy holds back, such as "restart demo-store-0".
	Held []string
	// Interrupted is a held pod whose leaders were still moving away when the last window closed, or "".
	Interrupted string
	// Problems lists what is wrong and will not resolve by itself.
	Problems []Cause
	// SpecApplied means that all managers acted on the current spec and all their writes succeeded. Only the
	// controller sets it.
	SpecApplied bool
	// RetentionFailed means that a claim or a volume may still be deleted although the spec keeps it. Only the
	// controller sets it.
	RetentionFailed bool
}

// Cause is a reason from the API's list and a message.
type Cause struct {
	Reason, Message string
	// StaysReady means that the cause does not keep the cluster from being Ready.
	StaysReady bool
}

// AddWait adds something that the manager is waiting for.
func (r *Result) AddWait(reason, format string, args ...any) {
	r.Waits = append(r.Waits, Cause{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// AwaitPD adds a wait whose end PD will show.
func (r *Result) AwaitPD(reason, format string, args ...any) {
	r.AwaitsPD = true
	r.AddWait(reason, format, args...)
}

// AddWork adds work on members that must be finished.
func (r *Result) AddWork(kind Kind, format string, args ...any) {
	if len(r.Waits) == 0 {
		r.Phase = kind.Phase
	}
	r.AwaitPD(kind.Reason, format, args...)
	r.Waits[len(r.Waits)-1].StaysReady = kind.StaysReady
}

// AddOperation adds the next step of the operation that has its turn.
func (r *Result) AddOperation(o *Operation, s *Step) {
	r.Operation, r.Obstacle = s.ToStatus(), s.Obstacle
	r.AddWork(o.Kind, "%s", s.Message)
	r.Phase = o.Phase
}

// Requeue asks for another sync after a delay, unless an earlier one was requested already. A delay of 0 does
// nothing.
func (r *Result) Requeue(after time.Duration) {
	if after > 0 && (r.RequeueAfter == 0 || after < r.RequeueAfter) {
		r.RequeueAfter = after
	}
}

// AddProblem adds something that is wrong.
func (r *Result) AddProblem(reason, format string, args ...any) {
	r.Problems = append(r.Problems, Cause{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// Merge adds another result to this one. The first operation and the shortest requeue delay win.
func (r *Result) Merge(other Result) {
	if len(r.Waits) == 0 {
		r.Phase = other.Phase
	}
	r.AwaitsPD, r.Repairs = r.AwaitsPD || other.AwaitsPD, r.Repairs || other.Repairs
	r.WillReplace = r.WillReplace || other.WillReplace
	r.Waits = append(r.Waits, other.Waits...)
	r.Held = append(r.Held, other.Held...)
	r.Interrupted = cmp.Or(r.Interrupted, other.Interrupted)
	r.Problems = append(r.Problems, other.Problems...)
	r.Requeue(other.RequeueAfter)
	if r.Operation == nil {
		r.Operation, r.Obstacle = other.Operation, other.Obstacle
	}
}
