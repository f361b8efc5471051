// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// A cluster is deleted with its claims and recreated at once. The remains of the old cluster say nothing
// about the new one, which starts once they are gone.
func TestRecreateClusterAtOnce(t *testing.T) {
	simulate(t, func(s *simulation) {
		whole := func(c *v1alpha1.CellCluster) {
			c.Spec.PersistentVolumeClaimRetentionPolicy = &v1alpha1.ClaimRetentionPolicy{
				WhenDeleted: v1alpha1.DeleteClaims,
			}
		}
		s.createSettledCluster("demo", whole)
		require.NoError(t, s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Delete(t.Context(), "demo",
			metav1.DeleteOptions{}))
		s.createCluster("demo", whole, func(c *v1alpha1.CellCluster) { c.UID = "the-second" })
		s.takeWrites()
		s.runStep(5 * time.Second)
		c := s.getCluster("demo")
		assert.False(t, c.Status.Bootstrapped)
		assert.Empty(t, c.Status.ClusterID)
		assert.Contains(t, c.Status.Message,
			"waiting for Kubernetes to delete StatefulSet demo-pd of the previous CellCluster with this name")
		s.assertOnlyStatusWrites(5)

		s.collectGarbage()
		s.runUntil(2*time.Minute, "the second is ready", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
		c = s.getCluster("demo")
		assert.EqualValues(t, "the-second", c.UID)
		assert.True(t, c.Status.Bootstrapped)
	})
}

// collectGarbage deletes what the garbage collector would delete after a CellCluster. The pods have no owner
// here, so they are deleted first.
func (s *simulation) collectGarbage() {
	s.t.Helper()
	ctx, now := s.t.Context(), metav1.DeleteOptions{GracePeriodSeconds: new(int64)}
	core, apps, policy := s.OtherKube.CoreV1(), s.OtherKube.AppsV1(), s.OtherKube.PolicyV1()
	all := metav1.ListOptions{}
	require.NoError(s.t, apps.Deployments(ct.Namespace).Delete(ctx, naming.Workload("demo", naming.Proxy), now))
	require.NoError(s.t, core.ConfigMaps(ct.Namespace).Delete(ctx, naming.StartConfigMap("demo"), now))
	require.NoError(s.t,
		s.OtherKube.NetworkingV1().NetworkPolicies(ct.Namespace).Delete(ctx, naming.NetworkPolicy("demo"), now))
	services, err := core.Services(ct.Namespace).List(ctx, all)
	require.NoError(s.t, err)
	for i := range services.Items {
		require.NoError(s.t, core.Services(ct.Namespace).Delete(ctx, services.Items[i].Name, now))
	}
	budgets, err := policy.PodDisruptionBudgets(ct.Namespace).List(ctx, all)
	require.NoError(s.t, err)
	for i := range budgets.Items {
		require.NoError(s.t, policy.PodDisruptionBudgets(ct.Namespace).Delete(ctx, budgets.Items[i].Name, now))
	}
	pods, err := core.Pods(ct.Namespace).List(ctx, all)
	require.NoError(s.t, err)
	for i := range pods.Items {
		require.NoError(s.t, core.Pods(ct.Namespace).Delete(ctx, pods.Items[i].Name, now))
	}
	claims, err := core.PersistentVolumeClaims(ct.Namespace).List(ctx, all)
	require.NoError(s.t, err)
	for i := range claims.Items {
		require.NoError(s.t, core.PersistentVolumeClaims(ct.Namespace).Delete(ctx, claims.Items[i].Name, now))
	}
	for i := range int32(3) {
		s.demoPD().StopMember(naming.Pod("demo", naming.PD, i))
	}
	delete(s.kubernetes.elasticell, "demo")
	for _, component := range []naming.Component{naming.PD, naming.Store} {
		require.NoError(s.t, apps.StatefulSets(ct.Namespace).Delete(ctx, naming.Workload("demo", component), now))
	}
}
