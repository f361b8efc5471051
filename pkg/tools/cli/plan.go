// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

// SpecEdit is an edit of a spec. It is a manifest that replaces the spec, a JSON merge patch of the cluster, or
// neither.
type SpecEdit struct {
	Manifest *v1alpha1.CellCluster
	Patch    []byte
}

// ReadManifest returns the only CellCluster in some YAML documents. It refuses unknown fields.
func ReadManifest(r io.Reader) (*v1alpha1.CellCluster, error) {
	var found *v1alpha1.CellCluster
	for documents := utilyaml.NewYAMLReader(bufio.NewReader(r)); ; {
		text, err := documents.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		var kind metav1.TypeMeta
		if err == nil {
			err = yaml.Unmarshal(text, &kind)
		}
		switch {
		case err != nil:
			return nil, err
		case kind.Kind != v1alpha1.Kind:
		case found != nil:
			return nil, errors.New("there is more than one CellCluster; plan one at a time")
		default:
			found = &v1alpha1.CellCluster{}
			if err := yaml.UnmarshalStrict(text, found); err != nil {
				return nil, err
			}
		}
	}
	if found == nil {
		return nil, errors.New("there is no CellCluster")
	}
	return found, nil
}

// ParseAssignments turns assignments such as spec.store.replicas=5 into a JSON merge patch. The values are YAML.
func ParseAssignments(assignments []string) ([]byte, error) {
	all := []byte("{}")
	for _, a := range assignments {
		path, text, _ := strings.Cut(a, "=")
		fields := strings.Split(path, ".")
		if text == "" || fields[0] != "spec" || len(fields) < 2 {
			return nil, fmt.Errorf("%q does not set a field of the spec; write it like spec.store.replicas=5", a)
		}
		var value any
		if err := yaml.Unmarshal([]byte(text), &value); err != nil {
			return nil, fmt.Errorf("the value of %s: %w", path, err)
		}
		for i := len(fields) - 1; i >= 0; i-- {
			value = map[string]any{fields[i]: value}
		}
		patch, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		if all, err = jsonpatch.MergeMergePatches(all, patch); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// PlanOf returns what the operator would do after an edit of a captured cluster. The API server checks the edit if
// clients.Cells is set, and stores nothing. If it refuses the edit, its error is returned. Without the right to ask it,
// the plan is made all the same, and says so.
func PlanOf(ctx context.Context, clients capture.Clients, c *capture.Capture, edit SpecEdit) (*plan.Plan, error) {
	if edit.Manifest == nil && edit.Patch == nil {
		return plan.Make(ctx, c, c.Cluster)
	}
	unchecked := "the spec as given, which no API server has checked"
	edited, err := edit.applyTo(c.Cluster)
	if err != nil {
		return nil, err
	}
	if clients.Cells != nil {
		checked, err := edit.dryRun(ctx, clients, c.Cluster, edited)
		switch {
		case err == nil:
			edited, unchecked = checked, ""
		case apierrors.IsForbidden(err):
			unchecked = "the spec as given; the API server checks it only for those who may change cellclusters: " +
				err.Error()
		case apierrors.IsNotFound(err): // the namespace, which a new cluster may bring along
			unchecked = "the spec as given; the API server cannot check it yet: " + err.Error()
		default:
			return nil, err
		}
	}
	p, err := plan.Make(ctx, c, edited)
	if err == nil && unchecked != "" {
		p.RestsOn = append(p.RestsOn, unchecked)
	}
	return p, err
}

// applyTo returns a copy of a cluster with the edit.
func (e SpecEdit) applyTo(live *v1alpha1.CellCluster) (*v1alpha1.CellCluster, error) {
	next := live.DeepCopy()
	if e.Manifest != nil {
		next.Spec = *e.Manifest.Spec.DeepCopy()
		if next.Annotations == nil {
			next.Annotations = map[string]string{}
		}
		maps.Copy(next.Annotations, e.Manifest.Annotations)
		return next, nil
	}
	before, err := json.Marshal(live)
	if err != nil {
		return nil, err
	}
	after, err := jsonpatch.MergePatch(before, e.Patch)
	if err != nil {
		return nil, err
	}
	next = &v1alpha1.CellCluster{}
	return next, yaml.UnmarshalStrict(after, next)
}

// dryRun returns the edited cluster as Kubernetes would store it. live has no UID if the cluster does not exist yet.
func (e SpecEdit) dryRun(
	ctx context.Context, clients capture.Clients, live, edited *v1alpha1.CellCluster,
) (*v1alpha1.CellCluster, error) {
	cells, all := clients.Cells.DeepfabricV1alpha1().CellClusters(live.Namespace), []string{metav1.DryRunAll}
	switch {
	case live.UID == "":
		return cells.Create(ctx, edited, metav1.CreateOptions{DryRun: all, FieldManager: fieldManager})
	case e.Manifest != nil:
		return cells.Update(ctx, edited, metav1.UpdateOptions{DryRun: all, FieldManager: fieldManager})
	}
	return cells.Patch(ctx, live.Name, types.MergePatchType, e.Patch, metav1.PatchOptions{
		DryRun: all, FieldManager: fieldManager,
	})
}
