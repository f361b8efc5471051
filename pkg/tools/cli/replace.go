// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// Replace returns the change that gives a PD or a store a new volume. With cancel, it takes back an earlier request.
func Replace(ctx context.Context, captured *capture.Capture, version, pod string, cancel bool) (*Change, error) {
	c, err := captured.Observe()
	if err != nil {
		return nil, err
	}
	component, m, err := findMember(c, pod)
	if err != nil {
		return nil, err
	}
	if m.Claim == nil {
		return nil, fmt.Errorf("%s has no volume claim that could be replaced", pod)
	}
	next := *captured
	next.Claims = slices.Clone(captured.Claims)
	i := slices.IndexFunc(next.Claims, func(p corev1.PersistentVolumeClaim) bool { return p.Name == m.Claim.Name })
	next.Claims[i] = *next.Claims[i].DeepCopy()
	requested := next.Claims[i].Annotations[naming.AnnotationReplace]
	if (requested != "" && requested != "false") != cancel {
		return nil, fmt.Errorf("nothing to do: annotation %s of claim %s is already %q",
			naming.AnnotationReplace, m.Claim.Name, requested)
	}
	e, err := edit(&next.Claims[i], func(p *corev1.PersistentVolumeClaim) {
		if cancel {
			delete(p.Annotations, naming.AnnotationReplace)
			return
		}
		if p.Annotations == nil {
			p.Annotations = map[string]string{}
		}
		p.Annotations[naming.AnnotationReplace] = "true"
	})
	if err != nil {
		return nil, err
	}
	return newChange(ctx, &next, version, replaceEffect(c, component, pod, cancel), e)
}

func replaceEffect(c *observed.Cluster, component naming.Component, pod string, cancel bool) string {
	switch {
	case cancel && component == naming.Store:
		return fmt.Sprintf("%s keeps its volume, unless PD is already draining the store.", pod)
	case cancel:
		return fmt.Sprintf("%s keeps its volume.", pod)
	}
	text := fmt.Sprintf("PD %s leaves the membership, gets a new volume and joins again.", pod)
	if component == naming.Store {
		text = fmt.Sprintf("PD moves the data of %s to the other stores. Then %s gets a new volume, and PD fills it.",
			pod, pod)
	}
	if c.Object.Spec.PVReclaimPolicy == corev1.PersistentVolumeReclaimDelete {
		return text + " The old volume is deleted."
	}
	return text + " The old volume is released and keeps its data."
}

// findMember returns the PD or store in a pod.
func findMember(c *observed.Cluster, pod string) (naming.Component, *observed.Member, error) {
	for _, s := range []*observed.MemberSet{&c.PD, &c.Store} {
		for _, m := range s.Members {
			if m.Name == pod {
				return s.Component, m, nil
			}
		}
	}
	all := joinNames(slices.Concat(c.PD.WithPods(), c.Store.WithPods()))
	return "", nil, fmt.Errorf("%s is not a PD or store of cluster %s; its members are %s", pod, c.Object.Name, all)
}
