// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"encoding/json"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// everyFiveMinutes is a window that is closed when a workload begins, and closes in the middle of most updates.
var everyFiveMinutes = v1alpha1.UpdateWindow{
	Schedule: "3-59/5 * * * *", Duration: metav1.Duration{Duration: time.Minute},
}

func isInWindow(now time.Time) bool { return now.Minute()%5 == 3 }

// checkWindow checks that a write outside of a window begins no voluntary restart or removal.
func (r *Run) checkWindow(w Write) {
	if !r.Workload.HasWindows || isInWindow(time.Now()) || r.Workload.Remediates {
		return
	}
	switch w.kind() {
	case "delete pods":
		p := sim.Read[corev1.Pod](r.API, sim.Namespace, w.Name)
		if p != nil && preconditionsHold(r, w) && r.isServing(p) && w.Name != r.Workload.ReplacedPod {
			r.reportViolation("pod %s restarts outside of a window", w.Name)
		}
	case "down store":
		if s := r.storeOfID(r.targetStore(w)); s != "" && s != r.Workload.ReplacedPod {
			r.reportViolation("the store of pod %s is removed outside of a window", s)
		}
	case "patch statefulsets":
		set := sim.Read[appsv1.StatefulSet](r.API, sim.Namespace, w.Name)
		want, ok := appliedReplicas(w, set)
		if !ok || !strings.HasSuffix(w.Name, string(naming.PD)) || want >= *set.Spec.Replicas {
			return
		}
		if m := r.memberOfPod(naming.Pod(sim.Cluster, naming.PD, want)); m != nil && m.Running {
			r.reportViolation("PD %s is removed outside of a window", m.Name)
		}
	case "patch deployments":
		if d := sim.Read[appsv1.Deployment](r.API, sim.Namespace, w.Name); d != nil && restartsProxies(w, d) {
			r.reportViolation("the proxies are replaced outside of a window")
		}
	}
}

// storeOfID returns the pod of a store, or "".
func (r *Run) storeOfID(id uint64) string {
	for _, s := range r.World.PD.StoreInfos() {
		if s.ID == id {
			return naming.PodAtAddress(sim.Cluster, naming.Store, s.Address)
		}
	}
	return ""
}

// restartsProxies reports whether a write gives the Deployment of the proxies another pod template.
func restartsProxies(w Write, live *appsv1.Deployment) bool {
	body, _ := w.body.([]byte)
	var d appsv1.Deployment
	if json.Unmarshal(body, &d) != nil {
		return false
	}
	next, has := d.Spec.Template.Annotations[naming.AnnotationRestartHash]
	return has && next != live.Spec.Template.Annotations[naming.AnnotationRestartHash]
}
