// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// Verbs of requests to PD that change something.
const (
	InitCluster    = "init"
	DownStore      = "down"
	TombstoneStore = "tombstone"
	TransferLeader = "transfer"
	AddMember      = "add"
	RemoveMember   = "remove"
)

// ParsePDRequest describes a request to PD that changes something: a verb, and system, store, cell or member as the
// resource. Name is the ID; a new member has none yet, and its peer URL is the Body. It returns false for a read.
func ParsePDRequest(r *http.Request) (Request, bool) {
	parts := strings.Split(strings.TrimPrefix(r.URL.Path, "/pd/api/v1/"), "/")
	switch {
	case strings.HasSuffix(r.URL.Path, "/member/add"):
		return Request{Verb: AddMember, Resource: "member", Body: parseMemberChange(r).peerURL()}, true
	case strings.HasSuffix(r.URL.Path, "/member/remove"):
		return Request{Verb: RemoveMember, Resource: "member", Name: strconv.FormatUint(parseMemberChange(r).ID, 16)},
			true
	case r.Method == http.MethodGet || !strings.HasPrefix(r.URL.Path, "/pd/"):
		return Request{}, false
	case r.Method == http.MethodDelete && r.URL.Query().Has("force"):
		return Request{Verb: TombstoneStore, Resource: "store", Name: parts[1]}, true
	case r.Method == http.MethodDelete:
		return Request{Verb: DownStore, Resource: "store", Name: parts[1]}, true
	case parts[0] == "cells":
		return Request{Verb: TransferLeader, Resource: "cell", Name: parts[1]}, true
	}
	return Request{Verb: InitCluster, Resource: "system"}, true
}

type memberChange struct {
	ID       uint64   `json:"ID,string"`
	PeerURLs []string `json:"peerURLs"`
}

func (c memberChange) peerURL() string { return strings.Join(c.PeerURLs, ",") }

// parseMemberChange reads a request to etcd, and restores its body. What is invalid stays zero.
func parseMemberChange(r *http.Request) (c memberChange) {
	body, err := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	if err != nil || json.Unmarshal(body, &c) != nil {
		return memberChange{}
	}
	return c
}
