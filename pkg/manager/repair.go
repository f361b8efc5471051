// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// DecideRepair picks a broken pod with an outdated spec, to restart it with the current one. It does not
// require a healthy cluster: a cluster broken by a bad spec could then never recover. Pods restart one at a
// time, PD's leader last; nil means that none can restart now. See repairObstacle for the pods that wait.
func DecideRepair(c *observed.Cluster, s *observed.MemberSet) *observed.Member {
	var next *observed.Member
	for _, m := range s.WithPods() {
		if m.Pod.DeletionTimestamp != nil && observed.IsRecovering(m.Pod, c.Now) {
			return nil
		}
		if canRepair(c, s, m) && repairObstacle(c, s, m) == "" && (next == nil || next.Name == c.PDLeaderPod()) {
			next = m
		}
	}
	return next
}

// canRepair reports whether a pod is broken and a restart would give it another spec without losing its
// volume.
func canRepair(c *observed.Cluster, s *observed.MemberSet, m *observed.Member) bool {
	return (m.HasOldSpec || needsCorrectedLauncher(s, m.Pod)) && MayNeedNewSpec(c, m.Pod) && !m.ClaimTerminating()
}

// MayNeedNewSpec reports whether a pod is broken and a new spec may repair it. While spec.updatePolicy holds that spec
// back, this must be more than a guess: the pod has never been ready, or keeps crashing. Otherwise a node that is away
// for a while would roll out what nobody has approved.
func MayNeedNewSpec(c *observed.Cluster, p *corev1.Pod) bool {
	if !observed.IsPodBroken(p, c.Now) {
		return false
	}
	keepsCrashing := observed.RestartCount(p) >= crashLimit && observed.DiagnosePod(p).Kind != observed.NoProblem
	return !AreUpdatesHeld(c) || !observed.HasLostReadiness(p) || keepsCrashing
}

// repairObstacle says why a pod that is not ready cannot restart with the current spec yet; empty if it can.
// A running program may serve even if its probe fails: a lack of CPU makes all probes fail at once. So the
// next pod restarts only when the last one works. A store restarts only if it does not report to PD. A store
// that does report is upgraded like any other. Without PD, it is unknown whether a store serves.
func repairObstacle(c *observed.Cluster, s *observed.MemberSet, m *observed.Member) string {
	if currentSpecFails(c, s) && canRecover(m.Pod, c.Now) {
		return "may recover with its old spec; the new spec works in no pod"
	}
	if !c.IsBootstrapped() || observed.StartedAt(m.Pod).IsZero() {
		return "" // it serves no requests
	}
	if s.Component == naming.Store {
		switch unknown := c.CheckStoresKnown(); {
		case unknown != nil:
			return "may still serve requests, which only PD knows: " + unknown.Error()
		case c.IsStoreServing(m):
			return "still reports to PD, so it restarts once all other stores serve"
		case m.Store == nil:
			return "" // it holds no data
		case c.NoStoreReports() && observed.HasLostReadiness(m.Pod):
			return "may still serve requests, and could not start again while no store reaches PD"
		}
	}
	if last := unprovenPod(c, s); last != "" {
		return fmt.Sprintf("may still serve requests, so it restarts once pod %s works with the new spec", last)
	}
	return ""
}

// unprovenPod names a pod that has the current spec, or is about to get it, and has not worked with it yet;
// empty if there is none.
func unprovenPod(c *observed.Cluster, s *observed.MemberSet) string {
	if missing := s.Missing(); len(missing) > 0 {
		return missing[0].Name
	}
	for _, m := range s.WithPods() {
		if observed.IsPodReady(m.Pod) || observed.HasLostReadiness(m.Pod) ||
			m.Pod.DeletionTimestamp == nil && m.HasOldSpec {
			continue
		}
		// Without a quorum a PD can only run, whatever its spec. The next restart may bring the quorum back.
		if s.Component == naming.PD && !c.IsPDAvailable() && !observed.IsRecovering(m.Pod, c.Now) &&
			!observed.StartedAt(m.Pod).IsZero() {
			continue
		}
		return m.Name
	}
	return ""
}

// currentSpecFails reports whether pods with the current spec have problems and none of them has ever worked.
func currentSpecFails(c *observed.Cluster, s *observed.MemberSet) bool {
	fails := false
	for _, m := range s.WithPods() {
		if m.HasOldSpec {
			continue
		}
		if observed.IsPodReady(m.Pod) || observed.HasLostReadiness(m.Pod) {
			return false
		}
		// Without a quorum no PD is ready, whatever its spec.
		hangs := observed.IsPodBroken(m.Pod, c.Now) && (s.Component != naming.PD || c.IsPDAvailable())
		fails = fails || hangs || observed.DiagnosePod(m.Pod).Kind != observed.NoProblem
	}
	return fails
}

// canRecover reports whether a pod that used to work may recover with the spec that it has, for example after
// a crash or when its node returns. A pod that keeps crashing or has not been ready for long will not.
func canRecover(p *corev1.Pod, now time.Time) bool {
	return observed.HasLostReadiness(p) && observed.NotReadyFor(p, now) <= recoveryTimeout &&
		observed.RestartCount(p) < crashLimit
}

const (
	recoveryTimeout = 5 * time.Minute
	crashLimit      = 5
)

// needsCorrectedLauncher reports whether a pod fails because of its launcher image and the template now has
// another one. A different launcher image alone does not make a pod outdated.
func needsCorrectedLauncher(s *observed.MemberSet, p *corev1.Pod) bool {
	return s.StatefulSet != nil && observed.IsLauncherFailing(p) &&
		desired.LauncherImage(&corev1.PodTemplateSpec{
			Spec: p.Spec,
		}) != desired.LauncherImage(&s.StatefulSet.Spec.Template)
}

// reportRepairObstacles reports which pods wait to restart with the current spec, and why.
func reportRepairObstacles(r *Result, c *observed.Cluster, s *observed.MemberSet) {
	for _, m := range s.WithPods() {
		if !canRepair(c, s, m) {
			continue
		}
		if why := repairObstacle(c, s, m); why != "" {
			r.AddWork(RollingUpdate, "pod %s is not ready, but %s", m.Name, why)
			r.Requeue(recoveryTimeout - observed.NotReadyFor(m.Pod, c.Now) + time.Second)
		}
	}
}

// RepairBrokenPods restarts the pod that DecideRepair picks. If there is none, it reports which broken pods
// wait.
func RepairBrokenPods(
	ctx context.Context, c *observed.Cluster, s *observed.MemberSet, controls *control.Controls, r *Result,
) error {
	m := DecideRepair(c, s)
	if m == nil {
		reportRepairObstacles(r, c, s)
		return nil
	}
	r.Repairs = true
	r.AddWork(Repairing, "restarting pod %s with the corrected spec, since it is not ready", m.Name)
	if err := RestartPod(ctx, controls, m); err != nil {
		return fmt.Errorf("repair pod: %w", err)
	}
	controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonRepairing,
		"Restarted pod %s with the corrected spec, since it was not ready", m.Name)
	return nil
}
