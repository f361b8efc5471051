// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
)

// syncLimit limits how long a sync may take. A healthy sync takes less than a second, or a few seconds while
// hundreds of clusters are created.
const syncLimit = time.Minute

// guardedSync runs a sync with a time limit and recovers from panics. Whatever is wrong with a cluster, it
// neither blocks a worker for ever nor ends the process.
func (ctl *Controller) guardedSync(
	ctx context.Context, k types.NamespacedName,
) (requeueAfter time.Duration, err error) {
	if !ctl.Informers.HasSynced(k.Namespace) {
		return cacheRetryDelay, nil // the caches of another namespace were filled first, and Run has started
	}
	timeoutCtx, cancel := context.WithTimeoutCause(ctx, syncLimit,
		fmt.Errorf("the sync took longer than %v", syncLimit))
	defer cancel()
	err = panics.Recover(func() error {
		result, err := ctl.sync(timeoutCtx, k)
		requeueAfter = result.RequeueAfter
		return err
	})
	if panicked := (*panics.Panic)(nil); errors.As(err, &panicked) {
		err = errors.Join(err, panics.Recover(func() error { return ctl.reportPanic(ctx, k, panicked) }))
	}
	return requeueAfter, err
}

// reportPanic reports a panic during a sync by an Event and in the status. It leaves the rest of the status
// alone, since computing that may be what panicked.
func (ctl *Controller) reportPanic(ctx context.Context, k types.NamespacedName, panicked *panics.Panic) error {
	object := ctl.Informers.Cluster(k)
	if object == nil {
		return nil
	}
	var r manager.Result
	r.AddProblem(v1alpha1.ReasonOperatorFailed, "the operator cannot sync this cluster because of a bug, "+
		"and retries at least once a minute; report the stack trace in its log: %v", panicked)
	ctl.eventReporter.report(object, r)
	next := object.DeepCopy()
	next.Status.Message = r.Problems[0].Message
	meta.SetStatusCondition(&next.Status.Conditions, metav1.Condition{
		Type: v1alpha1.ConditionDegraded, Status: metav1.ConditionTrue, ObservedGeneration: object.Generation,
		Reason: v1alpha1.ReasonOperatorFailed, Message: next.Status.Message,
	})
	if equality.Semantic.DeepEqual(next.Status, object.Status) {
		return nil
	}
	return ctl.Controls.CellClusterControl.UpdateStatus(ctx, next)
}
