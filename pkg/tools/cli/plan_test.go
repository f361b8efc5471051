// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// newPlanFixture returns a fixture that goes on in a simulation. Its operator has the flags that the cluster was made
// with, and its nodes take new pods.
func newPlanFixture(modify ...func(*v1alpha1.CellCluster)) *fixture {
	f := newFixture(modify...)
	policy := f.NetworkPolicies.Get(ct.Namespace, naming.NetworkPolicy("demo"))
	_, err := f.NetworkPolicies.Apply(context.Background(), desired.NetworkPolicy(f.cluster, f.operator.Namespace),
		policy)
	if err != nil {
		panic(err) // fakes fail only on request
	}
	f.operator.Spec.Template.Spec.Containers = []corev1.Container{{
		Args: []string{"--launcher-image=" + ct.LauncherImage},
	}}
	for i, zone := range []string{"a", "b", "c"} {
		n := ct.Node("node-"+string(rune('0'+i)), corev1.LabelTopologyZone, zone)
		n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
		f.Add(n)
	}
	return f
}

// refuse makes the API server refuse changes of CellClusters.
func (f *fixture) refuse(answer error) {
	for _, verb := range []string{"create", "update", "patch"} {
		f.clients.Cells.(*cellsfake.Clientset).PrependReactor(verb, "cellclusters",
			func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, answer
			})
	}
}

// Whatever is in the way of a plan, a sentence says so, and what can be planned is.
func TestPlanOf(t *testing.T) {
	resource := schema.GroupResource{Group: v1alpha1.SchemeGroupVersion.Group, Resource: "cellclusters"}
	restarts := []plan.Action{
		plan.WriteObjects, plan.MoveLeaders, plan.RestartPod, plan.MoveLeaders, plan.RestartPod, plan.MoveLeaders,
		plan.RestartPod,
	}
	for name, test := range map[string]struct {
		prepare func(f *fixture)
		answer  error // of the API server, when it is asked to check the edit
		steps   []plan.Action
		says    string // in the plan
		fails   string
	}{
		"nothing in the way": {steps: restarts, says: "the cluster is ready with this spec"},
		"the API server refuses the spec": {
			answer: apierrors.NewInvalid(v1alpha1.GVK().GroupKind(), "demo", nil),
			fails:  `CellCluster.deepfabric.com "demo" is invalid`,
		},
		"no right to change the cluster": {
			answer: apierrors.NewForbidden(resource, "demo", errors.New("you cannot patch it")),
			steps:  restarts, says: "the API server checks it only for those who may change cellclusters: ",
		},
		"no operator": {
			prepare: func(f *fixture) { f.operator = nil },
			steps:   restarts, says: "Install the chart cell-operator",
		},
		"another version of the operator": {
			prepare: func(f *fixture) { f.operator.Labels["app.kubernetes.io/version"] = "v0.0.9" },
			steps:   restarts, says: "Install kubectl-cell v0.0.9",
		},
		"PD does not answer": {
			prepare: func(f *fixture) {
				f.state = ct.PDState(f.cluster, ct.Stores(3), ct.Unreachable)
				f.state.Err = pdapi.ErrNoLeader
			},
			says: "nothing can be planned",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newPlanFixture()
			if test.prepare != nil {
				test.prepare(f)
			}
			c := f.read(t)
			if test.answer != nil {
				f.refuse(test.answer)
			}
			patch, err := ParseAssignments([]string{"spec.store.image=store:2"})
			require.NoError(t, err)
			p, err := PlanOf(t.Context(), f.clients, c, SpecEdit{Patch: patch})
			if test.fails != "" {
				assert.ErrorContains(t, err, test.fails)
				return
			}
			require.NoError(t, err)
			p.Notes = OperatorNotes(c, testVersion)
			var text strings.Builder
			require.NoError(t, p.WriteText(&text))
			assert.Equal(t, append([]plan.Action{}, test.steps...), actions(p), text.String())
			assert.Contains(t, text.String(), test.says)
		})
	}
}

func actions(p *plan.Plan) []plan.Action {
	out := []plan.Action{}
	for _, s := range p.Steps {
		out = append(out, s.Action)
	}
	return out
}

const manifest = `
apiVersion: v1
kind: Namespace
metadata: {name: ns}
---
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata: {name: NAME, namespace: ns}
spec:
  pd: {replicas: 3, image: "pd:1"}
  store: {replicas: 3, image: "store:1"}
  proxy: {replicas: 4, image: "proxy:1"}
`

// A manifest replaces the spec of a cluster, or creates the cluster.
func TestPlanOfManifest(t *testing.T) {
	f := newPlanFixture()
	live := f.read(t)
	m, err := ReadManifest(strings.NewReader(strings.ReplaceAll(manifest, "NAME", "demo")))
	require.NoError(t, err)
	p, err := PlanOf(t.Context(), f.clients, live, SpecEdit{Manifest: m})
	require.NoError(t, err)
	assert.Equal(t, []plan.Action{plan.ScaleProxies}, actions(p))

	m, err = ReadManifest(strings.NewReader(strings.ReplaceAll(manifest, "NAME", "new")))
	require.NoError(t, err)
	f.refuse(apierrors.NewNotFound(schema.GroupResource{Resource: "namespaces"}, "ns"))
	p, err = PlanOf(t.Context(), f.clients, capture.ReadForNew(t.Context(), f.clients, m), SpecEdit{Manifest: m})
	require.NoError(t, err)
	assert.Contains(t, actions(p), plan.AddPods)
	assert.Contains(t, strings.Join(p.RestsOn, "\n"), `namespaces "ns" not found`)
}

func TestReadManifestErrors(t *testing.T) {
	for text, want := range map[string]string{
		"kind: Secret":              "there is no CellCluster",
		manifest + "---" + manifest: "more than one CellCluster",
		"kind: [":                   "did not find expected",
		manifest + "  a: b\n":       `unknown field "a"`,
	} {
		_, err := ReadManifest(strings.NewReader(text))
		assert.ErrorContains(t, err, want)
	}
}

func TestParseAssignments(t *testing.T) {
	patch, err := ParseAssignments([]string{
		"spec.store.replicas=5", "spec.store.image=store:2", "spec.paused=true", "spec.proxy.replicas=null",
	})
	require.NoError(t, err)
	assert.JSONEq(t,
		`{"spec": {"store": {"replicas": 5, "image": "store:2"}, "paused": true, "proxy": {"replicas": null}}}`,
		string(patch))
	for _, wrong := range []string{
		"spec.store.replicas", "spec=5", "metadata.name=a", "store.replicas=5", "spec.store.replicas=", "spec.pd={",
	} {
		_, err := ParseAssignments([]string{wrong})
		assert.Error(t, err, wrong)
	}
}

// A report leads to the same plan as the cluster itself, although it lacks the values of environment variables. The
// operator only writes them again first.
func TestPlanOfReport(t *testing.T) {
	f := newPlanFixture(func(c *v1alpha1.CellCluster) {
		c.Spec.Store.Env = []corev1.EnvVar{{Name: "KEY", Value: "a-secret-value"}}
	})
	c := f.read(t)
	r, err := ReportOf(t.Context(), c, f.clients, noLogs, testVersion)
	require.NoError(t, err)
	var archive bytes.Buffer
	require.NoError(t, r.Write(&archive, "demo", c))
	loaded, err := LoadCapture(&archive)
	require.NoError(t, err)

	for _, edit := range []SpecEdit{{}, {Patch: []byte(`{"spec": {"store": {"image": "store:2"}}}`)}} {
		want, err := PlanOf(t.Context(), capture.Clients{}, c, edit)
		require.NoError(t, err)
		have, err := PlanOf(t.Context(), capture.Clients{}, loaded, edit)
		require.NoError(t, err)
		writes := func(a plan.Action) bool { return a == plan.WriteObjects }
		assert.Equal(t, slices.DeleteFunc(actions(want), writes), slices.DeleteFunc(actions(have), writes))
		assert.Equal(t, plan.Ready, have.End, have.EndMessage)
	}
}

func noLogs(context.Context, string, string, *corev1.PodLogOptions) ([]byte, error) { return nil, nil }

func TestLoadCaptureErrors(t *testing.T) {
	var empty bytes.Buffer
	require.NoError(t, Report{"README.txt": ""}.Write(&empty, "demo", &capture.Capture{}))
	for text, want := range map[string]string{
		empty.String():       "this is no report of a cluster: it has no capture.yaml",
		gzipMagic + "broken": "unpack the report",
		"kind: Pod":          `it has no field "cluster"`,
	} {
		_, err := LoadCapture(strings.NewReader(text))
		assert.ErrorContains(t, err, want)
	}
}

// largeCluster returns a capture of a cluster of 50 stores and 10,000 cells.
func largeCluster(b *testing.B) *capture.Capture {
	const stores, cells = 50, 10_000
	f := newFixture()
	f.cluster = ct.Cluster("demo", ct.Bootstrapped, func(c *v1alpha1.CellCluster) { c.Spec.Store.Replicas = stores })
	f.FakeDependencies = ct.Settled(f.cluster)
	f.state = ct.PDState(f.cluster, ct.Stores(stores))
	f.state.System.CellCount, f.state.Cells = cells, nil
	for i := range uint64(cells) {
		cell := pdapi.Cell{ID: i + 1000}
		for j := range uint64(3) {
			cell.Peers = append(cell.Peers, pdapi.Peer{ID: 10*cell.ID + j, StoreID: (i+j)%stores + 1})
		}
		cell.Leader = &cell.Peers[i%3]
		f.state.Cells = append(f.state.Cells, cell)
	}
	objects := append(f.Objects(), f.operator)
	c, err := capture.Read(b.Context(), capture.Clients{
		Kube: kubefake.NewClientset(objects...), Cells: cellsfake.NewSimpleClientset(f.cluster), Now: ct.Now,
	}, ct.Namespace, "demo")
	require.NoError(b, err)
	c.PD = f.state
	return c
}

// The status of a large cluster must not keep its reader waiting. Reading the cluster takes time, too.
func BenchmarkStatus(b *testing.B) {
	c := largeCluster(b)
	for b.Loop() {
		s, err := StatusOf(b.Context(), c, testVersion)
		require.NoError(b, err)
		require.Len(b, s.Members, 55)
		require.NoError(b, s.WriteText(&bytes.Buffer{}))
	}
	assert.Less(b, b.Elapsed()/time.Duration(b.N), 100*time.Millisecond)
}
