// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// drifts are changes that people make to the operator's objects, by kind. They are JSON patches if they begin
// with a bracket, and merge patches otherwise.
var drifts = map[string][]string{
	"StatefulSet": {
		`{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":1}}}}`,
		`{"spec":{"updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":1}}}}`,
	},
	"Deployment": {
		`{"spec":{"template":{"spec":{"containers":[{"name":"proxy","image":"other"}]}}}}`,
	},
	"Service": {
		`{"spec":{"selector":{"app.kubernetes.io/instance":"other"}}}`,
		`[{"op":"replace","path":"/spec/ports/0/targetPort","value":1}]`,
	},
	"ConfigMap": {`{"data":{"pd":"nonsense"}}`, `{"data":null}`},
	"PodDisruptionBudget": {
		`{"spec":{"maxUnavailable":"100%","minAvailable":null}}`, `{"spec":{"minAvailable":1,"maxUnavailable":null}}`,
	},
	"HorizontalPodAutoscaler": {`{"spec":{"maxReplicas":50}}`},
	"NetworkPolicy": {
		`[{"op":"add","path":"/spec/ingress/0/from/-","value":{"namespaceSelector":{}}}]`, `{"spec":{"ingress":[{}]}}`,
	},
}

// commonDrifts are applied to objects of every kind.
var commonDrifts = []string{
	`{"metadata":{"labels":{"app.kubernetes.io/managed-by":null}}}`,
	`{"metadata":{"labels":{"app.kubernetes.io/component":"other"}}}`,
	`{"metadata":{"ownerReferences":null}}`,
	`{"metadata":{"annotations":{"cell.deepfabric.com/applied-hash":null}}}`,
}

// The operator reverts changes to a cluster's objects, and recreates deleted ones.
func TestDriftIsReverted(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createCluster(t, ns, minimalManifest, set("spec.proxy.autoscaling", "{minReplicas: 2, maxReplicas: 4}"))
	awaitReady(t, ns, "demo")
	o.awaitQuiet(t)
	objects := ownedObjects(t, ns, "demo")
	found := map[string]bool{}
	for _, x := range objects {
		found[x.kind] = true
	}
	require.Len(t, found, len(ownedKinds), "kinds of objects of a cluster: %v", found)
	for _, x := range objects {
		patches := slices.Concat(drifts[x.kind], commonDrifts)
		if x.GetLabels()[naming.LabelComponent] == "" { // it belongs to the whole cluster
			patches = slices.DeleteFunc(patches, func(p string) bool { return strings.Contains(p, "component") })
		}
		for _, patch := range patches {
			patched, err := resourceClient(x.kind, ns).Patch(t.Context(), x.GetName(), patchType(patch), []byte(patch),
				metav1.PatchOptions{FieldManager: "somebody"})
			require.NoError(t, err, "%s %s: %s", x.kind, x.GetName(), patch)
			require.NotEqual(t, comparableFields(&x.Unstructured, false), comparableFields(patched, false),
				"%s %s: %s changes nothing", x.kind, x.GetName(), patch)
			awaitRestored(t, x, false, "after "+patch)
		}
	}
	contested := func(c *v1alpha1.CellCluster) bool {
		degraded := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionDegraded)
		return degraded != nil && degraded.Reason == v1alpha1.ReasonContested
	}
	awaitCluster(t, ns, "demo", "says that somebody contests its objects", contested)
	for _, x := range objects {
		require.NoError(t, resourceClient(x.kind, ns).Delete(t.Context(), x.GetName(), metav1.DeleteOptions{}))
		awaitRestored(t, x, true, "after it was deleted")
	}
	awaitCluster(t, ns, "demo", "serves", func(c *v1alpha1.CellCluster) bool {
		return meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ConditionAvailable)
	})
}

func patchType(patch string) types.PatchType {
	if strings.HasPrefix(patch, "[") {
		return types.JSONPatchType
	}
	return types.MergePatchType
}

// awaitRestored waits until an object is as it was.
func awaitRestored(t *testing.T, x object, deleted bool, when string) {
	t.Helper()
	var now *unstructured.Unstructured
	waitUntil(t, func() bool {
		var err error
		now, err = resourceClient(x.kind, x.GetNamespace()).Get(context.Background(), x.GetName(), metav1.GetOptions{})
		return err == nil && (!deleted || now.GetUID() != x.GetUID()) &&
			assert.ObjectsAreEqual(comparableFields(&x.Unstructured, deleted), comparableFields(now, deleted))
	}, func() string { return fmt.Sprintf("%s %s is as before, %s; it is %v", x.kind, x.GetName(), when, now) })
}

// comparableFields returns the parts of an object that the operator is responsible for. For recreated objects
// it leaves out the addresses that Kubernetes assigns.
func comparableFields(o *unstructured.Unstructured, recreated bool) map[string]any {
	c := o.DeepCopy()
	if recreated {
		for _, field := range []string{"clusterIP", "clusterIPs"} {
			ip, _, _ := unstructured.NestedString(c.Object, "spec", "clusterIP")
			if ip != "None" || field != "clusterIP" {
				unstructured.RemoveNestedField(c.Object, "spec", field)
			}
		}
	}
	out := map[string]any{
		"labels": c.GetLabels(), "owners": c.GetOwnerReferences(),
		"hash": c.GetAnnotations()["cell.deepfabric.com/applied-hash"],
	}
	for _, field := range []string{"spec", "data"} {
		out[field] = c.Object[field]
	}
	return out
}

// The operator leaves additions by others alone. Server-side apply could not remove them,
// so it would never stop trying.
func TestForeignAdditionsStay(t *testing.T) {
	t.Parallel()
	ns := newNamespace(t)
	o := startOperator(t, ns)
	createIdleClusters(t, ns, o, 1)
	objects := ownedObjects(t, ns, "c0")
	before := o.Counts()
	for _, x := range objects {
		_, err := resourceClient(x.kind, ns).Patch(t.Context(), x.GetName(), types.MergePatchType,
			[]byte(`{"metadata":{"labels":{"team":"data"},"annotations":{"note":"kept"},`+
				`"finalizers":["example.com/kept"]}}`), metav1.PatchOptions{FieldManager: "somebody"})
		require.NoError(t, err)
		if x.kind == "Service" {
			_, err := resourceClient(x.kind, ns).Patch(t.Context(), x.GetName(), types.JSONPatchType,
				[]byte(`[{"op":"add","path":"/spec/ports/-","value":{"name":"extra","port":7777}}]`),
				metav1.PatchOptions{FieldManager: "somebody"})
			require.NoError(t, err)
		}
	}
	o.awaitQuiet(t)
	touchNodes(t, "by-additions")
	o.awaitQuiet(t)
	assert.Empty(t, kube.FormatCounts(countsSince(o.Counts(), before)))
	for _, x := range ownedObjects(t, ns, "c0") {
		assert.Equal(t, "data", x.GetLabels()["team"], "%s %s", x.kind, x.GetName())
		assert.Equal(t, "kept", x.GetAnnotations()["note"], "%s %s", x.kind, x.GetName())
		_, err := resourceClient(x.kind, ns).Patch(t.Context(), x.GetName(), types.MergePatchType,
			[]byte(`{"metadata":{"finalizers":null}}`), metav1.PatchOptions{})
		require.NoError(t, err)
	}
}
