// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// writerFixture is an API server in memory with the real controls.
type writerFixture struct {
	*sim.API
	controls    *control.Controls
	consistency *control.ConsistencyTracker
	cluster     *v1alpha1.CellCluster
}

func newWriterFixture() *writerFixture {
	w := &writerFixture{
		API: sim.NewAPI(), consistency: control.NewConsistencyTracker(time.Now),
		cluster: controllertest.Cluster("demo"),
	}
	w.controls = control.New(w.Kube, w.Cells, &controllertest.Events{}, w.consistency)
	return w
}

func (w *writerFixture) clusterKey() types.NamespacedName {
	return types.NamespacedName{Namespace: w.cluster.Namespace, Name: w.cluster.Name}
}

// unseenWrite returns an object whose write the controls expect to see in the caches, which are empty here.
func (w *writerFixture) unseenWrite() control.Ref {
	_, ref := w.consistency.EnsureReady(w.clusterKey(), func(control.Ref) metav1.Object { return nil })
	return ref
}

func (w *writerFixture) desiredService() *corev1.Service {
	for _, s := range desired.Services(w.cluster, naming.PD) {
		if s.Name == "demo-pd" {
			return s
		}
	}
	panic("no Service")
}

func (w *writerFixture) applyService(t *testing.T, want, live *corev1.Service) *corev1.Service {
	t.Helper()
	_, err := w.controls.ServiceControl.Apply(t.Context(), want, live)
	require.NoError(t, err)
	w.ResetRequests()
	return w.liveService(t)
}

func (w *writerFixture) liveService(t *testing.T) *corev1.Service {
	t.Helper()
	s, err := w.Kube.CoreV1().Services("ns").Get(t.Context(), "demo-pd", metav1.GetOptions{})
	require.NoError(t, err)
	w.ResetRequests()
	return s
}

// lastPatch returns the last patch that was sent.
func (w *writerFixture) lastPatch(t *testing.T) clienttesting.PatchActionImpl {
	t.Helper()
	actions := w.Kube.Actions()
	for i := len(actions) - 1; i >= 0; i-- {
		if p, ok := actions[i].(clienttesting.PatchActionImpl); ok {
			return p
		}
	}
	require.Fail(t, "no patch was sent")
	return clienttesting.PatchActionImpl{}
}

func TestApplyCreates(t *testing.T) {
	w := newWriterFixture()
	want := w.desiredService()
	before := want.DeepCopy()
	changed, err := w.controls.ServiceControl.Apply(t.Context(), want, nil)
	require.NoError(t, err)
	assert.True(t, changed)
	assert.Equal(t, before, want, "what is wanted is not changed")
	assert.Equal(t, []string{"patch services demo-pd"}, w.Requests(), "one request, nothing is read")
	p := w.lastPatch(t)
	assert.Equal(t, types.ApplyPatchType, p.PatchType)
	assert.Equal(t, "cell-operator", p.PatchOptions.FieldManager)
	assert.False(t, *p.PatchOptions.Force, "the object might have another owner")
	assert.Equal(t, control.Ref{Kind: "Service", Name: "demo-pd"}, w.unseenWrite())

	var body map[string]any
	require.NoError(t, json.Unmarshal(p.Patch, &body))
	assert.Equal(t, "v1", body["apiVersion"])
	assert.Equal(t, "Service", body["kind"])
	assert.NotContains(t, body, "status", "the status is not the operator's")

	live := w.liveService(t)
	assert.NotEmpty(t, live.Annotations[naming.AnnotationAppliedHash])
	assert.True(t, metav1.IsControlledBy(live, w.cluster))
}

func TestApplySkipsUnchanged(t *testing.T) {
	w := newWriterFixture()
	live := w.applyService(t, w.desiredService(), nil)
	fill := map[string]func(*corev1.Service){
		"as it was written": func(*corev1.Service) {},
		"with what Kubernetes fills in": func(s *corev1.Service) {
			s.Spec.ClusterIP, s.Spec.SessionAffinity = "10.96.0.7", corev1.ServiceAffinityNone
			s.Spec.Ports[0].AppProtocol = new("x")
			s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "1.2.3.4"}}
		},
		"with what others add": func(s *corev1.Service) {
			s.Labels["theirs"], s.Annotations["theirs"] = "x", "y"
			s.OwnerReferences = append(s.OwnerReferences, metav1.OwnerReference{Kind: "Other", Name: "o", UID: "o"})
			s.Spec.Selector["theirs"] = "x"
		},
	}
	for name, change := range fill {
		t.Run(name, func(t *testing.T) {
			cached := live.DeepCopy()
			change(cached)
			before := cached.DeepCopy()
			changed, err := w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), cached)
			require.NoError(t, err)
			assert.False(t, changed)
			assert.Empty(t, w.Requests())
			assert.Equal(t, before, cached, "a cached object is not modified")
		})
	}
}

func TestApplyNewSpec(t *testing.T) {
	w := newWriterFixture()
	w.cluster.Spec.PD.Service = &v1alpha1.ServiceSpec{Annotations: map[string]string{"old": "x"}}
	live := w.applyService(t, w.desiredService(), nil)
	w.cluster.Spec.PD.Service = &v1alpha1.ServiceSpec{Type: "NodePort", Annotations: map[string]string{"new": "y"}}
	changed, err := w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), live)
	require.NoError(t, err)
	assert.True(t, changed)
	assert.Equal(t, []string{"patch services demo-pd"}, w.Requests())
	assert.True(t, *w.lastPatch(t).PatchOptions.Force, "the object is known to be ours")
	live = w.liveService(t)
	assert.Equal(t, corev1.ServiceTypeNodePort, live.Spec.Type)
	assert.Equal(t, "y", live.Annotations["new"])
	assert.NotContains(t, live.Annotations, "old", "what is not wanted any more goes")
}

// Apply must write even if it only removes fields and everything that is wanted is present.
func TestApplyRemovesFields(t *testing.T) {
	w := newWriterFixture()
	w.cluster.Spec.PD.Service = &v1alpha1.ServiceSpec{Annotations: map[string]string{"old": "x"}}
	live := w.applyService(t, w.desiredService(), nil)
	w.cluster.Spec.PD.Service = nil
	changed, err := w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), live)
	require.NoError(t, err)
	assert.True(t, changed)
	assert.NotContains(t, w.liveService(t).Annotations, "old")
}

// Apply corrects manual changes of our objects in any kind of field.
func TestApplyCorrectsDrift(t *testing.T) {
	w := newWriterFixture()
	ctx := t.Context()
	tests := map[string]func(*appsv1.StatefulSet){
		"number":                 func(s *appsv1.StatefulSet) { *s.Spec.Replicas = 7 },
		"number gone":            func(s *appsv1.StatefulSet) { s.Spec.Replicas = nil },
		"text":                   func(s *appsv1.StatefulSet) { s.Spec.ServiceName = "other" },
		"label":                  func(s *appsv1.StatefulSet) { s.Labels[naming.LabelComponent] = "other" },
		"label gone":             func(s *appsv1.StatefulSet) { delete(s.Labels, naming.LabelManagedBy) },
		"annotation of the hash": func(s *appsv1.StatefulSet) { s.Annotations[naming.AnnotationAppliedHash] = "x" },
		"image":                  func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.Containers[0].Image = "evil" },
		"environment":            func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.Containers[0].Env[4].Value = "x" },
		"port gone":              func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.Containers[0].Ports = nil },
		"probe": func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers[0].ReadinessProbe.PeriodSeconds = 99
		},
		"boolean": func(s *appsv1.StatefulSet) { *s.Spec.Template.Spec.EnableServiceLinks = true },
		"map in a template": func(s *appsv1.StatefulSet) {
			delete(s.Spec.Template.Annotations, naming.AnnotationRestartHash)
		},
		"strategy": func(s *appsv1.StatefulSet) {
			s.Spec.UpdateStrategy.Type = appsv1.RollingUpdateStatefulSetStrategyType
		},
		"another's owner more": func(s *appsv1.StatefulSet) { s.OwnerReferences[0].BlockOwnerDeletion = new(false) },
	}
	want, err := desired.StoreStatefulSet(w.cluster, 3, "launcher:1")
	require.NoError(t, err)
	_, err = w.controls.StatefulSetControl.Apply(ctx, want, nil)
	require.NoError(t, err)
	sets := w.Kube.AppsV1().StatefulSets("ns")
	good, err := sets.Get(ctx, "demo-store", metav1.GetOptions{})
	require.NoError(t, err)
	for name, drift := range tests {
		t.Run(name, func(t *testing.T) {
			live, err := sets.Get(ctx, "demo-store", metav1.GetOptions{})
			require.NoError(t, err)
			drift(live)
			live, err = sets.Update(ctx, live, metav1.UpdateOptions{FieldManager: "kubectl-edit"})
			require.NoError(t, err)
			w.ResetRequests()
			w.consistency.Clear(w.clusterKey()) // otherwise Apply would look up who changes the object so often
			changed, err := w.controls.StatefulSetControl.Apply(ctx, want, live)
			require.NoError(t, err)
			assert.True(t, changed)
			assert.Equal(t, []string{"patch statefulsets demo-store"}, w.Requests())
			live, err = sets.Get(ctx, "demo-store", metav1.GetOptions{})
			require.NoError(t, err)
			assert.Equal(t, asYAML(t, good), asYAML(t, live))
		})
	}
}

// asYAML returns an object without the metadata that changes with every write.
func asYAML(t *testing.T, o *appsv1.StatefulSet) string {
	t.Helper()
	o = o.DeepCopy()
	o.ManagedFields, o.ResourceVersion, o.Generation = nil, "", 0
	text, err := yaml.Marshal(o)
	require.NoError(t, err)
	return string(text)
}

// Server-side apply does not remove elements that others add to a list with merge keys. Apply must not treat
// them as drift, or each sync would write.
func TestApplyToleratesAdditions(t *testing.T) {
	w := newWriterFixture()
	want, err := desired.StoreStatefulSet(w.cluster, 3, "launcher:1")
	require.NoError(t, err)
	_, err = w.controls.StatefulSetControl.Apply(t.Context(), want, nil)
	require.NoError(t, err)
	sets := w.Kube.AppsV1().StatefulSets("ns")
	live, err := sets.Get(t.Context(), "demo-store", metav1.GetOptions{})
	require.NoError(t, err)
	pod := &live.Spec.Template.Spec
	pod.Containers[0].Env = append(pod.Containers[0].Env, corev1.EnvVar{Name: "MORE", Value: "x"})
	pod.Containers = append(pod.Containers, corev1.Container{Name: "sidecar", Image: "sidecar:1"})
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "more"})
	live, err = sets.Update(t.Context(), live, metav1.UpdateOptions{FieldManager: "injector"})
	require.NoError(t, err)
	w.ResetRequests()
	changed, err := w.controls.StatefulSetControl.Apply(t.Context(), want, live)
	require.NoError(t, err)
	assert.False(t, changed)
	assert.Empty(t, w.Requests())
}

func TestApplyErrors(t *testing.T) {
	gone := apierrors.NewInternalError(errors.New("etcd is gone"))
	invalid := apierrors.NewInvalid(schema.GroupKind{Kind: "Service"}, "demo-pd", nil)
	tests := map[string]error{
		"a server's error": gone, "a refusal": invalid,
		"forbidden": apierrors.NewForbidden(schema.GroupResource{}, "x", nil),
	}
	for name, cause := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWriterFixture()
			w.Kube.PrependReactor("patch", "services", func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, cause
			})
			changed, err := w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), nil)
			assert.False(t, changed)
			require.ErrorIs(t, err, cause)
			assert.ErrorContains(t, err, "apply Service demo-pd: ")
			assert.Zero(t, w.unseenWrite(), "nothing was written that could be awaited")
		})
	}
}

func TestApplyPassesContext(t *testing.T) {
	w := newWriterFixture()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w.Kube.PrependReactor("patch", "services", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, ctx.Err()
	})
	_, err := w.controls.ServiceControl.Apply(ctx, w.desiredService(), nil)
	assert.ErrorIs(t, err, context.Canceled)
}
