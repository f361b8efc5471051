// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/textparse"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/rules"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/teststorage"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

var promQL = parser.NewParser(parser.Options{})

// prometheusServer is a Prometheus with the chart's alerts, made of the parts that `promtool test rules` uses. The
// tests are its clock.
type prometheusServer struct {
	storage *teststorage.TestStorage
	engine  *promql.Engine
	alerts  []*rules.AlertingRule
	groups  []*rules.Group
}

func newPrometheus(t *testing.T) *prometheusServer {
	t.Helper()
	text, err := yaml.Marshal(prometheusRules(t).Spec)
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "alerts.yaml")
	require.NoError(t, os.WriteFile(file, text, 0o600))

	p := &prometheusServer{
		storage: teststorage.New(t),
		engine:  promql.NewEngine(promql.EngineOpts{MaxSamples: 10_000_000, Timeout: time.Minute, Parser: promQL}),
	}
	manager := rules.NewManager(&rules.ManagerOptions{
		QueryFunc: rules.EngineQueryFunc(p.engine, p.storage), Appendable: p.storage, Queryable: p.storage,
		NotifyFunc: func(context.Context, string, ...*rules.Alert) {}, Parser: promQL,
	})
	groups, errs := manager.LoadGroups(time.Minute, labels.EmptyLabels(), "", nil, false, file)
	require.Empty(t, errs)
	for _, group := range groups {
		p.groups = append(p.groups, group)
		for _, rule := range group.Rules() {
			alert := rule.(*rules.AlertingRule)
			alert.SetRestored(true) // there is no earlier run whose alerts it must wait for
			p.alerts = append(p.alerts, alert)
		}
	}
	return p
}

// load stores series in the notation of promtool, with a sample for each minute since 1970.
func (p *prometheusServer) load(t *testing.T, series ...string) {
	t.Helper()
	appender := p.storage.AppenderV2(t.Context())
	for _, text := range series {
		name, values, err := promQL.ParseSeriesDesc(text)
		require.NoError(t, err, text)
		for i, v := range values {
			if !v.Omitted {
				_, err := appender.Append(0, name, 0, int64(i)*time.Minute.Milliseconds(), v.Value, nil, nil,
					storage.AppendV2Options{})
				require.NoError(t, err, text)
			}
		}
	}
	require.NoError(t, appender.Commit())
}

// scrape stores what a target serves, with the labels attached that Prometheus knows the target by. The target's own
// labels win, as with honorLabels.
func (p *prometheusServer) scrape(t *testing.T, target http.Handler, at time.Time, attached map[string]string) {
	t.Helper()
	response := httptest.NewRecorder()
	target.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	require.Equal(t, http.StatusOK, response.Code)
	lines, err := textparse.New(response.Body.Bytes(), response.Header().Get("Content-Type"), nil,
		textparse.ParserOptions{})
	require.NoError(t, err)
	appender := p.storage.AppenderV2(t.Context())
	for {
		entry, err := lines.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		if entry != textparse.EntrySeries {
			continue
		}
		var name labels.Labels
		lines.Labels(&name)
		complete := labels.NewBuilder(name)
		for label, value := range attached {
			if !name.Has(label) {
				complete.Set(label, value)
			}
		}
		_, _, value := lines.Series()
		_, err = appender.Append(0, complete.Labels(), 0, at.UnixMilli(), value, nil, nil, storage.AppendV2Options{})
		require.NoError(t, err, complete.Labels())
	}
	require.NoError(t, appender.Commit())
}

// evaluateAlerts does what Prometheus does once a minute.
func (p *prometheusServer) evaluateAlerts(t *testing.T, at time.Time) {
	t.Helper()
	for _, group := range p.groups {
		group.Eval(t.Context(), at)
	}
	for _, alert := range p.alerts {
		require.NoError(t, alert.LastError(), alert.Name())
	}
}

// firing returns what fires of an alert.
func (p *prometheusServer) firing(name string) []*rules.Alert {
	var found []*rules.Alert
	for _, alert := range p.alerts {
		for _, active := range alert.ActiveAlerts() {
			if alert.Name() == name && active.State == rules.StateFiring {
				found = append(found, active)
			}
		}
	}
	return found
}

// query evaluates an expression at each step of a period.
func (p *prometheusServer) query(t *testing.T, expr string, start, end time.Time, step time.Duration) promql.Matrix {
	t.Helper()
	query, err := p.engine.NewRangeQuery(t.Context(), p.storage, nil, expr, start, end, step)
	require.NoError(t, err, expr)
	defer query.Close()
	result := query.Exec(t.Context())
	require.NoError(t, result.Err, expr)
	found, err := result.Matrix()
	require.NoError(t, err, expr)
	copied := make(promql.Matrix, len(found)) // the engine uses the memory again
	for i, series := range found {
		copied[i] = promql.Series{Metric: series.Metric.Copy(), Floats: append([]promql.FPoint(nil), series.Floats...)}
	}
	return copied
}
