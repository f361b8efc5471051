// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package metrics

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Clusters exports the phase, conditions and pods of each cluster, and what PD last reported about its data. It
// reads the clusters at each scrape, so a deleted cluster leaves no metrics behind.
type Clusters struct {
	// List returns all clusters that the operator knows.
	List func() []*v1alpha1.CellCluster
	// PDState returns what a cluster's PD last reported, or nil if this operator does not poll it.
	PDState func(types.NamespacedName) *pdstate.Snapshot
	// Now is the clock that PDState uses.
	Now func() time.Time
}

// newClusterDesc describes a metric of a cluster. The label is not called namespace, since Prometheus would
// replace it by the namespace of the operator.
func newClusterDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help,
		append([]string{"cluster_namespace", "cluster"}, labels...), nil)
}

var (
	phaseDesc     = newClusterDesc("cluster_phase", "1 for the phase that a cluster is in.", "phase")
	readyDesc     = newClusterDesc("cluster_ready_pods", "Pods of a component that are ready.", "component")
	wantedDesc    = newClusterDesc("cluster_wanted_pods", "Pods of a component that the spec asks for.", "component")
	conditionDesc = newClusterDesc("cluster_condition", "1 for a condition that is True, 0 for False, -1 for Unknown.",
		"condition")
	leaderDesc = newClusterDesc("cluster_pd_leader", "1 for the PD that leads; absent if that is unknown.", "pd")

	cellsDesc      = newClusterDesc("cluster_cells", "Cells of a cluster.")
	incompleteDesc = newClusterDesc("cluster_cells_missing_replicas",
		"Cells that lack a replica, or have one that is down or being filled.")

	capacityDesc  = newClusterDesc("store_capacity_bytes", "Size of the file system of a store.", "store", "store_id")
	availableDesc = newClusterDesc("store_available_bytes", "Free space in the file system of a store.",
		"store", "store_id")
	replicasDesc  = newClusterDesc("store_cells", "Cells with a replica on a store.", "store", "store_id")
	leadersDesc   = newClusterDesc("store_leaders", "Cells that a store leads.", "store", "store_id")
	heartbeatDesc = newClusterDesc("store_last_heartbeat_timestamp_seconds",
		"When a store last reported to PD, in seconds since 1970.", "store", "store_id")
)

// Describe implements prometheus.Collector.
func (c *Clusters) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		phaseDesc, readyDesc, wantedDesc, conditionDesc, leaderDesc, cellsDesc, incompleteDesc,
		capacityDesc, availableDesc, replicasDesc, leadersDesc, heartbeatDesc,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *Clusters) Collect(ch chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	for _, cluster := range c.List() {
		if cluster.Status.Phase != "" {
			gauge(phaseDesc, 1, cluster.Namespace, cluster.Name, string(cluster.Status.Phase))
		}
		for _, part := range []struct {
			name naming.Component
			have v1alpha1.ComponentStatus
			want *int32 // nil if scaled externally
		}{
			{naming.PD, cluster.Status.PD.ComponentStatus, &cluster.Spec.PD.Replicas},
			{naming.Store, cluster.Status.Store.ComponentStatus, &cluster.Spec.Store.Replicas},
			{naming.Proxy, cluster.Status.Proxy.ComponentStatus, wantedProxies(&cluster.Spec.Proxy)},
		} {
			gauge(readyDesc, float64(part.have.ReadyReplicas), cluster.Namespace, cluster.Name, string(part.name))
			switch {
			case cluster.Spec.Suspend:
				gauge(wantedDesc, 0, cluster.Namespace, cluster.Name, string(part.name))
			case part.want != nil:
				gauge(wantedDesc, float64(*part.want), cluster.Namespace, cluster.Name, string(part.name))
			}
		}
		for _, condition := range cluster.Status.Conditions {
			value := map[string]float64{"True": 1, "Unknown": -1}[string(condition.Status)]
			gauge(conditionDesc, value, cluster.Namespace, cluster.Name, condition.Type)
		}
		if leader := cluster.Status.PD.Leader; leader != "" {
			gauge(leaderDesc, 1, cluster.Namespace, cluster.Name, leader)
		}
		c.collectData(cluster, gauge)
	}
}

// collectData exports what PD reported about the data of a cluster. Old answers are left out, and so are stores
// that PD's leader has not heard, since it counts nothing for them.
func (c *Clusters) collectData(cluster *v1alpha1.CellCluster, gauge func(*prometheus.Desc, float64, ...string)) {
	s := c.PDState(types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name})
	if s == nil || s.IsTooOld(c.Now()) || !s.System.AlreadyBootstrapped {
		return
	}
	gauge(cellsDesc, float64(s.System.CellCount), cluster.Namespace, cluster.Name)
	gauge(incompleteDesc, float64(s.CellsMissingReplicas()), cluster.Namespace, cluster.Name)
	for i := range s.Stores {
		store := &s.Stores[i]
		silence, heard := store.HeartbeatAge(s.At)
		if !heard || store.State == pdapi.Tombstone {
			continue
		}
		labels := []string{
			cluster.Namespace, cluster.Name,
			naming.PodAtAddress(cluster.Name, naming.Store, store.Address), strconv.FormatUint(store.ID, 10),
		}
		gauge(capacityDesc, float64(store.Capacity), labels...)
		gauge(availableDesc, float64(store.Available), labels...)
		gauge(replicasDesc, float64(store.CellCount), labels...)
		gauge(leadersDesc, float64(store.LeaderCount), labels...)
		gauge(heartbeatDesc, float64(s.At.Add(-silence).Unix()), labels...)
	}
}

// wantedProxies returns how many proxies a spec asks for; nil if they are scaled externally.
func wantedProxies(s *v1alpha1.ProxySpec) *int32 {
	if s.IsScaledExternally() {
		return nil
	}
	return s.Replicas
}
