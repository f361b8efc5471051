// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// LeaderMove moves the leaders away from a store, as the operator does before it restarts one. Elasticell has no
// setting that keeps leaders away, so PD moves some back as soon as the move ends.
type LeaderMove struct {
	// Effect says what is about to happen.
	Effect string

	cluster *observed.Cluster
	store   uint64
	factory pdapi.Factory
}

// MoveLeaders prepares to move the leaders away from the store in a pod, and to keep them away for some time. factory
// returns clients of the cluster's PDs.
func MoveLeaders(
	captured *capture.Capture, factory pdapi.Factory, pod string, keep time.Duration,
) (*LeaderMove, error) {
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	component, m, err := findMember(c, pod)
	if err != nil {
		return nil, err
	}
	switch why := c.CheckStoresKnown(); {
	case component != naming.Store:
		return nil, fmt.Errorf("%s is a PD, and only stores lead cells", pod)
	case why != nil:
		return nil, fmt.Errorf("no leader can be moved: %s", why)
	case m.Store == nil:
		return nil, fmt.Errorf("PD knows no store in pod %s", pod)
	}
	transfers, stuck := store.ChooseTransfers(c.PDState, m.Store.ID)
	if len(transfers) == 0 && keep == 0 {
		return nil, fmt.Errorf("nothing to do: %s leads no cell that another store could lead", pod)
	}
	effect := fmt.Sprintf("PD moves the leaders of %d cells from %s to other stores, one at a time.",
		len(transfers), pod)
	if stuck > 0 {
		effect += fmt.Sprintf(" %d cells keep their leader there, since no other store could lead them.", stuck)
	}
	if keep > 0 {
		effect += fmt.Sprintf(" They are kept away for %v, while this command runs.", keep)
	}
	effect += " After that, PD moves some of them back."
	return &LeaderMove{Effect: effect, cluster: c, store: m.Store.ID, factory: factory}, nil
}

// leaderInterval is the time between two looks at the leaders.
const leaderInterval = 500 * time.Millisecond

// Run moves the leaders until none is left that another store could lead, and until the time to keep them away is over.
// It writes its progress to w.
func (x *LeaderMove) Run(ctx context.Context, w io.Writer, keep time.Duration) error {
	client := cellcluster.NewPDClient(x.factory, x.cluster)
	defer client.Close()
	deadline, last := time.Now().Add(keep), -1
	for {
		c := x.cluster.Refresh(ctx, client)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if why := c.CheckPD(); why != nil {
			return fmt.Errorf("move leaders: %s", why)
		}
		transfers, _ := store.ChooseTransfers(c.PDState, x.store)
		if len(transfers) != last {
			last = len(transfers)
			fmt.Fprintf(w, "%d leaders to move\n", last)
		}
		if last == 0 && !time.Now().Before(deadline) {
			return nil
		}
		for _, t := range transfers {
			err := client.TransferLeader(ctx, t.Cell, t.ToPeer)
			if errors.Is(err, pdapi.ErrLimited) {
				break // PD moves one at a time
			}
			if err != nil {
				return fmt.Errorf("move the leader of cell %d: %w", t.Cell, err)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(leaderInterval):
		}
	}
}
