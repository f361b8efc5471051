// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// Faults injects faults between an operator and the API server.
type Faults struct {
	mu         sync.Mutex
	writeCount int // number of writes so far
	writes     []string
	dead       bool
	rule       Rule
	// watches holds the open streams and their resources. The next watch of an expired
	// resource is answered with 410 Gone.
	watches map[*stream]string
	expired map[string]bool
}

// stream is the response body of a watch.
type stream struct {
	io.ReadCloser
	closed func()
}

func (s *stream) Close() error {
	s.closed()
	return s.ReadCloser.Close()
}

// CutWatches ends all watches and prevents them from resuming, so that each resource must be listed again.
func (f *Faults) CutWatches() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := len(f.watches)
	f.expired = map[string]bool{}
	for s, resource := range f.watches {
		f.expired[resource] = true
		_ = s.ReadCloser.Close() // the reader sees the end of the stream
	}
	f.watches = nil
	return n
}

func (f *Faults) trackWatch(resource string, response *http.Response) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.watches == nil {
		f.watches = map[*stream]string{}
	}
	s := &stream{ReadCloser: response.Body}
	s.closed = func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.watches, s)
	}
	f.watches[s] = resource
	response.Body = s
}

// Request is a request with the number of the write, from 1, or 0 for a read.
type Request struct {
	kube.Request
	Name  string
	Write int
}

// Verdict decides what happens to a request. The zero value lets it through.
type Verdict struct {
	// Status replaces the API server's answer, unless it is 0.
	Status int
	// Lost drops the answer. The request itself gets through only if Done is set too.
	Lost bool
	// Done lets the API server carry out a request whose answer is lost or replaced.
	Done bool
	// Kill drops all further requests of this operator, as a crash does.
	Kill bool
}

// Rule decides on requests. It is never called concurrently.
type Rule func(Request) Verdict

// errLost is the error that a client sees when an answer is lost.
var errLost = errors.New("the connection was lost (by the test)")

// SetRule replaces the rule. Nil lets everything through.
func (f *Faults) SetRule(rule Rule) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rule = rule
}

// Writes lists all writes so far, in order.
func (f *Faults) Writes() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]string(nil), f.writes...)
}

// isWrite reports whether a request is a write. It leaves out Events, which are sent in the background
// and may get lost without harm.
func isWrite(r kube.Request) bool {
	return r.Verb != "get" && r.Verb != "list" && r.Verb != "watch" && r.Resource != "events"
}

func (f *Faults) decide(r *http.Request) (Request, Verdict) {
	q := Request{Request: kube.Classify(r), Name: nameOf(r)}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.dead {
		return q, Verdict{Lost: true}
	}
	if q.Verb == "watch" && f.expired[q.Resource] && r.URL.Query().Get("sendInitialEvents") == "" {
		delete(f.expired, q.Resource)
		return q, Verdict{Status: http.StatusGone}
	}
	if isWrite(q.Request) {
		f.writeCount++
		q.Write = f.writeCount
		f.writes = append(f.writes, q.Request.String()+" "+q.Name)
	}
	if f.rule == nil {
		return q, Verdict{}
	}
	v := f.rule(q)
	f.dead = f.dead || v.Kill
	return q, v
}

// nameOf returns the name of a request's object from its path.
func nameOf(r *http.Request) string {
	for _, resource := range []string{"/status", "/scale", "/binding"} {
		if p, ok := bytes.CutSuffix([]byte(r.URL.Path), []byte(resource)); ok {
			return lastElement(string(p))
		}
	}
	return lastElement(r.URL.Path)
}

func lastElement(path string) string {
	for i := len(path) - 1; i >= 0; i-- {
		if path[i] == '/' {
			return path[i+1:]
		}
	}
	return path
}

// Wrap returns a transport that applies the rule. Pass it to rest.Config.Wrap.
func (f *Faults) Wrap(next http.RoundTripper) http.RoundTripper {
	return roundTripFunc(func(r *http.Request) (*http.Response, error) {
		q, v := f.decide(r)
		if !v.Lost && v.Status == 0 {
			response, err := next.RoundTrip(r)
			if err == nil && q.Verb == "watch" && response.StatusCode == http.StatusOK {
				f.trackWatch(q.Resource, response)
			}
			return response, err
		}
		if v.Done {
			// Like a real request, this one reaches the API server even if its client is gone.
			done, err := next.RoundTrip(r.Clone(context.WithoutCancel(r.Context())))
			if err != nil {
				return nil, err
			}
			_, _ = io.Copy(io.Discard, done.Body)
			_ = done.Body.Close()
		}
		if v.Lost {
			return nil, errLost
		}
		return errorResponse(r, q, v.Status), nil
	})
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (t roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return t(r) }

// errorResponse returns an error of the API server.
func errorResponse(r *http.Request, q Request, code int) *http.Response {
	reasons := map[int]metav1.StatusReason{
		http.StatusConflict:            metav1.StatusReasonConflict,
		http.StatusTooManyRequests:     metav1.StatusReasonTooManyRequests,
		http.StatusInternalServerError: metav1.StatusReasonInternalError, http.StatusGone: metav1.StatusReasonExpired,
		http.StatusForbidden: metav1.StatusReasonForbidden, http.StatusGatewayTimeout: metav1.StatusReasonTimeout,
	}
	status := metav1.Status{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure, Code: int32(code),
		Reason:  reasons[code],
		Message: fmt.Sprintf("%s %s: %d (by the test)", q.Request, q.Name, code),
		Details: &metav1.StatusDetails{Kind: q.Resource, Name: q.Name},
	}
	body, _ := json.Marshal(status) // never fails for a Status
	header := http.Header{"Content-Type": []string{"application/json"}}
	if code == http.StatusTooManyRequests {
		header.Set("Retry-After", "1")
	}
	return &http.Response{
		StatusCode: code, Status: fmt.Sprintf("%d %s", code, http.StatusText(code)), Proto: "HTTP/1.1", ProtoMajor: 1,
		ProtoMinor: 1,
		Header:     header, Body: io.NopCloser(bytes.NewReader(body)), ContentLength: int64(len(body)), Request: r,
	}
}
