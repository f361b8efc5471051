// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// failureMembers returns the PDs that are being replaced, by pod name. They inform users and the scheduler's
// extender, which does not count them as members. The operator itself does not use them.
func failureMembers(c *observed.Cluster, old map[string]v1alpha1.FailureMember) map[string]v1alpha1.FailureMember {
	r := desired.PDReplacementFrom(c.StartConfigMap)
	if r == nil {
		return nil
	}
	return map[string]v1alpha1.FailureMember{r.Pod: keepSince(c, old, r.Pod, v1alpha1.FailureMember{
		PodName: r.Pod, MemberID: formatHex(r.Member), PVCUID: string(r.Claim),
	})}
}

// failureStores returns the stores that are lost or being replaced, by ID. They inform users and the
// scheduler's extender, which does not count them as members. The operator itself does not use them.
func failureStores(c *observed.Cluster, old map[string]v1alpha1.FailureMember) map[string]v1alpha1.FailureMember {
	if !c.AreStoresKnown() {
		return old
	}
	out := map[string]v1alpha1.FailureMember{}
	add := func(id uint64, m *observed.Member) {
		key := formatDecimal(id)
		f := v1alpha1.FailureMember{PodName: m.Name, MemberID: key}
		if m.Claim != nil {
			f.PVCUID = string(m.Claim.UID)
		}
		out[key] = keepSince(c, old, key, f)
	}
	for _, m := range store.FailoverCandidates(c) {
		add(m.Store.ID, m)
	}
	for _, m := range c.Store.Members {
		if id := m.BeingReplaced(); id != 0 {
			add(id, m)
		}
	}
	if len(out) == 0 {
		return nil
	}
	return out
}

// keepSince keeps the time of an existing entry.
func keepSince(
	c *observed.Cluster, old map[string]v1alpha1.FailureMember, key string, f v1alpha1.FailureMember,
) v1alpha1.FailureMember {
	now := metav1.NewTime(c.Now)
	f.Since = &now
	if before, ok := old[key]; ok && before.Since != nil {
		f.Since = before.Since
	}
	return f
}
