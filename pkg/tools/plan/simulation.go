// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/tools/record"
	"k8s.io/klog/v2"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

const (
	// settlingTime is how long nothing may change in a ready or paused cluster before the simulation ends.
	settlingTime = 15 * time.Second
	// patience is how long nothing may change in any other cluster. The operator's own limits are shorter by default.
	patience = 3 * time.Hour
	// longestStep is the longest time between two syncs.
	longestStep = 30 * time.Second
	// maxSyncs ends a simulation that never comes to rest.
	maxSyncs = 200_000
)

// simulation is an operator in a simulated world.
type simulation struct {
	clock    *clocktesting.FakeClock
	world    *sim.World
	recorder *Recorder
	operator *cellcluster.Stepper
	// shown is the version of the last change that the operator has seen.
	shown int
	// lastChange is when something last changed, readySince when the cluster became ready, or zero.
	lastChange, readySince time.Time
	// copied and moved are how many replicas PD had copied, and how many leaders it had moved, at the last change.
	copied, moved int
	// waits is what the operator has been waiting for since the last step.
	waits []manager.Cause
	// held says what updates wait for by spec.updatePolicy, or "". In the simulation they do not wait.
	held string
}

func newSimulation(captured *capture.Capture, c *observed.Cluster, edited *v1alpha1.CellCluster) (*simulation, error) {
	s := &simulation{clock: clocktesting.NewFakeClock(captured.At), lastChange: captured.At}
	var err error
	if s.world, err = sim.Restore(append(captured.Objects(), captured.Cluster), c, s.clock.Now); err != nil {
		return nil, err
	}
	s.recorder = NewRecorder(s.world)
	next := s.readCluster().DeepCopy()
	hasNewSpec := !equality.Semantic.DeepEqual(next.Spec, edited.Spec)
	next.Spec, next.Annotations = *edited.Spec.DeepCopy(), maps.Clone(edited.Annotations)
	s.world.API.Replace(next, hasNewSpec)
	s.allowUpdates()

	o := captured.Options()
	o.Kube, o.Cells = s.world.API.Connect(sim.Link{Intercept: s.recorder.InterceptKubernetes})
	o.Events, o.PD, o.Clock = &record.FakeRecorder{}, s.world.PDClients(s.recorder.InterceptPD), s.clock
	s.operator, err = cellcluster.NewStepper(o)
	return s, err
}

// allowUpdates lets updates begin at any time, so that the plan contains them. Windows that make no sense stay.
func (s *simulation) allowUpdates() {
	c := s.readCluster().DeepCopy()
	if gate := manager.DecideUpdates(c, s.clock.Now()); c.Spec.UpdatePolicy != nil && !gate.Invalid {
		s.held, c.Spec.UpdatePolicy = gate.Held, nil
		s.world.API.Replace(c, false)
	}
}

func (s *simulation) readCluster() *v1alpha1.CellCluster {
	key := s.world.Cluster()
	return sim.Read[v1alpha1.CellCluster](s.world.API, key.Namespace, key.Name)
}

// run lets time pass until the cluster comes to rest.
func (s *simulation) run(ctx context.Context) error {
	ctx = klog.NewContext(ctx, klog.Logger{}) // what the operator logs in this world concerns nobody
	return panics.Recover(func() error {
		for range maxSyncs {
			if err := s.step(ctx); err != nil {
				return err
			}
			quiet := s.clock.Since(s.lastChange)
			c := s.readCluster()
			if quiet >= patience || quiet >= settlingTime && (isReady(c) || c.Spec.Paused) {
				return nil
			}
			s.clock.Step(min(max(quiet/4, sim.StepDuration), longestStep))
		}
		return fmt.Errorf("the cluster does not come to rest in %v: %s", s.clock.Since(s.lastChange),
			s.readCluster().Status.Message)
	})
}

// step lets the world and then the operator act once.
func (s *simulation) step(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	s.world.Step()
	if err := s.showChanges(); err != nil {
		return err
	}
	before := len(s.recorder.steps)
	result, failed := s.operator.Sync(ctx, s.world.Cluster())
	if panicked := (*panics.Panic)(nil); errors.As(failed, &panicked) {
		return fmt.Errorf("the operator fails on this cluster: %w", failed)
	}
	if steps := s.recorder.steps; len(steps) > before {
		steps[before].Waits = s.takeWaits()
	} else {
		s.recordWait(&result)
	}
	switch ready := isReady(s.readCluster()); {
	case !ready:
		s.readySince = time.Time{}
	case s.readySince.IsZero():
		s.readySince = s.clock.Now()
	}
	return nil
}

// showChanges makes the operator see what has changed.
func (s *simulation) showChanges() error {
	changed := slices.ContainsFunc(s.world.API.ChangesAfter(s.shown), func(e sim.Event) bool {
		return e.Resource.Resource != "cellclusters"
	})
	if err := s.world.API.Replay(&s.shown, s.operator); err != nil {
		return err
	}
	if s.world.PD != nil {
		// Leaders are no change: while a node is cordoned, PD and the operator move them back and forth for ever.
		if copied, moved := s.world.PD.Moves(); changed || copied != s.copied {
			changed, s.copied, s.moved = true, copied, moved
		}
	}
	if changed {
		s.lastChange = s.clock.Now()
	}
	return nil
}

// recordWait notes what the operator waits for, by the result of a sync that has done nothing. It keeps the first
// message of each reason, since most of the others differ only in their numbers.
func (s *simulation) recordWait(r *manager.Result) {
	var wait manager.Cause
	if r.Operation != nil {
		wait = manager.Cause{Reason: r.Operation.Type, Message: r.Obstacle}
	} else if len(r.Waits) > 0 {
		wait = r.Waits[0]
	}
	known := slices.ContainsFunc(s.waits, func(w manager.Cause) bool { return w.Reason == wait.Reason })
	if wait.Message != "" && !known {
		s.waits = append(s.waits, wait)
	}
}

// takeWaits returns what the operator has been waiting for since the last step.
func (s *simulation) takeWaits() []string {
	var out []string
	for _, w := range s.waits {
		out = append(out, w.Message)
	}
	s.waits = nil
	return out
}
