// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// simulation runs a whole controller against an API server in memory, and simulates the rest of Kubernetes
// and Elasticell. Time is that of the synctest bubble.
type simulation struct {
	*sim.API
	t              *testing.T
	farm           *pdsim.Farm
	events         *ct.Events
	controller     *Controller
	stopController func()
	kubernetes     fakeKubernetes
	// cells is the number of cells of new clusters, 1 by default. readKeys answers for the proxies; it may be nil.
	cells    int
	readKeys func(ctx context.Context, proxy string, keys [][]byte) error
}

// simulate runs a parallel test with a running controller. prepare runs before the controller starts.
func simulate(t *testing.T, do func(s *simulation), prepare ...func(s *simulation)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{API: sim.NewAPI(), t: t, farm: pdsim.NewFarm(), events: &ct.Events{}}
		s.kubernetes = fakeKubernetes{
			simulation: s, elasticell: map[string]*fakeElasticell{}, badImages: map[string]bool{},
			unschedulable: map[string]bool{},
		}
		for _, p := range prepare {
			p(s)
		}
		s.startController()
		do(s)
	})
}

func newTestController(o controller.Options) (*Controller, error) {
	deps, err := controller.NewDependencies(o)
	if err != nil {
		return nil, err
	}
	c, err := NewController(deps)
	return c.(*Controller), err
}

// startController starts a controller. Calling it again after stopController restarts the operator.
func (s *simulation) startController() {
	s.t.Helper()
	ctl, err := newTestController(controller.Options{
		Kube: s.Kube, Cells: s.Cells, Events: s.events, PD: ct.FarmPDFactory(s.farm),
		LauncherImage: ct.LauncherImage, ClusterResources: true, ReadKeys: s.readKeys,
	})
	require.NoError(s.t, err)
	ctx, cancel := context.WithCancel(s.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer ctl.queue.ShutDown() // in case Run is never reached
		if ctl.Informers.Start(ctx) == nil {
			ctl.Run(ctx)
		}
	}()
	stopped := false
	s.controller = ctl
	s.stopController = func() {
		if !stopped {
			stopped = true
			cancel()
			<-done
		}
	}
	s.t.Cleanup(s.stopController)
}

// Kubernetes and Elasticell act every shortStep at first, and every longStep when waiting takes longer than
// shortStepsFor.
const (
	shortStep     = 200 * time.Millisecond
	longStep      = time.Second
	shortStepsFor = 10 * time.Second
)

// runFor lets time pass while everything is simulated.
func (s *simulation) runFor(d time.Duration) {
	for begin := time.Now(); time.Since(begin) < d; {
		s.runStep(min(d, stepLength(time.Since(begin))))
	}
}

// runStep lets Kubernetes and Elasticell act once, and then the operator for a while.
func (s *simulation) runStep(d time.Duration) {
	s.kubernetes.reconcileAll()
	time.Sleep(d)
	synctest.Wait()
}

func stepLength(since time.Duration) time.Duration {
	if since < shortStepsFor {
		return shortStep
	}
	return longStep
}

// idleFor lets time pass in which Kubernetes does nothing and stores report to PD.
func (s *simulation) idleFor(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		s.kubernetes.sendHeartbeats()
		time.Sleep(2 * time.Second)
		synctest.Wait()
	}
}

// runUntil runs the simulation until done returns true.
func (s *simulation) runUntil(limit time.Duration, what string, done func() bool) {
	s.t.Helper()
	for begin := time.Now(); !done(); s.runStep(stepLength(time.Since(begin))) {
		if time.Since(begin) > limit {
			status := s.getCluster("demo").Status
			require.Failf(s.t, "not in time", "%s, after %v; phase %s, message %q, conditions %v", what,
				limit, status.Phase, status.Message, conditionSummary(&status))
		}
	}
}

// clusterWithoutDefaults returns a cluster without any field that has a default, like a cluster that was
// stored before a field existed. The operator must not set defaults in the cache.
func clusterWithoutDefaults(name string, modify ...func(*v1alpha1.CellCluster)) *v1alpha1.CellCluster {
	full := ct.Cluster(name)
	c := &v1alpha1.CellCluster{ObjectMeta: metav1.ObjectMeta{Namespace: full.Namespace, Name: name, UID: full.UID}}
	c.Spec.PD.Replicas, c.Spec.PD.Image = full.Spec.PD.Replicas, full.Spec.PD.Image
	c.Spec.Store.Replicas, c.Spec.Store.Image = full.Spec.Store.Replicas, full.Spec.Store.Image
	c.Spec.Proxy.Replicas, c.Spec.Proxy.Image = full.Spec.Proxy.Replicas, full.Spec.Proxy.Image
	for _, m := range modify {
		m(c)
	}
	return c
}

// createCluster creates a cluster, changed by modify.
func (s *simulation) createCluster(name string, modify ...func(*v1alpha1.CellCluster)) {
	s.t.Helper()
	c := clusterWithoutDefaults(name, modify...)
	_, err := s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Create(s.t.Context(), c,
		metav1.CreateOptions{})
	require.NoError(s.t, err)
}

func (s *simulation) editSpec(name string, change func(*v1alpha1.CellClusterSpec)) {
	s.t.Helper()
	c := s.getCluster(name)
	change(&c.Spec)
	_, err := s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Update(s.t.Context(), c,
		metav1.UpdateOptions{})
	require.NoError(s.t, err)
}

func (s *simulation) getCluster(name string) *v1alpha1.CellCluster {
	s.t.Helper()
	c, err := s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(s.t.Context(), name, metav1.GetOptions{})
	require.NoError(s.t, err)
	return c
}

// hasCondition reports whether a condition is True for the current spec.
func (s *simulation) hasCondition(name, condition string) bool {
	c := s.getCluster(name)
	x := meta.FindStatusCondition(c.Status.Conditions, condition)
	return x != nil && x.Status == metav1.ConditionTrue && x.ObservedGeneration == c.Generation
}

// createSettledCluster creates a cluster and waits until it is Ready and nothing happens any more.
func (s *simulation) createSettledCluster(name string, modify ...func(*v1alpha1.CellCluster)) {
	s.t.Helper()
	s.createCluster(name, modify...)
	s.runUntil(2*time.Minute, name+" is Ready", func() bool { return s.hasCondition(name, v1alpha1.ConditionReady) })
	s.runFor(2 * time.Second)
	s.idleFor(10 * time.Second)
	s.ResetRequests()
}

// takeWrites returns the operator's requests since the last call or createSettledCluster, and forgets them.
func (s *simulation) takeWrites() []string {
	out := s.Requests()
	s.ResetRequests()
	return out
}

// podUIDs returns the UIDs of a component's pods by pod name.
func (s *simulation) podUIDs(c naming.Component) map[string]string {
	out := map[string]string{}
	for _, p := range s.kubernetes.listPods(naming.SelectorLabels("demo", c), nil) {
		out[p.Name] = string(p.UID)
	}
	return out
}
