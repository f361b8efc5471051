// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
)

const (
	// Namespace and Cluster name the only cluster of a new world.
	Namespace = "ns"
	Cluster   = "demo"
	// Class is the storage class of a new world. Its volumes are local to a node and can grow.
	Class = "local"

	// StepDuration is the time that a Step simulates.
	StepDuration = time.Second
)

// World simulates everything but the operator.
type World struct {
	API *API
	*Programs
	// Cells is how many cells the first store creates.
	Cells int
	// PDFaulty is set while PD does not answer the operator properly, and may return leaders to a store unnoticed.
	PDFaulty bool
	// PDIsolated cuts stores and proxies off from PD, as a failure of cluster DNS does.
	// The operator still reaches PD.
	PDIsolated bool
	// IsStarved reports whether a pod's probe fails for lack of CPU although its program serves. Nil means never.
	IsStarved func(*corev1.Pod) bool
	// Unstartable holds the names of pods whose containers the kubelet does not start.
	Unstartable map[string]bool
	// GrowthNeedsRemount makes file systems grow only when they are mounted again.
	GrowthNeedsRemount bool

	now          func() time.Time
	namespace    string
	defaultClass string
	// dataMovesAtOnce lets PD move any number of leaders and replicas in one step.
	dataMovesAtOnce bool
	// replicaSize is the size of a cell's replica in bytes, or 0 if sizes do not matter.
	replicaSize uint64
	// foreignOwners are the UIDs of owners outside of this world, such as that of the application which a cluster is
	// part of.
	foreignOwners map[string]bool
	// failing holds what the pods run that were not working when the world began, by name.
	failing map[string]string

	// cells is PD's list of cells since the last step, or nil if nobody has asked for it. Only a step changes cells.
	cells []pdapi.Cell

	nodes           map[string]*node
	lastIP          int
	steps           int                  // seconds since the start
	leaderlessSince time.Time            // zero while PD has a leader
	nextStart       map[string]time.Time // earliest restart of a pod's program
	refusePodsUntil time.Time            // no pods are accepted before

	mu        sync.Mutex
	podsByIP  map[string]string       // names of PD pods
	overrides map[string]http.Handler // other servers at a pod's address, by IP
}

// New creates a world with some nodes and a storage class. Its time is that of the standard library.
func New(api *API, nodes int) *World {
	w := newWorld(api, types.NamespacedName{Namespace: Namespace, Name: Cluster}, time.Now)
	for i := range nodes {
		w.addNode(fmt.Sprintf("node-%d", i), fmt.Sprintf("zone-%d", i%3))
	}
	expand := true
	mode := storagev1.VolumeBindingWaitForFirstConsumer
	api.Create(&storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: Class}, Provisioner: "sim", AllowVolumeExpansion: &expand,
		VolumeBindingMode: &mode,
	})
	return w
}

func newWorld(api *API, cluster types.NamespacedName, now func() time.Time) *World {
	api.EnableGracefulDeletion()
	w := &World{
		API:          api,
		Unstartable:  map[string]bool{},
		now:          now,
		namespace:    cluster.Namespace,
		defaultClass: Class,
		nodes:        map[string]*node{},
		nextStart:    map[string]time.Time{},
		podsByIP:     map[string]string{},
		overrides:    map[string]http.Handler{},
	}
	w.Programs = NewPrograms(cluster.Name, w.configurePD)
	return w
}

// Step simulates one second of work. The caller advances the clock.
func (w *World) Step() {
	w.API.PauseWatches()
	defer w.API.ResumeWatches()
	w.cells = nil
	w.runNodeController()
	w.forceDeletePods()
	w.collectGarbage()
	w.runAutoscalers()
	w.runStatefulSets()
	w.runDeployments()
	w.runVolumes()
	for _, p := range ReadAll[corev1.Pod](w.API, w.namespace) {
		w.runPod(p)
	}
	w.endOrphanedPrograms()
	if w.PD != nil {
		w.PD.SetIsolated(w.PDIsolated)
		if w.steps++; w.steps%balanceInterval == 0 && w.hasLeader() {
			w.PD.BalanceOneLeader()
		}
		w.PD.Tick()
	}
	w.electLeader() // last, as a new leader has not received any heartbeat yet
}

// balanceInterval is the number of steps between two leader transfers by which PD balances the stores.
const balanceInterval = 5

func readPod(w *World, name string) *corev1.Pod { return Read[corev1.Pod](w.API, w.namespace, name) }

func (w *World) timestamp() metav1.Time { return metav1.NewTime(w.now().Truncate(time.Second)) }

// Now returns the world's time.
func (w *World) Now() time.Time { return w.now() }

// Cluster returns the name of the world's only cluster.
func (w *World) Cluster() types.NamespacedName {
	return types.NamespacedName{Namespace: w.namespace, Name: w.cluster}
}

// ReplicaSize returns how many bytes a replica of a cell takes, or 0 if sizes do not matter in this world.
func (w *World) ReplicaSize() uint64 { return w.replicaSize }

func (w *World) since(t time.Time) time.Duration { return w.now().Sub(t) }

// nextIP returns an unused address.
func (w *World) nextIP() string {
	for {
		w.lastIP++
		ip := net.IPv4(10, 0, byte(w.lastIP>>8), byte(w.lastIP)).String()
		if !slices.ContainsFunc(ReadAll[corev1.Pod](w.API, w.namespace), func(p *corev1.Pod) bool {
			return p.Status.PodIP == ip
		}) {
			return ip
		}
	}
}
