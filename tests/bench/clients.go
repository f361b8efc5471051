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
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// roundLength is the length of one measurement. The two clusters take turns, so that noise affects both.
	roundLength = 2 * time.Second
	rounds      = 5
)

// load says how clients write.
type load struct {
	connections, pipeline int
	// budget is the least throughput with gateway and link, in percent of the throughput without them.
	budget float64
}

var loads = []load{
	{connections: 1, pipeline: 1, budget: 90},
	{connections: 50, pipeline: 1, budget: 90},
	{connections: 200, pipeline: 1, budget: 90},
	{connections: 1, pipeline: 16, budget: 70},
	{connections: 20, pipeline: 16, budget: 70},
	{connections: 50, pipeline: 16, budget: 70},
}

// measureClients compares two clusters of the same programs. One runs as the operator runs it, with a gateway and the
// launchers' links. The programs of the other are connected directly.
func measureClients(ctx context.Context, s settings) (_ []figure, err error) {
	dir, err := os.MkdirTemp("", "bench-clients-")
	if err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := buildMembers(ctx, s, dir); err != nil {
		return nil, err
	}
	direct := &members{dir: dir, network: "10.77.1", bridge: "direct"}
	operated := &members{dir: dir, network: "10.77.2", bridge: "operated", operated: true}
	for _, m := range []*members{direct, operated} {
		defer m.stop()
		if err := m.start(ctx); err != nil {
			return nil, errors.Join(err, m.logTails())
		}
	}
	idle, err := measureIdleConnections(operated.redisAddress(), operated.gateway.Pid)
	if err != nil {
		return nil, err
	}
	var figures []figure
	for _, l := range loads {
		f, err := compareThroughput(ctx, direct, operated, l)
		if err != nil {
			return nil, err
		}
		figures = append(figures, f)
	}
	return append(figures, idle), nil
}

// compareThroughput compares the writes of two clusters in all rounds.
func compareThroughput(ctx context.Context, direct, operated *members, l load) (figure, error) {
	var writes, seconds [2]float64
	for range rounds {
		for i, m := range []*members{direct, operated} {
			began := time.Now()
			n, err := writeToRedis(ctx, m.redisAddress(), l, roundLength)
			if err != nil {
				return figure{}, errors.Join(err, m.logTails())
			}
			writes[i] += float64(n)
			seconds[i] += time.Since(began).Seconds()
		}
	}
	without, with := writes[0]/seconds[0], writes[1]/seconds[1]
	measure := fmt.Sprintf("SETs a second with gateway and link, connections: %d", l.connections)
	if l.pipeline > 1 {
		measure += fmt.Sprintf(", pipelines of %d", l.pipeline)
	}
	return figure{
		measure: measure,
		budget:  fmt.Sprintf("≥ %.0f %%", l.budget),
		value:   fmt.Sprintf("%.0f of %.0f: %.0f %%", with, without, 100*with/without),
		verdict: verdict(l.budget, 100*with/without),
	}, nil
}

// awaitWrites waits until the cluster accepts writes.
func (m *members) awaitWrites(ctx context.Context) error {
	return poll(ctx, 200*time.Millisecond, "cluster "+m.bridge+" takes writes", func() (bool, error) {
		_, err := writeToRedis(ctx, m.redisAddress(), load{connections: 1, pipeline: 1}, time.Millisecond)
		return err == nil, nil
	})
}

// writeToRedis sets values over a number of connections for the given duration, one pipeline at a time on each.
// It returns the number of writes.
func writeToRedis(ctx context.Context, address string, l load, duration time.Duration) (int64, error) {
	value := strings.Repeat("x", 100)
	var writes atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	until := time.Now().Add(duration)
	for i := range l.connections {
		group.Go(func() error {
			conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
			if err != nil {
				return err
			}
			defer conn.Close()
			in := bufio.NewReader(conn)
			for n := 0; n == 0 || time.Now().Before(until); {
				_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
				var requests []byte
				for range l.pipeline {
					key := fmt.Sprintf("key-%03d-%06d", i, n)
					requests = fmt.Appendf(requests, "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(key),
						key, len(value), value)
					n++
				}
				if _, err := conn.Write(requests); err != nil {
					return err
				}
				for range l.pipeline {
					if answer, err := in.ReadString('\n'); err != nil || answer != "+OK\r\n" {
						return fmt.Errorf("set a value: answer %q, error %v", answer, err)
					}
				}
				writes.Add(int64(l.pipeline))
			}
			return nil
		})
	}
	err := group.Wait()
	return writes.Load(), err
}

// measureIdleConnections returns how much memory the gateway needs for clients that send nothing.
func measureIdleConnections(address string, pid int) (figure, error) {
	const clients, budget = 500, 15 // MB
	before, err := residentBytes(pid)
	if err != nil {
		return figure{}, err
	}
	for range clients {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return figure{}, err
		}
		defer conn.Close()
		if _, err := fmt.Fprint(conn, "PING\r\n"); err != nil {
			return figure{}, err
		}
		if _, err := conn.Read(make([]byte, len("+PONG\r\n"))); err != nil {
			return figure{}, err
		}
	}
	time.Sleep(3 * time.Second) // the gateway frees the buffers of a client after a second of silence
	after, err := residentBytes(pid)
	if err != nil {
		return figure{}, err
	}
	used := (after - before) / 1e6
	return figure{
		measure: fmt.Sprintf("gateway: memory of %d idle connections (resident)", clients),
		budget:  fmt.Sprintf("≤ %d MB", budget), value: fmt.Sprintf("%.1f MB", used), verdict: verdict(used, budget),
	}, nil
}

// residentBytes returns the resident memory of a process.
func residentBytes(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, fmt.Errorf("read the memory of a process: %w", err)
	}
	var kb float64
	if _, err := fmt.Sscan(strings.TrimSuffix(procField(string(text), "VmRSS"), " kB"), &kb); err != nil {
		return 0, fmt.Errorf("read the memory of process %d: %w", pid, err)
	}
	return kb * 1024, nil
}
