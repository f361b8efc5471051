// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package meta_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/meta"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// hiddenObjects exist, but are missing from the caches.
type hiddenObjects struct {
	f      *FakeDependencies
	pods   map[string]*corev1.Pod
	claims map[string]*corev1.PersistentVolumeClaim
	err    error
	reads  int
}

func newHiddenObjects(f *FakeDependencies) *hiddenObjects {
	return &hiddenObjects{f: f, pods: map[string]*corev1.Pod{}, claims: map[string]*corev1.PersistentVolumeClaim{}}
}

func (h *hiddenObjects) Pod(_ context.Context, _, name string) (*corev1.Pod, error) {
	h.reads++
	if p := h.pods[name]; p != nil {
		h.f.Add(p) // so that the fake control finds it
	}
	return h.pods[name], h.err
}

func (h *hiddenObjects) Claim(_ context.Context, _, name string) (*corev1.PersistentVolumeClaim, error) {
	h.reads++
	if p := h.claims[name]; p != nil {
		h.f.Add(p)
	}
	return h.claims[name], h.err
}

func (h *hiddenObjects) hidePod(name string, modify func(*corev1.Pod)) {
	p := h.f.Pods.Get(Namespace, name).DeepCopy()
	h.f.Pods.Remove(p)
	modify(p)
	h.pods[name] = p
}

func (h *hiddenObjects) hideClaim(name string, modify func(*corev1.PersistentVolumeClaim)) {
	p := h.f.Claims.Get(Namespace, name).DeepCopy()
	h.f.Claims.Remove(p)
	modify(p)
	h.claims[name] = p
}

func loseLabels(p *corev1.Pod) { p.Labels = map[string]string{"team": "data"} }

func addWaitingPod(f *FakeDependencies, age time.Duration) {
	p := Pod(Cluster("demo"), naming.Store, 1, Age(age),
		Unschedulable(`persistentvolumeclaim "data-demo-store-1" not found`))
	f.Add(p)
}

func TestAdoptOrphans(t *testing.T) {
	const long = time.Minute
	tests := map[string]struct {
		since  time.Duration
		stand  func(*hiddenObjects)
		writes []string
		again  time.Duration
	}{
		"all are there": {since: long, stand: func(*hiddenObjects) {}},
		"a pod without labels": {
			since: long, stand: func(h *hiddenObjects) { h.hidePod("demo-store-1", loseLabels) },
			writes: []string{"patch Pod demo-store-1"}, again: long,
		},
		"a pod that is just missing": {
			since: 10 * time.Second, stand: func(h *hiddenObjects) { h.hidePod("demo-store-1", loseLabels) },
			again: 20 * time.Second,
		},
		"a pod that is gone": {
			since: long,
			stand: func(h *hiddenObjects) { h.hidePod("demo-pd-1", loseLabels); delete(h.pods, "demo-pd-1") },
			again: long,
		},
		"a pod of somebody else": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.hidePod("demo-store-1", func(p *corev1.Pod) { p.Labels, p.Annotations = nil, nil })
			},
			again: long,
		},
		"a pod of another owner": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.hidePod("demo-store-1", func(p *corev1.Pod) {
					p.Labels, p.OwnerReferences = nil, []metav1.OwnerReference{{UID: "another", Controller: new(true)}}
				})
			},
			again: long,
		},
		"a pod that is going": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.hidePod("demo-store-1", func(p *corev1.Pod) { loseLabels(p); Terminating(p) })
			},
			again: long,
		},
		"a pod that the caches are about to show": {
			since: long, stand: func(h *hiddenObjects) { h.hidePod("demo-store-1", func(*corev1.Pod) {}) }, again: long,
		},
		"a claim without labels": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.hideClaim("data-demo-store-1", func(p *corev1.PersistentVolumeClaim) { p.Labels = nil })
			},
			writes: []string{"patch PersistentVolumeClaim data-demo-store-1"},
			again:  long,
		},
		"the claim of a running pod is gone": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.f.Claims.Remove(h.f.Claims.Get(Namespace, "data-demo-store-1"))
			},
			again: long,
		},
		"a pod waits for a claim that is gone": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.f.Claims.Remove(h.f.Claims.Get(Namespace, "data-demo-store-1"))
				addWaitingPod(h.f, long)
			},
			writes: []string{"delete Pod demo-store-1"},
			again:  long,
		},
		"… and has begun to only now": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.f.Claims.Remove(h.f.Claims.Get(Namespace, "data-demo-store-1"))
				addWaitingPod(h.f, 25*time.Second)
			},
			again: 5 * time.Second,
		},
		"… or its claim has only lost its labels": {
			since: long,
			stand: func(h *hiddenObjects) {
				h.hideClaim("data-demo-store-1", func(p *corev1.PersistentVolumeClaim) { p.Labels = nil })
				addWaitingPod(h.f, long)
			},
			writes: []string{"patch PersistentVolumeClaim data-demo-store-1"},
			again:  long,
		},
		"the API server cannot be asked": {
			since: long,
			stand: func(h *hiddenObjects) { h.hidePod("demo-store-1", loseLabels); h.err = errors.New("unreachable") },
			again: long,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped, unreadyFor(test.since))
			cc.Status.ClusterID = "" // this test is not about IDs
			f := Settled(cc)
			h := newHiddenObjects(f)
			test.stand(h)
			m := meta.NewManager(f.Controls, h, labelDelay)
			c := f.Observe(cc, PDState(cc, Stores(3)))
			r, err := m.Sync(t.Context(), c)
			if h.err == nil {
				require.NoError(t, err)
			} else {
				require.ErrorIs(t, err, h.err)
			}
			assert.Equal(t, test.writes, emptyAsNil(f.Writes()))
			assert.Equal(t, test.again, r.RequeueAfter)
			if len(test.writes) > 0 {
				assert.Len(t, f.Events.All(), 1)
			}
			reads := h.reads
			_, err = m.Sync(t.Context(), c)
			require.NoError(t, err)
			assert.Equal(t, reads, h.reads, "looks are far apart")
		})
	}
}

func emptyAsNil(lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	return lines
}

// A pod that lost its labels gets all of them back.
func TestOrphanRegainsAllLabels(t *testing.T) {
	c := Cluster("demo", Bootstrapped, unreadyFor(time.Minute))
	f := Settled(c)
	h := newHiddenObjects(f)
	h.hidePod("demo-pd-2", loseLabels)
	_, err := meta.NewManager(f.Controls, h, labelDelay).Sync(t.Context(), f.Observe(c, PDState(c, Stores(3))))
	require.NoError(t, err)
	assert.Equal(t, map[string]string{"team": "data", naming.LabelName: naming.AppName, naming.LabelInstance: "demo",
		naming.LabelComponent: "pd", naming.LabelManagedBy: naming.ManagedBy},
		f.Pods.Get(Namespace, "demo-pd-2").Labels)
	assert.Equal(t, []string{"Normal Repairing: Restored the labels of pod demo-pd-2"}, f.Events.All())
}

// A pod cannot be created while its old claim is being deleted. Only the status of the cluster can say so.
func TestClaimHeldByFinalizer(t *testing.T) {
	for _, since := range []time.Duration{10 * time.Second, 10 * time.Minute} {
		c := Cluster("demo", Bootstrapped, unreadyFor(time.Second))
		f := Settled(c)
		f.Add(Claim(c, naming.Store, 1, func(p *corev1.PersistentVolumeClaim) {
			at := metav1.NewTime(Now().Add(-since))
			p.DeletionTimestamp, p.Annotations, p.Finalizers = &at, map[string]string{naming.AnnotationReplacing: "9"},
				[]string{"kubernetes.io/pvc-protection", "example.com/kept"}
		}))
		f.Pods.Remove(f.Pods.Get(Namespace, "demo-store-1"))
		r, err := syncOnce(t, f, c)
		require.NoError(t, err)
		if since < time.Minute {
			assert.Contains(t, r.Waits, manager.Cause{
				Reason:  v1alpha1.ReasonWaitingForVolume,
				Message: "pod demo-store-1 starts once volume claim data-demo-store-1 has been deleted",
			})
			assert.True(t, r.RequeueAfter > 0 && r.RequeueAfter <= 51*time.Second, r.RequeueAfter)
			continue
		}
		assert.Contains(t, r.Problems, manager.Cause{Reason: v1alpha1.ReasonWaitingForVolume,
			Message: "pod demo-store-1 starts once volume claim data-demo-store-1 has been deleted; " +
				"find out what should remove its finalizers: example.com/kept"})
	}
}

// Without a StatefulSet, there is nothing to search for.
func TestNoOrphansWithoutStatefulSet(t *testing.T) {
	orphans, requeue := meta.DecideOrphans(NewFakeDependencies().Observe(Cluster("demo", unreadyFor(time.Hour)), nil))
	assert.Empty(t, orphans)
	assert.Zero(t, requeue)
}

func TestReportLostClaims(t *testing.T) {
	c := Cluster("demo", Bootstrapped, unreadyFor(time.Second))
	lost := func(p *corev1.PersistentVolumeClaim) { p.Status.Phase = corev1.ClaimLost }
	replacing := func(p *corev1.PersistentVolumeClaim) {
		lost(p)
		p.Annotations = map[string]string{naming.AnnotationReplacing: "9"}
	}
	f := Settled(c)
	f.Add(Claim(c, naming.Store, 1, lost), Claim(c, naming.PD, 0, replacing), Claim(c, naming.Store, 3, lost))
	r, err := syncOnce(t, f, c)
	require.NoError(t, err)
	assert.Equal(t, []manager.Cause{{Reason: v1alpha1.ReasonWaitingForVolume,
		Message: "volume claim data-demo-store-1 has lost its volume pv-store-1; restore the volume, " +
			"or replace the member: kubectl annotate pvc data-demo-store-1 cell.deepfabric.com/replace=true"}},
		r.Problems)
	assert.Empty(t, f.Writes())
}

// A pod without the workload label is in no PDB, so the label is restored at once, even while PD does not answer.
func TestWorkloadLabelIsRestored(t *testing.T) {
	cc := Cluster("demo", Bootstrapped)
	cc.Status.ClusterID = "" // this test is not about IDs
	for _, component := range []naming.Component{naming.PD, naming.Store, naming.Proxy} {
		f := Settled(cc)
		pod := Pod(cc, component, 1, Ready, func(p *corev1.Pod) { delete(p.Labels, naming.LabelWorkload) })
		f.Add(pod)
		m := meta.NewManager(f.Controls, newHiddenObjects(f), labelDelay)
		_, err := m.Sync(t.Context(), f.Observe(cc, PDState(cc, Unreachable)))
		require.NoError(t, err)
		assert.Equal(t, []string{"patch Pod " + pod.Name}, f.Writes())
		assert.Equal(t, "demo-"+string(component), f.Pods.Get(Namespace, pod.Name).Labels[naming.LabelWorkload])
	}
}
