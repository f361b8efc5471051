// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// runAndRecover runs do on a ready cluster, and requires that the cluster recovers.
func runAndRecover(t *testing.T, name string, do func(*Run)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRun(t, &Workload{
			Name: name, Spec: shortPeriods, Begin: func(*Run) {}, StopsMembers: true, MayStopLeaders: true,
		})
		r.op = r.startOperator()
		defer func() { r.op.stop() }()
		r.createCluster()
		require.True(t, r.advanceUntil(startupLimit, r.IsReady), "the cluster does not come up")
		r.advance(30)
		r.armFault(Fault{Name: name, StopsMembers: true})
		do(r)
		require.True(t, r.advanceUntil(startupLimit, r.IsReady), "the cluster does not recover: %s",
			r.Cluster().Status.Message)
	})
}

// A foreign pod has the labels of a PD, mounts a PD's claim and forwards connections to another PD. Meanwhile
// that claim is deleted, and the operator replaces its PD.
func TestStrayPodDuringReplacement(t *testing.T) {
	runAndRecover(t, "stray pod", func(r *Run) {
		p := sim.Read[corev1.Pod](r.API, sim.Namespace, "demo-pd-0").DeepCopy()
		p.ObjectMeta = metav1.ObjectMeta{
			Namespace: p.Namespace, Name: "x-1", Labels: p.Labels, CreationTimestamp: p.CreationTimestamp,
		}
		p.Status.PodIP = "10.9.9.9"
		for i := range p.Spec.Volumes {
			if c := p.Spec.Volumes[i].PersistentVolumeClaim; c != nil {
				c.ClaimName = naming.Claim("demo", naming.PD, 1)
			}
		}
		r.API.Create(p)
		r.World.OverrideHandler(p.Status.PodIP, r.World.PD.Handler("demo-pd-0"))
		r.advance(30)
		assert.Contains(r.T, r.Cluster().Status.Message, "pod x-1 is not part of this cluster but has its labels")
		deleteObject[corev1.PersistentVolumeClaim](r, "data-demo-pd-1", nil) // remains until its pod is gone
		r.advanceUntil(60, func() bool {
			p := sim.Read[corev1.Pod](r.API, sim.Namespace, "demo-pd-1")
			return p == nil || p.DeletionTimestamp != nil
		})
		r.advance(120)
		deleteObject[corev1.Pod](r, "x-1", nil)
	})
}

// A PD of another cluster receives the address of a PD that is still a member.
func TestPodAddressIsReused(t *testing.T) {
	runAndRecover(t, "address given away", func(r *Run) {
		defer r.reusePDAddress()()
		r.advance(240)
	})
}

// reusePDAddress lets a PD of another cluster answer at the address of the first PD. The returned function ends that,
// and checks that the operator wrote nothing to the other PD.
func (r *Run) reusePDAddress() (end func()) {
	p := sim.Read[corev1.Pod](r.API, sim.Namespace, "demo-pd-0")
	if p == nil {
		return func() {}
	}
	other := pdsim.New(pdsim.Config{ClusterID: 0xb, Members: []string{p.Name}, Now: time.Now})
	r.World.OverrideHandler(p.Status.PodIP, other.Handler(p.Name))
	return func() {
		for _, call := range other.Calls() {
			assert.Equal(r.T, "GET", call.Method, "%v", call)
		}
		r.World.OverrideHandler(p.Status.PodIP, nil)
	}
}

const strayPod = "x-1"

// createStrayPod creates a tenant's pod with the labels of a store.
func (r *Run) createStrayPod() {
	labels := naming.SelectorLabels(sim.Cluster, naming.Store)
	labels[naming.LabelManagedBy] = naming.ManagedBy
	r.API.Create(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: sim.Namespace, Name: strayPod, Labels: labels},
		Spec: corev1.PodSpec{
			NodeSelector: map[string]string{"tenant": "x"}, Containers: []corev1.Container{{Name: "x"}},
		},
	})
}
