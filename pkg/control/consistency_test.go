// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func newPod(cluster, version string, uid types.UID) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "ns", Name: cluster + "-pod", ResourceVersion: version, UID: uid,
		Labels: map[string]string{naming.LabelInstance: cluster},
	}}
}

func lookupReturning(o metav1.Object) Lookup { return func(Ref) metav1.Object { return o } }

var demoKey, podRef = types.NamespacedName{Namespace: "ns", Name: "demo"}, Ref{Kind: "Pod", Name: "demo-pod"}

func TestEnsureReady(t *testing.T) {
	terminating := newPod("demo", "10", "a")
	terminating.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)}
	written := func(version string) func(*ConsistencyTracker) {
		return func(p *ConsistencyTracker) { p.wroteAt("Pod", newPod("demo", version, "a")) }
	}
	deleted := func(p *ConsistencyTracker) { p.recordDeletion("Pod", newPod("demo", "10", "a")) }
	tests := map[string]struct {
		note    func(*ConsistencyTracker)
		cached  metav1.Object
		settled bool
	}{
		"nothing written":                  {note: func(*ConsistencyTracker) {}, settled: true},
		"a write, nothing cached":          {note: written("10")},
		"a write, an older version cached": {note: written("10"), cached: newPod("demo", "9", "a")},
		"a write, its version cached":      {note: written("10"), cached: newPod("demo", "10", "a"), settled: true},
		"a write, a newer version cached":  {note: written("9"), cached: newPod("demo", "10", "a"), settled: true},
		"versions are numbers, not text":   {note: written("100"), cached: newPod("demo", "20", "a")},
		"two writes, the first cached": {
			note: func(p *ConsistencyTracker) { written("10")(p); written("11")(p) }, cached: newPod("demo", "10", "a"),
		},
		"two writes, the second cached": {
			note: func(p *ConsistencyTracker) { written("10")(p); written("11")(p) }, cached: newPod("demo", "11", "a"),
			settled: true,
		},
		"a deletion, still cached":   {note: deleted, cached: newPod("demo", "10", "a")},
		"a deletion, changed since":  {note: deleted, cached: newPod("demo", "11", "a")},
		"a deletion, gone":           {note: deleted, settled: true},
		"a deletion, on its way out": {note: deleted, cached: terminating, settled: true},
		"a deletion, replaced":       {note: deleted, cached: newPod("demo", "11", "b"), settled: true},
		"a write and a deletion, still cached": {
			note: func(p *ConsistencyTracker) { written("10")(p); deleted(p) }, cached: newPod("demo", "10", "a"),
		},
		"a deletion and a new object, not cached": {
			note: func(p *ConsistencyTracker) { deleted(p); p.wroteAt("Pod", newPod("demo", "12", "b")) },
		},
		"another cluster's write": {
			note: func(p *ConsistencyTracker) { p.wroteAt("Pod", newPod("other", "10", "a")) }, settled: true,
		},
		"an object of no cluster": {
			note: func(p *ConsistencyTracker) {
				p.wroteAt("Pod", &corev1.Pod{
					ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "x", ResourceVersion: "1"},
				})
			},
			settled: true,
		},
		"an answer without a version": {note: written(""), settled: true},
		"a version that is no number": {note: written("abc"), settled: true},
		"the status of the cluster": {
			note: func(p *ConsistencyTracker) {
				p.wroteClusterAt(&v1alpha1.CellCluster{
					ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo", ResourceVersion: "7"},
				})
			},
			cached: newPod("demo", "6", "a"),
		},
		"forgotten": {note: func(p *ConsistencyTracker) { written("10")(p); p.Clear(demoKey) }, settled: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			p := NewConsistencyTracker(time.Now)
			test.note(p)
			settled, waiting := p.EnsureReady(demoKey, lookupReturning(test.cached))
			assert.Equal(t, test.settled, settled)
			if settled {
				assert.Zero(t, waiting)
				again, _ := p.EnsureReady(demoKey, lookupReturning(nil))
				assert.True(t, again, "what was seen is not awaited again")
			} else {
				assert.NotZero(t, waiting)
			}
		})
	}
}

// All writes must be visible, and EnsureReady names one that is not.
func TestEnsureReadyNamesUnseenWrite(t *testing.T) {
	p := NewConsistencyTracker(time.Now)
	p.wroteAt("Service", newPod("demo", "5", "a"))
	p.wroteAt("Pod", newPod("demo", "10", "a"))
	settled, waiting := p.EnsureReady(demoKey, lookupReturning(newPod("demo", "7", "a")))
	assert.False(t, settled)
	assert.Equal(t, podRef, waiting)
	settled, _ = p.EnsureReady(demoKey, lookupReturning(newPod("demo", "10", "a")))
	assert.True(t, settled)
}

// A write that never shows up, because somebody deleted the object at once, does not block the cluster for
// ever.
func TestExpectationTimesOut(t *testing.T) {
	clock := clocktesting.NewFakePassiveClock(time.Unix(0, 0))
	p := NewConsistencyTracker(clock.Now)
	p.wroteAt("Pod", newPod("demo", "10", "a"))
	clock.SetTime(clock.Now().Add(29 * time.Second))
	settled, waiting := p.EnsureReady(demoKey, lookupReturning(nil))
	assert.False(t, settled)
	assert.Equal(t, podRef, waiting)
	p.wroteAt("Service", newPod("demo", "11", "a")) // a newer write has its own timeout
	clock.SetTime(clock.Now().Add(time.Second))
	settled, waiting = p.EnsureReady(demoKey, lookupReturning(nil))
	assert.False(t, settled)
	assert.Equal(t, "Service", waiting.Kind)
	clock.SetTime(clock.Now().Add(30 * time.Second))
	settled, _ = p.EnsureReady(demoKey, lookupReturning(nil))
	assert.True(t, settled)
}

// An object that has left the caches after a write does not block its cluster.
func TestClearObject(t *testing.T) {
	for version, settled := range map[string]bool{"9": false, "10": true, "11": true} {
		p := NewConsistencyTracker(clocktesting.NewFakePassiveClock(time.Unix(1, 0)).Now)
		p.wroteAt("Pod", newPod("demo", "10", "a"))
		p.ClearObject(newPod("demo", version, "a"))
		got, _ := p.EnsureReady(demoKey, lookupReturning(nil))
		assert.Equal(t, settled, got, "gone at version %s", version)
	}
}
