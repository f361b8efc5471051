// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package suspension stops all pods of a cluster and keeps its volumes.
//
// The proxies stop first, so that every request which has begun gets its answer. Then PDs and stores stop together: a
// PD that ran on alone would count the time without its stores, and take them for lost when the cluster wakes up.
//
// In between, the stores complete the replicas that they are receiving. A store that stops meanwhile may never start
// again, and a cell that loses several replicas in that way loses its data.
//
// Apart from that, the health of the cluster does not matter. An operation that is under way continues when the cluster
// wakes up. For that, the managers of PDs, stores and proxies apply the spec as always; see
// observed.MemberSet.Replicas.
package suspension

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Manager suspends clusters. While IsDue, it is the only manager that acts.
type Manager struct{ controls *control.Controls }

var _ manager.Manager = (*Manager)(nil)

// NewManager returns a Manager.
func NewManager(controls *control.Controls) *Manager { return &Manager{controls} }

// IsDue reports whether a cluster is to be suspended, or to stay suspended.
func IsDue(c *observed.Cluster) bool {
	return c.Object.Spec.Suspend && !c.Object.Spec.Paused && Obstacle(c) == ""
}

// Obstacle returns why stopping the pods would lose data, or "". The operator replaces such a member first.
func Obstacle(c *observed.Cluster) string {
	for _, s := range memberSets(c) {
		for _, m := range s.WithPods() {
			if m.ClaimTerminating() && m.Pod.DeletionTimestamp == nil && !s.IsSuspended() {
				return fmt.Sprintf("volume claim %s has been deleted, so its data would be lost with pod %s; "+
					"the member must be replaced first", m.Claim.Name, m.Name)
			}
		}
	}
	return ""
}

// memberSets returns PD before the stores. In this order they stop, so that no PD ever misses a store.
func memberSets(c *observed.Cluster) []*observed.MemberSet {
	return []*observed.MemberSet{&c.PD, &c.Store}
}

// Step is the next step of a suspension. The zero value means that all pods have stopped.
type Step struct {
	// Stop are the components to scale to zero now.
	Stop []naming.Component
	// Message says what is done or awaited.
	Message string
	// RecheckAfter is when time alone ends the wait, or 0.
	RecheckAfter time.Duration
}

const (
	stoppingProxies = "stopping the proxies, after they have answered their clients"
	awaitingCopies  = "making sure that no store is receiving a replica: " +
		"a store that stops meanwhile may never start again"
	stoppingMembers = "stopping PDs and stores"
)

const (
	// quietHeartbeats is for how many heartbeats of a cell no replica may have been copied before the stores stop. PD
	// moves one replica after another, and needs several heartbeats in between.
	quietHeartbeats = 5
	// pdPatience is how long PD may fail to answer before the stores stop without its word. An election or a restart of
	// PD takes less: on Elasticell, an election was measured at 6 to 7.5 s.
	pdPatience = time.Minute
	// recheckDelay is the requeue delay while PD is asked for copies.
	recheckDelay = time.Second
)

// NextStep returns the next step of a suspension.
func NextStep(c *observed.Cluster) Step {
	if c.Proxy.Deployment != nil && !c.Proxy.IsSuspended() {
		return Step{Stop: []naming.Component{naming.Proxy}, Message: stoppingProxies}
	}
	if serving, left := isServingClients(c); serving {
		return Step{Message: stoppingProxies, RecheckAfter: left}
	}
	var stop []naming.Component
	pods := len(c.Proxy.Pods)
	for _, s := range memberSets(c) {
		// A StatefulSet may be missing for a moment, while its pods run. A new one adopts them.
		if !s.IsSuspended() && (s.StatefulSet != nil || len(s.Pods()) > 0) {
			stop = append(stop, s.Component)
		}
		pods += len(s.Pods())
	}
	switch {
	case len(stop)+pods == 0:
		return Step{}
	case len(stop) == len(memberSets(c)) && mayBeCopying(c): // if only one of them still runs, it must follow at once
		return Step{Message: awaitingCopies, RecheckAfter: recheckDelay}
	}
	return Step{Stop: stop, Message: stoppingMembers}
}

// mayBeCopying reports whether a store may be receiving a replica. Without an answer from PD, it returns false after
// pdPatience, so that a cluster whose PD is broken can be suspended, too.
func mayBeCopying(c *observed.Cluster) bool {
	s := c.PDState
	switch {
	case len(c.PDEndpoints()) == 0:
		return false
	case s == nil:
		return true // PD is being asked
	case s.Err != nil:
		return c.Now.Sub(s.FailedSince) < pdPatience
	case !s.System.AlreadyBootstrapped || c.CheckClusterID() != nil:
		return false // it does not know the cells
	}
	return s.At.Sub(s.LastCopy) < quietHeartbeats*c.Object.Spec.Store.Config.CellHeartbeatInterval.Duration
}

// isServingClients reports whether a proxy may still serve clients, and when that ends at the latest. A pod that
// outlives its grace period is on a node that does not answer, and must not keep the others running.
func isServingClients(c *observed.Cluster) (serving bool, left time.Duration) {
	for _, p := range c.Proxy.Pods {
		switch {
		case p.DeletionTimestamp == nil:
			serving = true
		case c.Now.Before(p.DeletionTimestamp.Time):
			serving, left = true, max(left, p.DeletionTimestamp.Sub(c.Now))
		}
	}
	return serving, left
}

// Sync implements manager.Manager.
func (m *Manager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	if !c.Object.Spec.Suspend {
		return r, nil
	}
	if why := Obstacle(c); why != "" {
		r.AddWait(v1alpha1.ReasonSuspended, "waiting to suspend the cluster: %s", why)
		return r, nil
	}
	r.Phase = v1alpha1.PhaseSuspended
	step := NextStep(c)
	if step.Message != "" {
		r.AwaitPD(v1alpha1.ReasonSuspended, "%s", step.Message)
		r.Requeue(step.RecheckAfter)
	}
	manager.ReportStuckPods(&r, c, slices.Concat(c.Proxy.Pods, c.PD.Pods(), c.Store.Pods()))
	reportLostVolumes(&r, c)
	return r, m.stop(ctx, c, step.Stop)
}

// Problems implements manager.Manager. What is wrong with the pods is reported by their own managers.
func (m *Manager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	reportLostVolumes(&r, c)
	return r
}

// reportLostVolumes reports the members of a suspended cluster that have lost their volumes. Anybody can delete a claim
// that no pod uses. Members that never started have no claim, so only those in the status count.
func reportLostVolumes(r *manager.Result, c *observed.Cluster) {
	known := map[string]bool{}
	for pod := range c.Object.Status.PD.Members {
		known[pod] = true
	}
	for _, s := range c.Object.Status.Store.Stores {
		known[s.PodName] = true
	}
	for _, s := range memberSets(c) {
		if !s.IsSuspended() {
			continue
		}
		for _, m := range s.Wanted() {
			if !known[m.Name] || m.Pod != nil || m.IsRetired() || m.BeingReplaced() != 0 {
				continue
			}
			if m.Claim == nil || m.ClaimTerminating() || m.Claim.Status.Phase == corev1.ClaimLost {
				r.AddProblem(v1alpha1.ReasonWaitingForVolume, "volume claim %s is gone or has lost its volume, "+
					"and with it the data of %s; restore both before you wake the cluster",
					naming.Claim(c.Object.Name, s.Component, m.Ordinal), m.Name)
			}
		}
	}
}

// stop scales components to zero, after it has confirmed that no volume disappears with its pod.
func (m *Manager) stop(ctx context.Context, c *observed.Cluster, components []naming.Component) error {
	for _, s := range memberSets(c) {
		if !slices.Contains(components, s.Component) {
			continue
		}
		for _, member := range s.WithPods() {
			if err := manager.ConfirmVolumeStays(ctx, m.controls, member); err != nil {
				return fmt.Errorf("suspend the cluster: %w", err)
			}
		}
	}
	for _, component := range components {
		if err := m.stopComponent(ctx, c, component); err != nil {
			return fmt.Errorf("suspend the cluster: %w", err)
		}
		m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonSuspended,
			"Scaled %s to 0 to suspend the cluster", naming.Workload(c.Object.Name, component))
	}
	return nil
}

func (m *Manager) stopComponent(ctx context.Context, c *observed.Cluster, component naming.Component) error {
	if component == naming.Proxy {
		want, err := desired.ProxyDeployment(c.Object, new(int32(0)), c.LauncherImage)
		if err != nil {
			return err
		}
		remember(&want.ObjectMeta, c.ProxyReplicas())
		_, err = m.controls.DeploymentControl.Apply(ctx, want, c.Proxy.Deployment)
		return err
	}
	s, newSet := &c.PD, desired.PDStatefulSet
	if component == naming.Store {
		s, newSet = &c.Store, desired.StoreStatefulSet
	}
	want, err := newSet(c.Object, 0, c.LauncherImage)
	if err != nil {
		return err
	}
	remember(&want.ObjectMeta, cmp.Or(s.Replicas(), s.KnownReplicas()))
	return manager.ApplyStatefulSet(ctx, c, s, want, m.controls)
}

// remember records how many pods start when the cluster wakes up.
func remember(workload *metav1.ObjectMeta, replicas int32) {
	metav1.SetMetaDataAnnotation(workload, naming.AnnotationSuspended, strconv.Itoa(int(replicas)))
}
