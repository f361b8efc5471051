// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// ComputeStatus returns the status of an observed cluster. From the old status it keeps the bootstrap and the
// cluster ID, which must never be lost, the transition times of conditions and, while PD is unavailable, PD's
// last answer.
func ComputeStatus(c *observed.Cluster, r manager.Result, old v1alpha1.CellClusterStatus) v1alpha1.CellClusterStatus {
	s := *old.DeepCopy()
	if ready := meta.FindStatusCondition(old.Conditions, v1alpha1.ConditionReady); ready != nil &&
		meta.IsStatusConditionTrue(old.Conditions, v1alpha1.ConditionStalled) {
		s.ObservedGeneration = ready.ObservedGeneration // see setConditions
	}
	if r.SpecApplied {
		if s.ObservedGeneration == c.Object.Generation && r.EndsApproval(c) {
			s.FinishedApproval = c.Object.Annotations[naming.AnnotationApproved]
		}
		s.ObservedGeneration = c.Object.Generation
	}
	if c.IsPDAvailable() {
		s.Bootstrapped = s.Bootstrapped || c.PDState.System.AlreadyBootstrapped
		s.StandIn = c.PDState.System.IsStandIn
	}
	// Before the bootstrap there is no data that a cluster ID could identify.
	if s.Bootstrapped && s.ClusterID == "" {
		s.ClusterID = c.ClusterID()
	}
	s.PD = pdStatus(c, old.PD)
	s.Store = storeStatus(c, old.Store)
	s.Proxy = v1alpha1.ProxyStatus{ComponentStatus: componentStatus(c, naming.Proxy,
		len(c.Proxy.Pods), c.Proxy.ReadyReplicas(), c.Proxy.UpdatedReplicas(), c.ProxyReplicas())}
	s.Operation, s.PendingUpdates = operationStatus(c, r, old.Operation), r.PendingUpdates(c)
	s.Phase = clusterPhase(c, r, &s)
	s.Message = statusMessage(r)
	setConditions(c, r, &s)
	if s.StandIn && s.Message == "" {
		s.Message = "runs a stand-in for tests, not Elasticell"
	}
	if s.Phase == v1alpha1.PhaseWaking && isDegradedFor(stallPeriod, c, &s) {
		s.Phase = v1alpha1.PhaseDegraded // the alert for clusters that do not serve leaves out Waking
	}
	return s
}

// isDegradedFor reports whether the cluster has had a problem for some time.
func isDegradedFor(d time.Duration, c *observed.Cluster, s *v1alpha1.CellClusterStatus) bool {
	x := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionDegraded)
	return x.Status == metav1.ConditionTrue && c.Now.Sub(x.LastTransitionTime.Time) >= d
}

func componentStatus(
	c *observed.Cluster, name naming.Component, pods int, ready, updated, want int32,
) v1alpha1.ComponentStatus {
	s := v1alpha1.ComponentStatus{
		Phase:           v1alpha1.PhaseNormal,
		Replicas:        int32(pods),
		ReadyReplicas:   ready,
		UpdatedReplicas: updated,
		Summary:         fmt.Sprintf("%d/%d", ready, want),
		Selector:        labels.SelectorFromSet(naming.SelectorLabels(c.Object.Name, name)).String(),
	}
	switch {
	case c.IsSuspended():
		s.Phase, s.Summary = v1alpha1.PhaseSuspended, "0/0"
	case ready < want && !c.IsBootstrapped():
		s.Phase = v1alpha1.PhaseCreating
	case int32(pods) != want:
		s.Phase = v1alpha1.PhaseScale
	case updated < int32(pods):
		s.Phase = v1alpha1.PhaseUpgrade
	}
	return s
}

// largestVolumeSize returns the size of a component's largest volume, or "" if it has none.
func largestVolumeSize(s *observed.MemberSet) string {
	var greatest resource.Quantity
	for _, m := range s.WithClaims() {
		if size := observed.ClaimSize(m.Claim); size.Cmp(greatest) > 0 {
			greatest = size
		}
	}
	if greatest.IsZero() {
		return ""
	}
	return greatest.String()
}

func pdStatus(c *observed.Cluster, old v1alpha1.PDStatus) v1alpha1.PDStatus {
	s := v1alpha1.PDStatus{
		ComponentStatus: componentStatus(c, naming.PD, len(c.PD.Pods()), c.PD.ReadyReplicas(), c.PD.UpdatedReplicas(),
			c.Object.Spec.PD.Replicas),
		Storage:        largestVolumeSize(&c.PD),
		Members:        old.Members,
		FailureMembers: failureMembers(c, old.FailureMembers),
	}
	if c.IsSuspended() {
		s.Members = maps.Clone(old.Members)
		for name, m := range s.Members {
			m.Health = false
			s.Members[name] = m
		}
	}
	if !c.IsPDAvailable() {
		return s
	}
	if s.Leader, s.LeaderSince = c.PDLeaderPod(), old.LeaderSince; s.Leader != old.Leader {
		s.LeaderSince = new(metav1.NewTime(c.Now.Truncate(time.Second)))
	}
	s.Members = map[string]v1alpha1.PDMember{}
	for _, m := range c.PD.Members {
		if m.PD == nil {
			continue
		}
		member := v1alpha1.PDMember{ID: formatHex(m.PD.ID), Health: m.Pod != nil && observed.IsPodReady(m.Pod)}
		if m.State == observed.Joined {
			// PD itself reports an address that is valid only inside the pods of the members.
			member.ClientURL = fmt.Sprintf("http://%s.%s:%d", m.Name,
				naming.PeerHost(c.Object.Namespace, c.Object.Name, naming.PD), naming.PDClientPort)
		}
		s.Members[m.Name] = member
	}
	return s
}

func storeStatus(c *observed.Cluster, old v1alpha1.StoreStatus) v1alpha1.StoreStatus {
	s := v1alpha1.StoreStatus{
		ComponentStatus: componentStatus(c, naming.Store, len(c.Store.Pods()), c.Store.ReadyReplicas(),
			c.Store.UpdatedReplicas(), c.Object.Spec.Store.Replicas),
		Storage:         largestVolumeSize(&c.Store),
		Stores:          old.Stores,
		TombstoneStores: old.TombstoneStores,
		FailureStores:   failureStores(c, old.FailureStores),
	}
	if !c.IsPDAvailable() {
		return s
	}
	s.Stores, s.TombstoneStores = map[string]v1alpha1.Store{}, map[string]v1alpha1.Store{}
	for _, x := range c.PDState.Stores {
		store := v1alpha1.Store{
			PodName: c.PodOfStore(&x), Address: x.Address, State: v1alpha1.StoreState(x.State.String()),
			Zone: x.Labels["zone"], Rack: x.Labels["rack"],
		}
		if x.State == pdapi.Tombstone {
			s.TombstoneStores[formatDecimal(x.ID)] = store
		} else {
			s.Stores[formatDecimal(x.ID)] = store
		}
	}
	if len(s.Stores) == 0 {
		s.Stores = nil
	}
	if len(s.TombstoneStores) == 0 {
		s.TombstoneStores = nil
	}
	return s
}

// operationStatus returns the current operation, with the time at which it reached its present step.
func operationStatus(c *observed.Cluster, r manager.Result, old *v1alpha1.Operation) *v1alpha1.Operation {
	if r.Operation == nil {
		return nil
	}
	next := *r.Operation
	now := metav1.NewTime(c.Now.Truncate(time.Second))
	next.Since = &now
	if old != nil && old.Type == next.Type && old.Target == next.Target && old.Step == next.Step {
		next.Since = old.Since
	}
	return &next
}

// statusMessage returns the message of the first problem, else of the current operation, else of the first
// wait.
func statusMessage(r manager.Result) string {
	switch {
	case len(r.Problems) > 0:
		return r.Problems[0].Message
	case r.Operation != nil:
		return r.Operation.Message
	case len(r.Waits) > 0:
		return r.Waits[0].Message
	}
	return ""
}

func clusterPhase(c *observed.Cluster, r manager.Result, s *v1alpha1.CellClusterStatus) v1alpha1.Phase {
	switch {
	case c.Object.DeletionTimestamp != nil:
		return v1alpha1.PhaseDeleting
	case c.Object.Spec.Paused:
		return v1alpha1.PhasePaused
	case r.Phase == v1alpha1.PhaseSuspended:
		return v1alpha1.PhaseSuspended
	case c.Proxy.IsSuspended():
		return v1alpha1.PhaseWaking
	case len(r.Problems) > 0:
		return v1alpha1.PhaseDegraded
	case !s.Bootstrapped || c.Proxy.Deployment == nil:
		return v1alpha1.PhaseCreating
	case len(r.Waits) == 0:
		return v1alpha1.PhaseNormal
	case r.Phase != "":
		return r.Phase
	}
	switch s.Phase {
	case v1alpha1.PhaseCreating, v1alpha1.PhaseWaking, v1alpha1.PhaseScale, v1alpha1.PhaseUpgrade:
		return s.Phase // its last pods are still starting
	}
	return v1alpha1.PhaseRepair
}

func setConditions(c *observed.Cluster, r manager.Result, s *v1alpha1.CellClusterStatus) {
	set := func(kind string, status metav1.ConditionStatus, cause manager.Cause) {
		setCondition(c, s, metav1.Condition{Type: kind, Status: status, Reason: cause.Reason, Message: cause.Message})
	}
	none := manager.Cause{Reason: v1alpha1.ReasonAsExpected}
	paused := manager.Cause{Reason: v1alpha1.ReasonPaused, Message: fmt.Sprintf(
		"spec.paused is true: the operator updates only this status, and does not apply the spec of generation %d",
		c.Object.Generation)}
	ready, why := readyCondition(c, r, s)
	set(v1alpha1.ConditionReady, ready, why)
	available, why := availableCondition(c, s)
	set(v1alpha1.ConditionAvailable, available, why)
	switch {
	case c.Object.DeletionTimestamp != nil:
		set(v1alpha1.ConditionProgressing, metav1.ConditionTrue, manager.Cause{
			Reason: v1alpha1.ReasonDeleting, Message: "the cluster is being deleted; " + claimRetentionMessage(c),
		})
	case c.Object.Spec.Paused:
		set(v1alpha1.ConditionProgressing, metav1.ConditionFalse, paused)
	case r.Operation != nil:
		set(v1alpha1.ConditionProgressing, metav1.ConditionTrue, manager.Cause{
			Reason: r.Operation.Type, Message: r.Operation.Message,
		})
	case len(r.Waits) > 0:
		set(v1alpha1.ConditionProgressing, metav1.ConditionTrue, r.Waits[0])
	case c.IsSuspended():
		set(v1alpha1.ConditionProgressing, metav1.ConditionFalse, causeOfSuspension)
	default:
		set(v1alpha1.ConditionProgressing, metav1.ConditionFalse, manager.Cause{Reason: v1alpha1.ReasonSettled})
	}
	if len(r.Problems) > 0 {
		set(v1alpha1.ConditionDegraded, metav1.ConditionTrue, r.Problems[0])
	} else {
		set(v1alpha1.ConditionDegraded, metav1.ConditionFalse, none)
	}
	stalled, why := stalledCondition(c, r, s)
	set(v1alpha1.ConditionStalled, stalled, why)
	if stalled == metav1.ConditionTrue && !r.RetentionFailed {
		// The operator has seen this spec and cannot carry it out. With an older generation, tools would take it for
		// busy. Ready keeps the generation that has been applied. The retention must never seem applied too early.
		s.ObservedGeneration = c.Object.Generation
	}
	if spread, reason, text := c.SpreadCondition(); c.IsSuspended() {
		set(v1alpha1.ConditionSpread, metav1.ConditionUnknown, causeOfSuspension)
	} else {
		set(v1alpha1.ConditionSpread, spread, manager.Cause{Reason: reason, Message: text})
	}
	if c.Object.Spec.Paused {
		set(v1alpha1.ConditionPaused, metav1.ConditionTrue, paused)
	} else {
		set(v1alpha1.ConditionPaused, metav1.ConditionFalse, none)
	}
}

// causeOfSuspension explains the conditions of a suspended cluster.
var causeOfSuspension = manager.Cause{Reason: v1alpha1.ReasonSuspended, Message: "spec.suspend is true"}

// claimRetentionMessage reads the owners of the claims, which decide what happens. The spec may not have been
// applied yet.
func claimRetentionMessage(c *observed.Cluster) string {
	if volume.ClaimDeletedWithCluster(c) != "" {
		return "its volume claims are deleted, too"
	}
	return "its volume claims are kept"
}

// setCondition sets a condition and keeps its last transition time, like Kubernetes, but uses the time of the
// observation. For Progressing and Degraded a new reason is a transition too, since the reason says what is
// awaited or wrong.
func setCondition(c *observed.Cluster, s *v1alpha1.CellClusterStatus, next metav1.Condition) {
	next.ObservedGeneration = c.Object.Generation
	if next.Type == v1alpha1.ConditionReady {
		next.ObservedGeneration = max(s.ObservedGeneration, 0) // it describes the spec that has been applied
	}
	next.LastTransitionTime = metav1.NewTime(c.Now.Truncate(time.Second))
	for i := range s.Conditions {
		if s.Conditions[i].Type == next.Type {
			reasonMatters := next.Type == v1alpha1.ConditionProgressing || next.Type == v1alpha1.ConditionDegraded
			if s.Conditions[i].Status == next.Status && (!reasonMatters || s.Conditions[i].Reason == next.Reason) {
				next.LastTransitionTime = s.Conditions[i].LastTransitionTime
			}
			s.Conditions[i] = next
			return
		}
	}
	s.Conditions = append(s.Conditions, next)
}

// countStayingPods counts the pods that are not being deleted.
func countStayingPods(pods []*corev1.Pod) int32 {
	n := int32(0)
	for _, p := range pods {
		if p.DeletionTimestamp == nil {
			n++
		}
	}
	return n
}

// wantedReplicas returns the pod counts that Ready requires. If a cluster was ready when it was paused, these
// are the counts that were applied before, whatever its spec says since.
func wantedReplicas(c *observed.Cluster, s *v1alpha1.CellClusterStatus) (pd, store, proxy int32) {
	d := c.Proxy.Deployment
	if c.Object.Spec.Paused && meta.IsStatusConditionTrue(s.Conditions, v1alpha1.ConditionReady) &&
		c.PD.StatefulSet != nil && c.Store.StatefulSet != nil && d != nil && d.Spec.Replicas != nil {
		return c.PD.Replicas(), c.Store.Replicas(), *d.Spec.Replicas
	}
	return c.Object.Spec.PD.Replicas, c.Object.Spec.Store.Replicas, c.ProxyReplicas()
}

// readyCondition returns whether every member in the spec is ready and has the current spec, and nothing else is
// awaited.
func readyCondition(
	c *observed.Cluster, r manager.Result, s *v1alpha1.CellClusterStatus,
) (metav1.ConditionStatus, manager.Cause) {
	problem, wait := firstObstacle(r.Problems), firstObstacle(r.Waits)
	switch {
	case c.IsSuspended() && problem != nil:
		return metav1.ConditionFalse, *problem
	case c.IsSuspended():
		return metav1.ConditionTrue, causeOfSuspension
	case r.Phase == v1alpha1.PhaseSuspended && wait != nil:
		return metav1.ConditionFalse, *wait
	}
	pds, stores, proxies := wantedReplicas(c, s)
	parts := []struct {
		name naming.Component
		have v1alpha1.ComponentStatus
		want int32
		pods []*corev1.Pod
	}{
		{naming.PD, s.PD.ComponentStatus, pds, c.PD.Pods()},
		{naming.Store, s.Store.ComponentStatus, stores, c.Store.Pods()},
		{naming.Proxy, s.Proxy.ComponentStatus, proxies, c.Proxy.Pods},
	}
	for _, p := range parts {
		if n := countStayingPods(p.pods); n > p.want {
			return metav1.ConditionFalse, manager.Cause{Reason: v1alpha1.ReasonMembersNotReady,
				Message: fmt.Sprintf("there are %d %s pods, %d more than wanted", n, p.name, n-p.want)}
		}
		if p.have.ReadyReplicas < p.want || p.have.UpdatedReplicas < p.want {
			return metav1.ConditionFalse, manager.Cause{Reason: v1alpha1.ReasonMembersNotReady,
				Message: fmt.Sprintf("%d of %d %s pods are ready, %d run the current spec",
					p.have.ReadyReplicas, p.want, p.name, p.have.UpdatedReplicas)}
		}
	}
	switch {
	case problem != nil:
		return metav1.ConditionFalse, *problem
	case wait != nil:
		return metav1.ConditionFalse, *wait
	case !s.Bootstrapped:
		return metav1.ConditionFalse, manager.Cause{
			Reason: v1alpha1.ReasonWaitingForBootstrap, Message: "the first store has not created the first cells yet",
		}
	}
	return metav1.ConditionTrue, manager.Cause{Reason: v1alpha1.ReasonAsExpected, Message: specAdvice(c)}
}

// specAdvice returns what is unwise about a spec that has been applied, or "".
func specAdvice(c *observed.Cluster) string {
	n := c.Object.Spec.PD.Replicas
	if n%2 != 0 {
		return ""
	}
	return fmt.Sprintf("spec.pd.replicas: %d PDs tolerate the loss of %d, no more than %d would; use an odd number",
		n, (n-1)/2, n-1)
}

// availableCondition returns whether clients' requests are answered. Until the proxies have been probed, it
// checks instead whether enough stores are up for every cell to have a majority.
func availableCondition(c *observed.Cluster, s *v1alpha1.CellClusterStatus) (metav1.ConditionStatus, manager.Cause) {
	if s.Phase == v1alpha1.PhaseSuspended || c.IsSuspended() {
		return metav1.ConditionFalse, causeOfSuspension
	}
	if !s.Bootstrapped || (s.Proxy.ReadyReplicas == 0 && c.ProxyReplicas() > 0) {
		return metav1.ConditionFalse, manager.Cause{
			Reason: v1alpha1.ReasonMembersNotReady, Message: "no proxy is ready",
		}
	}
	if c.Serving != nil {
		if !c.Serving.Serves {
			return metav1.ConditionFalse, unansweredRequests(c)
		}
		return metav1.ConditionTrue, manager.Cause{Reason: v1alpha1.ReasonAsExpected}
	}
	if why := c.CheckStoresKnown(); why != nil {
		return metav1.ConditionUnknown, manager.Cause{
			Reason: v1alpha1.ReasonPDUnknown,
			Message: "the state of the stores is unknown: PD has no leader, or its leader has not heard from all " +
				"stores yet",
		}
	}
	if n, known := countCellsWithoutMajority(c); known {
		if n > 0 {
			return metav1.ConditionFalse, manager.Cause{Reason: v1alpha1.ReasonStoreDown,
				Message: fmt.Sprintf("%d of %d cells have no majority of their replicas on stores that report to PD",
					n, len(c.PDState.Cells))}
		}
		return metav1.ConditionTrue, manager.Cause{Reason: v1alpha1.ReasonAsExpected}
	}
	// Losing up to (replicas-1)/2 stores leaves every cell its majority.
	replicas := int(*c.Object.Spec.PD.Config.MaxReplicas)
	tolerable := (replicas - 1) / 2
	reporting := 0 // includes draining stores, which still hold data
	for _, m := range c.Stores() {
		if c.PDState.Freshness(m.Store) == pdstate.Fresh {
			reporting++
		}
	}
	if notReporting := len(c.Stores()) - reporting; notReporting > tolerable || reporting == 0 {
		return metav1.ConditionFalse, manager.Cause{Reason: v1alpha1.ReasonStoreDown,
			Message: fmt.Sprintf("%d of %d stores do not report to PD, and cells with %d replicas tolerate the "+
				"loss of %d", notReporting, len(c.Stores()), replicas, tolerable)}
	}
	return metav1.ConditionTrue, manager.Cause{Reason: v1alpha1.ReasonAsExpected}
}

// unansweredRequests describes why requests fail.
func unansweredRequests(c *observed.Cluster) manager.Cause {
	return manager.Cause{
		Reason: v1alpha1.ReasonRequestsUnanswered, Message: "requests are not answered: " + c.Serving.Message,
	}
}

// reportUnansweredRequests reports that clients get no answers although all members look well.
func reportUnansweredRequests(r *manager.Result, c *observed.Cluster) {
	if c.Serving != nil && !c.Serving.Serves && len(r.Problems) == 0 && firstObstacle(r.Waits) == nil {
		r.Problems = append(r.Problems, unansweredRequests(c))
	}
}

// countCellsWithoutMajority counts the cells that cannot be written because at least half of their replicas
// are on stores that do not report to PD. The count is known only if PD was asked for its cells, as it is
// while a store is not reporting.
func countCellsWithoutMajority(c *observed.Cluster) (n int, known bool) {
	if c.PDState.CellsAt.IsZero() || len(c.PDState.Cells) == 0 {
		return 0, false
	}
	reports := map[uint64]bool{}
	for _, m := range c.Stores() {
		reports[m.Store.ID] = c.PDState.Freshness(m.Store) == pdstate.Fresh
	}
	for i := range c.PDState.Cells {
		peers, reporting := c.PDState.Cells[i].Peers, 0
		for _, p := range peers {
			if reports[p.StoreID] {
				reporting++
			}
		}
		if 2*reporting <= len(peers) {
			n++
		}
	}
	return n, true
}
