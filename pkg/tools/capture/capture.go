// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package capture reads what is known of one cluster at one moment: the objects that the operator reads for it, and
// PD's answers. It changes nothing, and uses only the rights of its caller.
//
// Observe turns a capture into what the operator observes, by the operator's own code. So a tool can show what the
// operator sees, decides and waits for. A capture can be written to a file and read back elsewhere.
//
//	c, err := capture.Read(ctx, clients, "cell", "demo")
//	v, err := c.Observe()
package capture

import (
	"fmt"
	"io"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/controller/cellcluster"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Capture is what is known of one cluster at one moment. Objects have no managed fields.
type Capture struct {
	// At is when the objects had been read and PD was asked, by the reader's clock.
	At time.Time `json:"at"`
	// Cluster is as stored, without defaults.
	Cluster *v1alpha1.CellCluster `json:"cluster"`

	// The objects of the cluster.
	StatefulSets    []appsv1.StatefulSet                    `json:"statefulSets,omitempty"`
	Deployments     []appsv1.Deployment                     `json:"deployments,omitempty"`
	Autoscalers     []autoscalingv2.HorizontalPodAutoscaler `json:"autoscalers,omitempty"`
	NetworkPolicies []networkingv1.NetworkPolicy            `json:"networkPolicies,omitempty"`
	Services        []corev1.Service                        `json:"services,omitempty"`
	ConfigMaps      []corev1.ConfigMap                      `json:"configMaps,omitempty"`
	Pods            []corev1.Pod                            `json:"pods,omitempty"`
	Claims          []corev1.PersistentVolumeClaim          `json:"claims,omitempty"`
	// Events are those about the cluster and its objects, oldest first.
	Events []corev1.Event `json:"events,omitempty"`
	// Budgets are all disruption budgets in the namespace, since a second one keeps a pod from being evicted.
	Budgets []policyv1.PodDisruptionBudget `json:"budgets,omitempty"`

	// Nodes and StorageClasses are all there are. Volumes are those of the cluster's claims, and unbound ones.
	Nodes          []corev1.Node             `json:"nodes,omitempty"`
	Volumes        []corev1.PersistentVolume `json:"volumes,omitempty"`
	StorageClasses []storagev1.StorageClass  `json:"storageClasses,omitempty"`

	// PD is what PD answered. It holds an error if PD did not answer, and is nil if PD was not asked.
	PD *pdstate.Snapshot `json:"pd,omitempty"`
	// Operator is the operator that looks after the cluster. It is nil if none was found.
	Operator *Operator `json:"operator,omitempty"`
	// Unread says what could not be read.
	Unread []Unread `json:"unread,omitempty"`
}

// Unread is something that could not be read.
type Unread struct {
	// What is the resource, such as "nodes", or "PD".
	What string `json:"what"`
	// Why is the reason in one sentence, with a remedy if there is one.
	Why string `json:"why"`
}

// WhyUnread returns why a resource could not be read, or "" if it was read.
func (c *Capture) WhyUnread(what string) string {
	for _, u := range c.Unread {
		if u.What == what {
			return u.Why
		}
	}
	return ""
}

// Objects returns all objects but the CellCluster. They belong to the capture.
func (c *Capture) Objects() []runtime.Object {
	var out []runtime.Object
	out = appendObjects(out, c.StatefulSets)
	out = appendObjects(out, c.Deployments)
	out = appendObjects(out, c.Autoscalers)
	out = appendObjects(out, c.NetworkPolicies)
	out = appendObjects(out, c.Services)
	out = appendObjects(out, c.ConfigMaps)
	out = appendObjects(out, c.Pods)
	out = appendObjects(out, c.Claims)
	out = appendObjects(out, c.Events)
	out = appendObjects(out, c.Budgets)
	out = appendObjects(out, c.Nodes)
	out = appendObjects(out, c.Volumes)
	return appendObjects(out, c.StorageClasses)
}

func appendObjects[T any, P interface {
	*T
	runtime.Object
}](out []runtime.Object, items []T) []runtime.Object {
	for i := range items {
		out = append(out, P(&items[i]))
	}
	return out
}

// Observe returns the cluster as the operator observes it, by the operator's own code.
func (c *Capture) Observe() (*observed.Cluster, error) {
	return cellcluster.ObserveObjects(c.Options(), c.Cluster, c.Objects(), c.PD, c.At)
}

// Options returns the options with which the operator decides, without clients. Nodes, volumes and storage classes
// count as unreadable if one of these kinds could not be read, or if the operator does not read them.
func (c *Capture) Options() controller.Options {
	o := c.Operator.options()
	for _, what := range clusterResources {
		o.ClusterResources = o.ClusterResources && c.WhyUnread(what) == ""
	}
	return o
}

// Write writes the capture as YAML.
func (c *Capture) Write(w io.Writer) error {
	text, err := yaml.Marshal(c)
	if err != nil {
		return fmt.Errorf("encode the capture: %w", err)
	}
	_, err = w.Write(text)
	return err
}

// Load reads a capture that Write has written, or the same as JSON.
func Load(r io.Reader) (*Capture, error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("read the capture: %w", err)
	}
	c := &Capture{}
	if err := yaml.Unmarshal(text, c); err != nil {
		return nil, fmt.Errorf("decode the capture: %w", err)
	}
	if c.Cluster == nil {
		return nil, fmt.Errorf("this is no capture of a cluster: it has no field %q", "cluster")
	}
	return c, nil
}
