// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// Creating a cluster until it is Ready creates everything with few requests.
func TestCreation(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createCluster("demo")
		s.runUntil(time.Minute, "demo is Ready", func() bool { return s.hasCondition("demo", v1alpha1.ConditionReady) })
		requests := s.Requests()
		assert.LessOrEqual(t, len(requests), 35, "%q", requests)
		for _, r := range requests {
			assert.NotRegexp(t, "^get ", r, "nothing is read but by the informers")
		}
		status := s.getCluster("demo").Status
		assert.True(t, status.Bootstrapped)
		assert.Equal(t, "c1", status.ClusterID)
		assert.EqualValues(t, "Normal", status.Phase)
		assert.Empty(t, status.Message)
		assert.Equal(t, []string{"3/3", "3/3", "2/2"}, []string{
			status.PD.Summary, status.Store.Summary, status.Proxy.Summary,
		})
		assert.Len(t, status.PD.Members, 3)
		assert.Len(t, status.Store.Stores, 3)
		assert.True(t, s.hasCondition("demo", v1alpha1.ConditionAvailable))

		// From now on, PDs without data join the existing cluster and do not form a new one.
		s.runFor(10 * time.Second)
		start, err := s.OtherKube.CoreV1().ConfigMaps(ct.Namespace).Get(t.Context(), "demo-start", metav1.GetOptions{})
		require.NoError(t, err)
		join, err := startplan.DecodeMembership([]byte(start.Data[startplan.MembershipKey]))
		require.NoError(t, err)
		assert.Equal(t, startplan.ClusterExisting, join.State)
		assert.Len(t, join.Members, 3)
	})
}

// A new cluster starts PD first, then one store until the bootstrap is recorded, then the others, then the
// proxies.
func TestCreationOrder(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createCluster("demo")
		most := map[string]int{}
		seen := func() (pds, stores, proxies int) {
			for _, p := range s.kubernetes.listPods(nil, nil) {
				switch p.Labels["app.kubernetes.io/component"] {
				case "pd":
					pds++
				case "store":
					stores++
				case "proxy":
					proxies++
				}
			}
			return
		}
		s.runUntil(time.Minute, "demo is Ready", func() bool {
			pds, stores, proxies := seen()
			e := s.kubernetes.elasticell["demo"]
			if stores > 0 {
				assert.NotNil(t, e.pd, "no store before PD has a leader")
			}
			if stores > 1 {
				assert.True(t, s.getCluster("demo").Status.Bootstrapped,
					"one store alone until its bootstrap is recorded")
			}
			if proxies > 0 {
				assert.GreaterOrEqual(t, len(e.stores), 3, "no proxy before all cells can have their replicas")
			}
			most["pd"] = max(most["pd"], pds)
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
		assert.Equal(t, 3, most["pd"], "all PDs start at once")
	})
}

// A settled cluster causes no requests, however much time passes and however often it is synced.
func TestSettledClusterCostsNothing(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		events := len(s.events.All())
		pd := s.kubernetes.elasticell["demo"].pd
		pd.ResetCalls()
		s.idleFor(2 * time.Minute)
		assert.Empty(t, s.AllRequests())
		assert.Len(t, s.events.All(), events)
		assert.LessOrEqual(t, pd.CallCount(), 2*8, "calls of PD in two minutes")

		pd.ResetCalls()
		for range 100 {
			result, err := s.controller.sync(t.Context(), types.NamespacedName{Namespace: ct.Namespace, Name: "demo"})
			require.NoError(t, err)
			assert.Zero(t, result.RequeueAfter)
		}
		assert.Empty(t, s.AllRequests())
		assert.Zero(t, pd.CallCount(), "no sync asks PD")
	})
}

// A restarted operator only reads and writes nothing.
func TestOperatorRestart(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		s.stopController()
		s.startController()
		s.idleFor(time.Minute)
		assert.Empty(t, s.takeWrites())
		assert.True(t, s.hasCondition("demo", v1alpha1.ConditionReady))
	})
}

// An operator that is restarted repeatedly while it creates a cluster arrives at the same state.
func TestRestartsDuringCreation(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createCluster("demo")
		for range 15 {
			s.runFor(700 * time.Millisecond)
			s.stopController()
			s.startController()
		}
		s.runUntil(time.Minute, "demo is Ready", func() bool { return s.hasCondition("demo", v1alpha1.ConditionReady) })
		assert.Len(t, s.kubernetes.elasticell["demo"].stores, 3)
	})
}

func TestTwoClustersInOneNamespace(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		s.createSettledCluster("demo2")
		s.editSpec("demo2", func(c *v1alpha1.CellClusterSpec) { c.Timezone = "Asia/Shanghai" })
		s.runFor(20 * time.Second)
		for _, w := range s.takeWrites() {
			assert.Contains(t, w, "demo2", "nothing of the other cluster is touched")
		}
		assert.True(t, s.hasCondition("demo", v1alpha1.ConditionReady))
	})
}

func TestPausedCluster(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Paused = true; c.Proxy.Replicas = new(int32(5)) })
		require.NoError(t,
			s.OtherKube.CoreV1().Services(ct.Namespace).Delete(t.Context(), "demo-proxy", metav1.DeleteOptions{}))
		s.runFor(10 * time.Second)
		for _, w := range s.takeWrites() {
			assert.Equal(t, "update cellclusters/status demo", w, "nothing but the status")
		}
		assert.True(t, s.hasCondition("demo", v1alpha1.ConditionPaused))
		assert.EqualValues(t, "Paused", s.getCluster("demo").Status.Phase)
		assert.False(t, meta.IsStatusConditionTrue(s.getCluster("demo").Status.Conditions, v1alpha1.ConditionDegraded))
		s.demoPD().SetAllModes(pdsim.Panicking)
		s.runUntil(5*time.Minute, "demo is Degraded although it is paused", func() bool {
			return meta.IsStatusConditionTrue(s.getCluster("demo").Status.Conditions, v1alpha1.ConditionDegraded)
		})
		s.demoPD().SetAllModes(pdsim.Healthy)

		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Paused = false })
		s.runUntil(time.Minute, "five proxies", func() bool {
			return s.getCluster("demo").Status.Proxy.Summary == "5/5"
		})
		s.runUntil(time.Minute, "demo is Ready", func() bool { return s.hasCondition("demo", v1alpha1.ConditionReady) })
		_, err := s.OtherKube.CoreV1().Services(ct.Namespace).Get(t.Context(), "demo-proxy", metav1.GetOptions{})
		assert.NoError(t, err)
	})
}

// A cluster that is being deleted is left to the garbage collector.
func TestDeletedCluster(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo", func(c *v1alpha1.CellCluster) {
			c.Finalizers = []string{metav1.FinalizerDeleteDependents}
		})
		cells := s.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace)
		require.NoError(t, cells.Delete(t.Context(), "demo", metav1.DeleteOptions{}))
		require.NoError(t,
			s.OtherKube.CoreV1().Services(ct.Namespace).Delete(t.Context(), "demo-proxy", metav1.DeleteOptions{}))
		pd := s.kubernetes.elasticell["demo"].pd
		s.runFor(5 * time.Second)
		for _, w := range s.takeWrites() {
			assert.Equal(t, "update cellclusters/status demo", w, "nothing is created again")
		}
		assert.EqualValues(t, "Deleting", s.getCluster("demo").Status.Phase)

		c := s.getCluster("demo")
		c.Finalizers = nil
		_, _ = cells.Update(t.Context(), c, metav1.UpdateOptions{})
		pd.ResetCalls()
		s.idleFor(2 * time.Minute)
		assert.Empty(t, s.takeWrites())
		assert.Zero(t, pd.CallCount(), "nobody asks its PD any more")
	})
}

// Objects that somebody deletes are recreated, and nothing else is written.
func TestDeletedObjectsAreRecreated(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		ctx, kube := t.Context(), s.OtherKube
		tests := map[string]func() error{
			"patch services demo-pd": func() error {
				return kube.CoreV1().Services(ct.Namespace).Delete(ctx, "demo-pd", metav1.DeleteOptions{})
			},
			"patch configmaps demo-start": func() error {
				return kube.CoreV1().ConfigMaps(ct.Namespace).Delete(ctx, "demo-start", metav1.DeleteOptions{})
			},
			"patch poddisruptionbudgets demo-store": func() error {
				return kube.PolicyV1().PodDisruptionBudgets(ct.Namespace).Delete(ctx, "demo-store",
					metav1.DeleteOptions{})
			},
			"patch statefulsets demo-store": func() error {
				return kube.AppsV1().StatefulSets(ct.Namespace).Delete(ctx, "demo-store", metav1.DeleteOptions{})
			},
			"patch deployments demo-proxy": func() error {
				return kube.AppsV1().Deployments(ct.Namespace).Delete(ctx, "demo-proxy", metav1.DeleteOptions{})
			},
		}
		for want, do := range tests {
			require.NoError(t, do())
			s.runFor(time.Second)
			var writes []string
			for _, w := range s.takeWrites() {
				if w != "update cellclusters/status demo" {
					writes = append(writes, w)
				}
			}
			assert.Equal(t, []string{want}, writes)
		}
	})
}
