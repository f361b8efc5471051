// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
)

// Operations returns everything that disrupts members, or might, in order of precedence. Only the first operation of a
// cluster that has something to do acts. Start must hold before an operation begins, and Always also while it is under
// way. Right before the point of no return, Start, Always and Commit must all hold on a fresh answer from PD.
// Voluntary operations begin only when spec.updatePolicy allows it.
func Operations() []manager.Operation {
	type checks = manager.Checks
	departures := store.NewDepartures()
	evictionIsHarmless := checks{store.StoresKnown, store.VolumesStay, store.NoPDReplaced, store.OthersServe}
	return []manager.Operation{
		// Prevent harm.
		{
			Name: "RevokeEviction", Kind: manager.NodeDrain, Next: store.NextRevocation, Run: store.RunEviction, Immediate: true,
			Conditions: manager.Conditions{Always: evictionIsHarmless}, // as soon as one does not hold
		},
		{
			Name: "LetLeadersReturn", Kind: manager.RollingUpdate, Next: store.NextLeaderReturn, Run: store.RunLeaderReturn, Immediate: true,
		},

		// Restart what only a restart can cure. PDs that have lost their leader by a stall never elect another.
		// Without a leader no check can ask PD, so each of the other PDs must pass a health check right before the restart.
		{
			Name: "RestartLeaderlessPD", Kind: manager.Repairing, Next: pd.NextRemediation, Run: pd.RunRemediation,
			Conditions: manager.Conditions{Start: checks{manager.CanReschedule}},
		},

		// Replace lost stores. This disturbs no running store: a spare takes the replicas, the old store becomes a
		// tombstone, and its pod gets a new volume.
		{
			Name: "RecreateStore", Kind: manager.Replacing, Next: store.NextRecreation, Run: departures.Run,
			Conditions: manager.Conditions{Start: checks{store.StoresKnown, store.ReplacedStoreIsTombstone}},
		},
		{
			Name: "KeepReturnedStore", Kind: manager.Replacing, Next: store.NextReturn, Run: departures.Run,
		},
		{
			Name: "TombstoneLostStore", Kind: manager.Replacing, Next: store.NextLostTombstone, Run: departures.Run, Prepares: true,
			Conditions: manager.Conditions{Commit: checks{store.DrainedWithoutReport}},
		},
		{
			Name: "MarkLostStore", Kind: manager.Replacing, Next: store.NextLostMark, Run: departures.Run,
			Conditions: manager.Conditions{Start: checks{store.DrainedWithoutReport}},
		},
		{
			Name: "AddSpareStore", Kind: manager.Replacing, Next: store.NextSpare, Run: departures.Run,
			Conditions: manager.Conditions{Start: checks{store.OldVolumeDeleted}},
		},

		// Finish what has begun. A change of PD's members has conditions for each step instead of the whole: a PD stops or
		// joins only if all others are healthy, and a member is removed only once its process has ended for good.
		{
			Name: "ReplacePD", Kind: manager.Replacing, Next: pd.NextReplacement, Run: pd.RunChange,
		},
		{
			Name: "FinishPDChange", Kind: manager.Scaling, Next: pd.NextChangeInProgress, Run: pd.RunChange,
		},
		{
			Name: "DrainStoreAgain", Kind: manager.Scaling, Next: store.NextRepeatedDrain, Run: departures.Run, Prepares: true,
			Conditions: manager.Conditions{Start: checks{manager.ClusterHealthy, store.OthersHaveRoom}, Commit: checks{store.LeadersMoved}},
		},
		{
			// Also removes an unused store, without full health or an update window.
			Name: "FinishStoreRemoval", Kind: manager.Scaling, Next: store.NextRemovalInProgress, Run: departures.Run, Prepares: true,
			Conditions: manager.Conditions{Commit: checks{store.Drained}},
		},
		{
			Name: "FinishStoreReplacement", Kind: manager.Replacing, Next: store.NextReplacementInProgress, Run: departures.Run, Prepares: true,
			Conditions: manager.Conditions{Commit: checks{store.Drained}},
		},

		// Do what users ask for: drain nodes and replace members.
		{
			Name: "EvictStore", Kind: manager.NodeDrain, Next: store.NextEviction, Run: store.RunEviction, Prepares: true,
			Conditions: manager.Conditions{Always: evictionIsHarmless, Commit: checks{store.CordonedNodesLeadNothing}},
		},
		{
			Name: "ReplaceStore", Kind: manager.Replacing, Next: store.NextReplacement, Run: departures.Run, Prepares: true,
			Conditions: manager.Conditions{Start: checks{manager.ClusterHealthy}, Always: checks{store.OthersHaveRoom}, Commit: checks{store.LeadersMoved}},
		},
		{
			Name: "ReplacePDOnRequest", Kind: manager.Replacing, Next: pd.NextRequestedReplacement, Run: pd.RunChange,
			Conditions: manager.Conditions{Start: checks{manager.ClusterHealthy, pd.ReplacementObstacle, pd.NoStoreEvictable}},
		},

		// Roll out a new spec.
		{
			Name: "UpgradePD", Kind: manager.RollingUpdate, Next: pd.NextUpgrade, Run: pd.RunUpgrade, Voluntary: true,
			Conditions: manager.Conditions{Start: checks{manager.HealthyButForReplicas, manager.VolumeStays, manager.CanReschedule}},
		},
		{
			Name: "UpgradeStore", Kind: manager.RollingUpdate, Next: store.NextUpgrade, Run: store.RunUpgrade, Voluntary: true, Prepares: true,
			Conditions: manager.Conditions{
				Start:  checks{manager.ClusterHealthy, manager.VolumeStays, manager.CanReschedule},
				Commit: checks{store.LeadersMovedOrOverdue},
			},
		},

		// Change the number of members.
		{
			Name: "AddPD", Kind: manager.Scaling, Next: pd.NextAddition, Run: pd.RunChange,
			Conditions: manager.Conditions{Start: checks{manager.ClusterHealthy}},
		},
		{
			Name: "RemovePD", Kind: manager.Scaling, Next: pd.NextRemoval, Run: pd.RunChange, Voluntary: true,
			Conditions: manager.Conditions{Start: checks{manager.ClusterHealthy}},
		},
		{
			Name: "RemoveStore", Kind: manager.Scaling, Next: store.NextRemoval, Run: departures.Run, Voluntary: true, Prepares: true,
			Conditions: manager.Conditions{Start: checks{manager.ClusterHealthy}, Always: checks{store.OthersHaveRoom}, Commit: checks{store.LeadersMoved}},
		},
	}
}
