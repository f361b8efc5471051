// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import "github.com/deepfabric/elasticell-operator/pkg/pdapi"

// A newly elected leader marks all other replicas as pending until they answer, and reports to PD at once.
// After a transfer of leadership, a cell may therefore look as if its replicas were being filled, until the
// next heartbeat. With three replicas or more, that is impossible: a leader needs a majority that has the
// log. Such a report is ignored, and the last known state of the same replicas stands.

// dropFalsePending removes falsely reported pending replicas from the cells, and remembers which cells are
// complete.
func (s *Snapshot) dropFalsePending(last *Snapshot) {
	var before map[uint64]uint64
	if last != nil {
		before = last.completeVersions
	}
	s.completeVersions = before
	if s.CellsAt.IsZero() {
		return
	}
	complete, same := make([]*pdapi.Cell, 0, len(s.Cells)), true
	for i := range s.Cells {
		c := &s.Cells[i]
		version, known := before[c.ID]
		known = known && version == c.ConfVer
		if known && allOthersPending(c) {
			c.PendingPeers = nil
		}
		// A cell that has not reported to PD's new leader yet is as it was.
		isComplete := c.Leader != nil && len(c.PendingPeers) == 0 && len(c.DownPeers) == 0 || known && c.Leader == nil
		if isComplete {
			complete = append(complete, c)
		}
		same = same && isComplete == known
	}
	if same && len(complete) == len(before) {
		return // most polls find what the last one found
	}
	s.completeVersions = make(map[uint64]uint64, len(complete))
	for _, c := range complete {
		s.completeVersions[c.ID] = c.ConfVer
	}
}

// minReplicasToDoubt is the lowest number of replicas at which a report can be recognized as false. With two
// replicas, it looks like one replica that is really pending.
const minReplicasToDoubt = 3

func allOthersPending(c *pdapi.Cell) bool {
	return len(c.Peers) >= minReplicasToDoubt && len(c.PendingPeers) == len(c.Peers)-1 && len(c.DownPeers) == 0
}
