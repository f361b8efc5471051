// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/scheduler/cache"
	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// reservationTimeout is how long a pod that has passed the filter is taken to be on its way to a node.
// kube-scheduler's choice normally shows long before that, on the pod or on its claim. The timeout is longer
// than the API server allows for a write.
const reservationTimeout = 70 * time.Second

// nominationTimeout is how long it may take until the status of a pod shows the node on which kube-scheduler
// makes room for it.
const nominationTimeout = 5 * time.Second

// reservations are the pods that have passed the filter and whose node does not show yet. Without them, two
// pods that are scheduled at the same moment could both take a place that only one may have.
type reservations struct {
	mu        sync.Mutex
	byOrdinal map[componentKey]map[int32]reservation
	// waitingSince holds the pods that were refused only because an emptier zone may be free in a moment, and
	// when they began to wait.
	waitingSince map[types.UID]time.Time
}

// componentKey identifies a component of a cluster.
type componentKey struct {
	cluster   types.NamespacedName
	component naming.Component
}

type reservation struct {
	pod types.UID
	// zone is the value of the first topology key, if it has been decided.
	zone    string
	decided bool
	expires time.Time
	// preempting reports that kube-scheduler may evict other pods for this one, and will nominate it to their node.
	preempting bool
}

// reserve records that a pod has passed the filter. It replaces any earlier reservation of the ordinal.
func (a *reservations) reserve(
	g componentKey, ordinal int32, pod types.UID, t *cache.Tree, within topology.Domain, now time.Time,
) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.waitingSince, pod)
	a.setLocked(g, ordinal, reservation{
		pod: pod, zone: t.Value(within), decided: within.IsValid(), expires: now.Add(reservationTimeout),
	})
}

// reservePreemption records that a pod is about to be nominated to a node.
func (a *reservations) reservePreemption(g componentKey, ordinal int32, pod types.UID, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setLocked(g, ordinal, reservation{pod: pod, preempting: true, expires: now.Add(nominationTimeout)})
}

func (a *reservations) setLocked(g componentKey, ordinal int32, x reservation) {
	if a.byOrdinal == nil {
		a.byOrdinal = map[componentKey]map[int32]reservation{}
	}
	if a.byOrdinal[g] == nil {
		a.byOrdinal[g] = map[int32]reservation{}
	}
	a.byOrdinal[g][ordinal] = x
}

// canWaitForEmptierZone reports whether a pod has waited for an emptier zone for less than
// emptierZoneTimeout. The first call for a pod starts its time.
func (a *reservations) canWaitForEmptierZone(pod types.UID, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	since, waits := a.waitingSince[pod]
	if !waits {
		if a.waitingSince == nil {
			a.waitingSince = map[types.UID]time.Time{}
		}
		since = now
		a.waitingSince[pod] = since
	}
	return now.Sub(since) < emptierZoneTimeout
}

// release drops the reservation of an ordinal whose pod is being scheduled again.
func (a *reservations) release(g componentKey, ordinal int32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.removeLocked(g, ordinal)
}

// releasePod drops everything about a deleted pod.
func (a *reservations) releasePod(pod types.UID) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.waitingSince, pod)
	for g, list := range a.byOrdinal {
		for ordinal, x := range list {
			if x.pod == pod {
				a.removeLocked(g, ordinal)
			}
		}
	}
}

func (a *reservations) removeLocked(g componentKey, ordinal int32) {
	delete(a.byOrdinal[g], ordinal)
	if len(a.byOrdinal[g]) == 0 {
		delete(a.byOrdinal, g)
	}
}

// otherMembers returns where the members of a component are, except for one ordinal: known holds the domains
// of those whose place is certain, reserved the domains within which a node is still being chosen. count is
// the number of these members. It drops reservations that the cache confirms or that have expired.
func (a *reservations) otherMembers(
	g componentKey, except int32, members []cache.Member, t *cache.Tree, now time.Time,
) (known, reserved []topology.Domain, count int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	seen := map[int32]bool{}
	for _, m := range members {
		seen[m.Ordinal] = true
		if m.Ordinal == except || m.BeingReplaced {
			continue
		}
		count++
		x, under := a.byOrdinal[g][m.Ordinal]
		if under && (m.Bound || (m.Pod != "" && m.Pod != x.pod) || now.After(x.expires) ||
			x.preempting && m.Nominated.IsValid()) {
			a.removeLocked(g, m.Ordinal)
			under = false
		}
		switch {
		case under && !t.IsNarrowest(m.Domain):
			// A pod that is filtered again may get another node than the one it was nominated to.
			reserved = append(reserved, x.domain(t, m.Domain))
		case m.Nominated.IsValid():
			known = append(known, m.Nominated)
		default: // if the pod has a reservation, its volume is bound to the chosen node
			known = append(known, m.Domain)
		}
	}
	for ordinal, x := range a.byOrdinal[g] { // pods that the cache has not seen yet
		if seen[ordinal] || ordinal == except {
			continue
		}
		if now.After(x.expires) {
			a.removeLocked(g, ordinal)
			continue
		}
		count++
		reserved = append(reserved, x.domain(t, topology.Domain{}))
	}
	return known, reserved, count
}

// domain returns the narrowest domain that is known for a pod with a reservation.
func (x reservation) domain(t *cache.Tree, pin topology.Domain) topology.Domain {
	if pin.IsValid() || !x.decided {
		return pin
	}
	p, _ := t.WidestDomain(x.zone)
	return p
}
