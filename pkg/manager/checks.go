// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"fmt"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// ClusterHealthy requires full health; see CheckHealth.
func ClusterHealthy(c *observed.Cluster, _ *observed.Member) error { return c.CheckHealth() }

// HealthyButForReplicas requires full health, except that cells may lack replicas; see CheckHealthForPDRestart.
func HealthyButForReplicas(c *observed.Cluster, _ *observed.Member) error {
	return c.CheckHealthForPDRestart()
}

// VolumeStays requires that a member keeps its volume when its pod stops, or is meant to lose it.
func VolumeStays(_ *observed.Cluster, m *observed.Member) error {
	if !m.ClaimDeletedByUser() {
		return nil
	}
	return fmt.Errorf("volume claim %s has been deleted, so its data would be lost with the pod; "+
		"the member must be replaced first", m.Claim.Name)
}

// CanReschedule requires that a member's pod could start again once stopped.
func CanReschedule(c *observed.Cluster, m *observed.Member) error {
	if m == nil || m.Pod == nil {
		return nil // the step stops no pod
	}
	return c.CheckReschedulable(m)
}
