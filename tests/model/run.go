// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"cmp"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

const (
	launcherImage = "cell-operator:1"
	// nodeCount is enough to keep five members apart, plus a spare node.
	nodeCount = 6
	// startupLimit is how many seconds a cluster may take to become ready.
	startupLimit = 300
	// recoveryLimit is how many seconds a run may take after its last disturbance.
	recoveryLimit = 1800
)

// Run is a single run of a workload.
type Run struct {
	T        testing.TB
	API      *sim.API
	World    *sim.World
	Workload *Workload
	// Seconds is the time since the workload began.
	Seconds int

	fault     Fault
	op        *operator
	operators int
	// replacedOperators are operators that still run although another one has taken over.
	replacedOperators []*operator

	// recorder turns what the operator does into the steps of a plan. It may be nil.
	recorder *plan.Recorder

	mu             sync.Mutex
	armed          bool
	startVersion   int // latest resource version when the workload began
	writes         []Write
	recordedEvents []recordedEvent
	violations     []string
	// statusWrittenAt is what a real API server notes in the managed fields of the CellCluster.
	statusWrittenAt time.Time
	// missingSince holds the second in which each missing PD or store pod was first missed. stoppedByOperator
	// holds the missing pods that the operator deleted.
	missingSince      map[string]int
	stoppedByOperator map[string]bool
	// hasServed holds the PD and store pods that have been ready at least once.
	hasServed map[string]bool
	// membersStopped is set if the workload or the fault stops members, so that the operator is not to blame.
	membersStopped bool
	atRest         bool // any write is a violation
	// drainingNode is the node that is being drained, or "".
	drainingNode     string
	unrelatedObjects int
	// seesOldView is set while the operator sees an old state of Kubernetes, and cannot know of later edits.
	seesOldView bool
	// suspended is set from the suspension of the cluster until PD has a quorum again.
	suspended bool
	// pausedFor is how many seconds the cluster has been paused.
	pausedFor int
	// maxRequestedStores is the highest number of stores in any spec so far.
	maxRequestedStores int32
	// judgedVersion is the version up to which checkHealth has looked, and doneSpec the last spec that it found done.
	judgedVersion int
	doneSpec      string
}

// newRun prepares a run of a workload in an empty world.
func newRun(t testing.TB, w *Workload) *Run {
	r := &Run{T: t, API: sim.NewAPI(), Workload: w, stoppedByOperator: map[string]bool{}}
	r.World = sim.New(r.API, nodeCount)
	r.World.Cells = cmp.Or(w.Cells, 3)
	r.World.ReportViolation, r.World.GrowthNeedsRemount = r.reportViolation, w.GrowthNeedsRemount
	return r
}

// runWorkload runs a workload under a fault and returns the outcome.
func runWorkload(t *testing.T, w *Workload, f Fault) (out *Outcome) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newRun(t, w)
		out = r.execute(f)
		out.Fault, out.mayColocateMembers = f.Name, f.MayColocateMembers
		for _, o := range append(r.replacedOperators, r.op) {
			o.stop()
		}
	})
	return out
}

func (r *Run) execute(f Fault) *Outcome {
	if r.Workload.CreatesCluster {
		r.armFault(f)
		r.op = r.startOperator()
		r.createCluster()
	} else {
		r.op = r.startOperator()
		if !r.createSettledCluster() {
			return r.newOutcome("the cluster does not come up")
		}
		r.armFault(f)
	}
	r.Workload.Begin(r)
	done := r.advanceUntil(r.timeLimit(), func() bool {
		return r.Workload.isDone(r) && r.Seconds > r.Workload.MinSeconds
	})
	if !done {
		return r.newOutcome("the workload does not finish")
	}
	if end := r.fault.Lift; end != nil {
		end(r)
	}
	r.disarmFault()
	r.advance(2)
	if !r.advanceUntil(r.timeLimit(), func() bool { return r.Workload.isDone(r) }) {
		return r.newOutcome("the workload does not finish after the fault has ended")
	}
	return r.newOutcome(r.checkAtRest())
}

func (r *Run) timeLimit() int {
	if r.Workload.ExtraSeconds > 0 {
		return r.Workload.ExtraSeconds + recoveryLimit
	}
	return recoveryLimit
}

// armFault activates a fault.
func (r *Run) armFault(f Fault) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault, r.armed, r.startVersion, r.Seconds = f, true, r.API.LastVersion(), 0
	r.membersStopped = r.Workload.StopsMembers || f.StopsMembers
	r.World.PDFaulty = f.PD != nil
}

// disarmFault deactivates the fault.
func (r *Run) disarmFault() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault.Write, r.fault.Read, r.fault.PD, r.fault.EachSecond = nil, nil, nil, nil
	r.World.PDFaulty = false
}

// activeFault returns the current fault.
func (r *Run) activeFault() Fault {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fault
}

func (r *Run) sight() sim.Sight {
	if r.fault.Sight == nil {
		return nil
	}
	return r.fault.Sight(r)
}

// advance lets some seconds pass.
func (r *Run) advance(seconds int) {
	for range seconds {
		r.advanceSecond()
	}
}

// advanceUntil lets up to the given number of seconds pass until the condition holds, and reports whether it does.
func (r *Run) advanceUntil(seconds int, condition func() bool) bool {
	for range seconds {
		if condition() {
			return true
		}
		r.advanceSecond()
	}
	return condition()
}

// advanceSecond simulates one second of the world, the fault and the operator.
func (r *Run) advanceSecond() {
	r.World.Step()
	if r.armed && r.fault.EachSecond != nil {
		r.fault.EachSecond(r)
	}
	if r.armed && r.Workload.EachSecond != nil {
		r.Workload.EachSecond(r)
	}
	time.Sleep(sim.StepDuration)
	synctest.Wait()
	r.Seconds++
	if r.op.crashed.Load() {
		r.op.stop()
		r.op = r.startOperator()
		synctest.Wait()
	}
	r.checkWorld()
	r.checkHealth()
}

// replaceOperator starts a second operator while the first one still runs.
func (r *Run) replaceOperator() {
	r.replacedOperators = append(r.replacedOperators, r.op)
	r.op = r.startOperator()
}

// restartOperator stops the operator and starts a new one.
func (r *Run) restartOperator() {
	r.op.stop()
	r.op = r.startOperator()
	synctest.Wait()
}

// judgeWrite records a write, checks the invariants, and returns the fault's verdict.
func (r *Run) judgeWrite(o *operator, w *Write) Verdict {
	r.mu.Lock()
	if w.isOfStatus() {
		r.statusWrittenAt = time.Now()
	}
	if !r.armed {
		r.mu.Unlock()
		r.checkWrite(*w)
		return Verdict{}
	}
	w.N, w.Second, w.Operator, w.Version = len(r.writes)+1, r.Seconds, o.number, r.API.LastVersion()
	r.writes = append(r.writes, *w)
	rest, strike := r.atRest, r.fault.Write
	r.mu.Unlock()
	if rest {
		r.reportViolation("a write at rest: %s", w)
	}
	r.checkWrite(*w)
	if strike == nil {
		return Verdict{}
	}
	return strike(r, o.number, *w)
}

func (r *Run) reportViolation(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.violations) < 20 {
		r.violations = append(r.violations, fmt.Sprintf("second %d: ", r.Seconds)+fmt.Sprintf(format, args...))
	}
}

// createCluster creates the CellCluster.
func (r *Run) createCluster() {
	c := &v1alpha1.CellCluster{ObjectMeta: metav1.ObjectMeta{Namespace: sim.Namespace, Name: sim.Cluster}}
	c.Status.ObservedGeneration = -1 // the CRD's default
	c.Spec.PD.Replicas, c.Spec.PD.Image = 3, "pd:1"
	c.Spec.Store.Replicas, c.Spec.Store.Image = 3, "store:1"
	c.Spec.Proxy.Replicas, c.Spec.Proxy.Image = new(int32(2)), "proxy:1"
	if r.Workload.Spec != nil {
		r.Workload.Spec(&c.Spec)
	}
	r.maxRequestedStores = c.Spec.Store.Replicas
	r.API.Create(c)
}

// createSettledCluster creates the CellCluster, and reports whether the cluster becomes ready.
func (r *Run) createSettledCluster() bool {
	r.createCluster()
	ready := r.advanceUntil(startupLimit, r.IsReady)
	r.advance(12) // until the operator polls PD less often
	return ready
}

// Cluster returns the current CellCluster, or nil. The caller must not modify it.
func (r *Run) Cluster() *v1alpha1.CellCluster {
	return sim.Read[v1alpha1.CellCluster](r.API, sim.Namespace, sim.Cluster)
}

// EditSpec edits the spec as a user does.
func (r *Run) EditSpec(change func(*v1alpha1.CellClusterSpec)) {
	c := r.Cluster()
	if c == nil {
		return
	}
	c = c.DeepCopy()
	change(&c.Spec)
	r.API.Replace(c, true)
}

// IsReady reports whether the cluster is ready with its latest spec.
func (r *Run) IsReady() bool {
	c := r.Cluster()
	return c != nil && isReady(c)
}

func isReady(c *v1alpha1.CellCluster) bool {
	x := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionReady)
	return x != nil && x.Status == metav1.ConditionTrue && x.ObservedGeneration == c.Generation
}

// Condition returns the reason of a condition that is True, or "".
func (r *Run) Condition(kind string) string {
	c := r.Cluster()
	if c == nil {
		return ""
	}
	x := meta.FindStatusCondition(c.Status.Conditions, kind)
	if x == nil || x.Status != metav1.ConditionTrue {
		return ""
	}
	return x.Reason
}

// checkAtRest checks that the operator writes nothing any more: neither in many syncs, nor after a restart. It returns
// what is wrong, or "".
func (r *Run) checkAtRest() string {
	r.advance(5)
	// The status may lag a little, and still needs a write.
	r.advanceUntil(60, func() bool { return r.isQuietFor(15) })
	r.mu.Lock()
	r.atRest = true
	r.mu.Unlock()
	for i := range syncsAtRest {
		r.triggerSync(i)
	}
	r.restartOperator()
	r.advance(40)
	if r.fault.Name == "" {
		r.advance(600) // periodic work, once a minute or in ten minutes, writes nothing either
	}
	r.mu.Lock()
	r.atRest = false
	r.mu.Unlock()
	if !r.Workload.isDone(r) {
		return "the cluster had settled, but has changed again"
	}
	if r.IsReady() {
		return r.specDeviations() // the condition Ready is only the operator's own opinion
	}
	return ""
}

// syncsAtRest is how many syncs must not cause a write. More of them would all see the same state.
const syncsAtRest = 20

// isQuietFor reports whether no operator has written anything for some seconds.
func (r *Run) isQuietFor(seconds int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.writes) == 0 || r.Seconds-r.writes[len(r.writes)-1].Second >= seconds
}

// triggerSync makes the operator sync the cluster by setting an irrelevant annotation.
func (r *Run) triggerSync(i int) {
	c := r.Cluster()
	if c == nil {
		return
	}
	c = c.DeepCopy()
	metav1.SetMetaDataAnnotation(&c.ObjectMeta, "example.com/poke", fmt.Sprint(i))
	r.API.Replace(c, false)
	time.Sleep(50 * time.Millisecond)
	synctest.Wait()
}

// newUnrelatedObject returns an object that does not concern the operator.
func newUnrelatedObject(r *Run) *corev1.ConfigMap {
	r.unrelatedObjects++
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "elsewhere", Name: fmt.Sprintf("note-%d", r.unrelatedObjects)},
	}
}
