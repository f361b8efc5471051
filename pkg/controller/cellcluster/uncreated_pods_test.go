// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
)

const forbidden = `pods "x" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true`

// A policy or quota of a namespace may accept a StatefulSet but refuse its pods.
func TestRefusedPods(t *testing.T) {
	t.Run("of a new cluster", func(t *testing.T) {
		simulate(t, func(s *simulation) {
			s.kubernetes.podRefusal = forbidden
			s.createCluster("demo")
			s.runFor(time.Minute)
			assert.Equal(t, v1alpha1.ReasonPodRefused, s.conditionReason(v1alpha1.ConditionDegraded))
			assert.Equal(t, "Kubernetes refuses to create pod demo-pd-0: "+forbidden,
				s.getCluster("demo").Status.Message)
			s.kubernetes.podRefusal = ""
			s.runUntil(2*time.Minute, "demo is Ready", func() bool {
				return s.hasCondition("demo", v1alpha1.ConditionReady)
			})
		})
	})
	t.Run("of a PD that restarts with a new spec", func(t *testing.T) {
		simulate(t, func(s *simulation) {
			s.createSettledCluster("demo")
			s.kubernetes.podRefusal = forbidden
			s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.PD.PriorityClassName = "no-such-class" })
			s.runFor(time.Minute)
			assert.Equal(t, v1alpha1.ReasonPodRefused, s.conditionReason(v1alpha1.ConditionDegraded))
			s.kubernetes.podRefusal = ""
			s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.PD.PriorityClassName = "" })
			s.runUntil(10*time.Minute, "demo is Ready again", func() bool {
				return s.hasCondition("demo", v1alpha1.ConditionReady)
			})
		})
	})
	t.Run("of the proxies", func(t *testing.T) {
		simulate(t, func(s *simulation) {
			s.createSettledCluster("demo")
			s.kubernetes.podRefusal = forbidden
			s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Proxy.Replicas = new(int32(3)) })
			s.runFor(time.Minute)
			assert.Equal(t, v1alpha1.ReasonPodRefused, s.conditionReason(v1alpha1.ConditionDegraded))
			assert.Equal(t, "Kubernetes refuses to create a pod of Deployment demo-proxy: "+forbidden,
				s.getCluster("demo").Status.Message)
			s.kubernetes.podRefusal = ""
			s.runUntil(time.Minute, "demo is Ready again", func() bool {
				return s.hasCondition("demo", v1alpha1.ConditionReady)
			})
		})
	})
	t.Run("without a word", func(t *testing.T) {
		simulate(t, func(s *simulation) {
			s.createCluster("demo")
			s.idleFor(time.Minute) // no StatefulSet controller runs that would create pods
			assert.Equal(t, v1alpha1.ReasonPodRefused, s.conditionReason(v1alpha1.ConditionDegraded))
			assert.Contains(t, s.getCluster("demo").Status.Message, "kubectl describe statefulset demo-pd")
		})
	})
}

// The events about missing pods are read only now and then, and never while no pod is missing.
func TestRefusalEventsAreReadRarely(t *testing.T) {
	simulate(t, func(s *simulation) {
		lists := func() (n int) {
			for _, r := range s.AllRequests() {
				if r == "list events " {
					n++
				}
			}
			return n
		}
		s.createSettledCluster("demo")
		assert.Zero(t, lists(), "since its creation")
		s.kubernetes.podRefusal = forbidden
		for _, p := range []string{"demo-pd-0", "demo-store-0"} {
			require.NoError(t, s.OtherKube.CoreV1().Pods(ct.Namespace).Delete(t.Context(), p, metav1.DeleteOptions{}))
		}
		s.runFor(10 * time.Minute)
		assert.InDelta(t, 20, lists(), 1, "one in 30 s for all sets of a namespace")

		require.NoError(t, s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Delete(t.Context(), "demo",
			metav1.DeleteOptions{}))
		s.runFor(time.Minute)
		assert.Empty(t, s.controller.uncreatedPods.refusals, "nothing is kept after the last cluster")
	})
}

func TestParseRefusals(t *testing.T) {
	at := func(minute int, message string) corev1.Event {
		return corev1.Event{Message: message, LastTimestamp: metav1.Date(2026, 1, 1, 0, minute, 0, 0, time.UTC)}
	}
	assert.Equal(t,
		map[string]string{"demo-pd-0": "exceeded quota: b", "demo-pd-1": "no PriorityClass with name x was found"},
		parseRefusals([]corev1.Event{
			at(2, "create Pod demo-pd-0 in StatefulSet demo-pd failed error: exceeded quota: b"),
			at(1, "create Pod demo-pd-0 in StatefulSet demo-pd failed error: exceeded quota: a"),
			at(1, "(combined from similar events): create Pod demo-pd-1 in StatefulSet demo-pd failed error: "+
				"no PriorityClass with name x was found"),
			at(3, "create Claim data-demo-pd-2 Pod demo-pd-2 in StatefulSet demo-pd success"),
			at(3, "something else"),
		}))
}
