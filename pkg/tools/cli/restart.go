// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// howRestarts says how the pods of each component restart.
var howRestarts = map[naming.Component]string{
	naming.PD:    "The %d PDs restart one at a time, the leader last.",
	naming.Store: "The %d stores restart one at a time, each after its leaders have moved away.",
	naming.Proxy: "The %d proxies are replaced one by one, each after a new one is ready.",
}

// Restart returns the change that restarts the pods of some components, as kubectl rollout restart does.
func Restart(ctx context.Context, c *capture.Capture, version string, components []naming.Component) (*Change, error) {
	if c.Cluster.Spec.Suspend {
		return nil, fmt.Errorf("nothing to restart: cluster %s is suspended; "+
			"its pods start with the current spec after kubectl cell wake %s", c.Cluster.Name, c.Cluster.Name)
	}
	next := *c
	next.StatefulSets, next.Deployments = slices.Clone(c.StatefulSets), slices.Clone(c.Deployments)
	var edits []Edit
	var effects []string
	for _, component := range naming.Components() {
		if !slices.Contains(components, component) {
			continue
		}
		e, pods, err := markRestart(&next, naming.Workload(c.Cluster.Name, component))
		if err != nil {
			return nil, err
		}
		edits, effects = append(edits, e), append(effects, fmt.Sprintf(howRestarts[component], pods))
	}
	if len(edits) == 0 {
		return nil, errors.New("nothing to restart: name at least one of pd, store and proxy")
	}
	return newChange(ctx, &next, version, strings.Join(effects, " ")+" Clients notice nothing.", edits...)
}

// markRestart annotates the pod template of a StatefulSet or Deployment, and returns how many pods it has.
func markRestart(c *capture.Capture, name string) (e Edit, pods int32, err error) {
	mark := func(t *corev1.PodTemplateSpec) {
		metav1.SetMetaDataAnnotation(&t.ObjectMeta, naming.AnnotationRestartedAt, c.At.UTC().Format(time.RFC3339))
	}
	if i := slices.IndexFunc(c.StatefulSets, func(s appsv1.StatefulSet) bool { return s.Name == name }); i >= 0 {
		s := c.StatefulSets[i].DeepCopy()
		e, err = edit(s, func(s *appsv1.StatefulSet) { mark(&s.Spec.Template) })
		c.StatefulSets[i] = *s
		return e, *s.Spec.Replicas, err
	}
	if i := slices.IndexFunc(c.Deployments, func(d appsv1.Deployment) bool { return d.Name == name }); i >= 0 {
		d := c.Deployments[i].DeepCopy()
		e, err = edit(d, func(d *appsv1.Deployment) { mark(&d.Spec.Template) })
		c.Deployments[i] = *d
		return e, *d.Spec.Replicas, err
	}
	return e, 0, fmt.Errorf("there is no %s, or you may not list it", name)
}
