// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// scenario is a measurement on a fresh control plane.
type scenario struct {
	name string
	run  func(context.Context, settings) ([]figure, error)
}

var scenarios = []scenario{
	{"clients", measureClients},
	{"requests", withRig(measureCreationRequests)},
	{"few", withRig(fewAtOnce)},
	{"fifty", compareWithFloor(50)},
	{"hundreds", compareWithFloor(200)},
	{"restart", withRig(measureRestart)},
	{"idle", withRig(measureIdle)},
	{"scheduler", measureScheduling},
}

func scenarioNames() []string {
	var out []string
	for _, s := range scenarios {
		out = append(out, s.name)
	}
	return out
}

func withRig(measure func(context.Context, *rig) ([]figure, error)) func(context.Context, settings) ([]figure, error) {
	return func(ctx context.Context, s settings) (figures []figure, err error) {
		r, err := newRig(ctx, s)
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, r.close()) }()
		return measure(ctx, r)
	}
}

// measureCreationRequests counts the requests while clusters are created one by one.
func measureCreationRequests(ctx context.Context, r *rig) (_ []figure, err error) {
	kubeconfig, counter, err := r.countingKubeconfig()
	if err != nil {
		return nil, err
	}
	o, err := r.startOperator(ctx, kubeconfig)
	if err != nil {
		return nil, err
	}
	counter.Reset()
	const count = 5
	for i := range count {
		if _, err := r.clusters.createAtOnce(ctx, fmt.Sprintf("single%d", i), 1); err != nil {
			return nil, errors.Join(err, o.stop())
		}
	}
	// The IDs that are written later do not count, as no user waits for them.
	if err := o.awaitQuiet(ctx, 3*time.Second); err != nil {
		return nil, errors.Join(err, o.stop())
	}
	counts := counter.Counts()
	if err := o.stop(); err != nil {
		return nil, err
	}
	each := func(pick func(kube.Request) bool) float64 { return float64(kube.SumCounts(counts, pick)) / count }
	isRead := func(q kube.Request) bool { return q.Verb == "get" || q.Verb == "list" }
	notWatch := func(q kube.Request) bool { return q.Verb != "watch" }
	progress("requests of %d creations: %s", count, kube.FormatCounts(counts))
	return []figure{
		{
			measure: "API requests from creation to Ready, per cluster", budget: "≤ 35",
			value: fmt.Sprintf("%.1f", each(notWatch)), verdict: verdict(each(notWatch), 35),
		},
		{
			measure: "… of them reads", budget: "0", value: fmt.Sprintf("%.1f", each(isRead)),
			verdict: verdict(each(isRead), 0),
		},
		{
			measure: "… writes of the status", budget: "≤ 5",
			value:   fmt.Sprintf("%.1f", each(resourceIs("cellclusters/status"))),
			verdict: verdict(each(resourceIs("cellclusters/status")), 5),
		},
		{
			measure: "… events", budget: "≤ 6", value: fmt.Sprintf("%.1f", each(resourceIs("events"))),
			verdict: verdict(each(resourceIs("events")), 6),
		},
	}, nil
}

func resourceIs(name string) func(kube.Request) bool {
	return func(q kube.Request) bool { return q.Resource == name }
}

// awaitRest waits until the operator has nothing left to write. It writes the IDs of pods and claims last,
// 10 s after a cluster has become ready.
func (o *operator) awaitRest(ctx context.Context) error { return o.awaitQuiet(ctx, 12*time.Second) }

// awaitQuiet waits until the operator has made no request for the given duration.
func (o *operator) awaitQuiet(ctx context.Context, duration time.Duration) error {
	last, since := -1.0, time.Now()
	return poll(ctx, 250*time.Millisecond, "the operator comes to rest", func() (bool, error) {
		m, err := o.metrics()
		if err != nil {
			return false, err
		}
		if n := m.sum(metricRequests); n != last {
			last, since = n, time.Now()
		}
		return time.Since(since) > duration, nil
	})
}

// fewAtOnce creates single clusters several times, and then ten at once.
func fewAtOnce(ctx context.Context, r *rig) ([]figure, error) {
	o, err := r.startOperator(ctx, r.plane.Kubeconfig)
	if err != nil {
		return nil, err
	}
	var single []time.Duration
	for i := range 5 {
		took, err := r.clusters.createAtOnce(ctx, fmt.Sprintf("one%d", i), 1)
		if err != nil {
			return nil, errors.Join(err, o.stop())
		}
		single = append(single, took)
	}
	slices.Sort(single)
	ten, err := r.clusters.createAtOnce(ctx, "ten", 10)
	if err := errors.Join(err, o.stop()); err != nil {
		return nil, err
	}
	return []figure{
		{"1 cluster created (median of 5)", "≤ 3 s", formatSeconds(single[2]), verdict(single[2].Seconds(), 3)},
		{"10 clusters created at once", "≤ 5 s", formatSeconds(ten), verdict(ten.Seconds(), 5)},
	}, nil
}

// createMany creates clusters at once with a fresh operator, and returns the running operator.
func (r *rig) createMany(ctx context.Context, count int) (time.Duration, *operator, error) {
	o, err := r.startOperator(ctx, r.plane.Kubeconfig)
	if err != nil {
		return 0, nil, err
	}
	profiled := make(chan error, 2)
	go func() { profiled <- o.saveProfile(fmt.Sprintf("create-%d-cpu", count), "profile?seconds=10") }()
	go func() { profiled <- r.profileAPIServer(ctx, fmt.Sprintf("create-%d-apiserver-cpu", count)) }()
	took, err := r.clusters.createAtOnce(ctx, "many", count)
	if err = errors.Join(err, <-profiled, <-profiled); err != nil {
		return 0, nil, errors.Join(err, o.stop())
	}
	m, err := o.metrics()
	if err != nil {
		return 0, nil, errors.Join(err, o.stop())
	}
	apiserver, err := r.apiServerMetrics(ctx)
	if err != nil {
		return 0, nil, errors.Join(err, o.stop())
	}
	progress("%d clusters at once: %v, %.0f requests, %.0f syncs, CPU: operator %.1f s, apiserver %.1f s", count,
		took.Round(time.Millisecond),
		m.sum(metricRequests), m.sum(metricSyncs), m.sum(metricCPU), apiserver.sum(metricCPU))
	return took, o, nil
}

// measureRestart restarts the operator over idle clusters twice: once to measure the time, and
// once through the counting proxy.
func measureRestart(ctx context.Context, r *rig) ([]figure, error) {
	const count = 50
	_, o, err := r.createMany(ctx, count)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(o.awaitRest(ctx), o.stop()); err != nil {
		return nil, err
	}
	began := time.Now()
	if o, err = r.startOperator(ctx, r.plane.Kubeconfig); err != nil {
		return nil, err
	}
	err = o.awaitSynced(ctx, count)
	took := time.Since(began)
	if err := errors.Join(err, o.stop()); err != nil {
		return nil, err
	}
	kubeconfig, counter, err := r.countingKubeconfig()
	if err != nil {
		return nil, err
	}
	if o, err = r.startOperator(ctx, kubeconfig); err != nil {
		return nil, err
	}
	err = errors.Join(o.awaitSynced(ctx, count), o.awaitRest(ctx))
	counts := counter.Counts()
	if err := errors.Join(err, o.stop()); err != nil {
		return nil, err
	}
	progress("requests of a restart: %s", kube.FormatCounts(counts))
	other := kube.SumCounts(counts, func(q kube.Request) bool { return q.Verb != "watch" && q.Verb != "list" })
	return []figure{
		{
			measure: fmt.Sprintf("restart with %d clusters: all synced again", count), budget: "≤ 1 s",
			value: formatSeconds(took), verdict: verdict(took.Seconds(), 1),
		},
		{
			measure: "… requests other than LIST and WATCH", budget: "0", value: fmt.Sprint(other),
			verdict: verdict(float64(other), 0),
		},
	}, nil
}

// awaitSynced waits until every cluster has been synced with answers from its PD.
func (o *operator) awaitSynced(ctx context.Context, count int) error {
	return poll(ctx, 10*time.Millisecond, "all clusters are synced again", func() (bool, error) {
		m, err := o.metrics()
		if err != nil {
			return false, err
		}
		return m.sum(metricSyncs) >= float64(count) && m.sum(metricQueue) == 0 &&
			m.countPDRequests("list stores") >= float64(count), nil
	})
}

// countPDRequests returns the number of requests to PD for one operation.
func (m metrics) countPDRequests(name string) float64 {
	total := 0.0
	for _, x := range m[metricPD].GetMetric() {
		for _, l := range x.GetLabel() {
			if l.GetName() == "operation" && l.GetValue() == name {
				total += float64(x.GetHistogram().GetSampleCount())
			}
		}
	}
	return total
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// quantile estimates a quantile from the difference between two states of a histogram, as Prometheus does.
func quantile(before, after metrics, name string, q float64) float64 {
	counts := map[float64]float64{}
	for sign, m := range map[float64]metrics{-1: before, 1: after} {
		for _, x := range m[name].GetMetric() {
			for _, b := range x.GetHistogram().GetBucket() {
				counts[b.GetUpperBound()] += sign * float64(b.GetCumulativeCount())
			}
		}
	}
	bounds := make([]float64, 0, len(counts))
	for b := range counts {
		if !math.IsInf(b, 1) {
			bounds = append(bounds, b)
		}
	}
	slices.Sort(bounds)
	rank := q * (after.sum(name) - before.sum(name))
	low, below := 0.0, 0.0
	for _, b := range bounds {
		if counts[b] >= rank {
			return low + (b-low)*(rank-below)/(counts[b]-below)
		}
		low, below = b, counts[b]
	}
	return low
}
