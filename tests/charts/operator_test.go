// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	psaapi "k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

func renderDeployment(t *testing.T, values string) appsv1.Deployment {
	t.Helper()
	return decode[appsv1.Deployment](t, onlyOfKind(t, render(t, operatorChart, values), "Deployment"))
}

func containerArgs(d appsv1.Deployment) []string { return d.Spec.Template.Spec.Containers[0].Args }

func TestOperatorPodIsRestricted(t *testing.T) {
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	require.NoError(t, err)
	restricted := psaapi.LevelVersion{Level: psaapi.LevelRestricted, Version: psaapi.LatestVersion()}
	for name, values := range map[string]string{
		"default": "", "full": readTestdata(t, "cell-operator.full.yaml"),
		"as helm --reuse-values of a release before these values has it": "{podSecurityContext: null, " +
			"securityContext: null}",
	} {
		t.Run(name, func(t *testing.T) {
			pod := renderDeployment(t, values).Spec.Template
			result := policy.AggregateCheckResults(evaluator.EvaluatePod(restricted, &pod.ObjectMeta, &pod.Spec))
			assert.True(t, result.Allowed, "%s: %s", result.ForbiddenReason(), result.ForbiddenDetail())
			assert.True(t, *pod.Spec.Containers[0].SecurityContext.ReadOnlyRootFilesystem)
			assert.EqualValues(t, 65532, *pod.Spec.SecurityContext.RunAsUser)
		})
	}
}

func TestSecurityContextIsMerged(t *testing.T) {
	for _, o := range ofKind(render(t, operatorChart, `
scheduler: {create: true}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: 1}
securityContext: {readOnlyRootFilesystem: null}
`), "Deployment") {
		pod := decode[appsv1.Deployment](t, o).Spec.Template.Spec
		assert.Nil(t, pod.SecurityContext.RunAsUser, "%s: OpenShift chooses it", o)
		assert.Nil(t, pod.SecurityContext.RunAsGroup, "%s", o)
		assert.EqualValues(t, 1, *pod.SecurityContext.FSGroup, "%s", o)
		assert.True(t, *pod.SecurityContext.RunAsNonRoot, "%s: what is not named stays", o)
		for _, c := range pod.Containers {
			assert.Nil(t, c.SecurityContext.ReadOnlyRootFilesystem, "%s", o)
			assert.False(t, *c.SecurityContext.AllowPrivilegeEscalation, "%s", o)
		}
	}
}

// TestOperatorUsualNames sets values under the names that most charts use.
func TestOperatorUsualNames(t *testing.T) {
	objects := render(t, operatorChart, `
global: {imageRegistry: registry.example.com}
image: {repository: mine/operator, tag: v2, pullPolicy: Always}
serviceAccount: {name: mine, annotations: {a: b}}
resources: {limits: {memory: 1Gi}}
nodeSelector: {disk: ssd}
podLabels: {team: storage}
imagePullSecrets: [registry]
commonLabels: {app.kubernetes.io/part-of: elasticell}
scheduler: {create: true, nodeSelector: {disk: hdd}}
`)
	pods := map[string]corev1.PodTemplateSpec{}
	for _, o := range ofKind(objects, "Deployment") {
		pods[o.Name] = decode[appsv1.Deployment](t, o).Spec.Template
	}
	manager, scheduler := pods["cell-controller-manager"], pods["cell-scheduler"]
	c := manager.Spec.Containers[0]
	assert.Equal(t, "registry.example.com/mine/operator:v2", c.Image)
	assert.Contains(t, c.Args, "--launcher-image="+c.Image)
	assert.Equal(t, corev1.PullAlways, c.ImagePullPolicy)
	assert.Equal(t, "1Gi", c.Resources.Limits.Memory().String())
	assert.Equal(t, "80m", c.Resources.Requests.Cpu().String(), "what is not named keeps its default")
	assert.Equal(t, "966367641", c.Env[0].Value, "GOMEMLIMIT")
	assert.Equal(t, "mine", manager.Spec.ServiceAccountName)
	assert.Equal(t, []corev1.LocalObjectReference{{Name: "registry"}}, scheduler.Spec.ImagePullSecrets)
	assert.Regexp(t, "^registry.example.com/kube-scheduler:", scheduler.Spec.Containers[1].Image,
		"another registry is replaced")
	assert.Equal(t, map[string]string{"disk": "ssd"}, manager.Spec.NodeSelector)
	assert.Equal(t, map[string]string{"disk": "hdd"}, scheduler.Spec.NodeSelector)
	assert.Equal(t, "storage", scheduler.Labels["team"])
	for _, o := range objects {
		// The objects in files have no labels of the release.
		if !strings.HasPrefix(o.Name, "cellclusters.deepfabric.com") {
			assert.Equal(t, "elasticell", o.Labels["app.kubernetes.io/part-of"], "%s", o)
		}
	}
}

// The roles can be bound to accounts that exist already, and accounts be created without roles.
func TestServiceAccountsWithoutRoles(t *testing.T) {
	objects := render(t, operatorChart, "serviceAccount: {create: false, name: mine}")
	assert.Empty(t, ofKind(objects, "ServiceAccount"))
	assert.Equal(t, "mine", decode[rbacv1.RoleBinding](t, onlyOfKind(t, objects, "RoleBinding")).Subjects[0].Name)
	objects = render(t, operatorChart, "{serviceAccount: {create: true}, rbac: {create: false}}")
	assert.Equal(t, "cell-controller-manager", onlyOfKind(t, objects, "ServiceAccount").Name)
	assert.Empty(t, ofKind(objects, "Role"))
}

// The notes show a CellCluster that can be applied as it is.
func TestOperatorNotesShowCluster(t *testing.T) {
	files, err := renderFiles(operatorChart, "")
	require.NoError(t, err)
	_, text, found := strings.Cut(files["NOTES.txt"], "echo '")
	text, _, _ = strings.Cut(text, "'")
	require.True(t, found)
	var cluster v1alpha1.CellCluster
	require.NoError(t, yaml.UnmarshalStrict([]byte(text), &cluster))
	assert.Equal(t, "demo", cluster.Name)
}

func TestServiceAccountAnnotations(t *testing.T) {
	objects := render(t, operatorChart, `{controllerManager: {serviceAccountAnnotations: {a: of-operator}}, `+
		`scheduler: {create: true, serviceAccountAnnotations: {a: of-scheduler}}}`)
	found := map[string]string{}
	for _, o := range ofKind(objects, "ServiceAccount") {
		found[o.Name] = o.Annotations["a"]
	}
	assert.Equal(t, map[string]string{"cell-controller-manager": "of-operator", "cell-scheduler": "of-scheduler"},
		found)
}

func TestOperatorDeployment(t *testing.T) {
	d := renderDeployment(t, "")
	assert.Subset(t, d.Spec.Template.Labels, d.Spec.Selector.MatchLabels)
	assert.Equal(t, naming.OperatorName, d.Spec.Template.Labels[naming.LabelName],
		"the NetworkPolicies of clusters know the operator by this label")
	pod := d.Spec.Template.Spec
	c := pod.Containers[0]
	assert.Equal(t, []string{"/cell-controller-manager"}, c.Command)
	assert.Equal(t, "/healthz", c.LivenessProbe.HTTPGet.Path)
	assert.Equal(t, "/readyz", c.ReadinessProbe.HTTPGet.Path)
	assert.Equal(t, d.Spec.Selector.MatchLabels, pod.TopologySpreadConstraints[0].LabelSelector.MatchLabels)
	assert.Contains(t, c.Args, "--cluster-resources=true")
	assert.Contains(t, c.Args, "--launcher-image="+c.Image, "the operator is told its own image")
	assert.NotContains(t, strings.Join(c.Args, " "), "--namespaces", "all namespaces")
}

func TestOperatorLabelsOverridePodLabels(t *testing.T) {
	d := renderDeployment(t, `controllerManager: {podLabels: {app.kubernetes.io/name: mine, team: storage}}`)
	assert.Subset(t, d.Spec.Template.Labels, d.Spec.Selector.MatchLabels)
	assert.Equal(t, "storage", d.Spec.Template.Labels["team"])
}

func TestOperatorSpreadKeepsItsSelector(t *testing.T) {
	d := renderDeployment(t, readTestdata(t, "cell-operator.full.yaml"))
	selector := d.Spec.Template.Spec.TopologySpreadConstraints[0].LabelSelector
	assert.Equal(t, map[string]string{"team": "storage"}, selector.MatchLabels)
}

func TestGoMemLimit(t *testing.T) {
	for limit, want := range map[string]string{
		"512Mi": "483183820", "1Gi": "966367641", "1.5Gi": "1449551462", "100M": "90000000",
		"1e9": "900000000", "1000000000": "900000000", `"1e9"`: "900000000", "null": "",
	} {
		t.Run(limit, func(t *testing.T) {
			d := renderDeployment(t, "controllerManager: {resources: {limits: {memory: "+limit+"}}}")
			env := d.Spec.Template.Spec.Containers[0].Env
			if want == "" {
				assert.Empty(t, env)
				return
			}
			require.Len(t, env, 1)
			assert.Equal(t, "GOMEMLIMIT", env[0].Name)
			assert.Equal(t, want, env[0].Value)
		})
	}
}

func TestOperatorReplicas(t *testing.T) {
	many := render(t, operatorChart, "")
	budget := decode[policyv1.PodDisruptionBudget](t, onlyOfKind(t, many, "PodDisruptionBudget"))
	d := decode[appsv1.Deployment](t, onlyOfKind(t, many, "Deployment"))
	assert.Equal(t, d.Spec.Selector, budget.Spec.Selector)

	single := render(t, operatorChart, "controllerManager: {replicas: 1, leaderElection: {enabled: false}}")
	assert.Empty(t, ofKind(single, "PodDisruptionBudget"), "a budget would block every drain")
	d = decode[appsv1.Deployment](t, onlyOfKind(t, single, "Deployment"))
	assert.Contains(t, containerArgs(d), "--leader-elect=false")
	assert.Equal(t, appsv1.RecreateDeploymentStrategyType, d.Spec.Strategy.Type, "two pods at once would both work")
}

func TestOperatorMetrics(t *testing.T) {
	objects := render(t, operatorChart, "controllerManager: {metrics: {service: {enabled: false}}}")
	assert.Empty(t, ofKind(objects, "Service"))
	assert.Empty(t, ofKind(render(t, operatorChart, ""), "ServiceMonitor"))
}

// TestCRDIsPassedOnUnchanged checks that the chart contains the generated CRD, and that rendering changes nothing but
// the annotations that keep it.
func TestCRDIsPassedOnUnchanged(t *testing.T) {
	generated := readFile(t, filepath.Join("..", "..", "manifests", "crd.yaml"))
	require.Equal(t, generated, readFile(t, filepath.Join("..", "..", "charts", operatorChart, "files", "crd.yaml")),
		"run hack/update-codegen.sh")
	kept := onlyOfKind(t, render(t, operatorChart, ""), "CustomResourceDefinition")
	assert.Equal(t, generated, kept.text)
	keep := map[string]string{
		"argocd.argoproj.io/sync-options": "Prune=false,Delete=false", "helm.sh/resource-policy": "keep",
		"kustomize.toolkit.fluxcd.io/prune": "disabled",
	}
	assert.Subset(t, kept.Annotations, keep)

	loose := onlyOfKind(t, render(t, operatorChart, "crds: {keep: false}"), "CustomResourceDefinition")
	assert.Len(t, loose.Annotations, len(kept.Annotations)-len(keep))
	for name, value := range keep {
		assert.NotContains(t, loose.Annotations, name)
		generated = strings.Replace(generated, "    "+name+": "+value+"\n", "", 1)
	}
	assert.Equal(t, generated, loose.text)

	none := render(t, operatorChart, "crds: {install: false}")
	assert.Empty(t, ofKind(none, "CustomResourceDefinition"))
}

// The policy that protects clusters comes with the CRD, unless the user or the version of Kubernetes forbids that.
// tests/api tests what it refuses.
func TestDeletionProtection(t *testing.T) {
	for name, test := range map[string]struct {
		kubeVersion, values string
		there               bool
	}{
		"default":             {"", "", true},
		"Kubernetes 1.30":     {"v1.30.1-gke.5", "", true},
		"Kubernetes 1.29":     {"v1.29.9", "", false},
		"left out":            {"", "deletionProtection: false", false},
		"a release of no CRD": {"", "crds: {install: false}", false},
		"values of a release before this one existed": {"", "deletionProtection: null", true},
	} {
		t.Run(name, func(t *testing.T) {
			files, err := renderIn(environment{release: releases[operatorChart], kubeVersion: test.kubeVersion},
				operatorChart, test.values)
			require.NoError(t, err)
			objects := parseObjects(t, "crd.yaml", files["crd.yaml"])
			if test.there {
				policy := onlyOfKind(t, objects, "ValidatingAdmissionPolicy")
				binding := decode[admissionregistrationv1.ValidatingAdmissionPolicyBinding](t,
					onlyOfKind(t, objects, "ValidatingAdmissionPolicyBinding"))
				assert.Equal(t, policy.Name, binding.Spec.PolicyName)
			} else {
				assert.NotContains(t, files["crd.yaml"], "ValidatingAdmissionPolicy")
			}
			assert.Equal(t, test.kubeVersion == "v1.29.9",
				strings.Contains(files["NOTES.txt"], "deletionProtection needs Kubernetes 1.30"))
		})
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func TestOperatorNamespaces(t *testing.T) {
	cases := []struct {
		name, values string
		want         []string // namespaces with a Role; nil means all namespaces, through a ClusterRole
		flag         string
	}{
		{"all", "", nil, ""},
		{"own", "clusterScoped: false", []string{"cell-admin"}, "--namespaces=cell-admin"},
		{"several", "{clusterScoped: false, namespaces: [b, a]}", []string{"a", "b"}, "--namespaces=a,b"},
		{"list wins", "namespaces: [a]", []string{"a"}, "--namespaces=a"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			objects := render(t, operatorChart, c.values)
			var roles []string
			for _, o := range ofKind(objects, "Role") {
				if o.Name == "cell-controller-manager" {
					roles = append(roles, o.Namespace)
				}
			}
			assert.Equal(t, c.want, roles)
			flags := containerArgs(decode[appsv1.Deployment](t, onlyOfKind(t, objects, "Deployment")))
			i := slices.IndexFunc(flags, func(f string) bool { return strings.HasPrefix(f, "--namespaces") })
			if c.flag == "" {
				assert.Negative(t, i)
				return
			}
			require.GreaterOrEqual(t, i, 0)
			assert.Equal(t, c.flag, flags[i])
		})
	}
}

// TestOperatorWithoutClusterRights checks that a team can install the operator with no rights beyond its own
// namespace.
func TestOperatorWithoutClusterRights(t *testing.T) {
	objects := render(t, operatorChart, `
clusterScoped: false
crds: {install: false}
clusterPermissions: {nodes: false, persistentvolumes: false, storageclasses: false}
`)
	for _, o := range objects {
		assert.Equal(t, "cell-admin", o.Namespace, "%s is outside of the namespace", o)
	}
	assert.Contains(t, containerArgs(decode[appsv1.Deployment](t, onlyOfKind(t, objects, "Deployment"))),
		"--cluster-resources=false")
}
