// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
)

// RetagImage copies a docker archive with a single image and gives the copy another name.
func RetagImage(from, to, name string) error {
	in, err := os.Open(from)
	if err != nil {
		return fmt.Errorf("open image: %w", err)
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return fmt.Errorf("make image: %w", err)
	}
	if err := errors.Join(retagArchive(in, out, name), out.Close()); err != nil {
		return fmt.Errorf("give image %s the name %s: %w", from, name, err)
	}
	return nil
}

func retagArchive(in io.Reader, out io.Writer, name string) error {
	const manifest = "manifest.json"
	r, w := tar.NewReader(in), tar.NewWriter(out)
	found := false
	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		// These files also contain the old name.
		if header.Name == "repositories" || header.Name == "index.json" {
			continue
		}
		var content io.Reader = r
		if header.Name == manifest {
			renamed, err := renameInManifest(r, name)
			if err != nil {
				return err
			}
			header.Size, content, found = int64(len(renamed)), bytes.NewReader(renamed), true
		}
		if err := w.WriteHeader(header); err != nil {
			return err
		}
		if _, err := io.Copy(w, content); err != nil {
			return err
		}
	}
	if !found {
		return errors.New("not a Docker archive: manifest.json is missing")
	}
	return w.Close()
}

func renameInManifest(manifest io.Reader, name string) ([]byte, error) {
	var images []map[string]json.RawMessage
	if err := json.NewDecoder(manifest).Decode(&images); err != nil {
		return nil, fmt.Errorf("read manifest.json: %w", err)
	}
	if len(images) != 1 {
		return nil, fmt.Errorf("the archive holds %d images, not one", len(images))
	}
	names, err := json.Marshal([]string{name})
	if err != nil {
		return nil, err
	}
	images[0]["RepoTags"] = names
	return json.Marshal(images)
}
