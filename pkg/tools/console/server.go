// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"bytes"
	"context"
	"embed"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Options configure a Server. Kube, Cells and PD are required.
type Options struct {
	// Kube and Cells only read.
	Kube  kubernetes.Interface
	Cells versioned.Interface
	// PD returns a factory of clients that reach the given PD pods at their own addresses.
	PD func(pods []corev1.Pod) pdapi.Factory
	// Namespaces are the namespaces to show; empty means all.
	Namespaces []string
	// ClusterResources lets the server read nodes, volumes and storage classes, as the operator does.
	ClusterResources bool
	// OperatorNamespace is the namespace of the operator, or "" if it may be in any.
	OperatorNamespace string
	// As returns a client with the rights of a bearer token. If it is nil, the console only reads.
	As func(token string) (versioned.Interface, error)
	// Now defaults to time.Now.
	Now func() time.Time
}

// Server serves the console.
type Server struct {
	Options
	cache *Cache
	feeds feeds
	// outage is the present outage of Kubernetes, or nil.
	outage atomic.Pointer[Outage]
	// planning holds a token while a plan is made, as a plan may keep a processor busy for seconds.
	planning chan struct{}
}

// New returns a Server. Nothing is read before Run.
func New(o Options) (*Server, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	c, err := newCache(&o)
	if err != nil {
		return nil, fmt.Errorf("create the caches: %w", err)
	}
	return &Server{Options: o, cache: c, feeds: feeds{all: map[string]*feed{}}, planning: make(chan struct{}, 1)}, nil
}

// Run keeps the server up to date until ctx ends.
func (s *Server) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { s.watchContact(ctx) })
	s.cache.run(ctx)
	running.Wait()
}

// Ready reports whether everything has been read.
func (s *Server) Ready() bool { return s.cache.hasSynced() }

//go:embed page
var page embed.FS

// Handler returns the handler of the page and of what the page asks for. Streams end with ctx.
func (s *Server) Handler(ctx context.Context) http.Handler {
	files, err := fs.Sub(page, "page")
	if err != nil {
		panic(err) // the directory is part of the program
	}
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(files))
	mux.HandleFunc("GET /clusters", func(w http.ResponseWriter, r *http.Request) {
		s.serveFeed(ctx, w, r, "", s.followOverview)
	})
	mux.HandleFunc("GET /clusters/{namespace}/{name}", func(w http.ResponseWriter, r *http.Request) {
		namespace, name := r.PathValue("namespace"), r.PathValue("name")
		s.serveFeed(ctx, w, r, namespace+"/"+name, s.followCluster(namespace, name))
	})
	mux.HandleFunc("POST /clusters/{namespace}/{name}/plan", s.servePlan)
	if s.As != nil {
		mux.HandleFunc("POST /clusters/{namespace}/{name}/change", s.serveChange)
	}
	// A proxy that logs people in may add their tokens to any request, so requests that other pages make are refused.
	return limited(localOnly(http.NewCrossOriginProtection().Handler(mux)))
}

// localOnly refuses requests for a DNS name. A hostile page could point its own name at a forwarded port, and browsers
// would then let the page read the console.
func localOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if host := (&url.URL{Host: r.Host}).Hostname(); host != "localhost" && net.ParseIP(host) == nil {
			http.Error(w,
				"Open the console at localhost or at an IP address. A proxy must not pass on the header Host.",
				http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// policy lets the page load and ask nothing but this server.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; " +
	"trusted-types 'none'"

// requestTimeout limits how long a request may take, from its first byte to the last one of the answer. A plan takes
// less.
const requestTimeout = 2 * planTimeout

// limited limits how long requests take and, by headers, what the page may do.
func limited(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		end, connection := time.Now().Add(requestTimeout), http.NewResponseController(w)
		_, _ = connection.SetReadDeadline(end), connection.SetWriteDeadline(end) // a recorder has no deadlines
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-cache")
		next.ServeHTTP(w, r)
	})
}

// aliveInterval is how often a stream gives a sign of life, which also tells the time.
const aliveInterval = 10 * time.Second

// serveFeed answers with a stream of states, or with the present one if the client does not ask for a stream.
func (s *Server) serveFeed(
	serving context.Context, w http.ResponseWriter, r *http.Request, name string, run func(context.Context, *feed),
) {
	if !s.Ready() {
		http.Error(w, "The console is still reading from Kubernetes; its log says what it may not read.",
			http.StatusServiceUnavailable)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(serving, cancel)()
	f, leave := s.feeds.follow(name, run)
	defer leave()
	if strings.Contains(r.Header.Get("Accept"), "text/event-stream") {
		s.stream(ctx, w, f)
		return
	}
	for {
		state, changed := f.latest()
		if state != nil {
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.Write(state) // the client may have gone
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// stream sends each state, with the time, until ctx ends or the client no longer reads.
func (s *Server) stream(ctx context.Context, w http.ResponseWriter, f *feed) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // proxies would hold events back
	out := http.NewResponseController(w)
	_ = out.SetReadDeadline(time.Time{}) // it would end the stream
	alive := time.NewTicker(aliveInterval)
	defer alive.Stop()
	for sent := []byte(nil); ; {
		state, changed := f.latest()
		_ = out.SetWriteDeadline(time.Now().Add(requestTimeout))
		fmt.Fprintf(w, "event: now\ndata: %s\n\n", s.Now().UTC().Format(time.RFC3339Nano))
		if !bytes.Equal(state, sent) {
			fmt.Fprintf(w, "data: %s\n\n", state)
			sent = state
		}
		if out.Flush() != nil {
			return // the client has gone
		}
		select {
		case <-changed:
		case <-alive.C:
		case <-ctx.Done():
			return
		}
	}
}
