// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// prometheusRule is the part of a PrometheusRule that the chart uses.
type prometheusRule struct {
	Spec struct {
		Groups []struct {
			Name  string `json:"name"`
			Rules []rule `json:"rules"`
		} `json:"groups"`
	} `json:"spec"`
}

type rule struct {
	Alert       string            `json:"alert"`
	Expr        string            `json:"expr"`
	For         string            `json:"for,omitempty"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
}

func prometheusRules(t *testing.T) prometheusRule {
	t.Helper()
	o := onlyOfKind(t, render(t, operatorChart, monitored), "PrometheusRule")
	assert.Equal(t, "prometheus", o.Labels["release"])
	return decode[struct {
		object
		prometheusRule
	}](t, o).prometheusRule
}

// alertRules returns the alerts by name.
func alertRules(t *testing.T) map[string]rule {
	t.Helper()
	found := map[string]rule{}
	for _, group := range prometheusRules(t).Spec.Groups {
		for _, r := range group.Rules {
			found[r.Alert] = r
		}
	}
	require.NotEmpty(t, found)
	return found
}

// TestAlertsAreExplained checks that each alert links to a section that says what to do.
func TestAlertsAreExplained(t *testing.T) {
	page := readFile(t, filepath.Join("..", "..", "docs", "monitoring.md"))
	for name, r := range alertRules(t) {
		assert.Contains(t, page, "\n### "+name+"\n")
		assert.True(t, strings.HasSuffix(r.Annotations["runbook_url"], "/docs/monitoring.md#"+strings.ToLower(name)),
			name)
		assert.Contains(t, []string{"warning", "critical"}, r.Labels["severity"], name)
	}
}

// TestAlerts lets each alert fire, with two clusters of one name of which one is healthy, and with two replicas of
// the operator.
func TestAlerts(t *testing.T) {
	const sick, healthy = `cluster_namespace="a", cluster="demo"`, `cluster_namespace="b", cluster="demo"`
	condition := func(name, of, samples string) []string {
		metric := `cell_operator_cluster_condition{condition="` + name + `", ` + of
		return []string{metric + `, pod="one"} ` + samples, metric + `, pod="two"} ` + samples}
	}
	phase := func(name, samples string) string {
		return `cell_operator_cluster_phase{phase="` + name + `", ` + sick + `} ` + samples
	}
	const (
		unavailable = "Clients of cell cluster a/demo may get no answers."
		operator    = "cell_operator_sync_duration_seconds_count"
	)
	tested := map[string]bool{}
	for _, test := range []struct {
		alert, name string
		series      []string
		minutes     int
		want        string // the summary of the only alert that fires, or ""
	}{
		{
			alert: "CellClusterUnavailable", name: "one of two",
			series:  slices.Concat(condition("Available", sick, "1x5 0x20"), condition("Available", healthy, "1x25")),
			minutes: 10, want: unavailable,
		},
		{
			alert: "CellClusterUnavailable", name: "not for long yet", series: condition("Available", sick, "1x5 0x20"),
			minutes: 7,
		},
		{
			alert: "CellClusterUnavailable", name: "unknown", series: condition("Available", sick, "-1x25"),
			minutes: 10, want: unavailable,
		},
		{
			alert: "CellClusterUnavailable", name: "new",
			series: append(condition("Available", sick, "0x25"), phase("Creating", "1x25")), minutes: 10,
		},
		{
			alert: "CellClusterUnavailable", name: "suspended",
			series: append(condition("Available", sick, "0x25"), phase("Suspended", "1x25")), minutes: 10,
		},
		{
			alert: "CellClusterUnavailable", name: "broken",
			series: append(condition("Available", sick, "0x25"), phase("Degraded", "1x25")), minutes: 10,
			want: unavailable,
		},
		{
			alert: "CellClusterDegraded", name: "one of two",
			series:  slices.Concat(condition("Degraded", sick, "1x25"), condition("Degraded", healthy, "0x25")),
			minutes: 10, want: "Something is broken in cell cluster a/demo. Its status says what, and what to do.",
		},
		{
			alert: "CellClusterMissingReplicas",
			name:  "one of two",
			series: []string{
				`cell_operator_cluster_cells_missing_replicas{` + sick + `} 3x60`,
				`cell_operator_cluster_cells_missing_replicas{` + healthy + `} 0x20 3x20 0x20`,
			},
			minutes: 45,
			want:    "3 cells of cell cluster a/demo have lacked a replica for 30 minutes.",
		},
		{
			alert: "CellStoreFillsUp",
			name:  "one of two",
			series: []string{
				`cell_operator_store_capacity_bytes{store="demo-store-0", store_id="1", ` + sick + `} 100x30`,
				`cell_operator_store_available_bytes{store="demo-store-0", store_id="1", ` + sick + `} 24x30`,
				`cell_operator_store_capacity_bytes{store="demo-store-0", store_id="1", ` + healthy + `} 100x30`,
				`cell_operator_store_available_bytes{store="demo-store-0", store_id="1", ` + healthy + `} 26x30`,
			},
			minutes: 20,
			want:    "Store demo-store-0 in namespace a has only 24% of its disk left.",
		},
		{
			alert: "CellClusterOperationStuck",
			name:  "one of two",
			series: []string{
				`cell_operator_operation_start_time_seconds{type="Scaling", ` + sick + `} 0x200`,
				`cell_operator_operation_start_time_seconds{type="Scaling", ` + healthy + `} 3600x200`,
			},
			minutes: 121,
			want:    "The operation Scaling in cell cluster a/demo has taken 2h 1m 0s.",
		},
		{
			alert: "CellOperatorDown", name: "gone", series: []string{`cell_operator_build_info{version="v1"} 1x5`},
			minutes: 30,
			want:    "No replica of Cell Operator is running. Clusters go on, but nothing repairs or changes them.",
		},
		{
			alert: "CellOperatorDown", name: "one is there",
			series: []string{`cell_operator_build_info{version="v1"} 1x30`}, minutes: 30,
		},
		{
			alert: "CellOperatorFails", name: "once a minute", series: []string{operator + `{result="error"} 0+1x40`},
			minutes: 30, want: "Cell Operator keeps failing to sync clusters.",
		},
		{
			alert: "CellOperatorFails", name: "once",
			series: []string{operator + `{result="error"} 0x10 1x30`, operator + `{result="ok"} 0+100x40`}, minutes: 30,
		},
	} {
		t.Run(test.alert+"/"+test.name, func(t *testing.T) {
			p := newPrometheus(t)
			p.load(t, test.series...)
			for minute := range test.minutes + 1 {
				p.evaluateAlerts(t, time.Unix(0, 0).Add(time.Duration(minute)*time.Minute))
			}
			var summaries []string
			for _, alert := range p.firing(test.alert) {
				summaries = append(summaries, alert.Annotations.Get("summary"))
				assert.Equal(t, alert.Labels.Get("cluster_namespace"), alert.Labels.Get("namespace"),
					"alerts are routed by it")
			}
			if test.want == "" {
				assert.Empty(t, summaries)
				return
			}
			assert.Equal(t, []string{test.want}, summaries)
		})
		tested[test.alert] = tested[test.alert] || test.want != ""
	}
	for name := range alertRules(t) {
		assert.True(t, tested[name], "no test lets %s fire", name)
	}
}
