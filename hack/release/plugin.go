// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"
)

// home is the project's site, which also has the files of all releases.
const home = "https://github.com/deepfabric/elasticell-operator"

// platform is what krew downloads for one kind of machine.
type platform struct {
	Selector struct {
		MatchLabels map[string]string `json:"matchLabels"`
	} `json:"selector"`
	URI    string `json:"uri"`
	SHA256 string `json:"sha256"`
	Bin    string `json:"bin"`
}

// writePlugins packs the kubectl plugin for each platform that it was built for, and describes the archives for
// krew, kubectl's package manager.
func (r *release) writePlugins() error {
	license, err := os.ReadFile(filepath.Join(r.source, "LICENSE"))
	if err != nil {
		return fmt.Errorf("read the licence: %w", err)
	}
	programs, err := filepath.Glob(filepath.Join(r.programs, "*", "plugin", "kubectl-cell*"))
	if err != nil {
		return fmt.Errorf("find the programs: %w", err)
	}
	var platforms []platform
	for _, path := range programs {
		p, err := r.writePlugin(path, license)
		if err != nil {
			return err
		}
		platforms = append(platforms, p)
	}
	if len(platforms) == 0 {
		return nil
	}
	text, err := yaml.Marshal(map[string]any{
		"apiVersion": "krew.googlecontainertools.github.com/v1alpha2",
		"kind":       "Plugin",
		"metadata":   map[string]any{"name": "cell"},
		"spec": map[string]any{
			"version":          r.version,
			"homepage":         home,
			"shortDescription": "Show, explain and change cell clusters",
			"description":      "Shows, explains and changes the Elasticell clusters that Cell Operator runs.",
			"platforms":        platforms,
		},
	})
	if err != nil {
		return fmt.Errorf("encode the manifest for krew: %w", err)
	}
	if err := os.WriteFile(filepath.Join(r.out, "cell.yaml"), text, 0o644); err != nil {
		return fmt.Errorf("write the manifest for krew: %w", err)
	}
	return nil
}

// writePlugin packs a program such as linux-amd64/plugin/kubectl-cell.
func (r *release) writePlugin(path string, license []byte) (platform, error) {
	p := platform{Bin: filepath.Base(path)}
	system, architecture, _ := strings.Cut(filepath.Base(filepath.Dir(filepath.Dir(path))), "-")
	p.Selector.MatchLabels = map[string]string{"os": system, "arch": architecture}
	program, err := os.ReadFile(path)
	if err != nil {
		return p, fmt.Errorf("read it: %w", err)
	}
	pack, extension := packTarGz, ".tar.gz"
	if system == "windows" {
		pack, extension = packZip, ".zip"
	}
	archive, err := pack([]file{{"LICENSE", 0o644, license}, {p.Bin, 0o755, program}}, r.created)
	if err != nil {
		return p, err
	}
	name := fmt.Sprintf("kubectl-cell_%s_%s%s", system, architecture, extension)
	if err := os.WriteFile(filepath.Join(r.out, name), archive, 0o644); err != nil {
		return p, fmt.Errorf("write the archive: %w", err)
	}
	p.URI = fmt.Sprintf("%s/releases/download/%s/%s", home, r.version, name)
	p.SHA256 = fmt.Sprintf("%x", sha256.Sum256(archive))
	return p, nil
}
