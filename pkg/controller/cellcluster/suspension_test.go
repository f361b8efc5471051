// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func setSuspend(on bool) func(*v1alpha1.CellClusterSpec) {
	return func(s *v1alpha1.CellClusterSpec) { s.Suspend = on }
}

func (s *simulation) isSuspended() bool {
	return s.getCluster("demo").Status.Phase == v1alpha1.PhaseSuspended &&
		s.hasCondition("demo", v1alpha1.ConditionReady)
}

// A suspended cluster has no pods, counts as done, and costs nothing. Days later, the same members start again.
func TestSuspendedCluster(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		stores := len(s.kubernetes.elasticell["demo"].stores)
		s.ResetRequests()
		s.editSpec("demo", setSuspend(true))
		s.runUntil(time.Minute, "the cluster is suspended", s.isSuspended)
		assert.Empty(t, s.kubernetes.listPods(nil, nil))
		var writes []string
		for _, w := range s.takeWrites() {
			if strings.HasPrefix(w, "patch ") {
				writes = append(writes, w)
			}
		}
		assert.Equal(t,
			[]string{"patch deployments demo-proxy", "patch statefulsets demo-pd", "patch statefulsets demo-store"},
			writes)
		status := s.getCluster("demo").Status
		assert.Equal(t, s.getCluster("demo").Generation, status.ObservedGeneration)
		assert.Equal(t, map[string]string{
			"Ready": "True/Suspended", "Available": "False/Suspended", "Progressing": "False/Suspended",
			"Spread":   "Unknown/Suspended",
			"Degraded": "False/AsExpected", "Stalled": "False/AsExpected", "Paused": "False/AsExpected",
		}, conditionSummary(&status))
		assert.Equal(t, []string{"0/0", "0/0", "0/0"}, []string{
			status.PD.Summary, status.Store.Summary, status.Proxy.Summary,
		})
		assert.Len(t, status.Store.Stores, 3)
		assert.False(t, status.PD.Members["demo-pd-0"].Health)

		pd := s.kubernetes.elasticell["demo"].pd
		pd.ResetCalls()
		s.ResetRequests()
		time.Sleep(3 * 24 * time.Hour)
		for range 100 {
			again, err := s.controller.sync(t.Context(), types.NamespacedName{Namespace: ct.Namespace, Name: "demo"})
			require.NoError(t, err)
			assert.Zero(t, again.RequeueAfter)
		}
		s.stopController()
		s.startController()
		s.idleFor(time.Minute)
		assert.Empty(t, s.takeWrites())
		assert.Zero(t, pd.CallCount())

		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Store.Image = "store:2" })
		s.runUntil(time.Minute, "the edit is seen", func() bool {
			return s.getCluster("demo").Status.ObservedGeneration == s.getCluster("demo").Generation
		})
		assert.True(t, s.isSuspended())
		s.editSpec("demo", setSuspend(false))
		s.runUntil(time.Minute, "the cluster wakes up", func() bool {
			return s.getCluster("demo").Status.Phase == v1alpha1.PhaseWaking
		})
		s.runUntil(2*time.Minute, "demo is Ready", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady) && !s.isSuspended()
		})
		assert.Len(t, s.kubernetes.elasticell["demo"].stores, stores)
		status = s.getCluster("demo").Status
		assert.Equal(t, []string{"3/3", "3/3", "2/2"}, []string{
			status.PD.Summary, status.Store.Summary, status.Proxy.Summary,
		})
		for _, w := range s.takeWrites() {
			assert.NotContains(t, w, "delete", "no pod restarts for the new image")
		}
	})
}

// The operator leaves a paused cluster alone, whether it runs or is suspended.
func TestPausedSuspension(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Paused, c.Suspend = true, true })
		s.runFor(10 * time.Second)
		assert.Len(t, s.kubernetes.listPods(nil, nil), 8)
		assert.EqualValues(t, "Paused", s.getCluster("demo").Status.Phase)

		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Paused = false })
		s.runUntil(time.Minute, "the cluster is suspended", s.isSuspended)
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Paused = true })
		s.runFor(10 * time.Second)
		assert.EqualValues(t, "Paused", s.getCluster("demo").Status.Phase)
		status := s.getCluster("demo").Status
		assert.Equal(t, "True/Suspended", conditionSummary(&status)["Ready"])
		assert.Equal(t, "False/AsExpected", conditionSummary(&status)["Degraded"])

		s.editSpec("demo", setSuspend(false))
		s.runFor(10 * time.Second)
		assert.Empty(t, s.kubernetes.listPods(nil, nil))
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Paused = false })
		s.runUntil(time.Minute, "demo is Ready", func() bool {
			return s.getCluster("demo").Status.Phase == v1alpha1.PhaseNormal
		})
	})
}

// A cluster may be suspended from the start, and may be deleted while it is suspended.
func TestSuspendedFromTheStart(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createCluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.Suspend = true })
		s.runUntil(time.Minute, "the cluster is suspended", s.isSuspended)
		for _, w := range s.takeWrites() {
			assert.Equal(t, "update cellclusters/status demo", w)
		}
		s.editSpec("demo", setSuspend(false))
		s.runUntil(time.Minute, "demo is Ready", func() bool {
			return s.getCluster("demo").Status.Phase == v1alpha1.PhaseNormal
		})

		s.editSpec("demo", setSuspend(true))
		s.runUntil(time.Minute, "the cluster is suspended", s.isSuspended)
		require.NoError(t, s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Delete(t.Context(), "demo",
			metav1.DeleteOptions{}))
		s.takeWrites()
		s.runFor(10 * time.Second)
		assert.Empty(t, s.takeWrites())
	})
}

// A cluster that is recreated while it is suspended shows the size of its old volumes. The protection from deletion in
// the operator's chart goes by that.
func TestSuspendedOverOldVolumes(t *testing.T) {
	c := ct.Cluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.Suspend = true })
	f := ct.NewFakeDependencies(ct.Claim(c, naming.Store, 0))
	s := ComputeStatus(f.Observe(c, nil), manager.Result{Phase: v1alpha1.PhaseSuspended}, c.Status)
	assert.False(t, s.Bootstrapped)
	assert.NotEmpty(t, s.Store.Storage)
}

// Anybody can delete the claims of a suspended cluster. Its status must not go on as if all were well.
func TestSuspendedClusterLosesVolume(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		s.editSpec("demo", setSuspend(true))
		s.runUntil(time.Minute, "the cluster is suspended", s.isSuspended)
		require.NoError(t, s.OtherKube.CoreV1().PersistentVolumeClaims(ct.Namespace).Delete(t.Context(),
			"data-demo-store-1", metav1.DeleteOptions{}))
		s.runUntil(time.Minute, "the loss is reported", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionDegraded)
		})
		status := s.getCluster("demo").Status
		assert.Contains(t, status.Message, "volume claim data-demo-store-1 is gone")
		assert.Equal(t, "False/WaitingForVolume", conditionSummary(&status)["Ready"])
	})
}

// Nobody expects a waking cluster to serve already, unless a problem has kept it from that for long.
func TestFailedWaking(t *testing.T) {
	cc := ct.Cluster("demo", ct.Bootstrapped)
	f := ct.Settled(cc)
	d := f.Deployments.Get(ct.Namespace, "demo-proxy").DeepCopy()
	metav1.SetMetaDataAnnotation(&d.ObjectMeta, naming.AnnotationSuspended, "2")
	d.Spec.Replicas = new(int32(0))
	f.Add(d)
	problem := resultWithProblem("store 2 in pod demo-store-1 does not report to PD")
	problem.WillReplace = true // the operator means to, but cannot while PD has no quorum
	c := f.Observe(cc, nil)
	s := ComputeStatus(c, problem, cc.Status)
	assert.Equal(t, v1alpha1.PhaseWaking, s.Phase)
	c.Now = c.Now.Add(stallPeriod - time.Second)
	s = ComputeStatus(c, problem, s)
	assert.Equal(t, v1alpha1.PhaseWaking, s.Phase)
	c.Now = c.Now.Add(time.Second)
	s = ComputeStatus(c, problem, s)
	assert.Equal(t, v1alpha1.PhaseDegraded, s.Phase)
	s = ComputeStatus(c, resultWithWait("WaitingForStores", "proxies wait"), s)
	assert.Equal(t, v1alpha1.PhaseWaking, s.Phase)
}
