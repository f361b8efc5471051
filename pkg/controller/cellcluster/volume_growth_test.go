// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// The claims of the stores request more than their volumes have. Until the volumes have grown, the cluster is
// not ready and says what it waits for.
func TestNotReadyUntilVolumesGrow(t *testing.T) {
	type conditions = []corev1.PersistentVolumeClaimCondition
	for name, test := range map[string]struct {
		conditions conditions
		says       string
		restarts   int
	}{
		"the driver takes its time": {says: "waiting for the storage driver"},
		"the driver refuses": {
			conditions: conditions{{
				Type: corev1.PersistentVolumeClaimControllerResizeError, Status: corev1.ConditionTrue,
				Message: "it is attached",
			}},
			says: "it is attached",
		},
		"a restart has been in vain": {
			conditions: conditions{{
				Type: corev1.PersistentVolumeClaimFileSystemResizePending, Status: corev1.ConditionTrue,
			}},
			says: "see the events of the pod", restarts: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.createSettledCluster("demo", func(c *v1alpha1.CellCluster) {
					c.Spec.Store.StorageClassName, c.Spec.Store.Requests = new("csi"), volumeRequest("1Gi")
				})
				before := s.podUIDs(naming.Store)
				s.setStoreCapacity("1Gi", nil)
				s.runFor(5 * time.Second)
				s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Store.Requests = volumeRequest("100Gi") })
				s.runFor(5 * time.Second)
				for i := range test.conditions {
					test.conditions[i].LastTransitionTime = metav1.Now()
				}
				s.setStoreCapacity("1Gi", test.conditions)
				s.runFor(time.Minute)
				assert.Equal(t, before, s.podUIDs(naming.Store), "a file system may grow in use")
				assert.False(t, s.hasCondition("demo", v1alpha1.ConditionReady))
				s.runFor(20 * time.Minute)
				assert.False(t, s.hasCondition("demo", v1alpha1.ConditionReady),
					"the stores have 1Gi, and the spec asks for 100Gi")
				assert.Contains(t, s.getCluster("demo").Status.Message, test.says)
				restarts := 0
				for name, uid := range s.podUIDs(naming.Store) {
					if before[name] != uid {
						restarts++
					}
				}
				assert.Equal(t, test.restarts, restarts)
				s.setStoreCapacity("100Gi", nil)
				s.runUntil(time.Minute, "demo is Ready", func() bool {
					return s.hasCondition("demo", v1alpha1.ConditionReady)
				})
			}, func(s *simulation) {
				class := ct.StorageClass("csi")
				class.AllowVolumeExpansion = new(true)
				_, err := s.OtherKube.StorageV1().StorageClasses().Create(t.Context(), class, metav1.CreateOptions{})
				require.NoError(t, err)
			})
		})
	}
}

// volumeRequest returns a request for volumes of a size.
func volumeRequest(size string) *v1alpha1.ResourceRequirement {
	return &v1alpha1.ResourceRequirement{Storage: new(resource.MustParse(size))}
}

// setStoreCapacity sets the capacity and the conditions of all store claims.
func (s *simulation) setStoreCapacity(size string, conditions []corev1.PersistentVolumeClaimCondition) {
	s.t.Helper()
	claims := s.OtherKube.CoreV1().PersistentVolumeClaims(ct.Namespace)
	all, err := claims.List(s.t.Context(), metav1.ListOptions{})
	require.NoError(s.t, err)
	for i := range all.Items {
		p := &all.Items[i]
		if !strings.Contains(p.Name, "store") {
			continue
		}
		p.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Conditions: conditions,
			Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(size)}}
		_, err := claims.UpdateStatus(s.t.Context(), p, metav1.UpdateOptions{})
		require.NoError(s.t, err)
	}
}
