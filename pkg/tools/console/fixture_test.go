// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"fmt"
	"maps"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubefake "k8s.io/client-go/kubernetes/fake"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// fixture is a settled cluster with three stores in a Kubernetes in memory, and a console.
type fixture struct {
	cluster *v1alpha1.CellCluster
	kube    *kubefake.Clientset
	cells   *cellsfake.Clientset
	options Options
}

func newFixture(t *testing.T) *fixture {
	c := ct.Cluster("demo", ct.Bootstrapped)
	c.Status.Phase, c.Status.ObservedGeneration = v1alpha1.PhaseNormal, c.Generation
	setConditions(c, v1alpha1.ConditionReady, v1alpha1.ConditionAvailable)
	fakes, pd := ct.Settled(c), ct.NewPD(c)
	ct.AddStores(t, pd, c, 3)
	for i := range int32(3) {
		zone, node := string(rune('a'+i)), fmt.Sprintf("node-%d", i)
		n := ct.Node(node, corev1.LabelTopologyZone, zone)
		n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
		fakes.Add(n, ct.Pod(c, naming.Store, i, ct.Ready, ct.AtLocation(zone, node)))
	}
	operator := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "cell-admin", Name: "cell-controller-manager", Labels: maps.Clone(capture.OperatorLabels),
		},
	}
	operator.Labels["app.kubernetes.io/version"], operator.Status.ReadyReplicas = "v0.1.0", 1
	f := &fixture{
		cluster: c, kube: kubefake.NewClientset(append(fakes.Objects(), operator)...),
		cells: cellsfake.NewSimpleClientset(c),
	}
	f.options = Options{
		Kube: f.kube, Cells: f.cells, ClusterResources: true, OperatorNamespace: "cell-admin", Now: ct.Now,
		PD: func([]corev1.Pod) pdapi.Factory { return ct.PDFactory(pd) },
	}
	return f
}

func setConditions(c *v1alpha1.CellCluster, kinds ...string) {
	c.Status.Conditions = nil
	for _, kind := range kinds {
		c.Status.Conditions = append(c.Status.Conditions, metav1.Condition{
			Type: kind, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonAsExpected,
		})
	}
}

// start runs a console that has read everything, and returns its address.
func (f *fixture) start(t *testing.T) (*Server, string) {
	t.Helper()
	s, err := New(f.options)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Run(ctx)
	}()
	served := httptest.NewServer(s.Handler(ctx))
	t.Cleanup(func() {
		cancel()
		served.Close()
		<-done
	})
	require.Eventually(t, s.Ready, 10*time.Second, time.Millisecond)
	return s, served.URL
}

// clients are those of kubectl cell.
func (f *fixture) clients() capture.Clients {
	return capture.Clients{Kube: f.kube, Cells: f.cells, PD: f.options.PD, Now: f.options.Now}
}
