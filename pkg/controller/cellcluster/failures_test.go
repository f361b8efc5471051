// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

func (s *simulation) demoPD() *pdsim.PD { return s.kubernetes.elasticell["demo"].pd }

// conditionReason returns the reason of a condition of demo, or "" if the condition is not True.
func (s *simulation) conditionReason(condition string) string {
	c := meta.FindStatusCondition(s.getCluster("demo").Status.Conditions, condition)
	if c == nil || c.Status != metav1.ConditionTrue {
		return ""
	}
	return c.Reason
}

// assertOnlyStatusWrites checks that the operator wrote nothing but the status, and at most that often.
func (s *simulation) assertOnlyStatusWrites(most int) {
	s.t.Helper()
	writes := s.takeWrites()
	for _, w := range writes {
		assert.Equal(s.t, "update cellclusters/status demo", w)
	}
	assert.LessOrEqual(s.t, len(writes), most)
}

// If PD answers with garbage or errors, or not at all, the operator reports that and does nothing else.
func TestUnhealthyPD(t *testing.T) {
	for name, mode := range map[string]pdsim.Mode{
		"panicking": pdsim.Panicking, "garbage": pdsim.Garbage, "silent": pdsim.Unresponsive,
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.createSettledCluster("demo")
				s.demoPD().SetAllModes(mode)
				s.runUntil(3*time.Minute, "the status reports the problem", func() bool {
					return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonPDUnknown
				})
				c := meta.FindStatusCondition(s.getCluster("demo").Status.Conditions, v1alpha1.ConditionAvailable)
				assert.Equal(t, metav1.ConditionUnknown, c.Status)
				s.ResetRequests()
				if mode != pdsim.Panicking { // here etcd is healthy but PD has no leader, which a restart cures
					s.idleFor(time.Minute)
					s.assertOnlyStatusWrites(3)
				}
				s.demoPD().SetAllModes(pdsim.Healthy)
				s.runUntil(2*time.Minute, "the cluster is Ready again", func() bool {
					return s.hasCondition("demo", v1alpha1.ConditionReady)
				})
			})
		})
	}
}

// PD has lost its data and formed a new cluster. The operator writes nothing, whatever PD answers.
func TestPDWithAnotherClusterID(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo")
		e := s.kubernetes.elasticell["demo"]
		s.farm.Remove(e.pd)
		fresh := pdsim.New(pdsim.Config{
			ClusterID: 0xdead, Members: []string{"demo-pd-0", "demo-pd-1", "demo-pd-2"}, Now: time.Now,
			ClientURL: func(name string) string {
				ordinal, _ := naming.Ordinal(name)
				return "http://" + e.podIP(naming.PD, ordinal) + ":2379"
			},
		})
		s.farm.Add(fresh)
		e.halted = true
		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Proxy.Replicas = new(int32(3)) })
		s.runUntil(2*time.Minute, "the status reports the problem", func() bool {
			return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonPDClusterChanged
		})
		for _, call := range fresh.Calls() {
			assert.Equal(t, "GET", call.Method)
		}
		s.ResetRequests()
		s.idleFor(time.Minute)
		s.assertOnlyStatusWrites(1)
		assert.Equal(t, "c1", s.getCluster("demo").Status.ClusterID)
		assert.Contains(t, s.getCluster("demo").Status.Message, "PD's cluster ID is dead, but was c1")
	})
}

// An image that cannot be pulled is reported in one line. Correcting the spec is all it takes to recover.
func TestRecoveryFromBadImage(t *testing.T) {
	tests := map[string]func(c *v1alpha1.CellClusterSpec, image string){
		"pd":    func(c *v1alpha1.CellClusterSpec, image string) { c.PD.Image = image },
		"store": func(c *v1alpha1.CellClusterSpec, image string) { c.Store.Image = image },
		"proxy": func(c *v1alpha1.CellClusterSpec, image string) { c.Proxy.Image = image },
	}
	for name, set := range tests {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.kubernetes.badImages["bad:1"] = true
				s.createCluster("demo", func(c *v1alpha1.CellCluster) { set(&c.Spec, "bad:1") })
				s.runUntil(2*time.Minute, "the status reports the problem", func() bool {
					return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonPodFailing
				})
				assert.Contains(t, s.getCluster("demo").Status.Message,
					"container "+name+": ErrImagePull: no such image")
				assert.EqualValues(t, "Degraded", s.getCluster("demo").Status.Phase)
				s.runFor(70 * time.Second) // by now the claims are labelled with IDs
				s.ResetRequests()
				s.idleFor(time.Minute)
				s.assertOnlyStatusWrites(0)
				s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { set(c, name+":2") })
				s.runUntil(5*time.Minute, "demo is Ready", func() bool {
					return s.hasCondition("demo", v1alpha1.ConditionReady)
				})
			})
		})
	}
}

func TestUnschedulablePods(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.kubernetes.unschedulable["demo"] = true
		s.createCluster("demo")
		s.runUntil(time.Minute, "the status reports the problem", func() bool {
			return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonUnschedulable
		})
		assert.Contains(t, s.getCluster("demo").Status.Message, " cannot be scheduled: ")
		s.kubernetes.unschedulable["demo"] = false
		s.runUntil(2*time.Minute, "demo is Ready", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
	})
}

// A foreign object has a name that the cluster needs. The operator reports the conflict, leaves the object
// alone, and continues once it is gone.
func TestNameConflict(t *testing.T) {
	simulate(t, func(s *simulation) {
		services := s.OtherKube.CoreV1().Services(ct.Namespace)
		theirs, err := services.Create(t.Context(), &corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Namespace: ct.Namespace, Name: "demo-pd"},
			Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort},
		}, metav1.CreateOptions{FieldManager: "kubectl-create"})
		require.NoError(t, err)
		s.createCluster("demo")
		s.runUntil(2*time.Minute, "the status reports the problem", func() bool {
			return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonNameConflict
		})
		assert.Contains(t, s.getCluster("demo").Status.Message,
			"Service demo-pd exists but does not belong to this cluster")
		live, err := services.Get(t.Context(), "demo-pd", metav1.GetOptions{})
		require.NoError(t, err)
		assert.Equal(t, theirs, live)
		require.NoError(t, services.Delete(t.Context(), "demo-pd", metav1.DeleteOptions{}))
		s.runUntil(5*time.Minute, "demo is Ready", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
	})
}

// Failing writes are retried less and less often and reported. The cluster recovers once they succeed.
func TestFailingWrites(t *testing.T) {
	var broken atomic.Bool
	broken.Store(true)
	refuse := func(clienttesting.Action) (bool, runtime.Object, error) {
		return broken.Load(), nil, apierrors.NewForbidden(schema.GroupResource{Resource: "statefulsets"}, "demo-pd",
			errors.New("exceeded quota"))
	}
	simulate(t, func(s *simulation) {
		s.createCluster("demo")
		s.runUntil(2*time.Minute, "the status reports the problem", func() bool {
			return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonWriteFailed
		})
		assert.Contains(t, s.getCluster("demo").Status.Message, "exceeded quota")
		s.idleFor(2 * time.Minute)
		s.ResetRequests()
		s.idleFor(2 * time.Minute)
		attempts := 0
		for _, w := range s.takeWrites() {
			if strings.HasPrefix(w, "patch statefulsets") {
				attempts++
			}
		}
		assert.LessOrEqual(t, attempts, 3, "in two minutes")
		broken.Store(false)
		s.runUntil(5*time.Minute, "demo is Ready", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
		assert.Zero(t, s.controller.queue.NumRequeues(types.NamespacedName{Namespace: ct.Namespace, Name: "demo"}),
			"the next failure begins anew")
	}, func(s *simulation) { s.Kube.PrependReactor("patch", "statefulsets", refuse) })
}

// A PD that cannot start keeps its volume, if a new volume would not help.
func TestFailingPDKeepsItsVolume(t *testing.T) {
	for name, state := range map[string]ct.PodModifier{
		"its volume is attached elsewhere": ct.Waiting("ContainerCreating", ""),
		"its image cannot be pulled":       ct.Waiting("ImagePullBackOff", "503 Service Unavailable"),
		"its program ends":                 ct.Crashing(1, "out of memory"),
		"there is no room":                 ct.Unschedulable("0/3 nodes are available: 3 Insufficient memory."),
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.createSettledCluster("demo")
				s.idleFor(5 * time.Minute) // so that the claim is older than the failure
				pods := s.OtherKube.CoreV1().Pods(ct.Namespace)
				s.demoPD().StopMember("demo-pd-1")
				p, err := pods.Get(t.Context(), "demo-pd-1", metav1.GetOptions{})
				require.NoError(t, err)
				require.NoError(t, pods.Delete(t.Context(), p.Name, metav1.DeleteOptions{}))
				p.ResourceVersion, p.UID, p.CreationTimestamp, p.Status = "", "again", metav1.Now(), corev1.PodStatus{}
				state(p)
				status := p.Status
				p, err = pods.Create(t.Context(), p, metav1.CreateOptions{})
				require.NoError(t, err)
				p.Status = status
				_, err = pods.UpdateStatus(t.Context(), p, metav1.UpdateOptions{})
				require.NoError(t, err)
				s.ResetRequests()
				s.idleFor(6 * time.Minute)
				assert.NotContains(t, s.takeWrites(), "delete persistentvolumeclaims data-demo-pd-1")
				assert.Contains(t, s.getCluster("demo").Status.Message, "demo-pd-1")
			})
		})
	}
}

func TestMissingStorageClass(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createCluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.Store.StorageClassName = new("fast") })
		s.runUntil(time.Minute, "the status reports the problem", func() bool {
			return s.conditionReason(v1alpha1.ConditionDegraded) == v1alpha1.ReasonWaitingForVolume
		})
		assert.Contains(t, s.getCluster("demo").Status.Message, `StorageClass "fast" does not exist`)
		_, err := s.OtherKube.StorageV1().StorageClasses().Create(t.Context(), ct.StorageClass("fast"),
			metav1.CreateOptions{})
		require.NoError(t, err)
		s.runUntil(2*time.Minute, "demo is Ready", func() bool {
			return s.hasCondition("demo", v1alpha1.ConditionReady)
		})
	})
}

// Storage classes are deleted and recreated to change a parameter. Existing volumes are not affected.
func TestDeletedStorageClass(t *testing.T) {
	class := new("gp2")
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo", func(c *v1alpha1.CellCluster) {
			c.Spec.PD.StorageClassName, c.Spec.Store.StorageClassName = class, class
		})
		claims := s.OtherKube.CoreV1().PersistentVolumeClaims(ct.Namespace)
		all, err := claims.List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		for i := range all.Items {
			all.Items[i].Status.Phase = corev1.ClaimBound
			_, err := claims.UpdateStatus(t.Context(), &all.Items[i], metav1.UpdateOptions{})
			require.NoError(t, err)
		}
		require.NoError(t, s.OtherKube.StorageV1().StorageClasses().Delete(t.Context(), *class, metav1.DeleteOptions{}))
		s.runFor(time.Minute)
		assert.True(t, s.hasCondition("demo", v1alpha1.ConditionReady), "nothing is to be made")
		assert.Empty(t, s.getCluster("demo").Status.Message)

		s.editSpec("demo", func(c *v1alpha1.CellClusterSpec) { c.Store.Replicas = 4 })
		s.runFor(time.Minute)
		assert.Equal(t, v1alpha1.ReasonWaitingForVolume, s.conditionReason(v1alpha1.ConditionDegraded))
		assert.Equal(t, `spec.store.storageClassName: StorageClass "gp2" does not exist; create it`,
			s.getCluster("demo").Status.Message)
	}, func(s *simulation) {
		_, err := s.OtherKube.StorageV1().StorageClasses().Create(t.Context(), ct.StorageClass(*class),
			metav1.CreateOptions{})
		require.NoError(t, err)
	})
}

// Volumes that were created by hand share the name of a class, for which no StorageClass object need exist.
func TestVolumesWithoutStorageClass(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.createSettledCluster("demo", func(c *v1alpha1.CellCluster) { c.Spec.Store.StorageClassName = new("manual") })
	}, func(s *simulation) {
		_, err := s.OtherKube.CoreV1().PersistentVolumes().Create(t.Context(), &corev1.PersistentVolume{
			ObjectMeta: metav1.ObjectMeta{Name: "disk-1"},
			Spec:       corev1.PersistentVolumeSpec{StorageClassName: "manual"},
			Status:     corev1.PersistentVolumeStatus{Phase: corev1.VolumeAvailable},
		}, metav1.CreateOptions{})
		require.NoError(t, err)
	})
}
