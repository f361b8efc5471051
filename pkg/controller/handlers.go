// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"errors"
	"io"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Handler turns the events of an informer into keys of a queue.
type Handler struct {
	Informer cache.SharedIndexInformer
	// Matters reports whether an update needs a sync.
	Matters func(old, new metav1.Object) bool
	// Enqueue is called for additions, deletions and updates that matter.
	Enqueue func(metav1.Object)
}

// handlers holds the event handlers for the objects of one namespace, or of all.
type handlers struct {
	namespace string // "" for all
	synced    []cache.InformerSynced
}

// hasSynced reports whether the handlers have seen everything that existed at the start.
func (h *handlers) hasSynced() bool {
	return !slices.ContainsFunc(h.synced, func(synced cache.InformerSynced) bool { return !synced() })
}

// AddHandlers registers handlers with the informers of a scope, or with those of Shared if the scope is nil.
func (s *Informers) AddHandlers(scope *Scope, all ...Handler) error {
	registered := &s.sharedHandlers
	if scope != nil {
		registered = &scope.handlers
	}
	for _, h := range all {
		registration, err := h.Informer.AddEventHandler(s.eventFuncs(h))
		if err != nil {
			return err
		}
		if err := h.Informer.SetWatchErrorHandlerWithContext(s.watchErrorHandler(registered.namespace)); err != nil {
			return err
		}
		registered.synced = append(registered.synced, registration.HasSynced)
	}
	return nil
}

func (s *Informers) eventFuncs(h Handler) cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{
		AddFunc:    func(o any) { handleSafely(func() { withObject(o, h.Enqueue) }) },
		UpdateFunc: func(old, new any) { handleSafely(func() { h.handleUpdate(old, new) }) },
		DeleteFunc: func(o any) {
			handleSafely(func() {
				withObject(o, s.consistency.ClearObject)
				withObject(o, h.Enqueue)
			})
		},
	}
}

func (h Handler) handleUpdate(old, new any) {
	o, errOld := meta.Accessor(old)
	n, errNew := meta.Accessor(new)
	if errOld != nil || errNew != nil || o.GetResourceVersion() == n.GetResourceVersion() || !h.Matters(o, n) {
		return
	}
	h.Enqueue(n)
	if o.GetLabels()[naming.LabelInstance] != n.GetLabels()[naming.LabelInstance] {
		h.Enqueue(o) // also tells the cluster that has lost the object
	}
}

// handleSafely handles an event and recovers from panics. A panic loses the event, but does not end the
// process.
func handleSafely(handle func()) {
	err := panics.Recover(func() error { handle(); return nil })
	if panicked := (*panics.Panic)(nil); errors.As(err, &panicked) {
		klog.ErrorS(err, "Event handler panicked; the event is lost", "stack", panicked.Stack)
	}
}

// watchErrorHandler reports lists and watches that fail. The informers retry them for ever, with growing
// delays.
func (s *Informers) watchErrorHandler(namespace string) cache.WatchErrorHandlerWithContext {
	return func(ctx context.Context, r *cache.Reflector, err error) {
		if s.watchFailed != nil && !apierrors.IsResourceExpired(err) && !apierrors.IsGone(err) &&
			!errors.Is(err, io.EOF) {
			s.watchFailed(namespace)
		}
		cache.DefaultWatchErrorHandler(ctx, r, err)
	}
}

func withObject(o any, enqueue func(metav1.Object)) {
	if tombstone, ok := o.(cache.DeletedFinalStateUnknown); ok {
		o = tombstone.Obj
	}
	if m, err := meta.Accessor(o); err == nil {
		enqueue(m)
	}
}
