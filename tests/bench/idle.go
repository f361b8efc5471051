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
	for _, measure := range []func(context.Context, *rig, *operator, int) ([]figure, error){
		measurePDPolls, measureNoOpSyncs,
	} {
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
		{
			measure: "memory of the empty operator (resident)", budget: "≤ 45 MB",
			value: fmt.Sprintf("%.1f MB", empty/mega), verdict: verdict(empty/mega, 45),
		},
		{
			measure: fmt.Sprintf("memory per cluster, with %d (resident)", count), budget: "≤ 0.3 MB",
			value: fmt.Sprintf("%.2f MB", each), verdict: verdict(each, 0.3),
		},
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
		{
			measure: "calls to PD per settled cluster per minute", budget: "≤ 8", value: fmt.Sprintf("%.1f", each),
			verdict: verdict(each, 8),
		},
		{
			measure: fmt.Sprintf("API requests of %d settled clusters in a minute, opened watches included", count),
			value:   fmt.Sprintf("%.0f", requests), verdict: unbounded,
		},
		{
			measure: fmt.Sprintf("CPU of %d settled clusters", count), value: fmt.Sprintf("%.1f %% of a core", 100*cpu),
			verdict: unbounded,
		},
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
		{
			measure: "API requests of a no-op sync", budget: "0", value: fmt.Sprintf("%.3f", requests/syncs),
			verdict: verdict(requests/syncs, 0),
		},
		{
			measure: "… duration, 99th percentile", budget: "≤ 5 ms", value: fmt.Sprintf("%.1f ms", alone),
			verdict: verdict(alone, 5),
		},
		{
			measure: fmt.Sprintf("… CPU, with all that leads to the sync, over %.0f", syncs), budget: "≤ 1 ms",
			value: fmt.Sprintf("%.2f ms", cpu), verdict: verdict(cpu, 1),
		},
		{
			measure: fmt.Sprintf("… calls to PD per cluster and minute, at %.0f syncs a second", syncs/took.Seconds()),
			budget:  "≤ 8", value: fmt.Sprintf("%.1f", each), verdict: verdict(each, 8),
		},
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
		_, err := r.kube.CoreV1().Pods(namespace).Patch(ctx, pod, types.MergePatchType, []byte(body),
			metav1.PatchOptions{})
		if err != nil {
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
		_, err := r.kube.CoreV1().Nodes().Patch(ctx, fmt.Sprintf("node-%d", i%nodeCount+1),
			types.MergePatchType, []byte(body), metav1.PatchOptions{})
		if err != nil {
			return nil, nil, fmt.Errorf("touch node: %w", err)
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return nil, nil, err
		}
	}
	after, err = o.metrics()
	return before, after, err
}

// measureEditLatency adds a store to some clusters, while the PD of another cluster accepts requests but never answers.
//
// In the first series, each edit waits until the cluster before it is ready again, so the other clusters are idle. In
// the second series, an edit follows every 100 ms, so Kubernetes is still starting the stores of earlier edits.
func measureEditLatency(ctx context.Context, r *rig, count int) ([]figure, error) {
	r.nodes.PD(types.NamespacedName{Namespace: namespace, Name: "idle-0"}).SetAllModes(pdsim.Unresponsive)
	// Wait until the operator polls the dead PD. All further polls hang.
	if err := sleep(ctx, 45*time.Second); err != nil {
		return nil, err
	}
	edits := min(100, (count-1)/2)
	var single, burst []time.Duration
	for i := range edits {
		name, began := fmt.Sprintf("idle-%d", 1+i), time.Now()
		took, err := r.addStore(ctx, name)
		if err != nil {
			return nil, err
		}
		single = append(single, took)
		isReadyAgain := func() bool { return r.clusters.ready[name].After(began) }
		if err := r.clusters.waitUntil(ctx, name+" is ready again", isReadyAgain); err != nil {
			return nil, err
		}
	}
	for i := range edits {
		took, err := r.addStore(ctx, fmt.Sprintf("idle-%d", 1+edits+i))
		if err := errors.Join(err, sleep(ctx, 100*time.Millisecond)); err != nil {
			return nil, err
		}
		burst = append(burst, took)
	}
	return []figure{
		editFigure(fmt.Sprintf("edit → StatefulSet write, %d idle clusters and a dead PD, 99th percentile of %d",
			count, edits), single),
		editFigure("… with an edit every 100 ms, while Kubernetes starts the earlier stores", burst),
	}, nil
}

// addStore edits a cluster, and returns the time until its StatefulSet has a fourth store.
func (r *rig) addStore(ctx context.Context, name string) (time.Duration, error) {
	began := time.Now()
	_, err := r.cells.DeepfabricV1alpha1().CellClusters(namespace).Patch(ctx, name, types.MergePatchType,
		[]byte(`{"spec":{"store":{"replicas":4}}}`), metav1.PatchOptions{})
	if err != nil {
		return 0, fmt.Errorf("edit cluster %s: %w", name, err)
	}
	err = r.clusters.waitUntil(ctx, name+" has 4 stores", func() bool {
		return r.clusters.replicas[name+"-store"] == 4
	})
	return time.Since(began), err
}

func editFigure(measure string, took []time.Duration) figure {
	slices.Sort(took)
	milliseconds := func(quantile float64) float64 { return 1000 * took[int(quantile*float64(len(took)-1))].Seconds() }
	return figure{
		measure: measure, budget: "≤ 200 ms", verdict: verdict(milliseconds(0.99), 200),
		value: fmt.Sprintf("%.0f ms (median %.0f ms)", milliseconds(0.99), milliseconds(0.5)),
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
