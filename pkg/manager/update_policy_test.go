// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	. "github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// windows returns a policy with windows of an hour each.
func windows(zone string, schedules ...string) *v1alpha1.UpdatePolicy {
	p := &v1alpha1.UpdatePolicy{Mode: v1alpha1.AutomaticUpdates}
	for _, s := range schedules {
		p.Windows = append(p.Windows, v1alpha1.UpdateWindow{
			Schedule: s, Duration: metav1.Duration{Duration: time.Hour}, Timezone: zone,
		})
	}
	return p
}

func TestDecideUpdates(t *testing.T) {
	const berlin, newYork, lordHowe = "Europe/Berlin", "America/New_York", "Australia/Lord_Howe"
	tests := map[string]struct {
		policy *v1alpha1.UpdatePolicy
		now    string
		opens  string // "" if updates may begin now
	}{
		"no policy":  {now: "2026-03-04T12:00:00Z"},
		"no windows": {policy: windows(""), now: "2026-03-04T12:00:00Z"},
		"before a window": {
			policy: windows("", "0 2 * * *"), now: "2026-03-04T01:59:59Z", opens: "2026-03-04T02:00:00Z",
		},
		"it opens":        {policy: windows("", "0 2 * * *"), now: "2026-03-04T02:00:00Z"},
		"its last moment": {policy: windows("", "0 2 * * *"), now: "2026-03-04T02:59:59.999Z"},
		"it closes": {
			policy: windows("", "0 2 * * *"), now: "2026-03-04T03:00:00Z", opens: "2026-03-05T02:00:00Z",
		},
		"one closes while another is open": {
			policy: windows("", "0 2 * * *", "30 2 * * *"), now: "2026-03-04T03:00:00Z",
		},
		"the next of several": {
			policy: windows("", "0 9 * * *", "0 5 * * *", "0 7 * * *"), now: "2026-03-04T03:00:00Z",
			opens: "2026-03-04T05:00:00Z",
		},
		"windows that overlap themselves": {policy: windows("", "*/10 * * * *"), now: "2026-03-04T03:05:00Z"},
		"a day of the week": {
			policy: windows("", "0 2 * * SAT"), now: "2026-03-04T12:00:00Z", opens: "2026-03-07T02:00:00Z",
		},
		"a time zone": {
			policy: windows(berlin, "0 2 * * *"), now: "2026-03-04T00:59:59Z", opens: "2026-03-04T01:00:00Z",
		},
		"the time zone of the cluster": {policy: windows("", "0 2 * * *"), now: "2026-03-04T02:00:00Z"},
		"Berlin, spring: before the gap": {
			policy: windows(berlin, "30 2 * * *"), now: "2026-03-29T00:59:59Z", opens: "2026-03-29T01:00:00Z",
		},
		"Berlin, spring: instead of 2:30": {policy: windows(berlin, "30 2 * * *"), now: "2026-03-29T01:00:00Z"},
		"Berlin, spring: an hour later": {
			policy: windows(berlin, "30 2 * * *"), now: "2026-03-29T02:00:00Z", opens: "2026-03-30T00:30:00Z",
		},
		"Berlin, autumn: the first 2:30": {
			policy: windows(berlin, "30 2 * * *"), now: "2026-10-25T00:30:00Z", opens: "2026-10-25T01:30:00Z",
		},
		"Berlin, autumn: the second 2:30": {policy: windows(berlin, "30 2 * * *"), now: "2026-10-25T01:30:00Z"},
		"Berlin, autumn: an hour later": {
			policy: windows(berlin, "30 2 * * *"), now: "2026-10-25T02:30:00Z", opens: "2026-10-26T01:30:00Z",
		},
		"New York, spring: before the gap": {
			policy: windows(newYork, "30 2 * * *"), now: "2026-03-08T06:59:59Z", opens: "2026-03-08T07:00:00Z",
		},
		"New York, spring: instead of 2:30": {policy: windows(newYork, "30 2 * * *"), now: "2026-03-08T07:00:00Z"},
		"New York, autumn: the first 1:30":  {policy: windows(newYork, "30 1 * * *"), now: "2026-11-01T05:30:00Z"},
		"New York, autumn: the second 1:30": {
			policy: windows(newYork, "30 1 * * *"), now: "2026-11-01T06:30:00Z", opens: "2026-11-02T06:30:00Z",
		},
		"Lord Howe, spring: half an hour is gone": {
			policy: windows(lordHowe, "15 2 * * *"), now: "2026-10-03T15:29:59Z", opens: "2026-10-03T15:30:00Z",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := controllertest.Cluster("demo")
			c.Spec.UpdatePolicy = test.policy
			now, err := time.Parse(time.RFC3339, test.now)
			require.NoError(t, err)
			gate := DecideUpdates(c, now)
			assert.False(t, gate.Invalid, gate.Held)
			if test.opens == "" {
				assert.Equal(t, UpdateGate{}, gate)
				return
			}
			assert.Equal(t, test.opens, gate.Opens.UTC().Format(time.RFC3339))
			assert.Contains(t, gate.Held, "to begin now, run kubectl cell approve demo")
		})
	}
}

func TestWindowsInTimezoneOfCluster(t *testing.T) {
	c := controllertest.Cluster("demo")
	c.Spec.Timezone, c.Spec.UpdatePolicy = "Asia/Shanghai", windows("", "0 2 * * SAT")
	assert.Equal(t,
		"the next window opens on Saturday, 2026-03-07 at 02:00 CST; to begin now, run kubectl cell approve demo",
		DecideUpdates(c, controllertest.Now()).Held)
}

// A sync asks many times whether updates are held back.
func TestWindowsAreParsedOnce(t *testing.T) {
	c := controllertest.Cluster("demo")
	c.Spec.UpdatePolicy = windows("Europe/Berlin", "0 2 * * *", "0 3 * * *")
	assert.Less(t, testing.AllocsPerRun(10, func() { DecideUpdates(c, controllertest.Now()) }), 20.)
}

// An approval holds until the status records its end, whatever is edited meanwhile.
func TestApproval(t *testing.T) {
	for _, p := range []*v1alpha1.UpdatePolicy{{Mode: v1alpha1.ManualUpdates}, windows("", "0 2 * * *")} {
		c := controllertest.Cluster("demo")
		c.Spec.UpdatePolicy = p
		assert.Contains(t, DecideUpdates(c, controllertest.Now()).Held, "run kubectl cell approve demo")
		ApproveUpdates(c, controllertest.Now())
		c.Generation++
		assert.Equal(t, UpdateGate{}, DecideUpdates(c, controllertest.Now()))
		c.Status.FinishedApproval = c.Annotations[naming.AnnotationApproved]
		assert.NotEmpty(t, DecideUpdates(c, controllertest.Now()).Held)
		ApproveUpdates(c, controllertest.Now().Add(time.Second))
		assert.Equal(t, UpdateGate{}, DecideUpdates(c, controllertest.Now()))
	}
}

// An approval ends when the operator is known to have nothing left to do.
func TestEndsApproval(t *testing.T) {
	for name, test := range map[string]struct {
		result   Result
		state    []controllertest.StateModifier
		schedule string
		ends     bool
	}{
		"all is done":             {ends: true},
		"an operation goes on":    {result: Result{Operation: &v1alpha1.Operation{}}},
		"a pod is being repaired": {result: Result{Repairs: true}},
		"PD does not answer":      {state: []controllertest.StateModifier{controllertest.Unreachable}},
		"the windows are invalid": {schedule: "0 0 30 2 *"},
	} {
		c := controllertest.Cluster("demo", controllertest.Bootstrapped)
		c.Spec.UpdatePolicy = windows("", cmp.Or(test.schedule, "0 2 * * *"))
		state := controllertest.PDState(c,
			append([]controllertest.StateModifier{controllertest.Stores(3)}, test.state...)...)
		ends := func() bool { return test.result.EndsApproval(controllertest.Settled(c).Observe(c, state)) }
		assert.False(t, ends(), "%s, but nothing is approved", name)
		ApproveUpdates(c, controllertest.Now())
		assert.Equal(t, test.ends, ends(), name)
	}
}

// Windows that make no sense hold everything back, whatever was approved, and the message names the remedy.
func TestInvalidWindows(t *testing.T) {
	for want, p := range map[string]*v1alpha1.UpdatePolicy{
		`spec.updatePolicy.windows[1].schedule: "0 25 * * *" is not a cron schedule: `: windows("",
			"* * * * *", "0 25 * * *"),
		`spec.updatePolicy.windows[0].schedule: "0 0 30 2 *" never matches a date`: windows("", "0 0 30 2 *"),
		`spec.updatePolicy.windows[0].timezone: there is no time zone "Mars"; use a name such as`: windows("Mars",
			"* * * * *"),
		`spec.updatePolicy.windows[0].timezone: there is no time zone "Local"; use a name such as`: windows("Local",
			"* * * * *"),
	} {
		c := controllertest.Cluster("demo")
		c.Spec.UpdatePolicy = p
		ApproveUpdates(c, controllertest.Now())
		gate := DecideUpdates(c, controllertest.Now())
		assert.True(t, gate.Invalid)
		assert.Contains(t, gate.Held, want)
	}
}

// The next sync comes when the window opens, or earlier in case the clock is set.
func TestRequeueForWindow(t *testing.T) {
	for schedule, want := range map[string]time.Duration{
		"6 5 * * *": time.Hour, "16 5 * * *": 10*time.Minute - 7*time.Second,
	} {
		c := controllertest.Cluster("demo")
		c.Spec.UpdatePolicy = windows("", schedule)
		c.Spec.UpdatePolicy.Windows[0].Duration.Duration = time.Second
		r := Result{Held: []string{"restart demo-pd-0", "remove demo-store-3"}}
		r.ReportHeldUpdates(&observed.Cluster{Object: c, Now: controllertest.Now()})
		assert.Equal(t, want, r.RequeueAfter)
		assert.Contains(t, r.Waits[0].Message,
			"waiting to restart demo-pd-0, and to remove demo-store-3: the next window opens on ")
	}
}

func TestListNames(t *testing.T) {
	pods := func(ordinals ...int32) (out []string) {
		for _, i := range ordinals {
			out = append(out, naming.Pod("demo", naming.Store, i))
		}
		return out
	}
	assert.Equal(t, "demo-store-1", ListNames(pods(1)))
	assert.Equal(t, "demo-store-0 and demo-store-1", ListNames(pods(0, 1)))
	assert.Equal(t, "demo-store-0 to demo-store-2, demo-store-9 and demo-store-11", ListNames(pods(0, 1, 2, 9, 11)))
}

// The operator's image has no /etc/localtime. Go then calls the local time zone "UTC", like the default of the spec.
func TestWindowsWorkInTheZoneOfTheOperator(t *testing.T) {
	before := time.Local
	t.Cleanup(func() { time.Local = before })
	time.Local = time.FixedZone("UTC", 0)
	c := controllertest.Cluster("demo")
	c.Spec.UpdatePolicy = windows("", "7 7 7 7 *")
	assert.False(t, DecideUpdates(c, controllertest.Now()).Invalid)
}
