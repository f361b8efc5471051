// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cache

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/topology"
)

// Tree is the topology of all nodes, as seen by pods with the same requirements.
type Tree struct {
	*topology.Topology
	nodes []*corev1.Node

	mu      sync.Mutex
	byLabel map[string]map[string]topology.Domain // by label key and value
}

// maxTrees is how many trees are cached. There is one for each combination of topology keys, selectors and
// tolerations, and even thousands of clusters have few combinations.
const maxTrees = 256

// treeCache keeps the trees that were asked for until a node changes.
type treeCache struct {
	mu    sync.Mutex
	known map[string]*Tree
	epoch int
}

func (t *treeCache) clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.known = nil
	t.epoch++
}

// Tree returns the topology of the nodes by the given keys. A node is open if it matches the pod's node
// selector and affinity and if the pod tolerates its taints. Transient taints do not count.
func (c *Cache) Tree(keys []string, pod *corev1.Pod) (*Tree, error) {
	kind, err := treeKey(keys, pod)
	if err != nil {
		return nil, err
	}
	c.trees.mu.Lock()
	t, epoch := c.trees.known[kind], c.trees.epoch
	c.trees.mu.Unlock()
	if t != nil {
		return t, nil
	}
	nodes, err := c.nodes.List(labels.Everything())
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	slices.SortFunc(nodes, func(a, b *corev1.Node) int { return strings.Compare(a.Name, b.Name) })
	t = &Tree{
		Topology: topology.New(keys, topologyNodes(nodes, pod)), nodes: nodes,
		byLabel: map[string]map[string]topology.Domain{},
	}
	c.trees.mu.Lock()
	defer c.trees.mu.Unlock()
	if c.trees.epoch == epoch { // otherwise a node has changed meanwhile, and the next call builds a new tree
		if c.trees.known == nil || len(c.trees.known) >= maxTrees {
			c.trees.known = map[string]*Tree{}
		}
		c.trees.known[kind] = t
	}
	return t, nil
}

// treeKey returns the same key for all pods to which the same nodes are open.
func treeKey(keys []string, pod *corev1.Pod) (string, error) {
	kind := struct {
		Keys        []string
		Selector    map[string]string
		Affinity    *corev1.NodeSelector
		Tolerations []corev1.Toleration
	}{Keys: keys, Selector: pod.Spec.NodeSelector, Tolerations: pod.Spec.Tolerations}
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		kind.Affinity = a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	}
	text, err := json.Marshal(kind)
	if err != nil {
		return "", fmt.Errorf("encode the pod's node requirements: %w", err)
	}
	return string(text), nil
}

func topologyNodes(nodes []*corev1.Node, pod *corev1.Pod) iter.Seq[topology.Node] {
	wanted := nodeaffinity.GetRequiredNodeAffinity(pod)
	list := make([]topology.Node, len(nodes))
	for i, n := range nodes {
		matches, err := wanted.Match(n)
		list[i] = topology.Node{Name: n.Name, Labels: n.Labels, Open: err == nil && matches && toleratesTaints(n, pod)}
	}
	return slices.Values(list)
}

// isTransient reports whether a taint comes and goes with the state of a node, or is an administrator's
// cordon. Such a taint is no reason to crowd the other nodes.
func isTransient(taint *corev1.Taint) bool {
	return strings.HasPrefix(taint.Key, "node.kubernetes.io/") ||
		strings.HasPrefix(taint.Key, "node.cloudprovider.kubernetes.io/")
}

func toleratesTaints(n *corev1.Node, pod *corev1.Pod) bool {
	_, bad := schedulinghelpers.FindMatchingUntoleratedTaint(klog.Background(), n.Spec.Taints, pod.Spec.Tolerations,
		func(t *corev1.Taint) bool {
			return (t.Effect == corev1.TaintEffectNoSchedule || t.Effect == corev1.TaintEffectNoExecute) &&
				!isTransient(t)
		}, true)
	return !bad
}

// LabelDomain returns the narrowest domain that holds all nodes with a label; the zero Domain if there are no
// such nodes.
func (t *Tree) LabelDomain(key, value string) topology.Domain {
	t.mu.Lock()
	defer t.mu.Unlock()
	values := t.byLabel[key]
	if values == nil {
		values = map[string]topology.Domain{}
		for _, n := range t.nodes {
			v, has := n.Labels[key]
			if !has {
				continue
			}
			p, _ := t.DomainOf(n.Name)
			if before, there := values[v]; there {
				p = t.CommonAncestor(before, p)
			}
			values[v] = p
		}
		t.byLabel[key] = values
	}
	return values[value]
}

// hasSameLabelsAndTaints reports whether a node still has the labels and taints from which trees were built.
func hasSameLabelsAndTaints(old *corev1.Node, o any) bool {
	n, ok := o.(*corev1.Node)
	return ok && maps.Equal(old.Labels, n.Labels) && slices.Equal(old.Spec.Taints, n.Spec.Taints)
}
