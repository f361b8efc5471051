// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubefake "k8s.io/client-go/kubernetes/fake"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

var update = flag.Bool("update", false, "write the golden files again")

const testVersion = "v0.1.0"

// fixture is a settled cluster of 3 PDs, 3 stores and 2 proxies on 3 nodes in 3 zones, with an operator.
type fixture struct {
	*ct.FakeDependencies
	cluster  *v1alpha1.CellCluster
	state    *pdstate.Snapshot
	operator *appsv1.Deployment
	more     []runtime.Object
	clients  capture.Clients
}

func newFixture(modify ...func(*v1alpha1.CellCluster)) *fixture {
	c := ct.Cluster("demo", append(modify, ct.Bootstrapped)...)
	c.Status.Phase, c.Status.ObservedGeneration = v1alpha1.PhaseNormal, c.Generation
	for _, kind := range []string{v1alpha1.ConditionReady, v1alpha1.ConditionAvailable} {
		c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{
			Type: kind, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonAsExpected,
		})
	}
	f := &fixture{FakeDependencies: ct.Settled(c), cluster: c, state: ct.PDState(c, ct.Stores(3))}
	for i := range 3 {
		f.Add(ct.Node(fmt.Sprintf("node-%d", i), corev1.LabelTopologyZone, string(rune('a'+i))))
	}
	for i := range int32(3) {
		f.Add(ct.Pod(c, naming.Store, i, ct.Ready, ct.AtLocation(string(rune('a'+i)), fmt.Sprintf("node-%d", i))))
	}
	f.operator = &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "cell-admin", Name: "cell-controller-manager", Labels: map[string]string{
				naming.LabelName: naming.OperatorName, naming.LabelComponent: "controller-manager",
				"app.kubernetes.io/version": testVersion,
			},
		},
	}
	f.operator.Status.ReadyReplicas = 1
	return f
}

// suspend leaves the cluster as it is once it has been suspended.
func (f *fixture) suspend() {
	f.cluster.Spec.Suspend, f.cluster.Status.Phase, f.state = true, v1alpha1.PhaseSuspended, nil
	meta.SetStatusCondition(&f.cluster.Status.Conditions, metav1.Condition{
		Type: v1alpha1.ConditionAvailable, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonSuspended,
	})
	for _, name := range []string{"demo-pd", "demo-store"} {
		s := f.StatefulSets.Get(ct.Namespace, name).DeepCopy()
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, naming.AnnotationSuspended, "3")
		s.Spec.Replicas = new(int32(0))
		f.Add(s)
	}
	d := f.Deployments.Get(ct.Namespace, "demo-proxy").DeepCopy()
	metav1.SetMetaDataAnnotation(&d.ObjectMeta, naming.AnnotationSuspended, "2")
	d.Spec.Replicas = new(int32(0))
	f.Add(d)
	for _, p := range f.Pods.List(ct.Namespace) {
		f.Pods.Remove(p)
	}
}

// read returns a capture with the state of PD that the fixture holds.
func (f *fixture) read(t *testing.T) *capture.Capture {
	t.Helper()
	objects := append(f.Objects(), f.more...)
	if f.operator != nil {
		objects = append(objects, f.operator)
	}
	f.clients = capture.Clients{
		Kube: kubefake.NewClientset(objects...), Cells: cellsfake.NewSimpleClientset(f.cluster), Now: ct.Now,
	}
	c, err := capture.Read(t.Context(), f.clients, ct.Namespace, "demo")
	require.NoError(t, err)
	c.PD = f.state
	return c
}

// assertGolden compares the text of a value with a golden file.
func assertGolden(t *testing.T, name string, v interface{ WriteText(io.Writer) error }) {
	t.Helper()
	var b strings.Builder
	require.NoError(t, v.WriteText(&b))
	file := filepath.Join("testdata", strings.ReplaceAll(name, " ", "-")+".txt")
	if *update {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(b.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, string(want), b.String())
}
