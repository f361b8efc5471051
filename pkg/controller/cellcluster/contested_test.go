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
)

// A user's own autoscaler sets the number of proxies every 15 s.
func TestForeignAutoscaler(t *testing.T) {
	scale := func(s *simulation, rounds int) (kept int) {
		deployments := s.OtherKube.AppsV1().Deployments(ct.Namespace)
		for range rounds {
			d, err := deployments.Get(s.t.Context(), "demo-proxy", metav1.GetOptions{})
			require.NoError(s.t, err)
			d.Spec.Replicas = new(int32(6))
			_, err = deployments.Update(s.t.Context(), d, metav1.UpdateOptions{FieldManager: "keda"})
			require.NoError(s.t, err)
			s.runFor(15 * time.Second)
			d, err = deployments.Get(s.t.Context(), "demo-proxy", metav1.GetOptions{})
			if err == nil && *d.Spec.Replicas == 6 {
				kept++
			}
		}
		return kept
	}
	t.Run("against the spec", func(t *testing.T) {
		simulate(t, func(s *simulation) {
			s.createSettledCluster("demo")
			assert.Zero(t, scale(s, 4))
			assert.Empty(t, s.conditionReason(v1alpha1.ConditionDegraded),
				"occasional manual scaling does not degrade the cluster")
			assert.Zero(t, scale(s, 2))
			assert.Equal(t, v1alpha1.ReasonContested, s.conditionReason(v1alpha1.ConditionDegraded))
			assert.Equal(t, "keda keeps changing Deployment demo-proxy, and the operator keeps reverting that; "+
				"change the CellCluster instead; "+
				"to scale the proxies, omit spec.proxy.replicas", s.getCluster("demo").Status.Message)

			s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Proxy.Replicas = nil })
			s.runFor(5 * time.Second)
			assert.Equal(t, 4, scale(s, 4))
			s.runFor(10 * time.Minute)
			assert.True(t, s.hasCondition("demo", v1alpha1.ConditionReady), "the conflict has expired")
		})
	})
	t.Run("as the spec lets it", func(t *testing.T) {
		simulate(t, func(s *simulation) {
			s.createSettledCluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.Proxy.Replicas = nil })
			assert.Equal(t, 20, scale(s, 20))
			assert.True(t, s.hasCondition("demo", v1alpha1.ConditionReady))
			assert.Equal(t, "6/6", s.getCluster("demo").Status.Proxy.Summary)
		})
	})
}
