// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package kube

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
)

const module = "module github.com/deepfabric/elasticell-operator\n"

// RepositoryRoot finds the top folder of the repository above the working directory.
var RepositoryRoot = sync.OnceValues(func() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the repository: %w", err)
	}
	for at := dir; ; at = filepath.Dir(at) {
		text, err := os.ReadFile(filepath.Join(at, "go.mod"))
		if err == nil && strings.HasPrefix(string(text), module) {
			return at, nil
		}
		if at == filepath.Dir(at) {
			return "", fmt.Errorf("find the repository: no folder above %s holds its go.mod", dir)
		}
	}
})

// DefinitionPath returns the path of the CRD of CellClusters.
func DefinitionPath() (string, error) {
	root, err := RepositoryRoot()
	return filepath.Join(root, "manifests", "crd.yaml"), err
}

// BuildProgram builds a static program from a package of the module in dir.
func BuildProgram(ctx context.Context, dir, pkg, output string) error {
	cmd := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-o", output, pkg)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if text, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s in %s: %w: %s", pkg, dir, err, text)
	}
	return nil
}

// maxControlPlanes bounds how many control planes with the same first part of the name can run on a machine.
const maxControlPlanes = 64

// reserveName appends the lowest free number to a name. The lock ends with the process, so the next process
// can reuse and clean up the name of a killed one.
func reserveName(stem string) (string, *os.File, error) {
	for i := range maxControlPlanes {
		name := fmt.Sprintf("%s-%d", stem, i)
		lock, err := os.OpenFile(filepath.Join(os.TempDir(), "cell-cluster-"+name+".lock"),
			os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			return "", nil, fmt.Errorf("lock the name %s: %w", name, err)
		}
		if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			return name, lock, nil
		}
		lock.Close()
	}
	return "", nil,
		fmt.Errorf("%d control planes named %s run already; end the tests that left them", maxControlPlanes, stem)
}
