// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// CheckHealth returns what keeps the cluster from full health, or nil at full health. Voluntary operations start
// only at full health: all PDs are ready; all stores exist, are Up and have sent a heartbeat since their last
// start; every cell has a leader and all its replicas, none of them pending or down; and PD confirmed all
// this after the last change of a pod. The text contains nothing that changes by itself.
func (c *Cluster) CheckHealth() error { return c.firstProblem(c.CheckCells) }

// CheckHealthForPDRestart is CheckHealth, except that cells may lack replicas. The restart may be what completes
// them: the new spec may ask for fewer replicas, or let PD fill the stores further.
func (c *Cluster) CheckHealthForPDRestart() error {
	return c.firstProblem(func() error { return c.checkCells(0) })
}

func (c *Cluster) firstProblem(cells func() error) error {
	if err := c.CheckStoresKnown(); err != nil {
		return err
	}
	if c.NoStoreReports() { // also the reason why a restarted store is not ready
		return errors.New("no store reports to PD")
	}
	return cmp.Or(c.checkPods(&c.PD), c.checkPods(&c.Store), c.checkMembers(), c.checkRegisteredStores(), cells())
}

// CheckStores is CheckHealth without the checks of PD's pods and members, since a PD may be unable to
// restart while its node is being drained.
func (c *Cluster) CheckStores() error {
	if err := c.CheckStoresKnown(); err != nil {
		return err
	}
	return cmp.Or(c.checkPods(&c.Store), c.checkRegisteredStores(), c.CheckCells())
}

// CheckOtherStores returns why the cluster cannot do without the store in a pod, or nil if it can: all
// other stores serve, and no cell lacks a replica on one of them.
func (c *Cluster) CheckOtherStores(pod string) error {
	if err := c.CheckStoresKnown(); err != nil {
		return err
	}
	for _, m := range c.Store.WithPods() {
		if m.Name != pod && (!IsPodReady(m.Pod) || !c.IsStoreServing(m)) {
			return fmt.Errorf("pod %s is not ready, or its store does not report to PD", m.Name)
		}
	}
	without := c.Store.Named(pod).Store
	for i := range c.PDState.Cells {
		cell := &c.PDState.Cells[i]
		if cell.Leader == nil {
			return fmt.Errorf("cell %d has not reported to PD", cell.ID)
		}
		missing := slices.Clone(cell.PendingPeers)
		for _, down := range cell.DownPeers {
			missing = append(missing, down.Peer)
		}
		if slices.ContainsFunc(missing, func(p pdapi.Peer) bool { return without == nil || p.StoreID != without.ID }) {
			return fmt.Errorf("cell %d lacks a replica on another store", cell.ID)
		}
	}
	return nil
}

// checkPods checks the pods of a component.
func (c *Cluster) checkPods(s *MemberSet) error {
	if s.StatefulSet == nil {
		return fmt.Errorf("the %s StatefulSet does not exist", s.Component)
	}
	if !s.HasDesiredPodCount() {
		return fmt.Errorf("%d of %d %s pods exist", len(s.WithPods()), s.Replicas(), s.Component)
	}
	for _, m := range s.WithPods() {
		// A store may fail its probe for long just because it lacks CPU, which the new spec may provide. PD
		// knows better whether the store works.
		starved := s.Component == naming.Store && m.HasOldSpec && IsPodBroken(m.Pod, c.Now) && c.IsStoreServing(m)
		if !IsPodReady(m.Pod) && !starved {
			return fmt.Errorf("pod %s is not ready", m.Name)
		}
		if !c.PDState.At.After(ReadinessChangedAt(m.Pod)) {
			return fmt.Errorf("PD has not been asked since the readiness of pod %s changed", m.Name)
		}
	}
	return nil
}

// ReadinessChangedAt returns when a pod's readiness last changed, or zero if it never did.
func ReadinessChangedAt(p *corev1.Pod) time.Time {
	if r := podCondition(p, corev1.PodReady); r != nil {
		return r.LastTransitionTime.Time
	}
	return time.Time{}
}

// checkMembers compares PD's members with the pods.
func (c *Cluster) checkMembers() error {
	pods := c.PD.WithPods()
	if len(c.PDState.Members) != len(pods) {
		return fmt.Errorf("PD has %d members and %d pods", len(c.PDState.Members), len(pods))
	}
	for _, m := range pods {
		if m.PD == nil {
			return fmt.Errorf("PD has no member in pod %s", m.Name)
		}
	}
	return nil
}

// checkRegisteredStores checks the stores that PD lists.
func (c *Cluster) checkRegisteredStores() error {
	pods := c.Store.WithPods()
	if len(c.stores) != len(pods) {
		return fmt.Errorf("PD knows %d stores and there are %d pods", len(c.stores), len(pods))
	}
	for _, m := range pods {
		if m.Store == nil {
			return fmt.Errorf("PD knows no store in pod %s", m.Name)
		}
	}
	for _, m := range c.stores {
		switch {
		case m.Store.State != pdapi.Up:
			return fmt.Errorf("store %d is %s", m.Store.ID, m.Store.State)
		case c.PDState.Freshness(m.Store) != pdstate.Fresh:
			return fmt.Errorf("store %d does not report to PD", m.Store.ID)
		case isHeartbeatBeforeStart(m):
			return fmt.Errorf("store %d has not reported to PD since its start", m.Store.ID)
		}
	}
	return nil
}

// isHeartbeatBeforeStart reports whether a store's last heartbeat is older than its container. If the clocks
// of PD and the kubelet differ, later heartbeats make up for it.
func isHeartbeatBeforeStart(m *Member) bool {
	if m.Pod == nil {
		return false
	}
	started := StartedAt(m.Pod)
	return !started.IsZero() && !m.Store.LastHeartbeat.After(started)
}

// CheckCells describes an unhealthy cell, from the last reports of the cells' leaders, or returns "" if
// there is none. The result is meaningless while CheckStoresKnown fails.
func (c *Cluster) CheckCells() error {
	// PD's own setting counts: a new spec.pd.config.maxReplicas takes effect only after PD restarts.
	return c.checkCells(c.PDState.System.MaxReplicas)
}

func (c *Cluster) checkCells(minReplicas int) error {
	if c.PDState.CellsAt.IsZero() {
		return errors.New("PD has not been asked about the cells yet")
	}
	for i := range c.PDState.Cells {
		cell := &c.PDState.Cells[i]
		switch {
		case cell.Leader == nil:
			return fmt.Errorf("cell %d has not reported to PD", cell.ID)
		case len(cell.DownPeers) > 0:
			return fmt.Errorf("cell %d has a replica that is down", cell.ID)
		case len(cell.PendingPeers) > 0:
			return fmt.Errorf("cell %d has a replica that is being filled", cell.ID)
		case len(cell.Peers) < minReplicas:
			return fmt.Errorf("cell %d has %d of %d replicas", cell.ID, len(cell.Peers), minReplicas)
		}
	}
	return nil
}

// IsStoreServing reports whether the store in a pod is Up and has sent PD a heartbeat since it started. If
// the pod is not ready, the heartbeat must also be newer than that.
func (c *Cluster) IsStoreServing(m *Member) bool {
	if !c.IsBootstrapped() || !c.AreStoresKnown() || m.Store == nil || m.Pod.DeletionTimestamp != nil ||
		StartedAt(m.Pod).IsZero() {
		return false
	}
	since := StartedAt(m.Pod)
	if failing := ReadinessChangedAt(m.Pod); !IsPodReady(m.Pod) && failing.After(since) {
		since = failing
	}
	return m.Store.State == pdapi.Up && c.PDState.Freshness(m.Store) == pdstate.Fresh &&
		m.Store.LastHeartbeat.After(since)
}

// LeaderCount returns how many cells a store leads, from the last reports of the cells.
func (c *Cluster) LeaderCount(storeID uint64) int {
	n := 0
	for i := range c.PDState.Cells {
		if c.PDState.Cells[i].IsLedBy(storeID) {
			n++
		}
	}
	return n
}
