// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/config"
	_ "github.com/prometheus/prometheus/discovery/kubernetes" // the configuration's kubernetes_sd_configs
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	psaapi "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

// stackObjects returns the objects that only monitoring.stack creates.
func stackObjects(t *testing.T, values string) map[string]object {
	t.Helper()
	_, err := renderIn(environment{release: releases[operatorChart]}, operatorChart, values)
	require.NoError(t, err, "no Prometheus operator is needed")
	found := map[string]object{}
	for _, o := range render(t, operatorChart, values) {
		switch o.Labels["app.kubernetes.io/name"] {
		case "cell-prometheus", "cell-grafana":
			found[o.Kind+" "+o.Name] = o
		}
	}
	return found
}

func TestStackIsRestricted(t *testing.T) {
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	require.NoError(t, err)
	objects := stackObjects(t, "monitoring: {stack: true}")
	for _, name := range []string{"cell-prometheus", "cell-grafana"} {
		d := decode[appsv1.Deployment](t, objects["Deployment "+name])
		pod := d.Spec.Template
		result := policy.AggregateCheckResults(evaluator.EvaluatePod(psaapi.LevelVersion{
			Level: psaapi.LevelRestricted, Version: psaapi.LatestVersion(),
		}, &pod.ObjectMeta, &pod.Spec))
		assert.True(t, result.Allowed, "%s: %s %s", name, result.ForbiddenReason(), result.ForbiddenDetail())
		assert.True(t, *pod.Spec.Containers[0].SecurityContext.ReadOnlyRootFilesystem, name)
		assert.EqualValues(t, 65532, *pod.Spec.SecurityContext.FSGroup, "%s can write to its volume", name)
		assert.Subset(t, pod.Labels, d.Spec.Selector.MatchLabels)
		service := decode[corev1.Service](t, objects["Service "+name])
		assert.Equal(t, d.Spec.Selector.MatchLabels, service.Spec.Selector)
	}
	assert.NotContains(t, objects["Deployment cell-grafana"].text, "PASSWORD", "nobody can log in")
	assert.Contains(t,
		stackObjects(t, "monitoring: {stack: true, grafana: {adminSecret: mine}}")["Deployment cell-grafana"].text,
		"GF_SECURITY_ADMIN_PASSWORD")
}

// TestStackRights checks that Prometheus can find pods where the operator works, and nothing else.
func TestStackRights(t *testing.T) {
	for values, want := range map[string][]string{
		"{monitoring: {stack: true}}":                       {"ClusterRole /cell-admin:cell-operator:cell-prometheus"},
		"{monitoring: {stack: true}, clusterScoped: false}": {"Role cell-admin/cell-prometheus"},
		"{monitoring: {stack: true}, namespaces: [shop, web]}": {
			"Role cell-admin/cell-prometheus", "Role shop/cell-prometheus", "Role web/cell-prometheus",
		},
		"{monitoring: {stack: true}, namespaces: [cell-admin, a]}": {
			"Role a/cell-prometheus", "Role cell-admin/cell-prometheus",
		},
	} {
		var got []string
		for _, o := range render(t, operatorChart, values) {
			if (o.Kind == "Role" || o.Kind == "ClusterRole") &&
				o.Labels["app.kubernetes.io/name"] == "cell-prometheus" {
				got = append(got, o.String())
				assert.Equal(t, []string{"pods list,watch"}, listRights(decode[rbacv1.Role](t, o).Rules))
			}
		}
		assert.ElementsMatch(t, want, got, values)
	}
}

func TestStackKeepsFigures(t *testing.T) {
	assert.NotContains(t, stackObjects(t, "monitoring: {stack: true}"), "PersistentVolumeClaim cell-prometheus")
	objects := stackObjects(t, "monitoring: {stack: true, prometheus: {storage: {size: 10Gi, storageClassName: fast}}}")
	claim := decode[corev1.PersistentVolumeClaim](t, objects["PersistentVolumeClaim cell-prometheus"])
	assert.Equal(t, "fast", *claim.Spec.StorageClassName)
	volumes := decode[appsv1.Deployment](t, objects["Deployment cell-prometheus"]).Spec.Template.Spec.Volumes
	assert.Equal(t, claim.Name, volumes[1].PersistentVolumeClaim.ClaimName)
}

// TestStackScrapesPods lets Prometheus read its configuration, and checks which pods it scrapes. The labels must be
// those that the Prometheus operator attaches, since dashboards and alerts use them.
func TestStackScrapesPods(t *testing.T) {
	data := decode[corev1.ConfigMap](t, stackObjects(t, "monitoring: {stack: true}")["ConfigMap cell-prometheus"]).Data
	assert.Equal(t, readFile(t, filepath.Join("..", "..", "charts", operatorChart, "monitoring", "alerts.yaml")),
		data["alerts.yml"])
	c, err := config.Load(data["prometheus.yml"], nil)
	require.NoError(t, err)
	require.Len(t, c.ScrapeConfigs, 2)

	pod := func(namespace, name, controller, container, port string) map[string]string {
		return map[string]string{
			"__address__": "10.0.0.7:1", "__meta_kubernetes_namespace": namespace, "__meta_kubernetes_pod_name": name,
			"__meta_kubernetes_pod_phase":           "Running",
			"__meta_kubernetes_pod_controller_name": controller, "__meta_kubernetes_pod_container_name": container,
			"__meta_kubernetes_pod_container_port_name":              port,
			"__meta_kubernetes_pod_label_app_kubernetes_io_instance": "orders",
		}
	}
	for _, test := range []struct {
		job        int
		discovered map[string]string
		want       map[string]string // nil: not scraped
	}{
		{
			discovered: pod("cell-admin", "cell-scheduler-5f-x", "cell-scheduler-5f", "extender", "http"),
			want: map[string]string{
				"namespace": "cell-admin", "service": "cell-scheduler", "job": "cell-scheduler",
				"pod": "cell-scheduler-5f-x", "container": "extender", "endpoint": "http",
			},
		},
		{discovered: pod("cell-admin", "cell-scheduler-5f-x", "cell-scheduler-5f", "kube-scheduler", "https")},
		{
			job:        1,
			discovered: pod("shop", "orders-store-0", "orders-store", "store", "metrics"),
			want: map[string]string{
				"namespace": "shop", "cluster_namespace": "shop", "cluster": "orders", "pod": "orders-store-0",
				"container": "store", "endpoint": "metrics",
			},
		},
		{job: 1, discovered: pod("shop", "orders-store-0", "orders-store", "store", "link")},
	} {
		target := labels.NewBuilder(labels.FromMap(test.discovered))
		keep := relabel.ProcessBuilder(target, c.ScrapeConfigs[test.job].RelabelConfigs...)
		require.Equal(t, test.want != nil, keep, test.discovered)
		if keep {
			got := map[string]string{}
			target.Range(func(l labels.Label) {
				if l.Name[0] != '_' {
					got[l.Name] = l.Value
				}
			})
			assert.Equal(t, test.want, got)
		}
	}
	assert.Equal(t, "cell-admin/cell-clusters", c.ScrapeConfigs[1].JobName,
		"as the Prometheus operator calls that of a PodMonitor")
}

// TestStackGolden compares the complete objects, so that every change is visible in a review.
func TestStackGolden(t *testing.T) {
	objects := slices.DeleteFunc(render(t, operatorChart, "monitoring: {stack: true}"), func(o object) bool {
		return !strings.HasPrefix(o.Name, "cell-prometheus") && !strings.HasPrefix(o.Name, "cell-grafana")
	})
	compareGolden(t, "cell-operator.stack.golden.yaml", joinObjects(objects))
}
