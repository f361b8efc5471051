// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package server answers kube-scheduler's requests about pods of CellClusters over HTTP. It decides with
// package predicates, from what package cache knows.
package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/scheduler/cache"
	"github.com/deepfabric/elasticell-operator/pkg/scheduler/predicates"
	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// undecidedTimeout is how long a request waits for the node of another member, or for a CellCluster that is
// not cached yet. It is short, since kube-scheduler sends one request at a time.
const undecidedTimeout = 300 * time.Millisecond

// emptierZoneTimeout is how long a pod may wait for the emptiest zone instead of taking a fuller one that is
// allowed, while other pods that are being scheduled may still fill the emptiest one. A volume ties the pod
// to its zone for good, so some seconds are worth it. kube-scheduler may also have restarted meanwhile, and
// then asks again for the pods that it was scheduling.
const emptierZoneTimeout = 10 * time.Second

// errEmptierZoneUndecided is the reason why such a pod waits.
var errEmptierZoneUndecided = errors.New("the emptiest zone depends on another member of the cluster, " +
	"which is being scheduled right now")

// newClusterGrace is the age up to which a pod may be known to kube-scheduler although its CellCluster is not
// cached yet.
const newClusterGrace = 10 * time.Second

// Extender answers requests about pods.
type Extender struct {
	cache        *cache.Cache
	reservations *reservations
	metrics      *metrics
	now          func() time.Time

	// mu makes each answer see all earlier reservations.
	mu sync.Mutex
}

// filter returns the nodes that a pod may run on, and reserves a place for the pod. It also returns how long
// it had to wait.
func (e *Extender) filter(ctx context.Context, pod *corev1.Pod, nodes []string) (predicates.Result, time.Duration) {
	g, ordinal, ours := memberOf(pod)
	if !ours || g.component == naming.Proxy {
		return predicates.Result{Nodes: nodes}, 0
	}
	var answer predicates.Result
	waited := e.askUntilFinal(ctx, func(last bool) bool {
		var err error
		if answer, err = e.filterOnce(pod, g, ordinal, nodes, last); err != nil {
			answer = refuseAllNodes(nodes, err.Error())
			answer.Undecided = errors.Is(err, errEmptierZoneUndecided) ||
				errors.Is(err, cache.ErrNoCluster) && e.now().Sub(pod.CreationTimestamp.Time) < newClusterGrace
		}
		return !answer.Undecided
	})
	return answer, waited
}

// askUntilFinal calls ask until it returns a final answer or undecidedTimeout is over, once for each change
// of the cache. It returns how long it waited.
func (e *Extender) askUntilFinal(ctx context.Context, ask func(last bool) (final bool)) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, undecidedTimeout)
	defer cancel()
	waited := time.Duration(0)
	for {
		changed := e.cache.Changed()
		last := ctx.Err() != nil
		if ask(last) || last {
			return waited
		}
		begin := time.Now()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		waited += time.Since(begin)
	}
}

// filterOnce answers with what is known now. If a better answer is possible in a moment, it accepts the
// present one only on the last call, and only for a pod that has waited long enough.
func (e *Extender) filterOnce(
	pod *corev1.Pod, g componentKey, ordinal int32, nodes []string, last bool,
) (predicates.Result, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.reservations.release(g, ordinal) // it is being scheduled again, so it is not on its way to a node
	q, tree, err := e.newRequest(pod, g, ordinal, nodes)
	if err != nil {
		return predicates.Result{}, err
	}
	answer := predicates.Filter(q)
	switch {
	case len(answer.Nodes) == 0 || answer.Undecided && !last:
	case answer.Undecided && e.reservations.canWaitForEmptierZone(pod.UID, e.now()):
		return predicates.Result{}, errEmptierZoneUndecided
	default:
		e.reservations.reserve(g, ordinal, pod.UID, tree, answer.Domain, e.now())
	}
	return answer, nil
}

// newRequest gathers everything that is known about a pod's cluster.
func (e *Extender) newRequest(
	pod *corev1.Pod, g componentKey, ordinal int32, nodes []string,
) (*predicates.Request, *cache.Tree, error) {
	cluster, err := e.cache.Cluster(g.cluster.Namespace, g.cluster.Name)
	if err != nil {
		return nil, nil, err
	}
	keys := cluster.Spec.PD.TopologyKeys
	if g.component == naming.Store {
		keys = cluster.Spec.Store.TopologyKeys
	}
	tree, err := e.cache.Tree(keys, pod)
	if err != nil {
		return nil, nil, err
	}
	members, err := e.cache.Members(cluster, g.component, tree)
	if err != nil {
		return nil, nil, err
	}
	known, reserved, others := e.reservations.otherMembers(g, ordinal, members, tree, e.now())
	return &predicates.Request{
		Cluster: g.cluster.String(), Component: g.component, Ordinal: ordinal,
		Topology: tree.Topology, Rule: spreadRule(cluster, g.component, others+1),
		Members: known, Reserved: reserved,
		Pinned: e.cache.ClaimDomain(pod.Namespace, naming.Claim(g.cluster.Name, g.component, ordinal), tree),
		Nodes:  nodes,
	}, tree, nil
}

// spreadRule returns the rule for a component with as many members as the spec asks for, or as there are if
// there are more.
func spreadRule(cluster *v1alpha1.CellCluster, component naming.Component, there int) topology.Rule {
	if component == naming.PD {
		return topology.PDRule(max(int(cluster.Spec.PD.Replicas), there))
	}
	return topology.StoreRule(max(int(cluster.Spec.Store.Replicas), there), int(*cluster.Spec.PD.Config.MaxReplicas))
}

// score rates how well each node suits a pod.
func (e *Extender) score(pod *corev1.Pod, nodes []string) []int64 {
	none := make([]int64, len(nodes))
	g, ordinal, ours := memberOf(pod)
	if !ours {
		return none
	}
	if g.component != naming.Proxy {
		q, tree, err := e.newRequest(pod, g, ordinal, nodes)
		if err != nil {
			return none // filter has reported the error
		}
		return predicates.Score(tree.Topology, append(q.Members, q.Reserved...), nodes)
	}
	tree, err := e.cache.Tree(proxyTopologyKeys, pod)
	if err != nil {
		return none
	}
	members, err := e.cache.Members(&v1alpha1.CellCluster{ObjectMeta: objectMeta(g.cluster)}, naming.Proxy, tree)
	if err != nil {
		return none
	}
	var places []topology.Domain
	for _, m := range members {
		places = append(places, m.Domain)
	}
	return predicates.Score(tree.Topology, places, nodes)
}

// proxyTopologyKeys are the keys over which proxies are spread, as a preference only.
var proxyTopologyKeys = []string{corev1.LabelTopologyZone, corev1.LabelHostname}

// preempt returns the nodes that a pod could run on if the victims, given by their UIDs, were evicted. No PD
// or store of the pod's own cluster may be among the victims.
func (e *Extender) preempt(ctx context.Context, pod *corev1.Pod, victims map[string][]types.UID) map[string]bool {
	g, ordinal, ours := memberOf(pod)
	siblings := func(node string) bool {
		return ours &&
			slices.ContainsFunc(victims[node], func(uid types.UID) bool { return e.cache.HasMember(uid, g.cluster) })
	}
	nodes := slices.Sorted(maps.Keys(victims))
	var left []string
	if !ours || g.component == naming.Proxy {
		left = slices.DeleteFunc(nodes, siblings)
	} else {
		var err error
		e.askUntilFinal(ctx, func(bool) bool {
			var later bool
			left, later, err = e.preemptOnce(pod, g, ordinal, nodes, siblings)
			return !later
		})
		if err != nil {
			klog.FromContext(ctx).Info("No preemption", "pod", klog.KObj(pod), "why", err.Error())
		}
	}
	out := map[string]bool{}
	for _, node := range left {
		out[node] = true
	}
	return out
}

// preemptOnce answers with what is known now, and records that kube-scheduler will choose one of the nodes
// for the pod.
func (e *Extender) preemptOnce(
	pod *corev1.Pod, g componentKey, ordinal int32, nodes []string, siblings func(node string) bool,
) (left []string, later bool, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.reservations.release(g, ordinal) // no node was found for it, so it is not on its way to one
	q, _, err := e.newRequest(pod, g, ordinal, nodes)
	if err != nil {
		return nil, false, err
	}
	left, later = predicates.Preempt(q, siblings)
	if len(left) > 0 {
		e.reservations.reservePreemption(g, ordinal, pod.UID, e.now())
	}
	return left, later, nil
}

// memberOf returns which member of which cluster a pod is. ours is false for pods of others.
func memberOf(pod *corev1.Pod) (g componentKey, ordinal int32, ours bool) {
	name := pod.Labels[naming.LabelInstance]
	if pod.Labels[naming.LabelManagedBy] != naming.ManagedBy || name == "" {
		return componentKey{}, 0, false
	}
	g = componentKey{
		types.NamespacedName{Namespace: pod.Namespace, Name: name}, naming.Component(pod.Labels[naming.LabelComponent]),
	}
	switch g.component {
	case naming.PD, naming.Store:
		ordinal, ours = naming.Ordinal(pod.Name)
		return g, ordinal, ours && pod.Name == naming.Pod(name, g.component, ordinal)
	case naming.Proxy:
		return g, 0, true
	}
	return componentKey{}, 0, false
}

func refuseAllNodes(nodes []string, why string) predicates.Result {
	answer := predicates.Result{Reasons: []string{why}}
	for _, n := range nodes {
		answer.Refused = append(answer.Refused, predicates.Refusal{Node: n})
	}
	return answer
}

// startupDelay is how long the extender waits at its start, until the pods that passed the filter of the
// previous process show their nodes.
const startupDelay = 3 * time.Second

// Start fills the cache and returns once requests can be answered.
func (e *Extender) Start(ctx context.Context) error {
	if err := e.cache.Start(ctx); err != nil {
		return fmt.Errorf("start the extender: %w", err)
	}
	select {
	case <-time.After(startupDelay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
