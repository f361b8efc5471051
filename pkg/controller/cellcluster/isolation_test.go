// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// addForeignPD adds the PD of another cluster at the address of demo-pd-0.
func (s *simulation) addForeignPD(pod string) *pdsim.PD {
	e := s.kubernetes.elasticell["demo"]
	other := pdsim.New(pdsim.Config{
		ClusterID: 0xb, Members: []string{pod}, Now: time.Now,
		ClientURL: func(string) string { return "http://" + e.podIP(naming.PD, 0) + ":2379" },
		PeerURL:   func(string) string { return naming.PDMemberURL(0, naming.PDPeerPort) },
	})
	_, err := other.AddStore(pdsim.Store{
		Address:       naming.MemberAddress(naming.Store, 0, naming.StoreRaftPort),
		ClientAddress: naming.MemberAddress(naming.Store, 0, naming.StoreClientPort),
		Zone:          "z", Rack: "r"})
	require.NoError(s.t, err)
	s.farm.Add(other)
	return other
}

// Kubernetes keeps listing the pods of a dead node for minutes, while other pods may already have their
// addresses. The operator must ignore a foreign PD at such an address and write nothing to it, even if its
// cluster has the same name in another namespace.
func TestForeignPDAtOldAddress(t *testing.T) {
	for _, pod := range []string{"other-pd-0", "demo-pd-0"} {
		t.Run(pod+" has it", func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.createSettledCluster("demo")
				s.demoPD().StopMember("demo-pd-0")
				other := s.addForeignPD(pod)
				s.idleFor(10 * time.Second)
				require.NoError(t, s.demoPD().Elect("demo-pd-1"))
				s.idleFor(4 * time.Minute)
				assert.NotZero(t, other.CallCount(), "nobody has asked the neighbour, so this shows nothing")
				for _, call := range other.Calls() {
					assert.Equal(t, "GET", call.Method, "%v", call)
				}
				assert.NotEqual(t, v1alpha1.ReasonPDClusterChanged, s.conditionReason(v1alpha1.ConditionDegraded),
					"two of three members serve")
				assert.Equal(t, "demo-pd-1", s.getCluster("demo").Status.PD.Leader)
			})
		})
		t.Run(pod+" has it while the cluster comes to be", func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.createCluster("demo")
				s.runUntil(time.Minute, "PD has formed", func() bool {
					e := s.kubernetes.elasticell["demo"]
					return e != nil && e.pd != nil
				})
				s.demoPD().StopMember("demo-pd-0")
				other := s.addForeignPD(pod)
				s.idleFor(10 * time.Second)
				for _, call := range other.Calls() {
					assert.Equal(t, "GET", call.Method, "%v", call)
				}
				assert.False(t, s.getCluster("demo").Status.Bootstrapped, "the neighbour is")
				s.farm.Remove(other) // the pod was replaced and has a new address
				require.NoError(t, s.demoPD().StartMember("demo-pd-0"))
				s.farm.Add(s.demoPD())
				s.runUntil(10*time.Minute, "demo is Ready", func() bool {
					return s.hasCondition("demo", v1alpha1.ConditionReady)
				})
			})
		})
	}
}

// runController runs a controller without a simulation until the test ends.
func runController(t *testing.T, ctl *Controller) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer ctl.queue.ShutDown()
		if ctl.Informers.Start(ctx) == nil {
			ctl.Run(ctx)
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

// A namespace may be deleted together with the operator's rights in it. This does not block other namespaces,
// and the namespace is served again once it is back. The test uses real time, since the clock of client-go's
// backoff is shared by all tests.
func TestMissingNamespace(t *testing.T) {
	api := sim.NewAPI()
	var back atomic.Bool
	var refused, others atomic.Int32
	api.Kube, api.Cells = api.Connect(sim.Link{
		Intercept: func(r sim.Request, do func() (runtime.Object, error)) (runtime.Object, error) {
			if r.Namespace == "gone" && !back.Load() {
				return nil, apierrors.NewForbidden(schema.GroupResource{Resource: r.Resource}, "",
					errors.New("there is no such role"))
			}
			return do()
		},
	})
	ctl, err := newTestController(controller.Options{
		Kube: api.Kube, Cells: api.Cells, Events: &ct.Events{}, PD: ct.FarmPDFactory(pdsim.NewFarm()),
		LauncherImage: ct.LauncherImage, Namespaces: []string{ct.Namespace, "gone"},
		WatchFailed: func(namespace string) {
			if namespace == "gone" {
				refused.Add(1)
			} else {
				others.Add(1)
			}
		},
	})
	require.NoError(t, err)
	runController(t, ctl)
	for _, namespace := range []string{ct.Namespace, "gone"} {
		cluster := clusterWithoutDefaults("demo")
		cluster.Namespace = namespace
		_, err = api.OtherCells.DeepfabricV1alpha1().CellClusters(namespace).Create(t.Context(), cluster,
			metav1.CreateOptions{})
		require.NoError(t, err)
	}
	made := func(namespace string) func() bool {
		return func() bool {
			_, err := api.OtherKube.AppsV1().StatefulSets(namespace).Get(t.Context(), "demo-pd", metav1.GetOptions{})
			return err == nil
		}
	}
	require.Eventually(t, made(ct.Namespace), time.Minute, 10*time.Millisecond,
		"nothing is done in the namespace that is there")
	assert.True(t, ctl.Informers.Ready())
	assert.False(t, made("gone")())
	assert.NotZero(t, refused.Load())
	assert.Zero(t, others.Load())
	back.Store(true)
	assert.Eventually(t, made("gone"), 2*time.Minute, 10*time.Millisecond,
		"nothing is done in the namespace that has returned")
}

// panickingManager panics for one cluster.
type panickingManager struct{ fixed atomic.Bool }

func (f *panickingManager) Sync(_ context.Context, c *observed.Cluster) (manager.Result, error) {
	if c.Object.Name == "odd" && !f.fixed.Load() {
		panic("an odd cluster")
	}
	return manager.Result{}, nil
}

func (f *panickingManager) Problems(*observed.Cluster) manager.Result { return manager.Result{} }

// If the operator panics for a cluster, the status says so and the sync is retried. Other clusters are not
// affected.
func TestPanicIsIsolated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, events := sim.NewAPI(), &ct.Events{}
		ctl, err := newTestController(controller.Options{
			Kube: api.Kube, Cells: api.Cells, Events: events, PD: ct.FarmPDFactory(pdsim.NewFarm()),
			LauncherImage: ct.LauncherImage, Workers: 1,
		})
		require.NoError(t, err)
		fault := &panickingManager{}
		ctl.managers.all = append([]manager.Manager{fault}, ctl.managers.all...)
		runController(t, ctl)
		clusters := api.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace)
		for _, name := range []string{"odd", "demo"} {
			_, err := clusters.Create(t.Context(), clusterWithoutDefaults(name), metav1.CreateOptions{})
			require.NoError(t, err)
		}
		made := func(name string) bool {
			time.Sleep(2 * time.Minute)
			synctest.Wait()
			_, err := api.OtherKube.AppsV1().StatefulSets(ct.Namespace).Get(t.Context(),
				name+"-pd", metav1.GetOptions{})
			return err == nil
		}
		degraded := func() *metav1.Condition {
			odd, err := clusters.Get(t.Context(), "odd", metav1.GetOptions{})
			require.NoError(t, err)
			return meta.FindStatusCondition(odd.Status.Conditions, v1alpha1.ConditionDegraded)
		}
		assert.True(t, made("demo"))
		assert.False(t, made("odd"))
		require.NotNil(t, degraded())
		assert.Equal(t, v1alpha1.ReasonOperatorFailed, degraded().Reason)
		assert.Contains(t, degraded().Message, "panic: an odd cluster")

		fault.fixed.Store(true)
		assert.True(t, made("odd"))
		assert.NotEqual(t, v1alpha1.ReasonOperatorFailed, degraded().Reason)
	})
}
