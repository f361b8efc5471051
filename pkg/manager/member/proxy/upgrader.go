// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Upgrader decides when the Deployment gets a new template. Kubernetes then replaces the proxies.
type Upgrader struct{}

// HoldsTemplate reports whether proxies keep their current template for now. Proxies are upgraded after
// PDs and stores, and only when spec.updatePolicy allows it. If a proxy is broken, they do not wait, since the
// new spec may repair it. But a spec that is held back replaces no proxy that works.
func (Upgrader) HoldsTemplate(c *observed.Cluster, want *corev1.PodTemplateSpec) (bool, error) {
	if desired.RestartHash(want.Annotations) == desired.RestartHash(c.Proxy.Deployment.Spec.Template.Annotations) {
		return false, nil
	}
	broken := slices.ContainsFunc(c.Proxy.Pods, func(p *corev1.Pod) bool { return manager.MayNeedNewSpec(c, p) })
	switch {
	case manager.AreUpdatesHeld(c):
		return !broken || c.Proxy.ReadyReplicas() > 0, nil
	case broken:
		return false, nil
	}
	// The templates of PDs and stores may be about to change as well.
	pd, err := desired.PDStatefulSet(c.Object, c.PD.Replicas(), c.LauncherImage)
	if err != nil {
		return false, err
	}
	store, err := desired.StoreStatefulSet(c.Object, c.Store.Replicas(), c.LauncherImage)
	if err != nil {
		return false, err
	}
	return hasOutdatedPods(&c.PD, pd) || hasOutdatedPods(&c.Store, store), nil
}

// hasOutdatedPods reports whether any pod of a set does not run the wanted spec.
func hasOutdatedPods(s *observed.MemberSet, want *appsv1.StatefulSet) bool {
	hash := desired.RestartHash(want.Spec.Template.Annotations)
	return slices.ContainsFunc(s.Pods(), func(p *corev1.Pod) bool { return desired.RestartHash(p.Annotations) != hash })
}
