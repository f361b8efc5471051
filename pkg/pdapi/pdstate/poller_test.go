// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pdstate

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// pollerFixture is a running poller with the PDs that it polls. It runs in a synctest bubble.
type pollerFixture struct {
	*Poller
	t    *testing.T
	farm *pdsim.Farm
	ctx  context.Context
	stop func()
	runs sync.WaitGroup

	mu       sync.Mutex
	notified map[string]int
	clients  []*closeRecorder
}

// closeRecorder records whether a client was closed.
type closeRecorder struct {
	pdapi.Client
	closed bool
}

func (c *closeRecorder) Close() error {
	c.closed = true
	return c.Client.Close()
}

// runWithPoller runs a test in a synctest bubble: time stands still while anything runs, and sleeping costs
// nothing.
func runWithPoller(t *testing.T, options Options, test func(*pollerFixture)) {
	synctest.Test(t, func(t *testing.T) {
		r := &pollerFixture{t: t, farm: pdsim.NewFarm(), notified: map[string]int{}}
		factory := pdapi.NewFactory(pdapi.Options{Transport: r.farm})
		options.Factory = func(endpoints []string) pdapi.Client {
			c := &closeRecorder{Client: factory(endpoints)}
			r.clients = append(r.clients, c)
			return c
		}
		options.Notify = func(key string) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.notified[key]++
		}
		if options.Jitter == 0 {
			options.Jitter = -1
		}
		r.Poller = New(options)
		ctx, cancel := context.WithCancel(t.Context())
		r.ctx = ctx
		r.runs.Go(func() { r.Run(ctx) })
		r.stop = func() {
			cancel()
			r.runs.Wait()
		}
		defer r.stop()
		test(r)
	})
}

// addPD adds a PD with three stores to the farm. The stores report every 5 s.
func (r *pollerFixture) addPD(name string) *pdsim.PD {
	pd := pdsim.New(pdsim.Config{
		Members:   []string{"pd-0", "pd-1", "pd-2"},
		ClientURL: func(member string) string { return "http://" + member + "." + name + ":2379" },
	})
	for i := range 3 {
		_, err := pd.AddStore(pdsim.Store{
			Address: fmt.Sprintf("store-%d:1", i), ClientAddress: fmt.Sprintf("store-%d:2", i),
		})
		require.NoError(r.t, err)
	}
	pd.TickUntilStable()
	r.farm.Add(pd)
	r.runs.Go(func() {
		for {
			select {
			case <-r.ctx.Done():
				return
			case <-time.After(5 * time.Second):
				pd.Heartbeat()
			}
		}
	})
	return pd
}

func (r *pollerFixture) notifications(key string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.notified[key]
}

// advance lets time pass and waits for everything that is due.
func (r *pollerFixture) advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestIdleClusterRequests(t *testing.T) {
	runWithPoller(t, Options{Jitter: 0.1}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		assert.Nil(t, r.Get("ns/demo"))
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Millisecond)
		require.NotNil(t, r.Get("ns/demo"), "the first poll is at once")
		assert.Equal(t, 1, r.notifications("ns/demo"))
		pd.ResetCalls()
		const minutes = 30
		r.advance(minutes * time.Minute)
		assert.LessOrEqual(t, pd.CallCount(), 8*minutes, "requests in %d minutes", minutes)
		assert.GreaterOrEqual(t, pd.CallCount(), 5*minutes)
		assert.Equal(t, 1, r.notifications("ns/demo"), "nothing that matters changed")
		assert.LessOrEqual(t, r.Get("ns/demo").Age(time.Now()), 33*time.Second)
		assert.True(t, r.Get("ns/demo").IsConclusive(time.Now()))

		pd.ResetCalls()
		for range 1000 {
			r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		}
		r.advance(time.Millisecond)
		assert.Zero(t, pd.CallCount(), "repeating the target asks nothing")
	})
}

func TestNotify(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Second)
		steps := []struct {
			name   string
			change func()
			within time.Duration
			times  int
		}{
			{name: "leader dies", change: func() { pd.StopMember("pd-0") }, within: 31 * time.Second, times: 1},
			{name: "still dead", change: func() {}, within: 2 * time.Minute},
			{
				name:   "another leads and has heard the stores",
				change: func() { require.NoError(t, pd.Elect("pd-1")); pd.Heartbeat() }, within: 31 * time.Second,
				times: 1,
			},
			{name: "nothing", change: func() {}, within: 5 * time.Minute},
			{
				name: "a store goes down", change: func() { require.NoError(t, pd.MarkDown(1)) },
				within: 31 * time.Second, times: 1,
			},
			{name: "a store dies", change: func() { pd.StopStore(1) }, within: time.Minute, times: 1},
			{name: "nothing", change: func() {}, within: time.Minute},
		}
		for _, step := range steps {
			before := r.notifications("ns/demo")
			step.change()
			r.advance(step.within)
			assert.Equal(t, step.times, r.notifications("ns/demo")-before, step.name)
		}
	})
}

func TestBusyCluster(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(10 * time.Second)
		pd.ResetCalls()
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), Busy: true})
		r.advance(time.Millisecond)
		assert.Equal(t, 4, pd.CallCount(), "becoming busy asks at once, for the cells too")
		assert.NotZero(t, r.Get("ns/demo").CellsAt)

		r.advance(time.Minute)
		pd.ResetCalls()
		r.advance(time.Minute)
		assert.Equal(t, 4*30, pd.CallCount(), "a quiet busy cluster is asked every 2 s")
		require.NoError(t, pd.MarkDown(1))
		r.advance(2 * time.Second)
		pd.ResetCalls()
		r.advance(time.Second)
		assert.GreaterOrEqual(t, pd.CallCount(), 4, "and more often when something moved")

		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Minute)
		pd.ResetCalls()
		r.advance(time.Minute)
		assert.Equal(t, 3*2, pd.CallCount())
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), WantCells: true})
		r.advance(time.Millisecond)
		assert.NotZero(t, r.Get("ns/demo").CellsAt)
	})
}

func TestReadinessChangesCoalesce(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		target := Target{Endpoints: pd.Endpoints()}
		r.Ensure("ns/demo", target)
		news := func() { target.ReadyMembers++; r.Ensure("ns/demo", target) }
		r.advance(10 * time.Second)
		pd.ResetCalls()
		for range 100 {
			news()
		}
		r.advance(time.Millisecond)
		assert.Equal(t, 3, pd.CallCount(), "much news is one poll")
		news()
		news()
		r.advance(100 * time.Millisecond)
		assert.Equal(t, 3, pd.CallCount(), "and no sooner than an eighth of Busy after the last")
		r.advance(200 * time.Millisecond)
		assert.Equal(t, 6, pd.CallCount())
	})
}

// A poll in progress may have missed what the caller knows, so another poll follows.
func TestTargetChangeDuringPoll(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		pd.SetAllModes(pdsim.Unresponsive)
		target := Target{Endpoints: pd.Endpoints()}
		r.Ensure("ns/demo", target)
		news := func() { target.ReadyMembers++; r.Ensure("ns/demo", target) }
		r.advance(time.Second)
		news()
		r.advance(4900 * time.Millisecond) // 3 s for the first member, 3 s for the others
		assert.Nil(t, r.Get("ns/demo"))
		pd.ResetCalls()
		r.advance(200 * time.Millisecond)
		assert.Equal(t, 1, r.Get("ns/demo").Failures)
		assert.Equal(t, 1, pd.CallCount(), "the next poll has begun")
	})
}

func TestFailingClusterBackoff(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Second)
		for _, m := range []string{"pd-0", "pd-1", "pd-2"} {
			pd.StopMember(m)
		}
		r.advance(31 * time.Second)
		s := r.Get("ns/demo")
		require.ErrorIs(t, s.Err, pdapi.ErrUnreachable)
		r.advance(32 * time.Second)
		assert.Equal(t, 5, r.Get("ns/demo").Failures, "after 0, 2, 6, 14 and 30 s")
		r.advance(10 * time.Minute)
		assert.Equal(t, 25, r.Get("ns/demo").Failures)
		assert.Equal(t, 2, r.notifications("ns/demo"))
	})
}

// Although 200 PDs hang, ten others are polled as if they were alone.
func TestHangingPDsDoNotDelayOthers(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		for i := range 200 {
			name := fmt.Sprintf("dead-%d", i)
			pd := r.addPD(name)
			pd.SetAllModes(pdsim.Unresponsive)
			r.Ensure(name, Target{Endpoints: pd.Endpoints(), Busy: true})
		}
		// By then, all of them are known to be slow.
		r.advance(3 * time.Minute)
		var good []string
		begin := time.Now()
		for i := range 10 {
			name := fmt.Sprintf("good-%d", i)
			good = append(good, name)
			r.Ensure(name, Target{Endpoints: r.addPD(name).Endpoints()})
		}
		r.advance(time.Millisecond)
		for _, name := range good {
			require.NotNil(t, r.Get(name), "%s is polled at once", name)
		}
		for range 600 {
			r.advance(time.Second)
			for _, name := range good {
				require.LessOrEqual(t, r.Get(name).Age(time.Now()), 30*time.Second,
					"%v after the beginning", time.Since(begin))
			}
		}
		for i := range 200 {
			assert.Greater(t, r.Get(fmt.Sprintf("dead-%d", i)).Failures, 1, "the dead ones are still asked, in turn")
		}
	})
}

func TestForget(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Second)
		r.Forget("ns/demo")
		r.Forget("ns/demo")
		assert.Nil(t, r.Get("ns/demo"))
		assert.True(t, r.clients[0].closed)
		pd.ResetCalls()
		r.advance(5 * time.Minute)
		assert.Zero(t, pd.CallCount())

		// Forget the cluster while a poll is in progress.
		pd.SetAllModes(pdsim.Unresponsive)
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Second)
		r.Forget("ns/demo")
		before := r.notifications("ns/demo")
		r.advance(5 * time.Minute)
		assert.Nil(t, r.Get("ns/demo"))
		assert.Equal(t, before, r.notifications("ns/demo"))
		assert.Empty(t, r.schedule.byTime)
		assert.Zero(t, r.schedule.running)
	})
}

func TestEndpointsChange(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		endpoints := []string{"http://gone:2379"}
		r.Ensure("ns/demo", Target{Endpoints: endpoints})
		r.advance(time.Second)
		require.ErrorIs(t, r.Get("ns/demo").Err, pdapi.ErrUnreachable)
		endpoints[0] = pd.Endpoints()[0] // the poller must have copied the slice
		r.Ensure("ns/demo", Target{Endpoints: endpoints})
		r.advance(time.Millisecond)
		require.NoError(t, r.Get("ns/demo").Err, "new endpoints are asked at once")
		assert.True(t, r.clients[0].closed)
		assert.False(t, r.clients[1].closed)
		s := r.Get("ns/demo")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		assert.Same(t, s, r.Get("ns/demo"), "what is known stays")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), HeartbeatLimit: time.Minute})
		assert.Len(t, r.clients, 3, "the same endpoints keep their client")
		r.advance(time.Minute)
		assert.Equal(t, time.Minute, r.Get("ns/demo").HeartbeatLimit)
	})
}

// Whatever the interval, an answer stays valid until two polls in a row are missing.
func TestLongIntervalStaysConclusive(t *testing.T) {
	runWithPoller(t, Options{IdleInterval: 5 * time.Minute}, func(r *pollerFixture) {
		r.Ensure("ns/demo", Target{Endpoints: r.addPD("demo").Endpoints()})
		r.advance(time.Second)
		for range 600 {
			r.advance(time.Second)
			require.Empty(t, r.Get("ns/demo").Inconclusive(time.Now()))
		}
	})
}

// A failure caused by stopping the poller is not recorded.
func TestStopDuringPoll(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		pd.SetAllModes(pdsim.Unresponsive)
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
		r.advance(time.Second)
		r.stop()
		assert.Nil(t, r.Get("ns/demo"))
		assert.Zero(t, r.notifications("ns/demo"))
	})
}

// This test is for the race detector.
func TestConcurrentUse(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		var wg sync.WaitGroup
		for i := range 8 {
			wg.Go(func() {
				for j := range 200 {
					key := fmt.Sprint((i + j) % 5)
					switch j % 5 {
					case 0:
						r.Ensure(key, Target{Endpoints: pd.Endpoints(), Busy: j%2 == 0})
					case 1:
						r.Ensure(key, Target{Endpoints: pd.Endpoints(), ReadyMembers: j})
					case 2:
						if s := r.Get(key); s != nil {
							s.Inconclusive(time.Now())
						}
					case 3:
						time.Sleep(time.Duration(j) * time.Millisecond)
					case 4:
						if j%20 == 4 {
							r.Forget(key)
						}
					}
				}
			})
		}
		wg.Wait()
	})
}

// The poller also works with an injected clock.
func TestInjectedClock(t *testing.T) {
	fake := clocktesting.NewFakeClock(t0)
	pd := pdsim.New(pdsim.Config{Now: fake.Now})
	polled := make(chan string, 10)
	p := New(Options{
		Factory: pdapi.NewFactory(pdapi.Options{Transport: pdsim.NewFarm(pd)}),
		Notify:  func(key string) { polled <- key },
		Clock:   fake,
		Jitter:  -1,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { p.Run(ctx) })
	p.Ensure("ns/demo", Target{Endpoints: pd.Endpoints()})
	assert.Equal(t, "ns/demo", <-polled)
	assert.Equal(t, t0, p.Get("ns/demo").At)
	require.Eventually(t, fake.HasWaiters, 10*time.Second, time.Millisecond)
	_, err := pd.AddStore(pdsim.Store{Address: "a:1"})
	require.NoError(t, err)
	fake.Step(30 * time.Second)
	assert.Equal(t, "ns/demo", <-polled)
	assert.Equal(t, t0.Add(30*time.Second), p.Get("ns/demo").At)
	cancel()
	wg.Wait()
}

// A member that became ready or stopped being ready triggers a poll.
func TestReadyMembers(t *testing.T) {
	runWithPoller(t, Options{}, func(r *pollerFixture) {
		pd := r.addPD("demo")
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), ReadyMembers: 2})
		r.advance(10 * time.Second)
		pd.ResetCalls()
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), ReadyMembers: 3})
		r.advance(time.Millisecond)
		assert.Equal(t, 3, pd.CallCount())
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), ReadyMembers: 3})
		r.advance(10 * time.Second)
		assert.Equal(t, 3, pd.CallCount())
		r.Ensure("ns/demo", Target{Endpoints: pd.Endpoints(), ReadyMembers: 1})
		r.advance(time.Millisecond)
		assert.Equal(t, 6, pd.CallCount())
	})
}

// BusyRate limits the polls of all busy clusters together. Clusters that are no longer busy do not count.
func TestBusyRate(t *testing.T) {
	const count, rate = 100, 10
	runWithPoller(t, Options{BusyRate: rate}, func(r *pollerFixture) {
		var pds []*pdsim.PD
		ensure := func(busy bool) {
			for i, pd := range pds {
				r.Ensure(fmt.Sprint(i), Target{Endpoints: pd.Endpoints(), Busy: busy})
			}
		}
		polls := func() (n int) {
			r.advance(time.Minute)
			for _, pd := range pds {
				pd.ResetCalls()
			}
			r.advance(time.Minute)
			for _, pd := range pds {
				n += pd.CallCount()
			}
			return n
		}
		for i := range count {
			pds = append(pds, r.addPD(fmt.Sprint(i)))
		}
		ensure(true)
		assert.Equal(t, 60*rate*4, polls(), "four requests a poll")
		ensure(false)
		assert.Equal(t, 2*count*3, polls())
		r.Ensure("0", Target{Endpoints: pds[0].Endpoints(), Busy: true})
		assert.Equal(t, 2*(count-1)*3+30*4, polls(), "one alone is asked every 2 s")
		r.Forget("0")
		r.Ensure("1", Target{Endpoints: pds[1].Endpoints(), Busy: true})
		assert.Equal(t, 2*(count-2)*3+30*4, polls(), "one that is forgotten counts no more")
	})
}
