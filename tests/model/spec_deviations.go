// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	kubeview "github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// specDeviations compares the simulated world with the spec, regardless of the status. It returns "" if they match.
func (r *Run) specDeviations() string {
	c := r.Cluster()
	if c == nil || r.World.PD == nil {
		return ""
	}
	deviations := r.unappliedSpec()
	addDeviation := func(format string, args ...any) { deviations = append(deviations, fmt.Sprintf(format, args...)) }

	members := r.World.PD.MemberInfos()
	if len(members) != int(c.Spec.PD.Replicas) {
		addDeviation("PD has %d members, and the spec asks for %d", len(members), c.Spec.PD.Replicas)
	}
	for _, m := range members {
		if !m.Running {
			addDeviation("PD's member %s does not run", m.PeerURL)
		}
	}
	up := 0
	for _, s := range r.World.PD.StoreInfos() {
		if s.State == pdapi.Tombstone {
			continue
		}
		if up++; s.State != pdapi.Up || !s.Running {
			addDeviation("store %d at %s is %s, running: %v", s.ID, s.Address, s.State, s.Running)
		}
	}
	if up != int(c.Spec.Store.Replicas) {
		addDeviation("there are %d stores, and the spec asks for %d", up, c.Spec.Store.Replicas)
	}
	for _, cell := range r.World.PD.CellInfos() {
		if want := min(r.World.PD.MaxReplicas(), up); len(cell.Peers) != want || len(cell.Pending) > 0 {
			addDeviation("cell %d has %d replicas, of which %d are being filled, and should have %d",
				cell.ID, len(cell.Peers), len(cell.Pending), want)
		}
	}
	pods := map[naming.Component]int32{}
	for _, p := range sim.ReadAll[corev1.Pod](r.API, sim.Namespace) {
		pods[naming.Component(p.Labels[naming.LabelComponent])]++
		if !kubeview.IsPodReady(p) {
			addDeviation("pod %s is not ready", p.Name)
		}
	}
	want := map[naming.Component]int32{naming.PD: c.Spec.PD.Replicas, naming.Store: c.Spec.Store.Replicas}
	if !c.Spec.Proxy.IsScaledExternally() {
		want[naming.Proxy] = *c.Spec.Proxy.Replicas
	}
	for component, n := range want {
		if pods[component] != n {
			addDeviation("there are %d pods of %s, and the spec asks for %d", pods[component], component, n)
		}
	}
	for _, claim := range sim.ReadAll[corev1.PersistentVolumeClaim](r.API, sim.Namespace) {
		if claim.Annotations[naming.AnnotationReplacing] != "" || claim.DeletionTimestamp != nil {
			addDeviation("volume claim %s is still being replaced", claim.Name)
		}
	}
	return strings.Join(deviations, "\n")
}

// unappliedSpec returns what Kubernetes' objects lack of the spec, whether or not the members serve.
func (r *Run) unappliedSpec() []string {
	c := r.Cluster()
	var missing []string
	if c.Spec.Suspend {
		for _, p := range sim.ReadAll[corev1.Pod](r.API, sim.Namespace) {
			missing = append(missing, fmt.Sprintf("pod %s exists, and the cluster is suspended", p.Name))
		}
		return missing
	}
	images := map[naming.Component]string{
		naming.PD: c.Spec.PD.Image, naming.Store: c.Spec.Store.Image, naming.Proxy: c.Spec.Proxy.Image,
	}
	for _, p := range sim.ReadAll[corev1.Pod](r.API, sim.Namespace) {
		want, ours := images[naming.Component(p.Labels[naming.LabelComponent])]
		if have := p.Spec.Containers[0].Image; ours && have != want && p.DeletionTimestamp == nil {
			missing = append(missing, fmt.Sprintf("pod %s runs %s, and the spec asks for %s", p.Name, have, want))
		}
	}
	for component, want := range map[naming.Component]int32{
		naming.PD: c.Spec.PD.Replicas, naming.Store: c.Spec.Store.Replicas,
	} {
		if set := r.statefulSet(component); set != nil && *set.Spec.Replicas != want {
			missing = append(missing, fmt.Sprintf("StatefulSet %s has %d replicas, and the spec asks for %d",
				set.Name, *set.Spec.Replicas, want))
		}
	}
	for _, claim := range sim.ReadAll[corev1.PersistentVolumeClaim](r.API, sim.Namespace) {
		spec := &c.Spec.PD.ComponentSpec
		if claim.Labels[naming.LabelComponent] == string(naming.Store) {
			spec = &c.Spec.Store.ComponentSpec
		}
		has, want := claim.Status.Capacity[corev1.ResourceStorage], desired.VolumeSize(spec)
		if has.Cmp(want) < 0 && claim.Annotations[naming.AnnotationRetired] == "" {
			missing = append(missing, fmt.Sprintf("volume claim %s has %s, and the spec asks for %s",
				claim.Name, has.String(), want.String()))
		}
	}
	return missing
}
