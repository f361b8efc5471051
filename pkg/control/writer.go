// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/lru"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// writer writes the objects of one kind.
type writer[T Object] struct {
	kind        metav1.TypeMeta
	client      func(namespace string) client[T]
	consistency *ConsistencyTracker
	// specReset is the spec of a merge patch that clears fields which others have set and which are invalid
	// together with the operator's. Apply alone cannot clear them. Nil if the kind has no such fields.
	specReset map[string]any
	// checkVersion makes Apply fail unless live is the latest version, since want was decided from it.
	// Otherwise an operator that was suspended could reset a replica count after it resumes.
	checkVersion bool
	// keep preserves fields, such as replicas, of a live object that was missing from the cache when want was
	// decided. Nil if there are none.
	keep func(want, live T) T
	// upToDate caches by UID which version of an object was found to match what is wanted.
	upToDate *lru.Cache
}

// upToDateVersion is a version of an object that matches the wanted object with this hash.
type upToDateVersion struct{ version, hash string }

// upToDateCacheSize limits the entries of upToDate. It is enough for thousands of clusters.
const upToDateCacheSize = 16384

func newWriter[T Object](
	consistency *ConsistencyTracker, kind metav1.TypeMeta, client func(string) client[T],
) *writer[T] {
	return &writer[T]{kind: kind, client: client, consistency: consistency, upToDate: lru.New(upToDateCacheSize)}
}

// ConflictError reports that an object of another owner has a name that the cluster needs.
type ConflictError struct {
	Kind, Name string
	Cause      string
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("%s %s exists but does not belong to this cluster (%s); "+
		"delete it, or give the CellCluster another name", e.Kind, e.Name, e.Cause)
}

// Apply implements Applier.
func (w *writer[T]) Apply(ctx context.Context, want, live T) (bool, error) {
	// In a settled cluster, this hash is all that is computed for each object.
	hash := desired.Hash(want)
	var none T
	drifted := false // changed by somebody else since the last apply
	if live != none {
		if err := w.checkOwner(want, live); err != nil {
			return false, err
		}
		if drifted = live.GetAnnotations()[naming.AnnotationAppliedHash] == hash; drifted &&
			w.isUpToDate(want, live, hash) {
			return false, nil
		}
	}
	changedBy := ""
	if drifted && w.consistency.isOftenCorrected(w.kind.Kind, live) {
		changedBy = w.lastForeignManager(ctx, live)
	}
	body, err := w.encodeApply(want, live, hash)
	if err != nil {
		return false, err
	}
	// An object that is known to be ours is corrected by force. An object that is not in the cache may be
	// foreign, so the first attempt only creates.
	written, err := w.sendApply(ctx, want, body, live != none)
	if apierrors.IsConflict(err) && live == none {
		written, err = w.overwriteIfOwned(ctx, want, hash, err)
	}
	if apierrors.IsInvalid(err) && live == none {
		err = w.explainInvalid(ctx, want, err)
	}
	if apierrors.IsInvalid(err) && live != none && w.specReset != nil {
		written, err = w.resetAndApply(ctx, want, live, body, err)
	}
	if err != nil {
		return false, fmt.Errorf("apply %s %s: %w", w.kind.Kind, want.GetName(), err)
	}
	w.consistency.wroteAt(w.kind.Kind, written)
	// Otherwise something changes the object on admission, and correcting it again is futile.
	if drifted && isDerivative(want, written) {
		w.consistency.recordCorrection(w.kind.Kind, written, changedBy)
	}
	return true, nil
}

// isUpToDate reports whether live matches want. It compares each version of an object only once.
func (w *writer[T]) isUpToDate(want, live T, hash string) bool {
	current := upToDateVersion{live.GetResourceVersion(), hash}
	if seen, ok := w.upToDate.Get(live.GetUID()); ok && seen == current {
		return true
	}
	if !isDerivative(want, live) {
		return false
	}
	if current.version != "" {
		w.upToDate.Add(live.GetUID(), current)
	}
	return true
}

func (w *writer[T]) sendApply(ctx context.Context, want T, body []byte, force bool) (T, error) {
	return w.client(want.GetNamespace()).Patch(ctx, want.GetName(), types.ApplyPatchType, body,
		metav1.PatchOptions{FieldManager: naming.FieldManager, Force: &force})
}

// resetAndApply clears the fields that made an apply invalid, and applies again.
func (w *writer[T]) resetAndApply(ctx context.Context, want, live T, body []byte, cause error) (T, error) {
	var none T
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": live.GetUID(), "resourceVersion": live.GetResourceVersion()},
		"spec":     w.specReset,
	})
	if err != nil {
		return none, fmt.Errorf("encode the fix for %q: %w", cause, err)
	}
	_, err = w.client(want.GetNamespace()).Patch(ctx, want.GetName(), types.MergePatchType, patch, metav1.PatchOptions{
		FieldManager: naming.FieldManager,
	})
	if err != nil {
		return none, fmt.Errorf("%w (and fixing that failed: %w)", cause, err)
	}
	if w.checkVersion {
		if body, err = w.dropResourceVersion(body); err != nil {
			return none, err
		}
	}
	return w.sendApply(ctx, want, body, true)
}

// dropResourceVersion removes the version from a request body, after a patch of the same object has changed
// the version.
func (w *writer[T]) dropResourceVersion(body []byte) ([]byte, error) {
	var object map[string]any
	if err := json.Unmarshal(body, &object); err != nil {
		return nil, fmt.Errorf("encode %s again: %w", w.kind.Kind, err)
	}
	delete(object["metadata"].(map[string]any), "resourceVersion")
	return json.Marshal(object)
}

// overwriteIfOwned reads the object that caused a conflict, and overwrites it if it is ours.
func (w *writer[T]) overwriteIfOwned(ctx context.Context, want T, hash string, cause error) (T, error) {
	var none T
	live, err := w.client(want.GetNamespace()).Get(ctx, want.GetName(), metav1.GetOptions{})
	if err != nil {
		return none, fmt.Errorf("find the cause of %q: %w", cause, err)
	}
	if err := w.checkOwner(want, live); err != nil {
		return none, err
	}
	if w.keep != nil {
		want = w.keep(want, live)
		hash = desired.Hash(want)
	}
	body, err := w.encodeApply(want, live, hash)
	if err != nil {
		return none, err
	}
	return w.sendApply(ctx, want, body, true)
}

// explainInvalid returns a ConflictError if a foreign object of the same name caused the refusal, and
// otherwise the refusal itself. Kubernetes answers Invalid if an object would get two controllers.
func (w *writer[T]) explainInvalid(ctx context.Context, want T, cause error) error {
	live, err := w.client(want.GetNamespace()).Get(ctx, want.GetName(), metav1.GetOptions{})
	if err != nil {
		return cause
	}
	if err := w.checkOwner(want, live); err != nil {
		return err
	}
	return cause
}

func (w *writer[T]) checkOwner(want, live T) error {
	mine, theirs := metav1.GetControllerOfNoCopy(want), metav1.GetControllerOfNoCopy(live)
	if mine == nil || (theirs != nil && mine.UID == theirs.UID) {
		return nil
	}
	if theirs == nil && isOrphan(want, live) {
		return nil
	}
	cause := "it has no owner"
	if theirs != nil {
		cause = fmt.Sprintf("its owner is %s %s with UID %s", theirs.Kind, theirs.Name, theirs.UID)
	}
	return &ConflictError{Kind: w.kind.Kind, Name: want.GetName(), Cause: cause}
}

// isOrphan reports whether the operator created an ownerless object for a cluster of this name. Its owner
// reference was removed by hand, or its owner was deleted without it.
func isOrphan(want, live metav1.Object) bool {
	for _, label := range []string{naming.LabelManagedBy, naming.LabelInstance} {
		if live.GetLabels()[label] != want.GetLabels()[label] {
			return false
		}
	}
	return live.GetAnnotations()[naming.AnnotationAppliedHash] != ""
}

// absentVersion makes an apply fail with a conflict if the object exists, so that it can only create.
const absentVersion = "1"

// encodeApply returns the body of an apply request, with the hash of want in an annotation. If live is known,
// the body carries its UID, since another object may have taken its name.
func (w *writer[T]) encodeApply(want, live T, hash string) ([]byte, error) {
	text, err := json.Marshal(want)
	if err != nil {
		return nil, fmt.Errorf("encode %s %s: %w", w.kind.Kind, want.GetName(), err)
	}
	var object map[string]any
	if err := json.Unmarshal(text, &object); err != nil {
		return nil, fmt.Errorf("encode %s %s: %w", w.kind.Kind, want.GetName(), err)
	}
	delete(object, "status")
	object["apiVersion"], object["kind"] = w.kind.APIVersion, w.kind.Kind
	meta := object["metadata"].(map[string]any)
	annotations, _ := meta["annotations"].(map[string]any)
	if annotations == nil {
		annotations = map[string]any{}
		meta["annotations"] = annotations
	}
	annotations[naming.AnnotationAppliedHash] = hash
	var none T
	if live != none {
		meta["uid"] = live.GetUID()
		if w.checkVersion {
			meta["resourceVersion"] = live.GetResourceVersion()
		}
	} else {
		meta["resourceVersion"] = absentVersion
	}
	return json.Marshal(object)
}

// Delete implements Applier and Patcher.
func (w *writer[T]) Delete(ctx context.Context, seen T) error {
	uid, version := seen.GetUID(), seen.GetResourceVersion()
	err := w.client(seen.GetNamespace()).Delete(ctx, seen.GetName(), metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &uid, ResourceVersion: &version},
	})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete %s %s: %w", w.kind.Kind, seen.GetName(), err)
	}
	w.consistency.recordDeletion(w.kind.Kind, seen)
	return nil
}

// PatchMetadata implements Patcher.
func (w *writer[T]) PatchMetadata(ctx context.Context, seen T, m Metadata) error {
	meta := map[string]any{"uid": seen.GetUID()}
	if m.IfUnchanged {
		meta["resourceVersion"] = seen.GetResourceVersion()
	}
	if m.Labels != nil {
		meta["labels"] = m.Labels
	}
	if m.Annotations != nil {
		meta["annotations"] = m.Annotations
	}
	if m.OwnerReferences != nil {
		meta["ownerReferences"] = m.OwnerReferences
	}
	body, err := json.Marshal(map[string]any{"metadata": meta})
	if err != nil {
		return fmt.Errorf("encode metadata of %s %s: %w", w.kind.Kind, seen.GetName(), err)
	}
	written, err := w.client(seen.GetNamespace()).Patch(ctx, seen.GetName(), types.MergePatchType, body,
		metav1.PatchOptions{FieldManager: naming.FieldManager})
	if apierrors.IsNotFound(err) || (apierrors.IsInvalid(err) && strings.Contains(err.Error(), "metadata.uid")) {
		// Deleted or replaced meanwhile.
		err = apierrors.NewConflict(schema.GroupResource{Resource: w.kind.Kind}, seen.GetName(), err)
	}
	if err != nil {
		return fmt.Errorf("patch metadata of %s %s: %w", w.kind.Kind, seen.GetName(), err)
	}
	w.consistency.wroteAt(w.kind.Kind, written)
	return nil
}
