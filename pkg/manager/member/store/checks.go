// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"errors"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// The table in pkg/controller/cellcluster/operations.go says which operation needs which of these checks.

// LeadersMoved requires that a store leads no cell that another store could lead.
func LeadersMoved(c *observed.Cluster, m *observed.Member) error { return leadersLeft(c, m.Store.ID) }

// LeadersMovedOrOverdue is LeadersMoved, unless the eviction takes too long and spec.store.evictLeaderTimeoutPolicy
// lets the upgrade proceed.
func LeadersMovedOrOverdue(c *observed.Cluster, m *observed.Member) error {
	if isEvictionOverdue(c, m) && c.Object.Spec.Store.EvictLeaderTimeoutPolicy == v1alpha1.EvictProceed {
		return nil
	}
	return LeadersMoved(c, m)
}

// CordonedNodesLeadNothing is LeadersMoved for all stores on cordoned nodes.
func CordonedNodesLeadNothing(c *observed.Cluster, _ *observed.Member) error {
	return leadersLeft(c, storesOnCordonedNodes(c)...)
}

func leadersLeft(c *observed.Cluster, leaving ...uint64) error {
	if transfers, _ := ChooseTransfers(c.PDState, leaving...); len(transfers) > 0 {
		return fmt.Errorf("%d leaders have not moved yet", len(transfers))
	}
	return nil
}

// VolumesStay requires that no eviction would delete the volume of a store that PD still counts on. Until a store is
// drained its replicas are needed, even if it is marked for replacement or removal.
func VolumesStay(c *observed.Cluster, _ *observed.Member) error {
	for _, m := range c.Store.WithPods() {
		if wouldLoseVolume(m) {
			return fmt.Errorf("stopping pod %s would delete its volume", m.Name)
		}
	}
	return nil
}

func wouldLoseVolume(m *observed.Member) bool {
	return m.ClaimTerminating() && (m.Store != nil || m.ClaimDeletedByUser())
}

// ReplacedStoreIsTombstone requires that PD lists the store that is being replaced as a tombstone.
func ReplacedStoreIsTombstone(c *observed.Cluster, m *observed.Member) error {
	id := replacedStoreID(c, m)
	if s := c.PDState.Store(id); id == 0 || s == nil || s.State != pdapi.Tombstone {
		return errors.New("the store is not a tombstone")
	}
	return nil
}

// OldVolumeDeleted requires that a new store does not get the volume of a removed store. The volume manager deletes
// such a volume.
func OldVolumeDeleted(_ *observed.Cluster, m *observed.Member) error {
	if m.HasObsoleteClaim() {
		return fmt.Errorf("volume claim %s of a removed store must be deleted first", m.Claim.Name)
	}
	return nil
}

// NoPDReplaced requires that no PD is being replaced.
func NoPDReplaced(c *observed.Cluster, _ *observed.Member) error {
	if r := desired.PDReplacementFrom(c.StartConfigMap); r != nil {
		return fmt.Errorf("PD %s is being replaced", r.Pod)
	}
	return nil
}

// StoresKnown requires that PD's answer says something about the stores.
func StoresKnown(c *observed.Cluster, _ *observed.Member) error { return c.CheckStoresKnown() }

// OthersServe requires that the cluster can do without the store that is to be evicted. A store that is ready must be
// healthy itself, since nobody knows which one Kubernetes will be asked to evict.
func OthersServe(c *observed.Cluster, m *observed.Member) error {
	switch {
	case m == nil:
		return errors.New("no store on a cordoned node is waiting, or other work comes first")
	case !observed.IsPodReady(m.Pod):
		return c.CheckOtherStores(m.Name)
	}
	return c.CheckStores()
}

// NoStoreInPod requires that PD knows only tombstones at a pod's address.
func NoStoreInPod(_ *observed.Cluster, m *observed.Member) error {
	if m.Store != nil {
		return fmt.Errorf("store %d is not a tombstone yet", m.Store.ID)
	}
	return nil
}

// Drained requires that a store that reports to PD holds nothing any more; see IsDrained.
func Drained(c *observed.Cluster, m *observed.Member) error {
	return errorUnlessDrained(IsDrained(c, m), m)
}

// DrainedWithoutReport requires that a lost store holds nothing any more; see IsDrainedWithoutReport.
func DrainedWithoutReport(c *observed.Cluster, m *observed.Member) error {
	return errorUnlessDrained(IsDrainedWithoutReport(c, m), m)
}

func errorUnlessDrained(drained bool, m *observed.Member) error {
	if drained {
		return nil
	}
	return fmt.Errorf("store %d may still hold data", m.Store.ID)
}

// IsDrainedWithoutReport reports whether a store that does not report to PD holds nothing any more: PD has removed it
// from every cell, each cell has a leader, and no replica is down or being filled. A tombstone made any earlier would
// block the cells' own changes of replicas.
func IsDrainedWithoutReport(c *observed.Cluster, m *observed.Member) bool {
	s := c.PDState
	if len(m.ListedCells) > 0 || s.CellsAt.IsZero() || len(s.Cells) == 0 || m.NotReportingFor == 0 {
		return false
	}
	for i := range s.Cells {
		cell := &s.Cells[i]
		if _, on := cell.PeerOn(m.Store.ID); on || cell.Leader == nil || len(cell.PendingPeers) > 0 ||
			len(cell.DownPeers) > 0 {
			return false
		}
	}
	return true
}

// requiredSpacePercent is how much free space the other stores need to take over a store's data, in percent of
// that data.
const requiredSpacePercent = 120

// OthersHaveRoom requires that the other stores can take over the data of a store.
func OthersHaveRoom(c *observed.Cluster, m *observed.Member) error {
	// PD uses its old number of replicas until it restarts with the new one.
	replicas := max(int(*c.Object.Spec.PD.Config.MaxReplicas), c.PDState.System.MaxReplicas)
	var space uint64
	up := 0
	for _, other := range c.UpStores() {
		if other.Store.ID != m.Store.ID {
			up++
			space += spaceForReplicas(c, other.Store)
		}
	}
	if up < replicas {
		return fmt.Errorf("only %d stores would remain up, but cells have %d replicas; raise spec.store.replicas",
			up, replicas)
	}
	if most := maxDataSize(c, m.Store); space < most/100*requiredSpacePercent {
		return fmt.Errorf("the other stores have no room below spec.pd.config.storageThreshold for the data of store "+
			"%d, up to %s; grow the volumes, or raise spec.store.replicas",
			m.Store.ID, formatRoundedUp(most))
	}
	return nil
}

// maxDataSize returns how many bytes of data a store holds at most. PD knows how much of the disk is taken,
// by the store or anything else, and how many cells the store has.
func maxDataSize(c *observed.Cluster, s *pdapi.Store) uint64 {
	return min(s.UsedSize, uint64(s.CellCount)*uint64(*c.Object.Spec.Store.Config.CellCapacity))
}

// formatRoundedUp formats a size with a single significant digit, so that messages do not change with every write.
func formatRoundedUp(bytes uint64) string {
	unit, name := uint64(1<<20), "MiB"
	if bytes > 1<<30 {
		unit, name = 1<<30, "GiB"
	}
	n, step := (bytes+unit-1)/unit, uint64(1)
	for n > 10*step {
		step *= 10
	}
	return fmt.Sprintf("%d %s", (n+step-1)/step*step, name)
}
