// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Each write to Kubernetes and PD fails in every possible way.
func TestAnswers(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "answers", w, 40)
		c.fullShare = 4 // TestAnswersInARow covers all kinds of writes and failures
		for _, x := range c.undisturbed.Writes {
			for _, a := range failureModes {
				c.try(atWrite(a.name+" to", x.N, a.verdict(x)))
			}
		}
		c.logSummary()
	})
}

// Each kind of write fails three times in a row in every possible way.
func TestAnswersInARow(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "answers in a row", w, 20)
		kinds := map[string]bool{}
		for _, x := range c.undisturbed.Writes {
			if kinds[x.kind()] {
				continue
			}
			kinds[x.kind()] = true
			for _, a := range failureModes {
				left := 3
				c.try(Fault{
					Name: fmt.Sprintf("%s, 3 times, to %s", a.name, x.kind()),
					Write: func(_ *Run, _ int, w Write) Verdict {
						if w.kind() != x.kind() || left == 0 {
							return Verdict{}
						}
						left--
						return a.verdict(w)
					},
				})
			}
		}
		c.logSummary()
	})
}

// Reads from Kubernetes fail for a while.
func TestReadsFail(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "reads", w, 16)
		for name, err := range map[string]error{
			"an internal error":  apierrors.NewInternalError(errNoAnswer),
			"a time-out":         apierrors.NewTimeoutError("request did not complete within requested timeout", 0),
			"too many requests":  apierrors.NewTooManyRequests("slow down", 1),
			"a server that ends": apierrors.NewServiceUnavailable("the server is shutting down"),
		} {
			for _, verb := range []string{"get", "list"} {
				left := 5 // the operator doubles its pause after each failure
				f := Fault{}
				if verb == "list" {
					f = cutWatchesAtWrite(1) // only a broken watch causes another list
				}
				f.Name = fmt.Sprintf("each %s fails with %s", verb, name)
				f.Read = func(q sim.Request) error {
					if left == 0 || q.Verb != verb {
						return nil
					}
					left--
					return err
				}
				c.try(f)
			}
		}
		c.logSummary()
	})
}

// PD gets into each kind of trouble at each write.
func TestPDTrouble(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "pd", w, 100)
		c.fullShare = 4
		c.mayDiffer = w.StopsMembers // PD's own repairs happen at other times then
		for _, x := range c.undisturbed.Writes {
			for _, p := range pdTroubles {
				c.try(pdTroubleAtWrite(x.N, p))
			}
		}
		c.logSummary()
	})
}
