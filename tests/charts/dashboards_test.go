// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// dashboard is the part of a dashboard of Grafana that the tests understand.
type dashboard struct {
	Title  string  `json:"title"`
	Panels []panel `json:"panels"`
}

type panel struct {
	ID      int    `json:"id"`
	Title   string `json:"title"`
	Type    string `json:"type"`
	GridPos struct {
		X, Y, W, H int
	} `json:"gridPos"`
	Targets []struct {
		Expr         string `json:"expr"`
		LegendFormat string `json:"legendFormat"`
	} `json:"targets"`
	FieldConfig struct {
		Defaults struct {
			NoValue string `json:"noValue"`
		} `json:"defaults"`
	} `json:"fieldConfig"`
}

func dashboards(t *testing.T) []dashboard {
	t.Helper()
	var found []dashboard
	for _, o := range ofKind(render(t, operatorChart, monitored), "ConfigMap") {
		assert.Equal(t, "1", o.Labels["grafana_dashboard"])
		for _, text := range decode[struct {
			object
			Data map[string]string `json:"data"`
		}](t, o).Data {
			var d dashboard
			require.NoError(t, json.Unmarshal([]byte(text), &d), "%s", o)
			found = append(found, d)
		}
	}
	require.Len(t, found, 2)
	return found
}

// fillVariables does what Grafana does before it sends an expression, with all clusters selected.
func fillVariables(expr string) string {
	return strings.NewReplacer("$__rate_interval", "4m", "$namespace", ".*", "$cluster", ".*").Replace(expr)
}

// querier is a Prometheus that evaluates an expression at each step of a period.
type querier interface {
	query(t *testing.T, expr string, start, end time.Time, step time.Duration) promql.Matrix
}

// namedSeries is a series with the name that the panel gives it.
type namedSeries struct {
	name string
	promql.Series
}

var legendLabel = regexp.MustCompile(`{{\s*(\w+)\s*}}`)

// evaluate returns what a panel shows.
func (p panel) evaluate(t *testing.T, server querier, start, end time.Time, step time.Duration) []namedSeries {
	t.Helper()
	var all []namedSeries
	for _, target := range p.Targets {
		for _, series := range server.query(t, fillVariables(target.Expr), start, end, step) {
			name := legendLabel.ReplaceAllStringFunc(target.LegendFormat, func(label string) string {
				return series.Metric.Get(legendLabel.FindStringSubmatch(label)[1])
			})
			all = append(all, namedSeries{name, series})
		}
	}
	return all
}

// TestPanelsHavePlaces checks that the panels of a dashboard neither overlap nor leave its grid.
func TestPanelsHavePlaces(t *testing.T) {
	for _, d := range dashboards(t) {
		ids, taken := map[int]bool{}, map[[2]int]string{}
		for _, p := range d.Panels {
			assert.False(t, ids[p.ID], "%s: two panels have the ID %d", d.Title, p.ID)
			ids[p.ID] = true
			assert.LessOrEqual(t, p.GridPos.X+p.GridPos.W, 24, "%s: %s", d.Title, p.Title)
			for x := p.GridPos.X; x < p.GridPos.X+p.GridPos.W; x++ {
				for y := p.GridPos.Y; y < p.GridPos.Y+p.GridPos.H; y++ {
					assert.Empty(t, taken[[2]int{x, y}], "%s: %s is in the way of %s", d.Title,
						taken[[2]int{x, y}], p.Title)
					taken[[2]int{x, y}] = p.Title
				}
			}
		}
	}
}

// TestDashboards shows both dashboards the figures of a day on which a cluster loses a store. Every panel must have
// data, or say why there is none, and what matters then must stand out.
func TestDashboards(t *testing.T) {
	server := newPrometheus(t)
	day := simulateLostStore(t, server)
	clusters := map[string]panel{}
	for _, d := range dashboards(t) {
		for _, p := range d.Panels {
			for _, at := range []time.Time{day.lost.Add(-time.Minute), day.end} {
				shown := p.evaluate(t, server, at, at, time.Minute)
				if p.FieldConfig.Defaults.NoValue == "" {
					assert.NotEmpty(t, shown, "%s: %s shows no data at %s", d.Title, p.Title, at)
				}
				for _, series := range shown {
					assert.False(t, series.name == "" && p.Type != "table",
						"%s: %s shows a series without a name", d.Title, p.Title)
				}
			}
			clusters[p.Title] = p
		}
	}

	last := func(title string, at time.Time) map[string]float64 {
		values := map[string]float64{}
		for _, series := range clusters[title].evaluate(t, server, at, at, time.Minute) {
			values[series.name] = series.Floats[0].F
		}
		return values
	}
	before := day.lost.Add(-time.Minute)
	assert.Empty(t, clusters["Alerts"].evaluate(t, server, before, before, time.Minute))
	assert.Empty(t, last("What the operator is doing, and for how long", before))
	for name, n := range last("Pods that are missing or not ready", before) {
		assert.Zero(t, n, name)
	}

	var alerts []string
	for _, series := range clusters["Alerts"].evaluate(t, server, day.end, day.end, time.Minute) {
		alerts = append(alerts,
			series.Metric.Get("alertname")+" "+series.Metric.Get("namespace")+"/"+series.Metric.Get("cluster"))
	}
	slices.Sort(alerts)
	assert.Equal(t, []string{"CellClusterDegraded shop/orders", "CellClusterMissingReplicas shop/orders"}, alerts)
	assert.Equal(t, map[string]float64{"shop/orders": 1, "web/sessions": 0}, last("Is something broken?", day.end))
	assert.EqualValues(t, 1, last("Pods that are missing or not ready", day.end)["shop/orders store"])
	assert.Contains(t, last("What the operator is doing, and for how long", day.end), "shop/orders Replacing")
}
