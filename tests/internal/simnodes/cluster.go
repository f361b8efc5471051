// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package simnodes

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/agent/startplan"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// cluster is the state inside one cell cluster: its PDs and the stores that they know.
type cluster struct {
	name  string
	pd    *pdsim.PD
	calls atomic.Int64

	mu           sync.Mutex
	runningPDs   map[string]bool      // names of running PD pods
	disks        map[types.UID]*disk  // by UID of the claim, as they outlive the pods
	claimOfPod   map[string]types.UID // by name of the running pod
	wipedMembers map[uint64]bool      // IDs of members whose data was erased
}

// disk holds the ID of the PD member or store that uses a volume, or 0.
type disk struct{ member, store uint64 }

// ensureCluster returns a cluster, and creates it with the membership of its first PD if necessary.
func (n *Nodes) ensureCluster(key types.NamespacedName, plan startplan.Plan, join startplan.Membership) *cluster {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.clusters[key]; c != nil {
		return c
	}
	c := &cluster{name: key.Name, runningPDs: map[string]bool{}, disks: map[types.UID]*disk{}, claimOfPod: map[string]types.UID{}, wipedMembers: map[uint64]bool{}}
	var names []string
	for _, m := range join.Members {
		names = append(names, m.Name)
	}
	url := func(port int) func(string) string {
		return func(name string) string {
			ordinal, _ := naming.Ordinal(name)
			return naming.PDMemberURL(ordinal, port)
		}
	}
	config := pdsim.Config{
		Members:   names,
		ClientURL: url(naming.PDClientPort),
		PeerURL:   url(naming.PDPeerPort),
		// A cluster that is deleted and recreated gets a new ID.
		ClusterID:   uint64(time.Now().UnixNano()),
		MaxReplicas: maxReplicas(plan),
		KeepCalls:   -1,
		OnCall:      func(pdsim.Call) { c.calls.Add(1) },
	}
	if n.ConfigurePD != nil {
		n.ConfigurePD(&config)
	}
	c.pd = pdsim.New(config)
	c.pd.ExpireLeaderLease()
	for _, name := range names {
		c.pd.StopMember(name)
	}
	n.clusters[key] = c
	return c
}

// maxReplicas returns the number of replicas from PD's flags.
func maxReplicas(plan startplan.Plan) int {
	for _, arg := range plan.Args {
		if text, ok := strings.CutPrefix(arg, "-limit-replicas="); ok {
			n, _ := strconv.Atoi(text)
			return n
		}
	}
	return 0
}

func (c *cluster) diskOf(uid types.UID) *disk {
	d := c.disks[uid]
	if d == nil {
		d = &disk{}
		c.disks[uid] = d
	}
	return d
}

// memberOfPod returns the etcd member of a pod, or nil.
func (c *cluster) memberOfPod(pod string) *pdsim.MemberInfo {
	for _, m := range c.pd.MemberInfos() {
		if naming.PodAtAddress(c.name, naming.PD, m.PeerURL) == pod {
			return &m
		}
	}
	return nil
}

// startPD starts a PD, and elects a leader if that completes the quorum. It returns false while the launcher would
// not start the PD: its data belongs to a removed member, or its data is missing and its member has started before.
func (c *cluster) startPD(pod string, claim types.UID, replicas int) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, member := c.diskOf(claim), c.memberOfPod(pod)
	switch {
	case member == nil && d.member == 0:
		return false, nil
	case member == nil, d.member != 0 && d.member != member.ID, d.member == 0 && member.Started && !c.hasNeverHadData(member.ID):
		c.pd.RequireNewVolume(pod)
		return false, nil
	}
	if err := c.pd.StartMember(pod); err != nil {
		return false, err
	}
	c.pd.SetLimits(replicas, 0, 0)
	d.member = member.ID
	c.runningPDs[pod], c.claimOfPod[pod] = true, claim
	return true, c.electLeader()
}

// hasNeverHadData reports whether a member has never written data. PD counts the initial members
// as started from the beginning.
func (c *cluster) hasNeverHadData(id uint64) bool {
	for _, d := range c.disks {
		if d.member == id {
			return false
		}
	}
	return !c.wipedMembers[id]
}

// electLeader elects a PD leader if there is none and a majority of the members runs.
func (c *cluster) electLeader() error {
	var running []string
	members := c.pd.MemberInfos()
	for _, m := range members {
		if c.runningPDs[m.Name] {
			running = append(running, m.Name)
		}
	}
	if slices.Contains(running, c.pd.Leader()) || 2*len(running) <= len(members) {
		return nil
	}
	if err := c.pd.Elect(running[0]); err != nil {
		return err
	}
	c.pd.Heartbeat()
	return nil
}

// startStore starts a store on a new or existing disk. An error ends the store's process.
func (c *cluster) startStore(pod string, claim types.UID, zone, rack string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	ordinal, _ := naming.Ordinal(pod)
	s := pdsim.Store{
		Address:       naming.MemberAddress(naming.Store, ordinal, naming.StoreRaftPort),
		ClientAddress: naming.MemberAddress(naming.Store, ordinal, naming.StoreClientPort),
		Zone:          zone, Rack: rack,
	}
	d := c.diskOf(claim)
	if d.store != 0 {
		if err := c.pd.StartStore(d.store, s); err != nil {
			return err
		}
		c.claimOfPod[pod] = claim
		return nil
	}
	id, err := c.pd.AddStore(s)
	if err != nil {
		return err
	}
	d.store = id
	c.claimOfPod[pod] = claim
	if len(c.pd.StoreInfos()) <= c.pd.MaxReplicas() {
		c.pd.TickUntilStable() // the first stores receive their replicas at once
	}
	return nil
}

// stop ends the process of a pod.
func (c *cluster) stop(pod string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.disks[c.claimOfPod[pod]]; d != nil && d.store != 0 {
		c.pd.StopStore(d.store)
	}
	delete(c.claimOfPod, pod)
	if c.runningPDs[pod] {
		delete(c.runningPDs, pod)
		c.pd.StopMember(pod)
		_ = c.electLeader() // fails only for a stopped member
	}
}

// wipeDisk ends the process of a pod and erases its disk.
func (c *cluster) wipeDisk(pod string) {
	c.mu.Lock()
	d := c.disks[c.claimOfPod[pod]]
	c.mu.Unlock()
	c.stop(pod)
	c.mu.Lock()
	defer c.mu.Unlock()
	if d != nil {
		c.wipedMembers[d.member] = d.member != 0
		*d = disk{}
	}
}

// sendHeartbeats sends the heartbeats of all stores, after electing a PD leader if necessary.
func (c *cluster) sendHeartbeats() {
	c.mu.Lock()
	_ = c.electLeader() // fails only for a stopped member
	c.mu.Unlock()
	c.pd.Tick()
}

// PD returns the PD of a cluster, or nil before its first pod runs.
func (n *Nodes) PD(key types.NamespacedName) *pdsim.PD {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.clusters[key]; c != nil {
		return c.pd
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
