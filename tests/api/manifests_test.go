// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// minimalManifest sets only the required fields.
const minimalManifest = `
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata: {name: demo}
spec:
  pd: {image: pd, replicas: 3}
  store: {image: store, replicas: 3}
  proxy: {image: proxy, replicas: 2}
`

// typicalManifest also sets the fields that validation compares with the old object.
const typicalManifest = `
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata: {name: demo}
spec:
  pd: {image: pd, replicas: 3, storageClassName: fast, requests: {cpu: 100m, storage: 2Gi}}
  store: {image: store, replicas: 3, storageClassName: fast, requests: {cpu: 100m, storage: 10Gi}}
  proxy: {image: proxy, replicas: 2}
`

// parseManifest parses the manifest of an object.
func parseManifest(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	object := &unstructured.Unstructured{}
	object.Object = parseYAML(t, text).(map[string]any)
	return object
}

// parseYAML parses YAML as Kubernetes does, which keeps integers as integers.
func parseYAML(t *testing.T, text string) any {
	t.Helper()
	body, err := yaml.YAMLToJSON([]byte(text))
	require.NoError(t, err)
	var v any
	require.NoError(t, json.Unmarshal(body, &v))
	return v
}

// edit changes an object.
type edit func(t *testing.T, o *unstructured.Unstructured)

// set sets the field at a path such as spec.pd.replicas to a value in YAML.
func set(path, yaml string) edit {
	return func(t *testing.T, o *unstructured.Unstructured) {
		t.Helper()
		require.NoError(t, unstructured.SetNestedField(o.Object, parseYAML(t, yaml), strings.Split(path, ".")...))
	}
}

// unset removes the field at a path.
func unset(path string) edit {
	return func(_ *testing.T, o *unstructured.Unstructured) {
		unstructured.RemoveNestedField(o.Object, strings.Split(path, ".")...)
	}
}

func combine(edits ...edit) edit {
	return func(t *testing.T, o *unstructured.Unstructured) {
		t.Helper()
		for _, e := range edits {
			e(t, o)
		}
	}
}

func cellClusters(ns string) dynamic.ResourceInterface {
	return env.dynamic.Resource(kube.CellClusters).Namespace(ns)
}

// createCluster creates a cluster from a manifest with edits.
func createCluster(t *testing.T, ns, text string, edits ...edit) *unstructured.Unstructured {
	t.Helper()
	o := parseManifest(t, text)
	combine(edits...)(t, o)
	live, err := cellClusters(ns).Create(t.Context(), o, metav1.CreateOptions{
		FieldValidation: metav1.FieldValidationStrict,
	})
	require.NoError(t, err)
	return live
}

// editCluster edits a cluster, and retries after conflicts.
func editCluster(t *testing.T, ns, name string, edits ...edit) {
	t.Helper()
	for {
		o, err := cellClusters(ns).Get(t.Context(), name, metav1.GetOptions{})
		require.NoError(t, err)
		combine(edits...)(t, o)
		_, err = cellClusters(ns).Update(t.Context(), o, metav1.UpdateOptions{})
		if err == nil {
			return
		}
		require.ErrorContains(t, err, "the object has been modified")
	}
}

func fixturePath(t *testing.T, name string) string {
	t.Helper()
	root, err := kube.RepositoryRoot()
	require.NoError(t, err)
	return filepath.Join(root, "tests", "fixtures", name)
}
