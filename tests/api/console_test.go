// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"io"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/tools/console"
)

// The rights that the chart gives to the console are enough to show a cluster, and not enough to change it.
func TestConsoleRights(t *testing.T) {
	chart, err := os.ReadFile("../charts/testdata/cell-operator.console.golden.yaml")
	require.NoError(t, err)
	var roles []string
	for _, o := range strings.Split(string(chart), "---\n") {
		if strings.Contains(o, "\nkind: ClusterRole") {
			roles = append(roles, o)
		}
	}
	require.Len(t, roles, 2)
	kubectl(t, []byte(strings.Join(roles, "---\n")), "apply", "--filename=-")

	ns := newNamespace(t)
	o, err := cellClusters(ns).Create(t.Context(), parseManifest(t, minimalManifest), metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = env.kube.CoreV1().Events(ns).Create(t.Context(), &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: ns, Name: "an-event"},
		InvolvedObject: corev1.ObjectReference{Kind: o.GetKind(), Namespace: ns, Name: o.GetName(), UID: o.GetUID()},
		Message:        "something has happened", Type: corev1.EventTypeNormal,
	}, metav1.CreateOptions{})
	require.NoError(t, err)

	config := rest.CopyConfig(env.config)
	config.Impersonate.UserName = "system:serviceaccount:cell-admin:cell-console"
	kube, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	cells, err := versioned.NewForConfig(config)
	require.NoError(t, err)
	s, err := console.New(console.Options{
		Kube: kube, Cells: cells, ClusterResources: true, OperatorNamespace: "cell-admin",
		PD: func([]corev1.Pod) pdapi.Factory { return pdapi.NewFactory(pdapi.Options{}) },
	})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Run(ctx)
	}()
	server := httptest.NewServer(s.Handler(ctx))
	defer func() {
		cancel()
		server.Close()
		<-done
	}()
	require.Eventually(t, s.Ready, 30*time.Second, 10*time.Millisecond, "everything can be read")
	response, err := server.Client().Get(server.URL + "/clusters/" + ns + "/" + o.GetName())
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	assert.Contains(t, string(text), "something has happened")
	assert.NotContains(t, string(text), "outage")

	_, err = cells.DeepfabricV1alpha1().CellClusters(ns).Patch(t.Context(), o.GetName(), types.MergePatchType,
		[]byte(`{"spec": {"paused": true}}`), metav1.PatchOptions{})
	assert.True(t, apierrors.IsForbidden(err), "%v", err)
}
