// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"maps"
	"regexp"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/record"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// eventRepeatPause is how long an event must not have occurred before it is recorded again.
const eventRepeatPause = 10 * time.Minute

// eventReporter records an Event for each new step of an operation, whether it acts or waits, and for each
// new problem. Operations record themselves what they have done.
type eventReporter struct {
	events record.EventRecorder
	now    func() time.Time

	mu       sync.Mutex
	reported map[types.NamespacedName]map[eventKey]time.Time
}

// eventKey identifies a recorded event.
type eventKey struct{ reason, target, message string }

func newEventReporter(events record.EventRecorder, now func() time.Time) *eventReporter {
	return &eventReporter{events: events, now: now, reported: map[types.NamespacedName]map[eventKey]time.Time{}}
}

// report records an Event for everything that is new in a result.
func (e *eventReporter) report(object *v1alpha1.CellCluster, r manager.Result) {
	k := types.NamespacedName{Namespace: object.Namespace, Name: object.Name}
	if o := r.Operation; o != nil && e.isNew(k, o.Type, o.Target, o.Message) {
		e.events.Event(object, corev1.EventTypeNormal, o.Type, o.Message)
	}
	for _, p := range r.Problems {
		// The text after a colon comes from a container or a server, and any part of it may change. The text
		// after the name of a field does not.
		what, _, _ := strings.Cut(p.Message, ": ")
		if strings.HasPrefix(p.Message, "spec.") {
			what = p.Message
		}
		if e.isNew(k, p.Reason, "", what) {
			e.events.Event(object, corev1.EventTypeWarning, p.Reason, p.Message)
		}
	}
}

// numbers matches counts and durations in messages. They are removed before messages are compared, since a
// changed number is no news. Digits in names are kept.
var numbers = regexp.MustCompile(`(^|[^-\w])[0-9][\w.]*`)

// isNew reports whether an event has not occurred recently, and remembers that it occurred now.
func (e *eventReporter) isNew(k types.NamespacedName, reason, target, message string) bool {
	what := eventKey{reason, target, numbers.ReplaceAllString(message, "$1")}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.now()
	reported := e.reported[k]
	if reported == nil {
		reported = map[eventKey]time.Time{}
		e.reported[k] = reported
	}
	maps.DeleteFunc(reported, func(_ eventKey, at time.Time) bool { return now.Sub(at) >= eventRepeatPause })
	_, known := reported[what]
	reported[what] = now // not recorded again while it lasts
	return !known
}

func (e *eventReporter) forget(k types.NamespacedName) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.reported, k)
}
