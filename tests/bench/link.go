// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// linkRound is the length of one measurement. The two clusters take turns, so that noise affects both.
	linkRound  = 2 * time.Second
	linkRounds = 8
	linkBudget = 5 // percent of the throughput
)

// measureLink compares two clusters of the stand-in whose stores sync their logs. The members of one are
// connected directly, those of the other through their launchers.
func measureLink(ctx context.Context, s settings) (_ []figure, err error) {
	dir, err := os.MkdirTemp("", "bench-link-")
	if err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := buildMembers(ctx, s, dir); err != nil {
		return nil, err
	}
	clusters := []*members{
		{dir: dir, network: "10.77.1", bridge: "direct"},
		{dir: dir, network: "10.77.2", bridge: "linked", linked: true},
	}
	for _, m := range clusters {
		defer m.stop()
		if err := m.start(ctx); err != nil {
			return nil, errors.Join(err, m.logTails())
		}
		if err := m.awaitWrites(ctx); err != nil {
			return nil, errors.Join(err, m.logTails())
		}
	}
	var figures []figure
	for _, clients := range []int{1, 50} {
		var rates [2][]float64
		var waits [2][]time.Duration
		for range linkRounds {
			for way, m := range clusters {
				took, err := writeToRedis(ctx, m.redisAddress(), clients, 1, linkRound)
				if err != nil {
					return nil, errors.Join(err, m.logTails())
				}
				rates[way] = append(rates[way], float64(len(took))/linkRound.Seconds())
				waits[way] = append(waits[way], took...)
			}
		}
		direct, carried := median(rates[0]), median(rates[1])
		loss := 100 * (direct - carried) / direct
		figures = append(figures, figure{
			measure: fmt.Sprintf("link: writes a second to a cluster whose stores sync their logs, %d connections, directly and linked", clients),
			budget:  fmt.Sprintf("%d %% less", linkBudget),
			value: fmt.Sprintf("%.0f and %.0f (%.1f %% less); 50th percentile %v and %v, 99th %v and %v", direct, carried, loss,
				percentile(waits[0], 50), percentile(waits[1], 50), percentile(waits[0], 99), percentile(waits[1], 99)),
			verdict: verdict(loss, linkBudget),
		})
	}
	return figures, nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}

func percentile(values []time.Duration, p int) time.Duration {
	slices.Sort(values)
	return values[min(len(values)*p/100, len(values)-1)].Round(10 * time.Microsecond)
}

// awaitWrites waits until the cluster accepts writes.
func (m *members) awaitWrites(ctx context.Context) error {
	return poll(ctx, 200*time.Millisecond, "cluster "+m.bridge+" takes writes", func() (bool, error) {
		_, err := writeToRedis(ctx, m.redisAddress(), 1, 1, time.Millisecond)
		return err == nil, nil
	})
}

// writeToRedis sets values over a number of connections for the given duration, one pipeline at a time on each.
// It returns how long each pipeline took.
func writeToRedis(ctx context.Context, address string, connections, pipeline int, duration time.Duration) ([]time.Duration, error) {
	value := strings.Repeat("x", 100)
	took := make([][]time.Duration, connections)
	group, ctx := errgroup.WithContext(ctx)
	until := time.Now().Add(duration)
	for i := range connections {
		group.Go(func() error {
			conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
			if err != nil {
				return err
			}
			defer conn.Close()
			in := bufio.NewReader(conn)
			for n := 0; n == 0 || time.Now().Before(until); {
				began := time.Now()
				_ = conn.SetDeadline(began.Add(10 * time.Second))
				var requests []byte
				for range pipeline {
					key := fmt.Sprintf("key-%03d-%06d", i, n)
					requests = fmt.Appendf(requests, "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(key), key, len(value), value)
					n++
				}
				if _, err := conn.Write(requests); err != nil {
					return err
				}
				for range pipeline {
					if answer, err := in.ReadString('\n'); err != nil || answer != "+OK\r\n" {
						return fmt.Errorf("set a value: answer %q, error %v", answer, err)
					}
				}
				took[i] = append(took[i], time.Since(began))
			}
			return nil
		})
	}
	err := group.Wait()
	return slices.Concat(took...), err
}
