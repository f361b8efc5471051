// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// tracker stores objects like an API server. Each object gets a UID, a new version with every change, and a
// new generation with every change of its spec. Updating an old version is a conflict, as is server-side
// apply over another manager's fields. Deletions check preconditions and respect finalizers. Validation other
// than of owners, defaulting, garbage collection and admission are missing.
type tracker struct {
	*objectStore
	scheme *runtime.Scheme
	kinds  map[schema.GroupVersionResource]schema.GroupVersionKind
	types  func() managedfields.TypeConverter // nil disables server-side apply
	mu     *sync.Mutex                        // held while a write reads and stores; shared by all trackers of an API
	// graceful gives pods on a node time to stop, and keeps claims until no pod uses them.
	graceful bool
	now      func() time.Time
}

var _ testing.ObjectTracker = (*tracker)(nil)

func newTracker(h *history, mu *sync.Mutex, scheme *runtime.Scheme, types func() managedfields.TypeConverter) *tracker {
	return &tracker{
		objectStore: newObjectStore(h), scheme: scheme, kinds: kindsByResource(scheme), types: types, mu: mu,
		now: time.Now,
	}
}

// Create implements testing.ObjectTracker.
func (t *tracker) Create(
	gvr schema.GroupVersionResource, o runtime.Object, ns string, opts ...metav1.CreateOptions,
) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	o, err := t.withManagedFields(gvr, nil, o, fieldManagerOf(opts))
	if err != nil {
		return err
	}
	return t.createLocked(gvr, o, ns)
}

func (t *tracker) createLocked(gvr schema.GroupVersionResource, o runtime.Object, ns string) error {
	m, err := meta.Accessor(o)
	if err != nil {
		return err
	}
	version := t.history.nextVersion()
	if m.GetUID() == "" {
		m.SetUID(types.UID(fmt.Sprintf("uid-%d", version)))
	}
	if created := m.GetCreationTimestamp(); created.IsZero() {
		m.SetCreationTimestamp(metav1.NewTime(t.now().Truncate(time.Second)))
	}
	m.SetGeneration(1)
	m.SetResourceVersion(strconv.Itoa(version))
	if ns != "" && m.GetNamespace() == "" {
		m.SetNamespace(ns)
	}
	return t.put(gvr, o, true)
}

// load stores an object as it was found elsewhere, with its UID, generation and times. An object without a UID is new.
func (t *tracker) load(gvr schema.GroupVersionResource, o runtime.Object) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	o.GetObjectKind().SetGroupVersionKind(t.kinds[gvr])
	m := mustAccess(o)
	if t.types != nil && m.GetLabels()[naming.LabelManagedBy] == naming.ManagedBy && !neverApplied[gvr.Resource] {
		owned, err := t.ownSpec(gvr, o)
		if err != nil {
			return err
		}
		m.SetManagedFields(owned)
	}
	if m.GetUID() == "" {
		return t.createLocked(gvr, o, m.GetNamespace())
	}
	t.history.continueAfter(m.GetResourceVersion()) // new objects get their UIDs by the version, and these may be taken
	m.SetResourceVersion(strconv.Itoa(t.history.nextVersion()))
	return t.put(gvr, o, true)
}

// ownSpec returns managed fields by which the operator has applied the spec of an object, so that its next apply can
// remove parts of it. Labels, annotations and the replicas of Deployments may be somebody else's.
func (t *tracker) ownSpec(gvr schema.GroupVersionResource, o runtime.Object) ([]metav1.ManagedFieldsEntry, error) {
	spec := withoutFields(o, []string{"status", "metadata", "spec.template.metadata"})
	if gvr.Resource == "deployments" {
		unstructured.RemoveNestedField(spec, "spec", "replicas")
	}
	spec["metadata"] = map[string]any{"name": mustAccess(o).GetName()}
	fields, err := t.newFieldManager(gvr)
	if err != nil {
		return nil, err
	}
	empty, err := t.newObject(gvr)
	if err != nil {
		return nil, err
	}
	applied, err := fields.Apply(empty, &unstructured.Unstructured{Object: spec}, naming.FieldManager, true)
	if err != nil {
		return nil, fmt.Errorf("own the spec of %s %s: %w", gvr.Resource, mustAccess(o).GetName(), err)
	}
	return mustAccess(applied).GetManagedFields(), nil
}

// Update implements testing.ObjectTracker.
func (t *tracker) Update(
	gvr schema.GroupVersionResource, o runtime.Object, ns string, opts ...metav1.UpdateOptions,
) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	live, err := t.storedObject(gvr, ns, o)
	if err != nil {
		return err
	}
	if a, b := mustAccess(o).GetUID(), mustAccess(live).GetUID(); a != "" && a != b {
		return newConflict(gvr, mustAccess(o).GetName(),
			fmt.Sprintf("Precondition failed: UID in precondition: %s, UID in object meta: %s", a, b))
	}
	if o, err = t.withManagedFields(gvr, live, o, fieldManagerOf(opts)); err != nil {
		return err
	}
	return t.replaceLocked(gvr, ns, live, o)
}

// Patch implements testing.ObjectTracker. The object is already patched.
func (t *tracker) Patch(
	gvr schema.GroupVersionResource, o runtime.Object, ns string, opts ...metav1.PatchOptions,
) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	live, err := t.storedObject(gvr, ns, o)
	if err != nil {
		return err
	}
	if o, err = t.withManagedFields(gvr, live, o, fieldManagerOf(opts)); err != nil {
		return err
	}
	return t.replaceLocked(gvr, ns, live, o)
}

// Apply implements testing.ObjectTracker with server-side apply.
func (t *tracker) Apply(
	gvr schema.GroupVersionResource, o runtime.Object, ns string, opts ...metav1.PatchOptions,
) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, err := meta.Accessor(o)
	if err != nil {
		return err
	}
	live, err := t.get(gvr, ns, m.GetName())
	exists := err == nil
	if !exists && m.GetUID() != "" {
		return newConflict(gvr, m.GetName(), fmt.Sprintf("uid mismatch: the provided object specified uid %s, "+
			"and no existing object was found", m.GetUID()))
	}
	if !exists && !apierrors.IsNotFound(err) {
		return err
	}
	if !exists {
		if live, err = t.newObject(gvr); err != nil {
			return err
		}
	}
	fields, err := t.newFieldManager(gvr)
	if err != nil {
		return err
	}
	force := len(opts) > 0 && opts[0].Force != nil && *opts[0].Force
	applied, err := fields.Apply(live.DeepCopyObject(), o, fieldManagerOf(opts), force)
	if err != nil {
		return err
	}
	if exists {
		return t.replaceLocked(gvr, ns, live, applied)
	}
	if err := t.validateOwners(gvr, applied); err != nil {
		return err
	}
	return t.createLocked(gvr, applied, ns)
}

// updateStatus replaces only the status.
func (t *tracker) updateStatus(action testing.UpdateActionImpl) (bool, runtime.Object, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	gvr, ns := action.Resource, action.Namespace
	live, err := t.storedObject(gvr, ns, action.Object)
	if err != nil {
		return true, nil, err
	}
	next := live.DeepCopyObject()
	next.GetObjectKind().SetGroupVersionKind(t.kinds[gvr])
	if err := copyStatus(action.Object, next); err != nil {
		return true, nil, err
	}
	m, n := mustAccess(action.Object), mustAccess(next)
	n.SetResourceVersion(m.GetResourceVersion())
	if err := t.replaceLocked(gvr, ns, live, next); err != nil {
		return true, nil, err
	}
	written, err := t.get(gvr, ns, m.GetName())
	if err != nil {
		return true, nil, err
	}
	return true, written.DeepCopyObject(), nil
}

// copyStatus copies the status between two objects of a kind, like a request in JSON, which cuts times to seconds.
func copyStatus(from, to runtime.Object) error {
	status := func(o runtime.Object) reflect.Value { return reflect.ValueOf(o).Elem().FieldByName("Status") }
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(status(from).Addr().Interface())
	if err != nil {
		return err
	}
	status(to).SetZero()
	return runtime.DefaultUnstructuredConverter.FromUnstructured(content, status(to).Addr().Interface())
}

// replaceLocked stores a new version of an object unless nothing has changed.
func (t *tracker) replaceLocked(gvr schema.GroupVersionResource, ns string, live, o runtime.Object) error {
	was, is := mustAccess(live), mustAccess(o)
	if v := is.GetResourceVersion(); v != "" && v != was.GetResourceVersion() {
		return newConflict(gvr, is.GetName(),
			"the object has been modified; please apply your changes to the latest version and try again")
	}
	if uid := is.GetUID(); uid != "" && uid != was.GetUID() {
		return t.invalidError(gvr, o, "uid", uid, "field is immutable")
	}
	if err := t.validateOwners(gvr, o); err != nil {
		return err
	}
	is.SetUID(was.GetUID())
	is.SetCreationTimestamp(was.GetCreationTimestamp())
	is.SetDeletionTimestamp(was.GetDeletionTimestamp())
	is.SetResourceVersion(was.GetResourceVersion())
	is.SetGeneration(was.GetGeneration())
	if equality.Semantic.DeepEqual(withoutFieldTimes(live), withoutFieldTimes(o)) {
		return nil
	}
	if is.GetDeletionTimestamp() != nil && len(is.GetFinalizers()) == 0 {
		return t.remove(gvr, ns, is.GetName())
	}
	if !haveSameSpec(live, o) {
		is.SetGeneration(was.GetGeneration() + 1)
	}
	is.SetResourceVersion(strconv.Itoa(t.history.nextVersion()))
	return t.put(gvr, o, false)
}

// Delete implements testing.ObjectTracker.
func (t *tracker) Delete(gvr schema.GroupVersionResource, ns, name string, opts ...metav1.DeleteOptions) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	live, err := t.get(gvr, ns, name)
	if err != nil {
		return err
	}
	m := mustAccess(live)
	if len(opts) > 0 && opts[0].Preconditions != nil {
		p := opts[0].Preconditions
		if p.UID != nil && *p.UID != m.GetUID() {
			return newConflict(gvr, name,
				fmt.Sprintf("Precondition failed: UID in precondition: %s, UID in object meta: %s", *p.UID, m.GetUID()))
		}
		if p.ResourceVersion != nil && *p.ResourceVersion != m.GetResourceVersion() {
			return newConflict(gvr, name, fmt.Sprintf("Precondition failed: ResourceVersion in precondition: "+
				"%s, ResourceVersion in object meta: %s", *p.ResourceVersion, m.GetResourceVersion()))
		}
	}
	grace, orphans := t.gracePeriod(live, opts), t.graceful && len(opts) > 0 && opts[0].PropagationPolicy != nil &&
		*opts[0].PropagationPolicy == metav1.DeletePropagationOrphan
	if len(m.GetFinalizers()) == 0 && grace == 0 && !orphans {
		return t.remove(gvr, ns, name)
	}
	if m.GetDeletionTimestamp() != nil {
		return nil
	}
	ending := live.DeepCopyObject()
	m = mustAccess(ending)
	at := metav1.NewTime(t.now().Truncate(time.Second).Add(grace))
	m.SetDeletionTimestamp(&at)
	if orphans {
		m.SetFinalizers(append(m.GetFinalizers(), metav1.FinalizerOrphanDependents))
	}
	m.SetGeneration(m.GetGeneration() + 1)
	m.SetResourceVersion(strconv.Itoa(t.history.nextVersion()))
	return t.put(gvr, ending, false)
}

// defaultGrace is the grace period of pods that specify none.
const defaultGrace = 30 * time.Second

// gracePeriod returns how long an object has to stop. Only pods on a node have a grace period.
func (t *tracker) gracePeriod(o runtime.Object, opts []metav1.DeleteOptions) time.Duration {
	p, ok := o.(*corev1.Pod)
	if !ok || !t.graceful || p.Spec.NodeName == "" || p.Status.Phase == corev1.PodFailed {
		return 0
	}
	if len(opts) > 0 && opts[0].GracePeriodSeconds != nil {
		return time.Duration(*opts[0].GracePeriodSeconds) * time.Second
	}
	if s := p.Spec.TerminationGracePeriodSeconds; s != nil {
		return time.Duration(*s) * time.Second
	}
	return defaultGrace
}

// storedObject returns the stored version of an object.
func (t *tracker) storedObject(gvr schema.GroupVersionResource, ns string, o runtime.Object) (runtime.Object, error) {
	m, err := meta.Accessor(o)
	if err != nil {
		return nil, err
	}
	return t.get(gvr, ns, m.GetName())
}

func (t *tracker) newObject(gvr schema.GroupVersionResource) (runtime.Object, error) {
	o, err := t.scheme.New(t.kinds[gvr])
	if err != nil {
		return nil, err
	}
	o.GetObjectKind().SetGroupVersionKind(t.kinds[gvr])
	return o, nil
}

// withManagedFields records which manager wrote which fields, so that server-side apply can detect conflicts.
func (t *tracker) withManagedFields(
	gvr schema.GroupVersionResource, live, o runtime.Object, manager string,
) (runtime.Object, error) {
	o = o.DeepCopyObject()
	if t.types == nil || neverApplied[gvr.Resource] {
		return o, nil
	}
	o.GetObjectKind().SetGroupVersionKind(t.kinds[gvr])
	if live == nil {
		var err error
		if live, err = t.newObject(gvr); err != nil {
			return nil, err
		}
	}
	fields, err := t.newFieldManager(gvr)
	if err != nil {
		return nil, err
	}
	return fields.Update(live.DeepCopyObject(), o, manager)
}

// neverApplied lists resources that are never written by server-side apply. Their managed fields are not
// tracked.
var neverApplied = map[string]bool{
	"pods": true, "persistentvolumeclaims": true, "persistentvolumes": true, "nodes": true,
}

func (t *tracker) newFieldManager(gvr schema.GroupVersionResource) (*managedfields.FieldManager, error) {
	if t.types == nil {
		return nil, fmt.Errorf("no server-side apply of %s here", gvr.Resource)
	}
	gvk := t.kinds[gvr]
	return managedfields.NewDefaultFieldManager(t.types(), t.scheme, noDefaults{}, t.scheme, gvk,
		gvk.GroupVersion(), "", nil)
}

type noDefaults struct{}

func (noDefaults) Default(runtime.Object) {}

// validateOwners refuses a second controller, like Kubernetes.
func (t *tracker) validateOwners(gvr schema.GroupVersionResource, o runtime.Object) error {
	m, controllers := mustAccess(o), 0
	for _, ref := range m.GetOwnerReferences() {
		if ref.Controller != nil && *ref.Controller {
			controllers++
		}
	}
	if controllers < 2 {
		return nil
	}
	return t.invalidError(gvr, o, "ownerReferences", m.GetOwnerReferences(),
		"Only one reference can have Controller set to true")
}

func (t *tracker) invalidError(
	gvr schema.GroupVersionResource, o runtime.Object, name string, value any, why string,
) error {
	return apierrors.NewInvalid(t.kinds[gvr].GroupKind(), mustAccess(o).GetName(), field.ErrorList{
		field.Invalid(field.NewPath("metadata", name), value, why),
	})
}

func newConflict(gvr schema.GroupVersionResource, name, why string) error {
	return apierrors.NewConflict(gvr.GroupResource(), name, fmt.Errorf("%s", why))
}

// fieldManagerOf returns the field manager of a request.
func fieldManagerOf[T metav1.CreateOptions | metav1.UpdateOptions | metav1.PatchOptions](opts []T) string {
	name := ""
	if len(opts) > 0 {
		switch o := any(opts[0]).(type) {
		case metav1.CreateOptions:
			name = o.FieldManager
		case metav1.UpdateOptions:
			name = o.FieldManager
		case metav1.PatchOptions:
			name = o.FieldManager
		}
	}
	if name == "" {
		return "somebody"
	}
	return name
}

func mustAccess(o runtime.Object) metav1.Object {
	m, err := meta.Accessor(o)
	if err != nil {
		panic(err) // objects of both schemes have metadata
	}
	return m
}

// withoutFieldTimes returns an object without the times of its managed fields.
func withoutFieldTimes(o runtime.Object) runtime.Object {
	if len(mustAccess(o).GetManagedFields()) == 0 {
		return o
	}
	o = o.DeepCopyObject()
	m := mustAccess(o)
	entries := m.GetManagedFields()
	for i := range entries {
		entries[i].Time = nil
	}
	m.SetManagedFields(entries)
	return o
}

// haveSameSpec reports whether two objects of a kind differ in nothing but their metadata and status.
func haveSameSpec(a, b runtime.Object) bool {
	x, y := reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem()
	for i := range x.NumField() {
		switch x.Type().Field(i).Name {
		case "TypeMeta", "ObjectMeta", "Status":
			continue
		}
		if !equality.Semantic.DeepEqual(x.Field(i).Interface(), y.Field(i).Interface()) {
			return false
		}
	}
	return true
}

func withoutFields(o runtime.Object, paths []string) map[string]any {
	u, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		panic(err) // both schemes contain only structs
	}
	for _, path := range paths {
		unstructured.RemoveNestedField(u, strings.Split(path, ".")...)
	}
	return u
}
