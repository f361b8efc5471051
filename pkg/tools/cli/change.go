// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// Change is what a command is about to change, and what follows from it.
type Change struct {
	// Effect says what happens as a whole.
	Effect string `json:"effect"`
	// Next is what the operator does first once the change is made.
	Next  string `json:"next"`
	Edits []Edit `json:"edits"`
	// Notes say what may keep the change from having its effect.
	Notes []string `json:"notes,omitempty"`

	after *capture.Capture
}

// Plan returns everything that the operator does once the change is made.
func (c *Change) Plan(ctx context.Context) (*plan.Plan, error) {
	return plan.Make(ctx, c.after, c.after.Cluster)
}

// Edit changes one object.
type Edit struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Patch is a JSON merge patch. It contains the UID of the object that was seen, so it changes no other.
	Patch json.RawMessage `json:"patch"`
}

// object is a pointer to a Kubernetes object of type T.
type object[T any] interface {
	*T
	metav1.Object
	runtime.Object
}

// edit changes an object of a capture, and returns the same change for Kubernetes.
func edit[T any, P object[T]](o P, change func(P)) (Edit, error) {
	before, err := json.Marshal(o)
	if err != nil {
		return Edit{}, err
	}
	change(o)
	after, err := json.Marshal(o)
	if err != nil {
		return Edit{}, err
	}
	patch, err := jsonpatch.CreateMergePatch(before, after)
	if err != nil {
		return Edit{}, err
	}
	ours, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": o.GetUID()}})
	if err != nil {
		return Edit{}, err
	}
	if patch, err = jsonpatch.MergeMergePatches(ours, patch); err != nil {
		return Edit{}, err
	}
	return Edit{Kind: kindOf(o), Namespace: o.GetNamespace(), Name: o.GetName(), Patch: patch}, nil
}

// kindOf returns the kind of an object that commands edit.
func kindOf(o runtime.Object) string {
	switch o.(type) {
	case *v1alpha1.CellCluster:
		return v1alpha1.Kind
	case *appsv1.StatefulSet:
		return "StatefulSet"
	case *appsv1.Deployment:
		return "Deployment"
	case *corev1.PersistentVolumeClaim:
		return "PersistentVolumeClaim"
	}
	return fmt.Sprintf("%T", o)
}

// newChange returns a change from the edits that were made to a capture.
func newChange(ctx context.Context, after *capture.Capture, version, effect string, edits ...Edit) (*Change, error) {
	next, err := nextStep(ctx, after)
	if err != nil {
		return nil, err
	}
	return &Change{Effect: effect, Next: next, Edits: edits, Notes: Notes(after, version), after: after}, nil
}

// WriteText writes what is about to happen.
func (c *Change) WriteText(w io.Writer) error {
	text := c.Effect
	if c.Next != nothingToDo+"." { // Kubernetes carries out some changes without the operator
		text += "\nFirst step: " + c.Next
	}
	if _, err := fmt.Fprintln(w, text); err != nil {
		return err
	}
	plan.WriteList(w, "Notes", c.Notes)
	return nil
}

// Apply makes the change. It stops at the first error.
func (c *Change) Apply(ctx context.Context, clients capture.Clients) error {
	for _, e := range c.Edits {
		if err := e.apply(ctx, clients); err != nil {
			return fmt.Errorf("change %s %s: %w", e.Kind, e.Name, err)
		}
	}
	return nil
}

// fieldManager is the name of this program in managed fields.
const fieldManager = "kubectl-cell"

func (e *Edit) apply(ctx context.Context, clients capture.Clients) error {
	o := metav1.PatchOptions{FieldManager: fieldManager}
	var err error
	switch e.Kind {
	case v1alpha1.Kind:
		_, err = clients.Cells.DeepfabricV1alpha1().CellClusters(e.Namespace).Patch(ctx, e.Name,
			types.MergePatchType, e.Patch, o)
	case "StatefulSet":
		_, err = clients.Kube.AppsV1().StatefulSets(e.Namespace).Patch(ctx, e.Name, types.MergePatchType, e.Patch, o)
	case "Deployment":
		_, err = clients.Kube.AppsV1().Deployments(e.Namespace).Patch(ctx, e.Name, types.MergePatchType, e.Patch, o)
	case "PersistentVolumeClaim":
		_, err = clients.Kube.CoreV1().PersistentVolumeClaims(e.Namespace).Patch(ctx, e.Name,
			types.MergePatchType, e.Patch, o)
	default:
		err = fmt.Errorf("%s is no kind that this program edits", e.Kind)
	}
	return err
}
