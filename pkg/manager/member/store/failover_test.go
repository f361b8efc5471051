// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// notReportingFor sets for how long a store has not reported to PD.
func notReportingFor(id uint64, d time.Duration) StateModifier {
	return SetStore(id, func(s *pdapi.Store) { s.LastHeartbeat = Now().Add(-d) })
}

// leadingFor sets for how long PD's leader has led.
func leadingFor(d time.Duration) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.LeaderSince = Now().Add(-d) }
}

// removedFromCells removes a store from every cell and puts another store in its place, if one is given.
func removedFromCells(id uint64, replacement uint64) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		for i := range s.Cells {
			var peers []pdapi.Peer
			for _, p := range s.Cells[i].Peers {
				if p.StoreID == id {
					if replacement == 0 {
						continue
					}
					p = pdapi.Peer{ID: p.ID + 1000, StoreID: replacement}
				}
				peers = append(peers, p)
			}
			s.Cells[i].Peers = peers
			leader := peers[0]
			s.Cells[i].Leader = &leader
		}
	}
}

// claimAnnotation sets an annotation on a claim.
func claimAnnotation(key, value string) func(*corev1.PersistentVolumeClaim) {
	return func(p *corev1.PersistentVolumeClaim) {
		if p.Annotations == nil {
			p.Annotations = map[string]string{}
		}
		p.Annotations[key] = value
	}
}

func terminatingClaim(p *corev1.PersistentVolumeClaim) {
	now := metav1.NewTime(Now())
	p.DeletionTimestamp, p.Finalizers = &now, []string{"kubernetes.io/pvc-protection"}
}

// The next step for store 2 in pod demo-store-1.
func TestDecideFailover(t *testing.T) {
	replacing := claimAnnotation(naming.AnnotationReplacing, "2")
	dead := notReportingFor(2, 6*time.Minute)
	type claims = []func(*corev1.PersistentVolumeClaim)
	tests := map[string]struct {
		have    int32
		state   []StateModifier
		claim   claims
		last    claims // claim of the highest ordinal
		next    claims // claim of the ordinal after it
		pod     PodModifier
		spec    func(*v1alpha1.CellCluster)
		do      manager.Action
		target  string
		message string
	}{
		"all is well":        {},
		"silent for a while": {state: []StateModifier{notReportingFor(2, 4*time.Minute)}},
		"silent for long: a spare": {
			state: []StateModifier{dead}, do: "AddSpare", target: "demo-store-3",
			message: "adding spare store demo-store-3: store 2 in pod demo-store-1 has not reported to PD for longer " +
				"than spec.store.failover.period",
		},
		"never heard of by a new PD leader": {
			state: []StateModifier{SetStore(2, NoHeartbeatYet)}, do: "AddSpare", target: "demo-store-3",
		},
		"a PD leader that is too new": {
			state: []StateModifier{SetStore(2, NoHeartbeatYet), leadingFor(4 * time.Minute)},
		},
		"PD is unknown": {state: []StateModifier{dead, Unreachable}},
		"not if it is disabled": {
			state: []StateModifier{dead},
			spec:  func(c *v1alpha1.CellCluster) { c.Spec.Store.Failover.Enabled = new(false) },
		},
		"none is allowed": {
			state: []StateModifier{dead},
			spec:  func(c *v1alpha1.CellCluster) { c.Spec.Store.Failover.MaxFailoverCount = new(int32(0)) },
		},
		"one spare is enough for one": {have: 4, state: []StateModifier{dead}},
		"two are gone": {
			have: 4, state: []StateModifier{dead, notReportingFor(1, time.Hour)}, do: "AddSpare",
			target: "demo-store-4",
		},
		"two are gone, one is allowed": {have: 4, state: []StateModifier{dead, notReportingFor(1, time.Hour)},
			spec: func(c *v1alpha1.CellCluster) { c.Spec.Store.Failover.MaxFailoverCount = new(int32(1)) }},
		"the first spare does not serve yet": {
			have: 4, state: []StateModifier{dead, notReportingFor(1, time.Hour), notReportingFor(4, time.Minute)},
		},
		"a new spec is under way": {
			state: []StateModifier{dead}, pod: func(p *corev1.Pod) { Ready(p); Outdated(p) },
		},
		"an old volume is in the spare's way": {state: []StateModifier{dead}, next: claims{Retired}},

		"its replicas are not taken over yet": {have: 4, state: []StateModifier{dead}},
		"its replicas are taken over": {
			have: 4, state: []StateModifier{dead, removedFromCells(2, 4)}, do: "MarkVolume", target: "demo-store-1",
		},
		"they are, with none to spare": {
			have: 3, state: []StateModifier{dead, removedFromCells(2, 0)}, last: claims{}, do: "MarkVolume",
			target: "demo-store-1",
		},
		"a cell is still being filled": {
			have: 4,
			state: []StateModifier{dead, removedFromCells(2, 4), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
				s.Cells[1].PendingPeers = s.Cells[1].Peers[:1]
			}},
		},
		"a cell has no leader": {
			have: 4,
			state: []StateModifier{
				dead, removedFromCells(2, 4),
				func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.Cells[1].Leader = nil },
			},
		},
		"the cells were not asked": {
			have: 4,
			state: []StateModifier{dead, removedFromCells(2, 4), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
				s.Cells, s.CellsAt = nil, time.Time{}
			}},
		},
		"another is being replaced": {
			have: 4, state: []StateModifier{dead, removedFromCells(2, 4)},
			last: claims{claimAnnotation(naming.AnnotationReplacing, "4")}, do: "KeepVolume", target: "demo-store-3",
		},
		"marked: it becomes a tombstone": {
			have: 4, state: []StateModifier{dead, removedFromCells(2, 4)}, claim: claims{replacing}, do: "Tombstone",
			target: "demo-store-1",
		},
		"marked, and holds something": {have: 4, state: []StateModifier{dead}, claim: claims{replacing}},
		"marked, and comes back": {
			have: 4, state: []StateModifier{removedFromCells(2, 4)}, claim: claims{replacing}, do: "KeepVolume",
			target: "demo-store-1",
		},
		"marked by hand, and lives": {
			have: 4, state: []StateModifier{removedFromCells(2, 4)},
			claim: claims{replacing, claimAnnotation(naming.AnnotationReplace, "true")},
		},
		"a tombstone: its volume goes": {
			have: 4, state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))}, claim: claims{replacing},
			do: "DeleteVolumeClaim", target: "demo-store-1",
		},
		"its pod goes": {
			have: 4, state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))},
			claim: claims{replacing, terminatingClaim}, do: "DeletePod", target: "demo-store-1",
		},
		"both are going": {
			have: 4, state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))},
			claim: claims{replacing, terminatingClaim}, pod: Terminating,
		},
		"a new store has started on the volume that goes": {
			have: 4, claim: claims{replacing, terminatingClaim}, state: []StateModifier{
				SetStore(2, InState(pdapi.Tombstone)), func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
					s.Stores = append(s.Stores, pdapi.Store{
						ID: 9, Address: s.Stores[1].Address, State: pdapi.Up, LastHeartbeat: s.Stores[0].LastHeartbeat,
					})
				}},
		},
		"its claim has been deleted": {
			have: 4, state: []StateModifier{dead, removedFromCells(2, 4)}, claim: claims{terminatingClaim},
			do: "MarkVolume", target: "demo-store-1",
		},
		"marked by hand, and to leave": {
			have: 4, claim: claims{},
			last: claims{
				claimAnnotation(naming.AnnotationReplacing, "4"), claimAnnotation(naming.AnnotationReplace, "true"),
			},
			do: "KeepVolume", target: "demo-store-3",
		},
		"the spare of one that is being emptied dies": {
			have: 4, state: []StateModifier{SetStore(2, InState(pdapi.Down)), notReportingFor(4, time.Hour)},
			do: "AddSpare", target: "demo-store-4",
		},
		"it does, and no more are allowed": {
			have: 4, state: []StateModifier{SetStore(2, InState(pdapi.Down)), notReportingFor(4, time.Hour)},
			spec: func(c *v1alpha1.CellCluster) { c.Spec.Store.Failover.MaxFailoverCount = new(int32(1)) },
		},
		"the tombstone of another store": {have: 4, state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))}},

		"a store with neither pod nor volume": {
			have: 3, state: []StateModifier{notReportingFor(4, time.Hour), removedFromCells(4, 1)}, do: "Tombstone",
			target: "demo-store-3",
		},
		"it is only away for a while": {
			have: 3, state: []StateModifier{notReportingFor(4, time.Minute), removedFromCells(4, 1)},
		},
		"Down, and died on the way": {
			have: 4, last: []func(*corev1.PersistentVolumeClaim){Retired},
			state: []StateModifier{
				SetStore(4, InState(pdapi.Down)), notReportingFor(4, time.Hour), removedFromCells(4, 1),
			},
			do: "Tombstone", target: "demo-store-3",
		},
		"Down, and not marked yet": {
			have: 4, last: []func(*corev1.PersistentVolumeClaim){},
			state: []StateModifier{
				SetStore(4, InState(pdapi.Down)), notReportingFor(4, time.Hour), removedFromCells(4, 1),
			},
		},
		"removed, and died before": {
			have: 4, last: []func(*corev1.PersistentVolumeClaim){Retired},
			state: []StateModifier{notReportingFor(4, time.Hour), removedFromCells(4, 1)}, do: "Tombstone",
			target: "demo-store-3",
		},
		"a tombstone made by hand": {
			claim: []func(*corev1.PersistentVolumeClaim){storeIDLabel("2")}, pod: notReadyFor(time.Hour),
			state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))}, do: "DeleteVolumeClaim",
			target: "demo-store-1",
		},
		"a tombstone made by hand just now": {
			claim: []func(*corev1.PersistentVolumeClaim){storeIDLabel("2")}, pod: notReadyFor(time.Minute),
			state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))},
		},
		"another's tombstone": {
			claim: []func(*corev1.PersistentVolumeClaim){storeIDLabel("7")}, pod: notReadyFor(time.Hour),
			state: []StateModifier{SetStore(2, InState(pdapi.Tombstone))},
		},
		"Down, and holds something": {
			have: 4, state: []StateModifier{SetStore(1, InState(pdapi.Down)), notReportingFor(1, time.Hour)},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			c := Cluster("demo", Bootstrapped, storeReplicas(max(test.have, 3)))
			f := Settled(c)
			n := c.Spec.Store.Replicas
			f.Add(Claim(c, naming.Store, 1, test.claim...))
			if test.last != nil {
				f.Add(Claim(c, naming.Store, n-1, test.last...))
			}
			if test.next != nil {
				f.Add(Claim(c, naming.Store, n, test.next...))
			}
			if test.pod != nil {
				f.Add(Pod(c, naming.Store, 1, Ready, test.pod))
			}
			known := n
			if name == "a store with neither pod nor volume" || name == "it is only away for a while" {
				known++
			}
			state := PDState(c, append([]StateModifier{Stores(known)}, test.state...)...)
			c.Spec.Store.Replicas = 3
			if test.spec != nil {
				test.spec(c)
			}
			step := decide("RecreateStore KeepReturnedStore TombstoneLostStore MarkLostStore AddSpareStore",
				f.Observe(c, state))
			if test.do == "" {
				assert.Nil(t, step)
				return
			}
			require.NotNil(t, step)
			assert.Equal(t, v1alpha1.ReasonReplacing, step.Type)
			assert.Equal(t, test.do, step.Action, step.Message)
			assert.Equal(t, test.target, step.Target())
			assert.Contains(t, step.Message, test.message)
		})
	}
}

// The next step for store 2 in pod demo-store-1 if a user requests its replacement or has drained it.
func TestDecideReplacement(t *testing.T) {
	request := claimAnnotation(naming.AnnotationReplace, "true")
	replacing := claimAnnotation(naming.AnnotationReplacing, "2")
	type claims = []func(*corev1.PersistentVolumeClaim)
	down := SetStore(2, InState(pdapi.Down))
	tests := map[string]struct {
		have    int32
		state   []StateModifier
		claim   claims
		spec    func(*v1alpha1.CellCluster)
		begun   bool
		do      manager.Action
		message string // "" for no step
		spare   bool
	}{
		"nobody asks":          {have: 4},
		"asked and taken back": {have: 4, claim: claims{claimAnnotation(naming.AnnotationReplace, "false")}},
		"too few stores: a spare": {
			have: 3, claim: claims{request}, spare: true,
			message: "waiting to replace store 2 in pod demo-store-1: only 2 stores would remain up",
		},
		"no spare from bad health": {
			have: 3, claim: claims{request}, state: []StateModifier{notReportingFor(1, time.Minute)},
			message: "waiting to replace store 2 in pod demo-store-1: store 1 does not report to PD",
		},
		"its volume is marked first": {
			have: 4, claim: claims{request}, do: "MarkVolume", message: "marking its volume for replacement",
		},
		"its leaders move away": {
			have: 4, claim: claims{request, replacing}, do: "EvictLeaders", message: "moving the leaders away",
		},
		"not from bad health": {
			have: 4, claim: claims{request}, state: []StateModifier{notReportingFor(1, time.Minute)},
			message: "waiting to replace store 2 in pod demo-store-1: store 1 does not report to PD",
		},
		"one that is dead is no such": {
			have: 4, claim: claims{request}, state: []StateModifier{notReportingFor(2, time.Minute)},
		},
		"Down, marked": {
			have: 4, claim: claims{request, replacing}, state: []StateModifier{down}, begun: true, do: "Drain",
			message: "PD is moving its cells away",
		},
		"Down by hand": {
			have: 4, state: []StateModifier{down}, begun: true, do: "MarkVolume",
			message: "since PD is draining it, which cannot be undone",
		},
		"Down by hand, with too few": {
			have: 3, state: []StateModifier{down}, begun: true, do: "MarkVolume", spare: true,
			message: "marking its volume for replacement",
		},
		"Down for a removal": {have: 4, state: []StateModifier{SetStore(4, InState(pdapi.Down))}},
		"Down, the last, and wanted": {
			have: 4, state: []StateModifier{SetStore(4, InState(pdapi.Down))}, begun: true, do: "MarkVolume",
			message: "replacing store 4 in pod demo-store-3",
			spec:    func(cc *v1alpha1.CellCluster) { cc.Spec.Store.Replicas = 4 },
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cc := Cluster("demo", Bootstrapped, storeReplicas(test.have))
			f := Settled(cc)
			f.Add(Claim(cc, naming.Store, 1, test.claim...))
			state := PDState(cc, append([]StateModifier{Stores(test.have)}, test.state...)...)
			cc.Spec.Store.Replicas = 3
			if test.spec != nil {
				test.spec(cc)
			}
			c := f.Observe(cc, state)
			assert.Equal(t, test.spare, store.SpareReason(c) != "")
			begin, begun := decide("ReplaceStore", c), decide("FinishStoreReplacement", c)
			step := begin
			if test.begun {
				step = begun
			}
			if test.message == "" {
				assert.Nil(t, begin)
				assert.Nil(t, begun)
				return
			}
			require.NotNil(t, step)
			assert.Equal(t, test.do, step.Action, step.Message)
			assert.Contains(t, step.Message, test.message)
		})
	}
}

func storeIDLabel(id string) func(*corev1.PersistentVolumeClaim) {
	return func(c *corev1.PersistentVolumeClaim) { c.Labels[naming.LabelStoreID] = id }
}

func TestIsDrainedWithoutReport(t *testing.T) {
	cc := Cluster("demo", Bootstrapped, storeReplicas(4))
	c := func(m ...StateModifier) *observed.Cluster {
		return Settled(cc).Observe(cc, PDState(cc, append([]StateModifier{Stores(4)}, m...)...))
	}
	dead := c(notReportingFor(2, time.Hour), removedFromCells(2, 4))
	assert.True(t, store.IsDrainedWithoutReport(dead, dead.Store.Member(1)))
	dead.Store.Member(1).ListedCells = dead.PDState.Cells[:1]
	assert.False(t, store.IsDrainedWithoutReport(dead, dead.Store.Member(1)), "PD lists a cell for it")
	alive := c(removedFromCells(2, 4))
	assert.False(t, store.IsDrainedWithoutReport(alive, alive.Store.Member(1)),
		"a store that reports is drained, not treated as lost")
}
