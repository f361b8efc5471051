// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package scheduler

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/internal/schedule"
)

// Nodes 1 to 3 are in different zones, as are nodes 4 to 6, and so on.
const (
	hostname = corev1.LabelHostname
	zone     = corev1.LabelTopologyZone
)

// noZone removes the zone of a node.
var noZone = map[string]any{zone: nil}

// TestPodsScheduledTogether repeatedly creates three stores at once for three nodes. If the extender
// considered only bound pods, two stores would often share a node.
func TestPodsScheduledTogether(t *testing.T) {
	startScheduler(t, schedule.Options{})
	labelPool(t, "instant", map[string]map[string]any{"kwok-1": noZone, "kwok-2": noZone, "kwok-3": noZone})
	ns := newNamespace(t)
	for i := range 10 {
		c := createCluster(t, newCluster(ns, fmt.Sprintf("c%d", i), 3, 3, inPool("instant")))
		for component, on := range awaitPlaced(t, c) {
			require.Len(t, countByName(on), 3, "%s of %s: %v", component, c.Name, on)
		}
	}
}

// TestFullZone checks that pods wait while the third zone is full, and that an event explains why.
func TestFullZone(t *testing.T) {
	startScheduler(t, schedule.Options{})
	labelPool(t, "full", map[string]map[string]any{
		"kwok-4": nil, "kwok-5": nil, "kwok-6": nil, "kwok-7": nil, "kwok-8": nil,
	})
	setCordoned(t, "kwok-6", true)
	t.Cleanup(func() { setCordoned(t, "kwok-6", false) })
	c := createCluster(t, newCluster(newNamespace(t), "full", 3, 3, inPool("full")))
	for _, component := range []naming.Component{naming.PD, naming.Store} {
		var waiting []string
		eventually(t, "two of three have a node", func() error {
			waiting = nil
			all := podsOf(t, c, component)
			for _, p := range all {
				if p.Spec.NodeName == "" {
					waiting = append(waiting, p.Name)
				}
			}
			if len(all) != 3 || len(waiting) != 1 {
				return fmt.Errorf("of %d without are %v", len(all), waiting)
			}
			return nil
		})
		note := awaitEvent(t, c.Namespace, waiting[0], "zone=zone-1 already holds 1 of the 3",
			"make room on a node with topology.kubernetes.io/zone=zone-3")
		assert.Less(t, len(note), 1024, "events are cut there")
		t.Log(note)
	}
	setCordoned(t, "kwok-6", false)
	assert.Contains(t, awaitPlaced(t, c)[naming.Store], "kwok-6")
}

// TestLittleToSpreadOver covers one node, one zone, no zone, and a topology key that no node has.
func TestLittleToSpreadOver(t *testing.T) {
	startScheduler(t, schedule.Options{})
	labelPool(t, "one", map[string]map[string]any{"kwok-10": nil})
	labelPool(t, "same", map[string]map[string]any{
		"kwok-11": {zone: "here"}, "kwok-12": {zone: "here"}, "kwok-13": {zone: "here"},
	})
	labelPool(t, "none", map[string]map[string]any{"kwok-14": noZone, "kwok-15": noZone})
	ns := newNamespace(t)
	one := createCluster(t, newCluster(ns, "one", 3, 3, inPool("one")))
	same := createCluster(t, newCluster(ns, "same", 3, 3, inPool("same")))
	none := createCluster(t, newCluster(ns, "none", 3, 3, inPool("none")))
	key := createCluster(t, newCluster(ns, "key", 3, 3, func(s *v1alpha1.CellClusterSpec) {
		s.PD.TopologyKeys, s.Store.TopologyKeys = []string{"example.com/no-such"}, []string{
			"example.com/no-such", hostname,
		}
	}))
	assert.Len(t, countByName(awaitPlaced(t, one)[naming.Store]), 1)
	for component, on := range awaitPlaced(t, same) {
		assert.Len(t, countByName(on), 3, "%s by node", component)
	}
	for component, on := range awaitPlaced(t, none) {
		assert.Equal(t, 2, maxCount(countByName(on)), "%s: two and one, not three on a node", component)
	}
	assert.Len(t, countByName(awaitPlaced(t, key)[naming.Store]), 3, "by the other key")
}

// TestReturnsToItsVolume checks that pods return to their volumes even if a node has changed its zone.
func TestReturnsToItsVolume(t *testing.T) {
	startScheduler(t, schedule.Options{})
	labelPool(t, "back", map[string]map[string]any{"kwok-16": nil, "kwok-17": nil, "kwok-18": nil})
	c := createCluster(t, newCluster(newNamespace(t), "back", 3, 3, inPool("back")))
	before := map[string]string{}
	awaitPlaced(t, c)
	for _, p := range podsOf(t, c, naming.Store) {
		before[p.Name] = p.Spec.NodeName
	}
	patchNodeLabels(t, "kwok-17", map[string]any{zone: "zone-1"})
	t.Cleanup(func() { patchNodeLabels(t, "kwok-17", map[string]any{zone: "zone-2"}) })
	for name := range before {
		require.NoError(t, env.kube.CoreV1().Pods(c.Namespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
	}
	eventually(t, "all are back", func() error {
		now := podsOf(t, c, naming.Store)
		if len(now) != 3 {
			return fmt.Errorf("there are %d", len(now))
		}
		for _, p := range now {
			if p.DeletionTimestamp != nil || p.Spec.NodeName != before[p.Name] {
				return fmt.Errorf("%s is on %q and was on %q", p.Name, p.Spec.NodeName, before[p.Name])
			}
		}
		return nil
	})
}

// TestExtenderUnavailable checks that pods wait for the extender and say so, or are scheduled
// without it if it is ignorable.
func TestExtenderUnavailable(t *testing.T) {
	ns := newNamespace(t)
	t.Run("pods wait", func(t *testing.T) {
		s := startScheduler(t, schedule.Options{})
		s.StopExtender()
		c := createCluster(t, newCluster(ns, "waits", 3, 3, nil))
		note := awaitEvent(t, ns, "waits-store-0", s.URL+"/filter", "cell-scheduler-extender", "connection refused")
		t.Log(note)
		require.NoError(t, s.StartExtender(t.Context()))
		checkSpread(t, c, awaitPlaced(t, c), zonesOfNodes(t))
	})
	t.Run("pods do not wait", func(t *testing.T) {
		s := startScheduler(t, schedule.Options{ExtenderIgnorable: true})
		s.StopExtender()
		awaitPlaced(t, createCluster(t, newCluster(ns, "ignores", 3, 3, nil)))
	})
}

// TestDeletedWhilePending checks that pods of a deleted cluster get no node, say why, and do not delay others.
func TestDeletedWhilePending(t *testing.T) {
	s := startScheduler(t, schedule.Options{})
	s.StopKubeScheduler()
	ns := newNamespace(t)
	gone := createCluster(t, newCluster(ns, "gone", 3, 3, nil))
	eventually(t, "its pods are there", func() error {
		if n := len(podsOf(t, gone, naming.Store)); n != 3 {
			return fmt.Errorf("there are %d", n)
		}
		return nil
	})
	require.NoError(t,
		env.cells.DeepfabricV1alpha1().CellClusters(ns).Delete(t.Context(), "gone", metav1.DeleteOptions{}))
	require.NoError(t, s.StartKubeScheduler(t.Context()))
	awaitEvent(t, ns, "gone-store-0", "there is no CellCluster "+ns+"/gone")
	checkStays(t, "its pods have no node", func() bool {
		for _, p := range podsOf(t, gone, naming.Store) {
			if p.Spec.NodeName != "" {
				return false
			}
		}
		return true
	})
	awaitPlaced(t, createCluster(t, newCluster(ns, "next", 3, 3, nil)))
}

// TestForeignPodIsScheduled checks that pods of other owners may use the scheduler too.
func TestForeignPodIsScheduled(t *testing.T) {
	startScheduler(t, schedule.Options{})
	ns := newNamespace(t)
	createFiller(t, ns, "other", "kwok-19", "1", "")
	eventually(t, "the pod has a node", func() error {
		p, err := env.kube.CoreV1().Pods(ns).Get(t.Context(), "other", metav1.GetOptions{})
		if err == nil && p.Spec.NodeName != "kwok-19" {
			err = fmt.Errorf("the pod is on %q", p.Spec.NodeName)
		}
		return err
	})
}

// createFiller creates a pod that occupies CPUs of a node.
func createFiller(t *testing.T, ns, name, node, cpus, class string) {
	t.Helper()
	_, err := env.kube.CoreV1().Pods(ns).Create(t.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: corev1.PodSpec{
			SchedulerName: schedule.Name, NodeSelector: map[string]string{hostname: node}, PriorityClassName: class,
			Containers: []corev1.Container{{Name: "x", Image: "x", Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpus)}}}},
		},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
}

// TestPreemption checks that a store preempts pods only on nodes where the rules allow it.
func TestPreemption(t *testing.T) {
	startScheduler(t, schedule.Options{})
	_, err := env.kube.SchedulingV1().PriorityClasses().Create(t.Context(),
		&schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: "stores"}, Value: 1000}, metav1.CreateOptions{})
	require.NoError(t, err)
	// kwok-22 and kwok-25 are in the same zone.
	labelPool(t, "evict", map[string]map[string]any{"kwok-22": nil, "kwok-25": nil, "kwok-23": nil})
	ns := newNamespace(t)
	for _, node := range []string{"kwok-25", "kwok-23"} {
		createFiller(t, ns, "on-"+node, node, "30", "")
	}
	running := func(name string) bool {
		p, err := env.kube.CoreV1().Pods(ns).Get(t.Context(), name, metav1.GetOptions{})
		return err == nil && p.Spec.NodeName != "" && p.DeletionTimestamp == nil
	}
	eventually(t, "the fillers run", func() error {
		if !running("on-kwok-25") || !running("on-kwok-23") {
			return fmt.Errorf("not all pods are running")
		}
		return nil
	})
	c := newCluster(ns, "evict", 1, 2, inPool("evict", func(s *v1alpha1.CellClusterSpec) {
		s.PD.Config = &v1alpha1.PDConfig{MaxReplicas: new(int32(2))}
		s.PD.NodeSelector = map[string]string{hostname: "kwok-26"}
		s.Store.Requests = &v1alpha1.ResourceRequirement{CPU: new(resource.MustParse("4"))}
		s.Store.PriorityClassName = "stores"
	}))
	on := awaitPlaced(t, createCluster(t, c))[naming.Store]
	assert.ElementsMatch(t, []string{"kwok-22", "kwok-23"}, on)
	assert.True(t, running("on-kwok-25"), "the pod was in nobody's way")
	assert.False(t, running("on-kwok-23"))
}
