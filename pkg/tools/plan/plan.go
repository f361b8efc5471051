// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package plan says what the operator would do. It runs the unchanged operator in a simulated world (package sim), on a
// copy of a cluster's objects and of PD's answers, with a new spec. What the operator does there is what it would do:
//
//	c, err := capture.Read(ctx, clients, "cell", "demo")
//	edited := c.Cluster.DeepCopy()
//	edited.Spec.Store.Replicas = 5
//	p, err := plan.Make(ctx, c, edited)
//
// A [Recorder] turns the operator's writes into steps. Time passes as in the world, except that PD moves data at once
// there. How long that takes is estimated.
package plan

import (
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// CopyRate is the assumed rate at which the stores together copy data, in bytes per second.
const CopyRate = 50 << 20

// Plan is what the operator would do with a cluster.
type Plan struct {
	// Cluster is namespace/name.
	Cluster string `json:"cluster"`
	// Steps are in the order in which the operator takes them.
	Steps []*Step `json:"steps"`
	// Seconds is about how long all of it takes.
	Seconds int64 `json:"seconds"`
	// End is how it ends, and EndMessage why.
	End        End    `json:"end"`
	EndMessage string `json:"endMessage,omitempty"`
	// RestsOn lists what was seen and what is assumed.
	RestsOn []string `json:"restsOn"`
	// Notes say what may keep the plan from coming true. Make leaves them empty.
	Notes []string `json:"notes,omitempty"`
}

// End is how a plan ends.
type End string

const (
	// Ready: the cluster is ready with its new spec.
	Ready End = "Ready"
	// Paused: the operator does nothing, since spec.paused is true.
	Paused End = "Paused"
	// Suspended: all pods have stopped, since spec.suspend is true.
	Suspended End = "Suspended"
	// Waiting: the operator can do no more until something else changes.
	Waiting End = "Waiting"
)

// Make returns what the operator would do if a captured cluster had the spec of edited, which must be valid. The
// cluster need not exist yet: then the capture holds only what else is known.
func Make(ctx context.Context, captured *capture.Capture, edited *v1alpha1.CellCluster) (*Plan, error) {
	if err := checkSize(&edited.Spec); err != nil {
		return nil, err
	}
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	complete := edited.DeepCopy()
	v1alpha1.SetDefaults(complete)
	heartbeat := complete.Spec.Store.Config.CellHeartbeatInterval.Duration
	p := &Plan{
		Cluster: edited.Namespace + "/" + edited.Name, Steps: []*Step{}, RestsOn: restsOn(captured, c, heartbeat),
	}
	if c.PD.IsSuspended() && c.IsBootstrapped() {
		c.SetPDState(rememberedPD(c))
		p.RestsOn = append(p.RestsOn, "the members that the status remembers, since PD is suspended")
	}
	if why := c.CheckPD(); why != nil && c.IsBootstrapped() {
		p.End, p.EndMessage = Waiting,
			why.Error()+"; until that changes, the operator restarts and moves nothing, and nothing can be planned"
		return p, nil
	}
	s, err := newSimulation(captured, c, edited)
	if err != nil {
		return nil, err
	}
	if s.held != "" {
		p.RestsOn = append(p.RestsOn, "the assumption that updates begin at once; in fact, "+s.held)
	}
	if err := s.run(ctx); err != nil {
		return nil, err
	}
	p.Steps = s.recorder.Steps()
	p.estimate(s, heartbeat)
	p.End, p.EndMessage = endOf(s.readCluster())
	return p, nil
}

// maxMembers is how many PDs, stores or proxies a plan can have, since each of them is simulated. Kubernetes accepts no
// more either, but some plans are for a spec that it has not checked.
const maxMembers = 1000

func checkSize(s *v1alpha1.CellClusterSpec) error {
	sizes := []struct {
		field string
		size  int32
	}{
		{"spec.pd.replicas", s.PD.Replicas},
		{"spec.store.replicas", s.Store.Replicas},
		{"spec.proxy.replicas", ptr.Deref(s.Proxy.Replicas, 0)},
		{
			"spec.proxy.autoscaling.minReplicas",
			ptr.Deref(ptr.Deref(s.Proxy.Autoscaling, v1alpha1.AutoscalingSpec{}).MinReplicas, 0),
		},
	}
	for _, x := range sizes {
		if x.size > maxMembers {
			return fmt.Errorf("%s is %d, but a plan can have at most %d", x.field, x.size, maxMembers)
		}
	}
	return nil
}

// rememberedPD returns what the status remembers of a suspended PD. Nobody knows the cells, so a single one stands for
// all.
func rememberedPD(c *observed.Cluster) *pdstate.Snapshot {
	s := capture.LastAnswer(c, c.Now)
	s.Err = nil
	s.System.MaxReplicas = int(*c.Object.Spec.PD.Config.MaxReplicas)
	for i := range s.Members {
		s.Members[i].ClusterID = c.PDClusterID()
	}
	cell := pdapi.Cell{ID: 1}
	for _, store := range s.Stores {
		if store.State == pdapi.Up && len(cell.Peers) < s.System.MaxReplicas {
			cell.Peers = append(cell.Peers, pdapi.Peer{ID: store.ID, StoreID: store.ID})
		}
	}
	s.Cells, s.CellsAt = []pdapi.Cell{cell}, c.Now
	return s
}

// endOf derives how a plan ends from the cluster's last status.
func endOf(c *v1alpha1.CellCluster) (End, string) {
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionReady)
	switch {
	case c.Spec.Paused:
		return Paused, "spec.paused is true"
	case isReady(c) && c.Spec.Suspend:
		return Suspended, ready.Message
	case isReady(c):
		return Ready, ready.Message
	case c.Status.Message != "":
		return Waiting, c.Status.Message
	case ready != nil:
		return Waiting, ready.Message
	}
	return Waiting, "the operator has reported nothing"
}

// isReady reports whether a cluster is ready with its latest spec.
func isReady(c *v1alpha1.CellCluster) bool {
	x := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionReady)
	return x != nil && x.Status == metav1.ConditionTrue && x.ObservedGeneration == c.Generation
}

// estimate sets what each step moves and how long it takes. heartbeat is the interval at which cells report to PD.
func (p *Plan) estimate(s *simulation, heartbeat time.Duration) {
	end, replicas, leaders := s.lastChange, s.copied, s.moved
	if !s.readySince.IsZero() {
		end = s.readySince
	}
	for i := len(p.Steps) - 1; i >= 0; i-- {
		x := p.Steps[i]
		x.Leaders, x.Bytes = leaders-x.leaders, uint64(replicas-x.replicas)*s.world.ReplicaSize()
		// PD moves one leader at a time, with a heartbeat of its cell.
		moving := time.Duration(x.Leaders)*heartbeat + time.Duration(x.Bytes/CopyRate)*time.Second
		x.Seconds = int64((max(end.Sub(x.begun), 0) + moving) / time.Second)
		p.Seconds += x.Seconds
		end, replicas, leaders = x.begun, x.replicas, x.leaders
	}
}

// restsOn lists what a plan rests on.
func restsOn(captured *capture.Capture, c *observed.Cluster, heartbeat time.Duration) []string {
	out := []string{fmt.Sprintf("the cluster's objects at %s", captured.At.UTC().Format(time.RFC3339))}
	if c.IsPDAvailable() && c.IsBootstrapped() {
		used := uint64(0)
		for _, m := range c.Stores() {
			used += m.Store.UsedSize
		}
		out = append(out, fmt.Sprintf("PD's answer at that time: %d stores with %d cells, and %s on their disks",
			len(c.Stores()), c.PDState.System.CellCount, FormatBytes(used)))
	}
	for _, u := range captured.Unread {
		out = append(out, fmt.Sprintf("incomplete data, without %s: %s", u.What, strings.TrimSuffix(u.Why, ".")))
	}
	return append(out,
		"the assumption that nothing else changes or fails, and that a pod that fails now keeps failing until its "+
			"spec changes",
		"the assumption that the nodes have room for new pods, and already have their images",
		fmt.Sprintf("an estimate of %v for each leader that moves (spec.store.config.cellHeartbeatInterval), "+
			"and of %s/s for data", heartbeat, FormatBytes(CopyRate)),
	)
}
