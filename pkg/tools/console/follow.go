// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
)

const (
	// refreshInterval is the least time between two states of a page.
	refreshInterval = time.Second
	// pdInterval is how often PD is asked while somebody looks at its cluster.
	pdInterval = 5 * time.Second
	// planLifetime is how long a plan of what is left to do stays without anything new.
	planLifetime = time.Minute
)

// every calls do at once, and again after each interval, until ctx ends.
func every(ctx context.Context, interval time.Duration, do func()) {
	for ctx.Err() == nil {
		do()
		select {
		case <-ctx.Done():
		case <-time.After(interval):
		}
	}
}

// followOverview publishes the overview of all clusters.
func (s *Server) followOverview(ctx context.Context, f *feed) {
	every(ctx, refreshInterval, func() {
		f.publish(func() (any, error) {
			o := overviewOf(s.cache.Clusters(), s.cache.operatorOf)
			o.Outage = s.outage.Load()
			return o, nil
		})
	})
}

// follower follows one cluster.
type follower struct {
	*Server
	namespace, name string
	// pd is the last answer of PD, or nil before the first.
	pd atomic.Pointer[pdstate.Snapshot]
	// work is what is left to do, or nil if there is nothing. next is its plan, or nil before that is made.
	work atomic.Pointer[work]
	next atomic.Pointer[PlanView]
}

// work is what the operator has yet to do in a cluster.
type work struct {
	cluster *capture.Capture
	// progress changes when the operator gets further.
	progress string
}

// followCluster publishes the view of a cluster.
func (s *Server) followCluster(namespace, name string) func(context.Context, *feed) {
	return func(ctx context.Context, f *feed) {
		x := &follower{Server: s, namespace: namespace, name: name}
		go x.askPD(ctx)
		go x.planAhead(ctx)
		// At rest, only a new answer of PD is worth the work of looking at everything again.
		type basis struct {
			changes int64
			pd      *pdstate.Snapshot
			next    *PlanView
			outage  *Outage
		}
		last := basis{changes: -1}
		every(ctx, refreshInterval, func() {
			if now := (basis{s.cache.changes.Load(), x.pd.Load(), x.next.Load(), s.outage.Load()}); now != last {
				last = now
				f.publish(func() (any, error) { return x.view(ctx) })
			}
		})
	}
}

func (x *follower) read() *capture.Capture {
	c := x.cache.Capture(x.namespace, x.name, x.Now())
	if c != nil {
		c.PD = x.pd.Load()
	}
	return c
}

// askPD polls PD. The page keeps updating while PD is unresponsive.
func (x *follower) askPD(ctx context.Context) {
	every(ctx, pdInterval, func() {
		c := x.read()
		if c == nil {
			return
		}
		if err := guarded(func() error { return c.AskPD(ctx, x.PD) }); err != nil {
			c.PD = &pdstate.Snapshot{Err: err, FailedSince: c.At}
		}
		x.pd.Store(c.PD)
	})
}

// view returns what the page shows now.
func (x *follower) view(ctx context.Context) (*Cluster, error) {
	c := x.read()
	if c == nil {
		return nil, errors.New(noCluster(x.namespace, x.name))
	}
	v, err := clusterOf(ctx, c)
	if err != nil {
		return nil, err
	}
	w := workIn(c, v.Explanation)
	x.work.Store(w)
	if w != nil {
		v.Next = x.next.Load()
	}
	v.Outage, v.Changeable = x.outage.Load(), x.As != nil
	return v, nil
}

func noCluster(namespace, name string) string {
	return fmt.Sprintf("There is no cell cluster %s in namespace %s.", name, namespace)
}

// workIn returns what is left to do in a cluster, or nil if there is nothing.
func workIn(c *capture.Capture, e *cli.Explanation) *work {
	if e == nil || e.Operation == nil && len(e.Waits) == 0 {
		return nil
	}
	w := &work{c, fmt.Sprint(c.Cluster.Generation)}
	if o := e.Operation; o != nil {
		w.progress += o.Name + o.Member + o.Step
	}
	return w
}

// planAhead makes a new plan of what is left to do whenever the operator has got further. It makes one plan at a time,
// and the page goes on meanwhile.
func (x *follower) planAhead(ctx context.Context) {
	var planned *work
	every(ctx, refreshInterval, func() {
		w := x.work.Load()
		if w != nil && planned != nil && w.progress == planned.progress &&
			w.cluster.At.Sub(planned.cluster.At) < planLifetime {
			return
		}
		planned = w
		var next *PlanView
		if w != nil {
			// Without a plan, the page still shows what the operator does.
			if p, err := x.makePlan(ctx, w.cluster, cli.SpecEdit{}, nil); err == nil {
				next = planOf(p)
			}
		}
		x.next.Store(next)
	})
}
