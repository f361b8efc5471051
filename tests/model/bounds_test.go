// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// bound is a field that only affects when the operator acts.
type bound struct {
	name string
	// unset removes the field from a spec, a and b set it to two different values.
	unset, a, b func(*spec)
	// Seconds after which the operator acts in each case, or never.
	unsetAfter, aAfter, bAfter int
	// disturb causes a problem, and done reports whether the operator has acted on it.
	disturb func(*Run)
	done    func(*Run) bool
	fault   Fault
}

const (
	never = -1
	// observationTime is how long a run waits for the operator to act.
	observationTime = 700
	// maxDelay is how much later than its bound an action may happen. Stores that lead nothing are restarted first.
	maxDelay = 60
)

func bounds() []bound {
	failover := func(
		name string, at func(*spec) **v1alpha1.FailoverSpec, disturb func(*Run), done func(*Run) bool,
		a, b *v1alpha1.FailoverSpec, aAfter, bAfter int,
	) bound {
		put := func(f *v1alpha1.FailoverSpec) func(*spec) {
			return func(s *spec) { *at(s) = f.DeepCopy() }
		}
		return bound{
			name: name, unset: put(nil), a: put(a), b: put(b), unsetAfter: 300, aAfter: aAfter, bAfter: bAfter,
			disturb: disturb, done: done, fault: Fault{StopsMembers: true},
		}
	}
	period := func(d time.Duration) *v1alpha1.FailoverSpec {
		return &v1alpha1.FailoverSpec{Period: &metav1.Duration{Duration: d}}
	}
	no, zero, one := false, int32(0), int32(1)
	store := func(s *spec) **v1alpha1.FailoverSpec { return &s.Store.Failover }
	pd := func(s *spec) **v1alpha1.FailoverSpec { return &s.PD.Failover }
	loseStore := func(r *Run) { r.World.WipeVolume(naming.Store, 1) }
	losePD := func(r *Run) { r.World.WipeVolume(naming.PD, 1) }
	evict := func(timeout time.Duration, policy v1alpha1.EvictLeaderTimeoutPolicy) func(*spec) {
		return func(s *spec) {
			s.Store.EvictLeaderTimeout, s.Store.EvictLeaderTimeoutPolicy = &metav1.Duration{Duration: timeout}, policy
		}
	}
	timeout, timedOut := upgradeLeadingStores()
	policy, goneOn := upgradeLeadingStores()
	unset := func(s *spec) { s.Store.EvictLeaderTimeout, s.Store.EvictLeaderTimeoutPolicy = nil, "" }
	return []bound{
		failover("store.failover.period", store, loseStore, hasAddedSpare, period(time.Minute),
			period(3*time.Minute), 60, 180),
		failover("store.failover.enabled", store, loseStore, hasAddedSpare,
			&v1alpha1.FailoverSpec{Enabled: &no, Period: period(time.Minute).Period}, period(time.Minute), never, 60),
		failover("store.failover.maxFailoverCount", store, loseStore, hasAddedSpare,
			&v1alpha1.FailoverSpec{MaxFailoverCount: &zero}, &v1alpha1.FailoverSpec{MaxFailoverCount: &one},
			never, 300),
		failover("pd.failover.period", pd, losePD, hasRemovedMember, period(time.Minute), period(3*time.Minute),
			60, 180),
		failover("pd.failover.enabled", pd, losePD, hasRemovedMember,
			&v1alpha1.FailoverSpec{Enabled: &no, Period: period(time.Minute).Period}, period(time.Minute), never, 60),
		failover("pd.failover.maxFailoverCount", pd, losePD, hasRemovedMember,
			&v1alpha1.FailoverSpec{MaxFailoverCount: &zero}, &v1alpha1.FailoverSpec{MaxFailoverCount: &one},
			never, 300),
		{
			name: "store.evictLeaderTimeout", unset: unset, a: evict(time.Minute, v1alpha1.EvictProceed),
			b:          evict(3*time.Minute, v1alpha1.EvictProceed),
			unsetAfter: never, aAfter: 60, bAfter: 180, disturb: timeout, done: timedOut, fault: ignoreLeaderTransfers,
		},
		{
			name: "store.evictLeaderTimeoutPolicy", unset: unset, a: evict(time.Minute, v1alpha1.EvictWait),
			b:          evict(time.Minute, v1alpha1.EvictProceed),
			unsetAfter: never, aAfter: never, bAfter: 60, disturb: policy, done: goneOn, fault: ignoreLeaderTransfers,
		},
	}
}

// hasWritten reports whether the operator has made a certain kind of write.
func hasWritten(r *Run, kind, name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.writes {
		if w.kind() == kind && strings.HasPrefix(w.Name, name) {
			return true
		}
	}
	return false
}

func hasRemovedMember(r *Run) bool { return hasWritten(r, "remove member", "") }
func hasAddedSpare(r *Run) bool {
	return *r.statefulSet(naming.Store).Spec.Replicas > r.Cluster().Spec.Store.Replicas
}

// upgradeLeadingStores returns functions that change the stores' image, and report whether the operator has
// stopped a store that led cells at that time.
func upgradeLeadingStores() (disturb func(*Run), done func(*Run) bool) {
	var led []string
	disturb = func(r *Run) {
		led = nil
		for _, s := range r.World.PD.StoreInfos() {
			if r.World.MovableLeaders(s.ID) > 0 {
				led = append(led, naming.PodAtAddress(sim.Cluster, naming.Store, s.Address))
			}
		}
		assert.NotEmpty(r.T, led)
		r.EditSpec(func(s *spec) { s.Store.Image = "store:2" })
	}
	return disturb, func(r *Run) bool {
		return slices.ContainsFunc(led, func(pod string) bool { return hasWritten(r, "delete pods", pod) })
	}
}

// ignoreLeaderTransfers makes PD accept all leader transfers without carrying them out.
var ignoreLeaderTransfers = Fault{PD: func(_ *Run, next http.Handler) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, q *http.Request) {
		if q.Method == http.MethodGet || !strings.HasPrefix(q.URL.Path, "/pd/api/v1/cells/") {
			next.ServeHTTP(out, q)
			return
		}
		_, _ = out.Write([]byte(`{"code":0,"error":"","value":null}`))
	})
}}

// secondsUntilAction creates a cluster with the first value and then sets the others one by one. It returns
// how many seconds after the following disturbance the operator acts.
func (b *bound) secondsUntilAction(t *testing.T, first func(*spec), others ...func(*spec)) (seconds int) {
	synctest.Test(t, func(t *testing.T) {
		r := newRun(t, &Workload{Name: b.name, Spec: first, MaxSpares: 1, MayStopLeaders: true})
		r.op = r.startOperator()
		defer func() { r.op.stop() }()
		r.createCluster()
		if !r.advanceUntil(startupLimit, r.IsReady) {
			t.Fatal("the cluster does not come up")
		}
		for _, edit := range others {
			r.EditSpec(edit)
			if !r.advanceUntil(startupLimit, r.IsReady) {
				t.Fatalf("an edit is not carried out\n%s", strings.Join(r.describeFailure(), "\n"))
			}
		}
		r.advance(12)
		r.armFault(b.fault)
		b.disturb(r)
		if seconds = never; r.advanceUntil(observationTime, func() bool { return b.done(r) }) {
			seconds = r.Seconds
		}
		assert.Empty(t, r.violations)
	})
	return seconds
}

// Fields that bound decisions take effect when they are set, changed, changed back and unset.
func TestFieldsThatBound(t *testing.T) {
	for _, b := range bounds() {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			tried, failed := 0, 0
			for _, step := range []struct {
				name   string
				first  func(*spec)
				others []func(*spec)
				want   int
				quick  bool
			}{
				{"never set", b.unset, nil, b.unsetAfter, false},
				{"set from the beginning", b.b, nil, b.bAfter, false},
				{"set to A", b.unset, []func(*spec){b.a}, b.aAfter, false},
				{"changed from A to B", b.a, []func(*spec){b.b}, b.bAfter, false},
				{"and back to A", b.a, []func(*spec){b.b, b.a}, b.aAfter, true},
				{"unset", b.a, []func(*spec){b.unset}, b.unsetAfter, true},
			} {
				if !step.quick && !isFullRun() {
					continue
				}
				triedTotal.Add(1)
				tried++
				have := b.secondsUntilAction(t, step.first, step.others...)
				if in := have >= step.want && have <= step.want+maxDelay; step.want == never && have != never ||
					step.want != never && !in {
					failed++
					t.Errorf("%s: the operator acts after %d s, and was to after %d (%d: not in %d s)",
						step.name, have, step.want, never, observationTime)
				}
			}
			t.Logf("%s, fields that bound decisions: %d of %d schedules tried, %d failed", b.name, tried, tried, failed)
		})
	}
}
