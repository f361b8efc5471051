// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
)

// gatewayPath is the path of etcd's JSON gateway. etcd 3.3, which Elasticell embeds, calls it v3beta.
const gatewayPath = "/v3beta"

// AddMember implements Client.
func (c *client) AddMember(ctx context.Context, peerURL string) (Member, error) {
	body := struct {
		PeerURLs []string `json:"peerURLs"`
	}{[]string{peerURL}}
	return c.changeMembership(ctx, request{op: "add member", target: peerURL, path: "/add"}, body)
}

// RemoveMember implements Client.
func (c *client) RemoveMember(ctx context.Context, id uint64) error {
	body := struct {
		ID uint64 `json:"ID,string"`
	}{id}
	_, err := c.changeMembership(ctx,
		request{op: "remove member", target: strconv.FormatUint(id, 16), path: "/remove"}, body)
	return err
}

// changeMembership makes one change to etcd's membership, and returns the member that was added.
func (c *client) changeMembership(ctx context.Context, r request, body any) (Member, error) {
	defer c.lastProof.Store(nil) // the proof holds the old list of members
	r.method, r.path, r.timeout = http.MethodPost, gatewayPath+"/cluster/member"+r.path, c.MemberTimeout
	return sendWrite(ctx, c, r, body, decodeMembershipChange)
}

// decodeMembershipChange decodes the answer of etcd's gateway: a refusal, or a header and, after AddMember, the
// new member.
func decodeMembershipChange(r request, endpoint string, a answer) (Member, error) {
	var w struct {
		Code    int       `json:"code"`
		Message string    `json:"message"`
		Header  *struct{} `json:"header"`
		Member  struct {
			ID       uint64   `json:"ID,string"`
			PeerURLs []string `json:"peerURLs"`
		} `json:"member"`
	}
	err := json.NewDecoder(a.body).Decode(&w)
	if err == nil && w.Message != "" {
		refusal := newAPIError(r.name(), endpoint, w.Code, w.Message)
		// etcd also answers 5xx if it could not find out, for example without a quorum.
		if a.status < http.StatusInternalServerError || refusal.kind != nil {
			return Member{}, refusal
		}
	}
	if failed := a.checkStatus(&r, endpoint); failed != nil {
		return Member{}, failed
	}
	if err == nil && w.Header == nil {
		err = errors.New("it has no header")
	}
	if err != nil {
		return Member{}, garbageError(r, endpoint, a, err)
	}
	return Member{ID: w.Member.ID, PeerURLs: w.Member.PeerURLs}, nil
}
