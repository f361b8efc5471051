// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// measureIdle measures what idle clusters cost, and how fast the operator reacts to an edit of one of them.
func measureIdle(ctx context.Context, r *rig) (_ []figure, err error) {
	count := 500
	if r.settings.short {
		count = 100
	}
	o, err := r.startOperator(ctx, r.plane.Kubeconfig)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, o.stop()) }()
	empty, err := o.readMemory()
	if err != nil {
		return nil, err
	}
	took, err := r.clusters.createAtOnce(ctx, "idle", count)
	if err != nil {
		return nil, err
	}
	progress("%d clusters at once: %v", count, took.Round(time.Millisecond))
	if err := o.awaitRest(ctx); err != nil {
		return nil, err
	}
	var figures []figure
	for _, measure := range []func(context.Context, *rig, *operator, int) ([]figure, error){measurePDPolls, measureNoOpSyncs} {
		more, err := measure(ctx, r, o, count)
		if err != nil {
			return nil, err
		}
		figures = append(figures, more...)
	}
	full, err := o.readMemory()
	if err != nil {
		return nil, err
	}
	if err := o.saveProfile("idle-heap", "heap?gc=1"); err != nil {
		return nil, err
	}
	figures = append(figures, memoryFigures(empty, full, count)...)
	edits, err := measureEditLatency(ctx, r, count)
	return append(figures, edits...), err
}

// readMemory returns the operator's resident memory in bytes.
func (o *operator) readMemory() (float64, error) {
	if err := o.collectGarbage(); err != nil {
		return 0, err
	}
	return residentBytes(o.cmd.Process.Pid)
}

func memoryFigures(empty, full float64, count int) []figure {
	const mega = 1e6
	each := (full - empty) / float64(count) / mega
	return []figure{
		{"memory of the empty operator (resident)", "≤ 45 MB", fmt.Sprintf("%.1f MB", empty/mega), verdict(empty/mega, 45)},
		{fmt.Sprintf("memory per cluster, with %d (resident)", count), "≤ 0.3 MB", fmt.Sprintf("%.2f MB", each), verdict(each, 0.3)},
	}
}

// measurePDPolls counts the requests to the PDs of idle clusters.
func measurePDPolls(ctx context.Context, r *rig, o *operator, count int) ([]figure, error) {
	const window = time.Minute
	before, err := o.metrics()
	if err != nil {
		return nil, err
	}
	calls := r.nodes.CountPDCalls()
	if err := sleep(ctx, window); err != nil {
		return nil, err
	}
	each := float64(r.nodes.CountPDCalls()-calls) / float64(count) / window.Minutes()
	after, err := o.metrics()
	if err != nil {
		return nil, err
	}
	requests := after.sum(metricRequests) - before.sum(metricRequests)
	cpu := (after.sum(metricCPU) - before.sum(metricCPU)) / window.Seconds()
	return []figure{
		{"calls to PD per settled cluster per minute", "≤ 8", fmt.Sprintf("%.1f", each), verdict(each, 8)},
		{fmt.Sprintf("API requests of %d settled clusters in a minute, opened watches included", count), "", fmt.Sprintf("%.0f", requests), unbounded},
		{fmt.Sprintf("CPU of %d settled clusters", count), "", fmt.Sprintf("%.1f %% of a core", 100*cpu), unbounded},
	}, nil
}

// measureNoOpSyncs triggers syncs that have nothing to do. It first syncs single clusters by an annotation
// of a pod, to measure the duration. Then it syncs all clusters at once by an irrelevant label of the
// nodes, to measure everything else.
func measureNoOpSyncs(ctx context.Context, r *rig, o *operator, count int) ([]figure, error) {
	alone, err := r.syncOneByOne(ctx, o, count)
	if err != nil {
		return nil, err
	}
	profiled := make(chan error, 1)
	go func() { profiled <- o.saveProfile("no-op-cpu", "profile?seconds=5") }()
	calls, began := r.nodes.CountPDCalls(), time.Now()
	before, after, err := r.syncAllAtOnce(ctx, o)
	if err := errors.Join(err, <-profiled); err != nil {
		return nil, err
	}
	took := time.Since(began)
	syncs := after.sum(metricSyncs) - before.sum(metricSyncs)
	requests := after.sum(metricRequests) - before.sum(metricRequests)
	cpu := 1000 * (after.sum(metricCPU) - before.sum(metricCPU)) / syncs
	each := float64(r.nodes.CountPDCalls()-calls) / float64(count) / took.Minutes()
	return []figure{
		{"API requests of a no-op sync", "0", fmt.Sprintf("%.3f", requests/syncs), verdict(requests/syncs, 0)},
		{"… duration, 99th percentile", "≤ 5 ms", fmt.Sprintf("%.1f ms", alone), verdict(alone, 5)},
		{fmt.Sprintf("… CPU, with all that leads to the sync, over %.0f", syncs), "≤ 1 ms", fmt.Sprintf("%.2f ms", cpu), verdict(cpu, 1)},
		{fmt.Sprintf("… calls to PD per cluster and minute, at %.0f syncs a second", syncs/took.Seconds()), "≤ 8", fmt.Sprintf("%.1f", each), verdict(each, 8)},
	}, nil
}

// syncOneByOne syncs single clusters and returns the 99th percentile of the duration in milliseconds.
func (r *rig) syncOneByOne(ctx context.Context, o *operator, count int) (float64, error) {
	const wanted = 1000
	before, err := o.metrics()
	if err != nil {
		return 0, err
	}
	for i := range wanted {
		body := fmt.Sprintf(`{"metadata":{"annotations":{"touched":"%d"}}}`, i)
		pod := fmt.Sprintf("idle-%d-pd-0", i%count)
		if _, err := r.kube.CoreV1().Pods(namespace).Patch(ctx, pod, types.MergePatchType, []byte(body), metav1.PatchOptions{}); err != nil {
			return 0, fmt.Errorf("touch pod: %w", err)
		}
		if err := sleep(ctx, 10*time.Millisecond); err != nil {
			return 0, err
		}
	}
	var after metrics
	err = poll(ctx, 100*time.Millisecond, "all touched clusters were synced", func() (bool, error) {
		after, err = o.metrics()
		return after.sum(metricSyncs)-before.sum(metricSyncs) >= 0.9*wanted, err
	})
	return 1000 * quantile(before, after, metricSyncs, 0.99), err
}

// syncAllAtOnce syncs all clusters at once, again and again. It returns the operator's metrics before and after.
func (r *rig) syncAllAtOnce(ctx context.Context, o *operator) (before, after metrics, err error) {
	// Clusters that were created together are polled together, so the calls to PD must be counted for a whole interval.
	const window = 30 * time.Second
	if before, err = o.metrics(); err != nil {
		return nil, nil, err
	}
	for i, began := 0, time.Now(); time.Since(began) < window; i++ {
		body := fmt.Sprintf(`{"metadata":{"labels":{"touched":"%d"}}}`, i)
		if _, err := r.kube.CoreV1().Nodes().Patch(ctx, fmt.Sprintf("node-%d", i%nodeCount+1), types.MergePatchType, []byte(body), metav1.PatchOptions{}); err != nil {
			return nil, nil, fmt.Errorf("touch node: %w", err)
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return nil, nil, err
		}
	}
	after, err = o.metrics()
	return before, after, err
}

// measureEditLatency adds a store to some clusters one by one, while the PD of another cluster
// accepts requests but never answers.
func measureEditLatency(ctx context.Context, r *rig, count int) ([]figure, error) {
	r.nodes.PD(types.NamespacedName{Namespace: namespace, Name: "idle-0"}).SetAllModes(pdsim.Unresponsive)
	// Wait until the operator polls the dead PD. All further polls hang.
	if err := sleep(ctx, 45*time.Second); err != nil {
		return nil, err
	}
	var took []time.Duration
	for i := 1; i <= min(100, count-1); i++ {
		name := fmt.Sprintf("idle-%d", i)
		cells := r.cells.DeepfabricV1alpha1().CellClusters(namespace)
		began := time.Now()
		if _, err := cells.Patch(ctx, name, types.MergePatchType, []byte(`{"spec":{"store":{"replicas":4}}}`), metav1.PatchOptions{}); err != nil {
			return nil, fmt.Errorf("edit cluster: %w", err)
		}
		if err := r.clusters.waitUntil(ctx, name+" has 4 stores", func() bool { return r.clusters.replicas[name+"-store"] == 4 }); err != nil {
			return nil, err
		}
		took = append(took, time.Since(began))
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return nil, err
		}
	}
	slices.Sort(took)
	at := func(q float64) time.Duration { return took[int(q*float64(len(took)-1))] }
	p99 := float64(at(0.99).Microseconds()) / 1000
	return []figure{
		{fmt.Sprintf("edit → StatefulSet write, %d idle clusters and a dead PD, 99th percentile of %d", count, len(took)), "≤ 200 ms",
			fmt.Sprintf("%.0f ms", p99), verdict(p99, 200)},
		{"… median", "", fmt.Sprintf("%d ms", at(0.5).Milliseconds()), unbounded},
	}, nil
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
