// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// A spare that no node accepts is removed again once the store that it replaces has recovered.
func TestSpareThatNeverStarts(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	w.Cluster.Spec.Store.Failover.Period = &metav1.Duration{Duration: 30 * time.Second}
	w.PD.SetLimits(0, time.Hour, time.Hour)
	w.NeverStarts["demo-store-3"], w.NeverStarts["demo-store-1"] = true, true
	w.KillPod("demo-store-1")
	w.RunUntil("a spare is asked for", 120, func() bool { return w.Observe().Store.Replicas() == 4 })
	delete(w.NeverStarts, "demo-store-1")
	w.RunUntil("the spare has left", 300, w.IsSettled)
}

// A scale-out that no node accepts can be reverted, and requested again.
func TestScaleOutReverted(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	w.NeverStarts["demo-store-3"] = true
	w.Cluster.Spec.Store.Replicas = 4
	w.RunUntil("the pod is there", 30, func() bool { return len(w.Observe().Store.Pods()) == 4 })
	w.Cluster.Spec.Store.Replicas = 3
	w.RunUntil("the fourth store is removed", 300, w.IsSettled)
	delete(w.NeverStarts, "demo-store-3")
	w.Cluster.Spec.Store.Replicas = 4
	w.RunUntil("the fourth store is running", 300, w.IsSettled)
}

// A lost store with the highest ordinal is removed, not replaced, if it is no longer wanted.
func TestLostStoreIsScaledIn(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(4))
	shortenTimeouts(w)
	w.Cluster.Spec.Store.Replicas = 3
	w.WipeVolume("demo-store-3")
	w.RunUntil("the lost store is removed", 1500, w.IsSettled)
}

// A spare is lost after it has taken over the replicas.
func TestSpareIsLost(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	shortenTimeouts(w)
	w.WipeVolume("demo-store-1")
	w.RunUntil("a spare serves", 200, func() bool {
		s := w.Observe().Store.Named("demo-store-3").Store
		return s != nil && s.CellCount > 0
	})
	w.WipeVolume("demo-store-3")
	w.RunUntil("all is well", 3000, w.IsSettled)
}

// A store is lost while another one is being replaced on request.
func TestStoreLostDuringReplacement(t *testing.T) {
	for _, n := range []int32{3, 5} {
		for _, when := range []string{"marked", "down"} {
			t.Run(fmt.Sprint(n, " ", when), func(t *testing.T) {
				w := NewWorld(t, fullSync, storeReplicas(n))
				shortenTimeouts(w)
				requestReplacement(w, naming.Store, 1)
				w.RunUntil(when, 300, func() bool {
					s := w.Observe().Store.Named("demo-store-1").Store
					if when == "marked" {
						return w.Observe().Store.Member(1).BeingReplaced() != 0
					}
					return s != nil && s.State == pdapi.Down
				})
				w.WipeVolume("demo-store-2")
				w.RunUntil("both are replaced", 3000, w.IsSettled)
			})
		}
	}
}

// A claim that a user has deleted would disappear at the next restart, so its store is drained first.
func TestClaimDeletedByUser(t *testing.T) {
	w := NewWorld(t, fullSync, storeReplicas(3))
	before := w.Claim(naming.Store, 1).DeepCopy()
	terminatingClaim(before)
	w.Claims.Add(before)
	w.Cluster.Spec.Store.Image = "store:2"
	w.RunUntil("the store is replaced, and all are upgraded", 600, w.IsSettled)
	assert.NotEqual(t, before.UID, w.Claim(naming.Store, 1).UID)
	assert.Nil(t, w.Claim(naming.Store, 1).DeletionTimestamp)
}
