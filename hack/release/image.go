// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// operatorName is the name of the operator's image, chart and OLM package.
const operatorName = "cell-operator"

// imageConfig is the configuration of the operator's image. The Dockerfile, by which `make image` builds the image
// for this machine, says the same.
var imageConfig = ocispec.ImageConfig{
	User:       "65532:65532",
	Entrypoint: []string{"/cell-controller-manager"},
	Labels: map[string]string{
		ocispec.AnnotationTitle:       operatorName,
		ocispec.AnnotationDescription: "Runs Elasticell clusters on Kubernetes",
		ocispec.AnnotationSource:      home,
		ocispec.AnnotationLicenses:    "Apache-2.0",
	},
}

// machines are the architectures of the image.
var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// addImage adds the operator's image for all architectures. It returns the image's name with its digest.
func (r *release) addImage(l *layout) (string, error) {
	index := newIndex()
	index.Annotations = imageConfig.Labels
	for _, architecture := range []string{"amd64", "arm64"} {
		programs, err := readPrograms(filepath.Join(r.programs, "linux-"+architecture, "image"), architecture)
		if err != nil {
			return "", err
		}
		platform := ocispec.Platform{OS: "linux", Architecture: architecture}
		d, err := l.addContainer(programs, ocispec.Image{Created: &r.created, Platform: platform, Config: imageConfig})
		if err != nil {
			return "", err
		}
		d.Platform = &platform
		index.Manifests = append(index.Manifests, d)
	}
	d, err := l.addJSON(index.MediaType, index)
	if err != nil {
		return "", err
	}
	l.tag(d, operatorName+":"+r.version)
	return fmt.Sprintf("%s/%s@%s", r.registry, operatorName, d.Digest), nil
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
