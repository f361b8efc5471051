// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// fixture is a PD manager with fake controls and a fake PD.
type fixture struct {
	*FakeDependencies
	pd      *pdsim.PD
	manager *pd.MemberManager
}

func newFixture(f *FakeDependencies) *fixture {
	return &fixture{f, NewPD(Cluster("demo")), pd.NewMemberManager(f.Controls)}
}

func (r *fixture) sync(t *testing.T, c *v1alpha1.CellCluster, state *pdstate.Snapshot) manager.Result {
	t.Helper()
	r.Reset()
	result, err := r.manager.Sync(t.Context(), r.Observe(c, state))
	require.NoError(t, err)
	return result
}

// PD's objects are created in this order: names before their users, and the membership before the pods that
// start with it.
func TestCreatePDs(t *testing.T) {
	r, c := newFixture(NewFakeDependencies()), Cluster("demo")
	result := r.sync(t, c, nil)
	assert.Equal(t, []string{
		"apply Service demo-pd-peer", "apply Service demo-pd", "apply PodDisruptionBudget demo-pd",
		"apply ConfigMap demo-start", "apply StatefulSet demo-pd",
	}, r.Writes())
	assert.Equal(t, []string{"Normal Created: Created StatefulSet demo-pd, scaled to 3"}, r.Events.All())
	assert.Empty(t, result.Problems)
	reasons := waitReasons(result)
	assert.Contains(t, reasons, v1alpha1.ReasonWaitingForPD)
	assert.Contains(t, reasons, v1alpha1.ReasonWaitingForPods)

	r.sync(t, c, nil)
	assert.Empty(t, r.Writes(), "once is enough")
	assert.Empty(t, r.Events.All())
}

func waitReasons(r manager.Result) []string {
	var out []string
	for _, w := range r.Waits {
		out = append(out, w.Reason)
	}
	return out
}

func TestSettledClusterCostsNothing(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	r := newFixture(Settled(c))
	result := r.sync(t, c, PDState(c, Stores(3)))
	assert.Empty(t, r.Writes())
	assert.Empty(t, r.Events.All())
	assert.Equal(t, manager.Result{}, result)
}

// The next PD is on the list before its pod exists, and the StatefulSet is not resized here.
func TestMembershipIsWritten(t *testing.T) {
	c := Cluster("demo", Bootstrapped)
	r := newFixture(Settled(c))
	state := PDState(c, Stores(3))
	c.Spec.PD.Replicas = 5
	r.sync(t, c, state)
	require.Equal(t, []string{"apply ConfigMap demo-start"}, r.Writes())
	have, err := startplan.DecodeMembership([]byte(r.ConfigMaps.Get("ns", "demo-start").Data[startplan.MembershipKey]))
	require.NoError(t, err)
	assert.Equal(t, newJoin(t, c, startplan.ClusterExisting, 0, 1, 2, 3), have)
}

// The status says why PD does not shrink to a single member.
func TestSinglePDIsRefused(t *testing.T) {
	for have, refused := range map[int32]bool{1: false, 2: true, 3: true, 5: true} {
		c := clusterWithPDs(have)
		r := newFixture(Settled(c))
		state := PDState(c, Stores(3))
		c.Spec.PD.Replicas = 1
		result := r.sync(t, c, state)
		if refused {
			requireCause(t, result.Problems, v1alpha1.ReasonInvalidSpec,
				"spec.pd.replicas is 1, but PD cannot shrink to a single member")
		} else {
			assert.Empty(t, result.Problems)
		}
	}
}

func TestReportPD(t *testing.T) {
	fresh, old := Cluster("demo"), Cluster("demo", Bootstrapped)
	failing := func(for_ time.Duration) StateModifier {
		return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
			Unreachable(c, s)
			s.FailedSince = Now().Add(-for_)
		}
	}
	tests := map[string]struct {
		cluster        *v1alpha1.CellCluster
		state          *pdstate.Snapshot
		wait, problem  string
		message        string
		looksAgainSoon bool
	}{
		"all is well": {cluster: old, state: PDState(old, Stores(3))},
		"a new PD without a leader": {
			cluster: fresh, wait: v1alpha1.ReasonWaitingForPD,
			message: "waiting for PD to have a quorum and a leader: PD has not answered yet",
		},
		"a new PD that does not answer": {
			cluster: fresh, state: PDState(fresh, Unreachable), wait: v1alpha1.ReasonWaitingForPD,
			message: "connection refused",
		},
		"an operator that has just started": {
			cluster: old, wait: v1alpha1.ReasonWaitingForPD, message: "waiting for PD to have a leader",
			looksAgainSoon: true,
		},
		"an election": {
			cluster: old, state: PDState(old, Stores(3), failing(7*time.Second)), wait: v1alpha1.ReasonWaitingForPD,
			message: "waiting for PD to have a leader", looksAgainSoon: true,
		},
		"an outage": {
			cluster: old, state: PDState(old, Stores(3), failing(time.Minute)), problem: v1alpha1.ReasonPDUnknown,
			message: "connection refused",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := newFixture(Settled(test.cluster))
			if !test.cluster.Status.Bootstrapped {
				r.sync(t, test.cluster, test.state) // writes the membership of a new cluster
			}
			result := r.sync(t, test.cluster, test.state)
			requireCause(t, result.Waits, test.wait, test.message)
			requireCause(t, result.Problems, test.problem, test.message)
			assert.Equal(t, test.looksAgainSoon, result.RequeueAfter > 0)
			assert.Empty(t, r.Writes())
		})
	}
}

func requireCause(t *testing.T, causes []manager.Cause, reason, message string) {
	t.Helper()
	if reason == "" {
		assert.Empty(t, causes)
		return
	}
	require.Len(t, causes, 1)
	assert.Equal(t, reason, causes[0].Reason)
	assert.Contains(t, causes[0].Message, message)
}

func TestReportNameConflict(t *testing.T) {
	r, c := newFixture(NewFakeDependencies()), Cluster("demo")
	r.Services.SetError(controltest.Apply, &control.ConflictError{
		Kind: "Service", Name: "demo-pd-peer", Cause: "it has no owner",
	})
	result, err := r.manager.Sync(t.Context(), r.Observe(c, nil))
	require.Error(t, err)
	requireCause(t, result.Problems, v1alpha1.ReasonNameConflict, "Service demo-pd-peer exists")
}

func TestMissingStorageClass(t *testing.T) {
	c := Cluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.PD.StorageClassName = new("fast") })
	r := newFixture(NewFakeDependencies())
	result := r.sync(t, c, nil)
	requireCause(t, result.Problems, v1alpha1.ReasonWaitingForVolume,
		`spec.pd.storageClassName: StorageClass "fast" does not exist`)
	r.Add(StorageClass("fast"))
	assert.Empty(t, r.sync(t, c, nil).Problems)
}

// A failed write neither blocks the other writes nor is reported as done.
func TestFailingWrites(t *testing.T) {
	refused := errors.New("refused")
	tests := map[string]struct {
		fail func(*FakeDependencies)
		want []string
	}{
		"the membership": {func(f *FakeDependencies) { f.ConfigMaps.SetError(controltest.Apply, refused) },
			[]string{
				"apply Service demo-pd-peer", "apply Service demo-pd", "apply PodDisruptionBudget demo-pd",
				"apply StatefulSet demo-pd",
			}},
		"the set": {func(f *FakeDependencies) { f.StatefulSets.SetError(controltest.Apply, refused) },
			[]string{
				"apply Service demo-pd-peer", "apply Service demo-pd", "apply PodDisruptionBudget demo-pd",
				"apply ConfigMap demo-start",
			}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := newFixture(NewFakeDependencies())
			test.fail(r.FakeDependencies)
			_, err := r.manager.Sync(t.Context(), r.Observe(Cluster("demo"), nil))
			require.ErrorIs(t, err, refused)
			assert.Equal(t, test.want, r.Writes())
		})
	}
}
