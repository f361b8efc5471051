// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"context"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Refresh returns a copy of the cluster with a fresh answer from PD. Every destructive step needs one: a
// snapshot may be outdated.
func (c *Cluster) Refresh(ctx context.Context, client pdapi.Client) *Cluster {
	fresh := *c
	fresh.SetPDState(pdstate.Fetch(ctx, client, c.PDState, c.HeartbeatLimit(), c.Now))
	return &fresh
}
