// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// workload is a planned change to a cluster.
type workload struct {
	name string
	// manifest is the initial cluster. If it is empty, the workload creates the cluster.
	manifest string
	// extraEdit changes the initial cluster. It may be nil.
	extraEdit Edit
	// act replaces edits. It must wait for its effect, after which the cluster becomes ready again.
	act func(*Lab)
	// edits are made one by one, each after the previous one has been carried out.
	edits []Edit
	// wait runs between an edit and the wait for readiness. It may be nil.
	wait func(*Lab)
}

var workloads = []workload{
	{name: "create", edits: []Edit{nil}},
	{
		name: "upgrade of all", manifest: ReplicatedCluster,
		edits: []Edit{
			All(Set("spec.pd.image", "pd:2"), Set("spec.store.image", "store:2"), Set("spec.proxy.image", "proxy:2")),
		},
	},
	{name: "PD 1 to 3", manifest: MinimalCluster, edits: []Edit{Set("spec.pd.replicas", "3")}},
	{
		name: "PD 3 to 5 to 3", manifest: ReplicatedCluster,
		edits: []Edit{Set("spec.pd.replicas", "5"), Set("spec.pd.replicas", "3")},
	},
	{name: "stores 3 to 4", manifest: ReplicatedCluster, edits: []Edit{Set("spec.store.replicas", "4")}},
	{
		name: "stores 2 to 1", manifest: MinimalCluster,
		edits: []Edit{Set("spec.store.replicas", "2"), Set("spec.store.replicas", "1")},
	},
	{name: "volumes grow", manifest: MinimalCluster, edits: []Edit{
		All(Set("spec.pd.requests", "{storage: 2Gi}"), Set("spec.store.requests", "{storage: 20Gi}")),
	}},
	{
		name: "autoscaling on and off", manifest: MinimalCluster,
		edits: []Edit{
			Set("spec.proxy.autoscaling", "{minReplicas: 2, maxReplicas: 3}"), Unset("spec.proxy.autoscaling"),
		},
	},
	{
		name: "a bad image and its repair", manifest: ReplicatedCluster,
		edits: []Edit{Set("spec.store.image", "missing/store:2"), Set("spec.store.image", "store:3")},
		wait: func(l *Lab) {
			if l.GetCluster().Spec.Store.Image == "missing/store:2" {
				l.AwaitDegraded("PodFailing", "ImagePullBackOff")
			}
		},
	},
	{
		name: "pause and unpause", manifest: MinimalCluster,
		edits: []Edit{All(Set("spec.paused", "true"), Set("spec.pd.image", "pd:2")), Set("spec.paused", "false")},
		wait: func(l *Lab) {
			if l.GetCluster().Spec.Paused {
				time.Sleep(300 * time.Millisecond) // nothing happens that could be waited for
			}
		},
	},
	newReplacement("a store is replaced on request", "demo-store-1", (*Lab).RequestReplacement),
	newReplacement("a PD is replaced on request", "demo-pd-1", (*Lab).RequestReplacement),
	newReplacement("a store loses its data", "demo-store-1", (*Lab).WipeVolume),
	newReplacement("a PD loses its data", "demo-pd-1", (*Lab).WipeVolume),
}

// newReplacement returns a workload that ends with another member in a pod.
func newReplacement(name, pod string, act func(*Lab, string)) workload {
	return workload{name: name, manifest: ReplicatedCluster, extraEdit: shortFailover, act: func(l *Lab) {
		before := memberID(l.GetCluster(), pod)
		act(l, pod)
		l.AwaitCluster(pod+" is another member", func(c *v1alpha1.CellCluster) bool {
			now := memberID(c, pod)
			return now != "" && now != before
		})
	}}
}

// memberID returns the ID of the PD member or store in a pod. It returns "" if PD knows none,
// or both an old and a new store.
func memberID(c *v1alpha1.CellCluster, pod string) string {
	id := c.Status.PD.Members[pod].ID
	for store, s := range c.Status.Store.Stores {
		if s.PodName == pod {
			if id != "" {
				return ""
			}
			id = store
		}
	}
	return id
}

// shortFailover replaces failed members after a few seconds.
var shortFailover = All(Set("spec.pd.failover", "{period: 4s}"), Set("spec.store.failover", "{period: 4s}"))

// expandableVolumes selects a storage class with expandable volumes.
var expandableVolumes = All(Set("spec.pd.storageClassName", Growing), Set("spec.store.storageClassName", Growing))

// prepare brings the cluster to the initial state of the workload and stops the operator.
func (w *workload) prepare(t *testing.T) *Lab {
	l := plane.NewLab(t)
	if w.manifest != "" {
		l.StartOperator(nil)
		l.CreateCluster(w.manifest, expandableVolumes, w.initialEdit())
		l.AwaitReady()
		l.AwaitQuiet()
		l.CrashOperator()
	}
	return l
}

func (w *workload) initialEdit() Edit {
	if w.extraEdit == nil {
		return All()
	}
	return w.extraEdit
}

// run runs the workload. The operator may be replaced meanwhile.
func (w *workload) run(l *Lab) {
	if w.act != nil {
		w.act(l)
		l.AwaitReady()
		return
	}
	for i, edit := range w.edits {
		if w.manifest == "" {
			l.CreateCluster(ReplicatedCluster, expandableVolumes)
		} else {
			l.EditCluster(edit)
		}
		if w.wait != nil {
			w.wait(l)
		}
		if w.wait == nil || i == len(w.edits)-1 {
			l.AwaitReady()
		}
	}
}

// runUndisturbed returns the final state and the writes of an undisturbed run.
func (w *workload) runUndisturbed(t *testing.T) (State, []string) {
	l := w.prepare(t)
	o := l.StartOperator(nil)
	w.run(l)
	writes := o.Writes()
	l.CheckAtRest()
	return l.State(), writes
}

// runDisturbed runs the workload under a rule, and requires the same final state as in the undisturbed run.
func (w *workload) runDisturbed(t *testing.T, want State, rule func() Rule, meanwhile func(*Lab) (stop func())) {
	t.Helper()
	l := w.prepare(t)
	var r Rule
	if rule != nil {
		r = rule()
	}
	l.StartOperator(r)
	stop := func() {}
	if meanwhile != nil {
		stop = meanwhile(l)
	}
	w.run(l)
	stop()
	l.operator.SetRule(nil)
	l.CheckAtRest()
	CheckSameState(t, want, l.State(), "the end")
}

// Each workload ends in the same state, whatever happens to the operator or its requests. Package model combines
// all faults with all workloads in memory. A quick run therefore tries each fault only once, to see how a real API
// server and its clients take it.
func TestWorkloads(t *testing.T) {
	t.Parallel()
	for i, w := range workloads {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			want, writes := w.runUndisturbed(t)
			t.Logf("%d writes", len(writes))
			answered, cut, crashed := NewTally(t, w.name, "answers of an API server"),
				NewTally(t, w.name, "watches cut on an API server"), NewTally(t, w.name, "crash on an API server")
			faults := 0
			try := func(tally *Tally, name string, do func(t *testing.T)) {
				if faults++; !isFullRun() && faults != i+1 {
					return
				}
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					tally.Count(t, 1)
					do(t)
				})
			}
			for _, answer := range failureRules {
				try(answered, answer.name, func(t *testing.T) { w.runDisturbed(t, want, answer.rule, nil) })
			}
			try(cut, "watches are cut", func(t *testing.T) { w.runDisturbed(t, want, nil, cutWatches) })
			for _, crash := range crashPoints(len(writes)) {
				try(crashed, crash.String(), func(t *testing.T) { w.runWithCrash(t, want, crash) })
			}
		})
	}
}

// crashPoint is the moment when the operator crashes: instead of or after its n-th write.
type crashPoint struct {
	write int
	after bool
}

func (c crashPoint) String() string {
	if c.after {
		return fmt.Sprintf("crash after write %d", c.write)
	}
	return fmt.Sprintf("crash instead of write %d", c.write)
}

// crashPoints returns two crash points, or many in a full run.
func crashPoints(writes int) []crashPoint {
	if !isFullRun() {
		return []crashPoint{{(writes + 1) / 2, false}, {(writes + 1) / 2, true}}
	}
	var out []crashPoint
	for i := 1; i <= writes; i += 3 {
		out = append(out, crashPoint{i, len(out)%2 == 0})
	}
	return out
}

// runWithCrash runs the workload with a crash of the operator, followed by a restart.
func (w *workload) runWithCrash(t *testing.T, want State, at crashPoint) {
	var crashed atomic.Bool
	w.runDisturbed(t, want, func() Rule {
		return func(q Request) Verdict {
			if q.Write != at.write {
				return Verdict{}
			}
			crashed.Store(true)
			return Verdict{Lost: true, Done: at.after, Kill: true}
		}
	}, func(l *Lab) func() {
		over, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			for {
				select {
				case <-over:
					return
				case <-time.After(pollInterval):
				}
				if crashed.Load() {
					l.CrashOperator()
					l.StartOperator(nil)
					return
				}
			}
		}()
		return func() {
			close(over)
			<-done
		}
	})
}

// failureRules fail some requests of every kind of write.
var failureRules = []struct {
	name string
	rule func() Rule
}{
	{"conflicts", everyThirdWrite(Verdict{Status: http.StatusConflict})},
	{"too many requests", everyThirdWrite(Verdict{Status: http.StatusTooManyRequests})},
	{"internal errors", everyThirdWrite(Verdict{Status: http.StatusInternalServerError})},
	{"lost answers", everyThirdWrite(Verdict{Lost: true, Done: true})},
	{"time-outs after the write", everyThirdWrite(Verdict{Status: http.StatusGatewayTimeout, Done: true})},
}

// everyThirdWrite applies a verdict to every third write of each verb and resource, beginning with the first.
func everyThirdWrite(v Verdict) func() Rule {
	return func() Rule {
		seen := map[string]int{}
		return func(q Request) Verdict {
			if q.Write == 0 {
				return Verdict{}
			}
			n := seen[q.Request.String()]
			seen[q.Request.String()]++
			if n%3 == 0 {
				return v
			}
			return Verdict{}
		}
	}
}

// cutWatches ends all watches three times. After each time client-go waits longer before it lists
// again, for up to half a minute.
func cutWatches(l *Lab) func() {
	over, done := make(chan struct{}), make(chan struct{})
	o, cut := l.operator, 0
	l.WaitUntil(func() bool {
		cut += o.CutWatches()
		return cut > 0
	}, func() string { return "a watch is open" })
	go func() {
		defer close(done)
		for range 2 {
			select {
			case <-over:
				return
			case <-time.After(1500 * time.Millisecond):
				cut += o.CutWatches()
			}
		}
	}()
	return func() {
		close(over)
		<-done
		l.T.Logf("%d watches were cut", cut)
	}
}
