// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// leaderPollInterval is the time between two checks of the leaders that are being moved away from a store.
const leaderPollInterval = 500 * time.Millisecond

// evictingLeadersSince returns when the eviction of leaders from a pod's store began for a purpose; zero if
// it has not. A mark left for another purpose, such as a cancelled upgrade, does not count.
func evictingLeadersSince(p *corev1.Pod, purpose string) time.Time {
	if p == nil {
		return time.Time{}
	}
	when, what, _ := strings.Cut(p.Annotations[naming.AnnotationEvicting], " ")
	t, err := time.Parse(time.RFC3339, when)
	if err != nil || what != purpose {
		return time.Time{}
	}
	return t
}

// markLeaderEviction records on the pod of a step that the leaders are being moved away from its store from now
// on, and for which purpose.
func markLeaderEviction(ctx context.Context, t *manager.Turn) error {
	value := t.Cluster.Now.UTC().Format(time.RFC3339) + " " + t.Purpose
	return t.Controls.PodControl.PatchMetadata(ctx, t.Member.Pod, control.Metadata{
		Annotations: map[string]*string{naming.AnnotationEvicting: &value},
	})
}

// moveLeadersAway marks the pod of a step, and then has PD move the leaders away from its store.
func moveLeadersAway(ctx context.Context, t *manager.Turn) (ready bool, err error) {
	if evictingLeadersSince(t.Member.Pod, t.Purpose).IsZero() {
		return false, markLeaderEviction(ctx, t)
	}
	if t.Cluster.AreStoresKnown() && t.Member.Store != nil {
		if err := transferLeaders(ctx, t, t.Member.Store.ID); err != nil {
			return false, fmt.Errorf("move the leaders away from store %d: %w", t.Member.Store.ID, err)
		}
	}
	return true, nil
}

// upgradePurpose returns the purpose of leader evictions that lead to a restart with the current template. A template
// that is restored after another one has a new purpose, so evictions that were begun for it earlier no longer count.
func upgradePurpose(c *observed.Cluster) string {
	return fmt.Sprintf("%s/%d", desired.RestartHash(c.Store.StatefulSet.Spec.Template.Annotations),
		c.Store.StatefulSet.Generation)
}

// ChooseTransfers finds a new leader for each cell that a leaving store leads, on a store that is Up and reports to PD.
// See pdapi.ChooseTransfers.
func ChooseTransfers(state *pdstate.Snapshot, leaving ...uint64) (transfers []pdapi.Transfer, stuck int) {
	return pdapi.ChooseTransfers(state.Cells, leaving, func(id uint64) bool {
		s := state.Store(id)
		return s != nil && s.State == pdapi.Up && state.Freshness(s) == pdstate.Fresh
	})
}

// transferLeaders asks PD to move the leaders away from leaving stores, as the cells report them at this moment.
// PD moves one leader at a time, with a heartbeat of its cell, and
// moves some back after a while. So the caller repeats this until none is left, and then stops the store at once.
func transferLeaders(ctx context.Context, t *manager.Turn, leaving ...uint64) error {
	transfers, _ := ChooseTransfers(t.Cluster.PDState, leaving...)
	for _, x := range transfers {
		err := t.PD.TransferLeader(ctx, x.Cell, x.ToPeer)
		if errors.Is(err, pdapi.ErrLimited) {
			break // PD moves one at a time; the next round asks for the rest
		}
		if err != nil {
			return fmt.Errorf("move the leader of cell %d: %w", x.Cell, err)
		}
	}
	return nil
}

// slotRetryInterval is the time between two attempts to take PD's transfer slot.
const slotRetryInterval = 200 * time.Millisecond

// blockTransfersAndRecheck reports whether one of the stores that have handed over all leaders may be stopped at this
// moment. PD's balancer prefers a store that leads nothing, even one that has just stopped, until its last heartbeat
// is too old. A cell handed over to a stopped store accepts no writes until it has elected another leader.
//
// PD moves one leader at a time. A transfer to the current leader moves nothing, but takes PD's only slot until the
// next heartbeat of the cell. So this function takes the slot first, and then checks the leaders again.
func blockTransfersAndRecheck(ctx context.Context, t *manager.Turn, leaving ...uint64) (bool, error) {
	transfer, ok := noopTransfer(t.Cluster, leaving)
	if !ok {
		return true, nil // no other store leads a cell that it could hand over
	}
	err := t.PD.TransferLeader(ctx, transfer.Cell, transfer.ToPeer)
	if errors.Is(err, pdapi.ErrLimited) {
		return false, nil // PD is moving a leader, perhaps to this store
	}
	if err != nil {
		return false, fmt.Errorf("block leader transfers while a store stops: %w", err)
	}
	refreshed := t.Cluster.Refresh(ctx, t.PD)
	if refreshed.CheckStores() != nil {
		return false, nil
	}
	return leadersLeft(refreshed, leaving...) == nil, nil
}

// noopTransfer returns a transfer that moves nothing: it names the current leader of a cell that another
// store leads. It picks another cell each time, since PD drops requests for a cell that it is busy with.
func noopTransfer(c *observed.Cluster, leaving []uint64) (pdapi.Transfer, bool) {
	idle := pdapi.NoopTransfers(c.PDState.Cells, func(id uint64) bool { return !slices.Contains(leaving, id) })
	if len(idle) == 0 {
		return pdapi.Transfer{}, false
	}
	return idle[int(c.PDState.At.UnixNano()/int64(slotRetryInterval))%len(idle)], true
}
