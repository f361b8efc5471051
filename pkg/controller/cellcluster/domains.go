// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"maps"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	corelisters "k8s.io/client-go/listers/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// domainCounter counts the distinct values of node labels that serve as topology keys. It recounts only when
// the labels of a node change, so that syncs need not count.
type domainCounter struct {
	nodes  corelisters.NodeLister
	mu     sync.Mutex
	counts map[string]int
}

// Domains implements observed.Source.
func (s *sources) Domains(key string) int {
	if s.shared == nil {
		return 0
	}
	d := &s.domains
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, known := d.counts[key]; !known {
		d.nodes = s.shared.Core().V1().Nodes().Lister()
		if d.counts == nil {
			d.counts = map[string]int{}
		}
		d.counts[key] = d.countValues(key)
	}
	return d.counts[key]
}

func (d *domainCounter) countValues(key string) int {
	nodes, err := d.nodes.List(labels.Everything())
	if err != nil {
		return 0 // listers of a cache do not fail
	}
	values := map[string]bool{}
	for _, n := range nodes {
		if value, has := n.Labels[key]; has && len(values) < observed.MaxDomains {
			values[value] = true
		}
	}
	return len(values)
}

// recount counts all requested keys again and reports whether a count has changed.
func (d *domainCounter) recount() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	changed := false
	for key, before := range d.counts {
		if now := d.countValues(key); now != before {
			d.counts[key], changed = now, true
		}
	}
	return changed
}

func labelsChanged(old, new metav1.Object) bool { return !maps.Equal(old.GetLabels(), new.GetLabels()) }

// enqueueOnDomainChange enqueues all clusters when the number of zones or nodes to spread over has changed.
func (c *Controller) enqueueOnDomainChange(o metav1.Object) {
	if c.sources.domains.recount() {
		c.enqueueAll(o)
	}
}
