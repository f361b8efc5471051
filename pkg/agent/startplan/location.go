// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package startplan

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Location is the zone and rack that Elasticell uses to spread replicas. If either is missing, the location
// is unknown. A location is valid only on its node.
type Location struct {
	Node string `json:"node"`
	Zone string `json:"zone"`
	Rack string `json:"rack"`
}

// IsKnown reports whether both zone and rack are set.
func (l Location) IsKnown() bool { return l.Zone != "" && l.Rack != "" }

// ParseAnnotations reads the file that the downward API writes for metadata.annotations. Its lines have the
// form key="value", with Go quoting.
func ParseAnnotations(data []byte) (map[string]string, error) {
	annotations := map[string]string{}
	for line := range strings.Lines(string(data)) {
		line = strings.TrimRight(line, "\r\n")
		if line == "" {
			continue
		}
		key, quoted, found := strings.Cut(line, "=")
		value, err := strconv.Unquote(quoted)
		if !found || err != nil {
			return nil, fmt.Errorf("read annotations: line %q is not key=\"value\"", line)
		}
		annotations[key] = value
	}
	return annotations, nil
}

// ParseLocation reads a remembered location.
func ParseLocation(data []byte) (Location, error) {
	var l Location
	if err := json.Unmarshal(data, &l); err != nil {
		return Location{}, fmt.Errorf("read remembered location: %w", err)
	}
	return l, nil
}

// Encode writes the location for ParseLocation.
func (l Location) Encode() ([]byte, error) {
	data, err := json.Marshal(l)
	if err != nil {
		return nil, fmt.Errorf("encode location: %w", err)
	}
	return append(data, '\n'), nil
}

// ChooseLocation prefers the pod's annotations. Once the wait for them has timed out, as when no operator
// runs, it falls back to the remembered location. That location counts only on the node for which it was
// remembered, since a volume may move.
func ChooseLocation(annotations map[string]string, node string, remembered Location, timedOut bool) (Location, bool) {
	annotated := Location{
		Node: node, Zone: annotations[naming.AnnotationZone], Rack: annotations[naming.AnnotationRack],
	}
	if annotated.IsKnown() {
		return annotated, true
	}
	if timedOut && remembered.IsKnown() && remembered.Node == node {
		return remembered, true
	}
	return Location{}, false
}
