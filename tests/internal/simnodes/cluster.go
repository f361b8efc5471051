// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// cluster holds the programs of one cell cluster. Unlike in a sim.World, nothing in it takes time.
type cluster struct {
	calls atomic.Int64
	// pd is programs.PD, for those who do not hold mu.
	pd atomic.Pointer[pdsim.PD]

	mu       sync.Mutex
	programs *sim.Programs
	config   pdsim.Config
}

// ensureCluster returns a cluster, and creates it if necessary.
func (n *Nodes) ensureCluster(key types.NamespacedName) *cluster {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.clusters[key]; c != nil {
		return c
	}
	c := &cluster{}
	c.programs = sim.NewPrograms(key.Name, func(config *pdsim.Config) {
		config.ClusterID = uint64(time.Now().UnixNano())
		config.OnCall = func(pdsim.Call) { c.calls.Add(1) }
		if n.ConfigurePD != nil {
			n.ConfigurePD(config)
		}
		c.config = *config
	})
	n.clusters[key] = c
	return c
}

// start starts the PD or the store of a pod, and reports whether it runs. An error ends the program.
func (c *cluster) start(pod *corev1.Pod, claim *corev1.PersistentVolumeClaim, start *corev1.ConfigMap) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.programs.Start(pod, claim, start)
	pd := c.programs.PD
	c.pd.Store(pd)
	if !c.programs.IsProgramRunning(pod.Name) {
		return false, err
	}
	pd.SetLimits(0, c.config.DownAfter, c.config.PeerDownAfter) // a test may want less than the flags allow
	c.electLeader()
	if pod.Labels[naming.LabelComponent] == string(naming.Store) && len(pd.StoreInfos()) <= pd.MaxReplicas() {
		pd.TickUntilStable() // the first stores receive their replicas at once
	}
	return true, nil
}

// electLeader elects a PD leader if necessary. The caller holds mu.
func (c *cluster) electLeader() {
	if pd := c.programs.PD; pd != nil {
		before := pd.Leader()
		if c.programs.ElectLeader(); pd.Leader() != before {
			pd.Heartbeat()
		}
	}
}

// stop ends the program of a pod, and erases the volumes of the given claims.
func (c *cluster) stop(pod string, wipe ...types.UID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.programs.Stop(pod)
	for _, claim := range wipe {
		c.programs.Wipe(claim)
	}
	c.electLeader()
}

// sendHeartbeats sends the heartbeats of all stores, after electing a PD leader if necessary.
func (c *cluster) sendHeartbeats() {
	c.mu.Lock()
	c.electLeader()
	c.mu.Unlock()
	if pd := c.pd.Load(); pd != nil {
		pd.Tick()
	}
}

// PD returns the PD of a cluster, or nil before its first pod runs.
func (n *Nodes) PD(key types.NamespacedName) *pdsim.PD {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.clusters[key]; c != nil {
		return c.pd.Load()
	}
	return nil
}

// CountPDCalls returns the number of requests that all PDs have received.
func (n *Nodes) CountPDCalls() int64 {
	sum := int64(0)
	for _, c := range n.allClusters() {
		sum += c.calls.Load()
	}
	return sum
}

func (n *Nodes) allClusters() []*cluster {
	n.mu.Lock()
	defer n.mu.Unlock()
	out := make([]*cluster, 0, len(n.clusters))
	for _, c := range n.clusters {
		out = append(out, c)
	}
	return out
}
