// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func requestReplacement(w *World, ordinal int32) {
	claim := w.Claim(naming.PD, ordinal).DeepCopy()
	replacementRequested(claim)
	w.Claims.Add(claim)
}

// isReplaced returns a function that reports whether a PD has a new volume and the cluster has settled.
func isReplaced(w *World, ordinal int32, before string) func() bool {
	return func() bool {
		c := w.Claim(naming.PD, ordinal)
		return c != nil && string(c.UID) != before && w.IsSettled() && desired.PDReplacementFrom(w.Observe().StartConfigMap) == nil
	}
}

// Every PD, including the leader, can be replaced on request.
func TestReplacePDOnRequest(t *testing.T) {
	for ordinal := range int32(3) {
		t.Run(naming.Pod("demo", naming.PD, ordinal), func(t *testing.T) {
			w := NewWorld(t, fullSync)
			before := w.Claim(naming.PD, ordinal).UID
			requestReplacement(w, ordinal)
			w.RunUntil("the replacement is complete", 300, isReplaced(w, ordinal, string(before)))
			assert.Equal(t, []string{"demo-pd-0", "demo-pd-1", "demo-pd-2"}, memberPods(w))
			w.Reset()
			for range 20 {
				w.Step()
			}
			assert.Empty(t, w.Writes(), "the operator has stopped writing")
		})
	}
}

// A PD that lost its volume is replaced after the failover period, and not before.
func TestReplacePDAfterDiskLoss(t *testing.T) {
	w := NewWorld(t, fullSync)
	w.Cluster.Spec.PD.Failover.Period = &metav1.Duration{Duration: time.Minute}
	before := w.Claim(naming.PD, 1).UID
	w.WipeVolume("demo-pd-1")
	for range 55 {
		w.Step()
	}
	assert.Nil(t, desired.PDReplacementFrom(w.Observe().StartConfigMap), "not yet")
	w.RunUntil("the PD has been replaced", 300, isReplaced(w, 1, string(before)))
}

// A PD is not replaced if it is one of two, or while another PD is not healthy.
func TestPDIsNotReplaced(t *testing.T) {
	t.Run("one of two", func(t *testing.T) {
		w := NewWorld(t, fullSync, pdReplicas(2))
		requestReplacement(w, 1)
		for range 60 {
			w.Step()
		}
		assert.Empty(t, w.Writes())
	})
	t.Run("two are gone", func(t *testing.T) {
		w := NewWorld(t, fullSync, pdReplicas(5))
		w.Cluster.Spec.PD.Failover.Period = &metav1.Duration{Duration: 30 * time.Second}
		w.WipeVolume("demo-pd-1")
		w.WipeVolume("demo-pd-4")
		for range 120 {
			w.Step()
		}
		assert.Zero(t, w.Claims.Count(Delete))
	})
}

// Wherever the operator crashes, before or after a write, the replacement ends the same.
func TestReplacementSurvivesCrashes(t *testing.T) {
	begin := func(t *testing.T) (*World, string) {
		w := NewWorld(t, fullSync)
		before := string(w.Claim(naming.PD, 1).UID)
		requestReplacement(w, 1)
		return w, before
	}
	probe, before := begin(t)
	probe.RunUntil("the replacement is complete", 300, isReplaced(probe, 1, before))
	writes := probe.WriteCount()
	require.GreaterOrEqual(t, writes, 4)
	for n := 1; n <= writes; n++ {
		for _, after := range []bool{false, true} {
			t.Run(fmt.Sprintf("at write %d, after it %v", n, after), func(t *testing.T) {
				w, before := begin(t)
				w.CrashAt(n, after)
				w.RunUntil("the replacement is complete", 300, isReplaced(w, 1, before))
				assert.Len(t, memberPods(w), 3)
			})
		}
	}
}
