// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package membership

import (
	"fmt"
	"strings"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
)

// plannedInitialCluster returns the planned members for -initial-cluster. A PD with data ignores them, but
// requires its own name among them.
func plannedInitialCluster(planned startplan.Membership) string {
	entries := make([]string, 0, len(planned.Members))
	for _, m := range planned.Members {
		entries = append(entries, m.Name+"="+m.PeerURL)
	}
	return strings.Join(entries, ",")
}

// listedInitialCluster returns -initial-cluster for a joining PD. It must contain exactly the cluster's
// members, or etcd refuses to join. The names only have to be unique. A member that was added but has not
// started yet has no name, so it gets its planned name or one made from its ID.
func listedInitialCluster(members []Member, planned startplan.Membership, self startplan.PDMember) string {
	taken := map[string]bool{self.Name: true}
	var entries []string
	for _, m := range members {
		name := m.Name
		if isSelf := hasPeerURL(m, self.PeerURL); isSelf {
			name = self.Name
		} else {
			if name == "" {
				name = plannedName(m, planned)
			}
			if name == "" || taken[name] {
				name = fmt.Sprintf("member-%x", m.ID)
			}
			taken[name] = true
		}
		for _, u := range m.PeerURLs {
			entries = append(entries, name+"="+u)
		}
	}
	return strings.Join(entries, ",")
}

func plannedName(m Member, planned startplan.Membership) string {
	for _, p := range planned.Members {
		if hasPeerURL(m, p.PeerURL) {
			return p.Name
		}
	}
	return ""
}

func hasPeerURL(m Member, peerURL string) bool {
	_, ok := findByPeerURL([]Member{m}, peerURL)
	return ok
}
