// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package metrics_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/metrics"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// scrape returns what a registry exports, line by line.
func scrape(t *testing.T, r prometheus.Gatherer) []string {
	t.Helper()
	recorder := httptest.NewRecorder()
	promhttp.HandlerFor(r, promhttp.HandlerOpts{}).ServeHTTP(recorder,
		httptest.NewRequest(http.MethodGet, "/metrics", nil))
	require.Equal(t, http.StatusOK, recorder.Code)
	return strings.Split(recorder.Body.String(), "\n")
}

func TestSyncAndPDMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	m := metrics.New(r)
	m.ObserveSync(3*time.Millisecond, "ok")
	m.ObservePDRequest("list stores", "ok", 20*time.Millisecond)
	lines := scrape(t, r)
	for _, want := range []string{
		`cell_operator_sync_duration_seconds_count{result="ok"} 1`,
		`cell_operator_sync_duration_seconds_sum{result="ok"} 0.003`,
		`cell_operator_pd_request_duration_seconds_count{operation="list stores",outcome="ok"} 1`,
	} {
		assert.Contains(t, lines, want)
	}
	assert.Panics(t, func() { metrics.New(r) }, "the same names twice")
}

type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestWrapCountsRequests(t *testing.T) {
	r := prometheus.NewRegistry()
	m := metrics.New(r)
	answers := []struct {
		code int
		err  error
	}{{200, nil}, {200, nil}, {409, nil}, {0, errors.New("connection refused")}}
	for _, a := range answers {
		wrapped := m.Wrap(transport(func(*http.Request) (*http.Response, error) {
			if a.err != nil {
				return nil, a.err
			}
			return &http.Response{StatusCode: a.code, Body: http.NoBody}, nil
		}))
		response, err := wrapped.RoundTrip(httptest.NewRequest(http.MethodPatch, "/x", nil))
		assert.Equal(t, a.err, err)
		if err == nil {
			assert.Equal(t, a.code, response.StatusCode)
			assert.NoError(t, response.Body.Close())
		}
	}
	lines := scrape(t, r)
	assert.Contains(t, lines, `cell_operator_api_requests_total{code="200",method="PATCH"} 2`)
	assert.Contains(t, lines, `cell_operator_api_requests_total{code="409",method="PATCH"} 1`)
	assert.Contains(t, lines, `cell_operator_api_requests_total{code="0",method="PATCH"} 1`)
}

func TestQueueMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	m := metrics.New(r)
	q := workqueue.NewTypedWithConfig(workqueue.TypedQueueConfig[string]{
		Name: "cellcluster", MetricsProvider: m.Queue(),
	})
	defer q.ShutDown()
	q.Add("a")
	q.Add("b")
	k, _ := q.Get()
	q.Done(k)
	lines := scrape(t, r)
	assert.Contains(t, lines, `workqueue_adds_total{name="cellcluster"} 2`)
	assert.Contains(t, lines, `workqueue_depth{name="cellcluster"} 1`)
	assert.Contains(t, lines, `workqueue_work_duration_seconds_count{name="cellcluster"} 1`)
}

func TestBuildInfo(t *testing.T) {
	r := prometheus.NewRegistry()
	r.MustRegister(metrics.NewBuildInfo("v1.2.3"))
	assert.Contains(t, scrape(t, r), `cell_operator_build_info{goversion="`+runtime.Version()+`",version="v1.2.3"} 1`)
}

// TestDataMetrics checks what is exported of PD's answers. What PD does not know must be absent: a free space of 0
// would raise a false alarm.
func TestDataMetrics(t *testing.T) {
	c := ct.Cluster("demo", ct.Bootstrapped, func(c *v1alpha1.CellCluster) { c.Status.PD.Leader = "demo-pd-1" })
	sized := func(s *pdapi.Store) { s.Capacity, s.Available, s.CellCount, s.LeaderCount = 1000, 250, 8, 3 }
	silent := func(s *pdapi.Store) { sized(s); ct.NotReporting(s) }
	const figures = `
cell_operator_cluster_cells{cluster="demo",cluster_namespace="ns"} 8
cell_operator_cluster_cells_missing_replicas{cluster="demo",cluster_namespace="ns"} 0
`
	for name, test := range map[string]struct {
		state *pdstate.Snapshot
		want  string
	}{
		"not polled here": {nil, ""},
		"too old":         {ct.PDState(c, ct.Stores(3), ct.Stale), ""},
		"no cells yet":    {ct.PDState(c), ""},
		"two know nothing": {
			ct.PDState(c, ct.Stores(3), ct.SetStore(1, ct.NoHeartbeatYet), ct.SetStore(2, ct.InState(pdapi.Tombstone)),
				ct.SetStore(3, silent)),
			figures + `
cell_operator_store_available_bytes{cluster="demo",cluster_namespace="ns",store="demo-store-2",store_id="3"} 250
cell_operator_store_capacity_bytes{cluster="demo",cluster_namespace="ns",store="demo-store-2",store_id="3"} 1000
cell_operator_store_cells{cluster="demo",cluster_namespace="ns",store="demo-store-2",store_id="3"} 8
cell_operator_store_last_heartbeat_timestamp_seconds{cluster="demo",cluster_namespace="ns",store="demo-store-2",store_id="3"} ` + fmt.Sprintf("%v", float64(ct.Now().Add(-61*time.Second).Unix())) + `
cell_operator_store_leaders{cluster="demo",cluster_namespace="ns",store="demo-store-2",store_id="3"} 3
`,
		},
		// Two stores may have had the same pod.
		"a replaced store": {ct.PDState(c, ct.Stores(1), func(_ *v1alpha1.CellCluster, s *pdstate.Snapshot) {
			s.Stores = []pdapi.Store{ct.Store(1, 0), ct.Store(2, 0)}
		}), `cell_operator_store_leaders{cluster="demo",cluster_namespace="ns",store="demo-store-0",store_id="2"} 0`},
	} {
		t.Run(name, func(t *testing.T) {
			r := prometheus.NewRegistry()
			r.MustRegister(&metrics.Clusters{
				List:    func() []*v1alpha1.CellCluster { return []*v1alpha1.CellCluster{c} },
				PDState: func(types.NamespacedName) *pdstate.Snapshot { return test.state },
				Now:     ct.Now,
			})
			lines := scrape(t, r)
			assert.Contains(t, lines,
				`cell_operator_cluster_pd_leader{cluster="demo",cluster_namespace="ns",pd="demo-pd-1"} 1`)
			assert.Subset(t, lines, strings.Split(test.want, "\n"))
			if test.want == "" {
				assert.NotContains(t, strings.Join(lines, "\n"), "cell_operator_store")
				assert.NotContains(t, strings.Join(lines, "\n"), "cell_operator_cluster_cells")
			}
			assert.NotContains(t, strings.Join(lines, "\n"), `store="demo-store-1"`)
		})
	}
}

// A deleted cluster leaves no metrics behind.
func TestClusterMetrics(t *testing.T) {
	c := ct.Cluster("demo", ct.Bootstrapped, func(c *v1alpha1.CellCluster) {
		c.Status.Phase = v1alpha1.PhaseNormal
		c.Status.PD.ReadyReplicas, c.Status.Store.ReadyReplicas, c.Status.Proxy.ReadyReplicas = 3, 2, 1
		c.Status.Conditions = []metav1.Condition{
			{Type: "Ready", Status: metav1.ConditionTrue}, {Type: "Available", Status: metav1.ConditionUnknown},
			{Type: "Degraded", Status: metav1.ConditionFalse},
		}
	})
	autoscaled := ct.Cluster("autoscaled", func(c *v1alpha1.CellCluster) {
		c.Spec.Proxy.Autoscaling = &v1alpha1.AutoscalingSpec{MaxReplicas: 4}
	})
	clusters := []*v1alpha1.CellCluster{c, ct.Cluster("new"), autoscaled}
	r := prometheus.NewRegistry()
	require.NoError(t, r.Register(&metrics.Clusters{
		List:    func() []*v1alpha1.CellCluster { return clusters },
		PDState: func(types.NamespacedName) *pdstate.Snapshot { return nil },
		Now:     ct.Now,
	}))
	lines := scrape(t, r)
	for _, want := range []string{
		`cell_operator_cluster_phase{cluster="demo",cluster_namespace="ns",phase="Normal"} 1`,
		`cell_operator_cluster_ready_pods{cluster="demo",cluster_namespace="ns",component="store"} 2`,
		`cell_operator_cluster_wanted_pods{cluster="demo",cluster_namespace="ns",component="store"} 3`,
		`cell_operator_cluster_wanted_pods{cluster="new",cluster_namespace="ns",component="proxy"} 2`,
		`cell_operator_cluster_condition{cluster="demo",cluster_namespace="ns",condition="Ready"} 1`,
		`cell_operator_cluster_condition{cluster="demo",cluster_namespace="ns",condition="Available"} -1`,
		`cell_operator_cluster_condition{cluster="demo",cluster_namespace="ns",condition="Degraded"} 0`,
	} {
		assert.Contains(t, lines, want)
	}
	for _, line := range lines {
		assert.NotContains(t, line, `cell_operator_cluster_phase{cluster="new"`, "a cluster without a phase")
		assert.NotContains(t, line, `wanted_pods{cluster="autoscaled",cluster_namespace="ns",component="proxy"`,
			"what the spec says only counts at the beginning")
	}

	clusters = nil
	for _, line := range scrape(t, r) {
		assert.False(t, strings.HasPrefix(line, "cell_operator_cluster"), line)
	}
}
