// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	psaapi "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// consoleObjects returns the objects of the console.
func consoleObjects(t *testing.T, values string) []object {
	t.Helper()
	var out []object
	for _, o := range render(t, operatorChart, values) {
		if o.Labels[naming.LabelComponent] == "console" {
			out = append(out, o)
		}
	}
	return out
}

func TestConsoleIsOptional(t *testing.T) {
	assert.Empty(t, consoleObjects(t, ""))
	compareGolden(t, "cell-operator.console.golden.yaml", joinObjects(consoleObjects(t, "console: {enabled: true}")))
	_, err := renderFiles(operatorChart, "{console: {enabled: true}, rbac: {create: false}}")
	assert.ErrorContains(t, err, "console.enabled needs roles")
	files, err := renderFiles(operatorChart, "console: {enabled: true}")
	require.NoError(t, err)
	assert.Contains(t, files["NOTES.txt"], "port-forward deployment/cell-console 8080")
}

func TestConsolePod(t *testing.T) {
	objects := consoleObjects(t, "{console: {enabled: true, allowChanges: true, sidecars: [{name: login, image: "+
		"login}]}, podLabels: {app.kubernetes.io/name: mine, team: storage}, nodeSelector: {disk: ssd}}")
	d := decode[appsv1.Deployment](t, onlyOfKind(t, objects, "Deployment"))
	pod := d.Spec.Template
	assert.Subset(t, pod.Labels, d.Spec.Selector.MatchLabels, "own labels win")
	assert.Equal(t, naming.OperatorName, pod.Labels[naming.LabelName],
		"the NetworkPolicies of clusters let the console ask PD by this label")
	assert.Equal(t, "storage", pod.Labels["team"])
	assert.Equal(t, map[string]string{"disk": "ssd"}, pod.Spec.NodeSelector)
	assert.Contains(t, pod.Spec.Containers[0].Args, "--allow-changes")
	assert.Equal(t, []corev1.EnvVar{{Name: "GOMEMLIMIT", Value: "483183820"}}, pod.Spec.Containers[0].Env)
	assert.Equal(t, corev1.Container{Name: "login", Image: "login"}, pod.Spec.Containers[1])
	assert.Empty(t, ofKind(objects, "Service"),
		"the page is for those who may forward ports, or whom the login proxy lets through")
	operator := decode[appsv1.Deployment](t, onlyOfKind(t, render(t, operatorChart, ""), "Deployment"))
	assert.NotSubset(t, pod.Labels, operator.Spec.Selector.MatchLabels,
		"the operator's Service and budget leave the console out")

	pod.Spec.Containers = pod.Spec.Containers[:1] // the other is the user's
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	require.NoError(t, err)
	restricted := psaapi.LevelVersion{Level: psaapi.LevelRestricted, Version: psaapi.LatestVersion()}
	result := policy.AggregateCheckResults(evaluator.EvaluatePod(restricted, &pod.ObjectMeta, &pod.Spec))
	assert.True(t, result.Allowed, "%s: %s", result.ForbiddenReason(), result.ForbiddenDetail())
}

// The console reads where the operator works, what the operator reads, and writes nothing.
func TestConsoleRights(t *testing.T) {
	for name, want := range map[string][]string{
		"all namespaces": {"ClusterRole /cell-admin:cell-operator:cell-console"},
		"own namespace":  {"Role cell-admin/cell-console", "ClusterRole /cell-admin:cell-operator:cell-console"},
		"several namespaces": {
			"Role cell-admin/cell-console", "Role a/cell-console", "Role b/cell-console",
			"ClusterRole /cell-admin:cell-operator:cell-console",
		},
		"all namespaces, no cluster rights": {"ClusterRole /cell-admin:cell-operator:cell-console"},
	} {
		t.Run(name, func(t *testing.T) {
			values := strings.TrimSuffix(scopeValues[name], "\n") + "\nconsole: {enabled: true, allowChanges: true}"
			var roles []string
			readable := map[string]bool{}
			for _, o := range consoleObjects(t, values) {
				if o.Kind != "Role" && o.Kind != "ClusterRole" {
					continue
				}
				roles = append(roles, o.String())
				for _, r := range decode[rbacv1.Role](t, o).Rules {
					assert.Equal(t, []string{"list", "watch"}, r.Verbs)
					for _, resource := range r.Resources {
						readable[resource] = true
					}
				}
			}
			assert.ElementsMatch(t, want, roles)
			assert.NotContains(t, readable, "secrets")
			for _, o := range renderWithoutUserRoles(t, scopeValues[name]) {
				if o.Kind != "Role" && o.Kind != "ClusterRole" {
					continue
				}
				for _, r := range decode[rbacv1.Role](t, o).Rules {
					for _, resource := range r.Resources {
						if !strings.Contains(resource, "/") && resource != "leases" {
							assert.Contains(t, readable, resource, "the operator reads it")
						}
					}
				}
			}
		})
	}
}
