// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// A user decides to keep the claims after all. The cluster is deleted as soon as status.observedGeneration
// shows that the edit is carried out, or after a minute if it never does.
func TestChangeToRetainedClaims(t *testing.T) {
	refused := apierrors.NewInternalError(errors.New("etcdserver: leader changed"))
	tests := map[string]struct {
		before func(*Run)
		// resource is the kind of object whose first patch fails.
		resource string
		follows  bool
	}{
		"all goes well":                    {func(*Run) {}, "", true},
		"the write to a claim fails once":  {func(*Run) {}, "persistentvolumeclaims", true},
		"the write to a volume fails once": {func(*Run) {}, "persistentvolumes", true},
		"the cluster is paused": {
			func(r *Run) { r.EditSpec(func(s *spec) { s.Paused = true }) }, "", false,
		},
		"PD has begun anew":                    {changeClusterID, "", false},
		"PD has begun anew, and a write fails": {changeClusterID, "persistentvolumeclaims", false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRun(t, &Workload{Name: "retain", Spec: func(s *spec) {
					s.PersistentVolumeClaimRetentionPolicy = &v1alpha1.ClaimRetentionPolicy{
						WhenDeleted: v1alpha1.DeleteClaims,
					}
					s.PVReclaimPolicy = corev1.PersistentVolumeReclaimDelete
				}})
				r.op = r.startOperator()
				defer func() { r.op.stop() }()
				r.createCluster()
				if !r.advanceUntil(startupLimit, r.IsReady) {
					t.Fatal("the cluster does not come up")
				}
				test.before(r)
				r.advance(5)
				failed := test.resource == ""
				r.armFault(Fault{Name: "retain", Write: func(_ *Run, _ int, w Write) Verdict {
					if failed || w.Verb != "patch" || w.Resource != test.resource {
						return Verdict{}
					}
					failed = true
					return Fail(refused)
				}})
				r.EditSpec(func(s *spec) {
					s.PersistentVolumeClaimRetentionPolicy.WhenDeleted = v1alpha1.RetainClaims
					s.PVReclaimPolicy = corev1.PersistentVolumeReclaimRetain
				})
				followed := func() bool { return r.Cluster().Status.ObservedGeneration == r.Cluster().Generation }
				for began := time.Now(); !followed() && time.Since(began) < time.Minute; synctest.Wait() {
					time.Sleep(10 * time.Millisecond)
				}
				if followed() != test.follows {
					t.Errorf("observedGeneration follows: %v", followed())
				}
				if !failed {
					t.Error("nothing was written that could fail")
				}
				r.checkVolumesAreRetained()
				r.API.Delete(r.Cluster(), metav1.DeleteOptions{})
				r.advance(60)
				if n := len(sim.ReadAll[corev1.PersistentVolumeClaim](r.API, sim.Namespace)); n != 6 {
					t.Errorf("%d of 6 claims are left", n)
				}
			})
		})
	}
}

// A user deletes a claim by mistake, and keeps its volume while the pod still holds the claim.
func TestVolumeOfDeletedClaimIsRetained(t *testing.T) {
	runAtRest(t, &Workload{
		Name: "retain", MaxSpares: 1, Spec: func(s *spec) { s.PVReclaimPolicy = corev1.PersistentVolumeReclaimDelete },
	}, func(r *Run) {
		deleteObject[corev1.PersistentVolumeClaim](r, "data-demo-store-1", nil)
		r.advance(1) // or the operator may see the edit before the deletion
		r.EditSpec(func(s *spec) { s.PVReclaimPolicy = corev1.PersistentVolumeReclaimRetain })
		r.advance(1)
		r.checkVolumesAreRetained()
	})
}

func (r *Run) checkVolumesAreRetained() {
	for _, v := range sim.ReadAll[corev1.PersistentVolume](r.API, "") {
		if v.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimRetain {
			r.T.Errorf("volume %s would go with its claim", v.Name)
		}
	}
}

// changeClusterID makes the status remember another PD cluster than the one that answers.
func changeClusterID(r *Run) {
	c := r.Cluster().DeepCopy()
	c.Status.ClusterID = "dead"
	r.API.Replace(c, false)
}
