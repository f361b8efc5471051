// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/atomicfile"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// locationFile, in the plan's StateDir, stores the location for starts while no operator runs to annotate the
// pod.
const locationFile = "location.json"

// resolveLocation determines the zone and rack, and remembers them.
func (l *Launcher) resolveLocation(values startplan.Values, waited time.Duration) (*Wait, error) {
	if !l.Plan.Location {
		return nil, nil
	}
	if l.Pod.Node == "" {
		return nil, errors.New("NODE_NAME is empty, but the plan asks for the location: " +
			"the container's environment must set it from spec.nodeName")
	}
	annotations, err := readAnnotations(l.AnnotationsPath)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(l.Plan.StateDir, locationFile)
	remembered, unreadable := readLocation(path)
	chosen, ok := startplan.ChooseLocation(annotations, l.Pod.Node, remembered, waited >= l.LocationWait)
	if !ok {
		return &Wait{
			For: fmt.Sprintf("the operator to annotate this pod with %s and %s", naming.AnnotationZone,
				naming.AnnotationRack),
			Detail: describeRemembered(remembered, unreadable, l.Pod.Node),
		}, nil
	}
	values[startplan.Zone], values[startplan.Rack] = chosen.Zone, chosen.Rack
	if chosen == remembered {
		return nil, nil
	}
	return nil, rememberLocation(path, chosen)
}

// readAnnotations treats a missing file as no annotations. If the file is never mounted, the launcher keeps
// waiting and reports which annotations are missing.
func readAnnotations(path string) (map[string]string, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the pod's annotations: %w", err)
	}
	annotations, err := startplan.ParseAnnotations(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return annotations, nil
}

// readLocation returns an empty location if the file cannot be read. The error only serves to explain why.
func readLocation(path string) (startplan.Location, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return startplan.Location{}, nil
	}
	if err != nil {
		return startplan.Location{}, err
	}
	return startplan.ParseLocation(data)
}

func rememberLocation(path string, location startplan.Location) error {
	data, err := location.Encode()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(path, 0o644, bytes.NewReader(data)); err != nil {
		return fmt.Errorf("remember the location: %w: the plan's stateDir must be on the pod's volume", err)
	}
	return nil
}

func describeRemembered(remembered startplan.Location, unreadable error, node string) string {
	switch {
	case unreadable != nil:
		return "no location is remembered: " + unreadable.Error()
	case !remembered.IsKnown():
		return "no location is remembered from an earlier start"
	case remembered.Node != node:
		return fmt.Sprintf("the remembered location belongs to node %s, but this is node %s", remembered.Node, node)
	default:
		return fmt.Sprintf("without annotations, the remembered zone %s and rack %s will be used",
			remembered.Zone, remembered.Rack)
	}
}
