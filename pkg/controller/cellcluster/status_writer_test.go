// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

var cellclusters = schema.GroupResource{Group: "deepfabric.com", Resource: "cellclusters"}

// statusFixture is a status writer with a cluster.
type statusFixture struct {
	*statusWriter
	*ct.FakeDependencies
	clusters *controltest.FakeCellClusterControl
	clock    *clocktesting.FakePassiveClock
	object   *v1alpha1.CellCluster
}

func newStatusFixture(c *v1alpha1.CellCluster) *statusFixture {
	clock := clocktesting.NewFakePassiveClock(ct.Now())
	clusters := &controltest.FakeCellClusterControl{}
	return &statusFixture{
		statusWriter: newStatusWriter(clusters, clock.Now), FakeDependencies: ct.Settled(c), clusters: clusters,
		clock: clock, object: c,
	}
}

// write writes the status of a cluster with one wait, and updates the cached object.
func (d *statusFixture) write(t *testing.T, message string) (time.Duration, bool) {
	t.Helper()
	before := len(d.clusters.Written)
	c := d.Observe(d.object, ct.PDState(d.object, ct.Stores(3)))
	var r manager.Result
	if message != "" {
		r.AddWait(v1alpha1.ReasonWaitingForPods, "%s", message)
	}
	again, err := d.statusWriter.write(t.Context(), c, r, d.object)
	require.NoError(t, err)
	wrote := len(d.clusters.Written) > before
	if wrote {
		d.object = d.object.DeepCopy()
		d.object.Status = d.clusters.Written[before]
	}
	return again, wrote
}

func (d *statusFixture) advanceClock(by time.Duration) { d.clock.SetTime(d.clock.Now().Add(by)) }

// Changes that matter only to people are written at most once per pause, and are never lost.
func TestStatusWritePause(t *testing.T) {
	d := newStatusFixture(ct.Cluster("demo", ct.Bootstrapped))
	_, wrote := d.write(t, "1 of 3")
	assert.True(t, wrote, "the first at once")
	again, wrote := d.write(t, "1 of 3")
	assert.False(t, wrote, "nothing new")
	assert.Zero(t, again)

	d.advanceClock(400 * time.Millisecond)
	again, wrote = d.write(t, "2 of 3")
	assert.False(t, wrote)
	assert.Positive(t, again, "later")
	d.advanceClock(again)
	_, wrote = d.write(t, "2 of 3")
	assert.True(t, wrote)
	assert.Equal(t, "2 of 3", d.object.Status.Message)
}

// Changes that users wait for, or that the operator must remember, are written at once.
func TestUrgentStatus(t *testing.T) {
	d := newStatusFixture(ct.Cluster("demo", ct.Bootstrapped))
	_, _ = d.write(t, "waiting")
	_, wrote := d.write(t, "")
	assert.True(t, wrote, "ready")
	_, wrote = d.write(t, "waiting")
	assert.True(t, wrote, "not ready any more")

	d = newStatusFixture(ct.Cluster("demo"))
	again, wrote := d.write(t, "waiting")
	assert.True(t, wrote)
	assert.True(t, d.object.Status.Bootstrapped)
	assert.Equal(t, ct.ClusterID, d.object.Status.ClusterID)
	assert.Positive(t, again, "the managers wait for this to be recorded")

	for name, test := range map[string]struct {
		change func(*v1alpha1.CellClusterStatus)
		urgent bool
	}{
		"nothing":          {func(*v1alpha1.CellClusterStatus) {}, false},
		"bootstrapped":     {func(s *v1alpha1.CellClusterStatus) { s.Bootstrapped = false }, true},
		"cluster id":       {func(s *v1alpha1.CellClusterStatus) { s.ClusterID = "x" }, true},
		"message":          {func(s *v1alpha1.CellClusterStatus) { s.Message = "x" }, false},
		"phase":            {func(s *v1alpha1.CellClusterStatus) { s.Phase = "x" }, false},
		"ready":            {func(s *v1alpha1.CellClusterStatus) { s.Conditions = nil }, false},
		"number of stores": {func(s *v1alpha1.CellClusterStatus) { s.Store.ReadyReplicas++ }, false},
	} {
		other := d.object.Status.DeepCopy()
		test.change(other)
		assert.Equal(t, test.urgent, isUrgent(&d.object.Status, other), name)
	}
}

// Each cluster has its own pause, which is forgotten with the cluster.
func TestStatusPausePerCluster(t *testing.T) {
	d := newStatusFixture(ct.Cluster("demo", ct.Bootstrapped))
	_, _ = d.write(t, "1 of 3")
	k := types.NamespacedName{Namespace: ct.Namespace, Name: "demo"}
	assert.Positive(t, d.remainingPause(k, v1alpha1.PhaseNormal))
	assert.Zero(t, d.remainingPause(types.NamespacedName{Namespace: ct.Namespace, Name: "other"}, v1alpha1.PhaseNormal))
	d.forget(k)
	assert.Zero(t, d.remainingPause(k, v1alpha1.PhaseNormal))
}

func TestStatusWriteFailures(t *testing.T) {
	tests := map[string]struct {
		err  error
		told bool
	}{
		"a conflict":           {apierrors.NewConflict(cellclusters, "demo", errors.New("x")), true},
		"another error":        {errors.New("etcd is gone"), true},
		"the cluster has gone": {apierrors.NewNotFound(cellclusters, "demo"), false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			d := newStatusFixture(ct.Cluster("demo", ct.Bootstrapped))
			d.clusters.Err = test.err
			c := d.Observe(d.object, ct.PDState(d.object, ct.Stores(3)))
			_, err := d.statusWriter.write(t.Context(), c, manager.Result{}, d.object)
			if test.told {
				assert.ErrorIs(t, err, test.err)
			} else {
				assert.NoError(t, err)
			}
			d.clusters.Err = nil
			_, wrote := d.write(t, "")
			assert.True(t, wrote, "a write that failed begins no pause")
		})
	}
}

// Writing a status does not modify the cached object.
func TestStatusWriteCopiesObject(t *testing.T) {
	d := newStatusFixture(ct.Cluster("demo", ct.Bootstrapped))
	before := d.object.DeepCopy()
	cached := d.object
	_, _ = d.write(t, "x")
	assert.Equal(t, before, cached)
}

func TestReportFailure(t *testing.T) {
	failure := errors.New("apply Service demo-pd: forbidden")
	conflict := fmt.Errorf("x: %w", apierrors.NewConflict(cellclusters, "demo", errors.New("y")))
	explained := manager.Result{Problems: []manager.Cause{{Reason: "NameConflict", Message: "z"}}}
	tests := map[string]struct {
		result   manager.Result
		err      error
		failures int
		want     []manager.Cause
	}{
		"no failure": {result: manager.Result{}, failures: 9},
		"the first":  {result: manager.Result{}, err: failure},
		"again and again": {
			result: manager.Result{}, err: failure, failures: toleratedFailures,
			want: []manager.Cause{{Reason: v1alpha1.ReasonWriteFailed, Message: "apply Service demo-pd: forbidden"}},
		},
		"a conflict":        {result: manager.Result{}, err: conflict, failures: 9},
		"explained already": {result: explained, err: failure, failures: 9, want: explained.Problems},
	}
	for name, test := range tests {
		r := test.result
		reportFailure(&r, test.err, test.failures)
		assert.Equal(t, test.want, r.Problems, name)
	}
}

func TestFormatIDs(t *testing.T) {
	assert.Equal(t, "a8d", formatHex(0xa8d))
	assert.Equal(t, "1001", formatDecimal(1001))
	assert.Equal(t, "18446744073709551615", formatDecimal(^uint64(0)))
}
