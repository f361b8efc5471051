// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package capture

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// statusWrittenAt returns when the status of a cluster was last written, or zero if it never was.
func statusWrittenAt(c *v1alpha1.CellCluster) time.Time {
	var at time.Time
	for _, m := range c.ManagedFields {
		if m.Subresource == "status" && m.Time != nil && m.Time.After(at) {
			at = m.Time.Time
		}
	}
	return at
}

// LastAnswer returns what the operator's status says of PD, in the form of an earlier answer, or nil if the status was
// never written. The operator watches PD continuously. A single query cannot tell a store that is lost from
// a store that has yet to report to a new leader, unless the status shows that the leader is not new.
func LastAnswer(c *observed.Cluster, written time.Time) *pdstate.Snapshot {
	if written.IsZero() {
		return nil
	}
	status := &c.Object.Status
	since := written
	if status.PD.LeaderSince != nil {
		since = status.PD.LeaderSince.Time
	}
	s := &pdstate.Snapshot{At: written, LeaderSince: since, Registered: map[uint64]time.Time{}}
	s.System.AlreadyBootstrapped = status.Bootstrapped
	if m := c.PD.Named(status.PD.Leader); m.Pod != nil && m.Pod.Status.PodIP != "" {
		s.LeaderEndpoint = observed.PDEndpoint(m.Pod)
	}
	for name, m := range status.PD.Members {
		id, err := strconv.ParseUint(m.ID, 16, 64)
		ordinal, ok := naming.Ordinal(name)
		if err != nil || !ok {
			continue
		}
		member := pdapi.Member{ID: id, Name: name, PeerURLs: []string{naming.PDMemberURL(ordinal, naming.PDPeerPort)}}
		if m.ClientURL != "" {
			member.ClientURLs = []string{naming.PDMemberURL(ordinal, naming.PDClientPort)}
		}
		s.Members = append(s.Members, member)
	}
	slices.SortFunc(s.Members, func(a, b pdapi.Member) int { return cmp.Compare(a.ID, b.ID) })
	for key, x := range status.Store.Stores {
		id, err := strconv.ParseUint(key, 10, 64)
		if err != nil {
			continue
		}
		store := pdapi.Store{ID: id, Address: x.Address, Labels: map[string]string{"zone": x.Zone, "rack": x.Rack}}
		if x.State == v1alpha1.StoreDown {
			store.State = pdapi.Down
		}
		silentSince := written
		if lost := status.Store.FailureStores[key]; lost.Since != nil { // the operator gave it up after this period
			silentSince = lost.Since.Add(-c.Object.Spec.Store.Failover.Period.Duration)
		}
		s.Stores, s.Registered[id] = append(s.Stores, store), silentSince
		if silentSince.Before(s.LeaderSince) {
			s.LeaderSince = silentSince
		}
	}
	slices.SortFunc(s.Stores, func(a, b pdapi.Store) int { return cmp.Compare(a.ID, b.ID) })
	d := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionDegraded)
	if d != nil && d.Reason == v1alpha1.ReasonPDUnknown {
		s.Err, s.FailedSince = errors.New(d.Message), d.LastTransitionTime.Time
	}
	return s
}
