// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	olm "github.com/operator-framework/api/pkg/operators/v1alpha1"
	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

// bundleLabels are the labels of the bundle's image, and the content of its annotations.yaml.
var bundleLabels = map[string]string{
	"operators.operatorframework.io.bundle.mediatype.v1":       "registry+v1",
	"operators.operatorframework.io.bundle.manifests.v1":       "manifests/",
	"operators.operatorframework.io.bundle.metadata.v1":        "metadata/",
	"operators.operatorframework.io.bundle.package.v1":         operatorName,
	"operators.operatorframework.io.bundle.channels.v1":        "stable",
	"operators.operatorframework.io.bundle.channel.default.v1": "stable",
}

// addBundle writes the bundle for OLM into a folder, and adds it as an image. image is the operator's
// image with its digest.
func (r *release) addBundle(operator, cluster *chart.Chart, image string) error {
	objects, err := r.bundleObjects(operator, cluster, image)
	if err != nil {
		return err
	}
	objects["metadata/annotations.yaml"] = map[string]any{"annotations": bundleLabels}
	var files []file
	for _, name := range slices.Sorted(maps.Keys(objects)) {
		text, err := yaml.Marshal(objects[name])
		if err != nil {
			return fmt.Errorf("encode %s: %w", name, err)
		}
		files = append(files, file{name, 0o644, text})
		path := filepath.Join(r.out, "bundle", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return fmt.Errorf("make its folder: %w", err)
		}
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return fmt.Errorf("write it: %w", err)
		}
	}
	r.images[operatorName+"-bundle:"+r.version], err = r.newImage(files, "amd64", v1.Config{Labels: bundleLabels})
	return err
}

// targetNamespaces holds the namespaces that OLM has chosen, separated by commas. It is empty for all.
var targetNamespaces = corev1.EnvVar{
	Name: "TARGET_NAMESPACES",
	ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{
		FieldPath: "metadata.annotations['olm.targetNamespaces']",
	}},
}

// bundleObjects returns the objects of the bundle by their file names.
func (r *release) bundleObjects(operator, cluster *chart.Chart, image string) (map[string]any, error) {
	crd, err := readCRD(operator)
	if err != nil {
		return nil, err
	}
	csv, err := r.describeOperator(operator, cluster, crd)
	if err != nil {
		return nil, err
	}
	csv.Annotations["containerImage"] = image
	csv.Spec.RelatedImages = []olm.RelatedImage{{Name: operatorName, Image: image}}

	// OLM chooses the namespaces, and OpenShift the user.
	rendered, err := render(operator, common.ReleaseOptions{Name: operatorName, IsInstall: true}, map[string]any{
		"operatorImage":      image,
		"namespaces":         []any{"$(" + targetNamespaces.Name + ")"},
		"crds":               map[string]any{"install": false},
		"podSecurityContext": map[string]any{"runAsUser": nil, "runAsGroup": nil},
	})
	if err != nil {
		return nil, err
	}
	var others []*unstructured.Unstructured
	if csv.Spec.InstallStrategy.StrategySpec, others, err = installStrategy(rendered); err != nil {
		return nil, err
	}

	objects := map[string]any{"manifests/crd.yaml": crd, "manifests/clusterserviceversion.yaml": csv}
	for _, o := range others {
		o.SetNamespace("")
		o.SetLabels(withoutHelm(o.GetLabels()))
		objects["manifests/"+strings.ToLower(o.GetKind())+".yaml"] = o.Object
	}
	return objects, nil
}

// installStrategy turns a Deployment and its rights into the form of OLM. It returns all other objects as they are.
func installStrategy(objects []*unstructured.Unstructured) (
	s olm.StrategyDetailsDeployment, others []*unstructured.Unstructured, err error,
) {
	var deployment appsv1.Deployment
	var rules, clusterRules []rbacv1.PolicyRule
	for _, o := range objects {
		var role rbacv1.Role
		var into any
		switch o.GetKind() {
		case "Deployment":
			into = &deployment
		case "Role", "ClusterRole":
			into = &role
		case "ServiceAccount", "RoleBinding", "ClusterRoleBinding": // OLM creates them.
			continue
		default:
			others = append(others, o)
			continue
		}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, into); err != nil {
			return s, nil, fmt.Errorf("decode the rendered %s %s: %w", o.GetKind(), o.GetName(), err)
		}
		if o.GetKind() == "ClusterRole" {
			clusterRules = append(clusterRules, role.Rules...)
		} else {
			rules = append(rules, role.Rules...)
		}
	}
	pod := &deployment.Spec.Template.Spec
	pod.Containers[0].Env = append(pod.Containers[0].Env, targetNamespaces)
	s.DeploymentSpecs = []olm.StrategyDeploymentSpec{{
		Name: deployment.Name, Label: withoutHelm(deployment.Labels), Spec: deployment.Spec,
	}}
	account := pod.ServiceAccountName
	s.Permissions = []olm.StrategyDeploymentPermissions{{ServiceAccountName: account, Rules: rules}}
	s.ClusterPermissions = []olm.StrategyDeploymentPermissions{{ServiceAccountName: account, Rules: clusterRules}}
	return s, others, nil
}

// withoutHelm removes the labels that only helm's own objects have.
func withoutHelm(labels map[string]string) map[string]string {
	delete(labels, "app.kubernetes.io/managed-by")
	delete(labels, "helm.sh/chart")
	return labels
}
