// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Notes says what is missing from a capture or may make it misleading, one sentence each with the remedy. version is
// the version of this program.
func Notes(c *capture.Capture, version string) []string {
	out := OperatorNotes(c, version)
	for _, u := range c.Unread {
		out = append(out, fmt.Sprintf("Could not read %s: %s.", u.What, strings.TrimSuffix(u.Why, ".")))
	}
	return out
}

// OperatorNotes says why the operator may do nothing, or something else than this program expects.
func OperatorNotes(c *capture.Capture, version string) []string {
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	switch o := c.Operator; {
	case o == nil && c.WhyUnread(capture.OperatorDeployment) != "":
	case o == nil || !o.Ready:
		out = append(out, IdleNote(o, c.Cluster.Namespace))
	case o.Version != "" && version != DevelopmentVersion && !sameVersion(o.Version, version):
		add("The operator is %s, but kubectl-cell is %s and may expect something else. Install kubectl-cell %s.",
			o.Version, version, o.Version)
	}
	applied, latest := c.Cluster.Status.ObservedGeneration, c.Cluster.Generation
	if applied < latest && !c.Cluster.Spec.Paused && c.Cluster.DeletionTimestamp == nil {
		add("The operator has not applied the latest spec yet: it is at generation %d of %d.", applied, latest)
	}
	return out
}

// IdleNote says why no operator acts on the clusters in a namespace, or "" if one does. o is the operator that looks
// after the namespace, or nil.
func IdleNote(o *capture.Operator, namespace string) string {
	switch {
	case o == nil:
		return fmt.Sprintf("No operator manages namespace %s, so nothing changes. Install the chart cell-operator, "+
			"or add the namespace to "+
			"its value namespaces.", namespace)
	case !o.Ready:
		return fmt.Sprintf("The operator has no ready pod, so nothing changes. "+
			"See kubectl -n %s describe deployment %s.", o.Namespace, o.Deployment)
	}
	return ""
}

// DevelopmentVersion is the version of a program that is not a release.
const DevelopmentVersion = "dev"

func sameVersion(a, b string) bool { return strings.TrimPrefix(a, "v") == strings.TrimPrefix(b, "v") }
