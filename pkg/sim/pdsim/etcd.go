// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"encoding/json"
	"net/http"
)

// etcdRefusal is a refusal by etcd's JSON gateway: an HTTP status, a gRPC code and a message.
type etcdRefusal struct {
	status, code int
	message      string
}

var (
	errInvalidRequest = &etcdRefusal{http.StatusBadRequest, 3, "invalid request"}
	errMemberNotFound = &etcdRefusal{http.StatusNotFound, 5, "etcdserver: member not found"}
	errPeerURLExists  = &etcdRefusal{http.StatusBadRequest, 9, "etcdserver: Peer URLs already exists"}
	errUnhealthy      = &etcdRefusal{http.StatusServiceUnavailable, 14, "etcdserver: unhealthy cluster"}
	errStopped        = &etcdRefusal{http.StatusServiceUnavailable, 14, "etcdserver: server stopped"}
	errTimeout        = &etcdRefusal{http.StatusServiceUnavailable, 14, "etcdserver: request timed out"}
)

// memberChange is a request to add peer URLs or to remove an ID, and the member in the answer.
type memberChange struct {
	ID       uint64   `json:"ID,string"`
	PeerURLs []string `json:"peerURLs"`
}

// serveMemberChange carries out a change that was sent to a member.
func (pd *PD) serveMemberChange(through *member, w http.ResponseWriter, r *http.Request) {
	var change memberChange
	if err := json.NewDecoder(r.Body).Decode(&change); err != nil {
		errInvalidRequest.write(w)
		return
	}
	pd.mu.Lock()
	defer pd.mu.Unlock()
	answer := map[string]any{"header": struct{}{}}
	var refusal *etcdRefusal
	if r.URL.Path == memberAddPath {
		var added *member
		if added, refusal = pd.addMember(through, change.PeerURLs); refusal == nil {
			answer["member"] = memberChange{ID: added.id, PeerURLs: []string{added.peerURL}}
		}
	} else {
		refusal = pd.removeMember(through, change.ID)
	}
	if refusal != nil {
		refusal.write(w)
		return
	}
	pd.memberChange = pd.config.Now()
	writeJSON(w, answer)
}

func (e *etcdRefusal) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(e.status)
	writeJSON(w, map[string]any{"error": e.message, "code": e.code, "message": e.message})
}

// addMember adds a member that has not started yet.
func (pd *PD) addMember(through *member, peerURLs []string) (*member, *etcdRefusal) {
	if len(peerURLs) == 0 {
		return nil, errInvalidRequest
	}
	if refusal := pd.checkMembershipChange(through, nil); refusal != nil {
		return nil, refusal
	}
	for _, m := range pd.listedMembers() {
		for _, url := range peerURLs {
			if m.peerURL == url {
				return nil, errPeerURLExists
			}
		}
	}
	added := pd.newMember("", peerURLs[0])
	pd.members = append(pd.members, added)
	return added, nil
}

// removeMember removes a member. Its process keeps running, and keeps leading if it is the leader.
func (pd *PD) removeMember(through *member, id uint64) *etcdRefusal {
	for _, m := range pd.listedMembers() {
		if m.id != id {
			continue
		}
		if refusal := pd.checkMembershipChange(through, m); refusal != nil {
			return refusal
		}
		m.removed, m.needsVolume = true, false
		return nil
	}
	return errMemberNotFound
}

// checkMembershipChange refuses a change that is sent through a removed member, without a quorum, too soon
// after the last change, or while a member is down. A member that is down itself can always be removed, since
// the quorum does not depend on it.
func (pd *PD) checkMembershipChange(through, removing *member) *etcdRefusal {
	if through.removed {
		return errStopped
	}
	if pd.config.RequireQuorum && !pd.hasQuorum() {
		return errTimeout
	}
	since := pd.config.Now().Sub(pd.memberChange)
	if !pd.memberChange.IsZero() && since < pd.config.MemberPause {
		return errUnhealthy
	}
	if removing != nil && !removing.isUp() {
		return nil
	}
	for _, m := range pd.listedMembers() {
		if m != removing && !m.isUp() {
			return errUnhealthy
		}
	}
	return nil
}

func (m *member) isUp() bool { return m.running && m.mode != Unresponsive }

// hasQuorum reports whether a majority of the members is up.
func (pd *PD) hasQuorum() bool {
	running := 0
	for _, m := range pd.listedMembers() {
		if m.isUp() {
			running++
		}
	}
	return 2*running > len(pd.listedMembers())
}
