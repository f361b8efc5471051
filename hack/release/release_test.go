// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/CycloneDX/cyclonedx-go"
	"github.com/operator-framework/api/pkg/manifests"
	"github.com/operator-framework/api/pkg/validation"
	interfaces "github.com/operator-framework/api/pkg/validation/interfaces"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"sigs.k8s.io/yaml"
)

const source = "../.."

// programs is a folder with a small program in place of all that a release contains.
var programs string

func TestMain(m *testing.M) {
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if programs, err = os.MkdirTemp("", "release-"); err == nil {
		defer os.RemoveAll(programs)
		err = buildPrograms()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

func buildPrograms() error {
	for _, path := range []string{
		"linux-amd64/image/cell-controller-manager", "linux-arm64/image/cell-controller-manager",
		"linux-amd64/plugin/kubectl-cell", "linux-arm64/plugin/kubectl-cell",
	} {
		system, architecture, _ := strings.Cut(filepath.Dir(filepath.Dir(path)), "-")
		out := filepath.Join(programs, path)
		cmd := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-o", out, "./testdata/hello")
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+architecture)
		if text, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s: %w\n%s", path, err, text)
		}
	}
	// Nobody starts this one.
	windows := filepath.Join(programs, "windows-amd64")
	if err := os.CopyFS(windows, os.DirFS(filepath.Join(programs, "linux-amd64"))); err != nil {
		return err
	}
	return os.Rename(filepath.Join(windows, "plugin", "kubectl-cell"),
		filepath.Join(windows, "plugin", "kubectl-cell.exe"))
}

// writeRelease makes a release of a source tree for a registry.
func writeRelease(t *testing.T, source, registry string) *release {
	t.Helper()
	operator, err := loader.LoadDir(filepath.Join(source, "charts", operatorName))
	require.NoError(t, err)
	r := &release{
		version: operator.Metadata.AppVersion, created: time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC),
		registry: registry, source: source, programs: programs, out: t.TempDir(),
	}
	require.NoError(t, r.write())
	return r
}

func (r *release) read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(r.out, name))
	require.NoError(t, err)
	return string(text)
}

// TestSameBytes makes a release twice. The second one is from a newer copy of the source, in the year 2000.
func TestSameBytes(t *testing.T) {
	want := writeRelease(t, source, "ghcr.io/deepfabric").read(t, checksumsFile)
	assert.Greater(t, strings.Count(want, "\n"), 15)
	copied := t.TempDir()
	require.NoError(t, exec.Command("cp", "-r", source+"/charts", source+"/docs", source+"/LICENSE",
		source+"/Dockerfile", copied).Run())
	synctest.Test(t, func(t *testing.T) {
		assert.Equal(t, want, writeRelease(t, copied, "ghcr.io/deepfabric").read(t, checksumsFile))
	})
}

func TestChecksums(t *testing.T) {
	r := writeRelease(t, source, "ghcr.io/deepfabric")
	cmd := exec.Command("sha256sum", "--check", "--quiet", checksumsFile)
	cmd.Dir = r.out
	out, err := cmd.CombinedOutput()
	assert.NoError(t, err, string(out))
}

func TestBundleIsValid(t *testing.T) {
	r := writeRelease(t, source, "ghcr.io/deepfabric")
	bundle, err := manifests.GetBundleFromDir(filepath.Join(r.out, "bundle"))
	require.NoError(t, err)
	validators := interfaces.Validators{
		validation.ClusterServiceVersionValidator, validation.CustomResourceDefinitionValidator,
		validation.BundleValidator,
		validation.OperatorHubV2Validator, validation.StandardCategoriesValidator,
		validation.StandardCapabilitiesValidator,
		validation.ObjectValidator, validation.AlphaDeprecatedAPIsValidator, validation.GoodPracticesValidator,
	}
	for _, result := range validators.Validate(bundle.ObjectsToValidate()...) {
		assert.Empty(t, result.Errors, result.Name)
		assert.Empty(t, result.Warnings, result.Name)
	}

	strategy := bundle.CSV.Spec.InstallStrategy.StrategySpec
	require.Len(t, strategy.DeploymentSpecs, 1)
	container := strategy.DeploymentSpecs[0].Spec.Template.Spec.Containers[0]
	digest, ok := strings.CutPrefix(container.Image, "ghcr.io/deepfabric/cell-operator@")
	assert.True(t, ok, container.Image)
	assert.Contains(t, r.read(t, "oci/index.json"), digest)
	assert.Contains(t, container.Args, "--namespaces=$(TARGET_NAMESPACES)")
	assert.Contains(t, container.Args, "--leader-election-namespace=", "the pod's own")
	assert.Contains(t, container.Env, targetNamespaces)
	assert.Nil(t, strategy.DeploymentSpecs[0].Spec.Template.Spec.SecurityContext.RunAsUser, "OpenShift chooses it")
	assert.NotEmpty(t, strategy.Permissions[0].Rules)
	assert.NotEmpty(t, strategy.ClusterPermissions[0].Rules)
}

func TestPlugins(t *testing.T) {
	r := writeRelease(t, source, "ghcr.io/deepfabric")
	var plugin struct {
		Spec struct{ Platforms []platform }
	}
	require.NoError(t, yaml.Unmarshal([]byte(r.read(t, "cell.yaml")), &plugin))
	require.Len(t, plugin.Spec.Platforms, 3)
	for i, want := range []struct{ archive, program, system, architecture string }{
		{"kubectl-cell_linux_amd64.tar.gz", "kubectl-cell", "linux", "amd64"},
		{"kubectl-cell_linux_arm64.tar.gz", "kubectl-cell", "linux", "arm64"},
		{"kubectl-cell_windows_amd64.zip", "kubectl-cell.exe", "windows", "amd64"},
	} {
		p := plugin.Spec.Platforms[i]
		assert.Equal(t, home+"/releases/download/"+r.version+"/"+want.archive, p.URI)
		assert.Equal(t, want.program, p.Bin)
		assert.Equal(t, map[string]string{"os": want.system, "arch": want.architecture}, p.Selector.MatchLabels)
		assert.Contains(t, r.read(t, checksumsFile), p.SHA256+"  "+want.archive+"\n")
	}
}

func TestSBOM(t *testing.T) {
	r := writeRelease(t, source, "ghcr.io/deepfabric")
	var bom cyclonedx.BOM
	require.NoError(t, json.Unmarshal([]byte(r.read(t, "sbom.cdx.json")), &bom))
	var modules []string
	for _, c := range *bom.Components {
		modules = append(modules, c.Name)
	}
	assert.Equal(t, []string{"github.com/opencontainers/image-spec", "stdlib"}, modules)
}
