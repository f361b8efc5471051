// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package proxy is the member manager of the proxies. Proxies hold no data, so their Deployment replaces them, and they
// need neither a Failover nor a place in the table of operations.
package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// MemberManager applies the Service, the PDB and the Deployment of the proxies.
type MemberManager struct {
	Scaler   Scaler
	Upgrader Upgrader

	controls *control.Controls
}

var _ manager.Manager = (*MemberManager)(nil)

// NewMemberManager returns a MemberManager.
func NewMemberManager(controls *control.Controls) *MemberManager {
	return &MemberManager{Scaler: Scaler{controls}, controls: controls}
}

// Sync implements manager.Manager.
func (m *MemberManager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	start, wait := CanStart(c)
	if !start {
		r.Waits, r.AwaitsPD = append(r.Waits, wait), true
	}
	errs := []error{manager.ApplyServicesAndBudgets(ctx, c, naming.Proxy, m.controls)}
	if start {
		errs = append(errs, m.applyDeployment(ctx, c, &r), m.Scaler.SyncAutoscaler(ctx, c))
		reportPods(&r, c)
	}
	err := errors.Join(errs...)
	manager.ReportNameConflict(&r, err)
	return r, err
}

// Problems implements manager.Manager.
func (m *MemberManager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	reportPods(&r, c)
	return manager.ProblemsOnly(r)
}

// reportPods reports what the proxies wait for and what is wrong with them.
func reportPods(r *manager.Result, c *observed.Cluster) {
	manager.ReportPods(r, naming.Proxy, c.Proxy.Pods, c.ProxyReplicas())
	manager.ReportUncreatedPod(r, c, naming.Proxy)
}

// CanStart reports whether proxies may start, and otherwise what they wait for. A proxy needs PD and all
// cells to start. A running proxy keeps working without PD.
func CanStart(c *observed.Cluster) (bool, manager.Cause) {
	replicas := int(*c.Object.Spec.PD.Config.MaxReplicas)
	need := "every cell can have all its replicas"
	if volumes := countStoreVolumes(&c.Store); c.Proxy.Deployment != nil || volumes >= replicas {
		// There were enough stores before, so all cells have their replicas, and most cells can have a
		// leader. A higher spec.pd.config.maxReplicas does not matter until there are more stores.
		replicas, need = min(replicas, volumes)/2+1, "every cell can have most of its replicas"
	}
	switch {
	case c.Proxy.Deployment != nil && !c.Proxy.IsSuspended():
		return true, manager.Cause{}
	case !c.IsBootstrapped() || !c.AreStoresKnown():
		return false, manager.Cause{
			Reason:  v1alpha1.ReasonWaitingForStores,
			Message: "waiting to start proxies: PD or the first store is not available yet",
		}
	case len(c.UpStores()) < replicas:
		return false, manager.Cause{Reason: v1alpha1.ReasonWaitingForStores,
			Message: fmt.Sprintf("waiting to start proxies until %s: %d of %d stores are up", need,
				len(c.UpStores()), replicas)}
	}
	return true, manager.Cause{}
}

// countStoreVolumes counts the volumes that hold a store, by their store ID label.
func countStoreVolumes(s *observed.MemberSet) int {
	n := 0
	for _, m := range s.WithClaims() {
		if m.Claim.Labels[naming.LabelStoreID] != "" && !m.IsRetired() {
			n++
		}
	}
	return n
}

func (m *MemberManager) applyDeployment(ctx context.Context, c *observed.Cluster, r *manager.Result) error {
	replicas, handOver := m.Scaler.Replicas(c)
	want, err := desired.ProxyDeployment(c.Object, replicas, c.LauncherImage)
	if err != nil {
		return err
	}
	live := c.Proxy.Deployment
	if live != nil && !c.Proxy.IsSuspended() {
		manager.KeepWorkingLauncher(&want.Spec.Template, &live.Spec.Template, c.Proxy.Pods)
		hold, err := m.Upgrader.HoldsTemplate(c, &want.Spec.Template)
		if err != nil {
			return err
		}
		if hold {
			want.Spec.Template = *live.Spec.Template.DeepCopy()
			if manager.AreUpdatesHeld(c) {
				r.Held = append(r.Held, "replace the proxies with new ones")
			}
		}
	}
	if handOver != nil {
		if err := m.controls.DeploymentControl.KeepReplicas(ctx, live, *handOver); err != nil {
			return err
		}
	}
	if live != nil {
		manager.ReportRollout(r, naming.Proxy, &want.Spec.Template, &live.Spec.Template)
	}
	if _, err := m.controls.DeploymentControl.Apply(ctx, want, live); err != nil {
		return err
	}
	if live == nil {
		m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, manager.EventCreated,
			"Created Deployment %s with %d proxies", want.Name, *replicas)
		return nil
	}
	manager.RecordRolloutEvent(c, naming.Proxy, &want.Spec.Template, &live.Spec.Template, m.controls)
	if have, next := live.Spec.Replicas, cmp.Or(replicas, handOver); next != nil && have != nil && *have != *next {
		m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonScaling,
			"Scaled proxies from %d to %d", *have, *next)
	}
	return nil
}
