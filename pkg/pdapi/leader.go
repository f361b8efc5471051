// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"context"
	"errors"
	"slices"
)

// Leader implements Client. In a settled cluster it sends a single request, to the last known leader. Only if
// that member no longer leads does it ask the others, all at once.
func (c *client) Leader(ctx context.Context) (string, System, error) {
	r := getRequest("find leader", apiPath+"/system")
	r.noForwarding = true
	order := c.endpointOrder()
	if len(order) == 0 {
		_, err := askAnyEndpoint(ctx, c, r, decodeSystem)
		return "", System{}, err
	}
	first := c.endpoints[order[0]]
	system, err := c.systemIfLeader(ctx, r, order[0])
	if err == nil {
		return first, system, nil
	}
	var refused *APIError
	if errors.As(err, &refused) || ctx.Err() != nil {
		return "", System{}, err // the leader refused, or the caller gave up
	}
	return c.findLeaderAmong(ctx, r, order[1:], err)
}

// systemIfLeader asks one member for its own summary, which only the leader returns, and verifies the
// member's identity.
func (c *client) systemIfLeader(ctx context.Context, r request, i int) (System, error) {
	system, err := askEndpoint(ctx, c, r, c.endpoints[i], decodeSystem)
	if err == nil {
		err = c.verifyIdentity(ctx, i)
	}
	return system, err
}

type leaderAnswer struct {
	index  int
	system System
	err    error
}

// findLeaderAmong asks several members at once and returns the first one that leads. The channel has room for
// all answers, so slow members block nothing.
func (c *client) findLeaderAmong(
	ctx context.Context, r request, indexes []int, failed ...error,
) (string, System, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	findings := make(chan leaderAnswer, len(indexes))
	for _, i := range indexes {
		go func() {
			system, err := c.systemIfLeader(ctx, r, i)
			findings <- leaderAnswer{i, system, err}
		}()
	}
	for range indexes {
		f := <-findings
		if f.err == nil {
			c.preferred.Store(int32(f.index))
			return c.endpoints[f.index], f.system, nil
		}
		failed = append(failed, f.err)
	}
	return "", System{}, c.noLeaderError(ctx, r, failed)
}

// noLeaderError distinguishes "no member leads" from "no member answers". A member that denies leading has
// answered. If it knows a leader, it forwards a second request to it.
func (c *client) noLeaderError(ctx context.Context, r request, failed []error) error {
	var kind error
	r.noForwarding = false
	for _, err := range failed {
		var follower *CallError
		if !errors.As(err, &follower) || follower.Kind != ErrUnknown ||
			c.verifyIdentity(ctx, slices.Index(c.endpoints, follower.Endpoint)) != nil {
			continue
		}
		kind = ErrNoLeader
		if _, err := askEndpoint(ctx, c, r, follower.Endpoint, decodeSystem); err == nil {
			kind = ErrLeaderUnreachable
			break
		}
	}
	for _, err := range failed {
		if foreign := (*ForeignError)(nil); kind == nil && errors.As(err, &foreign) {
			return foreign
		}
	}
	if kind == nil {
		return newAttemptsError(r.name(), failed)
	}
	return &AttemptsError{Op: r.name(), Kind: kind, Attempts: failed}
}
