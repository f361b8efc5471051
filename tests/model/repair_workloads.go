// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Workloads with a broken spec, or with PDs that only a restart cures.

// badStoreImage upgrades the stores to a missing image, and later to a good one.
func badStoreImage() *Workload {
	return &Workload{
		Name: "bad image", MinSeconds: 130,
		Begin: func(r *Run) { r.EditSpec(func(s *spec) { s.Store.Image = sim.MissingImagePrefix + "store" }) },
		EachSecond: atSecond(120, func(r *Run) {
			r.EditSpec(func(s *spec) { s.Store.Image = "store:2" })
		}),
	}
}

// revertedStoreImage upgrades the stores to a missing image, and later restores the old one. Only the store
// whose upgrade had begun may be restarted.
func revertedStoreImage() *Workload {
	var before map[string]types.UID
	w := &Workload{
		Name: "bad image taken back", MinSeconds: 130,
		Begin: func(r *Run) {
			before = r.podUIDs()
			r.EditSpec(func(s *spec) { s.Store.Image = sim.MissingImagePrefix + "store" })
		},
	}
	w.EachSecond = func(r *Run) {
		atSecond(120, func(r *Run) { r.EditSpec(func(s *spec) { s.Store.Image = "store:1" }) })(r)
		if r.fault.StopsMembers {
			return // the fault may delete pods too
		}
		now := r.podUIDs()
		for name, uid := range before {
			if name != "demo-store-2" && now[name] != uid {
				r.reportViolation("pod %s is restarted for an image that was taken back", name)
			}
		}
	}
	return w
}

// wedgedPDs makes all PDs stop campaigning until they are restarted. The loss of one PD must not
// prevent the restart of the others.
func wedgedPDs(name string, oneLost bool) *Workload {
	var before map[string]types.UID
	w := &Workload{
		Name: name, Spec: shortPeriods, MinSeconds: 60, Remediates: true, StopsMembers: oneLost, MayStopLeaders: true,
		Begin: func(r *Run) {
			before = r.podUIDs()
			if oneLost {
				r.World.KillNode(r.World.NodeOf("demo-pd-2"))
			}
			for _, m := range r.World.PD.MemberInfos() {
				r.World.PD.Wedge(m.Name)
			}
		},
		Done: func(r *Run) bool { return r.World.PD.Leader() != "" && r.IsReady() },
	}
	if oneLost {
		w.MaxSpares = 1
		w.EachSecond = atSecond(150, func(r *Run) {
			now := r.podUIDs()
			if r.World.PD.Leader() == "" && now["demo-pd-0"] == before["demo-pd-0"] &&
				now["demo-pd-1"] == before["demo-pd-1"] {
				r.reportViolation("nobody has been restarted for want of a leader")
			}
			r.World.TaintOutOfService(r.World.FirstDeadNode())
		})
		w.MinSeconds = 180
	}
	return w
}

// badPDImage upgrades the PDs to a broken image, and later restores the old one. Only the PD whose upgrade
// had begun may be restarted, and no PD may lose its volume more than once.
func badPDImage(name, image string) *Workload {
	var before map[string]types.UID
	claims := map[types.UID]bool{}
	w := &Workload{
		Name: name, Spec: shortPeriods, MinSeconds: 330,
		Begin: func(r *Run) {
			before, claims = r.podUIDs(), map[types.UID]bool{}
			r.EditSpec(func(s *spec) { s.PD.Image = image })
		},
	}
	w.EachSecond = func(r *Run) {
		atSecond(320, func(r *Run) { r.EditSpec(func(s *spec) { s.PD.Image = "pd:1" }) })(r)
		if r.membersStopped || r.Seconds > 320 {
			return
		}
		changed := 0
		now := r.podUIDs()
		for i := range int32(3) {
			if pod := naming.Pod(sim.Cluster, naming.PD, i); now[pod] != before[pod] {
				changed++
			}
			claim := sim.Read[corev1.PersistentVolumeClaim](r.API, sim.Namespace,
				naming.Claim(sim.Cluster, naming.PD, i))
			if claim != nil {
				claims[claim.UID] = true
			}
		}
		if len(claims) > 4 {
			r.reportViolation("three PDs have had %d volumes", len(claims))
		}
		if changed > 1 {
			r.reportViolation("%d PDs have been restarted for an image that does not work", changed)
		}
	}
	return w
}
