// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/agent/link"
	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// The links in these tests use loopback addresses that no pod has.
const (
	pdIP    = "127.0.7.1"
	storeIP = "127.0.7.2"
)

func listen(t *testing.T, address string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", address)
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// A PD serves nothing until its program listens, then its own addresses, and also the leader's while it
// leads.
func TestPDServedAddresses(t *testing.T) {
	const member = "127.2.99.1"
	client, rpc := hostPort(member, naming.PDClientPort), hostPort(member, naming.PDRPCPort)
	p := newPDWatcher(member)
	assert.Empty(t, p.servedAddresses(), "no PD runs")

	status := http.StatusOK
	api := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.NotEmpty(t, r.Header.Get("PD-Redirector"), "a follower would forward the question")
		w.WriteHeader(status)
	})}
	go func() { _ = api.Serve(listen(t, client)) }()
	t.Cleanup(func() { _ = api.Close() })
	require.Eventually(t, func() bool { return link.IsListening(client) }, 10*time.Second,
		time.Millisecond, "the API listens")
	assert.Equal(t, map[string]string{client: client}, p.servedAddresses(), "a PD that starts")

	listener := listen(t, rpc)
	leader := map[string]string{
		client: client, rpc: rpc, naming.PDLeaderAddress: rpc, naming.PDLeaderAPIAddress: client,
	}
	assert.Equal(t, leader, p.servedAddresses(), "a PD leader")
	status = http.StatusInternalServerError
	assert.Equal(t, map[string]string{client: client, rpc: rpc}, p.servedAddresses(), "a PD that follows")
	status = http.StatusOK
	assert.Equal(t, leader, p.servedAddresses(), "a PD leader again")

	require.NoError(t, api.Close())
	assert.Contains(t, p.servedAddresses(), naming.PDLeaderAddress, "a PD that led and does not answer")
	require.NoError(t, listener.Close())
	assert.Empty(t, p.servedAddresses(), "a PD that has ended")
}

func TestPodResolver(t *testing.T) {
	p := podResolver{names: []string{pdIP, storeIP}}
	assert.Equal(t, []string{pdIP, storeIP}, p.resolve(t.Context()))

	p.resolvedAt = time.Time{}
	p.names = []string{"demo-pd-peer.cell.svc"}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	assert.Equal(t, []string{pdIP, storeIP}, p.resolve(ended), "what was found before DNS failed")
}

func TestHasPDLeader(t *testing.T) {
	pod := Pod{Name: "demo-store-0", IP: storeIP}
	log := slog.New(slog.DiscardHandler)
	store, err := NewLink(pod, startplan.Plan{Component: naming.Store, Cluster: "cell/demo", Pods: []string{pdIP}},
		nil, log)
	require.NoError(t, err)
	store.LeadingPD = "" // another test may have opened the address
	network := NewLinkNetwork(store)
	leads, detail := network.HasPDLeader()
	assert.False(t, leads)
	assert.Equal(t, "no other pod of the cluster answers", detail)

	elected := make(chan struct{})
	pd := link.New(link.Config{
		Cluster: "cell/demo", Pod: "demo-pd-0", IP: pdIP, Port: naming.LinkPort, Log: log,
		Serves: func() map[string]string {
			select {
			case <-elected:
				return map[string]string{naming.PDLeaderAddress: "127.0.0.1:1"}
			default:
				return nil
			}
		},
		Uses:     func(string) bool { return false },
		FindPods: func(context.Context) []string { return nil },
	})
	for _, l := range []*link.Link{store, pd} {
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- l.Run(ctx) }()
		t.Cleanup(func() {
			cancel()
			assert.NoError(t, <-ended, "the link of %s", l.Pod)
		})
	}
	require.Eventually(t, func() bool {
		leads, detail = network.HasPDLeader()
		return detail == "PD has no leader; these pods answer: demo-pd-0"
	}, 10*time.Second, time.Millisecond, "the PD is seen")
	assert.False(t, leads)
	close(elected)
	require.Eventually(t, func() bool {
		leads, detail = network.HasPDLeader()
		return leads
	}, 10*time.Second, time.Millisecond, "the PD leads")
	assert.Empty(t, detail)
}

func TestNewLinkNeedsOrdinal(t *testing.T) {
	_, err := NewLink(Pod{Name: "demo-store-x", IP: storeIP}, startplan.Plan{Component: naming.Store}, nil,
		slog.New(slog.DiscardHandler))
	assert.ErrorContains(t, err, `POD_NAME "demo-store-x" does not end in an ordinal`)
}

func TestProxyServesBeforeProgramRuns(t *testing.T) {
	proxy, err := NewLink(Pod{Name: "demo-proxy-x", IP: "10.1.2.3"},
		startplan.Plan{Component: naming.Proxy, Cluster: "cell/demo"}, nil, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	assert.Equal(t, map[string]string{"127.1.2.3:9998": "127.1.2.3:9998"}, proxy.Serves())
}
