// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package programs

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

func toolsFolder() fstest.MapFS {
	return fstest.MapFS{
		"kubernetes/go.mod": {Data: []byte("module x\n\nrequire k8s.io/kubernetes v1.36.3\n")},
		"kubernetes/go.sum": {Data: []byte("sums\n")},
		"coredns/main.go":   {Data: []byte("package main\n")},
	}
}

func TestVersionKey(t *testing.T) {
	key, err := versionKey(toolsFolder())
	require.NoError(t, err)
	assert.Regexp(t, `^v1\.36\.3-[0-9a-f]{12}$`, key)

	again, err := versionKey(toolsFolder())
	require.NoError(t, err)
	assert.Equal(t, key, again)

	for name, data := range map[string]string{ // each as long as the original
		"kubernetes/go.mod": "module y\n\nrequire k8s.io/kubernetes v1.36.3\n",
		"kubernetes/go.sum": "more\n",
		"coredns/main.go":   "package mair\n",
	} {
		changed := toolsFolder()
		require.Len(t, changed[name].Data, len(data))
		changed[name] = &fstest.MapFile{Data: []byte(data)}
		other, err := versionKey(changed)
		require.NoError(t, err)
		assert.NotEqual(t, key, other, "%s goes into the programs", name)
	}

	_, err = versionKey(fstest.MapFS{"kubernetes/go.mod": {Data: []byte("module x\n")}})
	assert.ErrorContains(t, err, "does not require k8s.io/kubernetes")
	_, err = versionKey(fstest.MapFS{})
	assert.ErrorContains(t, err, "Kubernetes' version")
}

func TestLinkerFlagsTellKubernetesItsVersion(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), toolsFolder()["kubernetes/go.mod"].Data, 0o600))
	flags, err := linkerFlags(dir, kubernetesModule)
	require.NoError(t, err)
	for _, want := range []string{"version.gitVersion=v1.36.3", "version.gitMajor=1", "version.gitMinor=36"} {
		assert.Contains(t, flags, want)
	}
	flags, err = linkerFlags(dir, "etcd")
	require.NoError(t, err)
	assert.NotContains(t, flags, "-X")
}

func TestProgramLists(t *testing.T) {
	assert.NotContains(t, ForCluster(false), render.Kwok)
	assert.Contains(t, ForCluster(true), render.Kwok)
	assert.Contains(t, ForCluster(false), Kubectl)
	assert.Equal(t, []string{render.Etcd, render.APIServer, render.Scheduler}, ForAPIServer([]string{render.Scheduler}))
	for _, name := range append(ForAPIServer(nil), ForCluster(true)...) {
		assert.Contains(t, All(), name)
	}
}

func TestFindTools(t *testing.T) {
	found, err := FindTools() // the test runs below tests/cluster
	require.NoError(t, err)
	assert.True(t, strings.HasSuffix(found, "tools"), found)

	t.Setenv(ToolsVariable, t.TempDir())
	_, err = FindTools()
	assert.ErrorContains(t, err, ToolsVariable)
}

func TestBuildProgress(t *testing.T) {
	begin := time.Unix(0, 0)
	b := &buildProgress{begin: begin}
	after := func(seconds int) string { return b.describe(begin.Add(time.Duration(seconds) * time.Second)) }
	assert.Equal(t, "fetching the source for 20s", after(20))
	b.expect([]string{"a", "example.com/b", "c"})
	fmt.Fprint(b, "a\nexample.com")
	assert.Equal(t, "1 of 3 packages after 40s", after(40))
	fmt.Fprint(b, "/b\n# c\nc.go:1: wrong\n")
	assert.Equal(t, "2 of 3 packages after 1m0s", after(60))
	assert.Equal(t, "# c\nc.go:1: wrong\n", b.messages.String())
	fmt.Fprint(b, "c\n")
	assert.Equal(t, "3 packages built, linking, after 1m20s", after(80))
}

// A build that fails says why.
func TestBuildError(t *testing.T) {
	tools := t.TempDir()
	for name, text := range map[string]string{
		"kubernetes/go.mod": "module k\n\nrequire k8s.io/kubernetes v1.36.3\n",
		"pause/go.mod":      "module pause\n",
		"pause/main.go":     "package main\n\nfunc main() { wrong() }\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(tools, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(tools, name), []byte(text), 0o600))
	}
	cache, err := Open(tools, t.TempDir())
	require.NoError(t, err)
	assert.ErrorContains(t, cache.Build(t.Context(), []string{Pause}, io.Discard), "undefined: wrong")
}

// TestBuild builds the smallest program. A second build must find it in the cache.
func TestBuild(t *testing.T) {
	tools, err := FindTools()
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(tools)))
	require.NoError(t, os.Remove(filepath.Join(dir, "conda.yaml")))
	cache, err := Open(dir, t.TempDir())
	require.NoError(t, err)
	assert.Equal(t, []string{Pause}, cache.Missing([]string{Pause}))

	var progress bytes.Buffer
	require.NoError(t, cache.Build(t.Context(), []string{Pause}, &progress))
	assert.Contains(t, progress.String(), "building pause; 0 of 1 programs are built\nbuilt pause in")
	assert.Empty(t, cache.Missing([]string{Pause}))
	left, err := filepath.Glob(filepath.Join(cache.Dir, "building-*"))
	require.NoError(t, err)
	assert.Empty(t, left)

	progress.Reset()
	require.NoError(t, cache.Build(t.Context(), []string{Pause}, &progress))
	assert.Empty(t, progress.String())
}

// Prebuilt programs are installed together. A program that they lack is built, and so is everything if the
// installation fails.
func TestInstallPrebuiltPrograms(t *testing.T) {
	tools := t.TempDir()
	for name, text := range map[string]string{
		"conda.yaml":        "dependencies: []\n",
		"kubernetes/go.mod": "module k\n\nrequire k8s.io/kubernetes v1.36.3\n",
		"pause/go.mod":      "module pause\n",
		"pause/main.go":     "package main\n\nfunc main() {}\n",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(tools, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(tools, name), []byte(text), 0o600))
	}
	for _, test := range []struct{ name, micromamba, progress string }{
		{
			name: "succeeds",
			micromamba: `for a; do case $a in --prefix=*) mkdir -p "${a#*=}/bin" && touch "${a#*=}/bin/kubectl" ` +
				`"${a#*=}/bin/helm";; esac; done`,
			progress: "building pause; 0 of 1 programs",
		},
		{
			name: "fails", micromamba: "echo no network; exit 3",
			progress: "so they are built: exit status 3\nno network\n",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			bin := t.TempDir()
			require.NoError(t,
				os.WriteFile(filepath.Join(bin, "micromamba"), []byte("#!/bin/sh\n"+test.micromamba+"\n"), 0o700))
			t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
			cache, err := Open(tools, t.TempDir())
			require.NoError(t, err)
			var progress bytes.Buffer
			require.NoError(t, cache.Build(t.Context(), []string{Pause}, &progress))
			assert.Contains(t, progress.String(), test.progress)
			assert.Equal(t, test.name == "fails", len(cache.Missing([]string{Kubectl, Helm})) == 2,
				"what is missing: %v", cache.Missing(All()))
		})
	}
}
