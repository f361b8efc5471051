// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package harness

import (
	"strings"
	"testing"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// clusterKinds are the kinds of a cell cluster's objects, including those that Kubernetes creates from them.
var clusterKinds = []string{
	"cellclusters", "statefulsets", "controllerrevisions", "deployments", "replicasets", "pods", "services",
	"endpointslices", "configmaps", "poddisruptionbudgets", "horizontalpodautoscalers", "networkpolicies",
}

// ObjectUIDs returns the UIDs of all objects of the cluster except its claims, by kind and name.
func (c *Cluster) ObjectUIDs(t *testing.T) map[string]string {
	t.Helper()
	objects := c.listUIDs(t, strings.Join(clusterKinds, ","), naming.LabelInstance+"="+c.Name)
	cluster := c.w.Kubectl(t, "--namespace="+c.Namespace, "get", "cellclusters", "--ignore-not-found",
		"--field-selector=metadata.name="+c.Name,
		"--output", `jsonpath={.items[*].metadata.uid}`)
	if cluster != "" {
		objects["CellCluster/"+c.Name] = cluster
	}
	return objects
}

// ClaimUIDs returns the UIDs of the cluster's volume claims, by kind and name.
func (c *Cluster) ClaimUIDs(t *testing.T) map[string]string {
	t.Helper()
	return c.listUIDs(t, "persistentvolumeclaims", naming.LabelInstance+"="+c.Name)
}

func (c *Cluster) listUIDs(t *testing.T, kinds, selector string) map[string]string {
	t.Helper()
	out := c.w.Kubectl(t, "--namespace="+c.Namespace, "get", kinds, "--selector="+selector, "--output",
		`jsonpath={range .items[*]}{.kind}/{.metadata.name} {.metadata.uid}{"\n"}{end}`)
	objects := map[string]string{}
	for line := range strings.Lines(out) {
		if name, uid, ok := strings.Cut(strings.TrimSpace(line), " "); ok {
			objects[name] = uid
		}
	}
	return objects
}
