// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"fmt"
	"math"
	"net/http"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/metrics"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// period is the time that a scenario covers. The store is lost at lost.
type period struct{ start, lost, end time.Time }

// cluster is a cell cluster in a scenario.
type cluster struct {
	types.NamespacedName
	stores, cells int
	// requests is the number of requests per second at noon.
	requests float64
	// loses is set if the cluster loses its last store.
	loses bool

	traffic traffic
}

// simulateLostStore lets a Prometheus scrape the operator and the gateways of two clusters for six hours. After most of
// that time, the node of a store loses its power. The metrics come from the operator's own code.
func simulateLostStore(t *testing.T, server *prometheusServer) period {
	t.Helper()
	start := time.Date(2026, 3, 1, 21, 0, 0, 0, time.UTC)
	p := period{start, start.Add(5*time.Hour + 15*time.Minute), start.Add(6 * time.Hour)}
	clusters := []*cluster{
		{
			NamespacedName: types.NamespacedName{Namespace: "shop", Name: "orders"}, stores: 4, cells: 48,
			requests: 3000, loses: true,
		},
		{
			NamespacedName: types.NamespacedName{Namespace: "web", Name: "sessions"}, stores: 3, cells: 12,
			requests: 1200,
		},
	}
	now := start
	operator := newSimulatedOperator(clusters, p, &now)
	for ; !now.After(p.end); now = now.Add(time.Minute) {
		operator.work()
		server.scrape(t, promhttp.HandlerFor(operator.registry, promhttp.HandlerOpts{}), now, map[string]string{
			"namespace": "cell-admin", "pod": "cell-controller-manager-5d8f7-x2x4q", "instance": "10.0.0.7:8080",
		})
		for _, c := range clusters {
			c.traffic.serve(c.requestsAt(now), c.loses && now.Equal(p.lost))
			server.scrape(t, &c.traffic, now, map[string]string{
				"cluster_namespace": c.Namespace, "cluster": c.Name, "pod": c.Name + "-proxy-0",
			})
		}
		server.evaluateAlerts(t, now)
	}
	require.NotEmpty(t, server.query(t, "cell_operator_build_info", p.end, p.end, time.Minute))
	return p
}

// requestsAt returns the requests per second: most around noon, with some noise.
func (c *cluster) requestsAt(now time.Time) float64 {
	hour := float64(now.Hour()) + float64(now.Minute())/60
	noise := math.Sin(hour*17)*0.03 + math.Sin(hour*71)*0.03
	return c.requests * (0.6 + 0.4*math.Cos((hour-12)/12*math.Pi) + noise)
}

// traffic is what the gateways of a cluster have counted.
type traffic struct{ fast, slow, errors float64 }

func (r *traffic) serve(perSecond float64, storeLost bool) {
	n := perSecond * 60
	r.errors += 2 // mistakes of clients
	if storeLost {
		r.slow += n / 20 // three seconds' requests wait for new leaders
		r.errors += n / 500
	}
	r.fast += n
}

// bucketShares is how many of the fast requests take at most so many seconds.
var bucketShares = []struct{ le, share float64 }{{.0003, .4}, {.001, .9}, {.003, .985}, {.01, .998}, {.03, 1}, {1, 1}}

func (r *traffic) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	const name = "cell_gateway_request_duration_seconds"
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	for _, b := range bucketShares {
		fmt.Fprintf(w, "%s_bucket{command=\"get\",le=\"%v\"} %v\n", name, b.le, r.fast*b.share)
	}
	for _, le := range []string{"3", "10", "+Inf"} {
		fmt.Fprintf(w, "%s_bucket{command=\"get\",le=%q} %v\n", name, le, r.fast+r.slow)
	}
	fmt.Fprintf(w, "%s_count{command=\"get\"} %v\ncell_gateway_errors_total{command=\"get\"} %v\n",
		name, r.fast+r.slow, r.errors)
}

// simulatedOperator exports the metrics of the operator that leads.
type simulatedOperator struct {
	registry   *prometheus.Registry
	metrics    *metrics.Metrics
	operations *metrics.Operations
	clusters   []*cluster
	period     period
	now        *time.Time
}

func newSimulatedOperator(clusters []*cluster, p period, now *time.Time) *simulatedOperator {
	o := &simulatedOperator{registry: prometheus.NewRegistry(), clusters: clusters, period: p, now: now}
	o.metrics, o.operations = metrics.New(o.registry), metrics.NewOperations(o.registry)
	o.metrics.Queue().NewDepthMetric("cellcluster")
	o.registry.MustRegister(metrics.NewBuildInfo("v0.1.0"), &metrics.Clusters{
		List: func() []*v1alpha1.CellCluster {
			var all []*v1alpha1.CellCluster
			for _, c := range clusters {
				all = append(all, o.status(c))
			}
			return all
		},
		PDState: func(name types.NamespacedName) *pdstate.Snapshot {
			for _, c := range clusters {
				if c.NamespacedName == name {
					return o.askPD(c)
				}
			}
			return nil
		},
		Now: func() time.Time { return *now },
	})
	return o
}

// sinceLoss returns how long a cluster has been without its last store, or a negative duration if it has it.
func (o *simulatedOperator) sinceLoss(c *cluster) time.Duration {
	if !c.loses {
		return -1
	}
	return o.now.Sub(o.period.lost)
}

// failover is when the operator replaces the store.
const failover = 5 * time.Minute

// work does what the operator does in a minute: it syncs each cluster twice, and polls its PD.
func (o *simulatedOperator) work() {
	for _, c := range o.clusters {
		for range 2 {
			o.metrics.ObserveSync(3*time.Millisecond, "ok")
			for _, operation := range []string{"get system", "list stores", "list members"} {
				o.metrics.ObservePDRequest(operation, "ok", 2*time.Millisecond)
			}
		}
		if o.sinceLoss(c) >= failover {
			o.operations.RecordRunning(c.NamespacedName, "Replacing", false, *o.now)
		}
	}
	transport := o.metrics.Wrap(roundTripper(func(*http.Request) (*http.Response, error) {
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}))
	for range 30 { // the lease is renewed every two seconds
		if response, err := transport.RoundTrip(&http.Request{Method: http.MethodPut}); err == nil {
			_ = response.Body.Close()
		}
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// status returns a cluster with the status that the operator writes.
func (o *simulatedOperator) status(c *cluster) *v1alpha1.CellCluster {
	proxies, ready := int32(2), int32(c.stores)
	degraded := metav1.ConditionFalse
	if o.sinceLoss(c) >= time.Minute {
		ready, degraded = ready-1, metav1.ConditionTrue
	}
	s := &v1alpha1.CellCluster{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name}}
	s.Spec.PD.Replicas, s.Spec.Store.Replicas, s.Spec.Proxy.Replicas = 3, int32(c.stores), &proxies
	s.Status.PD.ReadyReplicas, s.Status.Store.ReadyReplicas, s.Status.Proxy.ReadyReplicas = 3, ready, proxies
	s.Status.Phase = v1alpha1.PhaseNormal
	s.Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.ConditionAvailable, Status: metav1.ConditionTrue},
		{Type: v1alpha1.ConditionDegraded, Status: degraded},
	}
	return s
}

// askPD returns what the PD of a cluster answers. The lost store stays in its list.
func (o *simulatedOperator) askPD(c *cluster) *pdstate.Snapshot {
	lost := o.sinceLoss(c)
	s := &pdstate.Snapshot{
		At: *o.now, System: pdapi.System{AlreadyBootstrapped: true, MaxReplicas: 3, CellCount: c.cells},
	}
	replicas := c.cells * 3 / c.stores
	copied := 0 // cells of the lost store that another one has by now
	if lost >= failover {
		copied = min(int((lost-failover).Minutes())/2, replicas)
	}
	if lost >= time.Minute {
		s.System.ReplicasNotFullCellCount = replicas - copied
	}
	full := 0.4 + 0.02*o.now.Sub(o.period.start).Hours()/6
	for i := range c.stores {
		store := pdapi.Store{
			ID: uint64(i + 1), Address: naming.MemberAddress(naming.Store, int32(i), naming.StoreRaftPort),
			LastHeartbeat: o.now.Add(-time.Duration(3+i*5) * time.Second),
			Capacity:      100 << 30, Available: uint64(float64(100<<30) * (1 - full - 0.04*float64(i))),
			CellCount: replicas, LeaderCount: c.cells / c.stores,
		}
		switch {
		case lost < 0:
		case i == c.stores-1:
			store.LastHeartbeat = o.period.lost
			store.LeaderCount = 0
		default:
			store.LeaderCount = c.cells / (c.stores - 1)
		}
		s.Stores = append(s.Stores, store)
	}
	return s
}
