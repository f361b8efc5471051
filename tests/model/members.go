// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

func (r *Run) statefulSet(c naming.Component) *appsv1.StatefulSet {
	return sim.Read[appsv1.StatefulSet](r.API, sim.Namespace, naming.Workload(sim.Cluster, c))
}

func (r *Run) podsOf(c naming.Component) []*corev1.Pod {
	return slices.DeleteFunc(sim.ReadAll[corev1.Pod](r.API, sim.Namespace), func(p *corev1.Pod) bool {
		return p.Labels[naming.LabelComponent] != string(c)
	})
}

// countRunning returns how many pods of a component run their program, whatever their probes say.
func (r *Run) countRunning(c naming.Component) (n int) {
	for _, p := range r.podsOf(c) {
		if r.World.IsProgramRunning(p.Name) {
			n++
		}
	}
	return n
}

// detectionDelay is how many seconds the operator may take to notice that a fault has stopped a member. The
// member's node may have died too, and PD's last answer may be older.
const detectionDelay = 20

// otherMissingPod returns the name of a PD or store pod, other than except, that is missing or not ready, if
// the operator deleted the pod or must know of its absence. It returns "" if there is none.
func (r *Run) otherMissingPod(except string) string {
	for _, name := range r.missingPods() {
		if name != except && r.mustKnowMissing(name) {
			return name
		}
	}
	return ""
}

// mustKnowMissing reports whether the operator must know that a pod is missing.
func (r *Run) mustKnowMissing(pod string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	since, noted := r.missingSince[pod]
	return !r.membersStopped || r.stoppedByOperator[pod] || noted && r.Seconds-since > detectionDelay
}

// isStoppedByOperator reports whether a pod is missing because the operator deleted it.
func (r *Run) isStoppedByOperator(pod string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stoppedByOperator[pod]
}

// trackMissingPods updates since when each pod has been missing.
func (r *Run) trackMissingPods() {
	missing := r.missingPods()
	r.mu.Lock()
	defer r.mu.Unlock()
	away := map[string]int{}
	for _, name := range missing {
		away[name] = r.Seconds
		if since, ok := r.missingSince[name]; ok {
			away[name] = since
		}
	}
	r.missingSince = away
	maps.DeleteFunc(r.stoppedByOperator, func(name string, _ bool) bool { return !slices.Contains(missing, name) })
}

// missingPods returns the PD and store pods that do not exist or are not ready. It leaves out stores that
// have never been ready, as they hold no data.
func (r *Run) missingPods() (names []string) {
	served := map[string]bool{}
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.hasServed = served
	}()
	r.mu.Lock()
	before := r.hasServed
	r.mu.Unlock()
	for _, c := range []naming.Component{naming.PD, naming.Store} {
		set := r.statefulSet(c)
		if set == nil {
			continue
		}
		ready := map[string]bool{}
		for _, p := range r.podsOf(c) {
			ready[p.Name] = r.isServing(p)
		}
		for i := range *set.Spec.Replicas {
			name := naming.Pod(sim.Cluster, c, i)
			served[name] = ready[name] || before[name]
			if !ready[name] && (c == naming.PD || before[name]) {
				names = append(names, name)
			}
		}
	}
	return names
}

// isServing reports whether a pod is ready, or would be if its probe had enough CPU.
func (r *Run) isServing(p *corev1.Pod) bool {
	return observed.IsPodReady(p) || p.DeletionTimestamp == nil && r.World.IsStarved != nil && r.World.IsStarved(p) &&
		r.World.IsProgramRunning(p.Name)
}

// storeOfPod returns the store of a pod, or nil. It ignores tombstones.
func (r *Run) storeOfPod(pod string) *pdsim.StoreInfo {
	for _, s := range r.World.PD.StoreInfos() {
		if s.State != pdapi.Tombstone && naming.PodAtAddress(sim.Cluster, naming.Store, s.Address) == pod {
			return &s
		}
	}
	return nil
}

func (r *Run) memberOfPod(pod string) *pdsim.MemberInfo {
	for _, m := range r.World.PD.MemberInfos() {
		if naming.PodAtAddress(sim.Cluster, naming.PD, m.PeerURL) == pod {
			return &m
		}
	}
	return nil
}
