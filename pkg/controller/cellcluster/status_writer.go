// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"strconv"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// statusPause is the minimum time between two writes of a status whose differences matter only to people.
// What the operator itself must remember is written at once.
const (
	statusPause = time.Second
	// creatingPause replaces statusPause while a cluster is being created and its pods become ready one by
	// one. A problem changes the phase, and is therefore reported sooner.
	creatingPause = 10 * time.Second
)

// statusWriter writes statuses that have changed, but not too often.
type statusWriter struct {
	control control.CellClusterControl
	now     func() time.Time

	mu   sync.Mutex
	last map[types.NamespacedName]time.Time
}

func newStatusWriter(w control.CellClusterControl, now func() time.Time) *statusWriter {
	return &statusWriter{control: w, now: now, last: map[types.NamespacedName]time.Time{}}
}

// write computes the status of an observed cluster and writes it if it differs from the object's. It returns how long
// to wait before the next call if it is too early to write, or if time alone may change the status; otherwise 0.
func (w *statusWriter) write(
	ctx context.Context, c *observed.Cluster, r manager.Result, object *v1alpha1.CellCluster,
) (time.Duration, error) {
	want := ComputeStatus(c, r, object.Status)
	next := time.Duration(0)
	if meta.IsStatusConditionTrue(want.Conditions, v1alpha1.ConditionDegraded) {
		next = stallCheckInterval
	}
	if equality.Semantic.DeepEqual(want, object.Status) {
		return next, nil
	}
	k := types.NamespacedName{Namespace: object.Namespace, Name: object.Name}
	if wait := w.remainingPause(k, want.Phase); wait > 0 && !isUrgent(&want, &object.Status) {
		return wait, nil
	}
	changed := object.DeepCopy()
	changed.Status = want
	if err := w.control.UpdateStatus(ctx, changed); err != nil {
		if apierrors.IsNotFound(err) {
			return 0, nil // the cluster was deleted meanwhile
		}
		return 0, err
	}
	w.mu.Lock()
	w.last[k] = w.now()
	w.mu.Unlock()
	if want.Bootstrapped != object.Status.Bootstrapped {
		return time.Millisecond, nil // the managers wait until this is recorded
	}
	return next, nil
}

func (w *statusWriter) remainingPause(k types.NamespacedName, phase v1alpha1.Phase) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	last, ok := w.last[k]
	if !ok {
		return 0
	}
	pause := statusPause
	if phase == v1alpha1.PhaseCreating {
		pause = creatingPause
	}
	return pause - w.now().Sub(last)
}

func (w *statusWriter) forget(k types.NamespacedName) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.last, k)
}

// isUrgent reports whether a status has changed in something that the operator must remember or that users
// wait for.
func isUrgent(want, have *v1alpha1.CellClusterStatus) bool {
	return want.Bootstrapped != have.Bootstrapped || want.ClusterID != have.ClusterID ||
		want.FinishedApproval != have.FinishedApproval ||
		meta.IsStatusConditionTrue(want.Conditions,
			v1alpha1.ConditionReady) != meta.IsStatusConditionTrue(have.Conditions, v1alpha1.ConditionReady)
}

// toleratedFailures is how many syncs in a row may fail before the status says so. A single failure is almost
// always followed by a success.
const toleratedFailures = 2

// reportFailure reports failed writes in the status, unless it already contains a problem.
func reportFailure(r *manager.Result, err error, failures int) {
	if err == nil || controller.OnlyConflicts(err) || len(r.Problems) > 0 || failures < toleratedFailures {
		return
	}
	r.AddProblem(v1alpha1.ReasonWriteFailed, "%v", err)
}

func formatDecimal(id uint64) string { return strconv.FormatUint(id, 10) }

func formatHex(id uint64) string { return strconv.FormatUint(id, 16) }
