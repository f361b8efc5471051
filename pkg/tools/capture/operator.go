// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package capture

import (
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes"

	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// Operator is an operator in Kubernetes, with those of its flags on which decisions depend.
type Operator struct {
	Namespace string `json:"namespace"`
	// Deployment is the name of the Deployment.
	Deployment string `json:"deployment"`
	// Version is the release, such as v0.1.0, or "" if the Deployment does not say.
	Version string `json:"version,omitempty"`
	// Ready means that at least one pod is ready. All but one of them are on standby.
	Ready bool `json:"ready"`

	LauncherImage       string   `json:"launcherImage,omitempty"`
	DefaultStorageClass string   `json:"defaultStorageClass,omitempty"`
	DrainTaints         []string `json:"drainTaints,omitempty"`
	ClusterResources    bool     `json:"clusterResources"`
	// Namespaces are the namespaces that it looks after; empty means all.
	Namespaces []string `json:"namespaces,omitempty"`
}

// labelVersion is the label with the version of an application that Kubernetes recommends.
const labelVersion = "app.kubernetes.io/version"

// OperatorLabels are the labels of an operator's Deployment.
var OperatorLabels = labels.Set{naming.LabelName: naming.OperatorName, naming.LabelComponent: "controller-manager"}

// FindOperator returns the operator that looks after a namespace, or nil if there is none. Whoever may not list the
// Deployments of all namespaces sees only an operator in that namespace.
func FindOperator(ctx context.Context, kube kubernetes.Interface, namespace string) (*Operator, error) {
	o := metav1.ListOptions{LabelSelector: OperatorLabels.String()}
	found, err := kube.AppsV1().Deployments(metav1.NamespaceAll).List(ctx, o)
	everywhere := err
	if apierrors.IsForbidden(err) {
		found, err = kube.AppsV1().Deployments(namespace).List(ctx, o)
	}
	if err != nil {
		return nil, ExplainError(everywhere, "list", "deployments", "")
	}
	for i := range found.Items {
		if x := OperatorIn(&found.Items[i]); x.LooksAfter(namespace) {
			return x, nil
		}
	}
	if everywhere != nil {
		return nil, ExplainError(everywhere, "list", "deployments", "")
	}
	return nil, nil
}

// LooksAfter reports whether the operator looks after the clusters in a namespace.
func (x *Operator) LooksAfter(namespace string) bool {
	return len(x.Namespaces) == 0 || slices.Contains(x.Namespaces, namespace)
}

// OperatorIn returns the operator in a Deployment.
func OperatorIn(d *appsv1.Deployment) *Operator {
	x := &Operator{
		Namespace: d.Namespace, Deployment: d.Name, Version: d.Labels[labelVersion],
		Ready: d.Status.ReadyReplicas > 0, ClusterResources: true,
	}
	for _, container := range d.Spec.Template.Spec.Containers {
		for _, arg := range slices.Concat(container.Command, container.Args) {
			name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
			switch name {
			case "launcher-image":
				x.LauncherImage = value
			case "default-storage-class-name":
				x.DefaultStorageClass = value
			case "drain-taints":
				x.DrainTaints = splitList(value)
			case "cluster-resources":
				x.ClusterResources = value != "false"
			case "namespaces":
				x.Namespaces = splitList(value)
			}
		}
	}
	return x
}

func splitList(value string) []string {
	return strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r == ' ' })
}

// options returns the options with which the operator observes clusters. They are the defaults for nil.
func (x *Operator) options() controller.Options {
	if x == nil {
		return controller.Options{ClusterResources: true}
	}
	return controller.Options{
		LauncherImage: x.LauncherImage, DefaultStorageClass: x.DefaultStorageClass, OperatorNamespace: x.Namespace,
		ClusterResources: x.ClusterResources, DrainTaints: x.DrainTaints,
	}
}
