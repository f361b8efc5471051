// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gitops

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// The states in which tools most easily err. tests/model judges all that a cluster can reach.
func TestJudge(t *testing.T) {
	is := func(kind string, status metav1.ConditionStatus) metav1.Condition {
		return metav1.Condition{Type: kind, Status: status}
	}
	ready, notReady, stalled := is("Ready", "True"), is("Ready", "False"), is("Stalled", "True")
	tests := map[string]struct {
		change  func(*v1alpha1.CellCluster)
		kstatus string
		argo    string
	}{
		"new, with the CRD's default": {
			change:  func(c *v1alpha1.CellCluster) { c.Status = v1alpha1.CellClusterStatus{ObservedGeneration: -1} },
			kstatus: "InProgress", argo: "Progressing",
		},
		"ready": {change: func(*v1alpha1.CellCluster) {}, kstatus: "Current", argo: "Healthy"},
		"edited since it was ready": {
			change: func(c *v1alpha1.CellCluster) { c.Generation++ }, kstatus: "InProgress", argo: "Progressing",
		},
		"busy": {
			change:  func(c *v1alpha1.CellCluster) { c.Status.Conditions = []metav1.Condition{notReady} },
			kstatus: "InProgress", argo: "Progressing",
		},
		"stalled": {
			change:  func(c *v1alpha1.CellCluster) { c.Status.Conditions = []metav1.Condition{notReady, stalled} },
			kstatus: "Failed", argo: "Degraded",
		},
		"paused": {
			change: func(c *v1alpha1.CellCluster) { c.Generation++; c.Spec.Paused = true }, kstatus: "InProgress",
			argo: "Suspended",
		},
		"being deleted": {
			change:  func(c *v1alpha1.CellCluster) { c.DeletionTimestamp = &metav1.Time{Time: time.Now()} },
			kstatus: "Terminating",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := &v1alpha1.CellCluster{ObjectMeta: metav1.ObjectMeta{Name: "demo", Generation: 3}}
			c.Status = v1alpha1.CellClusterStatus{ObservedGeneration: 3, Conditions: []metav1.Condition{ready}}
			test.change(c)
			v, err := Judge(c)
			require.NoError(t, err)
			assert.Equal(t, test.kstatus, v.KStatus.String())
			assert.Equal(t, test.argo, v.Argo)
			assert.True(t, v.Agrees())
		})
	}
	assert.False(t, Verdict{KStatus: "Failed", Argo: "Progressing"}.Agrees())
}
