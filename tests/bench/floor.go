// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// floorFactor is how many times as long as Kubernetes alone the operator may take to create clusters.
const floorFactor = 1.3

// compareWithFloor creates clusters at once with the operator, and then their objects without an operator. Each has a
// fresh control plane.
func compareWithFloor(count int) func(context.Context, settings) ([]figure, error) {
	return func(ctx context.Context, s settings) ([]figure, error) {
		if s.short && count > 100 {
			return nil, nil
		}
		var took, floor time.Duration
		_, err := withRig(func(ctx context.Context, r *rig) (_ []figure, err error) {
			var o *operator
			if took, o, err = r.createMany(ctx, count); err != nil {
				return nil, err
			}
			return nil, o.stop()
		})(ctx, s)
		if err != nil {
			return nil, err
		}
		_, err = withRig(func(ctx context.Context, r *rig) (_ []figure, err error) {
			floor, err = r.createWithoutOperator(ctx, count)
			return nil, err
		})(ctx, s)
		if err != nil {
			return nil, err
		}
		factor := took.Seconds() / floor.Seconds()
		return []figure{{
			measure: fmt.Sprintf("%d clusters created at once, and their objects without an operator", count),
			budget:  fmt.Sprintf("≤ %.1f times", floorFactor),
			value:   fmt.Sprintf("%s and %s: %.2f times", formatSeconds(took), formatSeconds(floor), factor),
			verdict: verdict(factor, floorFactor),
		}}, nil
	}
}

// createWithoutOperator creates CellClusters, applies all objects that the operator would create for them, and returns
// how long it takes until all pods are ready. Nothing waits for anything else, and nobody writes a status or an event.
func (r *rig) createWithoutOperator(ctx context.Context, count int) (time.Duration, error) {
	const workers = 10 // as in the operator
	controls := control.New(r.kube, r.cells, nil, control.NewConsistencyTracker(time.Now))
	began := time.Now()
	group, creating := errgroup.WithContext(ctx)
	group.SetLimit(workers)
	for i := range count {
		group.Go(func() error { return r.createObjects(creating, controls, fmt.Sprintf("many-%d", i)) })
	}
	if err := group.Wait(); err != nil {
		return 0, fmt.Errorf("create objects: %w", err)
	}
	err := poll(ctx, 20*time.Millisecond, "all pods are ready", func() (bool, error) {
		return r.nodes.CountReadyPods() == count*podsPerCluster, nil
	})
	return time.Since(began), err
}

func (r *rig) createObjects(ctx context.Context, controls *control.Controls, name string) error {
	c, err := r.cells.DeepfabricV1alpha1().CellClusters(namespace).Create(ctx, newCluster(name), metav1.CreateOptions{})
	if err != nil {
		return err
	}
	v1alpha1.SetDefaults(c)
	membership := startplan.Membership{State: startplan.ClusterNew}
	for i := range c.Spec.PD.Replicas {
		membership.Members = append(membership.Members, desired.PDMember(c, i))
	}
	start, errStart := desired.StartConfigMap(c, membership, nil)
	pd, errPD := desired.PDStatefulSet(c, c.Spec.PD.Replicas, launcherImage)
	store, errStore := desired.StoreStatefulSet(c, c.Spec.Store.Replicas, launcherImage)
	proxy, errProxy := desired.ProxyDeployment(c, c.Spec.Proxy.Replicas, launcherImage)
	if err := errors.Join(errStart, errPD, errStore, errProxy); err != nil {
		return err
	}
	// Stores wait for their location, which the operator would write to each pod.
	store.Spec.Template.Annotations[naming.AnnotationZone] = "zone"
	store.Spec.Template.Annotations[naming.AnnotationRack] = "rack"

	var errs []error
	check := func(_ bool, err error) { errs = append(errs, err) }
	check(controls.NetworkPolicyControl.Apply(ctx, desired.NetworkPolicy(c, ""), nil))
	for _, component := range naming.Components() {
		for _, s := range desired.Services(c, component) {
			check(controls.ServiceControl.Apply(ctx, s, nil))
		}
		for _, b := range desired.PodDisruptionBudgets(c, component) {
			check(controls.PDBControl.Apply(ctx, b, nil))
		}
	}
	check(controls.ConfigMapControl.Apply(ctx, start, nil))
	check(controls.StatefulSetControl.Apply(ctx, pd, nil))
	check(controls.StatefulSetControl.Apply(ctx, store, nil))
	check(controls.DeploymentControl.Apply(ctx, proxy, nil))
	return errors.Join(errs...)
}
