// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

var update = flag.Bool("update", false, "write the golden files again")

const launcherImage = "cell-operator:1"

// allObjects returns all objects of a cluster, keyed by the names of their golden files.
func allObjects(t *testing.T, c *v1alpha1.CellCluster) map[string]metav1.Object {
	t.Helper()
	out := map[string]metav1.Object{}
	add := func(kind string, o metav1.Object, err error) {
		require.NoError(t, err)
		out[kind+"-"+strings.TrimPrefix(o.GetName(), c.Name+"-")] = o
	}
	for _, component := range naming.Components() {
		for _, s := range Services(c, component) {
			add("service", s, nil)
		}
		for _, b := range PodDisruptionBudgets(c, component) {
			add("budget", b, nil)
		}
	}
	pd, err := PDStatefulSet(c, c.Spec.PD.Replicas, launcherImage)
	add("statefulset", pd, err)
	store, err := StoreStatefulSet(c, c.Spec.Store.Replicas, launcherImage)
	add("statefulset", store, err)
	proxy, err := ProxyDeployment(c, c.Spec.Proxy.Replicas, launcherImage)
	add("deployment", proxy, err)
	if autoscaler := Autoscaler(c); autoscaler != nil {
		add("autoscaler", autoscaler, nil)
	}
	add("networkpolicy", NetworkPolicy(c, "cell-system"), nil)
	start, err := StartConfigMap(c, startplan.Membership{
		State: startplan.ClusterNew, Members: []startplan.PDMember{PDMember(c, 0), PDMember(c, 1)},
	}, nil)
	add("configmap", start, err)
	return out
}

func TestGolden(t *testing.T) {
	for _, name := range []string{"small", "full"} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join("testdata", "golden", name)
			c := readCluster(t, filepath.Join(dir, "cluster.yaml"))
			made := allObjects(t, c)
			if *update {
				removeStaleGoldenFiles(t, dir, made)
			}
			for file, o := range made {
				compareGolden(t, filepath.Join(dir, file+".yaml"), o)
			}
			files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
			require.NoError(t, err)
			assert.Len(t, files, len(made)+1, "a golden file without an object: run the test with -update")
		})
	}
}

// readCluster decodes a cluster strictly and sets its defaults.
func readCluster(t *testing.T, path string) *v1alpha1.CellCluster {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	c := &v1alpha1.CellCluster{}
	require.NoError(t, yaml.UnmarshalStrict(text, c))
	v1alpha1.SetDefaults(c)
	return c
}

func compareGolden(t *testing.T, path string, o any) {
	t.Helper()
	have, err := yaml.Marshal(o)
	require.NoError(t, err)
	if *update {
		require.NoError(t, os.WriteFile(path, have, 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err, "run the test with -update to write it")
	assert.Equal(t, string(want), string(have),
		"%s differs; if that is meant, run the test with -update and look at the difference", path)
}

func removeStaleGoldenFiles(t *testing.T, dir string, keep map[string]metav1.Object) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	require.NoError(t, err)
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		if keep[name] == nil && name != "cluster" {
			require.NoError(t, os.Remove(file))
		}
	}
}

// The full cluster must set every field of the API, so that the golden files cover all fields.
func TestFullClusterIsComplete(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("testdata", "golden", "full", "cluster.yaml"))
	require.NoError(t, err)
	c := &v1alpha1.CellCluster{}
	require.NoError(t, yaml.UnmarshalStrict(text, c))
	defaults := &v1alpha1.CellCluster{}
	v1alpha1.SetDefaults(defaults)
	unset := unsetFields("spec", reflect.ValueOf(c.Spec), reflect.ValueOf(defaults.Spec))
	// If these were false, the fields beside them would have no effect.
	delete(unset, "spec.NetworkPolicy.Enabled")
	delete(unset, "spec.Proxy.Gateway.Enabled")
	for path, why := range unset {
		assert.Fail(t, path+" "+why+
			" in testdata/golden/full/cluster.yaml; give it a value of its own and run the test with -update")
	}
}

// unsetFields lists fields of our own types that are empty or equal to their defaults, with the reason.
// Fields inside types of other packages are not checked.
func unsetFields(path string, v, byDefault reflect.Value) map[string]string {
	if v.IsZero() {
		if v.Kind() == reflect.Bool {
			return map[string]string{path: "is false"}
		}
		return map[string]string{path: "is empty"}
	}
	if v.Kind() == reflect.Pointer {
		if byDefault.IsValid() {
			byDefault = byDefault.Elem()
		}
		v = v.Elem()
	}
	if v.Kind() != reflect.Struct || v.Type().PkgPath() != reflect.TypeFor[v1alpha1.CellCluster]().PkgPath() {
		if byDefault.IsValid() && reflect.DeepEqual(v.Interface(), byDefault.Interface()) {
			return map[string]string{path: "is as by default"}
		}
		return nil
	}
	out := map[string]string{}
	for i := range v.NumField() {
		var d reflect.Value
		if byDefault.IsValid() {
			d = byDefault.Field(i)
		}
		for k, why := range unsetFields(path+"."+v.Type().Field(i).Name, v.Field(i), d) {
			out[k] = why
		}
	}
	return out
}

// The same cluster must always yield the same objects, and building them must not modify the cluster.
func TestObjectsAreDeterministic(t *testing.T) {
	c := readCluster(t, filepath.Join("testdata", "golden", "full", "cluster.yaml"))
	before := c.DeepCopy()
	once, twice := allObjects(t, c), allObjects(t, c)
	require.Equal(t, once, twice)
	require.Equal(t, before, c)
}

// GitOps tools mark what they apply, and delete marked objects that are not in their source. So the objects of a
// cluster must not inherit the marks of the CellCluster.
func TestMarksOfTheClusterAreNotCopied(t *testing.T) {
	c := readCluster(t, filepath.Join("testdata", "golden", "small", "cluster.yaml"))
	unmarked := allObjects(t, c)
	c.Labels = map[string]string{
		"app.kubernetes.io/instance": "shop", "argocd.argoproj.io/instance": "shop",
		"kustomize.toolkit.fluxcd.io/name": "shop", "helm.toolkit.fluxcd.io/name": "shop",
	}
	c.Annotations = map[string]string{
		"argocd.argoproj.io/tracking-id": "shop:deepfabric.com/CellCluster:cell/demo",
		"meta.helm.sh/release-name":      "shop",
	}
	assert.Equal(t, unmarked, allObjects(t, c))
}
