// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd

import (
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// DecideMembership returns the PDs that each PD asks about the cluster before it starts. Before the bootstrap, they
// form a new cluster. Afterwards a PD always joins the existing one, so that a PD with an empty disk can never form a
// second cluster.
func DecideMembership(c *observed.Cluster, replicas int32) startplan.Membership {
	membership := startplan.Membership{State: startplan.ClusterExisting}
	if !c.IsBootstrapped() && !hasMemberData(c) {
		membership.State = startplan.ClusterNew
	} else if wantedReplicas(c) > replicas {
		replicas++ // the next pod must find its own PD in the list
	}
	for i := range replicas {
		membership.Members = append(membership.Members, desired.PDMember(c.Object, i))
	}
	return membership
}

// hasMemberData reports whether any PD's volume holds the data of a member. If so, the cluster was deleted,
// or restored without its status, and is being recreated over its old volumes. A PD that has lost its own
// volume must not form a new cluster with the old names.
func hasMemberData(c *observed.Cluster) bool {
	return slices.ContainsFunc(c.PD.WithClaims(), func(m *observed.Member) bool {
		return m.Claim.Labels[naming.LabelMemberID] != "" && !m.IsRetired()
	})
}
