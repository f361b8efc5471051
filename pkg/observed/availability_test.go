// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// A volume counts as lost only if that is certain.
func TestIsVolumeLost(t *testing.T) {
	on := func(key, value string) *corev1.VolumeNodeAffinity {
		return &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{
				Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{value},
			}}}}}}
	}
	local, zonal := on(corev1.LabelHostname, "node-1"), on(corev1.LabelTopologyZone, "a")
	silent := Node("node-1")
	silent.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	elsewhere := Node("node-0")
	elsewhere.Labels = map[string]string{corev1.LabelHostname: "host-0"}
	tests := map[string]struct {
		pod      PodModifier
		affinity *corev1.VolumeNodeAffinity
		node     *corev1.Node // node-1, or nil if it no longer exists
		other    *corev1.Node
		phase    corev1.PersistentVolumeClaimPhase
		want     bool
	}{
		"its node is well": {
			pod: OnNode("node-1"), affinity: local, node: Node("node-1"), other: Node("node-0"),
			phase: corev1.ClaimBound,
		},
		"its node does not answer": {
			pod: OnNode("node-1"), affinity: local, node: silent, other: Node("node-0"), phase: corev1.ClaimBound,
			want: true,
		},
		"its node does not, and the volume can move": {
			pod: OnNode("node-1"), affinity: zonal, node: silent, other: Node("node-0"), phase: corev1.ClaimBound,
		},
		"no node takes it": {
			pod: Unschedulable("no room"), affinity: local, node: Node("node-1"), other: Node("node-0"),
			phase: corev1.ClaimBound,
		},
		"the volume's node does not answer": {
			pod: Unschedulable("no room"), affinity: local, node: silent, other: Node("node-0"),
			phase: corev1.ClaimBound, want: true,
		},
		"the volume's node is gone": {
			pod: Unschedulable("no room"), affinity: local, other: Node("node-0"), phase: corev1.ClaimBound, want: true,
		},
		"nodes have other names than hosts": {
			pod: Unschedulable("no room"), affinity: local, other: elsewhere, phase: corev1.ClaimBound,
		},
		"the volume is in a zone": {
			pod: Unschedulable("no room"), affinity: zonal, other: Node("node-0"), phase: corev1.ClaimBound,
		},
		"the claim has lost it": {
			pod: OnNode("node-1"), affinity: local, node: Node("node-1"), other: Node("node-0"),
			phase: corev1.ClaimLost, want: true,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo")
			f := NewFakeDependencies(test.other, Pod(cc, naming.PD, 0, OnNode("node-0")),
				Pod(cc, naming.PD, 1, test.pod),
				Claim(cc, naming.PD, 1, func(p *corev1.PersistentVolumeClaim) { p.Status.Phase = test.phase }),
				&corev1.PersistentVolume{
					ObjectMeta: metav1.ObjectMeta{Name: "pv-pd-1"},
					Spec:       corev1.PersistentVolumeSpec{NodeAffinity: test.affinity},
				})
			if test.node != nil {
				f.Add(test.node)
			}
			c := f.Observe(cc, nil)
			assert.Equal(t, test.want, c.IsVolumeLost(c.PD.Member(1)))
		})
	}
}

// A pod cannot start again if its node is cordoned and its volume is local to that node.
func TestCannotReschedule(t *testing.T) {
	in := func(key string, values ...string) corev1.NodeSelectorTerm {
		return corev1.NodeSelectorTerm{
			MatchExpressions: []corev1.NodeSelectorRequirement{{
				Key: key, Operator: corev1.NodeSelectorOpIn, Values: values,
			}},
		}
	}
	reached := func(terms ...corev1.NodeSelectorTerm) *corev1.VolumeNodeAffinity {
		return &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: terms}}
	}
	field := corev1.NodeSelectorTerm{MatchFields: in("metadata.name", "node-1").MatchExpressions}
	tests := map[string]struct {
		open     bool
		affinity *corev1.VolumeNodeAffinity
		want     bool
	}{
		"by its host name":        {affinity: reached(in(corev1.LabelHostname, "node-1")), want: true},
		"by a driver's own label": {affinity: reached(in("topology.example.com/node", "node-1")), want: true},
		"by the node's name":      {affinity: reached(field), want: true},
		"the node is open":        {open: true, affinity: reached(in(corev1.LabelHostname, "node-1"))},
		"in a zone":               {affinity: reached(in(corev1.LabelTopologyZone, "a"))},
		"from two nodes":          {affinity: reached(in(corev1.LabelHostname, "node-1", "node-2"))},
		"from another as well": {
			affinity: reached(in(corev1.LabelHostname, "node-1"), in(corev1.LabelHostname, "node-2")),
		},
		"from everywhere": {},
		"no term at all":  {affinity: reached()},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo")
			node := Node("node-1")
			node.Spec.Unschedulable = !test.open
			f := NewFakeDependencies(node, Pod(cc, naming.Store, 0, OnNode("node-1")), Claim(cc, naming.Store, 0),
				&corev1.PersistentVolume{
					ObjectMeta: metav1.ObjectMeta{Name: "pv-store-0"},
					Spec:       corev1.PersistentVolumeSpec{NodeAffinity: test.affinity}})
			c := f.Observe(cc, nil)
			assert.Equal(t, test.want, c.CheckReschedulable(c.Store.Member(0)) != nil)
		})
	}
}
