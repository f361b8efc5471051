// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"bytes"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/crane"
	registryserver "github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	helmregistry "helm.sh/helm/v4/pkg/registry"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// TestInstallFromRegistry publishes a release to a registry on this machine. It then does what users and their nodes
// do.
func TestInstallFromRegistry(t *testing.T) {
	server := httptest.NewServer(registryserver.New(registryserver.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	registry := strings.TrimPrefix(server.URL, "http://") + "/mirror"
	r := writeRelease(t, source, registry)
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	require.NoError(t, r.push(t.Context()))

	chartVersion := strings.TrimPrefix(r.version, "v")
	operator := pullChart(t, registry+"/charts/cell-operator:"+chartVersion)
	install := common.ReleaseOptions{Name: "cell-operator", Namespace: "cell-admin", IsInstall: true}
	objects, err := render(operator, install, nil)
	require.NoError(t, err)
	image := operatorImage(t, objects)
	assert.Equal(t, registry+"/cell-operator:"+r.version, image)
	assert.Contains(t, operator.Metadata.Annotations["artifacthub.io/images"], image)
	objects, err = render(operator, install, map[string]any{
		"global": map[string]any{"imageRegistry": "registry.example.com"},
	})
	require.NoError(t, err)
	assert.Equal(t, "registry.example.com/mirror/cell-operator:"+r.version, operatorImage(t, objects))
	for architecture := range machines {
		for _, f := range pullImage(t, image, architecture) {
			assert.Equal(t, "cell-controller-manager", f.name)
			assert.EqualValues(t, 0o755, f.mode)
			assert.NoError(t, checkProgram(f.data, architecture))
		}
	}

	cluster := pullChart(t, registry+"/charts/cell-cluster:"+chartVersion)
	objects, err = render(cluster, install, nil)
	require.NoError(t, err)
	require.Len(t, objects, 1)
	assert.Equal(t, "CellCluster", objects[0].GetKind())

	t.Run("helm", func(t *testing.T) {
		helm := os.Getenv("CELL_HELM")
		if helm == "" {
			t.Skip("CELL_HELM does not name a helm program")
		}
		out, err := exec.Command(helm, "install", "cell-operator", "oci://"+registry+"/charts/cell-operator",
			"--version="+chartVersion, "--plain-http", "--dry-run=client", "--namespace=cell-admin").CombinedOutput()
		require.NoError(t, err, string(out))
		assert.Contains(t, string(out), `image: "`+image+`"`)
	})
}

// pullChart pulls a chart by the library of `helm pull`.
func pullChart(t *testing.T, name string) *chart.Chart {
	t.Helper()
	client, err := helmregistry.NewClient(helmregistry.ClientOptPlainHTTP(), helmregistry.ClientOptWriter(io.Discard),
		helmregistry.ClientOptCredentialsFile(filepath.Join(t.TempDir(), "config.json")))
	require.NoError(t, err)
	pulled, err := client.Pull(name)
	require.NoError(t, err)
	c, err := loader.LoadArchive(bytes.NewReader(pulled.Chart.Data))
	require.NoError(t, err)
	return c
}

// operatorImage returns the image of the Deployment.
func operatorImage(t *testing.T, objects []*unstructured.Unstructured) string {
	t.Helper()
	for _, o := range objects {
		if o.GetKind() == "Deployment" {
			containers, _, err := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
			require.NoError(t, err)
			return containers[0].(map[string]any)["image"].(string)
		}
	}
	require.Fail(t, "there is no Deployment")
	return ""
}

// pullImage returns the files of an image for an architecture.
func pullImage(t *testing.T, name, architecture string) []file {
	t.Helper()
	image, err := crane.Pull(name, crane.WithPlatform(&v1.Platform{OS: "linux", Architecture: architecture}))
	require.NoError(t, err)
	contents := mutate.Extract(image)
	defer contents.Close()
	var files []file
	for archive := tar.NewReader(contents); ; {
		header, err := archive.Next()
		if err == io.EOF {
			require.NotEmpty(t, files)
			return files
		}
		require.NoError(t, err)
		data, err := io.ReadAll(archive)
		require.NoError(t, err)
		files = append(files, file{header.Name, header.Mode, data})
	}
}
