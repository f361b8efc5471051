// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package desired

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// The fixtures of a release are written when the release is made:
//
//	go test ./pkg/desired -run TestReleasedRestartHashes -release v0.2.0
//
// Never rewrite them, since they record what the pods of that release look like.
var release = flag.String("release", "", "write the fixtures of this release")

// An upgrade of the operator must not restart any pods. Each release must therefore compute the same restart
// hashes as all earlier releases. To change an existing template, either keep the old form for the old hash,
// or state in the release notes that all pods restart, and why.
func TestReleasedRestartHashes(t *testing.T) {
	root := filepath.Join("testdata", "releases")
	if *release != "" {
		writeReleaseFixtures(t, filepath.Join(root, *release))
	}
	dirs, err := filepath.Glob(filepath.Join(root, "*", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, dirs)
	for _, dir := range dirs {
		name, err := filepath.Rel(root, dir)
		require.NoError(t, err)
		t.Run(name, func(t *testing.T) {
			now := podTemplates(t, readCluster(t, filepath.Join(dir, "cluster.yaml")))
			for component, template := range now {
				released := readTemplate(t, filepath.Join(dir, string(component)+".yaml"))
				hash := RestartHash(released.Annotations)
				require.NotEmpty(t, hash)

				again := released.DeepCopy()
				delete(again.Annotations, naming.AnnotationRestartHash)
				setRestartHash(again)
				assert.Equal(t, hash, RestartHash(again.Annotations),
					"the hash of the template that this release wrote for %s", component)
				if !assert.Equal(t, hash, RestartHash(template.Annotations),
					"an upgrade from this release would restart every %s", component) {
					assert.Equal(t, released, template)
				}
			}
		})
	}
}

func writeReleaseFixtures(t *testing.T, dir string) {
	t.Helper()
	for _, name := range []string{"small", "full"} {
		from, to := filepath.Join("testdata", "golden", name, "cluster.yaml"), filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(to, 0o755))
		text, err := os.ReadFile(from)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(to, "cluster.yaml"), text, 0o644))
		for component, template := range podTemplates(t, readCluster(t, from)) {
			text, err := yaml.Marshal(template)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(filepath.Join(to, string(component)+".yaml"), text, 0o644))
		}
	}
}

func readTemplate(t *testing.T, path string) *corev1.PodTemplateSpec {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	template := &corev1.PodTemplateSpec{}
	require.NoError(t, yaml.UnmarshalStrict(text, template))
	return template
}
