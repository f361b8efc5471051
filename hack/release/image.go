// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// operatorName is the name of the operator's image, chart and OLM package.
const operatorName = "cell-operator"

var dockerLabel = regexp.MustCompile(`([\w.]+)="([^"]*)"`)

// parseDockerfile returns the configuration of the operator's image. The Dockerfile is its only definition.
func parseDockerfile(text string) (config v1.Config, err error) {
	config.Labels = map[string]string{}
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = strings.TrimSpace(line)
		switch instruction, rest, _ := strings.Cut(line, " "); {
		case line == "", line[0] == '#', line == "FROM scratch", line == "COPY _out/image/ /":
		case instruction == "LABEL":
			for _, label := range dockerLabel.FindAllStringSubmatch(rest, -1) {
				config.Labels[label[1]] = label[2]
			}
		case instruction == "USER":
			config.User = rest
		case instruction == "ENTRYPOINT" && json.Unmarshal([]byte(rest), &config.Entrypoint) == nil:
		default:
			return config, fmt.Errorf("a release cannot follow %q in the Dockerfile; extend parseDockerfile", line)
		}
	}
	return config, nil
}

// machines are the architectures of the image.
var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// addImage adds the operator's image for all architectures. It returns the image's name with its digest.
func (r *release) addImage() (string, error) {
	dockerfile, err := os.ReadFile(filepath.Join(r.source, "Dockerfile"))
	if err != nil {
		return "", err
	}
	config, err := parseDockerfile(string(dockerfile))
	if err != nil {
		return "", err
	}
	index := mutate.Annotations(empty.Index, config.Labels).(v1.ImageIndex)
	for _, architecture := range slices.Sorted(maps.Keys(machines)) {
		programs, err := readPrograms(filepath.Join(r.programs, "linux-"+architecture, "image"), architecture)
		if err != nil {
			return "", err
		}
		image, err := r.newImage(programs, architecture, config)
		if err != nil {
			return "", err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: architecture}},
		})
	}
	r.images[operatorName+":"+r.version] = index
	digest, err := index.Digest()
	return fmt.Sprintf("%s/%s@%s", r.registry, operatorName, digest), err
}

// newImage returns an image that consists of the given files.
func (r *release) newImage(files []file, architecture string, config v1.Config) (v1.Image, error) {
	archive, err := packTarGz(files, r.created)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err = mutate.ConfigFile(base, &v1.ConfigFile{
		OS: "linux", Architecture: architecture, Created: v1.Time{Time: r.created},
		RootFS: v1.RootFS{Type: "layers"}, Config: config,
	})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(base, layer)
}

// readPrograms reads all programs in a folder.
func readPrograms(dir, architecture string) ([]file, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("read the programs: %w", err)
	}
	var programs []file
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		data, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("read the programs: %w", err)
		}
		if err := checkProgram(data, architecture); err != nil {
			return nil, fmt.Errorf("%s cannot run in the image: %w", path, err)
		}
		programs = append(programs, file{entry.Name(), 0o755, data})
	}
	return programs, nil
}

// checkProgram fails unless a program runs on Linux with the given architecture, and without any libraries.
func checkProgram(data []byte, architecture string) error {
	program, err := elf.NewFile(bytes.NewReader(data))
	if err != nil {
		return fmt.Errorf("not a program for Linux: %w", err)
	}
	if program.Machine != machines[architecture] {
		return fmt.Errorf("built for %s, not for %s", program.Machine, architecture)
	}
	for _, segment := range program.Progs {
		if segment.Type == elf.PT_INTERP {
			return errors.New("the program needs a dynamic linker: build it with CGO_ENABLED=0")
		}
	}
	return nil
}
