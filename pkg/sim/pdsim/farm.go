// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdsim

import (
	"cmp"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sync"
	"syscall"
)

// Farm is an http.RoundTripper that reaches any number of PDs without a socket. It routes each request by its
// host, which is the host in the member's advertised client URL.
type Farm struct {
	mu    sync.RWMutex
	hosts map[string]hostedMember
}

type hostedMember struct {
	pd   *PD
	name string
}

// NewFarm returns a farm of the given PDs.
func NewFarm(pds ...*PD) *Farm {
	f := &Farm{hosts: map[string]hostedMember{}}
	for _, pd := range pds {
		f.Add(pd)
	}
	return f
}

// Add makes the current members of a PD reachable. Call it again after new members have started.
func (f *Farm) Add(pd *PD) {
	for host, name := range pd.memberNamesByHost() {
		f.mu.Lock()
		f.hosts[host] = hostedMember{pd, name}
		f.mu.Unlock()
	}
}

// Remove makes a PD unreachable. Its names no longer resolve.
func (f *Farm) Remove(pd *PD) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for host, p := range f.hosts {
		if p.pd == pd {
			delete(f.hosts, host)
		}
	}
}

// memberNamesByHost maps the hosts of the advertised client URLs to the names of the members.
func (pd *PD) memberNamesByHost() map[string]string {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	hosts := map[string]string{}
	for _, m := range pd.members {
		if u, err := url.Parse(m.client); err == nil && m.name != "" {
			hosts[u.Host] = m.name
		}
	}
	return hosts
}

func (f *Farm) lookUpHost(host string) (hostedMember, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	p, ok := f.hosts[host]
	return p, ok
}

// resolve returns the member with an address, or the error of dialing it. Unknown names do not resolve, and
// stopped processes refuse connections.
func (f *Farm) resolve(address string) (hostedMember, error) {
	p, ok := f.lookUpHost(address)
	if !ok {
		host, _, _ := net.SplitHostPort(address)
		return p, &net.OpError{
			Op: "dial", Net: "tcp", Err: &net.DNSError{Err: "no such host", Name: host, IsNotFound: true},
		}
	}
	if !p.pd.IsListening(p.name) {
		return p, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return p, nil
}

// RoundTrip implements http.RoundTripper by Serve.
func (f *Farm) RoundTrip(r *http.Request) (*http.Response, error) {
	p, err := f.resolve(r.URL.Host)
	if err != nil {
		return nil, err
	}
	return Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.pd.serveMember(p.name, w, r) }), r)
}

// Serve lets a handler answer a client's request without a socket. It returns after the complete answer has been
// produced, or with an error if the handler panics with http.ErrAbortHandler.
func Serve(handler http.Handler, r *http.Request) (resp *http.Response, err error) {
	served := r.Clone(r.Context())
	served.Host = r.URL.Host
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
	handler.ServeHTTP(recorder, served)
	return recorder.Result(), nil
}

// IsListening reports whether the member's process or its launcher accepts connections.
func (pd *PD) IsListening(name string) bool {
	pd.mu.Lock()
	defer pd.mu.Unlock()
	return slices.ContainsFunc(pd.members, func(m *member) bool {
		return m.name == name && (m.running || m.needsVolume)
	})
}
