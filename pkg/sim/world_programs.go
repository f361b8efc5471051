// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"math"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// startProgram starts a pod's program, unless its launcher still waits for something. An error means that the program
// has exited.
func (w *World) startProgram(p *corev1.Pod) error {
	component, claim := naming.Component(p.Labels[naming.LabelComponent]), w.claimOf(p)
	isFirst := w.PD == nil || w.PD.CellCount() == 0
	switch {
	case component != naming.PD && w.PDIsolated:
		return nil
	case component == naming.Proxy:
		if !isFirst && w.PD.Leader() != "" {
			w.processes[p.Name] = &process{pod: p.UID, proxy: true}
		}
		return nil
	case claim == nil || w.disks[claim.UID] == nil:
		return nil
	}
	err := w.Start(p, claim, Read[corev1.ConfigMap](w.API, w.namespace, naming.StartConfigMap(w.cluster)))
	switch {
	case component == naming.PD && w.PD != nil && w.PD.IsListening(p.Name):
		w.assignAddress(p) // PD answers, or its launcher says that it needs a new volume
	case component == naming.Store && isFirst && w.IsProgramRunning(p.Name):
		w.checkNoOtherStore(p.Name)
	}
	return err
}

// passesProbe reports whether a pod's readiness probe succeeds.
func (w *World) passesProbe(p *corev1.Pod, x *process) bool {
	return (w.IsStarved == nil || !w.IsStarved(p)) && (x.member == 0 || w.HasQuorum())
}

// endProgram ends a pod's program, if it runs.
func (w *World) endProgram(name string) {
	if w.IsProgramRunning(name) {
		w.Stop(name)
		w.releaseAddress(name)
	}
}

// releaseAddress removes a PD from its address.
func (w *World) releaseAddress(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for ip, at := range w.podsByIP {
		if at == name {
			delete(w.podsByIP, ip)
		}
	}
}

// assignAddress makes a PD reachable at its pod's address.
func (w *World) assignAddress(p *corev1.Pod) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.podsByIP[p.Status.PodIP] = p.Name
}

// fillSeconds is how long a new replica takes to receive its data. It exceeds a store's heartbeat interval.
const fillSeconds = 8

func (w *World) configurePD(c *pdsim.Config) {
	c.Cells, c.ReplicaSize, c.ClusterID, c.Now = w.Cells, w.replicaSize, 0xc1, w.now
	c.RequireQuorum, c.PendingSteps = true, fillSeconds
	if w.dataMovesAtOnce {
		c.PendingSteps, c.TransferLimit, c.MovesPerStep = 1, math.MaxInt, math.MaxInt
	}
}

// electionTime is how long PD has no leader after one has stopped. Measured on Elasticell: 6 to 7.5 s.
const electionTime = 7 * time.Second

// electLeader elects a new PD leader some time after the last one stopped, if there is a quorum.
func (w *World) electLeader() {
	if w.PD == nil {
		return
	}
	if w.hasLeader() {
		w.leaderlessSince = time.Time{}
		return
	}
	first := w.PD.CellCount() == 0 && w.PD.Leader() == ""
	if w.leaderlessSince.IsZero() {
		w.leaderlessSince = w.now()
	}
	switch {
	case !first && w.since(w.leaderlessSince) < electionTime:
	case !w.HasQuorum():
		w.PD.ExpireLeaderLease()
	default:
		if w.ElectLeader(); w.hasLeader() {
			w.leaderlessSince = time.Time{}
		}
	}
}

// checkNoOtherStore reports a violation if another store could have bootstrapped the cluster at the same time.
func (w *World) checkNoOtherStore(name string) {
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		if p.Name != name && p.Labels[naming.LabelComponent] == string(naming.Store) {
			w.ReportViolation("pod %s exists while store %s creates the first cells", p.Name, name)
		}
	}
}
