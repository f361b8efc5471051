// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pd_test

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// notReadyNode returns a node that does not respond. stuckOnDeadNode puts a pod there that should have ended
// an hour ago.
func notReadyNode() *corev1.Node {
	n := Node("dead")
	n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	return n
}

func stuckOnDeadNode(p *corev1.Pod) {
	OnNode("dead")(p)
	p.DeletionTimestamp = &metav1.Time{Time: Now().Add(-time.Hour)}
}

// longNotReady makes a PD unready for the last 6 minutes.
func longNotReady(p *corev1.Pod) {
	Age(time.Hour)(p)
	Running(p)
	for i := range p.Status.Conditions {
		p.Status.Conditions[i].LastTransitionTime = metav1.NewTime(Now().Add(-6 * time.Minute))
	}
}

func brieflyNotReady(p *corev1.Pod) {
	longNotReady(p)
	for i := range p.Status.Conditions {
		p.Status.Conditions[i].LastTransitionTime = metav1.NewTime(Now().Add(-time.Minute))
	}
}

func replacementRequested(p *corev1.PersistentVolumeClaim) {
	p.Annotations[naming.AnnotationReplace] = "true"
}

func withUID(uid types.UID) func(*corev1.PersistentVolumeClaim) {
	return func(p *corev1.PersistentVolumeClaim) { p.UID = uid }
}

// createdWithPod makes a claim as old as a pod with longNotReady.
func createdWithPod(claim *corev1.PersistentVolumeClaim) {
	var p corev1.Pod
	p.Annotations, p.Labels = map[string]string{}, map[string]string{}
	longNotReady(&p)
	claim.CreationTimestamp = p.CreationTimestamp
}

func terminatingClaim(p *corev1.PersistentVolumeClaim) {
	now := metav1.NewTime(Now())
	p.DeletionTimestamp, p.Finalizers = &now, []string{"kubernetes.io/pvc-protection"}
}

// withoutMember removes the member of an ordinal from PD's list. memberNotStarted makes it one that has never
// run.
func withoutMember(ordinal int) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		s.Members = append(s.Members[:ordinal:ordinal], s.Members[ordinal+1:]...)
	}
}

func memberNotStarted(ordinal int) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		s.Members[ordinal].ClientURLs, s.Members[ordinal].Name = nil, ""
	}
}

// replacedPD returns the PD whose volume is to be deleted now, or "".
func replacedPD(c *observed.Cluster) string {
	for _, name := range []string{"ReplacePD", "ReplacePDOnRequest"} {
		if step := operation(name).Decide(c); step != nil && step.Action == "DeleteVolumeClaim" {
			return step.Target()
		}
	}
	return ""
}

// Tests whether demo-pd-1 is replaced.
func TestDecideReplacement(t *testing.T) {
	tests := map[string]struct {
		pds   int32
		pod   PodModifier
		other PodModifier
		store PodModifier
		claim func(*corev1.PersistentVolumeClaim)
		state []StateModifier
		spec  func(*v1alpha1.CellCluster)
		want  bool
	}{
		"all is well":      {},
		"down for a while": {pod: brieflyNotReady},
		"gone for long":    {pod: longNotReady, want: true},
		"gone, and disabled": {
			pod: longNotReady, spec: func(cc *v1alpha1.CellCluster) { cc.Spec.PD.Failover.Enabled = new(false) },
		},
		"gone, and none is allowed": {
			pod:  longNotReady,
			spec: func(cc *v1alpha1.CellCluster) { cc.Spec.PD.Failover.MaxFailoverCount = new(int32(0)) },
		},
		"gone, and PD has no leader":    {pod: longNotReady, state: []StateModifier{Unreachable}},
		"gone, and another is not well": {pod: longNotReady, other: brieflyNotReady},
		"gone, its node is dead, and another runs an old spec": {
			pod: stuckOnDeadNode, other: func(p *corev1.Pod) { Ready(p); Outdated(p) }, want: true,
		},
		"gone, and it runs an old spec": {pod: func(p *corev1.Pod) { longNotReady(p); Outdated(p) }},
		"gone, its new spec is well, and others run an old": {
			pod: longNotReady, other: func(p *corev1.Pod) { Ready(p); Outdated(p) }, want: true,
		},
		"gone, its new spec ends it, and others run an old": {pod: func(p *corev1.Pod) {
			longNotReady(p)
			p.Status.ContainerStatuses[0].State.Running.StartedAt = metav1.NewTime(Now().Add(-time.Minute))
		}, other: func(p *corev1.Pod) { Ready(p); Outdated(p) }},
		"gone, its new spec does not start, and others run an old": {
			pod:   func(p *corev1.Pod) { longNotReady(p); p.Status.ContainerStatuses = nil },
			other: func(p *corev1.Pod) { Ready(p); Outdated(p) },
		},
		"gone, its new spec may be why, and it is new itself": {
			pod: longNotReady, claim: createdWithPod, other: func(p *corev1.Pod) { Ready(p); Outdated(p) },
		},
		"gone, and it does not start": {pod: func(p *corev1.Pod) { longNotReady(p); p.Status.ContainerStatuses = nil }},
		"gone, and its volume is lost": {pod: func(p *corev1.Pod) { longNotReady(p); p.Status.ContainerStatuses = nil },
			claim: func(p *corev1.PersistentVolumeClaim) { p.Status.Phase = corev1.ClaimLost }, want: true},
		"one of two": {pds: 2, pod: longNotReady},
		"never started": {
			pod:   func(p *corev1.Pod) { longNotReady(p); p.Status.ContainerStatuses = nil },
			state: []StateModifier{memberNotStarted(1)},
		},
		"never started, and asked for": {
			pod: func(p *corev1.Pod) { longNotReady(p); p.Status.ContainerStatuses = nil }, claim: replacementRequested,
			state: []StateModifier{memberNotStarted(1)}, want: true,
		},
		"runs, and never joined":         {pod: longNotReady, state: []StateModifier{memberNotStarted(1)}, want: true},
		"its claim was deleted":          {claim: terminatingClaim, want: true},
		"asked for":                      {claim: replacementRequested, want: true},
		"asked for, others are not well": {claim: replacementRequested, other: brieflyNotReady},
		"asked for, a store may be evicted": {
			claim: replacementRequested, store: func(p *corev1.Pod) { p.Labels[naming.LabelEvictable] = "true" },
		},
		"asked for one of two": {pds: 2, claim: replacementRequested},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			if test.pds > 0 {
				cc.Spec.PD.Replicas = test.pds
			}
			f := replacementFakes(t, cc, nil, test.pod, test.other, test.claim, test.spec)
			f.Add(notReadyNode())
			if test.store != nil {
				f.Add(Pod(cc, naming.Store, 0, Ready, test.store))
			}
			c := f.Observe(cc, PDState(cc, append([]StateModifier{Stores(3)}, test.state...)...))
			assert.Equal(t, test.want, replacedPD(c) == "demo-pd-1")
		})
	}
}

// A replacement is recorded until the PD works again.
func TestOngoingReplacement(t *testing.T) {
	tests := map[string]struct {
		pod      PodModifier
		claim    func(*corev1.PersistentVolumeClaim)
		state    []StateModifier
		replicas int32
		ongoing  bool
	}{
		"it fails":              {pod: longNotReady, ongoing: true},
		"PD is unknown":         {state: []StateModifier{Unreachable}, ongoing: true},
		"it has recovered":      {},
		"it runs, by request":   {claim: replacementRequested, ongoing: true},
		"its volume is deleted": {claim: terminatingClaim, ongoing: true},
		"it is no member":       {pod: longNotReady, state: []StateModifier{withoutMember(1)}, ongoing: true},
		"it has not joined":     {state: []StateModifier{memberNotStarted(1)}, ongoing: true},
		"it has been removed":   {pod: longNotReady, replicas: 1},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			recorded := &desired.PDReplacement{Pod: "demo-pd-1", Member: 0xa1, Claim: "old"}
			c := replacementFakes(t, cc, recorded, test.pod, nil, test.claim, nil).Observe(cc,
				PDState(cc, append([]StateModifier{Stores(3)}, test.state...)...))
			got := pd.OngoingReplacement(c, cmp.Or(test.replicas, 3))
			if test.ongoing {
				assert.Equal(t, recorded, got)
			} else {
				assert.Nil(t, got)
			}
		})
	}
}

// The last PD is replaced like any other if it has been added and does not join.
func TestUnjoinedPDIsReplaced(t *testing.T) {
	never := func(p *corev1.Pod) { longNotReady(p); p.Status.ContainerStatuses = nil }
	for name, test := range map[string]struct {
		pod   PodModifier
		claim func(*corev1.PersistentVolumeClaim)
		want  string
	}{
		"it has not started":           {pod: never},
		"it has not, and is asked for": {pod: never, claim: replacementRequested, want: "demo-pd-2"},
		"it runs, and does not join": {
			pod: longNotReady, claim: func(p *corev1.PersistentVolumeClaim) { p.Labels[naming.LabelMemberID] = "a2" },
			want: "demo-pd-2",
		},
		"it is new, and does not join": {pod: longNotReady, claim: createdWithPod},
		"it has just started":          {pod: brieflyNotReady},
	} {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped)
			f := Settled(c)
			f.Add(Pod(c, naming.PD, 2, test.pod), Claim(c, naming.PD, 2, func(p *corev1.PersistentVolumeClaim) {
				if test.claim != nil {
					test.claim(p)
				}
			}))
			assert.Equal(t, test.want, replacedPD(f.Observe(c, PDState(c, Stores(3), memberNotStarted(2)))))
		})
	}
}

// Tests the steps of a replacement, depending on what is observed.
func TestDecideReplacementStep(t *testing.T) {
	noted := &desired.PDReplacement{Pod: "demo-pd-1", Member: 0xa1, Claim: "old"}
	newMemberID := func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Members[1].ID = 0xb1 }
	tests := map[string]struct {
		noted   *desired.PDReplacement
		pod     PodModifier
		other   PodModifier
		claim   func(*corev1.PersistentVolumeClaim)
		state   []StateModifier
		do      manager.Action
		message string // "" for no step
	}{
		"nothing to do": {},
		"its volume and its pod go": {
			pod: longNotReady, do: "DeleteVolumeClaim",
			message: "replacing PD demo-pd-1: deleting its volume claim and its pod",
		},
		"its volume goes, and it runs": {
			noted: noted, pod: longNotReady, claim: terminatingClaim, do: "DeleteVolumeClaim",
			message: "deleting its volume claim and its pod",
		},
		"both are going": {
			noted: noted, pod: Terminating, claim: terminatingClaim, message: "waiting until its pod has ended",
		},
		"both go, and that is not noted": {
			pod: Terminating, claim: terminatingClaim, do: "DeleteVolumeClaim",
			message: "deleting its volume claim and its pod",
		},
		"its member goes": {
			noted: noted, pod: longNotReady, claim: withUID("new"), do: "RemoveMember",
			message: "removing PD demo-pd-1, which has stopped, from the members",
		},
		"gone, while a store is away": {
			noted: noted, pod: longNotReady, state: []StateModifier{SetStore(2, NotReporting)}, do: "DeleteVolumeClaim",
			message: "deleting its volume claim",
		},
		"not while another is not well": {noted: noted, pod: longNotReady, other: brieflyNotReady},
		"its member has gone": {
			noted: noted, pod: longNotReady, claim: withUID("new"), state: []StateModifier{withoutMember(1)},
			do: "AddMember", message: "adding PD demo-pd-1 to the members",
		},
		"added while another is not well": {
			noted: noted, pod: longNotReady, claim: withUID("new"), other: brieflyNotReady,
			state:   []StateModifier{withoutMember(1)},
			message: "waiting to add PD demo-pd-1: all other PDs must be healthy, and PD demo-pd-2 is not",
		},
		"no member, and its volume goes": {
			pod: longNotReady, claim: terminatingClaim, state: []StateModifier{withoutMember(1)},
			do: "DeleteVolumeClaim", message: "deleting its volume claim and its pod",
		},
		"added": {
			noted: noted, pod: brieflyNotReady, claim: withUID("new"),
			state:   []StateModifier{memberNotStarted(1), newMemberID},
			message: "adding PD demo-pd-1: waiting until it has joined",
		},
		"it came back":                   {noted: noted},
		"it came back with its old data": {noted: noted, claim: withUID("new")},
		"PD is unknown":                  {noted: noted, pod: longNotReady, state: []StateModifier{Unreachable}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped)
			c := replacementFakes(t, cc, test.noted, test.pod, test.other, test.claim, nil).Observe(cc,
				PDState(cc, append([]StateModifier{Stores(3)}, test.state...)...))
			step := operation("ReplacePD").Decide(c)
			if test.message == "" {
				assert.Nil(t, step)
				return
			}
			require.NotNil(t, step)
			assert.Equal(t, v1alpha1.ReasonReplacing, step.Type)
			assert.Equal(t, "demo-pd-1", step.Target())
			assert.Equal(t, test.do, step.Action, step.Message)
			assert.Contains(t, step.Message, test.message)
		})
	}
}

// replacementFakes returns a settled cluster with the given demo-pd-1, its claim and the last PD.
func replacementFakes(t *testing.T, c *v1alpha1.CellCluster, noted *desired.PDReplacement, pod, other PodModifier,
	claim func(*corev1.PersistentVolumeClaim), spec func(*v1alpha1.CellCluster)) *FakeDependencies {
	t.Helper()
	f := Settled(c)
	last := c.Spec.PD.Replicas - 1
	modify := []func(*corev1.PersistentVolumeClaim){withUID("old")}
	if claim != nil {
		modify = append(modify, claim)
	}
	f.Add(Claim(c, naming.PD, 1, modify...))
	if other != nil && last > 1 {
		f.Add(Pod(c, naming.PD, last, Ready, other))
	}
	if pod != nil {
		f.Add(Pod(c, naming.PD, 1, Ready, pod))
	}
	var members []startplan.PDMember
	for i := range c.Spec.PD.Replicas {
		members = append(members, desired.PDMember(c, i))
	}
	start, err := desired.StartConfigMap(c, startplan.Membership{State: startplan.ClusterExisting, Members: members},
		noted)
	require.NoError(t, err)
	f.Add(start)
	if spec != nil {
		spec(c)
	}
	return f
}
