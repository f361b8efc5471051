// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package apiserver

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/tests/internal/kube"
)

// An upgrade of the operator, with or without a new launcher, neither restarts a pod nor changes a template.
// The pods come from the templates of each earlier release.
func TestOperatorUpgrade(t *testing.T) {
	t.Parallel()
	root, err := kube.RepositoryRoot()
	require.NoError(t, err)
	dirs, err := filepath.Glob(filepath.Join(root, "pkg", "desired", "testdata", "releases", "*", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, dirs)
	for _, dir := range dirs {
		name, err := filepath.Rel(filepath.Join(root, "pkg", "desired", "testdata", "releases"), dir)
		require.NoError(t, err)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := release{dir: dir}
			r.read(t)
			l := plane.newLabInNamespace(t, metav1.ObjectMeta{Name: r.cluster.Namespace})
			l.Name = r.cluster.Name
			r.bringUp(t, l)
			pods, state := l.PodUIDs(), l.State()
			require.NotEmpty(t, pods["store"])

			for _, launcher := range []string{LauncherImage, "cell-operator:newer"} {
				l.Launcher = launcher
				l.StartOperator(nil)
				l.CheckAtRest()
				l.CrashOperator()
				assert.Equal(t, pods, l.PodUIDs(), "pods restarted, with launcher %s", launcher)
				CheckSameState(t, state, l.State(), "objects changed, with launcher "+launcher)
				for component, template := range r.templates {
					assert.Equal(t, desired.RestartHash(template.Annotations),
						desired.RestartHash(l.podTemplate(component).Annotations), "%s", component)
				}
			}
		})
	}
}

// release holds a cluster and the pod templates that an earlier release created for it.
type release struct {
	dir       string
	cluster   *v1alpha1.CellCluster
	templates map[naming.Component]*corev1.PodTemplateSpec
}

func (r *release) read(t *testing.T) {
	t.Helper()
	r.cluster, r.templates = &v1alpha1.CellCluster{}, map[naming.Component]*corev1.PodTemplateSpec{}
	read := func(name string, into any) {
		text, err := os.ReadFile(filepath.Join(r.dir, name))
		require.NoError(t, err)
		require.NoError(t, yaml.UnmarshalStrict(text, into))
	}
	read("cluster.yaml", r.cluster)
	// The fixture sets every field, also those that would keep the operator from starting or restarting pods.
	spec := &r.cluster.Spec
	r.cluster.UID, spec.Paused, spec.Suspend, spec.UpdatePolicy = "", false, false, nil
	for _, component := range naming.Components() {
		template := &corev1.PodTemplateSpec{}
		read(string(component)+".yaml", template)
		r.templates[component] = template
	}
}

// bringUp creates the cluster, with pods from the release's templates.
func (r *release) bringUp(t *testing.T, l *Lab) {
	t.Helper()
	ctx := context.Background()
	r.createPrerequisites(t, l)
	_, err := l.Cells.DeepfabricV1alpha1().CellClusters(l.Namespace).Create(ctx, r.cluster, metav1.CreateOptions{})
	require.NoError(t, err)
	l.StartOperator(nil)
	l.AwaitReady()
	l.WaitUntil(l.isLabelled, func() string { return "all is labelled" })
	l.AwaitQuiet()
	l.CrashOperator()
	for _, component := range []naming.Component{naming.PD, naming.Store} {
		set, err := l.Kube.AppsV1().StatefulSets(l.Namespace).Get(ctx,
			naming.Workload(l.Name, component), metav1.GetOptions{})
		require.NoError(t, err)
		set.Spec.Template = *r.templates[component]
		_, err = l.Kube.AppsV1().StatefulSets(l.Namespace).Update(ctx, set, metav1.UpdateOptions{})
		require.NoError(t, err)
	}
	d, err := l.Kube.AppsV1().Deployments(l.Namespace).Get(ctx,
		naming.Workload(l.Name, naming.Proxy), metav1.GetOptions{})
	require.NoError(t, err)
	d.Spec.Template = *r.templates[naming.Proxy]
	_, err = l.Kube.AppsV1().Deployments(l.Namespace).Update(ctx, d, metav1.UpdateOptions{})
	require.NoError(t, err)
	before := l.PodUIDs()
	delete(before, string(naming.Proxy)) // the Deployment restarts proxies by itself
	require.NoError(t, l.Kube.CoreV1().Pods(l.Namespace).DeleteCollection(ctx, metav1.DeleteOptions{},
		metav1.ListOptions{LabelSelector: naming.LabelComponent + " in (pd,store)"}))
	cluster := r.cluster.DeepCopy()
	v1alpha1.SetDefaults(cluster)
	l.WaitUntil(func() bool {
		l.annotateLocations(cluster.Spec.Store.LocationLabels)
		return l.arePodsReplaced(before) && l.areProxiesRolledOut()
	}, func() string { return "all pods are new and ready" })
}

// createPrerequisites creates the priority and storage classes that the cluster refers to.
func (r *release) createPrerequisites(t *testing.T, l *Lab) {
	t.Helper()
	ctx := context.Background()
	for _, c := range []*v1alpha1.ComponentSpec{
		&r.cluster.Spec.PD.ComponentSpec, &r.cluster.Spec.Store.ComponentSpec, &r.cluster.Spec.Proxy.ComponentSpec,
	} {
		if c.PriorityClassName != "" {
			_, err := l.Kube.SchedulingV1().PriorityClasses().Create(ctx,
				&schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: c.PriorityClassName}, Value: 7},
				metav1.CreateOptions{})
			require.True(t, err == nil || apierrors.IsAlreadyExists(err), "%v", err)
		}
	}
	for _, class := range []*string{r.cluster.Spec.PD.StorageClassName, r.cluster.Spec.Store.StorageClassName} {
		if class != nil && *class != "" {
			_, err := l.Kube.StorageV1().StorageClasses().Create(ctx, &storagev1.StorageClass{
				ObjectMeta: metav1.ObjectMeta{Name: *class}, Provisioner: "example.com/played",
			}, metav1.CreateOptions{})
			require.True(t, err == nil || apierrors.IsAlreadyExists(err), "%v", err)
		}
	}
}

// annotateLocations writes the zone and rack of new stores to their pods, as the earlier operator did.
func (l *Lab) annotateLocations(labels *v1alpha1.LocationLabels) {
	list, err := l.Kube.CoreV1().Pods(l.Namespace).List(context.Background(), metav1.ListOptions{
		LabelSelector: l.Selector() + "," + naming.LabelComponent + "=store",
	})
	require.NoError(l.T, err)
	for i := range list.Items {
		p := &list.Items[i]
		if p.Spec.NodeName == "" || p.Annotations[naming.AnnotationZone] != "" || p.DeletionTimestamp != nil {
			continue
		}
		node, err := l.Kube.CoreV1().Nodes().Get(context.Background(), p.Spec.NodeName, metav1.GetOptions{})
		require.NoError(l.T, err)
		at := observed.LocationOf(labels, node.Name, node)
		body := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q,%q:%q}}}`, naming.AnnotationZone, at.Zone,
			naming.AnnotationRack, at.Rack)
		_, err = l.Kube.CoreV1().Pods(l.Namespace).Patch(context.Background(), p.Name, types.MergePatchType, body,
			metav1.PatchOptions{})
		require.True(l.T, err == nil || apierrors.IsNotFound(err), "%v", err)
	}
}

// areProxiesRolledOut reports whether all proxies come from the Deployment's current template.
func (l *Lab) areProxiesRolledOut() bool {
	d, err := l.Kube.AppsV1().Deployments(l.Namespace).Get(context.Background(),
		naming.Workload(l.Name, naming.Proxy), metav1.GetOptions{})
	require.NoError(l.T, err)
	s := d.Status
	return s.ObservedGeneration == d.Generation && s.UpdatedReplicas == *d.Spec.Replicas &&
		s.ReadyReplicas == *d.Spec.Replicas &&
		s.Replicas == *d.Spec.Replicas && len(l.PodUIDs()[string(naming.Proxy)]) == int(*d.Spec.Replicas)
}

// arePodsReplaced reports whether all pods are ready, and new pods have replaced all earlier ones.
func (l *Lab) arePodsReplaced(before map[string][]string) bool {
	now := l.PodUIDs()
	for component, pods := range before {
		if len(now[component]) != len(pods) {
			return false
		}
		for i := range pods {
			for j := range pods {
				if now[component][i] == pods[j] {
					return false
				}
			}
		}
	}
	list, err := l.Kube.CoreV1().Pods(l.Namespace).List(context.Background(), metav1.ListOptions{})
	require.NoError(l.T, err)
	for i := range list.Items {
		if !isPodReady(&list.Items[i]) {
			return false
		}
	}
	return true
}

func isPodReady(p *corev1.Pod) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady {
			return c.Status == corev1.ConditionTrue && p.DeletionTimestamp == nil
		}
	}
	return false
}

func (l *Lab) podTemplate(component naming.Component) *corev1.PodTemplateSpec {
	l.T.Helper()
	name := naming.Workload(l.Name, component)
	if component == naming.Proxy {
		d, err := l.Kube.AppsV1().Deployments(l.Namespace).Get(context.Background(), name, metav1.GetOptions{})
		require.NoError(l.T, err)
		return &d.Spec.Template
	}
	set, err := l.Kube.AppsV1().StatefulSets(l.Namespace).Get(context.Background(), name, metav1.GetOptions{})
	require.NoError(l.T, err)
	return &set.Spec.Template
}
