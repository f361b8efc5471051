// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

// Target says how to poll a cluster.
type Target struct {
	// Endpoints are the client URLs of the cluster's PDs.
	Endpoints []string
	// Identity distinguishes the cluster's PDs from those of other clusters.
	Identity pdapi.Identity
	// Busy marks a cluster with an operation in progress. Such a cluster is polled often, and its cells are
	// included.
	Busy bool
	// WantCells includes the cells of an idle cluster too.
	WantCells bool
	// WantKeys keeps Snapshot.CellKeys up to date. That costs a request whenever cells have split.
	WantKeys bool
	// ReadyMembers is the number of ready members. A change of it triggers a poll, since PD probably has
	// news.
	ReadyMembers int
	// HeartbeatLimit is the age beyond which a store's heartbeat is stale. It defaults to
	// DefaultHeartbeatLimit.
	HeartbeatLimit time.Duration
}

func (t *Target) equal(o *Target) bool {
	return t.Busy == o.Busy && t.WantCells == o.WantCells && t.WantKeys == o.WantKeys &&
		t.ReadyMembers == o.ReadyMembers &&
		t.HeartbeatLimit == o.HeartbeatLimit && t.Identity == o.Identity && slices.Equal(t.Endpoints, o.Endpoints)
}

// Options of a Poller.
type Options struct {
	// Factory creates the client for a cluster's PD.
	Factory pdapi.Factory
	// Notify receives the key of each cluster with a relevant change. It must not block.
	Notify func(key string)
	// Clock defaults to the real one.
	Clock clock.Clock
	// IdleInterval and BusyInterval are the times between polls of a cluster without and with an operation in
	// progress. They default to 30 s and 2 s.
	IdleInterval, BusyInterval time.Duration
	// BusyRate limits the polls of all busy clusters together, per second. With many busy clusters, each is
	// polled less often. Polls that Ensure triggers are not delayed. It defaults to 200.
	BusyRate int
	// Jitter is the share by which the interval between polls varies at random, up or down. It defaults to
	// 0.1. A negative value disables it.
	Jitter float64
	// Workers limits how many polls run at once. It defaults to 16. Clusters whose last poll was slow may use
	// a quarter of them.
	Workers int
	// Timeout limits the duration of one poll. It defaults to 10 s.
	Timeout time.Duration
}

func (o *Options) setDefaults() {
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	if o.Notify == nil {
		o.Notify = func(string) {}
	}
	if o.IdleInterval <= 0 {
		o.IdleInterval = 30 * time.Second
	}
	if o.BusyInterval <= 0 {
		o.BusyInterval = 2 * time.Second
	}
	if o.BusyRate <= 0 {
		o.BusyRate = 200
	}
	if o.Jitter == 0 {
		o.Jitter = 0.1
	}
	if o.Workers <= 0 {
		o.Workers = 16
	}
	if o.Timeout <= 0 {
		o.Timeout = 10 * time.Second
	}
}

// Poller polls the PDs of many clusters. All methods are safe for concurrent use. Only Run does I/O or
// blocks.
type Poller struct {
	options Options
	wake    chan struct{}

	mu       sync.RWMutex
	clusters map[string]*cluster
	// busyClusters is the number of busy clusters.
	busyClusters int
	schedule     schedule
}

// cluster is one polled cluster. Poller.mu guards everything except the snapshot.
type cluster struct {
	key      string
	target   Target
	client   pdapi.Client
	snapshot atomic.Pointer[Snapshot]

	// due is the time of the next poll. heapIndex is the cluster's position in the queue by time, or -1 if it
	// is not in the queue.
	due         time.Time
	heapIndex   int
	pollStarted time.Time
	// quietPolls counts the polls since the last change or request.
	quietPolls int
	// running means that a poll is in progress or waits for a worker. pollAgain means that another poll was
	// requested meanwhile. forgotten means that the cluster is no longer polled.
	running, pollAgain, forgotten bool
	// slow means that the last poll took long, as it does if PD hangs.
	slow bool
}

// New creates a Poller. It polls nothing before Run.
func New(options Options) *Poller {
	options.setDefaults()
	p := &Poller{options: options, wake: make(chan struct{}, 1), clusters: map[string]*cluster{}}
	p.schedule.workers, p.schedule.maxSlowWorkers = options.Workers, max(options.Workers/4, 1)
	return p
}

// Ensure starts to poll a cluster, or updates its target. Repeated calls are cheap. A cluster is polled at
// once if it is new, became busy, or now wants its cells, or if its endpoints or its number of ready members
// changed.
func (p *Poller) Ensure(key string, target Target) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.clusters[key]
	switch {
	case c == nil:
		c = &cluster{key: key, heapIndex: -1}
		p.clusters[key] = c
	case c.target.equal(&target):
		return
	}
	soon := target.Busy && !c.target.Busy || target.WantCells && !c.target.WantCells ||
		target.ReadyMembers != c.target.ReadyMembers
	if c.client == nil || c.target.Identity != target.Identity || !slices.Equal(c.target.Endpoints, target.Endpoints) {
		soon = true
		target.Endpoints = slices.Clone(target.Endpoints)
		client := p.options.Factory(target.Endpoints)
		if target.Identity != (pdapi.Identity{}) {
			client = client.ForCluster(target.Identity)
		}
		c.replaceClient(client)
	}
	p.updateBusyCount(c.target.Busy, target.Busy)
	c.target = target
	if soon {
		p.pollSoon(c)
	}
}

// updateBusyCount adjusts the number of busy clusters after one of them changed.
func (p *Poller) updateBusyCount(was, is bool) {
	switch {
	case is && !was:
		p.busyClusters++
	case was && !is:
		p.busyClusters--
	}
}

// replaceClient replaces the client. A poll in progress continues with the old client.
func (c *cluster) replaceClient(client pdapi.Client) {
	if c.client != nil {
		_ = c.client.Close()
	}
	c.client = client
}

// Forget stops polling a cluster and drops its snapshot.
func (p *Poller) Forget(key string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.clusters[key]
	if c == nil {
		return
	}
	delete(p.clusters, key)
	p.updateBusyCount(c.target.Busy, false)
	c.forgotten = true
	p.schedule.remove(c)
	c.replaceClient(nil)
}

// Get returns the latest snapshot of a cluster, or nil if there is none yet.
func (p *Poller) Get(key string) *Snapshot {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if c := p.clusters[key]; c != nil {
		return c.snapshot.Load()
	}
	return nil
}

// pollSoon schedules a poll of a cluster right away, but no sooner than an eighth of BusyInterval after the
// start of the last one. If a poll is in progress, another one follows it, since the first may have missed
// what the caller knows.
func (p *Poller) pollSoon(c *cluster) {
	c.quietPolls = 0
	if c.running {
		c.pollAgain = true
		return
	}
	due := p.earliestPoll(c)
	if c.heapIndex >= 0 && !due.Before(c.due) {
		return
	}
	p.schedule.enqueue(c, due)
	p.wakeUp()
}

// earliestPoll returns the earliest time for a cluster's next poll.
func (p *Poller) earliestPoll(c *cluster) time.Time {
	now := p.options.Clock.Now()
	if earliest := c.pollStarted.Add(p.options.BusyInterval / 8); earliest.After(now) {
		return earliest
	}
	return now
}

// wakeUp makes Run check the schedule again.
func (p *Poller) wakeUp() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Run polls until the context ends, and returns after the last poll in progress.
func (p *Poller) Run(ctx context.Context) {
	var polls sync.WaitGroup
	defer polls.Wait()
	for ctx.Err() == nil {
		next := p.startDuePolls(ctx, &polls)
		var timeout <-chan time.Time
		var timer clock.Timer
		if !next.IsZero() {
			timer = p.options.Clock.NewTimer(next.Sub(p.options.Clock.Now()))
			timeout = timer.C()
		}
		select {
		case <-ctx.Done():
		case <-p.wake:
		case <-timeout:
		}
		if timer != nil {
			timer.Stop()
		}
	}
}

// startDuePolls starts the polls that are due, as long as there are free workers, and returns when the next
// poll is due. A worker is a goroutine that ends with its poll.
func (p *Poller) startDuePolls(ctx context.Context, polls *sync.WaitGroup) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.schedule.moveDueToLanes(p.options.Clock.Now())
	for {
		c := p.schedule.startNext()
		if c == nil {
			return p.schedule.nextDue()
		}
		c.pollStarted = p.options.Clock.Now()
		slow := c.slow
		client, target := c.client, c.target
		polls.Go(func() {
			p.poll(ctx, c, client, target)
			p.finishPoll(c, slow)
		})
	}
}

// PollNow polls a cluster that was passed to Ensure, and returns when the answer is there. It is for callers that do
// not call Run.
func (p *Poller) PollNow(ctx context.Context, key string) {
	p.mu.Lock()
	c := p.clusters[key]
	if c == nil {
		p.mu.Unlock()
		return
	}
	c.pollStarted = p.options.Clock.Now()
	client, target := c.client, c.target
	p.mu.Unlock()
	p.poll(ctx, c, client, target)
}

// poll asks a PD and publishes the answer.
func (p *Poller) poll(ctx context.Context, c *cluster, client pdapi.Client, target Target) {
	pollCtx, cancel := context.WithTimeout(ctx, p.options.Timeout)
	defer cancel()
	last := c.snapshot.Load()
	var next *Snapshot
	changed := false
	err := panics.Recover(func() error {
		next = nextSnapshot(pollCtx, client, target, last, c.pollStarted)
		next.MaxAge = p.maxAge()
		changed = Changes(last, next) != 0
		return nil
	})
	if panicked := (*panics.Panic)(nil); errors.As(err, &panicked) {
		klog.ErrorS(err, "Handling an answer from PD panicked; the answer is lost", "cluster", c.key,
			"stack", panicked.Stack)
		next, changed = failedSnapshot(last, target, c.pollStarted, err), last == nil || last.Err == nil
	}
	if ctx.Err() != nil {
		return // PD is not to blame for a cancelled context
	}
	p.mu.Lock()
	notify := changed && !c.forgotten
	if !c.forgotten {
		c.snapshot.Store(next)
	}
	if c.quietPolls++; changed {
		c.quietPolls = 0
	}
	p.mu.Unlock()
	if notify {
		p.options.Notify(c.key)
	}
}

// maxAge allows for one failed poll, whatever the interval.
func (p *Poller) maxAge() time.Duration {
	return 2*p.options.IdleInterval + p.options.Timeout + 5*time.Second
}

// finishPoll schedules the next poll and releases the worker.
func (p *Poller) finishPoll(c *cluster, wasSlow bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.schedule.done(c, wasSlow)
	now := p.options.Clock.Now()
	c.slow = now.Sub(c.pollStarted) >= slowPoll
	if !c.forgotten {
		p.schedule.enqueue(c, p.nextPollTime(c, now))
	}
	c.pollAgain = false
	p.wakeUp()
}

// nextPollTime returns when the next poll is due after one that has just ended.
func (p *Poller) nextPollTime(c *cluster, now time.Time) time.Time {
	if c.pollAgain {
		c.quietPolls = 0
		return p.earliestPoll(c)
	}
	failures := 0
	if s := c.snapshot.Load(); s != nil {
		failures = s.Failures
	}
	wait := pollDelay(&p.options, c.target.Busy, c.quietPolls, failures)
	if c.target.Busy {
		wait = max(wait, time.Duration(p.busyClusters)*time.Second/time.Duration(p.options.BusyRate))
	}
	return now.Add(addJitter(wait, p.options.Jitter))
}
