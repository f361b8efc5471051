// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// runScript runs a script on a ready cluster, under all invariants. Afterwards the cluster must become ready, and the
// operator must stop writing.
func runScript(t *testing.T, w Workload, script func(r *Run)) {
	t.Helper()
	w.Begin = script
	assert.Empty(t, runWorkload(t, &w, Fault{Name: "scripted"}).problem())
}

// runScriptAndDelete is runScript for a script after which the cluster cannot become ready.
func runScriptAndDelete(t *testing.T, w Workload, script func(r *Run)) {
	t.Helper()
	deletion := deletedCluster()
	w.Done = deletion.Done
	runScript(t, w, func(r *Run) {
		script(r)
		deletion.Begin(r)
	})
}

// await lets time pass until a condition holds.
func (r *Run) await(what string, condition func() bool) {
	if !r.advanceUntil(2*recoveryLimit, condition) {
		r.reportViolation("this does not happen: %s; the status says: %s", what, r.Cluster().Status.Message)
	}
}

// editAndAwait edits the spec, and waits until the cluster is ready with it.
func (r *Run) editAndAwait(edits ...func(*spec)) {
	r.EditSpec(specWith(edits...))
	r.await("the cluster is ready", r.IsReady)
}

// specWith combines edits.
func specWith(edits ...func(*spec)) func(*spec) {
	return func(s *spec) {
		for _, edit := range edits {
			edit(s)
		}
	}
}

func pdImage(name string) func(*spec)    { return func(s *spec) { s.PD.Image = name } }
func storeImage(name string) func(*spec) { return func(s *spec) { s.Store.Image = name } }

func reclaimVolumes(s *spec) { s.EnablePVReclaim = true }

// claim returns the PVC of a member, or nil.
func (r *Run) claim(component naming.Component, ordinal int32) *corev1.PersistentVolumeClaim {
	return sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace, naming.Claim(sim.Cluster, component, ordinal))
}

// awaitNewClaim waits until a member has another PVC than now, and the cluster is ready.
func (r *Run) awaitNewClaim(component naming.Component, ordinal int32) {
	old := r.claim(component, ordinal).UID
	r.await("the member has another PVC", func() bool {
		now := r.claim(component, ordinal)
		return now != nil && now.UID != old && r.IsReady()
	})
}

// retiredClaims returns the ordinals whose PVCs are marked as those of removed members.
func (r *Run) retiredClaims(component naming.Component) []int32 {
	var ordinals []int32
	for i := range int32(nodeCount + 1) {
		if claim := r.claim(component, i); claim != nil && observed.IsRetired(claim) {
			ordinals = append(ordinals, i)
		}
	}
	return ordinals
}

// written returns the names of the objects that the operator has written in one way, such as "delete pods".
func (r *Run) written(kind string) []string {
	var names []string
	for _, w := range r.writesAfter(0) {
		if w.kind() == kind {
			names = append(names, w.Name)
		}
	}
	return names
}

func (r *Run) hasPod(name string) bool {
	return sim.Read[corev1.Pod](r.API, sim.Namespace, name) != nil
}

func (r *Run) hasEvent(part string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.recordedEvents, func(e recordedEvent) bool { return strings.Contains(e.text, part) })
}

func (r *Run) countTombstones() (n int) {
	for _, s := range r.World.PD.StoreInfos() {
		if s.State == pdapi.Tombstone {
			n++
		}
	}
	return n
}

// secondsWithWrites returns the seconds of an edit in which the operator writes more than the status.
func secondsWithWrites(t *testing.T, before, edit func(*spec)) []int {
	var seconds []int
	for _, w := range runWorkload(t, newEdit("probe", before, edit), Fault{Name: "undisturbed"}).Writes {
		if !w.isOfStatus() {
			seconds = append(seconds, w.Second+1)
		}
	}
	assert.NotEmpty(t, seconds)
	return slices.Compact(seconds)
}

// deleteStatefulSet deletes a StatefulSet as a user might, with or without its pods.
func (r *Run) deleteStatefulSet(component naming.Component, withPods bool) {
	propagation := metav1.DeletePropagationOrphan
	if withPods {
		propagation = metav1.DeletePropagationBackground
	}
	r.API.Delete(r.statefulSet(component), metav1.DeleteOptions{PropagationPolicy: &propagation})
}
