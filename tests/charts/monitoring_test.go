// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"maps"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/push"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/pushed"
	"github.com/deepfabric/elasticell-operator/pkg/metrics"
)

const monitored = "monitoring: {enabled: true, labels: {release: prometheus}}"

// TestMonitoringInOneValue checks that all components are scraped, and that a missing Prometheus operator is
// reported before anything is installed.
func TestMonitoringInOneValue(t *testing.T) {
	objects := render(t, operatorChart, "{monitoring: {enabled: true}, scheduler: {create: true}}")
	monitors := ofKind(objects, "ServiceMonitor")
	require.Len(t, monitors, 2)
	for _, m := range append(monitors, onlyOfKind(t, objects, "PodMonitor")) {
		assert.Contains(t, m.text, "honorLabels: true")
	}
	assert.Contains(t, onlyOfKind(t, objects, "PodMonitor").text, "any: true")
	assert.Contains(t, onlyOfKind(t,
		render(t, operatorChart, "{monitoring: {enabled: true}, namespaces: [shop, web]}"), "PodMonitor").text,
		`matchNames: ["shop","web"]`)
	for values, name := range map[string]string{
		monitored: "monitoring.enabled",
		"controllerManager: {metrics: {serviceMonitor: " +
			"{enabled: true}}}": "controllerManager.metrics.serviceMonitor.enabled",
	} {
		_, err := renderIn(environment{release: releases[operatorChart]}, operatorChart, values)
		assert.ErrorContains(t, err, name+" needs the Prometheus operator, which is not installed; install it first")
		assert.ErrorContains(t, err, "monitoring.stack to true")
	}
}

// TestStoreMetricsAreScraped pushes metrics as a store does, and scrapes them from its launcher.
func TestStoreMetricsAreScraped(t *testing.T) {
	launcher := pushed.NewHandler()
	server := httptest.NewServer(launcher)
	defer server.Close()
	store := prometheus.NewRegistry()
	sizes := prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "elasticell_cell_snapshot_size_bytes", Buckets: []float64{10},
	})
	store.MustRegister(sizes)
	sizes.Observe(7)
	require.NoError(t, push.New(server.URL, "elasticell").Grouping("instance", "demo-store-0").Gatherer(store).Push())

	p, now := newPrometheus(t), time.Unix(0, 0)
	p.scrape(t, launcher, now, map[string]string{"pod": "demo-store-0"})
	found := p.query(t, `elasticell_cell_snapshot_size_bytes_bucket{pod="demo-store-0", le="10.0"}`, now,
		now, time.Minute)
	require.Len(t, found, 1)
	assert.EqualValues(t, 1, found[0].Floats[0].F)
}

// recorder is a Registerer that only records the descriptions of metrics.
type recorder struct{ descriptions []string }

func (r *recorder) Register(c prometheus.Collector) error {
	described := make(chan *prometheus.Desc)
	go func() { defer close(described); c.Describe(described) }()
	for d := range described {
		r.descriptions = append(r.descriptions, d.String())
	}
	return nil
}

func (r *recorder) MustRegister(all ...prometheus.Collector) {
	for _, c := range all {
		_ = r.Register(c)
	}
}

func (r *recorder) Unregister(prometheus.Collector) bool { return false }

// exportedMetrics returns the labels of each metric that the operator, the gateways and Prometheus itself export.
func exportedMetrics() map[string][]string {
	var r recorder
	gateway.New(gateway.DefaultConfig(), &r)
	metrics.New(&r)
	metrics.NewOperations(&r)
	r.MustRegister(metrics.NewBuildInfo("v1"), &metrics.Clusters{})
	described := regexp.MustCompile(`fqName: "(.*?)".*constLabels: {(.*?)}, variableLabels: {(.*?)}`)
	found := map[string][]string{"ALERTS": {"alertname", "alertstate", "severity", "namespace", "cluster", "store"}}
	for _, d := range r.descriptions {
		m := described.FindStringSubmatch(d)
		for _, label := range strings.Split(m[2], ",") {
			name, _, _ := strings.Cut(label, "=")
			found[m[1]] = append(found[m[1]], name)
		}
		found[m[1]] = append(found[m[1]], strings.Split(m[3], ",")...)
		if strings.HasPrefix(m[1], "cell_gateway_") {
			found[m[1]] = append(found[m[1]], "cluster_namespace", "cluster") // by the PodMonitor
		}
	}
	return found
}

// TestExpressionsMatchMetrics checks that alerts and dashboards use metrics and labels that the operator exports.
func TestExpressionsMatchMetrics(t *testing.T) {
	exported := exportedMetrics()
	require.Contains(t, exported["cell_operator_cluster_condition"], "cluster_namespace")
	expressions := map[string]string{}
	for name, r := range alertRules(t) {
		expressions[name] = r.Expr
	}
	for _, d := range dashboards(t) {
		for _, p := range d.Panels {
			for _, target := range p.Targets {
				expressions[d.Title+": "+p.Title] = fillVariables(target.Expr)
			}
		}
	}
	for where, text := range expressions {
		expr, err := promQL.ParseExpr(text)
		require.NoError(t, err, where)
		parser.Inspect(expr, func(node parser.Node, _ []parser.Node) error {
			switch n := node.(type) {
			case *parser.VectorSelector:
				name := regexp.MustCompile("_(count|bucket|sum)$").ReplaceAllString(n.Name, "")
				require.Contains(t, exported, name, where)
				for _, m := range n.LabelMatchers {
					if m.Name != "__name__" {
						assert.Contains(t, exported[name], m.Name, where)
					}
				}
			case *parser.AggregateExpr:
				for _, label := range n.Grouping {
					assert.True(t, label == "le" || slices.ContainsFunc(slices.Collect(maps.Values(exported)),
						func(have []string) bool { return slices.Contains(have, label) }),
						"%s: no metric has the label %s", where, label)
				}
			}
			return nil
		})
	}
}
