// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"path/filepath"
	"testing"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	sourcev1 "github.com/fluxcd/source-controller/api/v1"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"helm.sh/helm/v4/pkg/chart/common"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// application is the part of Argo CD's Application that the samples use. Argo CD's own types come with all of Argo CD.
type application struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Project string `json:"project"`
		Source  struct {
			RepoURL        string `json:"repoURL"`
			TargetRevision string `json:"targetRevision"`
			Path           string `json:"path"`
			Helm           struct {
				ReleaseName  string         `json:"releaseName"`
				ValuesObject map[string]any `json:"valuesObject"`
			} `json:"helm"`
		} `json:"source"`
		Destination struct {
			Server    string `json:"server"`
			Namespace string `json:"namespace"`
		} `json:"destination"`
		SyncPolicy struct {
			Automated struct {
				Prune    bool `json:"prune"`
				SelfHeal bool `json:"selfHeal"`
			} `json:"automated"`
			SyncOptions []string `json:"syncOptions"`
			Retry       struct {
				Limit int64 `json:"limit"`
			} `json:"retry"`
		} `json:"syncPolicy"`
	} `json:"spec"`
}

// sampleRelease is a release of a chart that a GitOps tool would make.
type sampleRelease struct{ chart, name, namespace, values string }

func argoReleases(t *testing.T, objects []object) (out []sampleRelease) {
	for _, o := range objects {
		s := decode[application](t, o).Spec
		values, err := yaml.Marshal(s.Source.Helm.ValuesObject)
		require.NoError(t, err)
		out = append(out, sampleRelease{
			s.Source.Path, s.Source.Helm.ReleaseName, s.Destination.Namespace, string(values),
		})
	}
	return out
}

func fluxReleases(t *testing.T, objects []object) (out []sampleRelease) {
	source := decode[sourcev1.GitRepository](t, objects[0])
	for _, o := range objects[1:] {
		s := decode[helmv2.HelmRelease](t, o).Spec
		assert.Equal(t, source.Kind+" "+source.Name, s.Chart.Spec.SourceRef.Kind+" "+s.Chart.Spec.SourceRef.Name)
		for _, other := range s.DependsOn {
			assert.Equal(t, objects[1].Name, other.Name)
		}
		out = append(out, sampleRelease{s.Chart.Spec.Chart, s.ReleaseName, s.TargetNamespace, string(s.Values.Raw)})
	}
	return out
}

// TestGitOpsSamples renders the charts as Flux and Argo CD would for the samples.
func TestGitOpsSamples(t *testing.T) {
	for file, releasesOf := range map[string]func(*testing.T, []object) []sampleRelease{
		"flux.yaml": fluxReleases, "argo-cd.yaml": argoReleases,
	} {
		t.Run(file, func(t *testing.T) {
			text := readFile(t, filepath.Join("..", "..", "docs", "samples", file))
			found := releasesOf(t, parseObjects(t, file, text))
			require.Len(t, found, 2)
			for i, chart := range []string{operatorChart, clusterChart} {
				r := found[i]
				require.Equal(t, "charts/"+chart, r.chart)
				files, err := renderIn(environment{
					release: common.ReleaseOptions{Name: r.name, Namespace: r.namespace, IsInstall: true},
				}, chart, r.values)
				require.NoError(t, err)
				if chart == operatorChart {
					assert.Contains(t, files["controller-manager.yaml"], "registry.example.com/cell-operator:v")
					continue
				}
				var c v1alpha1.CellCluster
				require.NoError(t, yaml.UnmarshalStrict([]byte(files["cellcluster.yaml"]), &c))
				assert.Equal(t, "demo", c.Name)
				assert.Equal(t, "100Gi", c.Spec.Store.Requests.Storage.String())
			}
		})
	}
}
