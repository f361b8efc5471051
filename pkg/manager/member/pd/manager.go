// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package pd manages a cluster's PDs: their Services, the membership with which they start, and their
// StatefulSet.
package pd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Manager manages the PDs.
type Manager struct{ controls *control.Controls }

var _ manager.Manager = (*Manager)(nil)

// NewManager returns a Manager.
func NewManager(controls *control.Controls) *Manager { return &Manager{controls} }

// Sync implements manager.Manager.
func (m *Manager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	replicas := DecideReplicas(c)
	err := errors.Join(
		manager.ApplyServicesAndBudgets(ctx, c, naming.PD, m.controls),
		// The membership comes first, so that no PD starts without one.
		applyMembership(ctx, m.controls, c, replicas, OngoingReplacement(c, replicas)),
		m.applyStatefulSet(ctx, c, replicas, &r),
		manager.RepairBrokenPods(ctx, c, &c.PD, m.controls, &r),
	)
	reportPD(&r, c)
	reportRefusedShrink(&r, c)
	r.AddHeldUpdates(c, &c.PD, c.PD.Range(wantedReplicas(c), c.PD.Replicas()))
	manager.ReportNameConflict(&r, err)
	return r, err
}

// Problems implements manager.Manager.
func (m *Manager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	reportPD(&r, c)
	return manager.ProblemsOnly(r)
}

// applyMembership writes the membership with which PDs start, and which of them is being replaced.
func applyMembership(ctx context.Context, controls *control.Controls, c *observed.Cluster, replicas int32, replacement *desired.PDReplacement) error {
	want, err := desired.StartConfigMap(c.Object, DecideMembership(c, replicas), replacement)
	if err != nil {
		return err
	}
	_, err = controls.ConfigMapControl.Apply(ctx, want, c.StartConfigMap)
	return err
}

func (m *Manager) applyStatefulSet(ctx context.Context, c *observed.Cluster, replicas int32, r *manager.Result) error {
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
		r.AddProblem(v1alpha1.ReasonWaitingForPD, "spec.pd.replicas is now %d, but the cluster was created with %d PDs, and their number can only change once it has started; "+
			"if it cannot start, delete it with its volume claims and create it again", want, c.PD.Replicas())
	}
	why, grace := c.PDUnavailable(), unavailableGracePeriod
	if c.Proxy.IsSuspended() {
		grace = wakingGracePeriod
	}
	switch {
	case why == "":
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

// reportRefusedShrink reports that PD does not shrink to a single member.
func reportRefusedShrink(r *manager.Result, c *observed.Cluster) {
	if want := c.Object.Spec.PD.Replicas; c.IsBootstrapped() && areMembersKnown(c) && want < wantedReplicas(c) {
		r.AddProblem(v1alpha1.ReasonInvalidSpec, "spec.pd.replicas is %d, but PD cannot shrink to a single member: the last two need each other to remove one; set it to %d",
			want, minFaultTolerant)
	}
}

// reportRefusedReplacement reports PDs that a user wants to replace and that cannot be replaced.
func reportRefusedReplacement(r *manager.Result, c *observed.Cluster) {
	if !c.IsBootstrapped() || c.PDUnavailable() != "" || len(c.PDState.Members) >= minFaultTolerant {
		return
	}
	for _, m := range c.PD.WithPods() {
		if m.IsReplacementRequested() {
			r.AddProblem(v1alpha1.ReasonCannotReplace, "PD %s cannot be replaced: %s", m.Name, ReplacementObstacle(c, m))
		}
	}
}

// reportNotReadyPDs reports PDs that have not been ready for too long and cannot be replaced. It requeues the
// cluster for when the period of the others ends.
func reportNotReadyPDs(r *manager.Result, c *observed.Cluster) {
	failover := c.Object.Spec.PD.Failover
	if !c.IsBootstrapped() || !*failover.Enabled || c.PDUnavailable() != "" {
		return
	}
	for _, m := range c.PD.WithPods() {
		notReady := notReadyFor(c, m.Pod)
		if notReady == 0 || m.PD == nil {
			continue
		}
		if left := failover.Period.Duration - notReady; left > 0 {
			r.WillReplace = true
			r.Requeue(left + time.Second)
			continue
		}
		why := ReplacementObstacle(c, m)
		switch {
		case why != "":
		case *failover.MaxFailoverCount == 0:
			why = "spec.pd.failover.maxFailoverCount is 0"
		case !needsNewVolume(c, m) && desired.PDReplacementFrom(c.StartConfigMap) == nil:
			r.Requeue(time.Minute) // the node of its volume may disappear, which triggers no sync
			why = fmt.Sprintf("nothing shows that its volume is lost; see kubectl describe pod %s, or request a new volume: kubectl annotate pvc %s %s=true",
				m.Name, naming.Claim(c.Object.Name, naming.PD, m.Ordinal), naming.AnnotationReplace)
		}
		if why != "" {
			r.AddProblem(v1alpha1.ReasonCannotReplace, "PD %s has not been ready for longer than spec.pd.failover.period and cannot be replaced: %s", m.Name, why)
		}
	}
}
