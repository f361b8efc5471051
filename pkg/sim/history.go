// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"strconv"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
)

// Event is a change of one object, as in a watch.
type Event struct {
	// Version is the resourceVersion of the change. All kinds share one sequence.
	Version int
	Type    watch.EventType
	// Resource and Name identify the object.
	Resource schema.GroupVersionResource
	Name     types.NamespacedName
	// Object is the object after the change or, for a deletion, its last state. It must not be modified.
	Object runtime.Object

	previous runtime.Object // before the change; nil if the object is new
}

// history records all writes of all kinds in one sequence.
type history struct {
	mu     sync.Mutex
	last   int // latest version
	events []Event
	// wake holds a channel for each watch that waits for the next event.
	wake map[chan struct{}]bool
	// paused holds back all watch events.
	paused bool
}

func newHistory() *history { return &history{last: firstVersion, wake: map[chan struct{}]bool{}} }

// nextVersion returns a new version for a write.
func (h *history) nextVersion() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last++
	return h.last
}

// continueAfter makes all later versions greater than that of an object from elsewhere.
func (h *history) continueAfter(version string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if v, err := strconv.Atoi(version); err == nil {
		h.last = max(h.last, v)
	}
}

// lastVersion returns the version of the last write.
func (h *history) lastVersion() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last
}

func (h *history) add(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, e)
	h.wakeWatchers()
}

// wakeWatchers makes all watches check for events.
func (h *history) wakeWatchers() {
	for c := range h.wake {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}

// setPaused holds back or releases watch events, and makes all watches check again.
func (h *history) setPaused(paused bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.paused = paused
	h.wakeWatchers()
}

// eventAt returns the i-th event. It returns false if there is none yet or watches are paused.
func (h *history) eventAt(i int) (Event, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if i < len(h.events) && !h.paused {
		return h.events[i], true
	}
	return Event{}, false
}

// indexAfter returns the index of the first event that is newer than a version.
func (h *history) indexAfter(version int) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := len(h.events)
	for i > 0 && h.events[i-1].Version > version {
		i--
	}
	return i
}

// objectsAt returns the objects of a resource as of a version, in order of creation.
func (h *history) objectsAt(resource schema.GroupVersionResource, version int) []runtime.Object {
	h.mu.Lock()
	defer h.mu.Unlock()
	var order []types.NamespacedName
	objects := map[types.NamespacedName]runtime.Object{}
	for _, e := range h.events {
		if e.Version > version || e.Resource != resource {
			continue
		}
		if e.Type == watch.Deleted {
			delete(objects, e.Name)
			continue
		}
		if objects[e.Name] == nil {
			order = append(order, e.Name)
		}
		objects[e.Name] = e.Object
	}
	var out []runtime.Object
	for _, name := range order {
		if o := objects[name]; o != nil {
			out = append(out, o)
			delete(objects, name)
		}
	}
	return out
}

// Sight limits which changes a client sees, and when. Each watch calls its methods one at a time. They must
// return quickly.
type Sight interface {
	// Horizon returns the newest version that lists and watches show; 0 shows all.
	Horizon() int
	// Pass reports whether to deliver an event. Other events are lost.
	Pass(Event) bool
	// Cut reports whether a watch that began at a version must end with 410 Gone.
	Cut(began int) bool
}

// fullSight shows everything.
type fullSight struct{}

func (fullSight) Horizon() int    { return 0 }
func (fullSight) Pass(Event) bool { return true }
func (fullSight) Cut(int) bool    { return false }

// watcher is a watch.
type watcher struct {
	history      *history
	sight        Sight
	resource     schema.GroupVersionResource
	namespace    string
	matches      func(runtime.Object) bool
	out          chan watch.Event
	wake         chan struct{}
	stop         chan struct{}
	once         sync.Once
	startVersion int
	nextIndex    int // of the next event
}

func (h *history) startWatch(w *watcher, version int) watch.Interface {
	w.history, w.out, w.wake, w.stop, w.startVersion = h, make(chan watch.Event),
		make(chan struct{}, 1), make(chan struct{}), version
	w.nextIndex = h.indexAfter(version)
	h.mu.Lock()
	h.wake[w.wake] = true
	h.mu.Unlock()
	go w.run()
	return w
}

// Stop implements watch.Interface.
func (w *watcher) Stop() { w.once.Do(func() { close(w.stop) }) }

// ResultChan implements watch.Interface.
func (w *watcher) ResultChan() <-chan watch.Event { return w.out }

func (w *watcher) run() {
	defer close(w.out)
	defer func() {
		w.history.mu.Lock()
		defer w.history.mu.Unlock()
		delete(w.history.wake, w.wake)
	}()
	for {
		if w.sight.Cut(w.startVersion) {
			w.send(watch.Event{
				Type: watch.Error,
				Object: &metav1.Status{
					Status: metav1.StatusFailure, Code: 410, Reason: metav1.StatusReasonExpired,
					Message: "too old resource version",
				},
			})
			return
		}
		e, ok := w.history.eventAt(w.nextIndex)
		if horizon := w.sight.Horizon(); !ok || horizon > 0 && e.Version > horizon {
			select {
			case <-w.wake:
				continue
			case <-w.stop:
				return
			}
		}
		w.nextIndex++
		if e.Resource != w.resource || w.namespace != "" && e.Name.Namespace != w.namespace {
			continue
		}
		event, ok := w.selectedEvent(e)
		if !ok || !w.sight.Pass(e) {
			continue
		}
		if !w.send(event) {
			return
		}
	}
}

// selectedEvent translates a change for a watch with a selector, like the API server. An object that starts
// to match is added. An object that no longer matches is deleted, and the event carries its last matching
// state. selectedEvent returns false if the watch does not see the change.
func (w *watcher) selectedEvent(e Event) (watch.Event, bool) {
	is, was := w.matches(e.Object), e.previous != nil && w.matches(e.previous)
	switch {
	case !is && !was:
		return watch.Event{}, false
	case e.Type == watch.Deleted || is && was:
		return watch.Event{Type: e.Type, Object: e.Object.DeepCopyObject()}, true
	case is:
		return watch.Event{Type: watch.Added, Object: e.Object.DeepCopyObject()}, true
	}
	last := e.previous.DeepCopyObject()
	mustAccess(last).SetResourceVersion(strconv.Itoa(e.Version))
	return watch.Event{Type: watch.Deleted, Object: last}, true
}

func (w *watcher) send(e watch.Event) bool {
	select {
	case w.out <- e:
		return true
	case <-w.stop:
		return false
	}
}

// parseVersion returns the version in a request's options, or fallback.
func parseVersion(text string, fallback int) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		return fallback
	}
	return n
}
