// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// shortenTimeouts shortens the failover period and the time after which PD moves the replicas of a missing store.
func shortenTimeouts(w *World) {
	w.Cluster.Spec.Store.Failover.Period = &metav1.Duration{Duration: 30 * time.Second}
	w.PD.SetLimits(0, time.Minute, 30*time.Second)
}

func requestReplacement(w *World, component naming.Component, ordinal int32) {
	claim := w.Claim(component, ordinal).DeepCopy()
	claimAnnotation(naming.AnnotationReplace, "true")(claim)
	w.Claims.Add(claim)
}

// countWrites counts the writes that begin with a prefix.
func countWrites(w *World, prefix string) int {
	n := 0
	for _, line := range w.Writes() {
		if strings.HasPrefix(line, prefix) {
			n++
		}
	}
	return n
}

// A store that loses its disk gets a new one, with the help of a spare.
func TestStoreLosesItsDisk(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	shortenTimeouts(w)
	w.WipeVolume("demo-store-1")
	w.RunUntil("a spare is there", 60, func() bool { return w.Observe().Store.Replicas() == 4 })
	w.RunUntil("the store has been replaced and the spare is gone", 600, w.IsSettled)
	assert.Zero(t, w.Observe().Store.Member(1).BeingReplaced())
	assert.Equal(t, 2, countTombstones(w), "the lost store, and the spare")
	w.Reset()
	for range 20 {
		w.Step()
	}
	assert.Empty(t, w.Writes(), "the operator has stopped writing")
}

// A store that recovers by itself keeps its volume, and only the spare is removed.
func TestStoreRecovers(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	shortenTimeouts(w)
	before := w.Claim(naming.Store, 1).UID
	w.NeverStarts["demo-store-1"] = true
	w.KillPod("demo-store-1")
	w.RunUntil("a spare is there", 60, func() bool { return w.Observe().Store.Replicas() == 4 })
	delete(w.NeverStarts, "demo-store-1")
	w.RunUntil("the spare is gone", 300, w.IsSettled)
	assert.Equal(t, before, w.Claim(naming.Store, 1).UID)
	assert.Equal(t, 1, countTombstones(w), "the spare")
	assert.Zero(t, w.Claims.Count(Delete))
}

// With failover disabled, nothing is written.
func TestFailoverDisabled(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3), func(c *v1alpha1.CellCluster) { c.Spec.Store.Failover.Enabled = new(false) })
	shortenTimeouts(w)
	w.WipeVolume("demo-store-1")
	for range 200 {
		w.Step()
	}
	assert.Zero(t, countWrites(w, "apply"))
	assert.Zero(t, countWrites(w, "delete"))
}

// A requested replacement moves the leaders away and copies the data first. It needs a spare only if too few
// other stores are up.
func TestStoreIsReplacedOnDemand(t *testing.T) {
	for _, n := range []int32{3, 4} {
		t.Run(fmt.Sprintf("of %d", n), func(t *testing.T) {
			w := NewWorld(t, fullSync, storeReplicas(n))
			before := w.Claim(naming.Store, 1).UID
			requestReplacement(w, naming.Store, 1)
			w.RunUntil("the store has another volume", 300, func() bool { c := w.Claim(naming.Store, 1); return c != nil && c.UID != before })
			w.RunUntil("the replacement is complete", 300, w.IsSettled)
			assert.Equal(t, map[int32]int{3: 2, 4: 1}[n], countTombstones(w))
			assert.Equal(t, map[int32]int{3: 2, 4: 0}[n], countWrites(w, "apply StatefulSet demo-store"), "a spare comes and goes")
		})
	}
}

// A replacement that is cancelled before PD is told to drain the store changes nothing.
func TestReplacementCancelled(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(4))
	requestReplacement(w, naming.Store, 1)
	w.RunUntil("the claim is marked", 60, func() bool { return w.Observe().Store.Member(1).BeingReplaced() != 0 })
	claim := w.Claim(naming.Store, 1).DeepCopy()
	delete(claim.Annotations, naming.AnnotationReplace)
	w.Claims.Add(claim)
	w.RunUntil("the mark is gone", 60, func() bool { return w.Observe().Store.Member(1).BeingReplaced() == 0 })
	for range 60 {
		w.Step()
	}
	assert.Zero(t, countTombstones(w))
	assert.Zero(t, w.Pods.Count(Delete))
}

// A store that was drained by hand can never serve again, so it is replaced.
func TestStoreDrainedByHand(t *testing.T) {
	for _, ordinal := range []int32{0, 2} {
		t.Run(fmt.Sprintf("store %d", ordinal), func(t *testing.T) {
			w := NewWorld(t, fullSync, storeReplicas(3))
			w.AllowStoppingLeaders = true
			before := w.Claim(naming.Store, ordinal).UID
			require.NoError(t, w.PD.MarkDown(w.Observe().Store.Named(naming.Pod("demo", naming.Store, ordinal)).Store.ID))
			w.RunUntil("the store has another volume", 300, func() bool { c := w.Claim(naming.Store, ordinal); return c != nil && c.UID != before })
			w.RunUntil("the replacement is complete", 300, w.IsSettled)
		})
	}
}

// Wherever the operator crashes, before or after a write, the replacement ends the same.
func TestReplacementSurvivesCrashes(t *testing.T) {
	begin := func() *World {
		w := NewWorld(t, fullSync, storeReplicas(3))
		requestReplacement(w, naming.Store, 1)
		return w
	}
	replaced := func(w *World, before string) func() bool {
		return func() bool {
			c := w.Claim(naming.Store, 1)
			return c != nil && string(c.UID) != before && w.IsSettled()
		}
	}
	probe := begin()
	before := string(probe.Claim(naming.Store, 1).UID)
	probe.RunUntil("the replacement is complete", 600, replaced(probe, before))
	writes := probe.WriteCount()
	require.Greater(t, writes, 5)
	for n := 1; n <= writes; n++ {
		for _, after := range []bool{false, true} {
			t.Run(fmt.Sprintf("at write %d, after it %v", n, after), func(t *testing.T) {
				w := begin()
				before := string(w.Claim(naming.Store, 1).UID)
				w.CrashAt(n, after)
				w.RunUntil("the replacement is complete", 600, replaced(w, before))
				assert.Equal(t, 2, countTombstones(w), "the store, and the spare")
			})
		}
	}
}
