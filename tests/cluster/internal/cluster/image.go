// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/host"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/image"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/layout"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/programs"
	"github.com/deepfabric/elasticell-operator/tests/cluster/internal/render"
)

// LoadImages loads image archives on all nodes and returns the names of the images. It keeps the archives for
// nodes that are stopped or added later.
func (c *Cluster) LoadImages(ctx context.Context, files []string) ([]string, error) {
	if c.setup().OnHost {
		return nil, errors.New("load images: this is a bare apiserver, which has no nodes")
	}
	var names, kept []string
	for _, file := range files {
		archive, err := image.Open(file)
		if err != nil {
			return nil, err
		}
		copied, err := c.keepImage(archive)
		if err != nil {
			return nil, err
		}
		names, kept = append(names, archive.Names...), append(kept, copied)
	}
	err := c.forEachRunningNode(ctx, func(ctx context.Context, n layout.Node) error {
		for _, file := range kept {
			if err := c.importImage(ctx, n, file); err != nil {
				return err
			}
		}
		return nil
	})
	return names, err
}

// keepImage copies an archive to the state folder. It replaces an older archive with the same names.
func (c *Cluster) keepImage(archive *image.Archive) (string, error) {
	sum := sha256.Sum256([]byte(strings.Join(archive.Names, "\n")))
	file := filepath.Join(c.dirs.Images(), hex.EncodeToString(sum[:8])+".tar")
	f, err := os.CreateTemp(c.dirs.Images(), "loading-*")
	if err != nil {
		return "", fmt.Errorf("keep image: %w", err)
	}
	defer os.Remove(f.Name()) // fails after the rename, as intended
	_, err = archive.WriteTo(f)
	if err := errors.Join(err, f.Close()); err != nil {
		return "", fmt.Errorf("keep image: %w", err)
	}
	if err := os.Rename(f.Name(), file); err != nil {
		return "", fmt.Errorf("keep image: %w", err)
	}
	return file, nil
}

// importImage loads a kept archive into a node's containerd.
func (c *Cluster) importImage(ctx context.Context, n layout.Node, file string) error {
	err := host.Run(ctx, "ctr", "--address="+c.dirs.ContainerdSocket(n), "--namespace=k8s.io", "images", "import",
		"--snapshotter="+c.setup().Snapshotter, file)
	if err != nil {
		return fmt.Errorf("load image on %s: %w", n.Name, err)
	}
	return nil
}

// writePauseImage writes the image of the containers that hold the pods' namespaces.
func (c *Cluster) writePauseImage() error {
	f, err := os.Create(filepath.Join(c.dirs.Images(), "pause.tar"))
	if err != nil {
		return fmt.Errorf("make pause image: %w", err)
	}
	err = image.Write(f, render.PauseImage, filepath.Join(c.setup().Bin, programs.Pause))
	return errors.Join(err, f.Close())
}
