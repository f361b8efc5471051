// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTable(t *testing.T) {
	out := formatTable([]figure{
		{"1 cluster created (median of 5)", "≤ 3 s", "1.0 s", met},
		{"… median", "", "5 ms", unbounded},
	})
	assert.Equal(t, `| measure | budget | measured | |
|---|---|---|---|
| 1 cluster created (median of 5) | ≤ 3 s | 1.0 s | met |
| … median |  | 5 ms |  |
`, out)
}

// A failed scenario is reported, and the others still return their figures.
func TestMeasure(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var ran []string
	run := func(name string, err error) scenario {
		return scenario{name, func(context.Context, settings) ([]figure, error) {
			if ran = append(ran, name); name == "last" {
				stop()
			}
			return []figure{{measure: name}}, err
		}}
	}
	few := []scenario{
		run("a", nil), run("b", errors.New("the operator hangs")), run("c", nil), run("last", nil), run("never", nil),
	}
	all, err := runScenarios(ctx, settings{}, few)
	assert.Equal(t, []string{"a", "b", "c", "last"}, ran)
	assert.Len(t, all, 4)
	assert.ErrorContains(t, err, "scenario b: the operator hangs")
	assert.ErrorIs(t, err, context.Canceled)

	ran = nil
	_, err = runScenarios(t.Context(), settings{only: "c,a"}, few)
	require.NoError(t, err)
	assert.Equal(t, []string{"a", "c"}, ran)
}

func TestReplaceBetween(t *testing.T) {
	out, err := replaceBetween([]byte("a\n"+beginMark+"old\n"+endMark+"b\n"), "new\n")
	require.NoError(t, err)
	assert.Equal(t, "a\n"+beginMark+"\nnew\n\n"+endMark+"b\n", string(out))
	again, err := replaceBetween(out, "new\n")
	require.NoError(t, err)
	assert.Equal(t, out, again)
	for _, text := range []string{"", beginMark, endMark + beginMark} {
		_, err := replaceBetween([]byte(text), "new\n")
		assert.Error(t, err, text)
	}
}

const histogram = `# TYPE h histogram
h_bucket{result="ok",le="0.001"} %1
h_bucket{result="ok",le="0.002"} %2
h_bucket{result="ok",le="+Inf"} %3
h_sum{result="ok"} 1
h_count{result="ok"} %3
`

func TestQuantile(t *testing.T) {
	read := func(one, two, all string) metrics {
		m, err := parseMetrics(strings.NewReader(strings.NewReplacer("%1", one, "%2", two, "%3",
			all).Replace(histogram)))
		require.NoError(t, err)
		return m
	}
	before := read("10", "10", "10")
	tests := []struct {
		name  string
		after metrics
		want  float64
	}{
		{"all in the first bucket", read("110", "110", "110"), 0.00099},
		{"half in the second", read("60", "110", "110"), 0.00198},
		{"beyond all bounds", read("10", "10", "110"), 0.002},
	}
	for _, test := range tests {
		assert.InDelta(t, test.want, quantile(before, test.after, "h", 0.99), 1e-6, test.name)
	}
	assert.Equal(t, 110.0, read("60", "110", "110").sum("h"))
}
