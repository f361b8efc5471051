// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

const (
	// maxMissedHeartbeats is how many heartbeats in a row a live store may miss.
	maxMissedHeartbeats = 3
	// heartbeatSlack allows for the delay of a heartbeat.
	heartbeatSlack = 5 * time.Second
)

// HeartbeatLimit returns the age of a heartbeat beyond which a store counts as not reporting. It follows the
// interval with which the pods started. A new interval in the spec applies once they restart.
func (c *Cluster) HeartbeatLimit() time.Duration {
	interval := time.Duration(0)
	for _, p := range c.Store.Pods() {
		interval = max(interval, desired.StoreHeartbeatInterval(p))
	}
	return maxMissedHeartbeats*cmp.Or(interval, c.Object.Spec.Store.Config.StoreHeartbeatInterval.Duration) +
		heartbeatSlack
}

// CheckPD returns why PD's answers cannot be used, or nil if PD answers and has a leader. That is enough
// to believe what PD says about itself. For what it says about stores, see CheckStoresKnown.
func (c *Cluster) CheckPD() error {
	switch {
	case c.PDState == nil:
		return errors.New("PD has not answered yet")
	case c.PDState.Err != nil:
		return errors.New(c.explainPDError(c.PDState.Err))
	case c.PDState.At.IsZero():
		return errors.New("PD has not answered yet")
	case c.CheckClusterID() != nil:
		return c.CheckClusterID()
	case c.IsBootstrapped() && !c.PDState.System.AlreadyBootstrapped:
		// Such a leader lists no stores either, as if all of them were lost.
		return errors.New("PD's leader has not loaded the cluster yet")
	}
	return nil
}

// IsPDAvailable reports whether CheckPD succeeds.
func (c *Cluster) IsPDAvailable() bool { return c.CheckPD() == nil }

// explainPDError explains in one sentence why PD's answers cannot be used. The error itself is unsuitable: it
// names the endpoints in the order of the attempts, which varies.
func (c *Cluster) explainPDError(err error) string {
	switch {
	case errors.Is(err, pdapi.ErrNoLeader):
		text := "PD has no leader; an election takes about 7 s"
		if n := len(c.Object.Status.PD.Members); n > 1 {
			text += fmt.Sprintf(" and needs %d of the %d members with their volumes", n/2+1, n)
		}
		return text
	case errors.Is(err, pdapi.ErrLeaderUnreachable):
		return "PD has a leader, but it does not answer the operator; " +
			"check that the operator can reach port 2379 of that PD"
	case errors.Is(err, pdapi.ErrUnreachable):
		return "no PD answers; check the PD pods"
	case errors.Is(err, pdapi.ErrForeign):
		if err := c.CheckClusterID(); err != nil {
			return err.Error()
		}
		return "the addresses of the PDs belong to different clusters; the operator waits until the old pods are gone"
	case errors.Is(err, pdapi.ErrGarbage):
		return "the program at PD's address is not PD; check spec.pd.image"
	case errors.Is(err, pdapi.ErrNotBootstrapped):
		return "PD says that the cluster is not bootstrapped"
	case errors.Is(err, pdapi.ErrUnknown):
		return "PD answers, but does not know the state of the cluster"
	}
	return fmt.Sprintf("PD does not answer: %v", err)
}

// CheckStoresKnown returns why PD's last answer allows no conclusion about the stores, or nil if it does. Besides
// the reasons of CheckPD, the answer may be too old, or the leader too new for all stores to have
// reported to it. The text contains no durations, since it appears in the status.
func (c *Cluster) CheckStoresKnown() error {
	if err := c.CheckPD(); err != nil {
		return err
	}
	if c.PDState.IsConclusive(c.Now) {
		return nil
	}
	if !c.PDState.IsTooOld(c.Now) {
		return fmt.Errorf("PD %s has just become the leader, and not all stores have reported to it yet",
			cmp.Or(c.PDLeaderPod(), c.PDState.LeaderEndpoint))
	}
	return errors.New("PD's last answer is too old")
}

// AreStoresKnown reports whether CheckStoresKnown succeeds.
func (c *Cluster) AreStoresKnown() bool { return c.CheckStoresKnown() == nil }

// Stores returns the stores that PD listed when it last answered, in the order of their IDs and without
// tombstones. The list may be outdated unless AreStoresKnown.
func (c *Cluster) Stores() []*Member { return c.stores }

// UpStores returns the stores that report to PD and may receive replicas.
func (c *Cluster) UpStores() []*Member {
	return slices.DeleteFunc(slices.Clone(c.stores), func(m *Member) bool {
		return m.Store.State != pdapi.Up || c.PDState.Freshness(m.Store) != pdstate.Fresh
	})
}

// NoStoreReports reports whether there are several stores and PD hears from none of them. The cause then lies
// between the stores and PD, and the stores may still serve. The result is meaningless while CheckStoresKnown
// returns a reason.
func (c *Cluster) NoStoreReports() bool {
	return len(c.stores) > 1 &&
		!slices.ContainsFunc(c.stores, func(m *Member) bool { return c.PDState.Freshness(m.Store) == pdstate.Fresh })
}

// PodOfStore returns the name of a store's pod, or "" if the store's address does not belong to one.
func (c *Cluster) PodOfStore(s *pdapi.Store) string {
	return naming.PodAtAddress(c.Object.Name, naming.Store, s.Address)
}

// PDPodAtURL returns the name of the PD pod behind a URL in PD's membership, or "" if there is none.
func (c *Cluster) PDPodAtURL(url string) string {
	return naming.PodAtAddress(c.Object.Name, naming.PD, url)
}

// IsBootstrapped reports whether the cluster's first cells were ever created, as the status records. PD's own
// record can be lost with its data.
func (c *Cluster) IsBootstrapped() bool { return c.Object.Status.Bootstrapped }

// PDLeaderPod returns the name of the pod with PD's leader, or "" if it is unknown.
func (c *Cluster) PDLeaderPod() string {
	if !c.IsPDAvailable() {
		return ""
	}
	for _, p := range c.PD.Pods() {
		if p.Status.PodIP != "" && c.PDState.LeaderEndpoint == PDEndpoint(p) {
			return p.Name
		}
	}
	return ""
}

// PDClusterID returns the ID that PD has given the cluster, or 0 while it is unknown.
func (c *Cluster) PDClusterID() uint64 {
	id, _ := strconv.ParseUint(c.Object.Status.ClusterID, 16, 64) // the operator has written it
	return id
}

// PDEndpoints returns the client URLs of all PDs that have an address.
func (c *Cluster) PDEndpoints() []string {
	var out []string
	for _, p := range c.PD.Pods() {
		if p.Status.PodIP != "" && p.DeletionTimestamp == nil {
			out = append(out, PDEndpoint(p))
		}
	}
	return out
}

// PDEndpoint returns the client URL of the PD in a pod. It uses the IP address, since DNS may not know the
// name yet.
func PDEndpoint(p *corev1.Pod) string {
	return "http://" + net.JoinHostPort(p.Status.PodIP, strconv.Itoa(naming.PDClientPort))
}

// ProxyProbeAddress returns where the operator checks that the proxy in a pod answers. Behind a gateway, that
// is a port that needs no password and no TLS.
func ProxyProbeAddress(p *corev1.Pod) string {
	port := naming.ProxyRedisPort
	if slices.ContainsFunc(p.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == naming.GatewayContainer
	}) {
		port = naming.GatewayProbePort
	}
	return net.JoinHostPort(p.Status.PodIP, strconv.Itoa(port))
}

// ClusterID returns the ID of PD's cluster in hexadecimal, or "" if it is unknown.
func (c *Cluster) ClusterID() string {
	if c.PDState == nil {
		return ""
	}
	for _, m := range c.PDState.Members {
		if m.ClusterID != 0 {
			return strconv.FormatUint(m.ClusterID, 16)
		}
	}
	return ""
}

// CheckClusterID returns an error if PD's cluster ID differs from the one in the status. A
// difference means that PD lost its data and formed a new cluster.
func (c *Cluster) CheckClusterID() error {
	was, is := c.Object.Status.ClusterID, c.ClusterID()
	if was == "" || is == "" || was == is {
		return nil
	}
	return fmt.Errorf("PD's cluster ID is %s, but was %s: PD has lost its data and formed a new cluster; "+
		"the operator stops all work until PD's volumes are restored", is, was)
}

// PodOfPDMember returns the name of a PD member's pod, or "" if the member is not one of this cluster. It
// goes by the peer URL, since a member has no name until it starts for the first time.
func (c *Cluster) PodOfPDMember(m *pdapi.Member) string {
	for _, url := range m.PeerURLs {
		if pod := c.PDPodAtURL(url); pod != "" {
			return pod
		}
	}
	return ""
}
