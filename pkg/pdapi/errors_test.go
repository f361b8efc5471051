// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// roundTripFunc is a function that implements http.RoundTripper.
type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

var connectionRefused = &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}

func TestClassifyRefusals(t *testing.T) {
	tests := []struct {
		message string
		is      error
		class   string
	}{
		{"cluster not bootstrapped", ErrNotBootstrapped, "not_bootstrapped"},
		{"Peer 99999 not found", ErrNotFound, "not_found"},
		{"Cell 9999 not found", ErrNotFound, "not_found"},
		{"Scheduler not performed by limit", ErrLimited, "limited"},
		{"store has been removed", ErrTombstone, "tombstone"},
		{"something new", nil, "refused"},
	}
	for _, tt := range tests {
		t.Run(tt.message, func(t *testing.T) {
			err := newCannedClient(200,
				`{"code":1,"error":"`+tt.message+`","value":null}`).TransferLeader(context.Background(), 4, 22)
			var api *APIError
			require.ErrorAs(t, err, &api)
			assert.Equal(t, APIError{
				Op: "transfer leader of cell 4 to peer 22", Endpoint: "http://pd-0:2379", Code: 1, Message: tt.message,
				kind: tt.is,
			}, *api)
			assert.Equal(t, tt.class, ErrorClass(err))
			if tt.is != nil {
				assert.ErrorIs(t, err, tt.is)
			}
		})
	}
}

// Each of two members fails in its own way. The table lists the combined errors.
func TestCombineAttemptErrors(t *testing.T) {
	body := func(status int, text string) roundTripFunc {
		return func(r *http.Request) (*http.Response, error) {
			return cannedAnswer{status: status, body: text}.RoundTrip(r)
		}
	}
	down := roundTripFunc(func(*http.Request) (*http.Response, error) { return nil, connectionRefused })
	slow := roundTripFunc(func(*http.Request) (*http.Response, error) { return nil, context.DeadlineExceeded })
	panics := body(500, "PANIC: runtime error: invalid memory address\ngoroutine 1")
	follower := body(500, "redirect to not leader")
	page := body(404, "404 page not found")
	good := body(200, newSystem)

	tests := []struct {
		name         string
		first, other roundTripFunc
		read, leader string // error classes
	}{
		{"both away", down, slow, "unreachable", "unreachable"},
		{"both know no leader", panics, follower, "unknown", "no_leader"},
		{"one away, one knows no leader", down, panics, "unknown", "no_leader"},
		{"one away, one is something else", page, down, "garbage", "garbage"},
		{"something else, and one that knows no leader", page, panics, "unknown", "no_leader"},
		{"the second works", slow, good, "ok", "ok"},
		{"the second works though the first talks nonsense", page, good, "ok", "ok"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := New([]string{"a:1", "http://b:1/"}, Options{
				Transport: roundTripFunc(func(r *http.Request) (*http.Response, error) {
					if r.URL.Host == "a:1" {
						return tt.first(r)
					}
					return tt.other(r)
				}),
			})
			_, err := c.System(context.Background())
			assert.Equal(t, tt.read, ErrorClass(err), "%v", err)
			if err != nil {
				assert.Contains(t, err.Error(), "get system at http://a:1: ")
				assert.Contains(t, err.Error(), "get system at http://b:1: ")
			}
			_, _, err = c.Leader(context.Background())
			assert.Equal(t, tt.leader, ErrorClass(err), "%v", err)
		})
	}
}

func TestErrorMessages(t *testing.T) {
	ctx := context.Background()
	c := New([]string{"http://a:1", "http://b:1"}, Options{
		Transport: roundTripFunc(func(r *http.Request) (*http.Response, error) {
			if r.URL.Host == "a:1" {
				return nil, connectionRefused
			}
			return cannedAnswer{status: 500, body: "redirect to not leader\n"}.RoundTrip(r)
		}),
	})
	_, _, err := c.Leader(ctx)
	assert.EqualError(t, err,
		"find leader: PD has no leader: find leader at http://a:1: PD is unreachable: dial tcp: connection refused; "+
			"find leader at http://b:1: PD cannot answer: HTTP 500: redirect to not leader; "+
			"an election takes about 7 s; "+
			"if it lasts longer, restart the PDs one by one")
	assert.ErrorIs(t, err, ErrUnknown, "without a leader nothing is known")
	assert.NotErrorIs(t, err, ErrUnreachable, "one unreachable member is not PD")

	_, err = New(nil, Options{}).Stores(ctx)
	assert.ErrorIs(t, err, ErrUnreachable)
	assert.Contains(t, err.Error(), "no endpoint is known")
	_, _, err = New(nil, Options{}).Leader(ctx)
	assert.ErrorIs(t, err, ErrUnreachable)
	_, err = New([]string{"http://bad host\x00"}, Options{}).Stores(ctx)
	assert.ErrorIs(t, err, ErrUnreachable)
}

// A write must be sent to one member only, whatever the outcome.
func TestWritesAreNotRepeated(t *testing.T) {
	answer := func(status int, text string) func() (*http.Response, error) {
		return func() (*http.Response, error) { return cannedAnswer{status: status, body: text}.RoundTrip(nil) }
	}
	failed := func(err error) func() (*http.Response, error) {
		return func() (*http.Response, error) { return nil, err }
	}
	for name, first := range map[string]func() (*http.Response, error){
		"nobody was reached":            failed(connectionRefused),
		"no leader is known":            answer(500, "PANIC: runtime error"),
		"forwarded, and no answer came": answer(500, "redirect failed"),
		"time-out":                      failed(context.DeadlineExceeded),
		"the connection broke":          failed(&net.OpError{Op: "read", Err: syscall.ECONNRESET}),
		"nonsense":                      answer(200, "<html>"),
		"refused":                       answer(200, `{"code":1,"error":"store has been removed"}`),
	} {
		t.Run(name, func(t *testing.T) {
			asked := 0
			c := New([]string{"a:1", "b:1"}, Options{
				Transport: roundTripFunc(func(*http.Request) (*http.Response, error) {
					asked++
					return first()
				}),
			})
			require.Error(t, c.DownStore(context.Background(), 18))
			assert.Equal(t, 1, asked)
		})
	}
}

func TestCancelledCaller(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	asked := 0
	c := New([]string{"a:1", "b:1"}, Options{Transport: roundTripFunc(func(*http.Request) (*http.Response, error) {
		asked++
		cancel()
		return nil, context.Canceled
	})})
	_, err := c.Stores(ctx)
	require.ErrorIs(t, err, context.Canceled)
	assert.NotErrorIs(t, err, ErrUnreachable, "PD is not to blame")
	_, _, err = c.Leader(ctx)
	require.ErrorIs(t, err, context.Canceled)
	assert.Equal(t, 2, asked, "nobody else is asked")
	assert.Equal(t, "canceled", ErrorClass(err))
}

// These are answers of the etcd in Elasticell's PD.
func TestMembershipErrors(t *testing.T) {
	refusal := func(code int, message string) string {
		return fmt.Sprintf(`{"error":%q,"code":%d,"message":%[1]q}`, message, code)
	}
	tests := []struct {
		name   string
		status int
		body   string
		want   string
		says   string
	}{
		{
			name: "unhealthy", status: 503, body: refusal(14, "etcdserver: unhealthy cluster"),
			want: "unhealthy_cluster", says: "all members must be up; retry in 5 s",
		},
		{
			name: "not enough started", status: 400,
			body: refusal(9, "etcdserver: re-configuration failed due to not enough started members"),
			want: "unhealthy_cluster", says: "all members must be up",
		},
		{
			name: "listed", status: 400, body: refusal(9, "etcdserver: Peer URLs already exists"),
			want: "member_exists", says: "already exists",
		},
		{
			name: "not listed", status: 404, body: refusal(5, "etcdserver: member not found"), want: "not_found",
			says: "member not found",
		},
		{
			name: "another refusal", status: 400, body: refusal(3, "etcdserver: given member URLs are invalid"),
			want: "refused", says: "URLs are invalid",
		},
		{
			name: "no etcd leader", status: 503, body: refusal(14, "etcdserver: no leader"), want: "unknown",
			says: "etcdserver: no leader",
		},
		{
			name: "removed member", status: 503, body: refusal(14, "etcdserver: server stopped"), want: "unknown",
			says: "server stopped",
		},
		{
			name: "no quorum", status: 503, body: refusal(14, "etcdserver: request timed out"), want: "unknown",
			says: "request timed out",
		},
		{
			name: "no gateway", status: 404, body: "404 page not found", want: "garbage",
			says: "HTTP 404: 404 page not found",
		},
		{
			name: "not etcd", status: 200, body: "<html>", want: "garbage",
			says: "check that the address is a PD's client URL",
		},
		{name: "another program's JSON", status: 200, body: "{}", want: "garbage", says: "it has no header"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := newCannedClient(tt.status, tt.body).AddMember(context.Background(), "http://x:2380")
			assert.Equal(t, tt.want, ErrorClass(err))
			assert.ErrorContains(t, err, "add member http://x:2380 at http://pd-0:2379: ")
			assert.ErrorContains(t, err, tt.says)
		})
	}
	assert.Equal(t, "error", ErrorClass(errors.New("x")))
	assert.Equal(t, "ok", ErrorClass(nil))
}
