// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// ClusterHealthy requires full health; see Unhealthy.
func ClusterHealthy(c *observed.Cluster, _ *observed.Member) string { return c.Unhealthy() }

// HealthyButForReplicas requires full health, except that cells may lack replicas; see UnhealthyForPDRestart.
func HealthyButForReplicas(c *observed.Cluster, _ *observed.Member) string {
	return c.UnhealthyForPDRestart()
}

// VolumeStays requires that a member keeps its volume when its pod stops, or is meant to lose it.
func VolumeStays(_ *observed.Cluster, m *observed.Member) string {
	if !m.ClaimDeletedByUser() {
		return ""
	}
	return fmt.Sprintf("volume claim %s has been deleted, so its data would be lost with the pod; the member must be replaced first", m.Claim.Name)
}

// CanReschedule requires that a member's pod could start again once stopped.
func CanReschedule(c *observed.Cluster, m *observed.Member) string {
	if m == nil || m.Pod == nil {
		return "" // the step stops no pod
	}
	return c.CannotReschedule(m)
}
