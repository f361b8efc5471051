// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/klog/v2"
	extenderv1 "k8s.io/kube-scheduler/extender/v1"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/scheduler/cache"
)

// Server serves an Extender over HTTP.
type Server struct {
	*Extender
	started atomic.Bool
}

// New returns a Server. It answers requests once Start has returned.
func New(kube kubernetes.Interface, cells versioned.Interface, registry prometheus.Registerer) (*Server, error) {
	reserved := &reservations{}
	c, err := cache.New(kube, cells, reserved.releasePod)
	if err != nil {
		return nil, err
	}
	return &Server{
		Extender: &Extender{cache: c, reservations: reserved, metrics: newMetrics(registry), now: time.Now},
	}, nil
}

// Start fills the cache and then lets the server answer requests.
func (s *Server) Start(ctx context.Context) error {
	if err := s.Extender.Start(ctx); err != nil {
		return err
	}
	s.started.Store(true)
	return nil
}

// Shutdown waits until all watches have ended.
func (s *Server) Shutdown() { s.cache.Shutdown() }

// Ready reports whether requests are answered.
func (s *Server) Ready() bool { return s.started.Load() }

// The paths that kube-scheduler calls. While the extender does not answer, a pod's event shows only the URL,
// so the prefix names the extender.
const (
	Prefix         = "/cell-scheduler-extender"
	PathFilter     = Prefix + "/filter"
	PathPrioritize = Prefix + "/prioritize"
	PathPreempt    = Prefix + "/preempt"
)

// errStarting is the answer during the first seconds of a process.
var errStarting = errors.New("cell-scheduler's extender has just started and does not know all nodes and pods yet; " +
	"this takes some seconds")

// Handler returns the handler of kube-scheduler's requests.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	for path, answer := range map[string]func(*http.Request, *bytes.Buffer) error{
		PathFilter: s.answerFilter, PathPrioritize: s.answerPrioritize, PathPreempt: s.answerPreempt,
	} {
		mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
			body := getBuffer()
			defer bufferPool.Put(body)
			if err := answer(r, body); err != nil {
				klog.FromContext(r.Context()).Error(err, "A request from kube-scheduler failed", "path", path)
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Content-Length", strconv.Itoa(body.Len()))
			_, _ = w.Write(body.Bytes()) // if kube-scheduler has disconnected, it asks again
		})
	}
	return mux
}

// answerFilter returns errors within its answer, since kube-scheduler shows those in the pod's event.
func (s *Server) answerFilter(r *http.Request, into *bytes.Buffer) error {
	begin := time.Now()
	pod, nodes, err := readArgs(r)
	if err == nil && !s.Ready() {
		err = errStarting
	}
	if err != nil {
		return json.NewEncoder(into).Encode(extenderv1.ExtenderFilterResult{Error: err.Error()})
	}
	answer, waited := s.filter(r.Context(), pod, nodes)
	if len(answer.Nodes) == 0 && len(answer.Reasons) > 0 {
		klog.FromContext(r.Context()).V(2).Info("No node is allowed", "pod", klog.KObj(pod), "nodes",
			len(nodes), "why", answer.Reasons)
	}
	writeFilterResult(into, answer)
	s.metrics.countAnswer(answer, waited)
	s.metrics.observeDuration("filter", time.Since(begin)-waited)
	return nil
}

func (s *Server) answerPrioritize(r *http.Request, into *bytes.Buffer) error {
	begin := time.Now()
	pod, nodes, err := readArgs(r)
	if err != nil {
		return err
	}
	writeScores(into, nodes, s.score(pod, nodes))
	s.metrics.observeDuration("prioritize", time.Since(begin))
	return nil
}

func (s *Server) answerPreempt(r *http.Request, into *bytes.Buffer) error {
	var args extenderv1.ExtenderPreemptionArgs
	if err := decodeRequest(r, &args); err != nil {
		return err
	}
	if args.Pod == nil || (args.NodeNameToMetaVictims == nil && args.NodeNameToVictims != nil) {
		return errNoNodeNames
	}
	victims := map[string][]types.UID{}
	for node, v := range args.NodeNameToMetaVictims {
		victims[node] = nil
		for _, p := range v.Pods {
			victims[node] = append(victims[node], types.UID(p.UID))
		}
	}
	keep := s.preempt(r.Context(), args.Pod, victims)
	result := extenderv1.ExtenderPreemptionResult{NodeNameToMetaVictims: map[string]*extenderv1.MetaVictims{}}
	for node, v := range args.NodeNameToMetaVictims {
		if keep[node] {
			result.NodeNameToMetaVictims[node] = v
		}
	}
	return json.NewEncoder(into).Encode(result)
}

// writeScores writes an extenderv1.HostPriorityList as JSON.
func writeScores(into *bytes.Buffer, nodes []string, values []int64) {
	into.Grow(48*len(nodes) + 2)
	out := append(into.AvailableBuffer(), '[')
	for i, n := range nodes {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(appendName(append(out, `{"Host":`...), n), `,"Score":`...)
		out = append(strconv.AppendInt(out, values[i], 10), '}')
	}
	into.Write(append(out, ']'))
}

func objectMeta(name types.NamespacedName) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: name.Namespace, Name: name.Name}
}
