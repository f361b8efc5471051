// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package controltest has a fake of each control. A fake passes its calls to the real control, which writes to a fake
// clientset. The fake records the writes, and fails on request.
package controltest

import (
	"context"
	"fmt"
	"reflect"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// Verb is an operation of a control.
type Verb string

// The verbs of all controls.
const (
	Apply             Verb = "apply"
	Patch             Verb = "patch"
	Delete            Verb = "delete"
	SetReclaimPolicy  Verb = "set reclaim policy of"
	KeepReplicas      Verb = "keep replicas of"
	Resize            Verb = "resize"
	DeleteKeepingPods Verb = "delete alone"
)

// Failure makes calls fail.
type Failure struct {
	err  error
	left int
}

// After lets n more calls succeed first.
func (f *Failure) After(n int) { f.left = n }

// objectPointer is a pointer to a Kubernetes object of type T.
type objectPointer[T any] interface {
	*T
	control.Object
}

// FakeControl is what the fakes of all kinds have in common.
type FakeControl[T any, P objectPointer[T]] struct {
	api      *sim.API
	writes   *[]string
	counts   map[Verb]int
	failures map[Verb]*Failure
}

func newFakeControl[T any, P objectPointer[T]](api *sim.API, writes *[]string) *FakeControl[T, P] {
	return &FakeControl[T, P]{api: api, writes: writes, counts: map[Verb]int{}, failures: map[Verb]*Failure{}}
}

// SetError makes all further calls of a verb fail; a nil error ends this.
func (f *FakeControl[T, P]) SetError(verb Verb, err error) *Failure {
	f.failures[verb] = &Failure{err: err}
	return f.failures[verb]
}

// Count returns how often a verb was called, whether or not anything was written.
func (f *FakeControl[T, P]) Count(verb Verb) int { return f.counts[verb] }

// Get returns the stored object, or nil. The object must not be modified.
func (f *FakeControl[T, P]) Get(namespace, name string) P {
	return sim.Read[T, P](f.api, namespace, name)
}

// List returns the stored objects of a namespace, sorted by name.
func (f *FakeControl[T, P]) List(namespace string) []P { return sim.ReadAll[T, P](f.api, namespace) }

// Remove deletes an object at once, as if somebody else had done so.
func (f *FakeControl[T, P]) Remove(o P) { f.api.ForceDelete(o) }

// call calls the real control, unless the verb is to fail. It records the call if the control has sent a request.
func (f *FakeControl[T, P]) call(verb Verb, o P, do func() error) error {
	f.counts[verb]++
	if failure := f.failures[verb]; failure != nil && failure.err != nil {
		if failure.left == 0 {
			return failure.err
		}
		failure.left--
	}
	f.api.ResetRequests()
	err := do()
	if err == nil && len(f.api.Requests()) > 0 {
		*f.writes = append(*f.writes, fmt.Sprintf("%s %s %s", verb, reflect.TypeFor[T]().Name(), o.GetName()))
	}
	return err
}

// FakeApplier is the fake of a control.Applier.
type FakeApplier[T any, P objectPointer[T]] struct {
	*FakeControl[T, P]
	applier control.Applier[P]
}

// Apply implements control.Applier.
func (f FakeApplier[T, P]) Apply(ctx context.Context, want, live P) (changed bool, err error) {
	err = f.call(Apply, want, func() error {
		changed, err = f.applier.Apply(ctx, want, live)
		return err
	})
	return changed, err
}

// Delete implements control.Applier.
func (f FakeApplier[T, P]) Delete(ctx context.Context, seen P) error {
	return f.call(Delete, seen, func() error { return f.applier.Delete(ctx, seen) })
}

// FakePatcher is the fake of a control.Patcher.
type FakePatcher[T any, P objectPointer[T]] struct {
	*FakeControl[T, P]
	patcher control.Patcher[P]
}

// PatchMetadata implements control.Patcher.
func (f FakePatcher[T, P]) PatchMetadata(ctx context.Context, seen P, m control.Metadata) error {
	return f.call(Patch, seen, func() error { return f.patcher.PatchMetadata(ctx, seen, m) })
}

// Delete implements control.Patcher.
func (f FakePatcher[T, P]) Delete(ctx context.Context, seen P) error {
	return f.call(Delete, seen, func() error { return f.patcher.Delete(ctx, seen) })
}
