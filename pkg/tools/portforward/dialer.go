// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package portforward connects to ports of pods through the API server, as kubectl port-forward does. It listens on no
// local port, which other users of the machine could reach, too.
package portforward

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Dialer connects to ports of pods. All connections to a pod share one to the API server. A Dialer is safe for
// concurrent use.
type Dialer struct {
	// connect opens a connection to the API server for the ports of a pod.
	connect func(pod *corev1.Pod) (httpstream.Connection, error)

	mu          sync.Mutex
	shared      map[types.UID]*sharedConnection // by pod
	lastRequest atomic.Int64
}

// sharedConnection is the connection to the API server for the ports of one pod.
type sharedConnection struct {
	mu                    sync.Mutex
	httpstream.Connection // nil before the first use
}

// NewDialer returns a Dialer that uses the rights of a config. The caller needs the right to create pods/portforward.
func NewDialer(config *rest.Config, kube kubernetes.Interface) *Dialer {
	return newDialer(func(pod *corev1.Pod) (httpstream.Connection, error) {
		url := kube.CoreV1().RESTClient().Post().
			Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("portforward").URL()
		overWebSocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(url, config)
		if err != nil {
			return nil, err
		}
		transport, upgrader, err := spdy.RoundTripperFor(config)
		if err != nil {
			return nil, err
		}
		// API servers before 1.30, and some proxies, know only SPDY itself.
		plain := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, url)
		connection, _, err := portforward.NewFallbackDialerForStreaming(overWebSocket, plain, func(err error) bool {
			return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
		}).Dial(portforward.PortForwardProtocolV1Name)
		return connection, err
	})
}

func newDialer(connect func(*corev1.Pod) (httpstream.Connection, error)) *Dialer {
	return &Dialer{connect: connect, shared: map[types.UID]*sharedConnection{}}
}

// Dial connects to a port on which a program in a pod listens, at 127.0.0.1 at least.
func (d *Dialer) Dial(pod *corev1.Pod, port int) (net.Conn, error) {
	shared := d.sharedFor(pod.UID)
	connection, err := shared.open(func() (httpstream.Connection, error) { return d.connect(pod) })
	if err != nil {
		return nil, fmt.Errorf("forward port %d of pod %s: %w", port, pod.Name, err)
	}
	c, err := openStreams(connection, pod.Name, port, d.lastRequest.Add(1))
	if err != nil {
		_ = connection.Close()
		return nil, fmt.Errorf("forward port %d of pod %s: %w", port, pod.Name, err)
	}
	return c, nil
}

func (d *Dialer) sharedFor(pod types.UID) *sharedConnection {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.shared[pod] == nil {
		d.shared[pod] = &sharedConnection{}
	}
	return d.shared[pod]
}

// open returns the connection, after connecting if there is none or it has ended.
func (s *sharedConnection) open(connect func() (httpstream.Connection, error)) (httpstream.Connection, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Connection != nil {
		select {
		case <-s.CloseChan():
		default:
			return s.Connection, nil
		}
	}
	c, err := connect()
	s.Connection = c
	return c, err
}

// Close closes all connections.
func (d *Dialer) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.shared {
		s.mu.Lock()
		if s.Connection != nil {
			_ = s.Connection.Close()
		}
		s.mu.Unlock()
	}
	clear(d.shared)
}

// PDs returns a factory of clients of the PDs in the given pods. The clients use the pods' own addresses, which need
// not be reachable from here.
func (d *Dialer) PDs(pods []corev1.Pod) pdapi.Factory {
	transport := pdapi.NewTransport()
	transport.DialContext = func(_ context.Context, _, address string) (net.Conn, error) {
		host, service, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		port, err := strconv.Atoi(service)
		if err != nil {
			return nil, err
		}
		for i := range pods {
			if pods[i].Status.PodIP == host {
				return d.Dial(&pods[i], port)
			}
		}
		return nil, fmt.Errorf("no PD pod has the address %s", host)
	}
	return pdapi.NewFactory(pdapi.Options{Transport: transport})
}
