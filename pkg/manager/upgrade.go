// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"fmt"
	"slices"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// OutdatedPods returns the members whose pods run an old spec, highest ordinal first.
func OutdatedPods(s *observed.MemberSet) []*observed.Member {
	var out []*observed.Member
	for _, m := range slices.Backward(s.Members) {
		if m.IsOutdated() {
			out = append(out, m)
		}
	}
	return out
}

// RestartablePods returns the outdated pods that would keep their volumes and could start again.
func RestartablePods(c *observed.Cluster, s *observed.MemberSet) []*observed.Member {
	return slices.DeleteFunc(OutdatedPods(s), func(m *observed.Member) bool {
		return Checks{VolumeStays, CanReschedule}.Check(c, m) != nil
	})
}

// UpgradeProgress says how many pods of a component have been upgraded.
func UpgradeProgress(s *observed.MemberSet) string {
	return fmt.Sprintf("%s %d/%d upgraded", s.Component, s.UpdatedReplicas(), s.Replicas())
}
