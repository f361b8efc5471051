// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"helm.sh/helm/v4/pkg/registry"
)

// images holds the images of a release by their names in the registry, such as cell-operator:v0.1.0.
type images map[string]mutate.Appendable

// write writes the images as an OCI image layout.
func (all images) write(dir string) error {
	var index v1.ImageIndex = empty.Index
	for _, tag := range slices.Sorted(maps.Keys(all)) {
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add:        all[tag],
			Descriptor: v1.Descriptor{Annotations: map[string]string{"org.opencontainers.image.ref.name": tag}},
		})
	}
	if _, err := layout.Write(dir, index); err != nil {
		return fmt.Errorf("write the OCI layout: %w", err)
	}
	return nil
}

// push pushes the images and the charts of a release that has been written. It uses the credentials of `docker login`.
// Like docker, it speaks HTTP with registries on this machine.
func (r *release) push(ctx context.Context) error {
	for tag, image := range r.images {
		ref, err := name.NewTag(r.registry + "/" + tag)
		if err != nil {
			return err
		}
		keychain := remote.WithAuthFromKeychain(authn.DefaultKeychain)
		if err := remote.Push(ref, image.(remote.Taggable), keychain, remote.WithContext(ctx)); err != nil {
			return fmt.Errorf("push %s: %w", ref, err)
		}
		fmt.Println("pushed", ref)
	}
	return errors.Join(r.pushChart(operatorName), r.pushChart(clusterChart))
}

func (r *release) pushChart(chart string) error {
	version := strings.TrimPrefix(r.version, "v")
	ref, err := name.NewTag(fmt.Sprintf("%s/charts/%s:%s", r.registry, chart, version))
	if err != nil {
		return err
	}
	archive, err := os.ReadFile(filepath.Join(r.out, chart+"-"+version+".tgz"))
	if err != nil {
		return err
	}
	options := []registry.ClientOption{registry.ClientOptWriter(os.Stdout)}
	if ref.Scheme() == "http" {
		options = append(options, registry.ClientOptPlainHTTP())
	}
	client, err := registry.NewClient(options...)
	if err == nil {
		_, err = client.Push(archive, ref.String(), registry.PushOptCreationTime(r.created.Format(time.RFC3339)))
	}
	if err != nil {
		return fmt.Errorf("push %s: %w", ref, err)
	}
	return nil
}
