// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package portforward

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"

	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// apiServer forwards the port 2379 of any pod to a local address, and refuses all others. It speaks SPDY only, like an
// API server before 1.30.
type apiServer struct {
	t        *testing.T
	target   string
	upgrades atomic.Int32
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") == "websocket" {
		http.Error(w, "unable to upgrade", http.StatusBadRequest)
		return
	}
	assert.Equal(s.t, "/api/v1/namespaces/cell/pods/demo-pd-0/portforward", r.URL.Path)
	if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
		return
	}
	s.upgrades.Add(1)
	streams := make(chan httpstream.Stream, 10)
	c := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(stream httpstream.Stream, _ <-chan struct{}) error {
		streams <- stream
		return nil
	})
	if c == nil {
		return
	}
	defer c.Close()
	failures := map[string]httpstream.Stream{}
	for {
		select {
		case <-c.CloseChan():
			return
		case stream := <-streams:
			request := stream.Headers().Get(corev1.PortForwardRequestIDHeader)
			if stream.Headers().Get(corev1.StreamType) == corev1.StreamTypeError {
				failures[request] = stream
				continue
			}
			go s.serve(stream, failures[request])
		}
	}
}

func (s *apiServer) serve(data, failure httpstream.Stream) {
	defer failure.Close()
	defer data.Close()
	if data.Headers().Get(corev1.PortHeader) != "2379" {
		_, _ = io.WriteString(failure, "connection refused")
		return
	}
	c, err := net.Dial("tcp", s.target)
	if !assert.NoError(s.t, err) {
		return
	}
	defer c.Close()
	go func() { _, _ = io.Copy(c, data) }()
	_, _ = io.Copy(data, c)
}

// PD is reached at its pod's address, through one connection to the API server.
func TestPDs(t *testing.T) {
	pd := pdsim.New(pdsim.Config{Members: []string{"demo-pd-0"}})
	member := httptest.NewServer(pd.Handler("demo-pd-0"))
	defer member.Close()
	api := &apiServer{t: t, target: member.Listener.Addr().String()}
	server := httptest.NewServer(api)
	defer server.Close()
	config := &rest.Config{Host: server.URL}
	kube, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	d := NewDialer(config, kube)
	defer d.Close()

	pod := corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "cell", Name: "demo-pd-0", UID: "1"},
		Status:     corev1.PodStatus{PodIP: "10.0.0.1"},
	}
	client := d.PDs([]corev1.Pod{pod})([]string{"http://10.0.0.1:2379"})
	defer client.Close()
	endpoint, _, err := client.Leader(t.Context())
	require.NoError(t, err)
	assert.Equal(t, "http://10.0.0.1:2379", endpoint)
	members, err := client.Members(t.Context())
	require.NoError(t, err)
	assert.Len(t, members, 1)
	assert.EqualValues(t, 1, api.upgrades.Load())

	c, err := d.Dial(&pod, 1)
	require.NoError(t, err)
	_, err = c.Read(make([]byte, 1))
	require.EqualError(t, err, "connection refused")
	require.NoError(t, c.Close())

	_, err = d.PDs(nil)([]string{"http://10.0.0.2:2379"}).Members(t.Context())
	assert.ErrorContains(t, err, "no PD pod has the address 10.0.0.2")
}
