// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"cmp"
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Scaler changes the number of PDs, one PD at a time. membership_change.go has the steps.
type Scaler struct{}

// ScaleOut adds the pod of another PD.
func (Scaler) ScaleOut() manager.Procedure { return changing(manager.Scaling, nextAddition) }

// ScaleIn removes the pod of the highest PD.
func (Scaler) ScaleIn() manager.Procedure { return changing(manager.Scaling, nextRemoval) }

// Finish makes etcd's members match the pods.
func (Scaler) Finish() manager.Procedure { return changing(manager.Scaling, nextChangeInProgress) }

// Replicas returns how many PDs the StatefulSet asks for. Members are added and removed one at a time,
// together with a change of PD's own membership, so an existing StatefulSet is not resized here. A StatefulSet that was
// deleted, or scaled to zero by hand, gets its old number back. So does a cluster that is recreated over its old
// volumes: PD would never admit more members than the old membership has.
func (Scaler) Replicas(c *observed.Cluster) int32 {
	return cmp.Or(c.PD.Replicas(), c.PD.KnownReplicas(), c.Object.Spec.PD.Replicas)
}

// wantedReplicas returns how many PDs there should be. PD does not shrink to a single member: once one of two members
// has stopped, the other has no quorum to remove it. Then up to three stay.
func wantedReplicas(c *observed.Cluster) int32 {
	want := c.Object.Spec.PD.Replicas
	if want > 1 || c.PDState == nil || len(c.PDState.Members) < 2 {
		return want
	}
	return min(minFaultTolerant, c.PD.Replicas())
}

// nextAddition begins to add a PD if the spec asks for more.
func nextAddition(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if wantedReplicas(c) < c.PD.Replicas() {
		return nil
	}
	return nextChange(c, when)
}

// nextRemoval begins to remove a PD if the spec asks for fewer.
func nextRemoval(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	if wantedReplicas(c) > c.PD.Replicas() {
		return nil
	}
	return nextChange(c, when)
}

func nextChange(c *observed.Cluster, when *manager.Conditions) *manager.Step {
	have, want := c.PD.Replicas(), wantedReplicas(c)
	if !areMembersKnown(c) || have == want {
		return nil
	}
	last, next, why := c.PD.Last(), c.PD.Next(), when.Start.Check(c, nil)
	if why == nil && want > have && next.HasObsoleteClaim() {
		why = fmt.Errorf("volume claim %s of a removed PD must be deleted first", next.Claim.Name)
	}
	switch {
	case why != nil:
		return newStep(nil, "", "waiting to change the number of PDs from %d to %d", have, want).BlockedBy(why)
	case want < have:
		return newStep(last, removePod, "changing the number of PDs from %d to %d: removing pod %s", have,
			want, last.Name)
	}
	return newStep(next, addPod, "changing the number of PDs from %d to %d: adding pod %s", have, want, next.Name)
}

// nextChangeInProgress finishes any other change of PD's membership that has begun.
func nextChangeInProgress(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	return nextUrgentStep(c, false)
}

// reportRefusedShrink reports that PD does not shrink to a single member.
func reportRefusedShrink(r *manager.Result, c *observed.Cluster) {
	if want := c.Object.Spec.PD.Replicas; c.IsBootstrapped() && areMembersKnown(c) && want < wantedReplicas(c) {
		r.AddProblem(v1alpha1.ReasonInvalidSpec, "spec.pd.replicas is %d, but PD cannot shrink to a single member: "+
			"the last two need each other to remove one; set it to %d",
			want, minFaultTolerant)
	}
}
