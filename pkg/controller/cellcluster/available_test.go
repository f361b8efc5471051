// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// A settled cluster stops answering, while all pods are ready and all stores report to PD.
func TestAvailableFollowsTheAnswers(t *testing.T) {
	var silent atomic.Bool
	var asked atomic.Int64
	simulate(t, func(s *simulation) {
		available := func() bool { return s.hasCondition("demo", v1alpha1.ConditionAvailable) }
		s.createSettledCluster("demo")
		s.stopController()
		s.startController() // this operator has never seen the cells
		s.idleFor(2 * time.Minute)
		assert.True(t, available())
		assert.EqualValues(t, s.cells, asked.Load(), "keys in a probe")

		silent.Store(true)
		s.runUntil(12*time.Second, "Available is False", func() bool { return !available() })
		silent.Store(false)
		s.runUntil(7*time.Second, "Available is True", available)
	}, func(s *simulation) {
		s.cells = 4
		s.readKeys = func(_ context.Context, _ string, keys [][]byte) error {
			if asked.Store(int64(len(keys))); silent.Load() {
				return errors.New("no answer")
			}
			return nil
		}
	})
}
