// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// Steps and problems are recorded once, and again if they come back after a while.
func TestEventReporter(t *testing.T) {
	step := func(target, message string) manager.Result {
		return manager.Result{
			Operation: &v1alpha1.Operation{Type: v1alpha1.ReasonScaling, Target: target, Message: message},
		}
	}
	problem := func(message string) manager.Result {
		return manager.Result{Problems: []manager.Cause{{Reason: v1alpha1.ReasonPodFailing, Message: message}}}
	}
	const refused = "cannot remove 1 of 4 stores: 2 stores would remain up"
	now := ct.Now()
	events := &ct.Events{}
	e := newEventReporter(events, func() time.Time { return now })
	for _, x := range []struct {
		why    string
		after  time.Duration
		result manager.Result
		want   string // "" if no event is expected
	}{
		{why: "a refusal", result: step("demo-store-3", refused), want: "Normal Scaling: " + refused},
		{why: "the same", after: time.Minute, result: step("demo-store-3", refused)},
		{
			why: "another number", after: time.Minute,
			result: step("demo-store-3", "cannot remove 1 of 4 stores: 1 stores would remain up"),
		},
		{why: "nothing", after: time.Minute, result: manager.Result{}},
		{
			why: "another sentence", result: step("demo-store-3", "removing store 4 in pod demo-store-3"),
			want: "Normal Scaling: removing store 4 in pod demo-store-3",
		},
		{
			why: "another pod", result: step("demo-store-2", "removing store 3 in pod demo-store-2"),
			want: "Normal Scaling: removing store 3 in pod demo-store-2",
		},
		{why: "the step is refused again soon", after: 5 * time.Minute, result: step("demo-store-3", refused)},
		{
			why: "for so long that it is told again", after: eventRepeatPause, result: step("demo-store-3", refused),
			want: "Normal Scaling: " + refused,
		},
		{
			why: "a problem", result: problem("pod demo-pd-0: no such image"),
			want: "Warning PodFailing: pod demo-pd-0: no such image",
		},
		{
			why: "the problem lasts", after: eventRepeatPause - time.Second,
			result: problem("pod demo-pd-0: no such image"),
		},
		{
			why: "the problem lasts, in other words", after: eventRepeatPause - time.Second,
			result: problem("pod demo-pd-0: pull of image failed"),
		},
		{
			why: "the same of another pod", result: problem("pod demo-pd-1: no such image"),
			want: "Warning PodFailing: pod demo-pd-1: no such image",
		},
		{
			why: "a time", result: problem("PD has given no answer for 21s: timeout"),
			want: "Warning PodFailing: PD has given no answer for 21s: timeout",
		},
		{
			why: "a field", result: problem(`spec.pd.storageClassName: StorageClass "a" does not exist`),
			want: `Warning PodFailing: spec.pd.storageClassName: StorageClass "a" does not exist`,
		},
		{
			why: "another value of it", after: time.Minute,
			result: problem(`spec.pd.storageClassName: StorageClass "b" does not exist`),
			want:   `Warning PodFailing: spec.pd.storageClassName: StorageClass "b" does not exist`,
		},
		{why: "a longer time", after: time.Minute, result: problem("PD has given no answer for 1m21s: timeout")},
	} {
		now = now.Add(x.after)
		before := len(events.All())
		e.report(ct.Cluster("demo"), x.result)
		told := events.All()[before:]
		if x.want == "" {
			assert.Empty(t, told, x.why)
		} else {
			assert.Equal(t, []string{x.want}, told, x.why)
		}
	}
	e.forget(types.NamespacedName{Namespace: ct.Namespace, Name: "demo"})
	assert.Empty(t, e.reported)
}
