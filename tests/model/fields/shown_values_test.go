// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/tests/model/apiserver"
)

const nodeTerms = template + "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"

// Conversions of values in the spec to their form in start plans and objects.

func number(v any) string { return fmt.Sprint(v) }
func text(v any) string   { return v.(string) }

func mebibytes(v any) string { return strconv.FormatInt(v.(int64)>>20, 10) }

func seconds(v any) string {
	d, _ := time.ParseDuration(v.(string)) // validated by the CRD
	return strconv.Itoa(int(d.Seconds()))
}

func milliseconds(v any) string {
	d, _ := time.ParseDuration(v.(string)) // validated by the CRD
	return strconv.Itoa(int(d.Milliseconds()))
}

func flagIfTrue(flag string) func(any) any {
	return func(v any) any {
		if v.(bool) {
			return []any{flag}
		}
		return absent{flag}
	}
}

// absent is an element that a list must not contain.
type absent struct{ element any }

func configSetting(name string) func(any) any {
	return func(v any) any { return map[string]any{name: v} }
}

func retryDuration(v any) any { return map[string]any{"retryDuration": json.Number(milliseconds(v))} }

func quantity(v any) any {
	q := resource.MustParse(fmt.Sprint(v))
	return q.String()
}

func envVariable(name string) func(any) any {
	return func(v any) any { return []any{map[string]any{"name": name, "value": v}} }
}

func secretVolume(v any) any {
	return []any{map[string]any{"secret": map[string]any{"secretName": v.(map[string]any)["secretName"]}}}
}

func pdServiceType(v any) any { return v.([]any)[0].(map[string]any)["type"] }

func nodeSelectorTerms(v any) any {
	var terms []any
	for k, values := range v.(map[string]any) {
		var list []any
		for s := range strings.SplitSeq(values.(string), ",") {
			list = append(list, strings.TrimSpace(s))
		}
		terms = append(terms, map[string]any{"key": k, "operator": "In", "values": list})
	}
	return []any{map[string]any{"matchExpressions": terms}}
}

func spreadConstraints(v any) any {
	var out []any
	for _, key := range v.([]any) {
		out = append(out, map[string]any{"topologyKey": key})
	}
	return out
}

func serviceWithPort(port string) func(any) any {
	return func(v any) any {
		spec := maps.Clone(v.(map[string]any))
		spec["ports"] = []any{map[string]any{"name": port, "nodePort": spec["nodePort"]}}
		out := map[string]any{"spec": spec, "annotations": spec["annotations"]}
		delete(spec, "nodePort")
		delete(spec, "annotations")
		return out
	}
}

// shownValue returns the value at a place in the objects, or nil.
func shownValue(t *testing.T, s apiserver.State, at, component string) any {
	t.Helper()
	set := "StatefulSet/demo-" + component
	if component == "proxy" {
		set = "Deployment/demo-proxy"
	}
	at = strings.NewReplacer("{set}", set, "{c}", component).Replace(at)
	at, planned := strings.CutPrefix(at, "plan ")
	object, path, _ := strings.Cut(at, ":")
	if !planned {
		return valueAtPath(map[string]any(s[object]), path)
	}
	p := startPlanOf(t, s, object)
	if path == "args" {
		return viaJSON(t, p.Args)
	}
	var content any
	require.NoError(t, json.Unmarshal([]byte(p.Files[0].Content), &content))
	return content
}

func startPlanOf(t *testing.T, s apiserver.State, set string) startplan.Plan {
	t.Helper()
	env, _ := valueAtPath(map[string]any(s[set]), "spec.template.spec.containers[0].env").([]any)
	for _, e := range env {
		if e := e.(map[string]any); e["name"] == startplan.PlanVariable {
			p, err := startplan.Decode([]byte(strings.NewReplacer("$$$$", "$$", "$$(",
				"$(").Replace(e["value"].(string))))
			require.NoError(t, err)
			return p
		}
	}
	require.Fail(t, "there is no plan in "+set)
	return startplan.Plan{}
}

func valueAtPath(v any, path string) any {
	if path == "" {
		return v
	}
	for name := range strings.SplitSeq(path, ".") {
		name, index, listed := strings.Cut(strings.TrimSuffix(name, "]"), "[")
		m, _ := v.(map[string]any)
		v = m[name]
		if listed {
			list, _ := v.([]any)
			i, err := strconv.Atoi(index)
			if err != nil || i >= len(list) {
				return nil
			}
			v = list[i]
		}
	}
	return v
}

// viaJSON encodes a value as JSON and decodes it again.
func viaJSON(t *testing.T, v any) any {
	t.Helper()
	body, err := json.Marshal(v)
	require.NoError(t, err)
	var out any
	require.NoError(t, json.Unmarshal(body, &out))
	return out
}

// containsValue reports whether all parts of want are in have. The order of list elements does not matter.
func containsValue(want, have any) bool {
	switch w := want.(type) {
	case map[string]any:
		h, ok := have.(map[string]any)
		if !ok {
			return false
		}
		for k, v := range w {
			if !containsValue(v, h[k]) {
				return false
			}
		}
		return true
	case []any:
		h, ok := have.([]any)
		if !ok {
			return false
		}
		for _, v := range w {
			if !slices.ContainsFunc(h, func(e any) bool { return containsValue(v, e) }) {
				return false
			}
		}
		return true
	}
	return fmt.Sprint(want) == fmt.Sprint(have)
}
