// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
)

// measurePipelines compares pipelines with single requests, through a gateway in front of the stand-in. The keys
// of a pipeline are in several cells, which work at the same time.
func measurePipelines(ctx context.Context, s settings) ([]figure, error) {
	const cells, pipeline, budget = 8, 16, 4 // times as fast
	dir, err := os.MkdirTemp("", "bench-pipelines-")
	if err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := buildMembers(ctx, s, dir); err != nil {
		return nil, err
	}
	gateway, err := buildGateway(ctx, dir)
	if err != nil {
		return nil, err
	}
	m := &members{dir: dir, network: "10.77.3", bridge: "cells", env: []string{fmt.Sprintf("CELL_PD_FIRST_CELLS=%d", cells)}}
	defer m.stop()
	if err := m.start(ctx); err != nil {
		return nil, errors.Join(err, m.logTails())
	}
	if err := m.awaitWrites(ctx); err != nil {
		return nil, errors.Join(err, m.logTails())
	}
	var started programs
	defer started.stop()
	front := route{address: "127.0.0.1:7010"}
	if err := started.start(ctx, dir, gateway, "--listen="+front.address, "--upstream="+m.redisAddress()); err != nil {
		return nil, err
	}
	conn, err := dialRoute(ctx, front)
	if err != nil {
		return nil, err
	}
	_ = conn.Close()
	var single, pipelined []float64
	for range linkRounds {
		for length, rates := range map[int]*[]float64{1: &single, pipeline: &pipelined} {
			took, err := writeToRedis(ctx, front.address, 1, length, linkRound)
			if err != nil {
				return nil, errors.Join(err, m.logTails())
			}
			*rates = append(*rates, float64(len(took)*length)/linkRound.Seconds())
		}
	}
	times := median(pipelined) / median(single)
	return []figure{{
		measure: fmt.Sprintf("gateway: writes a second to %d cells of the stand-in over one connection, "+
			"one at a time and in pipelines of %d", cells, pipeline),
		budget:  fmt.Sprintf("≥ %d times", budget),
		value:   fmt.Sprintf("%.0f and %.0f (%.1f times)", median(single), median(pipelined), times),
		verdict: verdict(-times, -budget),
	}}, nil
}
