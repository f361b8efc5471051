// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/record"

	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// recordedEvent is a Kubernetes Event that an operator has recorded.
type recordedEvent struct {
	second int
	text   string
}

// eventRecorder records the Events of an operator until the operator is dead.
type eventRecorder struct{ operator *operator }

var _ record.EventRecorder = eventRecorder{}

// Event implements record.EventRecorder.
func (t eventRecorder) Event(_ runtime.Object, _, reason, message string) {
	if t.operator.dead.Load() {
		return
	}
	r := t.operator.run
	r.mu.Lock()
	rest := r.atRest
	if r.armed {
		r.recordedEvents = append(r.recordedEvents, recordedEvent{r.Seconds, reason + ": " + message})
	}
	r.mu.Unlock()
	if rest {
		r.reportViolation("an Event at rest, which is a write, too: %s: %s", reason, message)
	}
}

// Eventf implements record.EventRecorder.
func (t eventRecorder) Eventf(o runtime.Object, kind, reason, format string, args ...any) {
	t.Event(o, kind, reason, fmt.Sprintf(format, args...))
}

// AnnotatedEventf implements record.EventRecorder.
func (t eventRecorder) AnnotatedEventf(
	o runtime.Object, _ map[string]string, kind, reason, format string, args ...any,
) {
	t.Event(o, kind, reason, fmt.Sprintf(format, args...))
}

// writesThatNeedEvents are the kinds of writes that an Event must explain, besides destructive writes.
var writesThatNeedEvents = []string{
	"patch statefulsets", "patch deployments", "patch services", "patch poddisruptionbudgets",
	"patch horizontalpodautoscalers", "patch networkpolicies",
	sim.AddMember + " member", sim.InitCluster + " system",
}

// writesWithoutEvent returns the writes that no Event explains at about the same time. For a deletion the
// Event must name the object. A retried write, as etcd may require, needs only one Event.
func (o *Outcome) writesWithoutEvent() []Write {
	var out []Write
	for _, w := range o.Writes {
		if !w.isDestructive() && !slices.Contains(writesThatNeedEvents, w.kind()) {
			continue
		}
		if !slices.ContainsFunc(o.RecordedEvents, func(x recordedEvent) bool {
			near := x.second >= w.Second-10 && x.second <= w.Second+2
			return near && (w.Verb != "delete" || strings.Contains(x.text, strings.TrimPrefix(w.Name, "data-")))
		}) {
			out = append(out, w)
		}
	}
	return out
}
