// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// The conditions in the table guard an operation even if its own code ignores them.
func TestDecideEnforcesConditions(t *testing.T) {
	met := manager.Checks{func(*observed.Cluster, *observed.Member) string { return "" }}
	unmet := manager.Checks{func(*observed.Cluster, *observed.Member) string { return "a store is down" }}
	acts := manager.Step{Action: "Restart", Message: "restarting"}
	waits := manager.Step{Message: "restarting; blocked by: a store is down", Obstacle: "a store is down"}
	tests := map[string]struct {
		operation manager.Operation
		want      manager.Step
	}{
		"all conditions hold":         {manager.Operation{Conditions: manager.Conditions{Start: met, Always: met, Commit: met}}, acts},
		"Start does not hold":         {manager.Operation{Conditions: manager.Conditions{Start: unmet}}, waits},
		"Always does not hold":        {manager.Operation{Conditions: manager.Conditions{Always: unmet}}, waits},
		"Commit does not hold":        {manager.Operation{Conditions: manager.Conditions{Commit: unmet}}, waits},
		"the operation prepares":      {manager.Operation{Conditions: manager.Conditions{Commit: unmet}, Prepares: true}, acts},
		"the operation prevents harm": {manager.Operation{Conditions: manager.Conditions{Always: unmet}, Immediate: true}, acts},
	}
	c := Cluster("demo", Bootstrapped)
	cluster := Settled(c).Observe(c, PDState(c))
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			test.operation.Next = func(*observed.Cluster, *manager.Conditions) *manager.Step { return new(acts) }
			assert.Equal(t, &test.want, test.operation.Decide(cluster))
		})
	}
}
