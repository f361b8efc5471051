// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package manager

import (
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// ReportPods reports which pods of a component are failing, unschedulable or not ready yet.
func ReportPods(r *Result, component naming.Component, pods []*corev1.Pod, want int32) {
	ready := int32(0)
	var starting []string
	for _, p := range pods {
		switch trouble := observed.DiagnosePod(p); {
		case observed.IsPodReady(p):
			ready++
		case trouble.Kind == observed.Failing:
			r.AddProblem(v1alpha1.ReasonPodFailing, "%s", trouble.Message)
		case trouble.Kind == observed.Unschedulable:
			r.AddProblem(v1alpha1.ReasonUnschedulable, "%s", trouble.Message)
		default:
			starting = append(starting, p.Name)
		}
	}
	if ready >= want {
		return
	}
	r.AddWait(v1alpha1.ReasonWaitingForPods, "%d of %d %s pods are ready%s", ready, want, component,
		joinNames(", waiting for ", starting))
}

// unexplainedGracePeriod is how long a pod may be missing without a known reason. The operator looks for a
// reason twice in that time.
const unexplainedGracePeriod = 45 * time.Second

// ReportUncreatedPod reports a pod of a component that Kubernetes does not create, and why.
func ReportUncreatedPod(r *Result, c *observed.Cluster, component naming.Component) {
	s, missing := c.UncreatedPods[component]
	if !missing || hasTerminatingClaim(c, component, s.Pod) {
		return
	}
	r.Requeue(10 * time.Second)
	kind, pod := "StatefulSet", "pod "+s.Pod
	if component == naming.Proxy {
		kind, pod = "Deployment", "a pod of Deployment "+naming.Workload(c.Object.Name, component)
	}
	switch {
	case s.Message != "" && s.IsOverdue(c.Now):
		r.AddProblem(v1alpha1.ReasonPodRefused, "Kubernetes refuses to create %s: %s", pod, s.Message)
	case c.Now.Sub(s.Since) >= unexplainedGracePeriod:
		r.AddProblem(v1alpha1.ReasonPodRefused, "Kubernetes does not create %s, for an unknown reason; "+
			"see kubectl describe %s %s, and check that kube-controller-manager is running",
			pod, strings.ToLower(kind), naming.Workload(c.Object.Name, component))
	}
}

// hasTerminatingClaim reports whether a missing pod waits for its old volume claim to be deleted. That wait
// is reported elsewhere.
func hasTerminatingClaim(c *observed.Cluster, component naming.Component, pod string) bool {
	set := &c.PD
	if component == naming.Store {
		set = &c.Store
	}
	return pod != "" && set.Named(pod).ClaimTerminating()
}

// maxListedNames limits how many names a message lists.
const maxListedNames = 3

func joinNames(prefix string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	if more := len(names) - maxListedNames; more > 0 {
		return fmt.Sprintf("%s%s and %d more", prefix, strings.Join(names[:maxListedNames], ", "), more)
	}
	return prefix + strings.Join(names, ", ")
}

// ReportMissingStorageClass reports that a component's volumes wait for a storage class that does not exist.
func ReportMissingStorageClass(r *Result, c *observed.Cluster, s *observed.MemberSet) {
	if s.MissingClass == "" {
		return
	}
	remedy := ""
	if c.PD.StatefulSet == nil && !c.IsBootstrapped() {
		remedy = ", or recreate the cluster, which is still empty, with another class"
	}
	r.AddProblem(v1alpha1.ReasonWaitingForVolume,
		"spec.%s.storageClassName: StorageClass %q does not exist; create it%s", s.Component, s.MissingClass, remedy)
}

// ReportStuckPods reports pods that still exist although they were deleted and their grace period is over.
func ReportStuckPods(r *Result, c *observed.Cluster, pods []*corev1.Pod) {
	for _, p := range pods {
		if p.DeletionTimestamp == nil {
			continue
		}
		// No event says that a node failed to end the pod in time. Check at the end of the grace period, and
		// once more a while later.
		node, grace, left := c.NodeBlockingDeletion(p), p.DeletionTimestamp.Sub(c.Now),
			observed.RecoveryPeriod-observed.UnavailableFor(p, c.Now)
		switch {
		case grace >= 0:
			r.Requeue(grace + time.Second)
		case left > 0:
			r.Requeue(left + time.Second)
		}
		switch {
		case node != "":
			r.AddProblem(v1alpha1.ReasonCannotReplace, "node %s does not respond, so pod %s cannot be deleted; "+
				"if the node is lost, delete the node, or taint it %s",
				node, p.Name, corev1.TaintNodeOutOfService)
		case left <= 0 && len(p.Finalizers) > 0:
			r.AddProblem(v1alpha1.ReasonCannotReplace,
				"pod %s cannot be deleted because of its finalizers %s; find out what should remove them", p.Name,
				strings.Join(p.Finalizers, ", "))
		case left <= 0:
			r.AddProblem(v1alpha1.ReasonCannotReplace, "pod %s was deleted, but node %s has not stopped it in time; "+
				"check the kubelet there, and whether it can unmount the volume", p.Name, p.Spec.NodeName)
		}
	}
}
