// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"reflect"
	"strconv"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// expectationTimeout limits how long to wait until the caches show a write. After that the caches are trusted
// again: they have been relisted, or the object is gone.
const expectationTimeout = 30 * time.Second

// ConsistencyTracker remembers, for each cluster, the writes that the informers' caches do not show yet. A
// sync that waits for them reads its own writes, so it neither repeats nor contradicts them. The tracker also
// remembers corrections, for ContestedObjects.
type ConsistencyTracker struct {
	mu           sync.Mutex
	now          func() time.Time
	expectations map[types.NamespacedName]map[Ref]expectation
	corrected    map[types.NamespacedName]map[Ref]*corrections
}

// Ref identifies an object of a cluster.
type Ref struct{ Kind, Name string }

type expectation struct {
	version uint64    // resourceVersion that the cache must reach
	uid     types.UID // of a deleted object, which must leave the cache
	since   time.Time
}

// NewConsistencyTracker returns a tracker without expectations.
func NewConsistencyTracker(now func() time.Time) *ConsistencyTracker {
	return &ConsistencyTracker{
		now: now, expectations: map[types.NamespacedName]map[Ref]expectation{},
		corrected: map[types.NamespacedName]map[Ref]*corrections{},
	}
}

// Lookup returns an object from the caches, or nil.
type Lookup func(Ref) metav1.Object

// EnsureReady reports whether the caches show all writes to a cluster. If not, it also returns an object
// whose write is missing.
func (p *ConsistencyTracker) EnsureReady(cluster types.NamespacedName, cached Lookup) (bool, Ref) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ref, e := range p.expectations[cluster] {
		if !e.isMet(cached(ref)) && p.now().Sub(e.since) < expectationTimeout {
			return false, ref
		}
		delete(p.expectations[cluster], ref)
	}
	delete(p.expectations, cluster)
	return true, Ref{}
}

// ClearObject drops the expectation for an object that has left the caches, because it was deleted or the
// informers no longer select it. Earlier writes to the object will never show up.
func (p *ConsistencyTracker) ClearObject(o metav1.Object) {
	cluster := clusterKeyOf(o)
	ref := Ref{reflect.TypeOf(o).Elem().Name(), o.GetName()}
	p.mu.Lock()
	defer p.mu.Unlock()
	if e, ok := p.expectations[cluster][ref]; ok && e.version <= versionOf(o) {
		delete(p.expectations[cluster], ref)
	}
}

// Clear drops everything that is remembered about a cluster.
func (p *ConsistencyTracker) Clear(cluster types.NamespacedName) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.expectations, cluster)
	delete(p.corrected, cluster)
}

// clusterKeyOf returns the key of the cluster that an object belongs to. Its name is "" if the object belongs
// to none.
func clusterKeyOf(o metav1.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetLabels()[naming.LabelInstance]}
}

func (e expectation) isMet(cached metav1.Object) bool {
	if e.uid != "" {
		return cached == nil || cached.GetUID() != e.uid || cached.GetDeletionTimestamp() != nil
	}
	return cached != nil && versionOf(cached) >= e.version
}

// versionOf returns an object's resourceVersion as a number, or 0 if it is not a number. Kubernetes allows
// such comparisons.
func versionOf(o metav1.Object) uint64 {
	n, err := strconv.ParseUint(o.GetResourceVersion(), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

func (p *ConsistencyTracker) wroteAt(kind string, o metav1.Object) {
	p.addObjectExpectation(o, Ref{kind, o.GetName()}, expectation{version: versionOf(o)})
}

func (p *ConsistencyTracker) recordDeletion(kind string, o metav1.Object) {
	p.addObjectExpectation(o, Ref{kind, o.GetName()}, expectation{uid: o.GetUID()})
}

func (p *ConsistencyTracker) wroteClusterAt(c *v1alpha1.CellCluster) {
	key := types.NamespacedName{Namespace: c.Namespace, Name: c.Name}
	p.addExpectation(key, Ref{v1alpha1.Kind, c.Name}, expectation{version: versionOf(c)})
}

func (p *ConsistencyTracker) addObjectExpectation(o metav1.Object, ref Ref, e expectation) {
	cluster := clusterKeyOf(o)
	if p == nil || cluster.Name == "" || cluster.Namespace == "" {
		return
	}
	p.addExpectation(cluster, ref, e)
}

func (p *ConsistencyTracker) addExpectation(cluster types.NamespacedName, ref Ref, e expectation) {
	if e.version == 0 && e.uid == "" {
		return // nothing to wait for: some fake clientsets set no versions
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	e.since = p.now()
	if p.expectations[cluster] == nil {
		p.expectations[cluster] = map[Ref]expectation{}
	}
	p.expectations[cluster][ref] = e
}
