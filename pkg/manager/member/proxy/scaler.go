// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Scaler sets the number of proxies, or leaves it to an autoscaler.
type Scaler struct{ controls *control.Controls }

// Replicas returns the number of proxies to apply; nil leaves it to whoever scales them. handOver is
// the number to write before the operator gives up the field: server-side apply would reset a field without
// an owner to its default, 1. An autoscaler ignores a Deployment with 0 replicas, so it starts with its
// minimum.
func (Scaler) Replicas(c *observed.Cluster) (replicas, handOver *int32) {
	live, autoscaling := c.Proxy.Deployment, c.Object.Spec.Proxy.Autoscaling
	switch {
	case !c.Object.Spec.Proxy.IsScaledExternally():
		return c.Object.Spec.Proxy.Replicas, nil
	case live == nil && autoscaling != nil:
		return new(max(c.ProxyReplicas(), *autoscaling.MinReplicas)), nil
	case live == nil:
		return new(c.ProxyReplicas()), nil
	case c.Proxy.IsSuspended():
		return nil, new(c.ProxyReplicas()) // as many as before
	case autoscaling != nil && live.Spec.Replicas != nil && *live.Spec.Replicas == 0:
		return nil, autoscaling.MinReplicas
	case live.Annotations[naming.AnnotationAutoscaled] == "":
		return nil, live.Spec.Replicas
	}
	return nil, nil
}

// SyncAutoscaler creates, updates or deletes the autoscaler.
func (s Scaler) SyncAutoscaler(ctx context.Context, c *observed.Cluster) error {
	want, live := desired.Autoscaler(c.Object), c.Proxy.Autoscaler
	switch {
	case want != nil:
		changed, err := s.controls.HPAControl.Apply(ctx, want, live)
		if changed {
			s.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonScaling,
				"Configured HorizontalPodAutoscaler %s for %d to %d proxies", want.Name, *want.Spec.MinReplicas,
				want.Spec.MaxReplicas)
		}
		return err
	case live != nil && live.DeletionTimestamp == nil:
		if err := s.controls.HPAControl.Delete(ctx, live); err != nil {
			return err
		}
		s.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonScaling,
			"Deleted HorizontalPodAutoscaler %s, since spec.proxy.autoscaling is no longer set", live.Name)
	}
	return nil
}
