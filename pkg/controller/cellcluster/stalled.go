// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// stallPeriod is how long a problem may hold up a cluster before the cluster counts as stalled. Tools such as helm and
// Flux then give up, so a problem that often passes must have had the time for it: an autoscaler adds a node, or a
// registry comes back. Helm and Flux themselves wait as long by default.
const stallPeriod = 5 * time.Minute

// stallCheckInterval is how often a cluster with a problem is synced, since no event says that time has passed.
const stallCheckInterval = time.Minute

// stalledCondition returns whether the cluster needs its user: a problem keeps it from being Ready, and nothing has
// moved for stallPeriod. The loss of a member that the operator is going to replace needs no user, however long that
// takes.
func stalledCondition(
	c *observed.Cluster, r manager.Result, s *v1alpha1.CellClusterStatus,
) (metav1.ConditionStatus, manager.Cause) {
	problem := firstObstacle(r.Problems)
	if problem == nil || r.WillReplace || c.Object.Spec.Paused || c.Now.Sub(lastProgress(s)) < stallPeriod {
		return metav1.ConditionFalse, manager.Cause{Reason: v1alpha1.ReasonAsExpected}
	}
	return metav1.ConditionTrue, *problem
}

// firstObstacle returns the first cause that keeps a cluster from being Ready, or nil.
func firstObstacle(causes []manager.Cause) *manager.Cause {
	i := slices.IndexFunc(causes, func(x manager.Cause) bool { return !x.StaysReady })
	if i < 0 {
		return nil
	}
	return &causes[i]
}

// lastProgress returns when the cluster last changed between Ready and not, began to wait for something else, or came
// to another step of an operation.
func lastProgress(s *v1alpha1.CellClusterStatus) time.Time {
	var last time.Time
	for _, kind := range []string{v1alpha1.ConditionReady, v1alpha1.ConditionProgressing} {
		if x := meta.FindStatusCondition(s.Conditions, kind); x != nil && x.LastTransitionTime.After(last) {
			last = x.LastTransitionTime.Time
		}
	}
	if s.Operation != nil && s.Operation.Since.After(last) {
		last = s.Operation.Since.Time
	}
	return last
}
