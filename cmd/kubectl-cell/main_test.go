// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// run runs a command against an API server that answers each request for CellClusters in the same way, and knows
// nothing else.
func run(t *testing.T, status int, answer any, input string, args ...string) (string, error) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/cellclusters") {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		assert.NoError(t, json.NewEncoder(w).Encode(answer))
	}))
	defer server.Close()
	t.Setenv("KUBECONFIG", "/dev/null")
	streams, in, out, _ := genericiooptions.NewTestIOStreams()
	in.WriteString(input)
	root := newRoot(streams)
	root.SetArgs(append(args, "--server="+server.URL, "--namespace=cell"))
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

func clusters(names ...string) *v1alpha1.CellClusterList {
	l := &v1alpha1.CellClusterList{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "CellClusterList"},
	}
	for _, name := range names {
		l.Items = append(l.Items, *ct.Cluster(name))
	}
	return l
}

// Each error is a sentence with its remedy.
func TestErrors(t *testing.T) {
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "cellclusters"}, "", nil).Status()
	tests := []struct {
		name   string
		status int
		answer any
		args   []string
		want   string
	}{
		{
			name: "no rights", status: http.StatusForbidden, answer: forbidden, args: []string{"status"},
			want: "you may not list cellclusters in namespace cell; ask for a Role that allows it",
		},
		{
			name: "no clusters", status: http.StatusOK, answer: clusters(), args: []string{"explain"},
			want: "namespace cell has no cell cluster",
		},
		{
			name: "several clusters", status: http.StatusOK, answer: clusters("a", "b"), args: []string{"pause"},
			want: "name one of a, b",
		},
		{
			name: "unknown member", status: http.StatusOK, answer: clusters("a"),
			args: []string{"replace", "b-store-1"}, want: "b-store-1 is not a PD or store in namespace cell",
		},
		{
			name: "unknown component", status: http.StatusOK, answer: clusters("a"),
			args: []string{"restart", "--component=gateway"},
			want: "--component gateway: there are only [pd store proxy]",
		},
		{name: "no CRD", status: http.StatusNotFound, args: []string{"status"}, want: "install the operator first"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := run(t, test.status, test.answer, "", test.args...)
			assert.ErrorContains(t, err, test.want)
		})
	}
}

// With a report, a plan needs no Kubernetes.
func TestPlanFromFiles(t *testing.T) {
	cluster := ct.Cluster("demo", ct.Bootstrapped)
	c, err := capture.Read(t.Context(), capture.Clients{
		Kube: kubefake.NewClientset(ct.Settled(cluster).Objects()...), Cells: cellsfake.NewSimpleClientset(cluster),
		Now: ct.Now,
	}, ct.Namespace, "demo")
	require.NoError(t, err)
	c.PD = ct.PDState(cluster, ct.Stores(3))
	dir := t.TempDir()
	captured, manifest := filepath.Join(dir, "capture.yaml"), filepath.Join(dir, "demo.yaml")
	var text bytes.Buffer
	require.NoError(t, c.Write(&text))
	require.NoError(t, os.WriteFile(captured, text.Bytes(), 0o600))
	cluster.Spec.Paused = true
	body, err := yaml.Marshal(cluster)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(manifest, body, 0o600))

	out, err := run(t, http.StatusTeapot, nil, "", "plan", "--capture="+captured, "-f", manifest)
	require.NoError(t, err)
	assert.Contains(t, out, "nothing happens until spec.paused is false")
	_, err = run(t, http.StatusTeapot, nil, "", "plan", "other", "-f", manifest)
	assert.ErrorContains(t, err, "the manifest is for cluster demo, not other")
	_, err = run(t, http.StatusTeapot, nil, "", "plan", "other", "--capture="+captured)
	assert.ErrorContains(t, err, "capture.yaml is about cluster demo, not other")
}

func TestListAndComplete(t *testing.T) {
	out, err := run(t, http.StatusOK, clusters("a", "b"), "", "status")
	require.NoError(t, err)
	assert.Len(t, strings.Split(strings.TrimSpace(out), "\n"), 3)

	out, err = run(t, http.StatusOK, clusters("a", "b"), "", "status", "-o", "json")
	require.NoError(t, err)
	var list struct{ Clusters []struct{ Name string } }
	require.NoError(t, json.Unmarshal([]byte(out), &list))
	assert.Equal(t, "b", list.Clusters[1].Name)
}

func TestConfirm(t *testing.T) {
	for input, agreed := range map[string]bool{"y\n": true, "Yes\n": true, "\n": false, "n\n": false, "": false} {
		streams, in, _, _ := genericiooptions.NewTestIOStreams()
		in.WriteString(input)
		err := (&app{IOStreams: streams}).confirm(false)
		assert.Equal(t, agreed, err == nil, "%q", input)
	}
	assert.NoError(t, (&app{}).confirm(true))
}
