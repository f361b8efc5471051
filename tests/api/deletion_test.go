// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// Kubernetes refuses to delete a cluster with data, until the command in its answer has been run.
func TestDeletionProtection(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	protectClusters(t, ns)
	createBootstrappedCluster(t, ns, "demo")
	remove := func(name string, o metav1.DeleteOptions) error {
		return cellClusters(ns).Delete(context.Background(), name, o)
	}
	waitUntil(t, func() bool {
		return apierrors.IsForbidden(remove("demo", metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}}))
	}, sentence("the API server applies the policy"))

	refused := remove("demo", metav1.DeleteOptions{})
	require.ErrorContains(t, refused, "CellCluster "+ns+"/demo holds data")
	assert.ErrorContains(t,
		cellClusters(ns).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}), "holds data")

	createCluster(t, ns, minimalManifest, set("metadata.name", "empty"))
	assert.NoError(t, remove("empty", metav1.DeleteOptions{}), "a cluster without data needs no annotation")

	suspended := createCluster(t, ns, minimalManifest, set("metadata.name", "suspended"), set("spec.suspend", "true"))
	assert.NoError(t, remove("suspended", metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}}),
		"the cluster has never run")
	set("status.store.storage", "1Gi")(t, suspended)
	_, err := cellClusters(ns).UpdateStatus(t.Context(), suspended, metav1.UpdateOptions{})
	require.NoError(t, err)
	assert.ErrorContains(t, remove("suspended", metav1.DeleteOptions{}), "holds data",
		"the cluster has the volumes of an earlier cluster")

	editCluster(t, ns, "demo", set("metadata.annotations", `{`+naming.AnnotationAllowDeletion+`: "false"}`))
	assert.Error(t, remove("demo", metav1.DeleteOptions{}))

	_, command, found := strings.Cut(refused.Error(), "kubectl ")
	require.True(t, found, "%v", refused)
	kubectl(t, nil, strings.Fields(command)...)
	live, err := cellClusters(ns).Get(t.Context(), "demo", metav1.GetOptions{})
	require.NoError(t, err)
	assert.Equal(t, map[string]string{naming.AnnotationAllowDeletion: "true"}, live.GetAnnotations())
	assert.NoError(t, remove("demo", metav1.DeleteOptions{}))
}

// A namespace takes its clusters along.
func TestDeletionOfNamespaceWithProtectedCluster(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	protectClusters(t, ns)
	createBootstrappedCluster(t, ns, "demo")
	waitUntil(t, func() bool {
		return apierrors.IsForbidden(cellClusters(ns).Delete(context.Background(), "demo", metav1.DeleteOptions{
			DryRun: []string{metav1.DryRunAll},
		}))
	}, sentence("the API server applies the policy"))
	require.NoError(t, env.kube.CoreV1().Namespaces().Delete(t.Context(), ns, metav1.DeleteOptions{}))
	waitUntil(t, func() bool {
		_, err := env.kube.CoreV1().Namespaces().Get(context.Background(), ns, metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	}, sentence("the namespace is gone"))
}

// protectClusters installs the chart's policy for a single namespace, since other tests delete clusters with data.
func protectClusters(t *testing.T, ns string) {
	t.Helper()
	root, err := kube.RepositoryRoot()
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(root, "charts", "cell-operator", "files", "deletion-protection.yaml"))
	require.NoError(t, err)
	policy, binding, found := strings.Cut(string(text), "\n---\n")
	require.True(t, found)
	own := parseManifest(t, binding)
	set("metadata.name", ns)(t, own)
	set("spec.matchResources", `{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: `+ns+`}}}`)(t, own)
	body, err := own.MarshalJSON()
	require.NoError(t, err)
	kubectl(t, []byte(policy), "apply", "--server-side", "--validate=strict", "--filename=-")
	kubectl(t, body, "apply", "--server-side", "--validate=strict", "--filename=-")
}

// createBootstrappedCluster creates a cluster whose status says that it holds data. No operator looks after it.
func createBootstrappedCluster(t *testing.T, ns, name string) {
	t.Helper()
	live := createCluster(t, ns, minimalManifest, set("metadata.name", name))
	set("status.bootstrapped", "true")(t, live)
	_, err := cellClusters(ns).UpdateStatus(t.Context(), live, metav1.UpdateOptions{})
	require.NoError(t, err)
}
