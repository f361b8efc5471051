// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdapi_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// addForeignPD assigns the address of a member to the PD of another cluster.
func (s *setup) addForeignPD(t *testing.T, member, name string) *pdsim.PD {
	t.Helper()
	other := pdsim.New(pdsim.Config{
		ClusterID: 0xb, Members: []string{name}, Now: s.clock.Now,
		ClientURL: func(string) string { return "http://" + member + ":2379" },
	})
	_, err := other.AddStore(storeNamed("store-0"))
	require.NoError(t, err)
	s.farm.Add(other)
	return other
}

func TestForeignPDIsIgnored(t *testing.T) {
	whose := pdapi.Identity{Name: "pd-", ID: 0xa}
	for _, name := range []string{"x-0", "pd-0"} {
		t.Run(name, func(t *testing.T) {
			s := startPD(t, pdsim.Config{ClusterID: 0xa})
			id := s.addStores(t, "store-0", "store-1")[1]
			c := s.Client.ForCluster(whose)
			assert.Equal(t, "http://pd-0:2379", findLeader(t, c))
			members, err := c.Members(ctx)
			require.NoError(t, err)
			assert.Equal(t, uint64(0xa), members[0].ClusterID)

			other := s.addForeignPD(t, "pd-0", name)
			s.StopMember("pd-0")
			require.NoError(t, s.Elect("pd-1"))
			s.clock.advance(time.Minute)
			c = pdapi.New([]string{"http://pd-0:2379", "http://pd-1:2379", "http://pd-2:2379"},
				optionsWithClock(s)).ForCluster(whose)
			require.NoError(t, c.DownStore(ctx, id))
			stores, err := c.Stores(ctx)
			require.NoError(t, err)
			assert.Len(t, stores, 2)
			assert.Equal(t, "http://pd-1:2379", findLeader(t, c))
			healthy, err := c.Health(ctx, "http://pd-0:2379")
			require.Error(t, err)
			assert.False(t, healthy, "another cluster's is")
			for _, call := range other.Calls() {
				assert.Equal(t, "GET", call.Method, "%v", call)
			}

			s.StopMember("pd-1")
			s.StopMember("pd-2")
			s.clock.advance(time.Minute)
			_, _, err = c.Leader(ctx)
			require.Error(t, err)
			assert.Equal(t, name == "pd-0", pdapi.ErrorClass(err) == "foreign", "%v", err)
			_, err = c.AddMember(ctx, "http://pd-3:2380")
			require.Error(t, err)
			assert.Len(t, other.MemberInfos(), 1)
		})
	}
}

// Until the cluster ID is known, PDs that report different IDs must all be rejected.
func TestUnknownIDNeedsAgreement(t *testing.T) {
	s := startPD(t, pdsim.Config{ClusterID: 0xa})
	c := pdapi.New(s.Endpoints(), optionsWithClock(s)).ForCluster(pdapi.Identity{Name: "pd-"})
	assert.Equal(t, "http://pd-0:2379", findLeader(t, c))
	s.addForeignPD(t, "pd-2", "pd-0")
	s.clock.advance(time.Minute)
	_, _, err := c.Leader(ctx)
	require.ErrorIs(t, err, pdapi.ErrForeign)
}

// optionsWithClock returns the options of a client that uses the PD's clock.
func optionsWithClock(s *setup) pdapi.Options {
	o := s.options
	o.Now = s.clock.Now
	return o
}

// The next address may already belong to another cluster.
func TestWriteOnlyToLeader(t *testing.T) {
	leading := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close")
		fmt.Fprint(w, `{"code":0,"error":"","value":{"alreadyBootstrapped":true}}`)
	}))
	asked := 0
	next := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked++
		fmt.Fprint(w, `{"code":0,"error":"","value":null}`)
	}))
	defer next.Close()
	c := pdapi.New([]string{leading.URL, next.URL}, pdapi.Options{})
	assert.Equal(t, leading.URL, findLeader(t, c))
	leading.Close()
	require.ErrorIs(t, c.TombstoneStore(ctx, 18), pdapi.ErrUnreachable)
	assert.Zero(t, asked)
}
