// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package capture

import (
	"context"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// ReadForNew reads what a CellCluster would find that does not exist yet, such as nodes and storage classes.
func ReadForNew(ctx context.Context, clients Clients, cluster *v1alpha1.CellCluster) *Capture {
	c := &Capture{Cluster: cluster.DeepCopy()}
	r := &reader{ctx: ctx, capture: c}
	r.readObjects(clients.Kube, cluster.Namespace, cluster.Name)
	r.running.Wait()
	c.DropUnrelated()
	c.At = clients.now()
	return c
}
