// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdrpc

import (
	"context"
	"errors"
	"net"
	"net/rpc"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fakePD answers Info, but first claims several times that it is not the leader.
type fakePD struct {
	notLeader atomic.Int32
	refusal   error
	wait      chan struct{} // blocks all answers until it is closed
}

func (f *fakePD) Info(_ *InfoRequest, resp *InfoResponse) error {
	if f.wait != nil {
		<-f.wait
	}
	if f.notLeader.Add(-1) >= 0 {
		return errors.New(NotLeader)
	}
	resp.ClusterID = 42
	return f.refusal
}

// startFakePD serves on addr until stop is called, which also closes the connections.
func startFakePD(t *testing.T, addr string, f *fakePD) (at string, stop func()) {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	require.NoError(t, err)
	server := rpc.NewServer()
	require.NoError(t, server.RegisterName(Service, f))
	serving := NewServer(server)
	go func() { _ = serving.Serve(l) }()
	return l.Addr().String(), func() { _ = serving.Close() }
}

// refusingAddr returns an address that refuses connections.
func refusingAddr(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return l.Addr().String()
}

const dialWait = 300 * time.Millisecond

func newTestClient(addrs ...string) *Client {
	return &Client{Addrs: addrs, DialWait: dialWait, CallTimeout: 2 * time.Second}
}

func TestDeadAddressTakesDialWait(t *testing.T) {
	live, stop := startFakePD(t, "127.0.0.1:0", &fakePD{})
	defer stop()
	begin := time.Now()
	var resp InfoResponse
	require.NoError(t,
		newTestClient(refusingAddr(t), refusingAddr(t), live).Call(t.Context(), "Info", &InfoRequest{}, &resp))
	assert.Equal(t, uint64(42), resp.ClusterID)
	assert.GreaterOrEqual(t, time.Since(begin), 2*dialWait)
}

func TestFailedPassClosesClient(t *testing.T) {
	addr, stop := startFakePD(t, "127.0.0.1:0", &fakePD{})
	c := newTestClient(addr, refusingAddr(t))
	require.NoError(t, c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}))
	stop()
	require.ErrorIs(t, c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}), ErrClosing)
	_, stop = startFakePD(t, addr, &fakePD{})
	defer stop()
	require.ErrorIs(t, c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}), ErrClosing, "for good")
}

func TestRepeatedAddressesAreRetried(t *testing.T) {
	addr, stop := startFakePD(t, "127.0.0.1:0", &fakePD{})
	c := newTestClient(addr, addr, addr, addr, addr, addr)
	require.NoError(t, c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}))
	stop()
	answered := make(chan error, 1)
	go func() { answered <- c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}) }()
	time.Sleep(2 * dialWait) // uses up two entries of the list
	_, stop = startFakePD(t, addr, &fakePD{})
	defer stop()
	require.NoError(t, <-answered)
}

func TestNotLeaderIsRetried(t *testing.T) {
	f := &fakePD{}
	f.notLeader.Store(1)
	addr, stop := startFakePD(t, "127.0.0.1:0", f)
	defer stop()
	require.NoError(t, newTestClient(addr).Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}))

	f.notLeader.Store(1 << 20)
	c := newTestClient(addr)
	c.CallTimeout = 500 * time.Millisecond
	err := c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{})
	require.ErrorIs(t, err, context.DeadlineExceeded)
	assert.ErrorContains(t, err, NotLeader)
}

func TestRefusalsKeepTheirText(t *testing.T) {
	addr, stop := startFakePD(t, "127.0.0.1:0", &fakePD{refusal: errors.New(StoreIsTombstone)})
	defer stop()
	err := newTestClient(addr).Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{})
	assert.True(t, IsRefusal(err, StoreIsTombstone), "%v", err)
	assert.False(t, IsRefusal(err, DuplicatedAddress))
}

// A server that accepts a connection but sends nothing counts as dead. Once it has sent something, it may
// take its time.
func TestSilentServerCountsAsDead(t *testing.T) {
	mute, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer mute.Close()
	_, err = Dial(mute.Addr().String(), dialWait)
	require.Error(t, err)

	slow := &fakePD{wait: make(chan struct{})}
	addr, stop := startFakePD(t, "127.0.0.1:0", slow)
	defer stop()
	c := newTestClient(addr)
	c.CallTimeout = dialWait
	require.ErrorIs(t, c.Call(t.Context(), "Info", &InfoRequest{}, &InfoResponse{}), context.DeadlineExceeded)
	used := c.conn
	close(slow.wait)
	c.CallTimeout = 10 * time.Second
	var resp InfoResponse
	require.NoError(t, c.Call(t.Context(), "Info", &InfoRequest{}, &resp))
	assert.Equal(t, uint64(42), resp.ClusterID)
	assert.Same(t, used, c.conn, "a call without an answer closes nothing")
}
