// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/handover"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/introduce"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/jsonhttp"
	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/link"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

const (
	// askTimeout limits each request to another member.
	askTimeout = 2 * time.Second
	// maxAnswer limits how many bytes of an answer are read. A list of members takes a few kB.
	maxAnswer = 1 << 20
)

// LinkNetwork is the Network used in pods. It reaches the other members through the pod's link.
type LinkNetwork struct {
	link   *link.Link
	client http.Client
}

// NewLinkNetwork returns the Network for a link.
func NewLinkNetwork(l *link.Link) *LinkNetwork {
	return &LinkNetwork{link: l, client: http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, address string) (net.Conn, error) { return l.Dial(ctx, address) },
	}}}
}

// IntroduceReplicas introduces the other replicas to the store in this pod until ctx ends.
func (n *LinkNetwork) IntroduceReplicas(ctx context.Context, pod Pod) {
	member, err := pod.MemberIP(naming.Store)
	if err != nil {
		return // NewLink has already rejected this pod
	}
	(&introduce.Introducer{
		Address: hostPort(member, naming.StoreRaftPort), PD: "http://" + naming.PDLeaderAPIAddress, Client: &n.client, Reachable: n.link.IsServed,
	}).Run(ctx)
}

// MoveLeaders implements Network.
func (n *LinkNetwork) MoveLeaders(ctx context.Context, pod Pod) error {
	member, err := pod.MemberIP(naming.Store)
	if err != nil {
		return err
	}
	pd := pdapi.New([]string{"http://" + naming.PDLeaderAPIAddress}, pdapi.Options{Transport: n.client.Transport})
	defer pd.Close()
	store := handover.Store{Address: hostPort(member, naming.StoreRaftPort), PD: pd, Reachable: n.link.IsServed, RetryInterval: 200 * time.Millisecond}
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
	answer := membership.Answer{From: from}
	if answer.Members, answer.Err = n.getMembers(ctx, from); answer.Err != nil {
		return answer
	}
	if !n.isHealthy(ctx, from) {
		return answer
	}
	if members, err := n.getMembers(ctx, from); err == nil {
		answer.Members, answer.HasQuorum = members, true
	}
	return answer
}

func (n *LinkNetwork) isHealthy(ctx context.Context, from startplan.PDMember) bool {
	var health struct {
		Health string `json:"health"`
	}
	err := n.getJSON(ctx, from, "/health", &health)
	return err == nil && health.Health == "true"
}

func (n *LinkNetwork) getMembers(ctx context.Context, from startplan.PDMember) ([]membership.Member, error) {
	var list struct {
		Members []struct {
			ID         string   `json:"id"`
			Name       string   `json:"name"`
			PeerURLs   []string `json:"peerURLs"`
			ClientURLs []string `json:"clientURLs"`
		} `json:"members"`
	}
	if err := n.getJSON(ctx, from, "/v2/members", &list); err != nil {
		return nil, err
	}
	if len(list.Members) == 0 {
		return nil, errors.New("read list of members: it is empty")
	}
	members := make([]membership.Member, 0, len(list.Members))
	for _, m := range list.Members {
		id, err := strconv.ParseUint(m.ID, 16, 64)
		if err != nil {
			return nil, fmt.Errorf("read list of members: id %q of member %q is not a hexadecimal number", m.ID, m.Name)
		}
		members = append(members, membership.Member{ID: id, Name: m.Name, PeerURLs: m.PeerURLs, ClientURLs: m.ClientURLs})
	}
	return members, nil
}

func (n *LinkNetwork) getJSON(ctx context.Context, from startplan.PDMember, path string, into any) error {
	url := strings.TrimSuffix(from.ClientURL, "/") + path
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	return jsonhttp.Do(&n.client, request, maxAnswer, into)
}
