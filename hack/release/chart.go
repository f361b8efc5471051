// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// sourceImage is the operator's image in the source tree of the charts. A released chart names the released image.
const sourceImage = "deepfabric/" + operatorName

const clusterChart = "cell-cluster"

// writeChart packs a chart for helm.
func (r *release) writeChart(name string) (*chart.Chart, error) {
	c, err := r.loadChart(name)
	if err != nil {
		return nil, err
	}
	if _, err := chartutil.Save(c, r.out); err != nil {
		return nil, fmt.Errorf("save it: %w", err)
	}
	return c, nil
}

// loadChart loads a chart from the source tree, and changes it to what is released.
func (r *release) loadChart(name string) (*chart.Chart, error) {
	c, err := loader.LoadDir(filepath.Join(r.source, "charts", name))
	if err != nil {
		return nil, fmt.Errorf("load it: %w", err)
	}
	image := r.registry + "/" + operatorName
	c.ModTime, c.SchemaModTime = r.created, r.created
	for _, f := range slices.Concat(c.Raw, c.Templates, c.Files) {
		f.ModTime = r.created
		f.Data = bytes.ReplaceAll(f.Data, []byte(sourceImage), []byte(image))
	}
	changelog, err := os.ReadFile(filepath.Join(r.source, "docs", "changelog.md"))
	if err != nil {
		return nil, fmt.Errorf("read the changelog: %w", err)
	}
	changes := newestChanges(string(changelog))
	if len(changes) == 0 {
		return nil, errors.New("docs/changelog.md begins with a section without a list: list there what users notice")
	}
	notes := map[string]any{"changes": changes}
	if name == operatorName {
		notes["images"] = []map[string]string{{"name": operatorName, "image": image + ":" + r.version}}
	}
	for key, value := range notes {
		text, err := yaml.Marshal(value)
		if err != nil {
			return nil, fmt.Errorf("encode its %s: %w", key, err)
		}
		c.Metadata.Annotations["artifacthub.io/"+key] = string(text)
	}
	return c, nil
}

// newestChanges returns the items of the changelog's first section.
func newestChanges(changelog string) []string {
	_, sections, _ := strings.Cut(changelog, "\n## ")
	newest, _, _ := strings.Cut(sections, "\n## ")
	var changes []string
	for line := range strings.Lines(newest) {
		if item, ok := strings.CutPrefix(line, "- "); ok {
			changes = append(changes, strings.TrimSpace(item))
		} else if strings.HasPrefix(line, "  ") && len(changes) > 0 {
			changes[len(changes)-1] += " " + strings.TrimSpace(line)
		}
	}
	return changes
}

// render returns the objects of a chart. It does not check the values against the chart's schema.
func render(
	c *chart.Chart, release common.ReleaseOptions, values map[string]any,
) ([]*unstructured.Unstructured, error) {
	all, err := util.ToRenderValuesWithSchemaValidation(c, values, release, common.DefaultCapabilities, true)
	if err != nil {
		return nil, fmt.Errorf("merge the values of the chart %s: %w", c.Name(), err)
	}
	files, err := engine.Render(c, all)
	if err != nil {
		return nil, fmt.Errorf("render the chart %s: %w", c.Name(), err)
	}
	var objects []*unstructured.Unstructured
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(name) != ".yaml" {
			continue
		}
		for _, text := range strings.Split("\n"+files[name], "\n---\n") {
			o := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
				return nil, fmt.Errorf("parse the rendered %s: %w", name, err)
			}
			if len(o.Object) > 0 {
				objects = append(objects, o)
			}
		}
	}
	return objects, nil
}
