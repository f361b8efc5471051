// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package prober

import (
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// Target is what to probe in a cluster.
type Target struct {
	// Proxies are the addresses of the ready proxies.
	Proxies []string
	// Keys holds one key of each cell. If it is empty, the prober reads a key of its own.
	Keys [][]byte
}

// State is the result of probes.
type State = observed.Serving

// Options of a Prober.
type Options struct {
	// ReadKeys reads keys through a proxy. It returns an error if one of the reads gets no answer.
	ReadKeys func(ctx context.Context, proxy string, keys [][]byte) error
	// Notify receives the key of each cluster whose State changed. It must not block.
	Notify func(key string)
	// Clock defaults to the real one.
	Clock clock.WithTicker
}

// Prober probes the proxies of clusters. All methods are safe for concurrent use.
type Prober struct {
	options Options

	mu       sync.Mutex
	clusters map[string]*cluster
}

type cluster struct {
	target   Target
	state    *State
	failures int  // failed probes in a row
	turn     int  // advances through the keys and the proxies
	probing  bool // a probe is in progress
}

const (
	// probeInterval is the time between two probes of a cluster.
	probeInterval = 5 * time.Second
	// probeTimeout is how long a proxy may take to answer a probe.
	probeTimeout = 3 * time.Second
	// keysPerProbe limits how many cells one probe covers. The next probes cover the others.
	keysPerProbe = 16
	// proxiesPerProbe is how many proxies a probe tries until one answers.
	proxiesPerProbe = 3
	// failureThreshold is how many probes in a row must fail. A single failure may be due to an election.
	failureThreshold = 2
)

// New creates a Prober. It sends no requests before Run.
func New(o Options) *Prober {
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	return &Prober{options: o, clusters: map[string]*cluster{}}
}

// Ensure starts to probe a cluster, or updates its target. A target without proxies stops the probes.
func (p *Prober) Ensure(key string, target Target) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(target.Proxies) == 0 {
		delete(p.clusters, key)
		return
	}
	c := p.clusters[key]
	if c == nil {
		c = &cluster{}
		p.clusters[key] = c
	}
	c.target = target
}

// Forget stops the probes of a cluster.
func (p *Prober) Forget(key string) { p.Ensure(key, Target{}) }

// Get returns whether a cluster serves, or nil if that is unknown.
func (p *Prober) Get(key string) *State {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.clusters[key]; c != nil {
		return c.state
	}
	return nil
}

// Run probes all clusters until ctx ends. Each cluster has one probe at a time, and waits for no other cluster.
func (p *Prober) Run(ctx context.Context) {
	ticker := p.options.Clock.NewTicker(probeInterval)
	defer ticker.Stop()
	var running sync.WaitGroup
	defer running.Wait()
	for {
		for _, key := range p.clustersToProbe() {
			running.Go(func() { p.probe(ctx, key) })
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C():
		}
	}
}

func (p *Prober) clustersToProbe() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var keys []string
	for key, c := range p.clusters {
		if !c.probing {
			keys = append(keys, key)
		}
	}
	return keys
}

// probe reads keys through one proxy, and through others if the first does not answer. Kubernetes reports a
// proxy as ready for a while after its node has failed.
func (p *Prober) probe(ctx context.Context, key string) {
	p.mu.Lock()
	c := p.clusters[key]
	if c == nil {
		p.mu.Unlock()
		return
	}
	c.probing = true
	proxies, keys := c.target.Proxies, keysForTurn(c.target.Keys, c.turn)
	first := (c.turn + c.failures*proxiesPerProbe) % len(proxies)
	p.mu.Unlock()

	var err error
	for i := range min(len(proxies), proxiesPerProbe) {
		probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
		err = panics.Recover(func() error {
			return p.options.ReadKeys(probeCtx, proxies[(first+i)%len(proxies)], keys)
		})
		cancel()
		if err == nil {
			break
		}
	}
	if ctx.Err() != nil {
		return
	}
	p.mu.Lock()
	c.probing = false
	changed := c.recordResult(err) && p.clusters[key] == c
	p.mu.Unlock()
	if changed && p.options.Notify != nil {
		p.options.Notify(key)
	}
}

// keysForTurn returns the keys of one probe. Successive turns cover all keys.
func keysForTurn(keys [][]byte, turn int) [][]byte {
	if len(keys) == 0 {
		return [][]byte{[]byte("cell-operator")}
	}
	if len(keys) <= keysPerProbe {
		return keys
	}
	from := turn * keysPerProbe % len(keys)
	return slices.Concat(keys[from:], keys[:from])[:keysPerProbe]
}

// recordResult records the result of a probe, and reports whether the state changed.
func (c *cluster) recordResult(err error) bool {
	if err == nil {
		c.failures = 0
		c.turn++ // keys without an answer are read again
		if c.state == nil || !c.state.Serves {
			c.state = &State{Serves: true}
			return true
		}
		return false
	}
	c.failures++
	if c.failures >= failureThreshold && (c.state == nil || c.state.Serves) {
		c.state = &State{Message: err.Error()}
		return true
	}
	return false
}
