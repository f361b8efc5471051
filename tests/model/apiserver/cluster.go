// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// ReplicatedCluster is the smallest cluster that survives the loss of a member.
const ReplicatedCluster = `
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata: {name: demo}
spec:
  pd: {image: "pd:1", replicas: 3}
  store: {image: "store:1", replicas: 3}
  proxy: {image: "proxy:1", replicas: 2}
`

// MinimalCluster is the smallest cluster. It restarts quickly.
const MinimalCluster = `
apiVersion: deepfabric.com/v1alpha1
kind: CellCluster
metadata: {name: demo}
spec:
  pd: {image: "pd:1", replicas: 1, config: {maxReplicas: 1}}
  store: {image: "store:1", replicas: 1}
  proxy: {image: "proxy:1", replicas: 1}
`

// ParseManifest parses the manifest of an object.
func ParseManifest(t testing.TB, text string) *unstructured.Unstructured {
	t.Helper()
	return &unstructured.Unstructured{Object: ParseYAML(t, text).(map[string]any)}
}

// ParseYAML parses YAML as Kubernetes does, which keeps integers as integers.
func ParseYAML(t testing.TB, text string) any {
	t.Helper()
	body, err := yaml.YAMLToJSON([]byte(text))
	require.NoError(t, err, text)
	var v any
	require.NoError(t, utiljson.Unmarshal(body, &v), text)
	return v
}

// Edit changes an object.
type Edit func(t testing.TB, o *unstructured.Unstructured)

// Set sets the field at a path such as spec.pd.replicas to a value in YAML.
func Set(path, yaml string) Edit {
	return func(t testing.TB, o *unstructured.Unstructured) {
		t.Helper()
		require.NoError(t, unstructured.SetNestedField(o.Object, ParseYAML(t, yaml), strings.Split(path, ".")...), path)
	}
}

// Unset removes the field at a path, and then all empty parents.
func Unset(path string) Edit {
	return func(_ testing.TB, o *unstructured.Unstructured) {
		fields := strings.Split(path, ".")
		unstructured.RemoveNestedField(o.Object, fields...)
		for i := len(fields) - 1; i > 2; i-- {
			if m, found, err := unstructured.NestedMap(o.Object, fields[:i]...); !found || err != nil || len(m) > 0 {
				return
			}
			unstructured.RemoveNestedField(o.Object, fields[:i]...)
		}
	}
}

// All combines several edits.
func All(edits ...Edit) Edit {
	return func(t testing.TB, o *unstructured.Unstructured) {
		t.Helper()
		for _, e := range edits {
			e(t, o)
		}
	}
}

// Clusters returns a client for the CellClusters of the lab's namespace.
func (l *Lab) Clusters() dynamic.ResourceInterface {
	return l.Dynamic.Resource(kube.CellClusters).Namespace(l.Namespace)
}

// CreateCluster creates a cluster from a manifest with edits.
func (l *Lab) CreateCluster(text string, edits ...Edit) *unstructured.Unstructured {
	l.T.Helper()
	o := ParseManifest(l.T, text)
	All(edits...)(l.T, o)
	live, err := l.Clusters().Create(context.Background(), o, metav1.CreateOptions{
		FieldValidation: metav1.FieldValidationStrict,
	})
	require.NoError(l.T, err)
	return live
}

// EditCluster edits the cluster, and retries after conflicts.
func (l *Lab) EditCluster(edits ...Edit) {
	l.T.Helper()
	for {
		o, err := l.Clusters().Get(context.Background(), l.Name, metav1.GetOptions{})
		require.NoError(l.T, err)
		All(edits...)(l.T, o)
		_, err = l.Clusters().Update(context.Background(), o, metav1.UpdateOptions{})
		if err == nil {
			return
		}
		require.ErrorContains(l.T, err, "the object has been modified")
	}
}

// GetCluster reads the cluster.
func (l *Lab) GetCluster() *v1alpha1.CellCluster {
	l.T.Helper()
	c, err := l.Cells.DeepfabricV1alpha1().CellClusters(l.Namespace).Get(context.Background(),
		l.Name, metav1.GetOptions{})
	require.NoError(l.T, err)
	return c
}

// WaitUntil waits until the condition holds. After a timeout it ends the test with the description from what.
func (l *Lab) WaitUntil(condition func() bool, what func() string) {
	l.T.Helper()
	for began := time.Now(); !condition(); time.Sleep(pollInterval) {
		if time.Since(began) > waitTimeout {
			require.FailNow(l.T, "waited in vain until "+what())
		}
	}
}

// AwaitCluster waits until the condition holds for the cluster, and returns the cluster.
func (l *Lab) AwaitCluster(what string, condition func(*v1alpha1.CellCluster) bool) *v1alpha1.CellCluster {
	l.T.Helper()
	var c *v1alpha1.CellCluster
	l.WaitUntil(func() bool {
		c = l.GetCluster()
		return condition(c)
	}, func() string {
		status, _ := json.Marshal(c.Status) // never fails, as the status was decoded from JSON
		return "the cluster " + what + "; its status: " + string(status)
	})
	return c
}

// IsReady reports whether a cluster is ready with its latest spec.
func IsReady(c *v1alpha1.CellCluster) bool {
	return c.Status.ObservedGeneration == c.Generation &&
		meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ConditionReady)
}

// AwaitReady waits until the cluster is ready with its latest spec.
func (l *Lab) AwaitReady() *v1alpha1.CellCluster {
	l.T.Helper()
	return l.AwaitCluster("is ready", IsReady)
}

// Condition returns a condition's status and reason as "True/Reason", and its message.
func Condition(c *v1alpha1.CellCluster, kind string) (summary, message string) {
	x := meta.FindStatusCondition(c.Status.Conditions, kind)
	if x == nil {
		return "", ""
	}
	return string(x.Status) + "/" + x.Reason, x.Message
}

// AwaitDegraded waits until the cluster is degraded for a reason, with a message that contains words.
func (l *Lab) AwaitDegraded(reason, words string) {
	l.T.Helper()
	l.AwaitCluster("is degraded for "+reason+": "+words, func(c *v1alpha1.CellCluster) bool {
		summary, message := Condition(c, v1alpha1.ConditionDegraded)
		return summary == "True/"+reason && strings.Contains(message, words)
	})
}

// DeleteCluster deletes the cluster and waits until only its claims are left.
func (l *Lab) DeleteCluster() {
	l.T.Helper()
	require.NoError(l.T, l.Clusters().Delete(context.Background(), l.Name, metav1.DeleteOptions{}))
	l.WaitUntil(func() bool {
		pods, err := l.Kube.CoreV1().Pods(l.Namespace).List(context.Background(), metav1.ListOptions{})
		return err == nil && len(pods.Items) == 0 && len(l.State()) == 0
	}, func() string { return "nothing is left of the cluster" })
}

// TryEditCluster edits the cluster and returns the error if the API server rejects the
// edit. It retries after conflicts.
func (l *Lab) TryEditCluster(edits ...Edit) error {
	l.T.Helper()
	for {
		o, err := l.Clusters().Get(context.Background(), l.Name, metav1.GetOptions{})
		require.NoError(l.T, err)
		All(edits...)(l.T, o)
		_, err = l.Clusters().Update(context.Background(), o, metav1.UpdateOptions{})
		if err == nil || !strings.Contains(err.Error(), "the object has been modified") {
			return err
		}
	}
}

// Key returns the namespace and name of the cluster.
func (l *Lab) Key() types.NamespacedName {
	return types.NamespacedName{Namespace: l.Namespace, Name: l.Name}
}

// PodUIDs returns the names and UIDs of the cluster's pods by component.
func (l *Lab) PodUIDs() map[string][]string {
	l.T.Helper()
	pods, err := l.Kube.CoreV1().Pods(l.Namespace).List(context.Background(), metav1.ListOptions{
		LabelSelector: l.Selector(),
	})
	require.NoError(l.T, err)
	out := map[string][]string{}
	for i := range pods.Items {
		p := &pods.Items[i]
		c := p.Labels[naming.LabelComponent]
		out[c] = append(out[c], p.Name+" "+string(p.UID))
	}
	for _, names := range out {
		sorted(names)
	}
	return out
}

// Claim returns the claim of a pod, or nil.
func (l *Lab) Claim(pod string) *corev1.PersistentVolumeClaim {
	l.T.Helper()
	claim, err := l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).Get(context.Background(),
		naming.DataVolume+"-"+pod, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	require.NoError(l.T, err)
	return claim
}

// Volume returns the volume of a pod's claim.
func (l *Lab) Volume(pod string) *corev1.PersistentVolume {
	l.T.Helper()
	volume, err := l.Kube.CoreV1().PersistentVolumes().Get(context.Background(),
		l.Claim(pod).Spec.VolumeName, metav1.GetOptions{})
	require.NoError(l.T, err)
	return volume
}

// RequestReplacement requests the replacement of the member in a pod, as a user does.
func (l *Lab) RequestReplacement(pod string) {
	l.T.Helper()
	body := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"true"}}}`, naming.AnnotationReplace)
	_, err := l.Kube.CoreV1().PersistentVolumeClaims(l.Namespace).Patch(context.Background(), l.Claim(pod).Name,
		types.MergePatchType, body, metav1.PatchOptions{})
	require.NoError(l.T, err)
}

// WipeVolume erases the volume of a pod and restarts its program.
func (l *Lab) WipeVolume(pod string) {
	l.Nodes.WipeVolume(types.NamespacedName{Namespace: l.Namespace, Name: pod})
}
