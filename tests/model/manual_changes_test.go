// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// manualChange is something that people do to a cluster by hand.
type manualChange struct {
	name string
	do   func(*Run)
	// See Fault.StopsMembers and Fault.MayColocateMembers.
	stopsMembers, mayColocateMembers bool
}

var manualChanges = []manualChange{
	{
		name: "a store's pod is deleted", stopsMembers: true,
		do: func(r *Run) { deleteObject[corev1.Pod](r, "demo-store-0", nil) },
	},
	{
		name: "a PD's pod is deleted", stopsMembers: true,
		do: func(r *Run) { deleteObject[corev1.Pod](r, "demo-pd-0", nil) },
	},
	{
		name: "the highest store's pod is deleted", stopsMembers: true,
		do: func(r *Run) { deleteHighestPod(r, naming.Store) },
	},
	{name: "the highest PD's pod is deleted", stopsMembers: true, do: func(r *Run) { deleteHighestPod(r, naming.PD) }},
	{name: "a proxy's pod is deleted", do: func(r *Run) {
		if proxies := r.podsOf(naming.Proxy); len(proxies) > 0 {
			deleteObject[corev1.Pod](r, proxies[0].Name, nil)
		}
	}},
	{
		name: "the StatefulSet of stores is deleted with its pods", stopsMembers: true, mayColocateMembers: true,
		do: func(r *Run) { deleteObject[appsv1.StatefulSet](r, "demo-store", nil) },
	},
	{
		name: "the StatefulSet of PDs is deleted with its pods", stopsMembers: true, mayColocateMembers: true,
		do: func(r *Run) { deleteObject[appsv1.StatefulSet](r, "demo-pd", nil) },
	},
	{name: "the StatefulSet of stores is deleted alone", do: func(r *Run) {
		orphan := metav1.DeletePropagationOrphan
		deleteObject[appsv1.StatefulSet](r, "demo-store", &orphan)
	}},
	{name: "the Deployment is deleted", do: func(r *Run) { deleteObject[appsv1.Deployment](r, "demo-proxy", nil) }},
	{name: "a Service is deleted", do: func(r *Run) { deleteObject[corev1.Service](r, "demo-pd", nil) }},
	{name: "the start plan is deleted", do: func(r *Run) { deleteObject[corev1.ConfigMap](r, "demo-start", nil) }},
	{name: "the labels of a StatefulSet are removed", do: func(r *Run) {
		if s := r.statefulSet(naming.Store); s != nil {
			s = s.DeepCopy()
			s.Labels = nil
			r.API.Replace(s, false)
		}
	}},
	{
		name: "a store's program is killed", stopsMembers: true,
		do: func(r *Run) { r.World.CrashProgram("demo-store-0") },
	},
	{name: "a PD's program is killed", stopsMembers: true, do: func(r *Run) { r.World.CrashProgram("demo-pd-0") }},
}

// deleteHighestPod deletes the pod that scaling removes next, and that an upgrade restarts first.
func deleteHighestPod(r *Run, c naming.Component) {
	if s := r.statefulSet(c); s != nil {
		deleteObject[corev1.Pod](r, naming.Pod(sim.Cluster, c, *s.Spec.Replicas-1), nil)
	}
}

// deleteObject deletes an object, if it exists.
func deleteObject[T any, P interface {
	*T
	metav1.Object
	runtime.Object
}](r *Run, name string, propagation *metav1.DeletionPropagation) {
	if o := sim.Read[T, P](r.API, sim.Namespace, name); o != nil {
		r.API.Delete(o, metav1.DeleteOptions{PropagationPolicy: propagation})
	}
}

// Somebody changes the cluster by hand at each write. The cluster ends in the same state as undisturbed,
// although objects may be created more often.
func TestManualChanges(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "by hand", w, 200)
		c.fullShare, c.compareEndOnly, c.mayDiffer = 6, !w.StopsMembers, w.StopsMembers
		for _, x := range c.undisturbed.Writes {
			for _, d := range manualChanges {
				c.try(manualChangeAt(x.N, d))
			}
		}
		c.logSummary()
	})
}

// The quota of pods is exhausted for a minute at each write. The cluster becomes ready later. Unused volumes
// may have received labels by then, and a PD that was never ready may have been replaced once.
func TestPodQuotaExceeded(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		c := newCampaign(t, "refused", w, 20)
		c.fullShare, c.mayDiffer = 4, true
		for _, x := range c.undisturbed.Writes {
			c.try(manualChangeAt(x.N, manualChange{
				name: "the quota of pods is used up", do: func(r *Run) { r.World.RefusePods(time.Minute) },
			}))
		}
		c.logSummary()
	})
}

func manualChangeAt(n int, d manualChange) Fault {
	struck := false
	return Fault{
		Name: fmt.Sprintf("%s at write %d", d.name, n), StopsMembers: d.stopsMembers,
		MayColocateMembers: d.mayColocateMembers,
		Write: func(_ *Run, _ int, w Write) Verdict {
			struck = struck || w.N == n
			return Verdict{}
		},
		EachSecond: func(r *Run) {
			if struck {
				struck, n = false, -1
				d.do(r)
			}
		},
	}
}
