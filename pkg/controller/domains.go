// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"sync"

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
func (s *Informers) Domains(key string) int {
	if s.Shared == nil {
		return 0
	}
	d := &s.domains
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, known := d.counts[key]; !known {
		d.nodes = s.Shared.Core().V1().Nodes().Lister()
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

// RecountDomains counts the values of all requested keys again, and reports whether a count has changed.
func (s *Informers) RecountDomains() bool {
	d := &s.domains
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
