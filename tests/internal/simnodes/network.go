// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"syscall"
)

// PodCIDR contains the addresses of all pods.
const PodCIDR = "10.231.0.0/16"

func podAddress(n int) string { return fmt.Sprintf("10.231.%d.%d", n>>8&0xff, n&0xff) }

// endpoint is a PD with an address.
type endpoint struct {
	cluster *cluster
	pod     string
}

func (n *Nodes) endpointAt(host string) (endpoint, bool) {
	ip, _, err := net.SplitHostPort(host)
	if err != nil {
		return endpoint{}, false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	p, ok := n.endpoints[ip]
	return p, ok
}

// ServeHTTP passes a request to the PD at its address. It is for servers that listen on all addresses of PodCIDR.
func (n *Nodes) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	p, ok := n.endpointAt(r.Host)
	if !ok {
		panic(http.ErrAbortHandler) // no PD has this address
	}
	p.cluster.pd.Load().Handler(p.pod).ServeHTTP(out, r)
}

// RoundTrip passes a request from a client in this process to a PD without a network.
func (n *Nodes) RoundTrip(r *http.Request) (resp *http.Response, err error) {
	p, ok := n.endpointAt(r.URL.Host)
	if !ok {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.EHOSTUNREACH}
	}
	served := r.Clone(r.Context())
	if served.Body == nil {
		served.Body = http.NoBody
	}
	defer served.Body.Close()
	defer func() {
		if broken := recover(); broken == http.ErrAbortHandler {
			resp, err = nil, cmp.Or(r.Context().Err(), io.ErrUnexpectedEOF)
		} else if broken != nil {
			panic(broken)
		}
	}()
	recorder := httptest.NewRecorder()
	p.cluster.pd.Load().Handler(p.pod).ServeHTTP(recorder, served)
	return recorder.Result(), nil
}
