// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
)

// The functions below are for simulations of the rest of Kubernetes. They access the stored objects directly,
// without conflicts or copies.

// EnableGracefulDeletion gives pods on a node their grace period to stop, as a real API server does.
func (a *API) EnableGracefulDeletion() { a.kube.graceful = true }

// LastVersion returns the resourceVersion of the last write.
func (a *API) LastVersion() int { return a.history.lastVersion() }

// ChangesAfter returns all changes after a version.
func (a *API) ChangesAfter(after int) []Event {
	from := a.history.indexAfter(after)
	a.history.mu.Lock()
	defer a.history.mu.Unlock()
	return slices.Clone(a.history.events[from:])
}

// Cache holds objects without watching them.
type Cache interface {
	// Show adds or updates an object, and Hide deletes it.
	Show(runtime.Object) error
	Hide(runtime.Object) error
}

// Replay passes all changes after a version to a cache, and advances the version.
func (a *API) Replay(version *int, to Cache) error {
	for _, e := range a.ChangesAfter(*version) {
		pass := to.Show
		if e.Type == watch.Deleted {
			pass = to.Hide
		}
		if err := pass(e.Object); err != nil {
			return err
		}
		*version = e.Version
	}
	return nil
}

// PauseWatches holds back all watch events until ResumeWatches, so that several writes become visible
// together.
func (a *API) PauseWatches() { a.history.setPaused(true) }

// ResumeWatches delivers watch events again. Call it also after changing what a Sight shows.
func (a *API) ResumeWatches() { a.history.setPaused(false) }

// trackerOf returns the tracker that stores an object's kind, and the kind's resource.
func (a *API) trackerOf(o runtime.Object) (*tracker, schema.GroupVersionResource) {
	for _, t := range []*tracker{a.kube, a.cells} {
		if gvks, _, err := t.scheme.ObjectKinds(o); err == nil {
			gvr, _ := meta.UnsafeGuessKindToResource(gvks[0])
			return t, gvr
		}
	}
	panic("sim: a kind that nobody knows")
}

// objectPointer is a pointer to a Kubernetes object of type T.
type objectPointer[T any] interface {
	*T
	metav1.Object
	runtime.Object
}

// Read returns the stored object, or nil. The object must not be modified.
func Read[T any, P objectPointer[T]](a *API, namespace, name string) P {
	t, gvr := a.trackerOf(P(new(T)))
	o, err := t.get(gvr, namespace, name)
	if err != nil {
		return nil
	}
	return o.(P)
}

// ReadAll returns the stored objects of a kind, sorted by name. They must not be modified.
func ReadAll[T any, P objectPointer[T]](a *API, namespace string) []P {
	t, gvr := a.trackerOf(P(new(T)))
	var out []P
	for _, o := range t.list(gvr, namespace) {
		out = append(out, o.(P))
	}
	return out
}

// Objects returns all stored objects of Kubernetes' own kinds, in any order. They must not be modified.
func (a *API) Objects() []runtime.Object {
	s := a.kube.objectStore
	s.mu.RLock()
	defer s.mu.RUnlock()
	var out []runtime.Object
	for _, objects := range s.objects {
		out = slices.AppendSeq(out, maps.Values(objects))
	}
	return out
}

// Create stores a new object.
func (a *API) Create(o runtime.Object) {
	t, gvr := a.trackerOf(o)
	t.mu.Lock()
	defer t.mu.Unlock()
	must(t.createLocked(gvr, o, mustAccess(o).GetNamespace()))
}

// SetClock sets the clock for the times of creations and deletions. The default is time.Now.
func (a *API) SetClock(now func() time.Time) { a.kube.now, a.cells.now = now, now }

// Load stores a copy of an object as it was found in another Kubernetes, with its UID, generation and times. An object
// without a UID is new.
func (a *API) Load(o runtime.Object) error {
	t, gvr := a.trackerOf(o)
	return t.load(gvr, o.DeepCopyObject())
}

// Put stores an object as it is, in place of any object with its name. The object gets a new version, and a UID if it
// has none.
func (a *API) Put(o runtime.Object) {
	t, gvr := a.trackerOf(o)
	t.mu.Lock()
	defer t.mu.Unlock()
	m, version := mustAccess(o), t.history.nextVersion()
	m.SetUID(cmp.Or(m.GetUID(), types.UID(fmt.Sprintf("uid-%d", version))))
	m.SetResourceVersion(strconv.Itoa(version))
	_, err := t.get(gvr, m.GetNamespace(), m.GetName())
	must(t.put(gvr, o, err != nil))
}

// Replace stores a changed copy of an existing object, unless nothing differs. spec says whether the
// generation increases.
func (a *API) Replace(o runtime.Object, spec bool) {
	t, gvr := a.trackerOf(o)
	t.mu.Lock()
	defer t.mu.Unlock()
	m := mustAccess(o)
	live, err := t.get(gvr, m.GetNamespace(), m.GetName())
	must(err)
	if equality.Semantic.DeepEqual(live, o) {
		return
	}
	if spec {
		m.SetGeneration(mustAccess(live).GetGeneration() + 1)
	}
	m.SetResourceVersion(strconv.Itoa(t.history.nextVersion()))
	must(t.put(gvr, o, false))
}

// ForceDelete removes an object at once, ignoring finalizers and grace periods.
func (a *API) ForceDelete(o runtime.Object) {
	t, gvr := a.trackerOf(o)
	t.mu.Lock()
	defer t.mu.Unlock()
	m := mustAccess(o)
	_ = t.remove(gvr, m.GetNamespace(), m.GetName()) // may be gone already
}

// Delete requests the deletion of an object, like any client.
func (a *API) Delete(o runtime.Object, options metav1.DeleteOptions) {
	t, gvr := a.trackerOf(o)
	m := mustAccess(o)
	_ = t.Delete(gvr, m.GetNamespace(), m.GetName(), options) // may be gone already
}

// must ends the program if an object that the simulation stores is impossible.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
