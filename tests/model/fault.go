// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"errors"
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Fault describes how a run is disturbed. The zero value does not disturb it.
type Fault struct {
	// Name identifies the fault. It suffices to repeat the run.
	Name string
	// Write decides what happens to each write of an operator. Nil lets all writes pass.
	Write func(r *Run, o int, w Write) Verdict
	// Read may return an error for a read from Kubernetes.
	Read func(sim.Request) error
	// PD wraps the handler of requests to PD.
	PD func(r *Run, next http.Handler) http.Handler
	// Sight limits what an operator sees of Kubernetes. Nil shows everything.
	Sight func(r *Run) sim.Sight
	// EachSecond is called in every second of the workload.
	EachSecond func(r *Run)
	// Lift removes what remains of the fault when the workload is complete. It may be nil.
	Lift func(r *Run)
	// StopsMembers is set if the fault itself stops PDs or stores, so that the operator is not to blame.
	StopsMembers bool
	// MayColocateMembers is set if the fault removes all pods of a component at once, so that the scheduler
	// may put two members onto one node.
	MayColocateMembers bool
}

type verdictKind int

const (
	kindPass verdictKind = iota
	kindCrashBefore
	kindCrashAfter
	kindFail
	kindFailAfter
	kindPause
)

// Verdict decides what happens to a write. The zero value lets it pass.
type Verdict struct {
	kind  verdictKind
	err   error
	until chan struct{}
}

var (
	// CrashBefore makes the operator crash before it sends the write.
	CrashBefore = Verdict{kind: kindCrashBefore}
	// CrashAfter makes the operator crash after the write, before it receives the answer.
	CrashAfter = Verdict{kind: kindCrashAfter}
)

// Fail answers a write with an error and does not carry it out.
func Fail(err error) Verdict { return Verdict{kind: kindFail, err: err} }

// FailAfter carries a write out and answers it with an error.
func FailAfter(err error) Verdict { return Verdict{kind: kindFailAfter, err: err} }

// Pause holds a write back until the channel is closed.
func Pause(until chan struct{}) Verdict { return Verdict{kind: kindPause, until: until} }

// errNoAnswer makes a request to PD time out.
var errNoAnswer = errors.New("no answer")

// atWrite returns a fault that applies a verdict to the n-th write.
func atWrite(name string, n int, v Verdict) Fault {
	return Fault{Name: fmt.Sprintf("%s write %d", name, n), Write: func(_ *Run, _ int, w Write) Verdict {
		if w.N == n {
			return v
		}
		return Verdict{}
	}}
}

// failureMode is one way in which a request can fail.
type failureMode struct {
	name string
	// verdict returns the verdict for a write to Kubernetes or PD.
	verdict func(Write) Verdict
}

var anyResource = schema.GroupResource{Resource: "things"}

// pdRefusal is PD's answer to a write that PD does not carry out.
type pdRefusal struct {
	status int
	body   string
}

// Error implements error.
func (a *pdRefusal) Error() string { return fmt.Sprintf("PD answers %d %s", a.status, a.body) }

// failureModes are the ways in which a request can fail.
var failureModes = []failureMode{
	{"conflict", func(w Write) Verdict {
		if w.To == toPD {
			return Fail(errors.New("connection reset"))
		}
		return Fail(apierrors.NewConflict(anyResource, w.Name, errors.New("the object has been modified")))
	}},
	{"too many requests", func(w Write) Verdict {
		if w.To == toPD {
			if w.Resource == "member" {
				return Fail(&pdRefusal{
					http.StatusServiceUnavailable, `{"code":14,"message":"etcdserver: unhealthy cluster"}`,
				})
			}
			return Fail(&pdRefusal{http.StatusOK, `{"code":1,"error":"not now","value":null}`})
		}
		return Fail(apierrors.NewTooManyRequests("slow down", 1))
	}},
	{"internal error", func(w Write) Verdict {
		if w.To == toPD {
			return Fail(&pdRefusal{http.StatusInternalServerError, "no leader"})
		}
		return Fail(apierrors.NewInternalError(errors.New("etcdserver: leader changed")))
	}},
	{"time-out after it was done", func(w Write) Verdict {
		if w.To == toPD {
			return FailAfter(errNoAnswer)
		}
		return FailAfter(apierrors.NewTimeoutError("request did not complete within requested timeout", 0))
	}},
}
