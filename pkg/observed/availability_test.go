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
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{value}}}}}}}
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
		"its node is well":                           {OnNode("node-1"), local, Node("node-1"), Node("node-0"), corev1.ClaimBound, false},
		"its node does not answer":                   {OnNode("node-1"), local, silent, Node("node-0"), corev1.ClaimBound, true},
		"its node does not, and the volume can move": {OnNode("node-1"), zonal, silent, Node("node-0"), corev1.ClaimBound, false},
		"no node takes it":                           {Unschedulable("no room"), local, Node("node-1"), Node("node-0"), corev1.ClaimBound, false},
		"the volume's node does not answer":          {Unschedulable("no room"), local, silent, Node("node-0"), corev1.ClaimBound, true},
		"the volume's node is gone":                  {Unschedulable("no room"), local, nil, Node("node-0"), corev1.ClaimBound, true},
		"nodes have other names than hosts":          {Unschedulable("no room"), local, nil, elsewhere, corev1.ClaimBound, false},
		"the volume is in a zone":                    {Unschedulable("no room"), zonal, nil, Node("node-0"), corev1.ClaimBound, false},
		"the claim has lost it":                      {OnNode("node-1"), local, Node("node-1"), Node("node-0"), corev1.ClaimLost, true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo")
			f := NewFakeDependencies(test.other, Pod(cc, naming.PD, 0, OnNode("node-0")), Pod(cc, naming.PD, 1, test.pod),
				Claim(cc, naming.PD, 1, func(p *corev1.PersistentVolumeClaim) { p.Status.Phase = test.phase }),
				&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv-pd-1"}, Spec: corev1.PersistentVolumeSpec{NodeAffinity: test.affinity}})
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
		return corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}}}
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
		"by its host name":        {false, reached(in(corev1.LabelHostname, "node-1")), true},
		"by a driver's own label": {false, reached(in("topology.example.com/node", "node-1")), true},
		"by the node's name":      {false, reached(field), true},
		"the node is open":        {true, reached(in(corev1.LabelHostname, "node-1")), false},
		"in a zone":               {false, reached(in(corev1.LabelTopologyZone, "a")), false},
		"from two nodes":          {false, reached(in(corev1.LabelHostname, "node-1", "node-2")), false},
		"from another as well":    {false, reached(in(corev1.LabelHostname, "node-1"), in(corev1.LabelHostname, "node-2")), false},
		"from everywhere":         {false, nil, false},
		"no term at all":          {false, reached(), false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo")
			node := Node("node-1")
			node.Spec.Unschedulable = !test.open
			f := NewFakeDependencies(node, Pod(cc, naming.Store, 0, OnNode("node-1")), Claim(cc, naming.Store, 0), &corev1.PersistentVolume{
				ObjectMeta: metav1.ObjectMeta{Name: "pv-store-0"}, Spec: corev1.PersistentVolumeSpec{NodeAffinity: test.affinity}})
			c := f.Observe(cc, nil)
			assert.Equal(t, test.want, c.CheckReschedulable(c.Store.Member(0)) != nil)
		})
	}
}
