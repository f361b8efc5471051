// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"context"
	"errors"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// ApplyServicesAndBudgets applies a component's Services and disruption budgets. This disrupts nothing, so it
// never has to wait.
func ApplyServicesAndBudgets(
	ctx context.Context, c *observed.Cluster, component naming.Component, controls *control.Controls,
) error {
	var errs []error
	// recordResult collects errors and records an event for each change. For a new component, the event about
	// its StatefulSet or Deployment is enough.
	recordResult := func(kind, name string, changed bool, err error) {
		errs = append(errs, err)
		if changed && c.HasWorkload(component) {
			controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, EventApplied,
				"Updated %s %s to match the spec", kind, name)
		}
	}
	for _, s := range desired.Services(c.Object, component) {
		changed, err := controls.ServiceControl.Apply(ctx, s, c.Services[s.Name])
		recordResult("Service", s.Name, changed, err)
	}
	for _, b := range desired.PodDisruptionBudgets(c.Object, component) {
		changed, err := controls.PDBControl.Apply(ctx, b, c.Budgets[b.Name])
		recordResult("PodDisruptionBudget", b.Name, changed, err)
	}
	return errors.Join(errs...)
}

// ApplyStatefulSet applies a StatefulSet and records an event if it creates one or starts a rollout.
// Immutable fields keep their values.
func ApplyStatefulSet(
	ctx context.Context, c *observed.Cluster, s *observed.MemberSet, want *appsv1.StatefulSet,
	controls *control.Controls,
) error {
	if s.StatefulSet != nil {
		if !s.IsSuspended() { // it has no pods that a new launcher would restart
			KeepWorkingLauncher(&want.Spec.Template, &s.StatefulSet.Spec.Template, s.Pods())
		}
		keepClaimTemplates(want, s.StatefulSet)
	}
	if _, err := controls.StatefulSetControl.Apply(ctx, want, s.StatefulSet); err != nil {
		return err
	}
	if s.StatefulSet == nil {
		controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, EventCreated,
			"Created StatefulSet %s, scaled to %d", want.Name, *want.Spec.Replicas)
		return nil
	}
	if s.IsSuspended() {
		controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonScaling,
			"Scaled StatefulSet %s from 0 to %d", want.Name, *want.Spec.Replicas)
		return nil
	}
	RecordRolloutEvent(c, s.Component, &want.Spec.Template, &s.StatefulSet.Spec.Template, controls)
	return nil
}

// DesiredStatefulSet returns the StatefulSet that the spec asks for, with a number of PDs or stores.
func DesiredStatefulSet(c *observed.Cluster, s *observed.MemberSet, replicas int32) (*appsv1.StatefulSet, error) {
	if s.Component == naming.PD {
		return desired.PDStatefulSet(c.Object, replicas, c.LauncherImage)
	}
	return desired.StoreStatefulSet(c.Object, replicas, c.LauncherImage)
}

// Resize changes the number of pods of the PDs or the stores, and records an event about it.
func (t *Turn) Resize(ctx context.Context, s *observed.MemberSet, replicas int32, event string) error {
	want, err := DesiredStatefulSet(t.Cluster, s, replicas)
	if err != nil {
		return err
	}
	if err := ApplyStatefulSet(ctx, t.Cluster, s, want, t.Controls); err != nil {
		return err
	}
	t.RecordEvent("%s", event)
	return nil
}

// RecordRolloutEvent records an event if the new template restarts pods.
func RecordRolloutEvent(
	c *observed.Cluster, component naming.Component, want, live *corev1.PodTemplateSpec, controls *control.Controls,
) {
	if needsRestart(want, live) {
		controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonRollingUpdate,
			"Started rolling out the new %s spec", component)
	}
}

// needsRestart reports whether pods made from the live template must restart to match the wanted one.
func needsRestart(want, live *corev1.PodTemplateSpec) bool {
	return desired.RestartHash(want.Annotations) != desired.RestartHash(live.Annotations)
}

// KeepWorkingLauncher calls desired.KeepLiveLauncher, unless a pod fails because of the launcher that would be
// kept.
func KeepWorkingLauncher(want, live *corev1.PodTemplateSpec, pods []*corev1.Pod) {
	if !slices.ContainsFunc(pods, observed.IsLauncherFailing) {
		desired.KeepLiveLauncher(want, live)
	}
}

// keepClaimTemplates keeps the live claim templates where another operator version or default storage class
// would change them.
func keepClaimTemplates(want, live *appsv1.StatefulSet) {
	for i := range want.Spec.VolumeClaimTemplates {
		if i < len(live.Spec.VolumeClaimTemplates) {
			asked, has := &want.Spec.VolumeClaimTemplates[i], &live.Spec.VolumeClaimTemplates[i]
			asked.Annotations, asked.Spec.Resources, asked.Spec.StorageClassName = has.Annotations, has.Spec.Resources,
				has.Spec.StorageClassName
		}
	}
}

// Event reasons that are not condition reasons.
const (
	// EventCreated means that an object of the cluster was created.
	EventCreated = "Created"
	// EventApplied means that an object was recreated or changed without restarting any pod.
	EventApplied = "Applied"
)

// ReportRollout reports a new spec that is being written. The observed state still has the old spec, with
// which all pods look up to date.
func ReportRollout(r *Result, component naming.Component, want, live *corev1.PodTemplateSpec) {
	if needsRestart(want, live) {
		r.AddWork(RollingUpdate, "applying the new %s spec", component)
	}
}

// ReportNameConflict adds a problem if a write failed because of a name conflict, which the user can resolve.
// The caller still returns the error.
func ReportNameConflict(r *Result, err error) {
	var conflict *control.ConflictError
	if errors.As(err, &conflict) {
		r.AddProblem(v1alpha1.ReasonNameConflict, "%s", conflict)
	}
}
