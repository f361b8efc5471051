// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package capture_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// fixture is a settled cluster with three stores in a Kubernetes in memory.
type fixture struct {
	cluster *v1alpha1.CellCluster
	fakes   *FakeDependencies
	pd      *pdsim.PD
	more    []runtime.Object
	// forbidden are the resources that the user may not list.
	forbidden []string
}

func newFixture(t *testing.T) *fixture {
	c := Cluster("demo", Bootstrapped)
	f := &fixture{cluster: c, fakes: Settled(c), pd: NewPD(c)}
	for i := range 3 {
		f.fakes.Add(Node(fmt.Sprintf("node-%d", i)))
	}
	AddStores(t, f.pd, c, 3)
	return f
}

func (f *fixture) clients() capture.Clients {
	kube := kubefake.NewClientset(append(f.fakes.Objects(), f.more...)...)
	for _, resource := range f.forbidden {
		kube.PrependReactor("list", resource, func(a clienttesting.Action) (bool, runtime.Object, error) {
			return true, nil, apierrors.NewForbidden(a.GetResource().GroupResource(), "", errors.New("no rule"))
		})
	}
	return capture.Clients{
		Kube: kube, Cells: cellsfake.NewSimpleClientset(f.cluster), Now: Now,
		PD: func([]corev1.Pod) pdapi.Factory { return PDFactory(f.pd) },
	}
}

func (f *fixture) read(t *testing.T) *capture.Capture {
	t.Helper()
	c, err := capture.Read(t.Context(), f.clients(), Namespace, "demo")
	require.NoError(t, err)
	return c
}

// nextOperation returns the name of the first operation that has something to do in a capture.
func nextOperation(t *testing.T, captured *capture.Capture) string {
	t.Helper()
	c, err := captured.Observe()
	require.NoError(t, err)
	for _, o := range cellcluster.Operations(pd.NewMemberManager(nil), store.NewMemberManager(nil)) {
		if o.Decide(c) != nil {
			return o.Name
		}
	}
	if err := c.CheckHealth(); err != nil {
		return err.Error()
	}
	return ""
}

// What is observed from a capture leads to the same decisions as what the operator observes.
func TestObserve(t *testing.T) {
	f := newFixture(t)
	assert.Empty(t, nextOperation(t, f.read(t)), "the cluster is settled and healthy")

	f.fakes.Add(Pod(f.cluster, naming.Store, 1, Ready, Outdated, AtLocation("default", "node-1")))
	captured := f.read(t)
	assert.Equal(t, "UpgradeStore", nextOperation(t, captured))
	assert.Empty(t, captured.Unread)

	c, err := captured.Observe()
	require.NoError(t, err)
	want := f.fakes.Observe(f.cluster, captured.PD)
	assert.Equal(t, want.Store, c.Store)
	assert.Equal(t, want.Nodes, c.Nodes)
	assert.Equal(t, want.Services, c.Services)
}

// A capture is the same after it was written and read back.
func TestWriteAndLoad(t *testing.T) {
	f := newFixture(t)
	f.fakes.Add(Pod(f.cluster, naming.Store, 1, Ready, Outdated, AtLocation("default", "node-1")))
	for name, breakPD := range map[string]func(){"PD answers": func() {}, "no PD leads": f.pd.ExpireLeaderLease} {
		t.Run(name, func(t *testing.T) {
			breakPD()
			c := f.read(t)
			var first, second bytes.Buffer
			require.NoError(t, c.Write(&first))
			loaded, err := capture.Load(bytes.NewReader(first.Bytes()))
			require.NoError(t, err)
			require.NoError(t, loaded.Write(&second))
			assert.Equal(t, first.String(), second.String())
			assert.Equal(t, nextOperation(t, c), nextOperation(t, loaded))
			assert.Equal(t, errors.Is(c.PD.Err, pdapi.ErrNoLeader), errors.Is(loaded.PD.Err, pdapi.ErrNoLeader))
		})
	}
	_, err := capture.Load(bytes.NewBufferString("kind: Pod"))
	assert.ErrorContains(t, err, "no capture")
}

// What cannot be read is named with its reason, and the rest is there.
func TestUnread(t *testing.T) {
	f := newFixture(t)
	f.forbidden = []string{"nodes", "deployments"}
	f.pd.SetAllModes(pdsim.Panicking)
	captured := f.read(t)
	assert.Contains(t, captured.WhyUnread("nodes"), "you may not list nodes; ask for a ClusterRole")
	assert.Contains(t, captured.WhyUnread("deployments"),
		"you may not list deployments in namespace ns; ask for a Role")
	assert.Contains(t, captured.WhyUnread("PD"), "PD has no leader")
	assert.Empty(t, captured.WhyUnread("pods"))
	c, err := captured.Observe()
	require.NoError(t, err)
	assert.Len(t, c.Store.Pods(), 3)
	assert.Empty(t, c.Nodes, "the operator takes nodes, volumes and storage classes together")
}

// Events about pods of the past are kept, and those about a cluster whose name begins alike are not.
func TestUnrelatedEvents(t *testing.T) {
	f := newFixture(t)
	related := []string{"demo", "demo-pd", "demo-store-7", "demo-proxy-7d9f", "demo-proxy-7d9f-x2k4"}
	for _, name := range append([]string{"demo-2", "demo-2-pd", "demo-2-store-0", "demo-2-proxy-7d9f-x2k4", "demo-x"},
		related...) {
		f.more = append(f.more, &corev1.Event{
			ObjectMeta:     metav1.ObjectMeta{Namespace: Namespace, Name: "about-" + name},
			InvolvedObject: corev1.ObjectReference{Name: name},
		})
	}
	f.more = append(f.more, &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: Namespace, Name: "demo-2-pd", Labels: naming.Labels("demo-2", naming.PD),
		},
	})
	var kept []string
	for _, e := range f.read(t).Events {
		kept = append(kept, e.InvolvedObject.Name)
	}
	assert.ElementsMatch(t, related, kept)
}

func TestClusterUnreadable(t *testing.T) {
	clients := newFixture(t).clients()
	_, err := capture.Read(t.Context(), clients, Namespace, "other")
	assert.True(t, apierrors.IsNotFound(err))

	cells := cellsfake.NewSimpleClientset()
	cells.PrependReactor("get", "cellclusters", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewGenericServerResponse(404, "get",
			schema.GroupResource{Resource: "cellclusters"}, "demo", "404 page not found", 0, true)
	})
	clients.Cells = cells
	_, err = capture.Read(t.Context(), clients, Namespace, "demo")
	assert.ErrorIs(t, err, capture.ErrNoCRD)
}

// A store that is lost is known to be lost even if PD's leader has never heard of it, since the status shows for how
// long the leader has led.
func TestLeaderIsNotNew(t *testing.T) {
	f := newFixture(t)
	f.pd.StopStore(f.pd.StoreInfos()[2].ID)
	require.NoError(t, f.pd.Elect("demo-pd-1"))
	f.pd.Tick()
	c, err := f.read(t).Observe()
	require.NoError(t, err)
	assert.ErrorContains(t, c.CheckStoresKnown(), "has just become the leader")

	written := metav1.NewTime(Now().Add(-10 * time.Minute))
	f.cluster.ManagedFields = []metav1.ManagedFieldsEntry{{
		Manager: naming.FieldManager, Subresource: "status", Time: &written,
	}}
	f.cluster.Status.PD.Leader = "demo-pd-1"
	for _, s := range f.pd.StoreInfos() {
		if f.cluster.Status.Store.Stores == nil {
			f.cluster.Status.Store.Stores = map[string]v1alpha1.Store{}
		}
		f.cluster.Status.Store.Stores[fmt.Sprint(s.ID)] = v1alpha1.Store{State: v1alpha1.StoreUp}
	}
	c, err = f.read(t).Observe()
	require.NoError(t, err)
	assert.NoError(t, c.CheckStoresKnown())
	assert.Equal(t, 10*time.Minute, c.Store.Member(2).NotReportingFor)

	// While the operator replaces the store, it keeps writing the status.
	written = metav1.NewTime(Now().Add(-time.Minute))
	f.cluster.ManagedFields[0].Time = &written
	f.cluster.Status.Store.FailureStores = map[string]v1alpha1.FailureMember{
		fmt.Sprint(f.pd.StoreInfos()[2].ID): {PodName: "demo-store-2", Since: &written},
	}
	c, err = f.read(t).Observe()
	require.NoError(t, err)
	assert.Len(t, store.FailoverCandidates(c), 1)
}

// The operator's flags decide what it sees.
func TestFindOperator(t *testing.T) {
	deployment := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "cell-admin", Name: "cell-controller-manager", Labels: map[string]string{
				naming.LabelName: naming.OperatorName, naming.LabelComponent: "controller-manager",
				"app.kubernetes.io/version": "v0.1.0",
			},
		},
	}
	deployment.Status.ReadyReplicas = 1
	deployment.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{
		"--launcher-image=cell-operator:2", "--drain-taints=a,b", "--cluster-resources=false", "--namespaces=ns,other",
	}}}
	f := newFixture(t)
	assert.Nil(t, f.read(t).Operator)

	f.more = []runtime.Object{deployment}
	captured := f.read(t)
	assert.Equal(t, &capture.Operator{
		Namespace: "cell-admin", Deployment: "cell-controller-manager", Version: "v0.1.0", Ready: true,
		LauncherImage: "cell-operator:2", DrainTaints: []string{"a", "b"}, Namespaces: []string{"ns", "other"},
	}, captured.Operator)
	c, err := captured.Observe()
	require.NoError(t, err)
	assert.Equal(t, "cell-operator:2", c.LauncherImage)
	assert.Empty(t, c.Nodes)

	deployment.Spec.Template.Spec.Containers[0].Args[3] = "--namespaces=other"
	assert.Nil(t, f.read(t).Operator, "the operator watches other namespaces")
}
