// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
	"github.com/deepfabric/elasticell-operator/tests/model/apiserver"
)

var plane apiserver.Plane

func TestMain(m *testing.M) { os.Exit(apiserver.Main("test-fields", &plane, m.Run)) }

// leaf is a field of the CRD without subfields. In its path, [] stands for the elements of a list
// and {} for the values of a map.
type leaf struct {
	path   string
	schema map[string]any
}

// specLeaves returns all leaves of the spec's schema.
func specLeaves(t *testing.T) []leaf {
	t.Helper()
	path, err := kube.DefinitionPath()
	require.NoError(t, err)
	definition, err := kube.ReadYAML(path)
	require.NoError(t, err)
	versions, _, err := unstructured.NestedSlice(definition.Object, "spec", "versions")
	require.NoError(t, err)
	schema, _, err := unstructured.NestedMap(versions[0].(map[string]any), "schema", "openAPIV3Schema",
		"properties", "spec")
	require.NoError(t, err)
	var out []leaf
	appendLeaves("spec", schema, &out)
	return out
}

func appendLeaves(path string, schema map[string]any, out *[]leaf) {
	properties, _ := schema["properties"].(map[string]any)
	values, isMap := schema["additionalProperties"].(map[string]any)
	items, isList := schema["items"].(map[string]any)
	switch {
	case len(properties) > 0:
		for name, p := range properties {
			appendLeaves(path+"."+name, p.(map[string]any), out)
		}
	case isMap:
		appendLeaves(path+"{}", values, out)
	case isList:
		appendLeaves(path+"[]", items, out)
	default:
		*out = append(*out, leaf{path, schema})
	}
}

// isWithin reports whether a leaf is a field or a part of it. A star in the field's path stands for any component.
func isWithin(leaf, field string) bool {
	l, f := strings.Split(leaf, "."), strings.Split(field, ".")
	if len(l) < len(f) {
		return false
	}
	for i := range f {
		name := strings.TrimRight(l[i], "[]{}")
		if f[i] != name && f[i] != "*" {
			return false
		}
	}
	return true
}

// leavesOfValue returns the paths of all leaves that occur in a value.
func leavesOfValue(path string, v any, schema func(path string) bool) []string {
	switch x := v.(type) {
	case map[string]any:
		var out []string
		for k, e := range x {
			if schema(path + "{}") {
				out = append(out, path+"{}")
			} else {
				out = append(out, leavesOfValue(path+"."+k, e, schema)...)
			}
		}
		return out
	case []any:
		var out []string
		for _, e := range x {
			out = append(out, leavesOfValue(path+"[]", e, schema)...)
		}
		return out
	}
	return []string{path}
}

// Every leaf of the CRD is in the table, with two values.
func TestTableIsComplete(t *testing.T) {
	all := specLeaves(t)
	require.Greater(t, len(all), 500)
	isLeaf := func(path string) bool { return slices.ContainsFunc(all, func(l leaf) bool { return l.path == path }) }
	used := map[string]bool{}
	for _, l := range all {
		i := slices.IndexFunc(table, func(f field) bool { return isWithin(l.path, f.path) })
		if !assert.GreaterOrEqual(t, i, 0, "%s is in no table: say where its effect shows", l.path) {
			continue
		}
		f := table[i]
		used[f.path] = true
		if f.elsewhere != "" {
			continue
		}
		at := f.pathIn(componentOf(l.path))
		tried := slices.Concat(leavesOfValue(at, apiserver.ParseYAML(t, f.a), isLeaf),
			leavesOfValue(at, apiserver.ParseYAML(t, f.b), isLeaf))
		assert.Contains(t, tried, l.path, "%s has no value in the table", l.path)
	}
	for _, f := range table {
		assert.True(t, used[f.path], "there is no %s any more", f.path)
		assert.False(t, f.elsewhere == "" && f.a == f.b, "%s does not change", f.path)
	}
	tests := testNames(t)
	for _, f := range table {
		for _, name := range testNamePattern.FindAllString(f.elsewhere, -1) {
			assert.True(t, tests[name], "%s is said to be tried by %s, which is not there", f.path, name)
		}
	}
}

var testNamePattern = regexp.MustCompile(`Test[A-Z]\w*`)

// testNames returns the names of all tests in the repository.
func testNames(t *testing.T) map[string]bool {
	declared := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	names := map[string]bool{}
	for _, dir := range []string{"../../../pkg", "../.."} {
		require.NoError(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			for _, m := range declared.FindAllSubmatch(text, -1) {
				names[string(m[1])] = true
			}
			return err
		}))
	}
	return names
}

// componentOf returns the component that a path belongs to, or "".
func componentOf(path string) string {
	if parts := strings.Split(path, "."); len(parts) > 1 && slices.Contains(components, parts[1]) {
		return parts[1]
	}
	return ""
}

var components = []string{"pd", "store", "proxy"}

// Every leaf rejects a value of another type, with an error that names the field.
func TestWrongTypesAreRefused(t *testing.T) {
	l := plane.NewLab(t)
	for _, leaf := range specLeaves(t) {
		o := apiserver.ParseManifest(t, apiserver.MinimalCluster)
		wrong := any(map[string]any{"wrong": "type"})
		if leaf.schema["type"] == "object" {
			wrong = "wrong type"
		}
		setLeaf(t, o.Object, strings.Split(leaf.path, "."), wrong)
		_, err := l.Clusters().Create(context.Background(), o, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		checkRefused(t, err, leaf.path)
	}
	t.Logf("%d leaves", len(specLeaves(t)))
}

// setLeaf sets a leaf, and creates the lists and maps on its path.
func setLeaf(t *testing.T, o map[string]any, path []string, v any) {
	t.Helper()
	name := path[0]
	key, wrapped := strings.TrimRight(name, "[]{}"), v
	if len(path) > 1 {
		inner, _ := o[key].(map[string]any)
		if inner == nil {
			inner = map[string]any{}
		}
		setLeaf(t, inner, path[1:], v)
		wrapped = inner
	}
	for strings.HasSuffix(name, "[]") || strings.HasSuffix(name, "{}") {
		if strings.HasSuffix(name, "[]") {
			wrapped = []any{wrapped}
		} else {
			wrapped = map[string]any{"key": wrapped}
		}
		name = name[:len(name)-2]
	}
	o[key] = wrapped
}

// checkRefused checks that a request was rejected as invalid, with an error that names the field.
func checkRefused(t *testing.T, err error, path string) {
	t.Helper()
	if !assert.Error(t, err, path) {
		return
	}
	assert.True(t, apierrors.IsInvalid(err) || apierrors.IsBadRequest(err), "%s: %v", path, err)
	last := path[strings.LastIndex(path, ".")+1:]
	assert.ErrorContains(t, err, strings.TrimRight(last, "[]{}"), fmt.Sprintf("the answer does not name %s", path))
}
