// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
)

const (
	noForwardingHeader = "PD-Redirector"
	apiPath            = "/pd/api/v1/"

	// Paths of etcd's JSON gateway.
	rangePath        = "/v3beta/kv/range"
	memberAddPath    = "/v3beta/cluster/member/add"
	memberRemovePath = "/v3beta/cluster/member/remove"

	panicText = "PANIC: runtime error: invalid memory address or nil pointer dereference\ngoroutine 1 [running]:\n"
)

// Handler returns a handler for one member.
func (pd *PD) Handler(name string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { pd.serveMember(name, w, r) })
}

func (pd *PD) serveMember(name string, w http.ResponseWriter, r *http.Request) {
	pd.mu.Lock()
	m := pd.findMember(name)
	mode, changed, running, removed := m.mode, m.changed, m.running,
		m.removed || pd.config.RequireQuorum && !pd.hasQuorum()
	needsVolume := m.needsVolume
	pd.mu.Unlock()
	if needsVolume && r.URL.Path == "/health" {
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w,
			`{"health":"false","waitsFor":"another volume","now":"its volume is empty","needsVolume":true}`)
		return
	}
	if !running {
		panic(http.ErrAbortHandler) // break connections from before the process stopped
	}
	pd.recordCall(name, r)
	if mode == Unresponsive {
		select {
		case <-r.Context().Done():
		case <-changed:
		}
		panic(http.ErrAbortHandler)
	}
	// PD uses the clock of the test for all times.
	w.Header().Set("Date", pd.config.Now().UTC().Format(http.TimeFormat))
	switch {
	case mode == Garbage:
		w.Header().Set("Content-Type", "text/html")
		io.WriteString(w, "<html><body>It works!</body></html>")
	case strings.HasPrefix(r.URL.Path, apiPath):
		pd.serveAPI(m, mode, w, r)
	case r.URL.Path == "/health" && removed:
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, `{"health":"false"}`)
	case r.URL.Path == "/health":
		io.WriteString(w, `{"health":"true"}`)
	case r.URL.Path == "/version":
		io.WriteString(w, `{"etcdserver":"3.3.17","etcdcluster":"3.3.0"}`)
	case r.URL.Path == "/v2/members":
		pd.mu.Lock()
		defer pd.mu.Unlock()
		writeJSON(w, pd.memberList())
	case r.URL.Path == rangePath: // clients only read the cluster ID this way
		id := binary.BigEndian.AppendUint64(nil, pd.config.ClusterID)
		writeJSON(w, map[string]any{"kvs": []any{map[string]any{"value": id}}, "count": "1"})
	case r.URL.Path == memberAddPath, r.URL.Path == memberRemovePath:
		pd.serveMemberChange(m, w, r)
	default:
		http.NotFound(w, r)
	}
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json; charset=UTF-8")
	if err := json.NewEncoder(w).Encode(value); err != nil {
		panic(http.ErrAbortHandler)
	}
}

// serveAPI serves PD's API. A follower forwards the request to the leader.
func (pd *PD) serveAPI(m *member, mode Mode, w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, 1<<20))
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	pd.mu.Lock()
	defer pd.mu.Unlock()
	switch mode {
	case Panicking:
		http.Error(w, panicText, http.StatusInternalServerError)
		return
	case Refusing:
		writeJSON(w, wireEnvelope{Code: 1, Error: "refused by the test"})
		return
	}
	if text := pd.forwardingFailure(m, r.Header.Get(noForwardingHeader) != ""); text != "" {
		http.Error(w, text, http.StatusInternalServerError)
		return
	}
	value, err := pd.answerAPI(r.Method, strings.TrimPrefix(r.URL.Path, apiPath), r.URL.Query().Has("force"), body)
	switch {
	case errors.Is(err, errNilPointer):
		http.Error(w, panicText, http.StatusInternalServerError)
	case errors.Is(err, errNoPath):
		http.NotFound(w, r)
	case err != nil:
		writeJSON(w, wireEnvelope{Code: 1, Error: err.Error()})
	default:
		writeJSON(w, wireEnvelope{Value: value})
	}
}

// forwardingFailure returns the error text of a member that can neither answer nor forward a request, or ""
// if it can.
func (pd *PD) forwardingFailure(m *member, noForwarding bool) string {
	switch {
	case pd.leader == m.name:
		return ""
	case noForwarding:
		return "redirect to not leader"
	case m.removed || pd.leader == "":
		return panicText
	}
	leader := pd.findMember(pd.leader)
	switch {
	case leader.anyAddress:
		return "redirect to not leader" // the member forwarded to itself
	case !leader.running || leader.mode == Unresponsive:
		return "redirect failed"
	}
	return ""
}

var (
	errNilPointer      = errors.New("nil pointer")
	errNoPath          = errors.New("no such path")
	errNotBootstrapped = errors.New("cluster not bootstrapped")
)

// answerAPI returns the leader's answer to an API request.
func (pd *PD) answerAPI(method, path string, force bool, body []byte) (any, error) {
	parts := strings.Split(path, "/")
	if parts[0] == "system" && len(parts) == 1 {
		return pd.system(), nil
	}
	if !pd.bootstrapped {
		return nil, errNotBootstrapped
	}
	if len(parts) == 1 {
		switch parts[0] {
		case "stores":
			return pd.storeList(), nil
		case "cells":
			return pd.cellList(0), nil
		case "operators":
			return pd.operatorList(), nil
		}
		return nil, errNoPath
	}
	id, err := strconv.ParseUint(parts[1], 10, 64)
	if err != nil {
		return nil, err
	}
	switch method + " " + parts[0] + "/" + strings.Join(parts[2:], "/") {
	case "GET stores/":
		return pd.wireStoreByID(id)
	case "DELETE stores/":
		if force {
			return nil, pd.setTombstone(id)
		}
		return nil, pd.setDown(id)
	case "GET stores/cells":
		return pd.cellList(id), nil
	case "GET cells/":
		return pd.wireCellByID(id)
	case "PUT cells/leader":
		return nil, pd.putLeader(body)
	}
	return nil, errNoPath
}

// putLeader reads the IDs from the body. The ID in the path is ignored.
func (pd *PD) putLeader(body []byte) error {
	var order struct {
		CellID   uint64 `json:"cellId"`
		ToPeerID uint64 `json:"toPeerId"`
	}
	if err := json.Unmarshal(body, &order); err != nil {
		return err
	}
	return pd.transferLeader(order.CellID, order.ToPeerID)
}

// wireStoreByID and wireCellByID fail for unknown IDs like PD, which dereferences a nil pointer.
func (pd *PD) wireStoreByID(id uint64) (any, error) {
	for _, s := range pd.storeList() {
		if s.Meta.ID == id {
			return s, nil
		}
	}
	return nil, errNilPointer
}

func (pd *PD) wireCellByID(id uint64) (any, error) {
	for _, c := range pd.cells {
		if c.id == id {
			return pd.toWireCell(c), nil
		}
	}
	return nil, errNilPointer
}
