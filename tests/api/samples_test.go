// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// foreignGroups are the APIs of other tools in the samples. tests/charts checks the objects of Flux and Argo CD.
var foreignGroups = []string{"cert-manager.io", "source.toolkit.fluxcd.io", "helm.toolkit.fluxcd.io", "argoproj.io"}

// The samples can be applied as they are.
func TestSamples(t *testing.T) {
	root, err := kube.RepositoryRoot()
	require.NoError(t, err)
	files, err := filepath.Glob(filepath.Join(root, "docs", "samples", "*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			documents := slices.DeleteFunc(strings.Split(string(text), "\n---\n"), func(document string) bool {
				return slices.Contains(foreignGroups, parseManifest(t, document).GroupVersionKind().Group)
			})
			if len(documents) > 0 {
				kubectl(t, []byte(strings.Join(documents, "\n---\n")), "apply",
					"--namespace="+newNamespace(t), "--validate=strict", "--filename=-")
			}
		})
	}
}
