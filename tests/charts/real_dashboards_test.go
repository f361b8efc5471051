// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"flag"
	"math"
	"testing"
	"time"

	"github.com/prometheus/client_golang/api"
	prometheus "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var prometheusURL = flag.String("prometheus", "", "the URL of a Prometheus for TestDashboardsOfRealPrometheus")

// TestDashboardsOfRealPrometheus shows both dashboards the last minute of a Prometheus. Every panel must have data, or
// say why there is none.
func TestDashboardsOfRealPrometheus(t *testing.T) {
	if *prometheusURL == "" {
		t.Skip("needs -prometheus=URL, as tests/e2e/monitoring gives it")
	}
	client, err := api.NewClient(api.Config{Address: *prometheusURL})
	require.NoError(t, err)
	server := realPrometheus{prometheus.NewAPI(client)}
	end := time.Now()
	for _, d := range dashboards(t) {
		for _, p := range d.Panels {
			if p.FieldConfig.Defaults.NoValue == "" {
				assert.NotEmpty(t, p.evaluate(t, server, end, end, time.Minute), "%s: %s", d.Title, p.Title)
			}
		}
	}
}

// realPrometheus is a Prometheus that runs elsewhere.
type realPrometheus struct{ prometheus.API }

func (p realPrometheus) query(t *testing.T, expr string, start, end time.Time, step time.Duration) promql.Matrix {
	t.Helper()
	answer, _, _, err := p.QueryRange(t.Context(), expr, prometheus.Range{Start: start, End: end, Step: step})
	require.NoError(t, err, expr)
	var found promql.Matrix
	for _, series := range answer.(model.Matrix) {
		names := map[string]string{}
		for name, value := range series.Metric {
			names[string(name)] = string(value)
		}
		var points []promql.FPoint
		for _, v := range series.Values {
			if !math.IsNaN(float64(v.Value)) { // the quantile of no requests
				points = append(points, promql.FPoint{T: int64(v.Timestamp), F: float64(v.Value)})
			}
		}
		found = append(found, promql.Series{Metric: labels.FromMap(names), Floats: points})
	}
	return found
}
