// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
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
	return t.Controls.PodControl.PatchMetadata(ctx, t.Member.Pod, control.Metadata{Annotations: map[string]*string{naming.AnnotationEvicting: &value}})
}

const endEviction manager.Action = "EndLeaderEviction"

// NextLeaderReturn lets a store lead cells again if its restart or removal was about to begin and may no longer, as when a
// window closes. Otherwise the time in which its leaders moved away would count in the next window, too.
func NextLeaderReturn(c *observed.Cluster, _ *manager.Conditions) *manager.Step {
	if c.Store.StatefulSet == nil || manager.UpdatesHeld(c) == "" {
		return nil
	}
	for _, m := range c.Store.WithPods() {
		restarts, leaves := evictingLeadersSince(m.Pod, upgradePurpose(c)), evictingLeadersSince(m.Pod, removal.purpose)
		begun := m.State == observed.Draining || m.IsRetired() // its removal is finished in any case
		if m.Pod.DeletionTimestamp == nil && !begun && (!restarts.IsZero() || !leaves.IsZero()) {
			return &manager.Step{Member: m, Action: endEviction, Message: fmt.Sprintf("updates are held back again, so pod %s may lead cells", m.Name)}
		}
	}
	return nil
}

// RunLeaderReturn removes the mark of a leader eviction. PD then moves leaders to the store by itself. Another mark lets the
// status say that the window was too short.
func RunLeaderReturn(ctx context.Context, t *manager.Turn) error {
	marks := map[string]*string{naming.AnnotationEvicting: nil, naming.AnnotationInterrupted: new("true")}
	if err := t.Controls.PodControl.PatchMetadata(ctx, t.Member.Pod, control.Metadata{Annotations: marks}); err != nil {
		return err
	}
	t.RecordEvent("Stopped moving the leaders away from pod %s, since updates are held back again", t.Member.Name)
	return nil
}

// moveLeadersAway marks the pod of a step, and then has PD move the leaders away from its store. It is done when
// nothing prevents the step that cannot be undone. remaining is how many cells the store still leads.
func moveLeadersAway(ctx context.Context, t *manager.Turn) (remaining int, done bool, err error) {
	if evictingLeadersSince(t.Member.Pod, t.Purpose).IsZero() {
		return 0, false, markLeaderEviction(ctx, t)
	}
	if t.Cluster.StoresUnknown() == "" && t.Member.Store != nil {
		if remaining, err = transferLeaders(ctx, t, t.Member.Store.ID); err != nil {
			return 0, false, fmt.Errorf("move the leaders away from store %d: %w", t.Member.Store.ID, err)
		}
	}
	if t.CannotCommit() != "" {
		t.RetryAfter(leaderPollInterval)
		return remaining, false, nil
	}
	return remaining, true, nil
}

// upgradePurpose returns the purpose of leader evictions that lead to a restart with the current template. A template
// that is restored after another one has a new purpose, so evictions that were begun for it earlier no longer count.
func upgradePurpose(c *observed.Cluster) string {
	return fmt.Sprintf("%s/%d", desired.RestartHash(c.Store.StatefulSet.Spec.Template.Annotations), c.Store.StatefulSet.Generation)
}

// Transfer moves the leadership of a cell to one of its peers.
type Transfer struct{ Cell, ToPeer uint64 }

// ChooseTransfers finds a new leader for each cell that a leaving store leads: a peer on an Up store that
// reports to PD, neither pending nor down. A transfer to a dead store would block all others for five
// minutes. If no other store can lead a cell, it goes to a leaving store that is later in the list. stuck
// counts the cells without a possible new leader.
func ChooseTransfers(state *pdstate.Snapshot, cells []pdapi.Cell, leaving ...uint64) (transfers []Transfer, stuck int) {
	rank := func(store uint64) int {
		if i := slices.Index(leaving, store); i >= 0 {
			return i
		}
		return len(leaving)
	}
	load := map[uint64]int{}
	for i := range cells {
		if l := cells[i].Leader; l != nil {
			load[l.StoreID]++
		}
	}
	for i := range cells {
		if cells[i].Leader == nil || rank(cells[i].Leader.StoreID) == len(leaving) {
			continue
		}
		from := rank(cells[i].Leader.StoreID)
		best, found := pdapi.Peer{}, false
		for _, p := range cells[i].Peers {
			if rank(p.StoreID) <= from || !canLead(state, &cells[i], p) {
				continue
			}
			if !found || cmp.Or(cmp.Compare(rank(best.StoreID), rank(p.StoreID)), cmp.Compare(load[p.StoreID], load[best.StoreID])) < 0 {
				best, found = p, true
			}
		}
		if !found {
			stuck++
			continue
		}
		load[best.StoreID]++
		transfers = append(transfers, Transfer{Cell: cells[i].ID, ToPeer: best.ID})
	}
	return transfers, stuck
}

func canLead(state *pdstate.Snapshot, cell *pdapi.Cell, p pdapi.Peer) bool {
	s := state.Store(p.StoreID)
	return s != nil && s.State == pdapi.Up && state.Freshness(s) == pdstate.Fresh && cell.IsPeerHealthy(p)
}

// transferLeaders asks PD to move the leaders away from leaving stores, as the cells report them at this moment.
// It returns how many cells the stores still lead. PD moves one leader at a time, with a heartbeat of its cell, and
// moves some back after a while. So the caller repeats this until none is left, and then stops the store at once.
func transferLeaders(ctx context.Context, t *manager.Turn, leaving ...uint64) (remaining int, err error) {
	transfers, stuck := ChooseTransfers(t.Cluster.PDState, t.Cluster.PDState.Cells, leaving...)
	for _, x := range transfers {
		err := t.PD.TransferLeader(ctx, x.Cell, x.ToPeer)
		if errors.Is(err, pdapi.ErrLimited) {
			break // PD moves one at a time; the next round asks for the rest
		}
		if err != nil {
			return 0, fmt.Errorf("move the leader of cell %d: %w", x.Cell, err)
		}
	}
	return len(transfers) + stuck, nil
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
	if refreshed.StoresUnhealthy() != "" {
		return false, nil
	}
	return leadersLeft(refreshed, leaving...) == "", nil
}

// noopTransfer returns a transfer that moves nothing: it names the current leader of a cell that another
// store leads. It picks another cell each time, since PD drops requests for a cell that it is busy with.
func noopTransfer(c *observed.Cluster, leaving []uint64) (Transfer, bool) {
	var idle []Transfer
	for i := range c.PDState.Cells {
		if cell := &c.PDState.Cells[i]; cell.Leader != nil && !slices.Contains(leaving, cell.Leader.StoreID) {
			idle = append(idle, Transfer{cell.ID, cell.Leader.ID})
		}
	}
	if len(idle) == 0 {
		return Transfer{}, false
	}
	return idle[int(c.PDState.At.UnixNano()/int64(slotRetryInterval))%len(idle)], true
}
