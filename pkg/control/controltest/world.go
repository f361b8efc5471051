// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controltest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// World simulates one cluster and its surroundings: the fakes, a PD that behaves like the real one, a clock,
// the StatefulSet controller and the kubelet. It checks each write of the operator and fails the test if the
// write endangers data. It is not safe for concurrent use.
type World struct {
	*Fakes
	T       testing.TB
	Cluster *v1alpha1.CellCluster
	PD      *pdsim.PD
	// State is PD's last answer, as the poller would keep it. Each step asks PD again.
	State *pdstate.Snapshot
	// Sync is the sync that each step runs.
	Sync Sync
	// NewOperator returns the Sync of an operator that has just started.
	NewOperator func(*World) Sync
	// NeverReady holds the names of pods that run but do not become ready, NeverStarts those of pods that do
	// not run.
	NeverReady, NeverStarts map[string]bool
	// Wiped holds the names of pods whose volumes were emptied.
	Wiped map[string]bool
	// AllowStoppingLeaders permits the operator to stop stores while they lead cells.
	AllowStoppingLeaders bool

	farm               *pdsim.Farm
	pdFactory          pdapi.Factory
	seconds            atomic.Int64 // since Now
	processes          map[string]*process
	disks              map[string]uint64 // ID of the store on a claim, by the claim's UID
	formed             bool              // PD exists, so that no PD may form another cluster
	stepsWithoutLeader int               // number of steps without a PD leader
	restartHashes      map[string]string // cache of restartHash

	writes int
	crash  crash
}

// Sync runs one sync of the operator.
type Sync func(context.Context, *observed.Cluster) error

// ErrCrash is the result of every write after the operator has crashed.
var ErrCrash = errors.New("the operator has crashed")

// errStaleView is the result of a write that was decided from an outdated cache.
var errStaleView = errors.New("the manager's view is not the cache's")

// crash determines when the operator crashes.
type crash struct {
	atWrite    int  // number of the write, from 1; 0 for never
	afterWrite bool // carry out the write before the crash
	happened   bool
}

// WorldCellCount is the number of cells in a World.
const WorldCellCount = 3

// NewWorld creates a bootstrapped cluster and waits until it is healthy.
func NewWorld(t testing.TB, operator func(*World) Sync, modify ...func(*v1alpha1.CellCluster)) *World {
	t.Helper()
	c := Cluster("demo", append([]func(*v1alpha1.CellCluster){Bootstrapped}, modify...)...)
	w := &World{Fakes: NewFakes(), T: t, Cluster: c, NewOperator: operator, NeverReady: map[string]bool{}, NeverStarts: map[string]bool{}, Wiped: map[string]bool{},
		processes: map[string]*process{}, disks: map[string]uint64{}, restartHashes: map[string]string{}}
	w.PD = pdsim.New(pdsim.Config{
		Members:     memberNames(c),
		ClientURL:   func(name string) string { o, _ := naming.Ordinal(name); return pdEndpoint(o) },
		PeerURL:     func(name string) string { o, _ := naming.Ordinal(name); return PDMember(c, o).PeerURLs[0] },
		ClusterID:   0xc1,
		Now:         w.Now,
		MaxReplicas: int(*c.Spec.PD.Config.MaxReplicas),
		Cells:       WorldCellCount,
		KeepCalls:   -1,
	})
	w.farm = pdsim.NewFarm(w.PD)
	w.pdFactory = pdapi.NewFactory(pdapi.Options{Transport: w.farm, Now: w.Now})
	w.Sync = operator(w)
	w.RunUntil("the cluster is healthy", 60, w.IsSettled)
	w.formed = true
	w.Reset()
	w.writes = 0
	return w
}

func memberNames(c *v1alpha1.CellCluster) []string {
	var names []string
	for i := range c.Spec.PD.Replicas {
		names = append(names, naming.Pod(c.Name, naming.PD, i))
	}
	return names
}

// Now returns the World's time.
func (w *World) Now() time.Time {
	return Now().Add(time.Duration(w.seconds.Load()) * time.Second)
}

// AdvanceClock lets time pass without simulating anything.
func (w *World) AdvanceClock(d time.Duration) { w.seconds.Add(int64(d / time.Second)) }

// Observe returns the cluster as a sync would observe it now.
func (w *World) Observe() *observed.Cluster {
	v := w.Fakes.Observe(w.Cluster, w.State)
	v.Now = w.Now()
	return v
}

// uncheckedPDClient returns a client of PD whose writes are not checked.
func (w *World) uncheckedPDClient(endpoints []string) pdapi.Client { return w.pdFactory(endpoints) }

func (w *World) pdEndpoints() []string {
	var out []string
	for _, p := range w.Pods.List(Namespace, w.Cluster.Name) {
		if naming.Component(p.Labels[naming.LabelComponent]) == naming.PD && p.Status.PodIP != "" && p.DeletionTimestamp == nil {
			out = append(out, observed.PDEndpoint(p))
		}
	}
	return out
}

// PDClient returns a client of PD for the operator.
func (w *World) PDClient(*observed.Cluster) pdapi.Client {
	return &checkedPD{w.uncheckedPDClient(w.pdEndpoints()), w}
}

// Controls returns the controls for the operator.
func (w *World) Controls() *control.Controls {
	c := w.Fakes.Controls()
	c.StatefulSets = &checkedSets{c.StatefulSets, w}
	c.Pods = &checkedPods{c.Pods, w}
	c.Claims = &checkedClaims{c.Claims, w}
	return c
}

// Step simulates one second: pods are created, stopped or become ready, stores report to PD, and the operator
// syncs once.
func (w *World) Step() {
	w.T.Helper()
	w.AdvanceClock(time.Second)
	w.stepKubernetes()
	w.PD.Tick()
	w.SyncNow()
}

// SyncNow asks PD and runs one sync, without letting time pass.
func (w *World) SyncNow() {
	w.T.Helper()
	if urls := w.pdEndpoints(); len(urls) > 0 {
		v := w.Observe()
		w.State = pdstate.Fetch(w.T.Context(), w.uncheckedPDClient(urls), w.State, v.HeartbeatLimit(), w.Now())
	}
	err := w.Sync(w.T.Context(), w.Observe())
	if w.crash.happened {
		w.crash = crash{}
		w.Sync, w.State = w.NewOperator(w), nil
		return
	}
	if err != nil && !isTransient(err) {
		require.NoError(w.T, err, "at second %d", w.seconds.Load())
	}
}

// isTransient reports whether the operator recovers from an error by itself, once the cache shows its last
// write or PD has a leader again.
func isTransient(err error) bool {
	return errors.Is(err, errStaleView) || errors.Is(err, pdapi.ErrUnknown) || errors.Is(err, pdapi.ErrUnreachable)
}

// RunUntil runs steps until done returns true. It runs at least one step, and fails the test after the given
// number of seconds.
func (w *World) RunUntil(what string, seconds int, done func() bool) {
	w.T.Helper()
	for range seconds {
		w.Step()
		if done() {
			return
		}
	}
	require.Fail(w.T, "timed out", "after %d s: %s\n%s", seconds, what, w.Describe())
}

// IsSettled reports whether the cluster matches its spec, is healthy and runs no outdated pods.
func (w *World) IsSettled() bool {
	v := w.Observe()
	return v.PD.StatefulSet != nil && v.Store.StatefulSet != nil && v.Unhealthy() == "" &&
		v.PD.Replicas() == w.Cluster.Spec.PD.Replicas && v.Store.Replicas() == w.Cluster.Spec.Store.Replicas &&
		w.isUpdated(&v.PD) && w.isUpdated(&v.Store)
}

// restartHash returns the hash that pods with the current spec carry.
func (w *World) restartHash(component naming.Component) string {
	images := w.Cluster.Spec.PD.Image + " " + w.Cluster.Spec.Store.Image + " " + string(component)
	if w.restartHashes[images] == "" {
		t := podTemplate(w.Cluster, component)
		w.restartHashes[images] = t.Annotations[naming.AnnotationRestartHash]
	}
	return w.restartHashes[images]
}

// isUpdated reports whether all pods of a set have the current spec.
func (w *World) isUpdated(s *observed.MemberSet) bool {
	hash := w.restartHash(s.Component)
	return !slices.ContainsFunc(s.Pods(), func(p *corev1.Pod) bool {
		return p.Annotations[naming.AnnotationRestartHash] != hash
	})
}

// CrashAt makes the operator crash at its n-th write from now on, before or after carrying it out. The next
// step starts a new operator.
func (w *World) CrashAt(n int, after bool) {
	w.writes, w.crash = 0, crash{atWrite: n, afterWrite: after}
}

// WriteCount returns the number of writes since the cluster became healthy, or since CrashAt.
func (w *World) WriteCount() int { return w.writes }

// writeUnlessCrashed carries out a write, unless the operator has crashed or crashes now.
func (w *World) writeUnlessCrashed(do func() error) error {
	if w.crash.happened {
		return ErrCrash
	}
	w.writes++
	hit := w.crash.atWrite > 0 && w.writes == w.crash.atWrite
	w.crash.happened = hit
	if hit && !w.crash.afterWrite {
		return ErrCrash
	}
	err := do()
	if hit {
		return ErrCrash
	}
	return err
}

// Describe returns the state of the cluster for the message of a failed test.
func (w *World) Describe() string {
	v := w.Observe()
	out := fmt.Sprintf("unhealthy: %q; PD %d/%d, store %d/%d\n", v.Unhealthy(), v.PD.Replicas(), w.Cluster.Spec.PD.Replicas, v.Store.Replicas(), w.Cluster.Spec.Store.Replicas)
	for _, p := range w.Pods.List(Namespace, w.Cluster.Name) {
		out += fmt.Sprintf("pod %s ready=%v\n", p.Name, observed.IsPodReady(p))
	}
	for _, m := range v.Stores() {
		out += fmt.Sprintf("store %d %s %s cells=%d\n", m.Store.ID, m.Store.State, m.Name, m.Store.CellCount)
	}
	for _, m := range w.pdMembers() {
		out += fmt.Sprintf("member %x %v started=%v\n", m.ID, m.PeerURLs, m.HasStarted())
	}
	for _, line := range w.Writes() {
		out += line + "\n"
	}
	return out
}

// Claim returns the claim of a component's ordinal, or nil.
func (w *World) Claim(c naming.Component, ordinal int32) *corev1.PersistentVolumeClaim {
	return w.Claims.Get(Namespace, naming.Claim(w.Cluster.Name, c, ordinal))
}

// pdMembers returns PD's members from the first PD that answers.
func (w *World) pdMembers() []pdapi.Member {
	for _, url := range w.pdEndpoints() {
		if m, err := w.uncheckedPDClient([]string{url}).Members(w.T.Context()); err == nil {
			return m
		}
	}
	return nil
}
