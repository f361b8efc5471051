// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// The operator writes nothing but the status of a paused cluster.
func TestPaused(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createIdleClusters(t, ns, o, 1)
	editCluster(t, ns, "c0", set("spec.paused", "true"))
	c := awaitCluster(t, ns, "c0", "is paused", func(c *v1alpha1.CellCluster) bool {
		return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ConditionPaused)
	})
	assert.Equal(t, v1alpha1.PhasePaused, c.Status.Phase)
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionReady)
	assert.Equal(t, metav1.ConditionTrue, ready.Status)
	o.awaitQuiet(t)

	before := o.Counts()
	syncs := o.syncs.Load()
	require.NoError(t, resourceClient("Service", ns).Delete(t.Context(), "c0-proxy", metav1.DeleteOptions{}))
	_, err := resourceClient("Deployment", ns).Patch(t.Context(), "c0-proxy", types.MergePatchType,
		[]byte(`{"spec":{"replicas":1}}`), metav1.PatchOptions{})
	require.NoError(t, err)
	editCluster(t, ns, "c0", set("spec.proxy.image", "proxy:2"))
	waitUntil(t, func() bool { return o.syncs.Load() > syncs }, sentence("the cluster is synced"))
	c = awaitCluster(t, ns, "c0", "says that the new spec waits", func(c *v1alpha1.CellCluster) bool {
		p := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionProgressing)
		return p.ObservedGeneration == c.Generation && p.Reason == v1alpha1.ReasonPaused &&
			strings.Contains(p.Message, fmt.Sprintf("does not apply the spec of generation %d", c.Generation))
	})
	now := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionReady)
	assert.Equal(t, ready.ObservedGeneration, now.ObservedGeneration,
		"Ready tells of the spec that was carried out last")
	assert.Equal(t, ready.ObservedGeneration, c.Status.ObservedGeneration)
	assert.Less(t, ready.ObservedGeneration, c.Generation, "and says so")
	o.awaitQuiet(t)
	for r, n := range countsSince(o.Counts(), before) {
		assert.Contains(t, []string{"cellclusters/status", "events"}, r.Resource, "%d of %s", n, r)
	}

	editCluster(t, ns, "c0", set("spec.paused", "false"))
	awaitReady(t, ns, "c0")
	proxies, err := env.kube.AppsV1().Deployments(ns).Get(t.Context(), "c0-proxy", metav1.GetOptions{})
	require.NoError(t, err)
	assert.Equal(t, "proxy:2", proxies.Spec.Template.Spec.Containers[0].Image)
	assert.EqualValues(t, 2, *proxies.Spec.Replicas)
	_, err = resourceClient("Service", ns).Get(t.Context(), "c0-proxy", metav1.GetOptions{})
	assert.NoError(t, err)
}

// The operator creates no objects for a cluster that is paused from the start.
func TestCreatedPaused(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createCluster(t, ns, minimalManifest, set("spec.paused", "true"))
	awaitCluster(t, ns, "demo", "is paused", func(c *v1alpha1.CellCluster) bool {
		return c.Status.Phase == v1alpha1.PhasePaused
	})
	o.awaitQuiet(t)
	assert.Empty(t, ownedObjects(t, ns, "demo"))
	editCluster(t, ns, "demo", set("spec.paused", "false"))
	awaitReady(t, ns, "demo")
}

// Deleting a CellCluster deletes all its objects except its claims.
func TestDeletionKeepsClaims(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createIdleClusters(t, ns, o, 1)
	cluster := getCluster(t, ns, "c0")
	for _, x := range ownedObjects(t, ns, "c0") {
		controller := metav1.GetControllerOf(&x.Unstructured)
		require.NotNil(t, controller, "%s %s", x.kind, x.GetName())
		assert.Equal(t, *metav1.NewControllerRef(cluster, v1alpha1.GVK()), *controller, "%s %s", x.kind, x.GetName())
	}
	claims := claimUIDs(t, ns, "c0")
	assert.Len(t, claims, 6)
	before := o.Counts()
	require.NoError(t, cellClusters(ns).Delete(t.Context(), "c0", metav1.DeleteOptions{}))
	waitUntil(t, func() bool { return len(ownedObjects(t, ns, "c0")) == 0 && countPods(ns, "c0") == 0 },
		sentence("nothing is left of the deleted cluster"))
	o.awaitQuiet(t)
	assert.Equal(t, claims, claimUIDs(t, ns, "c0"))
	assert.LessOrEqual(t, kube.SumCounts(countsSince(o.Counts(), before), nil), 1, "requests: %s",
		kube.FormatCounts(countsSince(o.Counts(), before)))
	assert.Zero(t, o.failures.Load())

	// The claims still hold the data, and a new cluster of the same name takes them over.
	createCluster(t, ns, minimalManifest, set("metadata.name", "c0"))
	c := awaitReady(t, ns, "c0")
	assert.Equal(t, cluster.Status.Store.Stores, c.Status.Store.Stores)
}

// A cluster that is recreated while its predecessor is still being deleted waits, and then becomes ready.
func TestRecreatedAtOnce(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createIdleClusters(t, ns, o, 1)
	require.NoError(t, cellClusters(ns).Delete(t.Context(), "c0", metav1.DeleteOptions{}))
	live := createCluster(t, ns, minimalManifest, set("metadata.name", "c0"))
	awaitReady(t, ns, "c0")
	for _, x := range ownedObjects(t, ns, "c0") {
		controller := metav1.GetControllerOf(&x.Unstructured)
		require.NotNil(t, controller)
		assert.Equal(t, live.GetUID(), controller.UID, "%s %s", x.kind, x.GetName())
	}
}

// Argo CD and Rancher delete in the foreground.
func TestDeletedInForeground(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createIdleClusters(t, ns, o, 1)
	way := metav1.DeletePropagationForeground
	require.NoError(t, cellClusters(ns).Delete(t.Context(), "c0", metav1.DeleteOptions{PropagationPolicy: &way}))
	waitUntil(t, func() bool {
		list, err := cellClusters(ns).List(context.Background(), metav1.ListOptions{})
		return err == nil && len(list.Items) == 0
	}, sentence("the cluster is gone"))
	assert.Empty(t, ownedObjects(t, ns, "c0"))
	assert.Len(t, claimUIDs(t, ns, "c0"), 6)
	assert.Zero(t, o.failures.Load())
}

// claimUIDs returns the UIDs of a cluster's claims by name.
func claimUIDs(t *testing.T, ns, cluster string) map[string]types.UID {
	t.Helper()
	list, err := env.kube.CoreV1().PersistentVolumeClaims(ns).List(t.Context(), metav1.ListOptions{
		LabelSelector: naming.LabelInstance + "=" + cluster,
	})
	require.NoError(t, err)
	out := map[string]types.UID{}
	for _, c := range list.Items {
		assert.Empty(t, c.OwnerReferences, c.Name)
		assert.Nil(t, c.DeletionTimestamp, c.Name)
		out[c.Name] = c.UID
	}
	return out
}

func countPods(ns, cluster string) int {
	list, err := env.kube.CoreV1().Pods(ns).List(context.Background(), metav1.ListOptions{
		LabelSelector: naming.LabelInstance + "=" + cluster,
	})
	if err != nil {
		return -1
	}
	return len(list.Items)
}

// When PD stops answering, the status says so, but the operator draws no conclusions: the network may be at fault.
func TestPDStopsAnswering(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createIdleClusters(t, ns, o, 1)
	objects := func() map[string]string {
		out := map[string]string{}
		for _, x := range ownedObjects(t, ns, "c0") {
			out[x.kind+" "+x.GetName()] = x.GetResourceVersion()
		}
		pods, err := env.kube.CoreV1().Pods(ns).List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		for _, p := range pods.Items {
			out["Pod "+p.Name] = p.ResourceVersion
		}
		return out
	}
	before := objects()
	pd := env.nodes.PD(types.NamespacedName{Namespace: ns, Name: "c0"})
	pd.SetAllModes(pdsim.Unresponsive)
	began := time.Now()
	c := awaitCluster(t, ns, "c0", "is degraded", func(c *v1alpha1.CellCluster) bool {
		return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ConditionDegraded)
	})
	t.Logf("noticed after %v", time.Since(began))
	assert.Contains(t, c.Status.Message, "PD's state is unknown: ")
	assert.Len(t, c.Status.Store.Stores, 3, "what was known stays")
	o.awaitQuiet(t)
	assert.Equal(t, before, objects())
	pd.SetAllModes(pdsim.Healthy)
	began = time.Now()
	awaitReady(t, ns, "c0")
	t.Logf("and well again after %v", time.Since(began))
}
