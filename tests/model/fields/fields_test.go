// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/deepfabric/elasticell-operator/tests/model/apiserver"
)

// bases holds edits of the initial cluster for certain batches.
var bases = map[string]apiserver.Edit{
	"replicas": apiserver.All(apiserver.Set("spec.store.replicas", "3"), apiserver.Unset("spec.pd.config.maxReplicas")),
}

func baseEdit(batch string) apiserver.Edit {
	if e := bases[batch]; e != nil {
		return e
	}
	return apiserver.All()
}

// batches returns the names of all batches in the order of the table.
func batches() []string {
	var out []string
	for _, f := range table {
		if f.batch != "" && !slices.Contains(out, f.batch) {
			out = append(out, f.batch)
		}
	}
	return out
}

// fieldsIn returns the fields of a batch.
func fieldsIn(batch string) []field {
	return slices.DeleteFunc(slices.Clone(table), func(f field) bool { return f.batch != batch })
}

// Each field is set to A, changed to B, changed back to A, and unset.
func TestFields(t *testing.T) {
	t.Parallel()
	for _, batch := range batches() {
		t.Run(batch, func(t *testing.T) {
			t.Parallel()
			fields := fieldsIn(batch)
			tally := apiserver.NewTally(t, batch, "fields on an API server")
			for _, f := range fields {
				tally.Count(t, 4*len(f.paths())) // the steps below
			}
			freshB := stateOfNewCluster(t, batch, setFields(t, fields, valueB))

			l := plane.NewLab(t)
			l.StartOperator(nil)
			l.CreateCluster(apiserver.MinimalCluster, baseEdit(batch))
			l.AwaitReady()
			unset := l.State()
			var setA apiserver.State
			for _, step := range []struct {
				name  string
				value func(field) string
				like  *apiserver.State
			}{{"set to A", valueA, nil}, {"changed to B", valueB, &freshB}, {"back to A", valueA, &setA}} {
				l.EditCluster(setFields(t, fields, step.value))
				l.AwaitReady()
				s := l.State()
				for _, f := range fields {
					checkShown(t, s, unset, f, step.value(f), step.name)
				}
				if step.like != nil {
					apiserver.CheckSameState(t, *step.like, s, step.name)
				} else {
					setA = s
				}
			}
			l.EditCluster(unsetFields(t, batch, fields))
			l.AwaitReady()
			l.CheckAtRest()
			apiserver.CheckSameState(t, unset, l.State(), "unset")
		})
	}
}

func valueA(f field) string { return f.a }
func valueB(f field) string { return f.b }

// stateOfNewCluster returns the state of a cluster that is created with the given values.
func stateOfNewCluster(t *testing.T, batch string, values apiserver.Edit) apiserver.State {
	t.Helper()
	l := plane.NewLab(t)
	l.StartOperator(nil)
	l.CreateCluster(apiserver.MinimalCluster, baseEdit(batch), values)
	l.AwaitReady()
	s := l.State()
	// Other clusters need its node ports.
	l.DeleteCluster()
	l.CrashOperator()
	return s
}

func setFields(t *testing.T, fields []field, value func(field) string) apiserver.Edit {
	t.Helper()
	var all []apiserver.Edit
	for _, f := range fields {
		for _, path := range f.paths() {
			all = append(all, apiserver.Set(path, value(f)))
		}
	}
	return apiserver.All(all...)
}

// unsetFields restores all fields to the initial values of the batch.
func unsetFields(t *testing.T, batch string, fields []field) apiserver.Edit {
	t.Helper()
	o := apiserver.ParseManifest(t, apiserver.MinimalCluster)
	baseEdit(batch)(t, o)
	return func(t testing.TB, live *unstructured.Unstructured) {
		for _, f := range fields {
			for _, path := range f.paths() {
				keys := strings.Split(path, ".")
				if v, found, err := unstructured.NestedFieldCopy(o.Object, keys...); found && err == nil {
					assert.NoError(t, unstructured.SetNestedField(live.Object, v, keys...))
				} else {
					apiserver.Unset(path)(t, live)
				}
			}
		}
	}
}

// checkShown checks that a field's value shows in the objects, and did not before it was set.
func checkShown(t *testing.T, s, unset apiserver.State, f field, value, step string) {
	t.Helper()
	want := apiserver.ParseYAML(t, value)
	if f.render != nil {
		want = f.render(want)
	}
	for _, path := range f.paths() {
		if componentOf(path) == "" && strings.Contains(f.at, "{set}") {
			for _, c := range components {
				checkShownIn(t, s, unset, f, path, c, want, step)
			}
			continue
		}
		checkShownIn(t, s, unset, f, path, componentOf(path), want, step)
	}
}

func checkShownIn(t *testing.T, s, unset apiserver.State, f field, path, component string, want any, step string) {
	t.Helper()
	have, before := shownValue(t, s, f.at, component), shownValue(t, unset, f.at, component)
	if gone, ok := want.(absent); ok {
		assert.NotContains(t, have, gone.element, "%s, %s", path, step)
		return
	}
	w := viaJSON(t, want)
	assert.True(t, containsValue(w, have), "%s, %s: %v does not show in %v", path, step, w, have)
	if step == "set to A" {
		assert.False(t, containsValue(w, before), "%s: %v shows although it is not set: %v", path, w, before)
	}
}

// Bad values are rejected with an error that names the field.
func TestBadValues(t *testing.T) {
	l := plane.NewLab(t)
	tried := 0
	tally := apiserver.NewTally(t, "all fields", "bad values on an API server")
	for _, f := range table {
		if f.bad == "" {
			continue
		}
		for _, path := range f.paths() {
			o := apiserver.ParseManifest(t, apiserver.MinimalCluster)
			apiserver.Set(path, f.bad)(t, o)
			_, err := l.Clusters().Create(context.Background(), o, metav1.CreateOptions{
				DryRun: []string{metav1.DryRunAll},
			})
			checkRefused(t, err, path)
			assert.ErrorContains(t, err, f.refusal, path)
			tried++
		}
	}
	tally.Count(t, tried)
}
