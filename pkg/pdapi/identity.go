// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Identity identifies the PD of one cluster. The address of a deleted pod may have been reassigned to the PD
// of another cluster, which would carry out any request.
type Identity struct {
	// Name is the common prefix of the members' names.
	Name string
	// ID is the cluster ID that PD chose when it first started, or 0 if it is not known yet. In that case,
	// all PDs that answer must report the same ID.
	ID uint64
}

// ForeignError is returned for a PD whose members have the expected names but another cluster's ID.
type ForeignError struct {
	Endpoint string
	// Members are the members that the PD lists, with their cluster ID.
	Members []Member
}

// Error names the endpoint and the cluster ID.
func (e *ForeignError) Error() string {
	return fmt.Sprintf("the PD at %s belongs to another cluster, with ID %x", e.Endpoint, e.Members[0].ClusterID)
}

// Is reports whether target is ErrForeign.
func (e *ForeignError) Is(target error) bool { return target == ErrForeign }

// identityProof records that the PD at an endpoint belonged to the cluster.
type identityProof struct {
	index int
	at    time.Time
	// members are the members that the PD listed, or nil once Members has returned them.
	members []Member
}

// ForCluster implements Client.
func (c *client) ForCluster(identity Identity) Client {
	own := newClient(c.sharedConfig, c.endpoints)
	own.identity = identity
	return own
}

// freshProof returns the last proof if it is so recent that the address cannot have been reassigned. A PD
// takes longer than that to start.
func (c *client) freshProof() *identityProof {
	if p := c.lastProof.Load(); p != nil && c.Now().Sub(p.at) < proofLifetime {
		return p
	}
	return nil
}

const proofLifetime = 2 * time.Second

// verifyIdentity returns an error unless the PD at an endpoint has just proved to belong to the cluster.
func (c *client) verifyIdentity(ctx context.Context, i int) error {
	if c.identity == (Identity{}) {
		return nil
	}
	if p := c.freshProof(); p != nil && p.index == i {
		return nil
	}
	at := c.Now()
	members, err := c.listVerifiedMembers(ctx, i)
	if err == nil {
		c.lastProof.Store(&identityProof{i, at, members})
	}
	return err
}

// Members implements Client.
func (c *client) Members(ctx context.Context) ([]Member, error) {
	if p := c.freshProof(); p != nil && p.members != nil {
		c.lastProof.Store(&identityProof{index: p.index, at: p.at})
		return p.members, nil
	}
	failed := []error{}
	for _, i := range c.endpointOrder() {
		at := c.Now()
		members, err := c.listVerifiedMembers(ctx, i)
		if err == nil {
			c.preferred.Store(int32(i))
			c.lastProof.Store(&identityProof{index: i, at: at})
			return members, nil
		}
		if failed = append(failed, err); ctx.Err() != nil {
			break
		}
	}
	if len(failed) == 0 {
		r := getRequest("list members", "")
		return nil, r.callError("(none)", ErrUnreachable, errors.New("no endpoint is known"))
	}
	return nil, newAttemptsError("list members", failed)
}

// listVerifiedMembers lists the members that a PD knows, after verifying that they belong to the cluster.
func (c *client) listVerifiedMembers(ctx context.Context, i int) ([]Member, error) {
	members, err := c.listMembers(ctx, i)
	if err != nil || c.identity == (Identity{}) {
		return members, err
	}
	if c.identity.ID != 0 {
		if members[0].ClusterID != c.identity.ID {
			return nil, &ForeignError{Endpoint: c.endpoints[i], Members: members}
		}
		return members, nil
	}
	for other := range c.endpoints {
		if other == i {
			continue
		}
		if theirs, err := c.listMembers(ctx, other); err == nil && theirs[0].ClusterID != members[0].ClusterID {
			return nil, &ForeignError{Endpoint: c.endpoints[other], Members: theirs}
		}
	}
	return members, nil
}

// listMembers lists the members that a PD knows, with their cluster ID. If the names are those of another
// cluster, the PD counts as unreachable.
func (c *client) listMembers(ctx context.Context, i int) ([]Member, error) {
	r, endpoint := getRequest("list members", "/v2/members"), c.endpoints[i]
	members, err := askEndpoint(ctx, c, r, endpoint, decodeMembers)
	if err != nil || c.identity == (Identity{}) {
		return members, err
	}
	for _, m := range members {
		if m.Name != "" && !strings.HasPrefix(m.Name, c.identity.Name) {
			return nil, r.callError(endpoint, ErrUnreachable,
				fmt.Errorf("the address now belongs to PD %s of another cluster", m.Name))
		}
	}
	id, err := askEndpoint(ctx, c, clusterIDRequest, endpoint, decodeClusterID)
	for i := range members {
		members[i].ClusterID = id
	}
	return members, err
}

// clusterIDRequest reads the cluster ID from PD's etcd, since PD's HTTP API does not return it. etcd's own
// cluster ID is useless here: it is derived from the members' URLs, which are the same in all clusters. The
// request needs no quorum.
var clusterIDRequest = request{
	op: "get cluster id", method: http.MethodPost, path: gatewayPath + "/kv/range",
	body: []byte(`{"key":"` + base64.StdEncoding.EncodeToString([]byte("/pd/meta/cluster_id")) +
		`","serializable":true}`),
}

func decodeClusterID(r request, endpoint string, a answer) (uint64, error) {
	if err := a.checkStatus(&r, endpoint); err != nil {
		return 0, err
	}
	var found struct {
		Pairs []struct {
			Value []byte `json:"value"`
		} `json:"kvs"`
	}
	if err := json.NewDecoder(a.body).Decode(&found); err != nil {
		return 0, garbageError(r, endpoint, a, err)
	}
	if len(found.Pairs) != 1 || len(found.Pairs[0].Value) != 8 {
		return 0, r.callError(endpoint, ErrUnknown, errors.New("PD has not assigned an ID to the cluster yet"))
	}
	return binary.BigEndian.Uint64(found.Pairs[0].Value), nil
}
