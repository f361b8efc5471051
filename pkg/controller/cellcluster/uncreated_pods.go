// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"regexp"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
)

// eventsListInterval is the minimum time between two lists of a namespace's events.
const eventsListInterval = 30 * time.Second

// uncreatedPodFinder finds pods that Kubernetes does not create, and the reason. For StatefulSets only events
// show the reason. They are read only when a pod has been missing for a while, at once for all clusters of a
// namespace.
type uncreatedPodFinder struct {
	events corev1client.EventsGetter

	mu       sync.Mutex
	since    map[types.NamespacedName]map[naming.Component]time.Time
	refusals map[string]refusals // by namespace
}

// refusals holds the reasons why pods were refused, by pod name, as of a time.
type refusals struct {
	at   time.Time
	pods map[string]string
}

func newUncreatedPodFinder(events corev1client.EventsGetter) *uncreatedPodFinder {
	return &uncreatedPodFinder{
		events: events, since: map[types.NamespacedName]map[naming.Component]time.Time{},
		refusals: map[string]refusals{},
	}
}

// find returns the uncreated pods of a cluster by component.
func (s *uncreatedPodFinder) find(ctx context.Context, c *observed.Cluster) map[naming.Component]observed.UncreatedPod {
	found := findMissingPods(c)
	s.setSince(types.NamespacedName{Namespace: c.Object.Namespace, Name: c.Object.Name}, found, c.Now)
	for component, x := range found {
		if x.Pod != "" && x.IsOverdue(c.Now) {
			x.Message = s.refusedPods(ctx, c.Object.Namespace, c.Now)[x.Pod]
			found[component] = x
		}
	}
	return found
}

// findMissingPods returns one missing pod of each component that lacks any. For proxies, it also returns why.
func findMissingPods(c *observed.Cluster) map[naming.Component]observed.UncreatedPod {
	found := map[naming.Component]observed.UncreatedPod{}
	for _, set := range []*observed.MemberSet{&c.PD, &c.Store} {
		if missing := set.Missing(); len(missing) > 0 && !set.IsSuspended() {
			found[set.Component] = observed.UncreatedPod{Pod: missing[0].Name}
		}
	}
	if d := c.Proxy.Deployment; d != nil && !c.Proxy.IsSuspended() {
		if why := deploymentRefusal(d); why != "" || int32(len(c.Proxy.Pods)) < c.ProxyReplicas() {
			found[naming.Proxy] = observed.UncreatedPod{Message: why}
		}
	}
	return found
}

// setSince sets since when pods are missing, and remembers it.
func (s *uncreatedPodFinder) setSince(
	k types.NamespacedName, found map[naming.Component]observed.UncreatedPod, now time.Time,
) {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := map[naming.Component]time.Time{}
	for component, x := range found {
		if x.Since = s.since[k][component]; x.Since.IsZero() {
			x.Since = now
		}
		since[component], found[component] = x.Since, x
	}
	if s.since[k] = since; len(since) == 0 {
		delete(s.since, k)
	}
}

// forget drops everything that is remembered about a deleted cluster and its namespace, which may be deleted
// too. If other clusters in the namespace lack pods, the events are read again.
func (s *uncreatedPodFinder) forget(k types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.since, k)
	delete(s.refusals, k.Namespace)
}

// refusedPods returns the refusals in a namespace by pod name. If they are outdated, one caller reads the
// events while others use the old result.
func (s *uncreatedPodFinder) refusedPods(ctx context.Context, namespace string, now time.Time) map[string]string {
	s.mu.Lock()
	known := s.refusals[namespace]
	old := now.Sub(known.at) >= eventsListInterval
	if old {
		s.refusals[namespace] = refusals{now, known.pods}
	}
	s.mu.Unlock()
	if !old {
		return known.pods
	}
	list, err := s.events.Events(namespace).List(ctx, metav1.ListOptions{
		FieldSelector: fields.Set{"involvedObject.kind": "StatefulSet", "reason": "FailedCreate"}.String(),
	})
	if err != nil {
		klog.FromContext(ctx).Error(err, "Cannot list the events of missing pods")
		return known.pods
	}
	pods := parseRefusals(list.Items)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusals[namespace] = refusals{now, pods}
	return pods
}

// failedCreate matches the event of the StatefulSet controller. It captures the pod and the API server's
// message.
var failedCreate = regexp.MustCompile(`(?s)create Pod (\S+) in StatefulSet \S+ failed error: (.*)`)

// parseRefusals returns the latest refusal of each pod from a list of events.
func parseRefusals(events []corev1.Event) map[string]string {
	slices.SortStableFunc(events, func(a, b corev1.Event) int { return a.LastTimestamp.Compare(b.LastTimestamp.Time) })
	pods := map[string]string{}
	for _, e := range events {
		if m := failedCreate.FindStringSubmatch(e.Message); m != nil {
			pods[m[1]] = m[2]
		}
	}
	return pods
}

// deploymentRefusal returns why a Deployment's pods are refused, or "".
func deploymentRefusal(d *appsv1.Deployment) string {
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			return c.Message
		}
	}
	return ""
}
