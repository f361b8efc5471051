// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

func notReadyFor(d time.Duration) PodModifier {
	return func(p *corev1.Pod) {
		Age(time.Hour + d)(p)
		Running(p)
		p.Status.Conditions[len(p.Status.Conditions)-1].LastTransitionTime = metav1.NewTime(Now().Add(-d))
	}
}

// Which store may be evicted from a cordoned node.
func TestDecideNodeDrain(t *testing.T) {
	marked := func(ago time.Duration) PodModifier {
		return func(p *corev1.Pod) {
			p.Annotations[naming.AnnotationEvicting] = Now().Add(-ago).UTC().Format(time.RFC3339) + " drain"
		}
	}
	open := func(p *corev1.Pod) { p.Labels[naming.LabelEvictable] = "true" }
	taint := func(key string) func(*corev1.Node) {
		return func(n *corev1.Node) {
			n.Spec.Taints = []corev1.Taint{{Key: key, Effect: corev1.TaintEffectNoSchedule}}
		}
	}
	broken := func(p *corev1.Pod) { Crashing(1, "x")(p) }
	cordon := func(n *corev1.Node) { n.Spec.Unschedulable = true }
	tests := map[string]struct {
		node    func(*corev1.Node)
		open    bool          // all stores have the label
		pod     []PodModifier // of demo-store-1, on the node
		other   []PodModifier // of demo-store-2, elsewhere
		state   []StateModifier
		want    int32 // stores, 3 if 0
		noted   *desired.PDReplacement
		do      manager.Action
		target  string
		message string // "" for no step
	}{
		"no node is cordoned": {},
		"a node is cordoned": {
			node: cordon, do: "Mark", target: "demo-store-1",
			message: "node node-1 is cordoned: moving the leaders away from pod demo-store-1",
		},
		"by cluster-autoscaler": {
			node: taint("ToBeDeletedByClusterAutoscaler"), do: "Mark", target: "demo-store-1",
			message: "moving the leaders away",
		},
		"by Karpenter": {
			node: taint("karpenter.sh/disrupted"), do: "Mark", target: "demo-store-1",
			message: "moving the leaders away",
		},
		"by Karpenter before 1.0": {
			node: taint("karpenter.sh/disruption"), do: "Mark", target: "demo-store-1",
			message: "moving the leaders away",
		},
		"by a tool of the user's": {
			node: taint("example.com/maintenance"), do: "Mark", target: "demo-store-1",
			message: "moving the leaders away",
		},
		"a taint that empties no node": {node: taint("example.com/gpu")},
		"marked": {
			node: cordon, pod: []PodModifier{marked(time.Minute)}, do: "KeepLeadersAway", target: "demo-store-1",
			message: "moving the leaders away",
		},
		"it may go": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Minute)}, do: "KeepLeadersAway",
			target: "demo-store-1", message: "may be evicted; keeping leaders away from it",
		},
		"it may go for ever": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Hour)}, do: "KeepLeadersAway",
			target: "demo-store-1", message: "may be evicted",
		},
		"others have waited for long": {
			node: cordon, open: true, pod: []PodModifier{marked(11 * time.Minute)}, want: 4, do: "Hold",
			target: "demo-store-0", message: "stores may no longer be evicted: no store on a cordoned node",
		},
		"others have begun with it": {
			node: cordon,
			pod: []PodModifier{func(p *corev1.Pod) {
				p.Annotations[naming.AnnotationEvicting] = Now().Format(time.RFC3339) + " remove"
			}},
			want: 2,
		},
		"what others had begun is over": {
			node: cordon,
			pod: []PodModifier{func(p *corev1.Pod) {
				p.Annotations[naming.AnnotationEvicting] = Now().Format(time.RFC3339) + " remove"
			}},
			do: "Mark", target: "demo-store-1", message: "moving",
		},
		"others have their turn": {node: cordon, pod: []PodModifier{marked(11 * time.Minute)}, want: 4},
		"all yield at once": {
			node: cordon, pod: []PodModifier{marked(21 * time.Minute)},
			other: []PodModifier{OnNode("node-1"), marked(11 * time.Minute)}, want: 4,
		},
		"others have had their turn": {
			node: cordon, pod: []PodModifier{marked(21 * time.Minute)}, want: 4, do: "KeepLeadersAway",
			target: "demo-store-1", message: "moving the leaders away",
		},
		"others wait": {
			node: cordon, pod: []PodModifier{marked(time.Minute)}, want: 4, do: "KeepLeadersAway",
			target: "demo-store-1", message: "moving the leaders away",
		},
		"not from bad health": {
			node: cordon, other: []PodModifier{Running}, target: "demo-store-1",
			message: "the eviction of pod demo-store-1: pod demo-store-2 is not ready",
		},
		"PD's pods do not matter": {
			node:  cordon,
			state: []StateModifier{func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Members = s.Members[:2] }},
			do:    "Mark", target: "demo-store-1", message: "moving",
		},
		"PD is unknown": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Minute)}, state: []StateModifier{Unreachable},
			do: "Hold", target: "demo-store-0", message: "stores may no longer be evicted",
		},
		"another store is away": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Minute)}, other: []PodModifier{Running},
			do: "Hold", target: "demo-store-0", message: "may no longer be evicted: pod demo-store-2 is not ready",
		},
		"a PD is being replaced": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Minute)},
			noted: &desired.PDReplacement{Pod: "demo-pd-1"}, do: "Hold", target: "demo-store-0",
			message: "may no longer be evicted: PD demo-pd-1 is being replaced",
		},
		"it is on its way": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Minute), Terminating}, do: "Hold",
			target: "demo-store-0", message: "stores may no longer be evicted",
		},
		"only some are labelled": {
			node: cordon, pod: []PodModifier{marked(time.Minute), open}, do: "KeepLeadersAway", target: "demo-store-1",
			message: "moving the leaders away",
		},
		"another node is cordoned, too": {
			node: cordon, open: true, pod: []PodModifier{marked(time.Minute)}, other: []PodModifier{OnNode("node-1")},
			do: "Hold", target: "demo-store-0", message: "pod demo-store-2 there may still lead cells",
		},
		"it is broken": {
			node: cordon, pod: []PodModifier{marked(time.Minute), broken}, do: "KeepLeadersAway",
			target: "demo-store-1", message: "moving the leaders away",
		},
		"it is broken, and may go": {node: cordon, open: true, pod: []PodModifier{marked(time.Minute), broken}},
		"another is broken, too": {
			node: cordon, pod: []PodModifier{marked(time.Minute), broken}, other: []PodModifier{broken},
		},
		"uncordoned": {
			open: true, pod: []PodModifier{marked(time.Minute)}, do: "Hold", target: "demo-store-0",
			message: "stores may no longer be evicted",
		},
		"the node's own pod has ended": {node: cordon, pod: []PodModifier{Running}, target: ""},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			f := Settled(cc)
			n := Node("node-1")
			if test.node != nil {
				test.node(n)
			}
			f.Add(n)
			labelled := func(*corev1.Pod) {}
			if test.open {
				labelled = open
			}
			f.Add(Pod(cc, naming.Store, 0, Ready, labelled),
				Pod(cc, naming.Store, 1, append([]PodModifier{Ready, labelled}, test.pod...)...),
				Pod(cc, naming.Store, 2, append([]PodModifier{Ready, labelled}, test.other...)...))
			if test.want > 0 {
				cc.Spec.Store.Replicas = test.want
			}
			start, err := desired.StartConfigMap(cc, startplan.Membership{
				State: startplan.ClusterExisting, Members: []startplan.PDMember{desired.PDMember(cc, 0)},
			}, test.noted)
			require.NoError(t, err)
			f.Add(start)
			c := f.Observe(cc, PDState(cc, append([]StateModifier{Stores(3)}, test.state...)...))
			c.DrainTaints = []string{"example.com/maintenance"}
			step := decide("RevokeEviction EvictStore", c)
			if test.message == "" {
				assert.Nil(t, step)
				return
			}
			require.NotNil(t, step)
			assert.Equal(t, v1alpha1.ReasonNodeDrain, step.Type)
			assert.Equal(t, test.do, step.Action, step.Message)
			assert.Equal(t, test.target, step.Target())
			assert.Contains(t, step.Message, test.message)
		})
	}
}
