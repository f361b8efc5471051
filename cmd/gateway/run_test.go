// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/gateway"
)

// The operator shows this error in the status of the cluster.
func TestMissingSecretIsNamed(t *testing.T) {
	o := options{config: gateway.DefaultConfig(), users: "/secrets/users/demo-users/users.acl"}
	assert.EqualError(t, run(t.Context(), o),
		"read --users: there is no Secret demo-users with the key users.acl; create it")
	o.users = "/nonexistent/users.acl"
	assert.ErrorContains(t, run(t.Context(), o), "open /nonexistent/users.acl: no such file")
}

// A gateway that has reported a missing file waits for it, so that it serves as soon as the file is there.
func TestGatewayWaitsForReportedFile(t *testing.T) {
	dir := t.TempDir()
	o := options{
		config: gateway.DefaultConfig(), listen: freeAddress(t), users: dir + "/users.acl",
		lastError: dir + "/last-error",
	}
	require.ErrorContains(t, run(t.Context(), o), "users.acl: no such file")

	logs, log := io.Pipe()
	o.config.Log = slog.New(slog.NewTextHandler(log, nil))
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- run(ctx, o)
		_ = log.Close()
	}()
	in := bufio.NewReader(logs)
	line, _ := in.ReadString('\n')
	require.Contains(t, line, "The gateway waits for its files")
	go func() { _, _ = io.Copy(io.Discard, in) }()
	require.NoError(t, os.WriteFile(o.users, []byte("user default on nopass"), 0o600))
	require.Eventually(t, func() bool { return ping(o.listen) == "+PONG\r\n+OK" }, 10*time.Second, 10*time.Millisecond)
	assert.NoFileExists(t, o.lastError, "the same error would be reported again")
	stop()
	require.NoError(t, <-ended)
}

// During the delay, new clients are served as before.
func TestStopWaitsForDrainDelay(t *testing.T) {
	o := options{config: gateway.DefaultConfig(), listen: freeAddress(t), drainDelay: time.Second}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, o) }()
	require.Eventually(t, func() bool { return ping(o.listen) == "+PONG\r\n+OK" }, 10*time.Second, 10*time.Millisecond)
	stopped := time.Now()
	stop()
	assert.Equal(t, "+PONG\r\n+OK", ping(o.listen))
	require.NoError(t, <-ended)
	assert.GreaterOrEqual(t, time.Since(stopped), o.drainDelay)
}

// ping returns the replies to PING and QUIT, or the error if nobody listens.
func ping(addr string) string {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	fmt.Fprint(conn, "PING\r\nQUIT\r\n")
	answer, _ := io.ReadAll(conn)
	return strings.TrimSpace(string(answer))
}

func freeAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return l.Addr().String()
}
