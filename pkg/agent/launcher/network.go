// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/handover"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/introduce"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/link"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

const (
	// askTimeout limits each request to another member.
	askTimeout = 2 * time.Second
	// maxAnswer limits how many bytes of an answer are read to reuse its connection.
	maxAnswer = 1 << 20
)

// LinkNetwork is the Network used in pods. It reaches the other members through the pod's link.
type LinkNetwork struct {
	link      *link.Link
	transport http.RoundTripper
}

// NewLinkNetwork returns the Network for a link.
func NewLinkNetwork(l *link.Link) *LinkNetwork {
	return &LinkNetwork{link: l, transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return l.Dial(ctx, address)
		},
	}}
}

// pdClient returns a client of the PD at a URL.
func (n *LinkNetwork) pdClient(url string) pdapi.Client {
	// A store may have many cells, and PD lists them all in one answer.
	return pdapi.New([]string{url}, pdapi.Options{Transport: n.transport, Timeout: 10 * time.Second})
}

// IntroduceReplicas introduces the other replicas to the store in this pod until ctx ends.
func (n *LinkNetwork) IntroduceReplicas(ctx context.Context, pod Pod) {
	member, err := pod.MemberIP(naming.Store)
	if err != nil {
		return // NewLink has already rejected this pod
	}
	pd := n.pdClient("http://" + naming.PDLeaderAPIAddress)
	defer pd.Close()
	introducer := introduce.Introducer{
		Address: hostPort(member, naming.StoreRaftPort), PD: pd, Reachable: n.link.IsServed,
	}
	introducer.Run(ctx)
}

// MoveLeaders implements Network.
func (n *LinkNetwork) MoveLeaders(ctx context.Context, pod Pod) error {
	member, err := pod.MemberIP(naming.Store)
	if err != nil {
		return err
	}
	pd := pdapi.New([]string{"http://" + naming.PDLeaderAPIAddress}, pdapi.Options{Transport: n.transport})
	defer pd.Close()
	store := handover.Store{
		Address: hostPort(member, naming.StoreRaftPort), PD: pd, Reachable: n.link.IsServed,
		RetryInterval: 200 * time.Millisecond,
	}
	return store.MoveLeaders(ctx)
}

// HasPDLeader implements Network.
func (n *LinkNetwork) HasPDLeader() (bool, string) {
	if n.link.IsServed(naming.PDLeaderAddress) {
		return true, ""
	}
	pods := n.link.Pods()
	if len(pods) == 0 {
		return false, "no other pod of the cluster answers"
	}
	return false, "PD has no leader; these pods answer: " + strings.Join(pods, ", ")
}

// IsConnected implements Network.
func (n *LinkNetwork) IsConnected(pod string) bool { return slices.Contains(n.link.Pods(), pod) }

// ListMembers requests the list, then the health, and, if that is good, the list again. Only a list requested
// after a good /health is certain to be the cluster's. The first request is needed because a member without a
// quorum takes a second or more to answer /health.
func (n *LinkNetwork) ListMembers(ctx context.Context, from startplan.PDMember) membership.Answer {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	pd := n.pdClient(from.ClientURL)
	defer pd.Close()
	answer := membership.Answer{From: from}
	if answer.Members, answer.Err = listMembers(ctx, pd); answer.Err != nil {
		return answer
	}
	if healthy, _ := pd.Health(ctx, from.ClientURL); !healthy {
		return answer
	}
	if members, err := listMembers(ctx, pd); err == nil {
		answer.Members, answer.HasQuorum = members, true
	}
	return answer
}

func listMembers(ctx context.Context, pd pdapi.Client) ([]membership.Member, error) {
	listed, err := pd.Members(ctx)
	var members []membership.Member
	for _, m := range listed {
		members = append(members, membership.Member{
			ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs,
		})
	}
	return members, err
}
