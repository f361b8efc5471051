// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// A cluster whose updates wait is not ready, and nothing is wrong with it. The status says what waits for what.
func TestStatusOfHeldUpdates(t *testing.T) {
	c := ct.Cluster("demo", ct.Bootstrapped)
	f, state := ct.Settled(c), ct.PDState(c, ct.Stores(3))
	for i := range int32(3) {
		f.Add(ct.Pod(c, naming.Store, i, ct.Ready, ct.Outdated))
	}
	c.Spec.PD.Replicas = 2
	c.Spec.UpdatePolicy = &v1alpha1.UpdatePolicy{
		Windows: []v1alpha1.UpdateWindow{{Schedule: "0 2 * * SAT", Duration: metav1.Duration{Duration: time.Hour}}},
	}
	e, err := Explain(t.Context(), f.Observe(c, state))
	require.NoError(t, err)
	const why = "the next window opens on Saturday, 2026-03-07 at 02:00 UTC; " +
		"to begin now, run kubectl cell approve demo"
	assert.Empty(t, e.Operations)
	assert.Equal(t, v1alpha1.PhaseWaiting, e.Status.Phase)
	assert.Equal(t, "waiting to remove demo-pd-2, and to restart demo-store-0 to demo-store-2: "+why, e.Status.Message)
	opens := metav1.NewTime(time.Date(2026, time.March, 7, 2, 0, 0, 0, time.UTC))
	assert.Equal(t, &v1alpha1.PendingUpdates{
		Changes: []string{"remove demo-pd-2", "restart demo-store-0 to demo-store-2"}, WaitingFor: why,
		NextWindow: &opens,
	}, e.Status.PendingUpdates)
	for kind, want := range map[string]metav1.ConditionStatus{
		v1alpha1.ConditionReady: "False", v1alpha1.ConditionAvailable: "True", v1alpha1.ConditionProgressing: "True",
		v1alpha1.ConditionDegraded: "False", v1alpha1.ConditionStalled: "False",
	} {
		assert.Equal(t, want, meta.FindStatusCondition(e.Status.Conditions, kind).Status, kind)
	}

	f.Add(ct.Pod(c, naming.Store, 1, ct.Ready, ct.Outdated, func(p *corev1.Pod) {
		p.Annotations[naming.AnnotationInterrupted] = "true"
	}))
	e, err = Explain(t.Context(), f.Observe(c, state))
	require.NoError(t, err)
	const tooShort = why + "; the last window closed before all leaders had moved away from demo-store-1, " +
		"so make the windows longer if this happens again"
	assert.Equal(t, tooShort, e.Status.PendingUpdates.WaitingFor)
	assert.Contains(t, e.Status.Message, tooShort)

	c.Spec.UpdatePolicy.Windows[0].Timezone = "Mars"
	e, err = Explain(t.Context(), f.Observe(c, state))
	require.NoError(t, err)
	assert.Empty(t, e.Operations)
	degraded := meta.FindStatusCondition(e.Status.Conditions, v1alpha1.ConditionDegraded)
	assert.Equal(t, v1alpha1.ReasonInvalidSpec, degraded.Reason)
	assert.Contains(t, degraded.Message, `spec.updatePolicy.windows[0].timezone: there is no time zone "Mars"`)
}

// A cluster that waits for a window costs nothing. The operator wakes up when the window opens, though nothing else
// happens.
func TestWindowOpens(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		opens := time.Now().Add(10 * time.Minute).Truncate(time.Minute)
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) {
			c.Proxy.Image = "proxy:2"
			c.UpdatePolicy = &v1alpha1.UpdatePolicy{
				Windows: []v1alpha1.UpdateWindow{{
					Schedule: opens.UTC().Format("4 15 * * *"), Duration: metav1.Duration{Duration: time.Hour},
				}},
			}
		})
		before := s.podUIDs(naming.Proxy)
		s.runFor(30 * time.Second)
		s.ResetRequests()
		s.idleFor(5 * time.Minute)
		assert.Empty(t, s.takeWrites())
		s.runFor(time.Until(opens) - 2*time.Second)
		assert.Equal(t, before, s.podUIDs(naming.Proxy))
		assert.NotNil(t, s.getCluster("demo").Status.PendingUpdates)
		s.runUntil(time.Minute, "the proxies are replaced", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
		assert.NotEqual(t, before, s.podUIDs(naming.Proxy))
		assert.Nil(t, s.getCluster("demo").Status.PendingUpdates)
	})
}

// An approval outlasts other edits, and ends when all is done. The next update needs another approval.
func TestApprovalEnds(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) {
			c.Proxy.Image, c.UpdatePolicy = "proxy:2", &v1alpha1.UpdatePolicy{Mode: v1alpha1.ManualUpdates}
		})
		before := s.podUIDs(naming.Proxy)
		s.runFor(30 * time.Second)
		require.Equal(t, before, s.podUIDs(naming.Proxy))

		c := s.getCluster("demo")
		manager.ApproveUpdates(c, time.Now())
		c.Spec.Store.Image = "store:2" // an edit that the operator sees together with the approval
		_, err := s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Update(t.Context(), c,
			metav1.UpdateOptions{})
		require.NoError(t, err)
		s.runFor(5 * time.Second)
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Proxy.Replicas = new(int32(3)) })
		s.runUntil(10*time.Minute, "the approval has ended", func() bool {
			return s.getCluster("demo").Status.FinishedApproval != ""
		})
		s.runUntil(time.Minute, "all is up to date", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
		after := s.podUIDs(naming.Proxy)
		assert.Len(t, after, 3)

		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Proxy.Image = "proxy:3" })
		s.runFor(30 * time.Second)
		assert.Equal(t, after, s.podUIDs(naming.Proxy))
		assert.NotNil(t, s.getCluster("demo").Status.PendingUpdates)
	})
}
