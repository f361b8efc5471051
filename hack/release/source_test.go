// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

func TestParseDockerfile(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(source, "Dockerfile"))
	require.NoError(t, err)
	config, err := parseDockerfile(string(text))
	require.NoError(t, err)
	assert.Equal(t, "65532:65532", config.User)
	assert.Equal(t, []string{"/cell-controller-manager"}, config.Entrypoint)
	assert.Len(t, config.Labels, 4)
	assert.Equal(t, home, config.Labels["org.opencontainers.image.source"])

	_, err = parseDockerfile(string(text) + "ENV TZ=UTC\n")
	assert.ErrorContains(t, err, `cannot follow "ENV TZ=UTC"`)
}

// TestArtifactHubKnowsCRD compares the chart's description of the CRD with the CRD.
func TestArtifactHubKnowsCRD(t *testing.T) {
	c, err := (&release{source: source}).loadChart(operatorName)
	require.NoError(t, err)
	crd, err := readCRD(c)
	require.NoError(t, err)
	var described []struct{ Name, Kind, Version string }
	require.NoError(t, yaml.Unmarshal([]byte(c.Metadata.Annotations["artifacthub.io/crds"]), &described))
	require.Len(t, described, len(crd.Spec.Versions))
	for i, v := range crd.Spec.Versions {
		assert.Equal(t, crd.Name, described[i].Name)
		assert.Equal(t, crd.Spec.Names.Kind, described[i].Kind)
		assert.Equal(t, v.Name, described[i].Version)
	}
}

func TestCheckProgram(t *testing.T) {
	static, err := os.ReadFile(filepath.Join(programs, "linux-arm64", "image", "cell-controller-manager"))
	require.NoError(t, err)
	assert.NoError(t, checkProgram(static, "arm64"))
	assert.ErrorContains(t, checkProgram(static, "amd64"), "built for EM_AARCH64, not for amd64")
	assert.ErrorContains(t, checkProgram([]byte("#!/bin/sh"), "amd64"), "not a program for Linux")

	path, err := exec.LookPath("sha256sum")
	require.NoError(t, err)
	dynamic, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.ErrorContains(t, checkProgram(dynamic, runtime.GOARCH), "the program needs a dynamic linker")
}

func TestNewestChanges(t *testing.T) {
	changelog := "# Changelog\n\n## 0.2.0\nText.\n\n- One, on\n  two lines.\n- Two.\n\n## 0.1.0\n- Old.\n"
	assert.Equal(t, []string{"One, on two lines.", "Two."}, newestChanges(changelog))
	assert.Empty(t, newestChanges("# Changelog\n"))
}
