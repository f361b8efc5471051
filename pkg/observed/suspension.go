// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package observed

import (
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// To suspend a cluster, its StatefulSets and its Deployment are scaled to zero. An annotation of each remembers how
// many pods it had. Everybody else goes by that number, so a cluster that wakes up continues whatever was under way.

// replicasOf returns how many pods a StatefulSet or Deployment has, or had before it was suspended.
func replicasOf(workload metav1.Object, now int32) int32 {
	before, err := strconv.ParseUint(workload.GetAnnotations()[naming.AnnotationSuspended], 10, 31)
	if err != nil {
		return now
	}
	return int32(before)
}

func isSuspended(workload metav1.Object, replicas *int32) bool {
	return workload.GetAnnotations()[naming.AnnotationSuspended] != "" && replicas != nil && *replicas == 0
}

// IsSuspended reports whether the StatefulSet creates no pods, because the cluster was suspended.
func (s *MemberSet) IsSuspended() bool {
	return s.StatefulSet != nil && isSuspended(s.StatefulSet, s.StatefulSet.Spec.Replicas)
}

// IsSuspended reports whether the Deployment creates no pods, because the cluster was suspended. When the cluster wakes
// up, this lasts until the proxies can start.
func (p *Proxies) IsSuspended() bool {
	return p.Deployment != nil && isSuspended(p.Deployment, p.Deployment.Spec.Replicas)
}

// IsSuspended reports whether the cluster is suspended as its spec asks for: no pod exists, and none will be created.
func (c *Cluster) IsSuspended() bool {
	return c.Object.Spec.Suspend && len(c.PD.Pods())+len(c.Store.Pods())+len(c.Proxy.Pods) == 0 &&
		(c.PD.StatefulSet == nil || c.PD.IsSuspended()) &&
		(c.Store.StatefulSet == nil || c.Store.IsSuspended()) &&
		(c.Proxy.Deployment == nil || c.Proxy.IsSuspended())
}
