// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pd is the member manager of the PDs. Its Scaler, Upgrader and Failover offer procedures, and the table in
// pkg/controller/cellcluster/operations.go says when they may go on.
package pd

import (
	"context"
	"errors"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// MemberManager applies the Services, the PDB and the StatefulSet of the PDs, and the membership with which they start.
type MemberManager struct {
	Scaler   Scaler
	Upgrader Upgrader
	Failover Failover

	controls *control.Controls
}

var _ manager.Manager = (*MemberManager)(nil)

// NewMemberManager returns a MemberManager.
func NewMemberManager(controls *control.Controls) *MemberManager {
	return &MemberManager{Upgrader: Upgrader{controls}, controls: controls}
}

// Sync implements manager.Manager.
func (m *MemberManager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	replicas := m.Scaler.Replicas(c)
	err := errors.Join(
		manager.ApplyServicesAndBudgets(ctx, c, naming.PD, m.controls),
		// The membership comes first, so that no PD starts without one.
		applyMembership(ctx, m.controls, c, replicas, OngoingReplacement(c, replicas)),
		m.applyStatefulSet(ctx, c, replicas, &r),
		m.Upgrader.Repair(ctx, c, &r),
	)
	reportPD(&r, c)
	reportRefusedShrink(&r, c)
	r.AddHeldUpdates(c, &c.PD, c.PD.Range(wantedReplicas(c), c.PD.Replicas()))
	manager.ReportNameConflict(&r, err)
	return r, err
}

// Problems implements manager.Manager.
func (m *MemberManager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	reportPD(&r, c)
	return manager.ProblemsOnly(r)
}

// applyMembership writes the membership with which PDs start, and which of them is being replaced.
func applyMembership(
	ctx context.Context, controls *control.Controls, c *observed.Cluster, replicas int32,
	replacement *desired.PDReplacement,
) error {
	want, err := desired.StartConfigMap(c.Object, DecideMembership(c, replicas), replacement)
	if err != nil {
		return err
	}
	_, err = controls.ConfigMapControl.Apply(ctx, want, c.StartConfigMap)
	return err
}

func (m *MemberManager) applyStatefulSet(
	ctx context.Context, c *observed.Cluster, replicas int32, r *manager.Result,
) error {
	want, err := desired.PDStatefulSet(c.Object, replicas, c.LauncherImage)
	if err != nil {
		return err
	}
	if c.PD.StatefulSet != nil {
		manager.ReportRollout(r, naming.PD, &want.Spec.Template, &c.PD.StatefulSet.Spec.Template)
	} else if replicas != c.Object.Spec.PD.Replicas { // somebody has deleted it while PDs were being added or removed
		r.AddWork(manager.Scaling, "recreating StatefulSet %s for the %d PDs that exist", want.Name, replicas)
	}
	return manager.ApplyStatefulSet(ctx, c, &c.PD, want, m.controls)
}

const (
	// unavailableGracePeriod is how long PD may be unavailable before this counts as a problem.
	unavailableGracePeriod = 20 * time.Second
	// wakingGracePeriod is the same for a suspended cluster that wakes up. Nodes may have to be added first.
	wakingGracePeriod = 5 * time.Minute
)

// reportPD reports what PD waits for and what is wrong with it.
func reportPD(r *manager.Result, c *observed.Cluster) {
	manager.ReportMissingStorageClass(r, c, &c.PD)
	manager.ReportPods(r, naming.PD, c.PD.Pods(), max(c.PD.Replicas(), 1))
	manager.ReportUncreatedPod(r, c, naming.PD)
	manager.ReportStuckPods(r, c, c.PD.Pods())
	reportNotReadyPDs(r, c)
	reportRefusedReplacement(r, c)
	if want := c.Object.Spec.PD.Replicas; c.PD.Replicas() > 0 && !c.IsBootstrapped() && c.PD.Replicas() != want {
		r.AddProblem(v1alpha1.ReasonWaitingForPD, "spec.pd.replicas is now %d, but the cluster was created with %d "+
			"PDs, and their number can only change once it has started; "+
			"if it cannot start, delete it with its volume claims and create it again", want, c.PD.Replicas())
	}
	why, grace := c.CheckPD(), unavailableGracePeriod
	if c.Proxy.IsSuspended() {
		grace = wakingGracePeriod
	}
	switch {
	case why == nil:
	case !c.IsBootstrapped():
		r.AwaitPD(v1alpha1.ReasonWaitingForPD, "waiting for PD to have a quorum and a leader: %s", why)
	case c.PDState == nil || c.Now.Sub(c.PDState.FailedSince) < grace:
		// An election takes about 7 s.
		r.AwaitPD(v1alpha1.ReasonWaitingForPD, "waiting for PD to have a leader")
		r.Requeue(grace)
	default:
		r.AddProblem(v1alpha1.ReasonPDUnknown, "PD's state is unknown: %s", why)
		if errors.Is(c.PDState.Err, pdapi.ErrNoLeader) {
			r.Requeue(unavailableGracePeriod) // no event says when an unavailable PD stops blocking the others' restart
		}
	}
}
