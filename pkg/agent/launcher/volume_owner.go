// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/atomicfile"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// ownerFile, in the plan's StateDir, names the cluster that owns the data on the volume.
const ownerFile = "cluster"

// ensureVolumeOwner records this cluster as the owner of the volume. It rejects a volume with another
// cluster's data, such as a copy restored under another name, unless the plan says to take it over.
func (l *Launcher) ensureVolumeOwner() error {
	if l.Plan.StateDir == "" {
		return nil
	}
	path := filepath.Join(l.Plan.StateDir, ownerFile)
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the owner of the volume's data: %w", err)
	}
	switch owner := strings.TrimSpace(string(data)); owner {
	case l.Plan.Cluster:
		return nil
	case "", l.Plan.TakeOver:
		if err := atomicfile.Write(path, 0o644, strings.NewReader(l.Plan.Cluster+"\n")); err != nil {
			return fmt.Errorf("record the owner of the volume's data: %w: "+
				"the plan's stateDir must be on the pod's volume", err)
		}
		return nil
	default:
		return fmt.Errorf("the volume holds data of cluster %s, but this is %s: to use that data, "+
			"annotate the CellCluster with %s=%s; to start empty, delete the volume claim",
			owner, l.Plan.Cluster, naming.AnnotationTakeOver, owner)
	}
}
