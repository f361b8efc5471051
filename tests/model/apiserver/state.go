// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// ownedKinds are the kinds of objects that the operator writes for a cluster.
var ownedKinds = map[string]schema.GroupVersionResource{
	"StatefulSet":             {Group: "apps", Version: "v1", Resource: "statefulsets"},
	"Deployment":              {Group: "apps", Version: "v1", Resource: "deployments"},
	"Service":                 {Version: "v1", Resource: "services"},
	"ConfigMap":               {Version: "v1", Resource: "configmaps"},
	"PodDisruptionBudget":     {Group: "policy", Version: "v1", Resource: "poddisruptionbudgets"},
	"NetworkPolicy":           {Group: "networking.k8s.io", Version: "v1", Resource: "networkpolicies"},
	"HorizontalPodAutoscaler": {Group: "autoscaling", Version: "v2", Resource: "horizontalpodautoscalers"},
}

// State holds the parts of a cluster's objects that the operator is responsible for, by "Kind/name". It leaves
// out the namespace and everything that Kubernetes assigns to each object, so that clusters can be compared.
type State map[string]map[string]any

// Selector selects the objects of the cluster.
func (l *Lab) Selector() string {
	return naming.LabelManagedBy + "=" + naming.ManagedBy + "," + naming.LabelInstance + "=" + l.Name
}

// State reads all objects of the cluster.
func (l *Lab) State() State {
	l.T.Helper()
	out := State{}
	for kind, resource := range ownedKinds {
		list, err := l.Dynamic.Resource(resource).Namespace(l.Namespace).List(context.Background(), metav1.ListOptions{
			LabelSelector: l.Selector(),
		})
		require.NoError(l.T, err)
		for i := range list.Items {
			out[kind+"/"+list.Items[i].GetName()] = l.comparableFields(&list.Items[i])
		}
	}
	return out
}

func (l *Lab) comparableFields(o *unstructured.Unstructured) map[string]any {
	var labels, owners []string
	for k, v := range o.GetLabels() {
		labels = append(labels, k+"="+v)
	}
	for _, r := range o.GetOwnerReferences() {
		owners = append(owners, r.Kind+"/"+r.Name)
	}
	annotations := o.GetAnnotations()
	for k := range annotations {
		if k == naming.AnnotationAppliedHash || strings.HasPrefix(k, "deployment.kubernetes.io/") {
			delete(annotations, k)
		}
	}
	for _, fields := range [][]string{
		{"spec", "clusterIP"}, {"spec", "clusterIPs"}, {"spec", "healthCheckNodePort"},
		// The hash depends on the namespace.
		{"spec", "template", "metadata", "annotations", naming.AnnotationRestartHash},
	} {
		unstructured.RemoveNestedField(o.Object, fields...)
	}
	hideAssignedPorts(o)
	if annotations[naming.AnnotationAutoscaled] != "" {
		unstructured.RemoveNestedField(o.Object, "spec", "replicas")
	}
	out := map[string]any{"labels": sorted(labels), "owners": sorted(owners)}
	if len(annotations) > 0 {
		out["annotations"] = annotations
	}
	for _, field := range []string{"spec", "data"} {
		if o.Object[field] != nil {
			out[field] = o.Object[field]
		}
	}
	return l.withoutNamespace(out)
}

// Tests use node ports from this range. Kubernetes assigns them only if no others are free.
const (
	FirstPort = 30000
	LastPort  = 30085
)

// hideAssignedPorts replaces each node port that Kubernetes assigned by a constant.
func hideAssignedPorts(o *unstructured.Unstructured) {
	ports, _, _ := unstructured.NestedSlice(o.Object, "spec", "ports")
	for _, p := range ports {
		if p, ok := p.(map[string]any); ok {
			if n, ok := p["nodePort"].(int64); ok && (n < FirstPort || n > LastPort) {
				p["nodePort"] = "given"
			}
		}
	}
	if len(ports) > 0 {
		_ = unstructured.SetNestedSlice(o.Object, ports, "spec", "ports") // never fails for a value that was just read
	}
}

// CheckSameState checks that two states are equal, and lists the paths at which they differ.
func CheckSameState(t testing.TB, want, have State, msg string) {
	t.Helper()
	var all []string
	for object := range want {
		appendDifferences(object, want[object], any(have[object]), &all)
	}
	for object := range have {
		if want[object] == nil {
			all = append(all, object+" is more than expected")
		}
	}
	assert.Empty(t, sorted(all), msg)
}

func appendDifferences(path string, want, have any, out *[]string) {
	w, okW := want.(map[string]any)
	h, okH := have.(map[string]any)
	if !okW || !okH {
		if !assert.ObjectsAreEqual(want, have) {
			*out = append(*out, fmt.Sprintf("%s: want %v, have %v", path, want, have))
		}
		return
	}
	for k := range w {
		appendDifferences(path+"."+k, w[k], h[k], out)
	}
	for k := range h {
		if _, ok := w[k]; !ok {
			appendDifferences(path+"."+k, nil, h[k], out)
		}
	}
}

// withoutNamespace replaces the name of the namespace, which occurs in addresses, by a constant.
func (l *Lab) withoutNamespace(v map[string]any) map[string]any {
	text, err := json.Marshal(v)
	require.NoError(l.T, err)
	var out map[string]any
	require.NoError(l.T, json.Unmarshal([]byte(strings.ReplaceAll(string(text), l.Namespace, "NAMESPACE")), &out))
	return out
}
