// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/desired"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// keepHashes lets pods that are up to date stay so in a capture without secrets. The operator compares hashes of the
// spec, and the spec without secrets has others. Otherwise a plan for the capture would begin by restarting all pods.
func keepHashes(from, to *capture.Capture) error {
	before, err := restartHashes(from)
	if err != nil {
		return err
	}
	after, err := restartHashes(to)
	if err != nil {
		return err
	}
	keep := func(annotations map[string]string) {
		if i := slices.Index(before, desired.RestartHash(annotations)); i >= 0 {
			annotations[naming.AnnotationRestartHash] = after[i]
		}
	}
	for i := range to.StatefulSets {
		keep(to.StatefulSets[i].Spec.Template.Annotations)
	}
	for i := range to.Deployments {
		keep(to.Deployments[i].Spec.Template.Annotations)
	}
	for i := range to.Pods {
		keep(to.Pods[i].Annotations)
	}
	return nil
}

// restartHashes returns the hashes of the pod templates that the spec asks for, in the order of the components.
func restartHashes(captured *capture.Capture) ([]string, error) {
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	pd, pdErr := desired.PDStatefulSet(c.Object, 1, c.LauncherImage)
	store, storeErr := desired.StoreStatefulSet(c.Object, 1, c.LauncherImage)
	proxy, proxyErr := desired.ProxyDeployment(c.Object, nil, c.LauncherImage)
	if err := errors.Join(pdErr, storeErr, proxyErr); err != nil {
		return nil, err
	}
	var out []string
	for _, t := range []*corev1.PodTemplateSpec{&pd.Spec.Template, &store.Spec.Template, &proxy.Spec.Template} {
		out = append(out, desired.RestartHash(t.Annotations))
	}
	return out, nil
}

// secretNames returns the names of all Secrets that the pods of a cluster use, and that its spec names.
func secretNames(c *capture.Capture) []string {
	var out []string
	add := func(name string) {
		if name != "" && !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	if t := c.Cluster.Spec.Proxy.TLS; t != nil {
		add(t.SecretName)
	}
	if a := c.Cluster.Spec.Proxy.Auth; a != nil {
		add(a.SecretName)
	}
	for i := range c.Pods {
		s := &c.Pods[i].Spec
		for _, x := range s.ImagePullSecrets {
			add(x.Name)
		}
		for _, v := range s.Volumes {
			if v.Secret != nil {
				add(v.Secret.SecretName)
			}
			if v.Projected != nil {
				for _, source := range v.Projected.Sources {
					if source.Secret != nil {
						add(source.Secret.Name)
					}
				}
			}
		}
		for _, container := range slices.Concat(s.InitContainers, s.Containers) {
			for _, from := range container.EnvFrom {
				if from.SecretRef != nil {
					add(from.SecretRef.Name)
				}
			}
			for _, env := range container.Env {
				if env.ValueFrom != nil && env.ValueFrom.SecretKeyRef != nil {
					add(env.ValueFrom.SecretKeyRef.Name)
				}
			}
		}
	}
	return out
}
