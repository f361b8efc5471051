// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package store is the member manager of the stores. Its Scaler, Upgrader, Failover and Evictor offer procedures, and
// the table in pkg/controller/cellcluster/operations.go says when they may go on.
//
// A store may be removed only once it is a tombstone, which PD never uses again. A store that reports to PD
// becomes a tombstone in three steps. First, the cluster must be healthy, and the other stores must be able
// to take over its data (see OthersHaveRoom). Then its leaders move away and PD drains it, which cannot be
// undone. Finally, two observations must confirm that it is drained (see IsDrained).
//
// A store that does not report to PD becomes a tombstone only if it is lost (see isLost), and if two
// observations confirm that PD has moved all its replicas to other stores (see IsDrainedWithoutReport).
//
// The pod and the volume of a store are removed after that. A pod in which no store has ever come up holds
// nothing, and may be removed at once.
package store

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// MemberManager applies the Services, PDBs and StatefulSet of the stores.
type MemberManager struct {
	Scaler   Scaler
	Upgrader Upgrader
	Failover Failover
	Evictor  Evictor

	controls *control.Controls
}

var _ manager.Manager = (*MemberManager)(nil)

// NewMemberManager returns a MemberManager.
func NewMemberManager(controls *control.Controls) *MemberManager {
	drains := newDrainObservations()
	return &MemberManager{
		Scaler:   Scaler{drains},
		Upgrader: Upgrader{controls},
		Failover: Failover{drains},
		controls: controls,
	}
}

// Sync implements manager.Manager.
func (m *MemberManager) Sync(ctx context.Context, c *observed.Cluster) (manager.Result, error) {
	var r manager.Result
	replicas, wait := m.Scaler.Replicas(c)
	if wait != (manager.Cause{}) {
		r.Waits = append(r.Waits, wait)
		r.AwaitsPD = !c.IsBootstrapped() // later, stores wait only for the volumes of removed ones
	}
	err := errors.Join(
		manager.ApplyServicesAndBudgets(ctx, c, naming.Store, m.controls),
		m.applyStatefulSet(ctx, c, replicas, &r),
		m.annotateLocations(ctx, c),
		m.Upgrader.Repair(ctx, c, &r),
	)
	reportStores(&r, c, replicas)
	r.AddHeldUpdates(c, &c.Store, excessStores(c))
	manager.ReportNameConflict(&r, err)
	return r, err
}

// Problems implements manager.Manager.
func (m *MemberManager) Problems(c *observed.Cluster) manager.Result {
	var r manager.Result
	reportStores(&r, c, c.Store.Replicas())
	return manager.ProblemsOnly(r)
}

func (m *MemberManager) applyStatefulSet(
	ctx context.Context, c *observed.Cluster, replicas int32, r *manager.Result,
) error {
	if replicas == 0 && c.Store.StatefulSet == nil {
		return nil
	}
	want, err := desired.StoreStatefulSet(c.Object, replicas, c.LauncherImage)
	if err != nil {
		return err
	}
	if c.Store.StatefulSet != nil {
		manager.ReportRollout(r, naming.Store, &want.Spec.Template, &c.Store.StatefulSet.Spec.Template)
	}
	if err := manager.ApplyStatefulSet(ctx, c, &c.Store, want, m.controls); err != nil {
		return err
	}
	if have := c.Store.Replicas(); c.Store.StatefulSet != nil && have < replicas {
		m.controls.Recorder.Eventf(c.Object, corev1.EventTypeNormal, v1alpha1.ReasonScaling,
			"Scaled stores from %d to %d", have, replicas)
	}
	return nil
}

// annotateLocations tells each scheduled pod its zone and rack. The pod's launcher waits for them.
func (m *MemberManager) annotateLocations(ctx context.Context, c *observed.Cluster) error {
	var errs []error
	for _, p := range c.Store.Pods() {
		if p.Spec.NodeName == "" || p.DeletionTimestamp != nil {
			continue
		}
		// Elasticell reads its location only at startup, so the first location holds for the life of the pod.
		if _, annotated := observed.AnnotatedLocation(p); annotated {
			continue
		}
		at := observed.LocationOf(c.Object.Spec.Store.LocationLabels, p.Spec.NodeName, c.Nodes[p.Spec.NodeName])
		errs = append(errs, m.controls.PodControl.PatchMetadata(ctx, p, control.Metadata{
			Annotations: map[string]*string{naming.AnnotationZone: &at.Zone, naming.AnnotationRack: &at.Rack},
		}))
	}
	return errors.Join(errs...)
}

// reportStores reports what the stores wait for and what is wrong with them.
func reportStores(r *manager.Result, c *observed.Cluster, replicas int32) {
	if c.Store.StatefulSet == nil {
		return
	}
	manager.ReportMissingStorageClass(r, c, &c.Store)
	manager.ReportPods(r, naming.Store, c.Store.Pods(), replicas)
	manager.ReportUncreatedPod(r, c, naming.Store)
	manager.ReportStuckPods(r, c, c.Store.Pods())
	if !c.IsBootstrapped() || !c.AreStoresKnown() {
		return
	}
	reportMissingHeartbeats(r, c)
	for _, m := range c.UpStores() {
		if isFull(c, m.Store) {
			r.AddProblem(v1alpha1.ReasonStoreFull, "store %d%s has a disk that is more than %d %% full, "+
				"so PD gives it no new replicas; grow its volume, free disk space, or add stores",
				m.Store.ID, inPod(m), *c.Object.Spec.PD.Config.StorageThreshold)
		}
	}
	if n := c.PDState.System.ReplicasNotFullCellCount; n > 0 {
		r.AwaitPD(v1alpha1.ReasonWaitingForReplicas, "%d of %d cells do not have all their replicas yet", n,
			c.PDState.System.CellCount)
	}
}

// reportMissingHeartbeats reports the stores that do not report to PD. A store sends its first heartbeat one
// interval after it has registered.
func reportMissingHeartbeats(r *manager.Result, c *observed.Cluster) {
	var notReporting []*observed.Member
	for _, m := range c.Stores() {
		switch freshness := c.PDState.Freshness(m.Store); {
		case m.State == observed.Draining || freshness == pdstate.Fresh:
		case freshness == pdstate.Unheard && m.NotReportingFor <= c.HeartbeatLimit():
			r.AwaitPD(v1alpha1.ReasonWaitingForStores, "waiting for store %d%s to report to PD for the first time",
				m.Store.ID, inPod(m))
			r.Requeue(c.HeartbeatLimit() - m.NotReportingFor + time.Second)
		default:
			notReporting = append(notReporting, m)
		}
	}
	if len(notReporting) > 0 && c.NoStoreReports() {
		r.AddProblem(v1alpha1.ReasonStoreDown, "none of the %d stores reports to PD, though PD answers the operator; "+
			"they may still serve requests, so none is restarted or replaced; "+
			"check cluster DNS, Service %s and network policies", len(c.Stores()),
			naming.PeerService(c.Object.Name, naming.PD))
		return
	}
	for _, m := range notReporting {
		r.AddProblem(v1alpha1.ReasonStoreDown, "store %d in pod %s does not report to PD%s", m.Store.ID, m.Name,
			replacementOutlook(r, c, m))
	}
}

// spaceForReplicas returns how many more bytes PD may place on a store. PD places none on a disk that is
// filled above the storage threshold.
func spaceForReplicas(c *observed.Cluster, s *pdapi.Store) uint64 {
	if s.Capacity == 0 {
		return s.Available
	}
	limit := s.Capacity / 100 * uint64(*c.Object.Spec.PD.Config.StorageThreshold)
	return limit - min(usedSpace(s), limit)
}

// usedSpace returns how many bytes of a store's disk are taken, by the store or anything else.
func usedSpace(s *pdapi.Store) uint64 { return s.Capacity - min(s.Available, s.Capacity) }

// isFull reports whether a store's disk is too full for PD to place replicas on it. PD skips such a store silently.
func isFull(c *observed.Cluster, s *pdapi.Store) bool {
	return s.Capacity > 0 && usedSpace(s)*100 > s.Capacity*uint64(*c.Object.Spec.PD.Config.StorageThreshold)
}
