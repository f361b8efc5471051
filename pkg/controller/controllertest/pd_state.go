// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controllertest

import (
	"errors"
	"fmt"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// ClusterID is the cluster ID in PD's answers, in hexadecimal.
const ClusterID = "c1"

// StateModifier changes a PD state under construction.
type StateModifier func(*v1alpha1.CellCluster, *pdstate.Snapshot)

// PDState returns what PD answered a second ago: all PDs are members, the first has been leader for an hour,
// and no store has started yet.
func PDState(c *v1alpha1.CellCluster, modify ...StateModifier) *pdstate.Snapshot {
	s := &pdstate.Snapshot{
		At: Now().Add(-time.Second), MembersAt: Now().Add(-time.Second), LeaderSince: Now().Add(-time.Hour),
		LeaderEndpoint: pdEndpoint(0),
		HeartbeatLimit: 20 * time.Second,
	}
	for i := range c.Spec.PD.Replicas {
		s.Members = append(s.Members, PDMember(c, i))
	}
	for _, m := range modify {
		m(c, s)
	}
	return s
}

func pdEndpoint(ordinal int32) string {
	return fmt.Sprintf("http://%s:%d", PodIP(naming.PD, ordinal), naming.PDClientPort)
}

// PDMember returns a member of PD's etcd cluster.
func PDMember(c *v1alpha1.CellCluster, ordinal int32) pdapi.Member {
	return pdapi.Member{
		ID: 0xa0 + uint64(ordinal), ClusterID: 0xc1, Name: naming.Pod(c.Name, naming.PD, ordinal),
		PeerURLs:   []string{naming.PDMemberURL(ordinal, naming.PDPeerPort)},
		ClientURLs: []string{naming.PDMemberURL(ordinal, naming.PDClientPort)},
	}
}

// CellCount is the number of cells in a PD state with stores.
const CellCount = 8

// Stores registers n stores that are Up and report to PD. All cells have as many replicas as these stores
// allow.
func Stores(n int32) StateModifier {
	return func(c *v1alpha1.CellCluster, s *pdstate.Snapshot) {
		replicas := int(*c.Spec.PD.Config.MaxReplicas)
		s.System.AlreadyBootstrapped, s.System.MaxReplicas, s.System.CellCount = true, replicas, CellCount
		for i := range n {
			s.Stores = append(s.Stores, Store(uint64(i)+1, i))
		}
		s.System.StoreCount = len(s.Stores)
		s.CellsAt, s.Cells = s.At, nil
		for i := range s.System.CellCount {
			s.Cells = append(s.Cells, newCell(uint64(i)+100, min(int(n), replicas)))
		}
		if int(n) < replicas {
			s.System.ReplicasNotFullCellCount = s.System.CellCount
		}
	}
}

func newCell(id uint64, replicas int) pdapi.Cell {
	c := pdapi.Cell{ID: id, ConfVer: 1, CellVer: 1}
	for i := range uint64(replicas) {
		c.Peers = append(c.Peers, pdapi.Peer{ID: id*10 + i, StoreID: i + 1})
	}
	if replicas > 0 {
		c.Leader = &c.Peers[int(id)%replicas]
	}
	return c
}

// Store returns a store that is Up and reports to PD, in the pod of an ordinal.
func Store(id uint64, ordinal int32) pdapi.Store {
	at := Now().Add(-time.Second)
	return pdapi.Store{
		ID: id, State: pdapi.Up,
		Address:       naming.MemberAddress(naming.Store, ordinal, naming.StoreRaftPort),
		ClientAddress: naming.MemberAddress(naming.Store, ordinal, naming.StoreClientPort),
		Labels:        map[string]string{"zone": "zone-1", "rack": fmt.Sprintf("node-%d", ordinal)},
		StartTime:     Now().Add(-time.Hour), LastHeartbeat: at.Add(-time.Second), ObservedAt: at,
	}
}

// SetStore changes an existing store.
func SetStore(id uint64, change func(*pdapi.Store)) StateModifier {
	return func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { change(s.Store(id)) }
}

// NotReporting makes a store's last heartbeat a minute old.
func NotReporting(s *pdapi.Store) { s.LastHeartbeat = s.ObservedAt.Add(-time.Minute) }

// NoHeartbeatYet removes a store's last heartbeat, as if the store had not reported to the current PD leader.
func NoHeartbeatYet(s *pdapi.Store) { s.LastHeartbeat = time.Time{} }

// InState sets the state of a store.
func InState(state pdapi.StoreState) func(*pdapi.Store) {
	return func(s *pdapi.Store) { s.State = state }
}

// Unreachable makes PD fail to answer for the last minute. Its last answer is kept.
func Unreachable(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
	s.Err, s.Failures, s.FailedSince = errors.New("connection refused"), 5, Now().Add(-time.Minute)
}

// Stale makes PD's answer too old to be trusted.
func Stale(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) { s.At = Now().Add(-time.Hour) }

// NewlyElectedLeader gives PD a new leader, to which no store has reported yet.
func NewlyElectedLeader(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
	s.LeaderSince = Now().Add(-time.Second)
	for i := range s.Stores {
		NoHeartbeatYet(&s.Stores[i])
	}
}
