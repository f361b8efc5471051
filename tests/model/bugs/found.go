// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package bugs

// Found are bugs that the operator once had. docs/track-record.md describes each of them.
var Found = []Bug{
	{
		Name:   "the replacement of a PD that a user asks for is never begun in a settled cluster",
		File:   "pkg/manager/member/pd/failover.go",
		Old:    "	if !areMembersKnown(c) || enoughToReplace(c) != nil {",
		New:    "	if areMembersKnown(c) || enoughToReplace(c) != nil {",
		Caught: "TestUndisturbed/replace-pd$",
	},
	{
		Name:   "a PD is removed by what an old view says of its pod",
		File:   "pkg/manager/member/pd/membership_change.go",
		Old:    "		return manager.IsMemberStopped(ctx, t.Controls, c, naming.PD, m.Ordinal)\n",
		New:    "		return true, nil\n",
		Caught: "TestRestartedBehind/pd-3-to-5",
	},
	{
		Name: "an operator that wakes up late sets the number of members back",
		File: "pkg/control/writer.go",
		Old:  "		if w.checkVersion {\n			meta[\"resourceVersion\"] = live.GetResourceVersion()",
		New: "		if w.checkVersion && hash == \"\" {\n" +
			"			meta[\"resourceVersion\"] = live.GetResourceVersion()",
		Caught: "TestTwoOperators/store-5-to-3", Only: "comes",
	},
	{
		Name:   "an operator that wakes up late makes a set that exists by now as small as a new one",
		File:   "pkg/control/writer.go",
		Old:    "	if w.keep != nil {",
		New:    "	if w.keep != nil && hash == \"\" {",
		Caught: "TestTwoOperators/create", Only: "comes",
	},
	{
		Name:   "time alone makes an answer of a newly elected PD leader certain",
		File:   "pkg/pdapi/pdstate/snapshot.go",
		Old:    "if s.At.Sub(s.LeaderSince) >=",
		New:    "if time.Since(s.LeaderSince) >=",
		Caught: "TestInconclusive", Unit: "pkg/pdapi/pdstate",
	},
	{
		Name: "a claim that is set aside is marked for a replacement too",
		File: "pkg/observed/member.go",
		Old:  "	if m.Claim == nil || m.IsRetired() {\n		return 0",
		New:  "	if m.Claim == nil {\n		return 0",
		// The model never marks a claim that was set aside in the meantime.
		Caught: "TestDecideRemoval", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "a store starts again on a volume that is being deleted",
		File:   "pkg/manager/member/store/replacement.go",
		Old:    "	if err := t.Controls.PodControl.Delete(ctx, pod); err != nil {",
		New:    "	if err := t.Controls.PodControl.Delete(ctx, m.Pod); err != nil {",
		Caught: "TestClaimAndPodDeletedTogether", Unit: "pkg/manager/member/store",
	},
	{
		Name: "a store that has started on a volume that is being deleted is stopped at once",
		File: "pkg/manager/member/store/replacement.go",
		Old:  "		case m.ClaimTerminating() && m.Store != nil:",
		New:  "		case m.ClaimTerminating() && m.Store != nil && false:",
		// The model finds it in 2 of 104 crashes of a workload, at varying writes.
		Caught: "TestDecideFailover", Unit: "pkg/manager/member/store",
	},
	{
		Name: "a PD whose disk was lost before a new spec is never replaced",
		File: "pkg/manager/member/pd/failover.go",
		Old:  "	if started.IsZero() || c.Now.Sub(started) <=",
		New:  "	if !started.IsZero() || c.Now.Sub(started) <=",
		// The model finds it with some seeds of TestChangesOfMind.
		Caught: "TestDecideReplacement", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "a quorum that is lost amid the removal of a PD is lost for ever",
		File:   "pkg/manager/member/pd/membership_change.go",
		Old:    "	return c.PDState.Err != nil && c.Now.Sub",
		New:    "	return c.PDState.Err == nil && c.Now.Sub",
		Caught: "TestDecideChange", Unit: "pkg/manager/member/pd", // likewise
	},
	{
		Name:   "nobody looks again when a PD leader has led for long and no store has reported to it",
		File:   "pkg/pdapi/pdstate/changes.go",
		Old:    "before.isLeaderNewlyElected() && !after.isLeaderNewlyElected()",
		New:    "before.isLeaderNewlyElected() && after.LeaderEndpoint == \"\"",
		Caught: "TestChanges", Unit: "pkg/pdapi/pdstate", // found on real nodes
	},
	{
		Name:   "PDs that have no leader are restarted by nobody while one of them is away",
		File:   "pkg/manager/member/pd/leaderless.go",
		Old:    "return observed.IsRecovering(p, c.Now) })",
		New:    "return !observed.IsPodReady(p) })",
		Caught: "TestUndisturbed/pds-are-wedged-and-one-is-away",
	},
	{
		Name:   "a spec that fails is carried on to pods that work with the old one",
		File:   "pkg/manager/repair.go",
		Old:    "if currentSpecFails(c, s) && canRecover(m.Pod, c.Now) {",
		New:    "if currentSpecFails(c, s) && observed.IsPodReady(m.Pod) {",
		Caught: "TestDecideRepair", Unit: "pkg/manager",
	},
	{
		Name:   "the last PD is not replaced while it has not joined",
		File:   "pkg/manager/member/pd/failover.go",
		Old:    "m.State == observed.Joining && (observed.StartedAt",
		New:    "m.State == observed.Joining && (m.Pod != nil || observed.StartedAt",
		Caught: "TestUnjoinedPDIsReplaced", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "a scale-out of PD is not taken back while another PD is gone",
		File:   "pkg/manager/member/pd/membership_change.go",
		Old:    "		if m.State == observed.Joined { //",
		New:    "		{ //",
		Caught: "TestCancelScaleOutWithoutPD",
	},
	{
		Name:   "a PD that could not come back is restarted for want of a leader",
		File:   "pkg/manager/member/pd/leaderless.go",
		Old:    " && why == nil {\n\t\t\ttarget",
		New:    " {\n\t\t\ttarget",
		Caught: "TestUnreschedulablePDIsNotRestarted", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "PDs are restarted though a leader is forwarded to",
		File:   "pkg/pdapi/leader.go",
		Old:    "			kind = ErrLeaderUnreachable\n",
		New:    "",
		Caught: "TestRunRemediation", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "a node that stays cordoned loses its turn for good",
		File:   "pkg/manager/member/store/evictor.go",
		Old:    "c.Now.Sub(since)/turn%2 == 1",
		New:    "c.Now.Sub(since)/turn >= 1",
		Caught: "TestDecideNodeDrain", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "the lease counts from the answer to its renewal",
		File:   "cmd/controller-manager/fence.go",
		Old:    "		l.lastRenewal.Store(&now)",
		New:    "		now = time.Now()\n		l.lastRenewal.Store(&now)",
		Caught: "TestFenceCountsFromRenewal", Unit: "cmd/controller-manager",
	},
	{
		Name:   "a cluster whose cells have no majority counts as available",
		File:   "pkg/controller/cellcluster/status.go",
		Old:    "if 2*reporting <= len(peers) {",
		New:    "if reporting == 0 {",
		Caught: "TestPhasesAndConditions", Unit: "pkg/controller/cellcluster",
	},
	{
		Name:   "a PD that a new spec breaks loses its volume again and again",
		File:   "pkg/manager/member/pd/failover.go",
		Old:    "!m.IsOutdated() && !wasCreatedWithClaim(m)",
		New:    "!m.IsOutdated()",
		Caught: "TestDecideReplacement", Unit: "pkg/manager/member/pd",
	},
	{
		Name:   "a store is evicted with its volume since its replacement has been noted",
		File:   "pkg/manager/member/store/checks.go",
		Old:    "return m.ClaimTerminating() && (",
		New:    "return m.ClaimDeletedByUser() && (",
		Caught: "TestNoRestartLosesVolume", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "a dead store whose claim has been deleted is never replaced",
		File:   "pkg/manager/member/store/failover.go",
		Old:    "if !hasLiveClaim(m) || m.BeingReplaced() != 0 ||",
		New:    "if !hasLiveClaim(m) || m.ClaimTerminating() || m.BeingReplaced() != 0 ||",
		Caught: "TestDecideFailover", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "a spare that dies while a store is being emptied gets no successor",
		File:   "pkg/manager/member/store/spare.go",
		Old:    "if !canAddSpare(c) || len(c.UpStores())",
		New:    "if spareCount(c) > 0 || len(c.UpStores())",
		Caught: "TestDecideFailover", Unit: "pkg/manager/member/store",
	},
	{
		Name:   "an operator whose lease has run out sends what it had in hand",
		File:   "cmd/controller-manager/fence.go",
		Old:    "if err := t.fence.check(); err != nil {",
		New:    "if err := t.fence.check(); err != nil && r.URL.Host == \"\" {",
		Caught: "TestFence", Unit: "cmd/controller-manager",
	},
	{
		Name:   "clients may send commands that end stores",
		File:   "pkg/desired/proxy.go",
		Old:    "\"decrby\", \"mget\",",
		New:    "\"decrby\", \"mget\", \"del\",",
		Caught: "TestCommandsAreUnique", Unit: "pkg/desired",
	},
	{
		Name:   "cells never split",
		File:   "pkg/desired/store.go",
		Old:    "*config.CellCapacity>>20",
		New:    "*config.CellCapacity",
		Caught: "TestPlanArguments", Unit: "pkg/desired",
	},
	{
		Name:   "a kubelet's probes fill a store with connections",
		File:   "cmd/launcher/hooks.go",
		Old:    "!link.IsListening(address)",
		New:    "!link.IsListening(address) || probe.TCP(context.Background(), address) != nil",
		Caught: "TestProbeOfStore", Unit: "cmd/launcher",
	},
	{
		Name:   "a readiness probe ends a proxy that has no route yet",
		File:   "pkg/agent/launcher/probe/probe.go",
		Old:    "*2\\r\\n$4\\r\\nPING\\r\\n$5\\r\\nready\\r\\n",
		New:    "*1\\r\\n$4\\r\\nPING\\r\\n",
		Caught: "TestPing", Unit: "pkg/agent/launcher/probe",
	},
}

// All returns all bugs.
func All() []Bug { return append(append([]Bug{}, Found...), Planted...) }
