// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Command release packs the programs that hack/release.sh has built into a release. docs/releasing.md says what
// a release contains.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"time"
)

// release describes a release. The same description, programs and source always make the same bytes.
type release struct {
	version  string    // such as v0.1.0
	created  time.Time // the time of all files, images and charts
	registry string    // where the images and charts are published, such as ghcr.io/deepfabric
	source   string    // root of the source tree
	programs string    // programs in folders such as linux-amd64/image and darwin-arm64/plugin
	out      string
	images   images
}

func main() {
	var r release
	flag.StringVar(&r.version, "version", "", "version, such as v0.1.0")
	flag.StringVar(&r.registry, "registry", "ghcr.io/deepfabric", "where the images and charts are published")
	flag.StringVar(&r.source, "source", ".", "root of the source tree")
	flag.StringVar(&r.programs, "programs", "", "folder of the programs")
	flag.StringVar(&r.out, "out", "", "new folder for the release")
	seconds := flag.Int64("time", 0, "time of all files, in seconds since 1970")
	push := flag.Bool("push", false, "push the images and charts to the registry")
	flag.Parse()
	r.created = time.Unix(*seconds, 0).UTC()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	err := r.write()
	if err == nil && *push {
		err = r.push(ctx)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// write writes the release to its folder.
func (r *release) write() error {
	r.images = images{}
	image, err := r.addImage()
	if err != nil {
		return fmt.Errorf("make the image: %w", err)
	}
	operator, err := r.writeChart(operatorName)
	if err != nil {
		return fmt.Errorf("pack the chart %s: %w", operatorName, err)
	}
	cluster, err := r.writeChart(clusterChart)
	if err != nil {
		return fmt.Errorf("pack the chart cell-cluster: %w", err)
	}
	if err := r.addBundle(operator, cluster, image); err != nil {
		return fmt.Errorf("make the bundle for OLM: %w", err)
	}
	if err := r.images.write(filepath.Join(r.out, "oci")); err != nil {
		return err
	}
	if err := r.writePlugins(); err != nil {
		return fmt.Errorf("pack the kubectl plugin: %w", err)
	}
	if err := r.writeSBOM(); err != nil {
		return fmt.Errorf("write the SBOM: %w", err)
	}
	return writeChecksums(r.out)
}
