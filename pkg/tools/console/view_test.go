// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

func TestHealth(t *testing.T) {
	const (
		ready       = v1alpha1.ConditionReady
		available   = v1alpha1.ConditionAvailable
		progressing = v1alpha1.ConditionProgressing
	)
	notAvailable := func(c *v1alpha1.CellCluster) {
		c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{
			Type: available, Status: metav1.ConditionFalse,
		})
	}
	for name, test := range map[string]struct {
		conditions []string
		change     func(*v1alpha1.CellCluster)
		want       Health
	}{
		"settled":    {conditions: []string{ready, available}, want: Well},
		"no report":  {want: Unseen},
		"upgrade":    {conditions: []string{available, progressing}, want: Working},
		"node drain": {conditions: []string{ready, available, progressing}, want: Working},
		"a store is lost": {
			conditions: []string{available, progressing, v1alpha1.ConditionDegraded}, want: Degraded,
		},
		"the spec cannot be met": {conditions: []string{available, v1alpha1.ConditionStalled}, want: Degraded},
		"clients get no answers": {
			conditions: []string{v1alpha1.ConditionDegraded}, change: notAvailable, want: NotServing,
		},
		"paused": {conditions: []string{ready, available}, change: ct.Paused, want: Paused},
		"paused, and a store is lost": {
			conditions: []string{available, v1alpha1.ConditionDegraded}, change: ct.Paused, want: Degraded,
		},
		"suspended": {conditions: []string{ready}, change: func(c *v1alpha1.CellCluster) {
			c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{
				Type: v1alpha1.ConditionAvailable, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonSuspended,
			})
		}, want: Suspended},
		"updates wait for a window": {
			conditions: []string{available, progressing},
			change:     func(c *v1alpha1.CellCluster) { c.Status.Phase = v1alpha1.PhaseWaiting }, want: Waiting,
		},
		"being deleted": {conditions: []string{available}, change: ct.BeingDeleted, want: Working},
		"created, serves nobody so far": {
			conditions: []string{progressing},
			change:     func(c *v1alpha1.CellCluster) { notAvailable(c); c.Status.Phase = v1alpha1.PhaseCreating },
			want:       Working,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := ct.Cluster("demo")
			setConditions(c, test.conditions...)
			if test.change != nil {
				test.change(c)
			}
			assert.Equal(t, test.want, healthOf(c))
		})
	}
}

func TestOverviewBeginsWithTheMostUrgent(t *testing.T) {
	ready := func(string) *capture.Operator { return &capture.Operator{Ready: true} }
	well, lost, busy, other := ct.Cluster("a"), ct.Cluster("z"), ct.Cluster("b"), ct.Cluster("c")
	setConditions(well, v1alpha1.ConditionReady)
	setConditions(other, v1alpha1.ConditionReady)
	setConditions(lost, v1alpha1.ConditionDegraded)
	setConditions(busy, v1alpha1.ConditionProgressing)
	var names []string
	o := overviewOf([]*v1alpha1.CellCluster{other, well, lost, busy}, ready)
	for _, c := range o.Clusters {
		names = append(names, c.Name)
	}
	assert.Equal(t, []string{"z", "b", "a", "c"}, names)
	assert.Empty(t, o.Note)
}

// What the operator last reported says little while no operator works.
func TestOverviewWithoutOperator(t *testing.T) {
	for want, operator := range map[string]*capture.Operator{
		"No operator manages namespace ns": nil,
		"The operator has no ready pod":    {Namespace: "cell-admin", Deployment: "cell-controller-manager"},
	} {
		o := overviewOf([]*v1alpha1.CellCluster{ct.Cluster("a"), ct.Cluster("b")}, func(string) *capture.Operator {
			return operator
		})
		assert.Contains(t, o.Note, want)
	}
}

// The console shows what kubectl cell shows, though it reads from caches.
func TestSameAsKubectl(t *testing.T) {
	f := newFixture(t)
	s, _ := f.start(t)
	read, err := capture.Read(t.Context(), f.clients(), ct.Namespace, "demo")
	require.NoError(t, err)
	cached := s.cache.Capture(ct.Namespace, "demo", ct.Now())
	require.NoError(t, cached.AskPD(t.Context(), f.options.PD))

	view, err := clusterOf(t.Context(), cached)
	require.NoError(t, err)
	status, err := cli.StatusOf(t.Context(), read, cli.DevelopmentVersion)
	require.NoError(t, err)
	assert.Equal(t, status, view.Status)
	assert.Len(t, view.Status.Members, 8)
	assert.Empty(t, view.Status.Notes, "nobody has to install another version of anything")
	explanation, err := cli.ExplanationOf(t.Context(), read, cli.DevelopmentVersion)
	require.NoError(t, err)
	assert.Equal(t, explanation, view.Explanation)

	edit := cli.SpecEdit{Patch: []byte(`{"spec": {"store": {"image": "store:2"}}}`)}
	want, err := cli.PlanOf(t.Context(), capture.Clients{}, read, edit)
	require.NoError(t, err)
	have, err := s.makePlan(t.Context(), cached, edit, nil)
	require.NoError(t, err)
	assert.Equal(t, want, have)
	assert.NotEmpty(t, have.Steps)
}

// The page calls things what kubectl cell calls them.
func TestSameWordsAsKubectl(t *testing.T) {
	items := []string{"x"}
	text := &strings.Builder{}
	e := cli.Explanation{
		Operation: &cli.Operation{Blocked: items}, Waits: items, Problems: items, Facts: items, Recent: items,
	}
	require.NoError(t, e.WriteText(text))
	require.NoError(t, (&plan.Plan{RestsOn: items}).WriteText(text))
	headings := regexp.MustCompile(`(?m)^(.+):$`).FindAllStringSubmatch(text.String(), -1)
	require.Len(t, headings, 6)

	var scripts []byte
	for _, name := range []string{"page/cluster.js", "page/plan.js"} {
		script, err := page.ReadFile(name)
		require.NoError(t, err)
		scripts = append(scripts, script...)
	}
	for _, heading := range headings {
		assert.Contains(t, string(scripts), "'"+heading[1]+"'")
	}
}

func TestNodeTroubles(t *testing.T) {
	silent, cordoned, unused := ct.Node("silent"), ct.Node("cordoned"), ct.Node("unused")
	silent.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	cordoned.Spec.Unschedulable, unused.Spec.Unschedulable = true, true
	c := &capture.Capture{Nodes: []corev1.Node{*silent, *cordoned, *unused, *ct.Node("good")}}
	for _, name := range []string{"silent", "cordoned", "good"} {
		c.Pods = append(c.Pods, corev1.Pod{Spec: corev1.PodSpec{NodeName: name}})
	}
	assert.Equal(t, map[string]string{"silent": "does not answer", "cordoned": "cordoned"}, nodeTroubles(c))
}
