// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package volume_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// withStoreSize sets the requested size of the stores' volumes.
func withStoreSize(size string) func(*v1alpha1.CellCluster) {
	return func(c *v1alpha1.CellCluster) {
		c.Spec.Store.Requests = &v1alpha1.ResourceRequirement{Storage: new(resource.MustParse(size))}
	}
}

// setExpandable sets whether the storage class of all claims allows expansion.
func setExpandable(f *FakeDependencies, allowed *bool) {
	class := StorageClass("local-storage")
	class.AllowVolumeExpansion = allowed
	f.Add(class)
}

func syncVolumes(t *testing.T, f *FakeDependencies, c *v1alpha1.CellCluster) (manager.Result, error) {
	t.Helper()
	return volume.NewManager(f.Controls).Sync(t.Context(), f.Observe(c, PDState(c, Stores(c.Spec.Store.Replicas))))
}

func requestedSize(f *FakeDependencies, claim string) string {
	size := f.Claims.Get(Namespace, claim).Spec.Resources.Requests[corev1.ResourceStorage]
	return size.String()
}

func TestGrowVolumes(t *testing.T) {
	f := Settled(Cluster("demo", Bootstrapped, withStoreSize("1Gi")))
	setExpandable(f, new(true))
	c := Cluster("demo", Bootstrapped, withStoreSize("2Gi"))

	r, err := syncVolumes(t, f, c)
	require.NoError(t, err)
	assert.Empty(t, r.Problems)
	assert.Equal(t, []string{
		"resize PersistentVolumeClaim data-demo-store-0", "resize PersistentVolumeClaim data-demo-store-1",
		"resize PersistentVolumeClaim data-demo-store-2",
	}, f.Writes())
	assert.Equal(t, "2Gi", requestedSize(f, "data-demo-store-1"))
	assert.Equal(t,
		[]manager.Cause{{Reason: v1alpha1.ReasonWaitingForVolume, Message: "growing the store volumes to 2Gi"}},
		r.Waits, "not ready before that is done")
	assert.Equal(t, []string{"Normal Resized: Requested 2Gi for 3 store volume claims"}, f.Events.All())

	f.Reset()
	r, err = syncVolumes(t, f, c)
	require.NoError(t, err)
	assert.Equal(t, []string{"delete alone StatefulSet demo-store"}, f.Writes(), "then the template of new claims")
	assert.Len(t, r.Waits, 1)
	assert.Len(t, f.Pods.List(Namespace), 8, "nobody stops")

	f.Reset()
	f.ApplyWorkloads(c)
	f.Reset()
	r, err = syncVolumes(t, f, c)
	require.NoError(t, err)
	assert.Empty(t, f.Writes(), "and that is all")
	assert.Empty(t, r.Waits)
}

func TestGrowthObstacles(t *testing.T) {
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumeclaims"}, "x",
		errors.New("only dynamically provisioned pvc can be resized"))
	claim := func(ordinal int32, modify ...func(*corev1.PersistentVolumeClaim)) func(*FakeDependencies) {
		return func(f *FakeDependencies) {
			f.Add(Claim(Cluster("demo", withStoreSize("1Gi")), naming.Store, ordinal, modify...))
		}
	}
	tests := map[string]struct {
		stand   func(*FakeDependencies)
		writes  []string
		problem string
		err     string
	}{
		"the class does not allow it": {
			stand:   func(f *FakeDependencies) { setExpandable(f, new(false)) },
			problem: "StorageClass local-storage of volume claim data-demo-store-0 does not allow expansion",
		},
		"the class does not say": {
			stand: func(f *FakeDependencies) { setExpandable(f, nil) }, problem: "does not allow expansion",
		},
		"the class is not known: it is tried": {
			stand: func(f *FakeDependencies) { f.Claims.SetError(controltest.Resize, forbidden) },
			problem: "spec.store.requests.storage: volume claim data-demo-store-0 cannot grow; " +
				"raise the quota, allow expansion in the StorageClass, or restore the old size",
		},
		"without a class": {
			stand: claim(0, func(p *corev1.PersistentVolumeClaim) { p.Spec.StorageClassName = new("") }),
			writes: []string{
				"resize PersistentVolumeClaim data-demo-store-1", "resize PersistentVolumeClaim data-demo-store-2",
			},
			problem: "volume claim data-demo-store-0 cannot grow without a StorageClass",
		},
		"not bound yet": {
			stand: claim(1, func(p *corev1.PersistentVolumeClaim) { p.Status.Phase = corev1.ClaimPending }),
			writes: []string{
				"resize PersistentVolumeClaim data-demo-store-0", "resize PersistentVolumeClaim data-demo-store-2",
			},
		},
		"one write fails, the others are done": {
			stand: func(f *FakeDependencies) {
				f.Claims.SetError(controltest.Resize, errors.New("etcd is gone")).After(2)
			},
			writes: []string{
				"resize PersistentVolumeClaim data-demo-store-0", "resize PersistentVolumeClaim data-demo-store-1",
			},
			err: "etcd is gone",
		},
		"all writes fail": {
			stand: func(f *FakeDependencies) { f.Claims.SetError(controltest.Resize, errors.New("etcd is gone")) },
			err:   "etcd is gone",
		},
		"a removed store's does not grow, nor one on its way out": {
			stand: func(f *FakeDependencies) {
				claim(2, Retired)(f)
				claim(1, func(p *corev1.PersistentVolumeClaim) { p.DeletionTimestamp = &metav1.Time{Time: Now()} })(f)
			},
			writes: []string{"resize PersistentVolumeClaim data-demo-store-0"},
		},
		"those that are greater stay": {
			stand:  func(f *FakeDependencies) { claim(0, OfSize("5Gi"))(f); claim(1, OfSize("2048Mi"))(f) },
			writes: []string{"resize PersistentVolumeClaim data-demo-store-2"},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			// Repeat the test, since messages must not depend on the order of a map.
			for range 5 {
				f := Settled(Cluster("demo", Bootstrapped, withStoreSize("1Gi")))
				test.stand(f)
				r, err := syncVolumes(t, f, Cluster("demo", Bootstrapped, withStoreSize("2Gi")))
				assert.Equal(t, test.writes, emptyAsNil(f.Writes()))
				if test.err == "" {
					assert.NoError(t, err)
				} else {
					assert.ErrorContains(t, err, test.err)
				}
				assert.Equal(t, name == "not bound yet", slices.ContainsFunc(r.Waits, func(n manager.Cause) bool {
					return strings.Contains(n.Message, "volume claim data-demo-store-1 has no volume yet")
				}), "as in every scale-out: nothing is wrong")
				if test.problem == "" {
					assert.Empty(t, r.Problems)
				} else if assert.Len(t, r.Problems, 1) {
					assert.Equal(t, v1alpha1.ReasonInvalidSpec, r.Problems[0].Reason)
					assert.Contains(t, r.Problems[0].Message, test.problem)
				}
				assert.Equal(t, strings.Contains(test.problem, "quota"), r.RequeueAfter > 0,
					"nothing tells of a quota that was raised")
				if len(test.writes) == 0 {
					assert.Empty(t, f.Events.All(), "nothing grew")
				}
			}
		})
	}
}

func emptyAsNil(lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	return lines
}

func TestIsTooSmall(t *testing.T) {
	tests := map[string]bool{"1Gi": true, "2Gi": false, "2048Mi": false, "3Gi": false, "2147483647": true}
	for have, want := range tests {
		p := Claim(Cluster("demo"), naming.Store, 0, OfSize(have))
		assert.Equal(t, want, volume.IsTooSmall(p, resource.MustParse("2Gi")), have)
	}
}

// A StatefulSet that is being deleted is not deleted again.
func TestTerminatingStatefulSetIsAwaited(t *testing.T) {
	f := Settled(Cluster("demo", Bootstrapped, withStoreSize("1Gi")))
	setExpandable(f, new(true))
	for i := range int32(3) {
		f.Add(Claim(Cluster("demo"), naming.Store, i, OfSize("2Gi")))
	}
	set := f.StatefulSets.Get(Namespace, "demo-store").DeepCopy()
	set.DeletionTimestamp = &metav1.Time{Time: Now()}
	f.Add(set)
	r, err := syncVolumes(t, f, Cluster("demo", Bootstrapped, withStoreSize("2Gi")))
	require.NoError(t, err)
	assert.Empty(t, f.Writes())
	assert.Equal(t, []manager.Cause{{
		Reason:  v1alpha1.ReasonWaitingForVolume,
		Message: "replacing StatefulSet demo-store, so that new volumes have 2Gi",
	}}, r.Waits)
}

// The actual size of a volume counts, not the requested one. The obstacle is reported only once.
func TestReportGrowth(t *testing.T) {
	condition := func(
		kind corev1.PersistentVolumeClaimConditionType, ago time.Duration,
	) func(*corev1.PersistentVolumeClaim) {
		return func(p *corev1.PersistentVolumeClaim) {
			p.Status.Conditions = append(p.Status.Conditions, corev1.PersistentVolumeClaimCondition{
				Type: kind, Status: corev1.ConditionTrue,
				LastTransitionTime: metav1.NewTime(Now().Add(-ago)), Message: "the driver's words",
			})
		}
	}
	status := func(s corev1.ClaimResourceStatus) func(*corev1.PersistentVolumeClaim) {
		return func(p *corev1.PersistentVolumeClaim) {
			p.Status.AllocatedResourceStatuses = map[corev1.ResourceName]corev1.ClaimResourceStatus{
				corev1.ResourceStorage: s,
			}
		}
	}
	const (
		disk    = corev1.PersistentVolumeClaimControllerResizeError
		node    = corev1.PersistentVolumeClaimNodeResizeError
		pending = corev1.PersistentVolumeClaimFileSystemResizePending
	)
	type claims = []func(*corev1.PersistentVolumeClaim)
	tests := map[string]struct {
		claim   claims
		pod     time.Duration
		waits   string
		problem string
		again   time.Duration
	}{
		"nothing is said": {pod: time.Hour, waits: "waiting for the storage driver"},
		"the disk cannot grow": {
			claim: claims{condition(disk, time.Hour)}, pod: time.Hour,
			problem: "ControllerResizeError: the driver's words",
		},
		"the disk will never grow": {
			claim: claims{status(corev1.PersistentVolumeClaimControllerResizeInfeasible)}, pod: time.Hour,
			problem: "ControllerResizeInfeasible",
		},
		"the file system will never grow": {
			claim: claims{status(corev1.PersistentVolumeClaimNodeResizeInfeasible)}, pod: time.Hour,
			problem: "NodeResizeInfeasible",
		},
		"the file system may grow in use": {
			claim: claims{condition(pending, 30*time.Second)}, pod: time.Hour, waits: "waiting for the file system",
			again: 90 * time.Second,
		},
		"it does not": {
			claim: claims{condition(pending, time.Hour)}, pod: 2 * time.Hour,
			waits: "the file system grows once pod demo-store-0 restarts",
		},
		"it cannot, in use": {
			claim: claims{condition(pending, time.Hour), condition(node, time.Hour)}, pod: 2 * time.Hour,
			waits: "the file system grows once pod demo-store-0 restarts",
		},
		"it did not with a restart": {
			claim: claims{condition(pending, time.Hour)}, pod: 30 * time.Minute, problem: "see the events of the pod",
		},
		"it cannot, even when mounted anew": {
			claim: claims{condition(pending, time.Hour), condition(node, time.Hour)}, pod: 30 * time.Minute,
			problem: "NodeResizeError: the driver's words",
		},
		"its pod has restarted a moment ago": {
			claim: claims{condition(pending, time.Hour)}, pod: time.Minute,
			waits: "the file system grows as pod demo-store-0 starts", again: 2 * time.Minute,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped, withStoreSize("2Gi"))
			f := Settled(c)
			for i := range int32(3) {
				claim := Claim(c, naming.Store, i, test.claim...)
				claim.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
				f.Add(claim, Pod(c, naming.Store, i, Age(test.pod), Ready))
			}
			f.Reset()
			r, err := syncVolumes(t, f, c)
			require.NoError(t, err)
			assert.Empty(t, f.Writes())
			assert.Equal(t, test.again, r.RequeueAfter)
			if test.problem != "" {
				require.Len(t, r.Problems, 1)
				assert.Empty(t, r.Waits)
				assert.Contains(t, r.Problems[0].Message,
					"volume claim data-demo-store-0 has 1Gi and cannot grow to 2Gi")
				assert.Contains(t, r.Problems[0].Message, test.problem)
				return
			}
			assert.Empty(t, r.Problems)
			assert.Equal(t, []manager.Cause{{
				Reason:  v1alpha1.ReasonWaitingForVolume,
				Message: "volume claim data-demo-store-0 is growing from 1Gi to 2Gi: " + test.waits,
			}}, r.Waits)
		})
	}
}

// A new StatefulSet would lose what a user has set on the old template, so the pods restart first.
func TestReplacementWaitsForRollout(t *testing.T) {
	f := Settled(Cluster("demo", Bootstrapped, withStoreSize("1Gi")))
	for i := range int32(3) {
		f.Add(Claim(Cluster("demo"), naming.Store, i, OfSize("2Gi")))
	}
	set := f.StatefulSets.Get(Namespace, "demo-store").DeepCopy()
	metav1.SetMetaDataAnnotation(&set.Spec.Template.ObjectMeta, naming.AnnotationRestartedAt, "2026-01-01T00:00:00Z")
	f.Add(set)
	f.Reset()
	r, err := syncVolumes(t, f, Cluster("demo", Bootstrapped, withStoreSize("2Gi")))
	require.NoError(t, err)
	assert.Empty(t, f.Writes())
	assert.Len(t, r.Waits, 1)
}
