// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

const (
	operatorImage = "deepfabric/cell-operator:v0.1.0"
	// dataPerCell is the size of each replica in bytes.
	dataPerCell = 16 << 20
)

// stage is a simulated Kubernetes with a cell cluster, on which the operator works. Time passes only in step.
type stage struct {
	t        *testing.T
	clock    *clocktesting.FakeClock
	world    *sim.World
	operator *cellcluster.Stepper
	shown    int
	events   int
}

// newStage returns a stage with a ready cluster. Its cells are spread evenly over its stores.
func newStage(t *testing.T, nodes, cells int, modify func(*v1alpha1.CellClusterSpec)) *stage {
	t.Helper()
	c := &capture.Capture{
		At:       time.Now().Truncate(time.Second),
		Cluster:  newCluster("shop", "orders"),
		Operator: &capture.Operator{Namespace: "cell-admin", LauncherImage: operatorImage, ClusterResources: true},
	}
	modify(&c.Cluster.Spec)
	for i := range nodes {
		name, zone := fmt.Sprintf("node-%d", i+1), fmt.Sprintf("eu-%c", 'a'+i%3)
		c.Nodes = append(c.Nodes, corev1.Node{
			ObjectMeta: metav1.ObjectMeta{
				Name: name, Labels: map[string]string{corev1.LabelHostname: name, corev1.LabelTopologyZone: zone},
			},
			Status: corev1.NodeStatus{
				Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			},
		})
	}
	expand := true
	c.StorageClasses = []storagev1.StorageClass{{
		ObjectMeta: metav1.ObjectMeta{
			Name: "standard", Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": "true"},
		},
		Provisioner: "sim", AllowVolumeExpansion: &expand,
	}}
	s := restore(t, c)
	s.world.Cells = cells
	s.advanceUntil(isReady)

	settled, err := capture.Read(t.Context(), capture.Clients{
		Kube: s.world.API.OtherKube, Cells: s.world.API.OtherCells, Now: s.clock.Now, PD: s.pd,
	}, c.Cluster.Namespace, c.Cluster.Name)
	require.NoError(t, err)
	settled.Operator = c.Operator
	spreadCells(settled)
	s = restore(t, settled)
	s.advanceUntil(isReady)
	return s
}

// newCluster returns a cluster of 3 PDs, 3 stores and 2 proxies.
func newCluster(namespace, name string) *v1alpha1.CellCluster {
	proxies := int32(2)
	c := &v1alpha1.CellCluster{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: v1alpha1.Kind},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: "uid-of-the-cluster", Generation: 1},
	}
	c.Spec.PD.Replicas, c.Spec.PD.Image = 3, "pd:1"
	c.Spec.Store.Replicas, c.Spec.Store.Image = 3, "store:1"
	c.Spec.Proxy.Replicas, c.Spec.Proxy.Image = &proxies, "proxy:1"
	return c
}

// restore returns a stage on which a captured cluster goes on.
func restore(t *testing.T, captured *capture.Capture) *stage {
	t.Helper()
	c, err := captured.Observe()
	require.NoError(t, err)
	s := &stage{t: t, clock: clocktesting.NewFakeClock(captured.At)}
	s.world, err = sim.Restore(append(captured.Objects(), captured.Cluster), c, s.clock.Now)
	require.NoError(t, err)
	o := captured.Options()
	o.Kube, o.Cells = s.world.API.Connect(sim.Link{})
	o.Events, o.PD, o.Clock = recorder{s}, s.world.PDClients(nil), s.clock
	s.operator, err = cellcluster.NewStepper(o)
	require.NoError(t, err)
	deployment := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "cell-admin", Name: "cell-controller-manager", Labels: capture.OperatorLabels,
		},
	}
	deployment.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{"--launcher-image=" + operatorImage}}}
	deployment.Status.ReadyReplicas = 2
	s.world.API.Create(deployment)
	return s
}

// spreadCells spreads the replicas and the leaders of all cells evenly over the stores.
func spreadCells(c *capture.Capture) {
	stores := c.PD.Stores
	for i := range stores {
		stores[i].CellCount, stores[i].LeaderCount = 0, 0
	}
	for i := range c.PD.Cells {
		cell := &c.PD.Cells[i]
		for j := range cell.Peers {
			s := &stores[(i+j)%len(stores)]
			cell.Peers[j].StoreID = s.ID
			s.CellCount++
		}
		cell.Leader = &cell.Peers[0]
		stores[i%len(stores)].LeaderCount++
	}
	for i := range stores {
		stores[i].UsedSize = uint64(stores[i].CellCount) * dataPerCell
		stores[i].Available = stores[i].Capacity - min(stores[i].UsedSize, stores[i].Capacity)
	}
}

// pd connects to the PDs of the world.
func (s *stage) pd([]corev1.Pod) pdapi.Factory { return s.world.PDClients(nil) }

// step lets a second pass, and then the operator act.
func (s *stage) step() {
	s.t.Helper()
	s.clock.Step(time.Second)
	s.world.Step()
	require.NoError(s.t, s.world.API.Replay(&s.shown, s.operator))
	_, _ = s.operator.Sync(s.t.Context(), s.world.Cluster()) // it tries again
}

// advanceUntil lets time pass until the cluster is in a state.
func (s *stage) advanceUntil(reached func(*v1alpha1.CellCluster) bool) {
	s.t.Helper()
	for range 3600 {
		if s.step(); reached(s.cluster()) {
			return
		}
	}
	require.Fail(s.t, "the cluster does not get there", "%+v", s.cluster().Status)
}

func (s *stage) cluster() *v1alpha1.CellCluster {
	key := s.world.Cluster()
	return sim.Read[v1alpha1.CellCluster](s.world.API, key.Namespace, key.Name)
}

// edit changes the spec of the cluster.
func (s *stage) edit(change func(*v1alpha1.CellClusterSpec)) {
	next := s.cluster().DeepCopy()
	change(&next.Spec)
	s.world.API.Replace(next, true)
}

func isReady(c *v1alpha1.CellCluster) bool {
	for _, x := range c.Status.Conditions {
		if x.Type == v1alpha1.ConditionReady {
			return x.Status == metav1.ConditionTrue && x.ObservedGeneration == c.Generation
		}
	}
	return false
}

// recorder stores the operator's events.
type recorder struct{ stage *stage }

// Event implements record.EventRecorder.
func (r recorder) Event(o runtime.Object, kind, reason, message string) {
	c, ok := o.(*v1alpha1.CellCluster)
	if !ok {
		return
	}
	r.stage.events++
	now := metav1.NewTime(r.stage.clock.Now())
	r.stage.world.API.Create(&corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: c.Namespace, Name: fmt.Sprintf("%s.%04d", c.Name, r.stage.events)},
		InvolvedObject: corev1.ObjectReference{Kind: v1alpha1.Kind, Namespace: c.Namespace, Name: c.Name, UID: c.UID},
		Type:           kind, Reason: reason, Message: message, FirstTimestamp: now, LastTimestamp: now, Count: 1,
		Source: corev1.EventSource{Component: naming.FieldManager},
	})
}

// Eventf implements record.EventRecorder.
func (r recorder) Eventf(o runtime.Object, kind, reason, format string, args ...any) {
	r.Event(o, kind, reason, fmt.Sprintf(format, args...))
}

// AnnotatedEventf implements record.EventRecorder.
func (r recorder) AnnotatedEventf(o runtime.Object, _ map[string]string, kind, reason, format string, args ...any) {
	r.Event(o, kind, reason, fmt.Sprintf(format, args...))
}
