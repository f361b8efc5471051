// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/launcher/membership"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
)

const twoMembers = `{"members":[
	{"id":"a8d266ad6d4e1f3c","name":"pd-0","peerURLs":["http://pd-0:2380"],"clientURLs":["http://pd-0:2379"]},
	{"id":"2","name":"","peerURLs":["http://pd-1:2380"],"clientURLs":[]}]}`

func TestListMembers(t *testing.T) {
	want := []membership.Member{
		{
			ID: 0xa8d266ad6d4e1f3c, Name: "pd-0", PeerURLs: []string{"http://pd-0:2380"},
			ClientURLs: []string{"http://pd-0:2379"},
		},
		{ID: 2, PeerURLs: []string{"http://pd-1:2380"}, ClientURLs: []string{}},
	}
	tests := []struct {
		name   string
		health string // "" if there is no answer in time
		status int
		list   string
		quorum bool
		err    string
	}{
		{"healthy", `{"health":"true"}`, 200, twoMembers, true, ""},
		{"healthy, as later etcds say it", `{"health":"true","reason":""}`, 200, twoMembers, true, ""},
		{"not healthy", `{"health":"false"}`, 503, twoMembers, false, ""},
		{"not healthy with 200", `{"health":"false"}`, 200, twoMembers, false, ""},
		{"health hangs", "", 200, twoMembers, false, ""},
		{"no list", `{"health":"true"}`, 200, `{"members":[]}`, false, "it lists no members"},
		{"another list", `{"health":"true"}`, 200, `{"members":[{"id":"x","name":"a"}]}`, false, "parse member id"},
		{"garbage", `{"health":"true"}`, 200, `<html>`, false, "invalid character"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			mux := http.NewServeMux()
			mux.HandleFunc("GET /v2/members", func(w http.ResponseWriter, _ *http.Request) {
				_, _ = w.Write([]byte(tt.list))
			})
			mux.HandleFunc("GET /health", func(w http.ResponseWriter, r *http.Request) {
				if tt.health == "" {
					<-r.Context().Done()
					return
				}
				w.WriteHeader(tt.status)
				_, _ = w.Write([]byte(tt.health))
			})
			server := httptest.NewServer(mux)
			defer server.Close()
			ctx := t.Context()
			if tt.health == "" {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, 300*time.Millisecond)
				defer cancel()
			}
			from := startplan.PDMember{Name: "pd-0", ClientURL: server.URL + "/"}
			got := (&LinkNetwork{}).ListMembers(ctx, from)
			assert.Equal(t, from, got.From)
			if tt.err != "" {
				require.ErrorContains(t, got.Err, tt.err)
				return
			}
			require.NoError(t, got.Err)
			assert.ElementsMatch(t, want, got.Members)
			assert.Equal(t, tt.quorum, got.HasQuorum)
		})
	}
}

// Only a list requested after a good /health is the cluster's. The first list may be older than a change that
// the quorum knows of.
func TestListMembersAfterHealth(t *testing.T) {
	healthy := false
	mux := http.NewServeMux()
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) {
		healthy = true
		_, _ = w.Write([]byte(`{"health":"true"}`))
	})
	mux.HandleFunc("GET /v2/members", func(w http.ResponseWriter, _ *http.Request) {
		if healthy {
			_, _ = w.Write([]byte(`{"members":[{"id":"2","name":"new"}]}`))
			return
		}
		_, _ = w.Write([]byte(`{"members":[{"id":"1","name":"old"}]}`))
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	got := (&LinkNetwork{}).ListMembers(t.Context(), startplan.PDMember{ClientURL: server.URL})
	require.NoError(t, got.Err)
	assert.True(t, got.HasQuorum)
	assert.Equal(t, "new", got.Members[0].Name)
}

func TestListMembersFails(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	got := (&LinkNetwork{}).ListMembers(t.Context(), startplan.PDMember{ClientURL: server.URL})
	require.ErrorContains(t, got.Err, "404")
	server.Close()
	got = (&LinkNetwork{}).ListMembers(t.Context(), startplan.PDMember{ClientURL: server.URL})
	require.ErrorContains(t, got.Err, "connection refused")
}
