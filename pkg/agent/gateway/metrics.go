// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics show whether clients are affected by problems.
type metrics struct {
	// The key nil stands for unknown commands.
	commands                                                                    map[*command]*commandMetrics
	refusedClients, failedHandshakes, repeatedRequests, unknownWrites, timeouts prometheus.Counter
}

type commandMetrics struct {
	errors   prometheus.Counter
	duration prometheus.Observer
}

func newMetrics(registry prometheus.Registerer, g *Gateway) *metrics {
	errors := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cell_gateway_errors_total", Help: "Requests that were answered with an error, by command.",
	}, []string{"command"})
	durations := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "cell_gateway_request_duration_seconds", Help: "Time from a request's arrival to its reply, by command.",
		Buckets: []float64{.0001, .0003, .001, .003, .01, .03, .1, .3, 1, 3, 10},
	}, []string{"command"})
	registry.MustRegister(errors, durations)
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Name: "cell_gateway_" + name, Help: help})
		registry.MustRegister(c)
		return c
	}
	gauge := func(name, help string, value func() float64) {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "cell_gateway_" + name, Help: help},
			value))
	}
	gauge("clients", "Connected clients.", func() float64 {
		g.mu.Lock()
		defer g.mu.Unlock()
		return float64(len(g.sessions))
	})
	gauge("upstream_connections", "Connections to the upstream.", func() float64 {
		g.pool.mu.Lock()
		defer g.pool.mu.Unlock()
		return float64(g.pool.open)
	})
	gauge("memory_bytes", "Memory of large requests and replies under way.", func() float64 {
		return float64(g.memory.Load())
	})
	m := &metrics{
		commands:         map[*command]*commandMetrics{},
		refusedClients:   counter("clients_refused_total", "Clients that were refused because there were too many."),
		failedHandshakes: counter("tls_failures_total", "Clients that failed to begin TLS."),
		repeatedRequests: counter("repeated_total",
			"Requests that were sent again after the upstream was lost, unnoticed by clients."),
		unknownWrites: counter("unknown_writes_total",
			"Writes whose outcome is unknown because the upstream was lost."),
		timeouts: counter("timeouts_total", "Requests that the upstream did not answer in time."),
	}
	add := func(c *command, name string) {
		m.commands[c] = &commandMetrics{errors.WithLabelValues(name), durations.WithLabelValues(name)}
	}
	add(nil, "unknown")
	for name, c := range commands {
		add(c, name)
	}
	return m
}

func (m *metrics) observeRequest(c *command, reply []byte, took time.Duration) {
	stats := m.commands[c]
	stats.duration.Observe(took.Seconds())
	if len(reply) > 0 && reply[0] == '-' {
		stats.errors.Inc()
	}
}
