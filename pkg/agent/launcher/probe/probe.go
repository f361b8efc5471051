// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package probe checks the health of Elasticell's programs for the kubelet. Each probe ends with its context.
// If it fails, it returns the reason in one line.
package probe

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
)

// maxAnswer limits how many bytes of an answer are read.
const maxAnswer = 4096

// TCP succeeds if the address accepts a connection. Do not use it for stores: a store never releases a
// connection that is closed before a request.
func TCP(ctx context.Context, address string) error {
	conn, err := dial(ctx, address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// PD succeeds if /health at the base URL, such as http://10.0.0.1:2379, reports that etcd is healthy. That
// says nothing about PD itself, which may still lack a leader.
func PD(ctx context.Context, baseURL string) error {
	url := strings.TrimSuffix(baseURL, "/") + "/health"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return fmt.Errorf("ask %s: %w", url, err)
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("ask PD for its health: %w", err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("read answer of %s: %w", url, err)
	}
	var health struct {
		Health string `json:"health"`
	}
	if err := json.Unmarshal(body, &health); response.StatusCode != http.StatusOK || err != nil ||
		health.Health != "true" {
		return fmt.Errorf("%s answers %s: %.100q, want 200 and {\"health\":\"true\"}", url, response.Status, body)
	}
	return nil
}

// Ping succeeds if a proxy answers the Redis command PING. The proxy forwards PING to a store, and never
// answers while it has no route to one, so the context needs a deadline. The PING must have an argument:
// without one, the proxy picks the first cell that it knows, and exits if it knows none.
func Ping(ctx context.Context, address string) error {
	conn, err := dial(ctx, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	// Closing the connection unblocks a pending read.
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	if _, err := io.WriteString(conn, "*2\r\n$4\r\nPING\r\n$5\r\nready\r\n"); err != nil {
		return fmt.Errorf("send PING to %s: %w", address, err)
	}
	reply, err := bufio.NewReader(io.LimitReader(conn, maxAnswer)).ReadString('\n')
	if ctx.Err() != nil {
		return fmt.Errorf("%s did not answer PING in time: it accepts connections, but cannot reach a store, "+
			"or the store hangs", address)
	}
	if err != nil {
		return fmt.Errorf("read answer of %s to PING: %w", address, err)
	}
	if reply = strings.TrimSpace(reply); reply != "+PONG" {
		return fmt.Errorf("%s answers PING with %.100q, want +PONG", address, reply)
	}
	return nil
}

func dial(ctx context.Context, address string) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	return conn, nil
}
