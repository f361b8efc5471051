// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package bugs

// Planted are bugs that the operator never had.
var Planted = []Bug{
	{
		Name:   "updates do not wait for a window",
		File:   "pkg/manager/operation.go",
		Old:    " || o.Voluntary && AreUpdatesHeld(c)",
		New:    "",
		Caught: "TestUpdateWindows/upgrade-all",
	},
	// Destructive writes.
	{
		Name: "a deletion names no UID",
		File: "pkg/control/writer.go",
		Old:  "Preconditions: &metav1.Preconditions{UID: &uid, ResourceVersion: &version},",
		New: "Preconditions: &metav1.Preconditions{UID: map[bool]*types.UID{false: &uid}[true], ResourceVersion: " +
			"&version},",
		// It deletes a pod.
		Caught: "TestUndisturbed/upgrade-pd",
	},
	{
		Name: "a deletion is tried again over a conflict",
		File: "pkg/control/writer.go",
		Old:  "	if err != nil && !apierrors.IsNotFound(err) {\n		return fmt.Errorf(\"delete %s %s: %w\"",
		New: "	if apierrors.IsConflict(err) {\n		err = w.client(seen.GetNamespace()).Delete(ctx, " +
			"seen.GetName(), metav1.DeleteOptions{})\n	}\n	if err != nil && !apierrors.IsNotFound(err) {\n" +
			"		return fmt.Errorf(\"delete %s %s: %w\"",
		Caught: "TestAnswers/autoscaling-on-and-off", Only: "conflict",
	},
	{
		Name:   "a claim that has changed since is set aside nevertheless",
		File:   "pkg/control/writer.go",
		Old:    "	if m.IfUnchanged {",
		New:    "	if m.IfUnchanged && m.Labels != nil {",
		Caught: "TestPatchMetadataIfUnchanged", Unit: "pkg/control",
	},
	{
		Name:   "of the signs of a drained store, the replicas that are being filled are not looked at",
		File:   "pkg/manager/member/store/drain_confirmation.go",
		Old:    "cell.Leader == nil || len(cell.PendingPeers) > 0 || len(cell.DownPeers) > 0",
		New:    "cell.Leader == nil || len(cell.DownPeers) > 0",
		Caught: "TestUndisturbed/store-5-to-3",
	},
	{
		Name: "a store counts as drained at once",
		File: "pkg/manager/member/store/drain_confirmation.go",
		Old: "	if len(m.ListedCells) > 0 || store.CellCount > 0 || store.LeaderCount > 0 || s.Freshness(store) != " +
			"pdstate.Fresh {\n		return false\n	}",
		New:    "	if s != nil && store != nil {\n		return true\n	}",
		Caught: "TestUndisturbed/store-5-to-3",
	},
	{
		Name: "a lost store becomes a tombstone while cells have replicas on it",
		File: "pkg/manager/member/store/checks.go",
		Old: "	if len(m.ListedCells) > 0 || s.CellsAt.IsZero() || len(s.Cells) == 0 || m.NotReportingFor == 0 {\n" +
			"		return false\n	}",
		New:    "	if m.NotReportingFor > 0 {\n		return true\n	}",
		Caught: "TestUndisturbed/wiped-store",
	},
	{
		Name:   "the volume of a removed member is deleted before PD has let it go",
		File:   "pkg/manager/volume/manager.go",
		Old:    "m.Pod != nil || !isRemovedFromPD(c, set.Component, m) {",
		New:    "m.Pod != nil {",
		Caught: "TestCrashAtEachWrite/pd-5-to-3-volumes-go",
	},
	{
		Name: "the volume of a removed store is not set aside",
		File: "pkg/manager/claim_marks.go",
		Old:  "	if m.Claim == nil || m.IsRetired() {\n		return nil\n	}\n	return annotateClaim",
		New: "	if m.Claim == nil || m.IsRetired() || id < 1<<20 {\n		return nil\n	}\n" +
			"	return annotateClaim",
		Caught: "TestUndisturbed/store-5-to-3",
	},

	// PD's membership.
	{
		Name: "a PD is removed from the membership before its process has ended",
		File: "pkg/manager/member/pd/membership_change.go",
		Old:  "	case removePod:\n",
		New: "	case removePod:\n		if m.PD != nil {\n			return t.PD.RemoveMember(ctx, " +
			"m.PD.ID)\n		}\n",
		Caught: "TestUndisturbed/pd-5-to-3",
	},
	{
		Name:   "a PD is removed from the membership by what an old view says of its volume",
		File:   "pkg/manager/member/pd/membership_change.go",
		Old:    "	return claim == nil || claim.UID != desired.PDReplacementFrom(c.StartConfigMap).Claim, nil",
		New:    "	return claim == nil || claim.UID != \"\", nil",
		Caught: "TestStaleClaimRemovesNoMember", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "a PD starts before it is a member",
		File:   "pkg/agent/launcher/membership/decide.go",
		Old:    "		case !listed:\n			return waitFor(\"PD's members",
		New:    "		case !listed && a.Err != nil:\n			return waitFor(\"PD's members",
		Caught: "TestJoin", Unit: "pkg/agent/launcher/membership",
	},
	{
		Name:   "a PD is replaced while the others have no quorum",
		File:   "pkg/manager/member/pd/failover.go",
		Old:    "	return cmp.Or(enoughToReplace(c), othersHealthy(c, m))\n",
		New:    "	return cmp.Or(enoughToReplace(c))\n",
		Caught: "TestDecideReplacement", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "after the bootstrap PDs are still told to form a new cluster",
		File:   "pkg/manager/member/pd/membership.go",
		Old:    "if !c.IsBootstrapped() && !hasMemberData(c) {",
		New:    "if c.Object != nil {",
		Caught: "TestUndisturbed/pd-3-to-5",
	},
	{
		Name:   "PD is restarted in the middle of an election",
		File:   "pkg/manager/member/pd/leaderless.go",
		Old:    "	return 3*c.Object.Spec.PD.Config.LeaderLease.Duration + 5*time.Second",
		New:    "	return 2 * time.Second",
		Caught: "TestPDTrouble/upgrade-store", Only: "leaderless",
	},

	// One disruption at a time.
	{
		Name:   "PDs are upgraded whatever their health",
		File:   "pkg/observed/health.go",
		Old:    "if !IsPodReady(m.Pod) && !starved {",
		New:    "if m.Pod == nil && starved {",
		Caught: "TestUndisturbed/upgrade-pd",
	},
	{
		Name: "stores are stopped with leaders on them",
		File: "pkg/manager/member/store/upgrader.go",
		Old:  "Prepare: moveLeadersAway,",
		New: "Prepare: func(ctx context.Context, t *manager.Turn) (bool, error) {\n" +
			"return false, manager.RestartPod(ctx, t.Controls, t.Member)\n},",
		Caught: "TestUndisturbed/upgrade-store",
	},
	{
		Name:   "leaders that have not moved are overlooked",
		File:   "pkg/manager/member/store/checks.go",
		Old:    "len(transfers) > 0 {",
		New:    "len(transfers) < 0 {",
		Caught: "TestLeaderReturnsBeforeRestart", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "a store on a cordoned node is let go with leaders on it",
		File:   "pkg/manager/member/store/evictor.go",
		Old:    "\treturn true, nil\n}\n\n// runEviction",
		New:    "\treturn false, setEvictableLabel(ctx, t, new(\"true\"))\n}\n\n// runEviction",
		Caught: "TestUndisturbed/drain-a-node",
	},
	{
		Name:   "a store that may be evicted is in two disruption budgets",
		File:   "pkg/desired/budgets.go",
		Old:    "\t\tKey: naming.LabelEvictable, Operator: metav1.LabelSelectorOpDoesNotExist,",
		New:    "\t\tKey: \"none\", Operator: metav1.LabelSelectorOpDoesNotExist,",
		Caught: "TestUndisturbed/drain-a-node",
	},
	{
		Name:   "the second PD is added before it runs",
		File:   "pkg/manager/member/pd/membership_change.go",
		Old:    "	if m.Pod == nil || m.Pod.DeletionTimestamp != nil || observed.StartedAt(m.Pod).IsZero() ||",
		New:    "	if m.Pod == nil ||",
		Caught: "TestUndisturbed/pd-1-to-3",
	},
	{
		Name:   "a spare that has not come up yet is removed again",
		File:   "pkg/manager/member/store/scaler.go",
		Old:    "!c.AreStoresKnown() || !areWantedStoresServing(c)",
		New:    "!c.AreStoresKnown() || !areWantedStoresServing(c) && c.Now.IsZero()",
		Caught: "TestCrashAtEachWrite/wiped-store",
	},
	{
		Name:   "several stores are removed at once",
		File:   "pkg/manager/member/store/decommission.go",
		Old:    "&t.Cluster.Store, m.Ordinal, event)",
		New:    "&t.Cluster.Store, min(m.Ordinal, t.Cluster.Object.Spec.Store.Replicas), event)",
		Caught: "TestUndisturbed/store-5-to-3",
	},
	{
		Name: "all stores start at once on an empty cluster",
		File: "pkg/manager/member/store/replicas.go",
		Old: "return max(have, 1), manager.Cause{\n\t\t\tReason:  v1alpha1.ReasonWaitingForBootstrap,\n" +
			"\t\t\tMessage: \"waiting for the first",
		New: "return max(have, want), manager.Cause{\n\t\t\tReason:  v1alpha1.ReasonWaitingForBootstrap,\n" +
			"\t\t\tMessage: \"waiting for the first",
		Caught: "TestUndisturbed/create",
	},
	{
		Name:   "more spare stores are added than the spec allows",
		File:   "pkg/manager/member/store/spare.go",
		Old:    " || have >= *failover.MaxFailoverCount {",
		New:    " {",
		Caught: "TestUndisturbed/failover-not-allowed",
	},
	{
		Name:   "a paused cluster is not left alone",
		File:   "pkg/controller/cellcluster/sync.go",
		Old:    "\tcase c.Object.Spec.Paused:\n",
		New:    "\tcase c.Object.Spec.Paused && c.Now.IsZero():\n",
		Caught: "TestUndisturbed/pause-and-go-on",
	},

	// The operator's view and memory.
	{
		Name:   "a sync does not wait until the caches show what the last one wrote",
		File:   "pkg/control/consistency.go",
		Old:    "		if !e.isMet(cached(ref)) && p.now().Sub(e.since) < expectationTimeout {",
		New:    "		if !e.isMet(cached(ref)) && p.now().Sub(e.since) < 0 {",
		Caught: "TestSlowWatches/",
	},
	{
		Name:   "a conflict ends a sync for good",
		File:   "pkg/controller/queue.go",
		Old:    "result = \"conflict\"",
		New:    "return",
		Caught: "TestAnswers/autoscaling-on-and-off", Only: "conflict",
	},
	{
		Name:   "a status is written in each sync",
		File:   "pkg/controller/cellcluster/status_writer.go",
		Old:    "	if equality.Semantic.DeepEqual(want, object.Status) {",
		New:    "	if want.Phase == \"\" && equality.Semantic.DeepEqual(want, object.Status) {",
		Caught: "TestUndisturbed/create",
	},
	{
		Name:   "one look buries a store",
		File:   "pkg/manager/member/store/decommission.go",
		Old:    "!drains.confirmed(c.Object.UID, m.Store, c.PDState, t.CheckConditions() == nil, heartbeat)",
		New:    "t.CheckConditions() != nil",
		Caught: "TestTombstoneNeedsTwoObservations", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "a drain is begun from bad health",
		File:   "pkg/manager/operation.go",
		Old:    "slices.Concat(x.Start, x.Always, x.Commit, x.Steps[s.Action])",
		New:    "slices.Concat(x.Always, x.Commit, x.Steps[s.Action])",
		Caught: "TestDrainNeedsFullHealth", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "a leader that came back in the last moment is not seen",
		File:   "pkg/manager/member/store/leader_eviction.go",
		Old:    "return leadersLeft(refreshed, leaving...) == nil, nil",
		New:    "return leadersLeft(refreshed, leaving...) == nil || refreshed != nil, nil",
		Caught: "TestLeaderReturnsBeforeRestart", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "PD's members change without the lease",
		File:   "cmd/controller-manager/run.go",
		Old:    "Transport: f.Wrap(pdapi.NewTransport()),",
		New:    "Transport: pdapi.NewTransport(),",
		Caught: "TestFenceBlocksPDWrites", Unit: "cmd/controller-manager",
	},

	// The status.
	{
		Name:   "tools take a cluster for done whose volumes are still growing",
		File:   "pkg/controller/cellcluster/status.go",
		Old:    "case wait != nil:",
		New:    "case wait != nil && wait.Reason != v1alpha1.ReasonWaitingForVolume:",
		Caught: "TestUndisturbed/grow-volumes",
	},
}
