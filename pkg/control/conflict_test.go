// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func controllerRef(kind, name string) metav1.OwnerReference {
	return metav1.OwnerReference{
		APIVersion: "example.com/v1", Kind: kind, Name: name, UID: "uid-of-theirs", Controller: new(true),
	}
}

// A foreign object may already have a name that the cluster needs. Apply leaves such an object untouched and
// tells the user. The caches do not show foreign objects, which lack the operator's label.
func TestApplyRefusesForeignObject(t *testing.T) {
	other := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo-pd", Labels: map[string]string{"app": "theirs"}},
		Spec: corev1.ServiceSpec{
			Selector: map[string]string{"app": "theirs"},
			Ports:    []corev1.ServicePort{{Name: "client", Port: 2379, Protocol: "TCP"}},
		},
	}
	tests := map[string]struct {
		change func(w *writerFixture, s *corev1.Service)
		cached bool
		cause  string
	}{
		"not in the cache, fields differ": {
			change: func(_ *writerFixture, s *corev1.Service) { s.Spec.Type = corev1.ServiceTypeNodePort },
			cause:  "it has no owner",
		},
		"not in the cache, with a controller": {
			change: func(_ *writerFixture, s *corev1.Service) {
				s.OwnerReferences = []metav1.OwnerReference{controllerRef("Other", "x")}
			},
			cause: "its owner is Other x with UID uid-of-theirs",
		},
		"not in the cache, with a controller and fields that differ": {
			change: func(_ *writerFixture, s *corev1.Service) {
				s.Spec.Type = corev1.ServiceTypeNodePort
				s.OwnerReferences = []metav1.OwnerReference{controllerRef("Other", "x")}
			},
			cause: "its owner is Other x with UID uid-of-theirs",
		},
		"an older cluster of the same name": {
			change: func(w *writerFixture, s *corev1.Service) {
				older := w.cluster.DeepCopy()
				older.UID = "older"
				s.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(older, older.GroupVersionKind())}
			},
			cause: "its owner is CellCluster demo with UID older",
		},
		"in the cache, without an owner": {
			change: func(_ *writerFixture, s *corev1.Service) { s.Labels[naming.LabelManagedBy] = naming.ManagedBy },
			cached: true, cause: "it has no owner",
		},
		"in the cache, another's": {
			change: func(_ *writerFixture, s *corev1.Service) {
				s.OwnerReferences = []metav1.OwnerReference{controllerRef("Other", "x")}
			},
			cached: true,
			cause:  "its owner is Other x with UID uid-of-theirs",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWriterFixture()
			theirs := other.DeepCopy()
			test.change(w, theirs)
			theirs, err := w.Kube.CoreV1().Services("ns").Create(t.Context(), theirs, metav1.CreateOptions{
				FieldManager: "kubectl-create",
			})
			require.NoError(t, err)
			w.ResetRequests()
			var live *corev1.Service
			if test.cached {
				live = theirs
			}
			changed, err := w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), live)
			assert.False(t, changed)
			var conflict *control.ConflictError
			require.ErrorAs(t, err, &conflict)
			assert.Equal(t, "Service", conflict.Kind)
			assert.Equal(t, "demo-pd", conflict.Name)
			assert.Equal(t, test.cause, conflict.Cause)
			assert.ErrorContains(t, err, "delete it, or give the CellCluster another name")
			if test.cached {
				assert.Empty(t, w.Requests(), "what the cache shows need not be asked for")
			}
			assert.Equal(t, theirs, w.liveService(t))
			assert.Zero(t, w.unseenWrite())
		})
	}
}

// A foreign object is refused even if it matches everything that the operator sets. If the operator adopted
// the object, deleting the cluster would delete it too.
func TestApplyRefusesIdenticalForeignObject(t *testing.T) {
	w := newWriterFixture()
	theirs, err := w.Kube.CoreV1().ConfigMaps("ns").Create(t.Context(), &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo-start"},
		Data:       map[string]string{"precious": "x"},
	}, metav1.CreateOptions{FieldManager: "kubectl-create"})
	require.NoError(t, err)
	want, err := desired.StartConfigMap(w.cluster, startplan.Membership{
		State: startplan.ClusterNew, Members: []startplan.PDMember{desired.PDMember(w.cluster, 0)},
	}, nil)
	require.NoError(t, err)
	_, err = w.controls.ConfigMapControl.Apply(t.Context(), want, nil)
	var conflict *control.ConflictError
	assert.ErrorAs(t, err, &conflict)
	live, err := w.Kube.CoreV1().ConfigMaps("ns").Get(t.Context(), "demo-start", metav1.GetOptions{})
	require.NoError(t, err)
	assert.Empty(t, live.OwnerReferences)
	assert.Equal(t, theirs.Data, live.Data)
}

// A stale cache may still show a deleted object of the operator after a foreign object has taken its name.
func TestForeignObjectBehindStaleCache(t *testing.T) {
	w := newWriterFixture()
	services := w.Kube.CoreV1().Services("ns")
	stale := w.applyService(t, w.desiredService(), nil)
	require.NoError(t, services.Delete(t.Context(), "demo-pd", metav1.DeleteOptions{}))
	theirs, err := services.Create(t.Context(), &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo-pd"},
		Spec:       corev1.ServiceSpec{Selector: map[string]string{"app": "theirs"}, Type: corev1.ServiceTypeNodePort},
	}, metav1.CreateOptions{FieldManager: "kubectl-create"})
	require.NoError(t, err)
	w.cluster.Spec.PD.Service = nil
	want := w.desiredService()
	want.Spec.PublishNotReadyAddresses = true // gives Apply a reason to write
	_, err = w.controls.ServiceControl.Apply(t.Context(), want, stale)
	require.Error(t, err)
	assert.Equal(t, theirs.Spec, w.liveService(t).Spec)
}

// Apply recognises an object of ours that the cache does not show yet, even if somebody has changed the
// object since.
func TestApplyOverUncachedOwnObject(t *testing.T) {
	w := newWriterFixture()
	live := w.applyService(t, w.desiredService(), nil)
	live.Spec.Type = corev1.ServiceTypeNodePort
	_, err := w.Kube.CoreV1().Services("ns").Update(t.Context(), live, metav1.UpdateOptions{
		FieldManager: "kubectl-edit",
	})
	require.NoError(t, err)
	w.ResetRequests()
	changed, err := w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), nil)
	require.NoError(t, err)
	assert.True(t, changed)
	assert.Equal(t, []string{"patch services demo-pd", "get services demo-pd", "patch services demo-pd"}, w.Requests())
	assert.True(t, *w.lastPatch(t).PatchOptions.Force)
	assert.Equal(t, corev1.ServiceTypeClusterIP, w.liveService(t).Spec.Type)
}

// If the conflicting object cannot be read, Apply does not overwrite it.
func TestApplyWithUnreadableConflict(t *testing.T) {
	w := newWriterFixture()
	theirs, err := w.Kube.CoreV1().Services("ns").Create(t.Context(), &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "demo-pd"},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort},
	}, metav1.CreateOptions{FieldManager: "kubectl-create"})
	require.NoError(t, err)
	gone := apierrors.NewInternalError(errors.New("etcd is gone"))
	broken := true
	w.Kube.PrependReactor("get", "services", func(clienttesting.Action) (bool, runtime.Object, error) {
		return broken, nil, gone
	})
	_, err = w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), nil)
	require.ErrorIs(t, err, gone)
	assert.ErrorContains(t, err, "find the cause of")
	broken = false
	assert.Equal(t, theirs, w.liveService(t))
}

// Apply adopts an object that the operator created for a cluster of this name and that has lost its owner,
// because the owner reference was removed by hand or the CellCluster was deleted without its dependents.
func TestApplyAdoptsOrphans(t *testing.T) {
	tests := map[string]struct {
		change func(s *corev1.Service)
		ours   bool
	}{
		"its owner was taken away": {func(*corev1.Service) {}, true},
		"made for another cluster": {
			func(s *corev1.Service) { s.Labels[naming.LabelInstance] = "other" }, false,
		},
		"of another operator": {
			func(s *corev1.Service) { s.Labels[naming.LabelManagedBy] = "other" }, false,
		},
		"labelled like ours, made by no one": {func(s *corev1.Service) { s.Annotations = nil }, false},
		"it has got another owner since then": {
			func(s *corev1.Service) { s.OwnerReferences = []metav1.OwnerReference{controllerRef("Other", "x")} }, false,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWriterFixture()
			live := w.applyService(t, w.desiredService(), nil)
			live.OwnerReferences = nil
			test.change(live)
			live, err := w.Kube.CoreV1().Services("ns").Update(t.Context(), live, metav1.UpdateOptions{
				FieldManager: "kubectl-edit",
			})
			require.NoError(t, err)
			for _, cached := range []*corev1.Service{live, nil} {
				_, err = w.controls.ServiceControl.Apply(t.Context(), w.desiredService(), cached)
				if test.ours {
					require.NoError(t, err)
					assert.True(t, metav1.IsControlledBy(w.liveService(t), w.cluster))
				} else {
					var conflict *control.ConflictError
					require.ErrorAs(t, err, &conflict)
					assert.Equal(t, live, w.liveService(t))
				}
			}
		})
	}
}
