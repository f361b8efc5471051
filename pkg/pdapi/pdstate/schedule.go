// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"container/heap"
	"math/rand/v2"
	"slices"
	"time"
)

// slowPoll is the duration from which a poll counts as slow. A working PD always answers faster, and a
// request of the client times out later.
const slowPoll = time.Second

// pollDelay returns how long to wait after a poll. After a change, a busy cluster is polled at shorter
// intervals, since more changes are likely. A failing cluster is polled less and less often.
func pollDelay(o *Options, busy bool, quiet, failures int) time.Duration {
	switch {
	case busy:
		return o.BusyInterval >> max(3-quiet, 0)
	case failures > 0:
		return min(o.BusyInterval<<min(failures-1, 10), o.IdleInterval)
	}
	return o.IdleInterval
}

// addJitter varies a delay at random, so that polls do not bunch up.
func addJitter(d time.Duration, jitter float64) time.Duration {
	if jitter <= 0 {
		return d
	}
	return d + time.Duration(float64(d)*jitter*(2*rand.Float64()-1))
}

// schedule decides which cluster is polled next. A cluster waits in a queue ordered by time until it is due,
// and then in one of two lanes for a worker. Clusters whose last poll was slow have a lane of their own, with
// at least one worker and at most maxSlowWorkers. PDs that hang therefore delay only each other.
type schedule struct {
	workers, maxSlowWorkers int
	running, slowRunning    int

	byTime      byTime
	ready, slow []*cluster
}

// enqueue adds a cluster to the queue by time, or moves it there.
func (s *schedule) enqueue(c *cluster, due time.Time) {
	c.due = due
	if c.heapIndex >= 0 {
		heap.Fix(&s.byTime, c.heapIndex)
		return
	}
	heap.Push(&s.byTime, c)
}

// remove removes a cluster from all queues.
func (s *schedule) remove(c *cluster) {
	if c.heapIndex >= 0 {
		heap.Remove(&s.byTime, c.heapIndex)
	}
	is := func(o *cluster) bool { return o == c }
	s.ready = slices.DeleteFunc(s.ready, is)
	s.slow = slices.DeleteFunc(s.slow, is)
}

// nextDue returns when the first cluster in the queue by time is due, or zero if the queue is empty.
func (s *schedule) nextDue() time.Time {
	if len(s.byTime) == 0 {
		return time.Time{}
	}
	return s.byTime[0].due
}

// moveDueToLanes moves the clusters that are due to their lanes.
func (s *schedule) moveDueToLanes(now time.Time) {
	for len(s.byTime) > 0 && !s.byTime[0].due.After(now) {
		c := heap.Pop(&s.byTime).(*cluster)
		c.running = true
		if c.slow {
			s.slow = append(s.slow, c)
		} else {
			s.ready = append(s.ready, c)
		}
	}
}

// startNext takes the next cluster to poll from its lane. It returns nil if there is none, or no free worker
// for it. Every start needs a call of done.
func (s *schedule) startNext() *cluster {
	if s.running >= s.workers {
		return nil
	}
	lane := &s.ready
	if len(s.slow) > 0 && (s.slowRunning == 0 || len(s.ready) == 0) {
		if s.slowRunning >= s.maxSlowWorkers {
			return nil
		}
		lane = &s.slow
		s.slowRunning++
	}
	if len(*lane) == 0 {
		return nil
	}
	s.running++
	c := (*lane)[0]
	(*lane)[0] = nil
	if *lane = (*lane)[1:]; len(*lane) == 0 {
		*lane = nil
	}
	return c
}

// done releases a worker.
func (s *schedule) done(c *cluster, wasSlow bool) {
	s.running--
	if wasSlow {
		s.slowRunning--
	}
	c.running = false
}

// byTime is a heap of clusters, ordered by due time.
type byTime []*cluster

func (h byTime) Len() int           { return len(h) }
func (h byTime) Less(i, j int) bool { return h[i].due.Before(h[j].due) }

func (h byTime) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

func (h *byTime) Push(x any) {
	c := x.(*cluster)
	c.heapIndex = len(*h)
	*h = append(*h, c)
}

func (h *byTime) Pop() any {
	last := len(*h) - 1
	c := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	c.heapIndex = -1
	return c
}
