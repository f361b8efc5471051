// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
)

// Operations returns everything that disrupts members, or might, in order of precedence. Only the first operation of a
// cluster that has something to do acts. manager.Operation.Act enforces the conditions of every row:
//
//   - Start must hold before an operation begins, and Always also while it is under way.
//   - Right before the point of no return, Start, Always, Commit and the step's entry in Steps must all hold on a fresh
//     answer from PD.
//   - A Voluntary operation begins only when spec.updatePolicy allows it.
func Operations(pds *pd.MemberManager, stores *store.MemberManager) []manager.Operation {
	type (
		when   = manager.Conditions
		checks = manager.Checks
		steps  = map[manager.Action]checks
	)
	evictionIsHarmless := checks{store.StoresKnown, store.VolumesStay, store.NoPDReplaced, store.OthersServe}
	storeMayBeDrained := when{
		Start:  checks{manager.ClusterHealthy},
		Always: checks{store.OthersHaveRoom},
		Commit: checks{store.LeadersMoved},
	}
	// Besides these conditions, each PD passes a health check right before another PD stops or joins.
	pdMembersMayChange := when{Steps: steps{
		pd.DeleteVolume: {pd.Replaceable},
		pd.RemoveMember: {pd.OthersRemain},
		pd.AddMember:    {pd.ReadyToJoin},
	}}
	return []manager.Operation{
		// Prevent harm.
		{Name: "RevokeEviction", Procedure: stores.Evictor.RevokeEviction(evictionIsHarmless)},
		{Name: "LetLeadersReturn", Procedure: stores.Upgrader.LetLeadersReturn()},

		// Restart what only a restart can cure. PDs that have lost their leader by a stall never elect another.
		{
			Name: "RestartLeaderlessPD", Procedure: pds.Failover.RestartLeaderless(),
			Conditions: when{Start: checks{manager.CanReschedule}},
		},

		// Replace lost stores. This disturbs no running store: a spare takes the replicas, the old store becomes a
		// tombstone, and its pod gets a new volume.
		{
			Name: "RecreateStore", Procedure: stores.Failover.Recreate(),
			Conditions: when{Start: checks{store.StoresKnown, store.ReplacedStoreIsTombstone}},
		},
		{Name: "KeepReturnedStore", Procedure: stores.Failover.Recover()},
		{
			Name: "TombstoneLostStore", Procedure: stores.Failover.Tombstone(),
			Conditions: when{Commit: checks{store.DrainedWithoutReport}},
		},
		{
			Name: "MarkLostStore", Procedure: stores.Failover.Mark(),
			Conditions: when{Start: checks{store.DrainedWithoutReport}},
		},
		{
			Name: "AddSpareStore", Procedure: stores.Failover.AddSpare(),
			Conditions: when{Start: checks{store.OldVolumeDeleted}},
		},

		// Finish what has begun.
		{Name: "ReplacePD", Procedure: pds.Failover.Replace(), Conditions: pdMembersMayChange},
		{Name: "FinishPDChange", Procedure: pds.Scaler.Finish(), Conditions: pdMembersMayChange},
		{
			Name: "DrainStoreAgain", Procedure: stores.Scaler.DrainAgain(),
			Conditions: when{
				Start:  checks{manager.ClusterHealthy, store.OthersHaveRoom},
				Commit: checks{store.LeadersMoved},
			},
		},
		{
			// Also removes an unused store, without full health or an update window.
			Name: "FinishStoreRemoval", Procedure: stores.Scaler.FinishScaleIn(),
			Conditions: when{Steps: steps{store.Drain: {store.Drained}, store.RemovePod: {store.NoStoreInPod}}},
		},
		{
			Name: "FinishStoreReplacement", Procedure: stores.Failover.FinishReplace(),
			Conditions: when{Commit: checks{store.Drained}},
		},

		// Do what users ask for: drain nodes and replace members.
		{
			Name: "EvictStore", Procedure: stores.Evictor.AllowEviction(),
			Conditions: when{Always: evictionIsHarmless, Commit: checks{store.CordonedNodesLeadNothing}},
		},
		{Name: "ReplaceStore", Procedure: stores.Failover.Replace(), Conditions: storeMayBeDrained},
		{
			Name: "ReplacePDOnRequest", Procedure: pds.Failover.ReplaceOnRequest(),
			Conditions: when{Start: checks{manager.ClusterHealthy, pd.Replaceable, pd.NoStoreEvictable}},
		},

		// Roll out a new spec.
		{
			Name: "UpgradePD", Procedure: pds.Upgrader.Upgrade(), Voluntary: true,
			Conditions: when{Start: checks{manager.HealthyButForReplicas, manager.VolumeStays, manager.CanReschedule}},
		},
		{
			Name: "UpgradeStore", Procedure: stores.Upgrader.Upgrade(), Voluntary: true,
			Conditions: when{
				Start:  checks{manager.ClusterHealthy, manager.VolumeStays, manager.CanReschedule},
				Commit: checks{store.LeadersMovedOrOverdue},
			},
		},

		// Change the number of members.
		{
			Name: "AddPD", Procedure: pds.Scaler.ScaleOut(),
			Conditions: when{Start: checks{manager.ClusterHealthy}},
		},
		{
			Name: "RemovePD", Procedure: pds.Scaler.ScaleIn(), Voluntary: true,
			Conditions: when{Start: checks{manager.ClusterHealthy}},
		},
		{Name: "RemoveStore", Procedure: stores.Scaler.ScaleIn(), Voluntary: true, Conditions: storeMayBeDrained},
	}
}
