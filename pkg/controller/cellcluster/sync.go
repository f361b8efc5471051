// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/controller/prober"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/suspension"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// cacheRetryDelay is how long a sync waits for the caches to show earlier writes, if no event comes first.
const cacheRetryDelay = 250 * time.Millisecond

// sync brings one cluster closer to its spec:
//
//  1. Wait until the caches show what the last sync wrote.
//  2. Observe the whole cluster at once.
//  3. Write what happens to the volumes when the cluster is deleted, since that may happen at any time.
//  4. Let each manager decide and act, PD before stores before proxies.
//  5. Let the first operation that has something to do take its next step, unless a pod is being repaired.
//  6. Keep PD polled, and often while something is awaited.
//  7. Write the status if it has changed.
//
// A cluster that is paused, that gets answers from a foreign PD, or that is new and lacks a StorageClass
// skips steps 4 and 5. In a suspended cluster, only the manager that stops the pods acts, step 5 is skipped, and PD is
// polled until it stops. A cluster that is being deleted skips steps 4 to 6, as does a cluster that waits until the
// objects of an earlier cluster with the same name are gone.
//
// sync returns what it has found. The next sync comes after RequeueAfter, or with a change if that is 0.
func (ctl *Controller) sync(ctx context.Context, k types.NamespacedName) (manager.Result, error) {
	object := ctl.Informers.Cluster(k)
	if object == nil {
		ctl.forgetCluster(k)
		return manager.Result{}, nil
	}
	if ready, ref := ctl.Consistency.EnsureReady(k, ctl.Informers.CacheLookup(k)); !ready {
		klog.FromContext(ctx).V(4).Info("Waiting for the cache", "kind", ref.Kind, "object", ref.Name)
		return manager.Result{RequeueAfter: cacheRetryDelay}, nil
	}
	if before, seen := ctl.uids.Load(k); seen && before != object.UID {
		ctl.forgetCluster(k) // the cluster was deleted and recreated since the last sync
	}
	ctl.uids.Store(k, object.UID)
	c := ctl.observe(ctx, object)
	staleOwner, suspended := c.ObjectWithStaleOwner(), suspension.IsDue(c)

	var result manager.Result
	var errs []error
	if staleOwner == "" { // otherwise the volumes are deleted with the earlier cluster
		errs = append(errs, ctl.managers.volumes.ApplyRetention(ctx, c))
		result.RetentionFailed = errs[0] != nil
	}
	switch {
	case c.Object.DeletionTimestamp != nil:
		ctl.stopPolling(k)
		ctl.recordAbandoned(k)
		requeueAfter, err := ctl.status.write(ctx, c, manager.Result{}, object)
		return manager.Result{RequeueAfter: requeueAfter}, errors.Join(append(errs, err)...)
	case staleOwner != "":
		// These PDs belong to the deleted cluster; ignore their answers.
		ctl.stopPolling(k)
		ctl.recordAbandoned(k)
		reportStaleOwner(&result, staleOwner)
		c.SetPDState(nil)
		requeueAfter, err := ctl.status.write(ctx, c, result, object)
		result.Requeue(requeueAfter)
		return result, err
	case suspended:
		ctl.stopProbing(k)
		ctl.recordAbandoned(k)
		if c.PD.IsSuspended() {
			// Suspended PDs must not be asked, and what they said last is no longer true.
			ctl.stopPolling(k)
			c.SetPDState(nil)
		}
		errs = append(errs, syncManagers(ctx, c, &result, ctl.managers.suspension)...)
		result.SpecApplied = errors.Join(errs...) == nil
		ctl.reportContestedObjects(k, c, &result)
	case standsStill(c, ctl.managers.all, &result):
		if c.Object.Spec.Paused {
			ctl.recordAbandoned(k)
		}
	default:
		errs = append(errs, syncManagers(ctx, c, &result, ctl.managers.all...)...)
		result.SpecApplied = errors.Join(errs...) == nil
		err := ctl.advanceOperation(ctx, c, &result)
		ctl.recordOperation(k, c, &result, err)
		errs = append(errs, err)
		ctl.reportContestedObjects(k, c, &result)
	}
	if !suspended || !c.PD.IsSuspended() {
		ctl.ensurePDPolled(k, c, result)
	}
	if !suspended {
		ctl.ensureProxiesProbed(k, c)
	}
	failed := errors.Join(errs...)
	if apierrors.HasStatusCause(failed, corev1.NamespaceTerminatingCause) {
		// Nothing can be created in a terminating namespace, and its objects are being deleted.
		return manager.Result{}, nil
	}
	if !suspended && c.IsBootstrapped() && c.PDState == nil && len(c.PDEndpoints()) > 0 {
		// This operator has just started. Keep the last status until PD has been asked.
		return manager.Result{RequeueAfter: result.RequeueAfter}, failed
	}
	reportFailure(&result, failed, ctl.queue.NumRequeues(k))
	reportUnansweredRequests(&result, c)
	ctl.eventReporter.report(object, result)
	requeueAfter, err := ctl.status.write(ctx, c, result, object)
	result.Requeue(requeueAfter)
	return result, errors.Join(failed, err)
}

// reportStaleOwner reports an object that ObjectWithStaleOwner returned.
func reportStaleOwner(r *manager.Result, object string) {
	r.AddWait(v1alpha1.ReasonNameConflict, "%s", observed.StaleOwnerMessage(object))
	r.Requeue(cacheRetryDelay)
}

// syncManagers lets each manager decide and act, and reports what they hold back. If one fails, the others still run.
func syncManagers(
	ctx context.Context, c *observed.Cluster, result *manager.Result, managers ...manager.Manager,
) []error {
	var errs []error
	for _, m := range managers {
		r, err := m.Sync(ctx, c)
		result.Merge(r)
		errs = append(errs, err)
	}
	result.ReportHeldUpdates(c)
	return errs
}

// standsStill reports whether the operator leaves a cluster alone for now, and adds the reason and all other problems
// to the result.
func standsStill(c *observed.Cluster, managers []manager.Manager, r *manager.Result) bool {
	switch {
	case c.Object.Spec.Paused:
		for _, m := range managers {
			r.Merge(m.Problems(c))
		}
	case c.CheckClusterID() != nil:
		r.AddProblem(v1alpha1.ReasonPDClusterChanged, "%s", c.CheckClusterID())
	case c.PD.StatefulSet == nil && !c.IsBootstrapped() && (c.PD.MissingClass != "" || c.Store.MissingClass != ""):
		// Do not start a cluster that cannot get all its volumes.
		manager.ReportMissingStorageClass(r, c, &c.PD)
		manager.ReportMissingStorageClass(r, c, &c.Store)
	default:
		return false
	}
	return true
}

// advanceOperation lets the current operation take its next step. A repair takes precedence, since it has
// just changed what was observed.
func (ctl *Controller) advanceOperation(ctx context.Context, c *observed.Cluster, r *manager.Result) error {
	if r.Repairs {
		return nil
	}
	return manager.Advance(ctx, ctl.operationDeps, c, ctl.managers.operations, r)
}

// reportContestedObjects reports who keeps changing the cluster's objects after the operator has corrected
// them.
func (ctl *Controller) reportContestedObjects(k types.NamespacedName, c *observed.Cluster, r *manager.Result) {
	for _, x := range ctl.Consistency.ContestedObjects(k) {
		remedy := "change the CellCluster instead"
		if x.Kind == "Deployment" && !c.Object.Spec.Proxy.IsScaledExternally() {
			remedy += "; to scale the proxies, omit spec.proxy.replicas"
		}
		r.AddProblem(v1alpha1.ReasonContested, "%s keeps changing %s %s, and the operator keeps reverting that; %s",
			cmp.Or(x.ChangedBy, "somebody"), x.Kind, x.Name, remedy)
		r.Requeue(x.Until.Sub(c.Now) + time.Second)
	}
}

// observe reads everything about a cluster once.
func (ctl *Controller) observe(ctx context.Context, object *v1alpha1.CellCluster) *observed.Cluster {
	k := object.Namespace + "/" + object.Name
	c := ctl.Observe(object, ctl.poller.Get(k), ctl.Clock.Now())
	c.UncreatedPods = ctl.uncreatedPods.find(ctx, c)
	if ctl.prober != nil {
		c.Serving = ctl.prober.Get(k)
	}
	return c
}

// ensurePDPolled has PD polled once one of its pods has an address.
func (ctl *Controller) ensurePDPolled(k types.NamespacedName, c *observed.Cluster, r manager.Result) {
	urls := c.PDEndpoints()
	if len(urls) == 0 {
		ctl.poller.Forget(k.String())
		return
	}
	ctl.poller.Ensure(k.String(), pdstate.Target{
		Endpoints:      urls,
		Identity:       pdIdentity(c),
		Busy:           r.AwaitsPD && !needsPodsFirst(c) || hasNewlyElectedPDLeader(c),
		ReadyMembers:   int(c.PD.ReadyReplicas() + c.Store.ReadyReplicas()),
		HeartbeatLimit: c.HeartbeatLimit(),
		WantCells:      hasNonReportingStore(c),
		WantKeys:       ctl.prober != nil,
	})
}

// ensureProxiesProbed has keys read through all ready proxies.
func (ctl *Controller) ensureProxiesProbed(k types.NamespacedName, c *observed.Cluster) {
	if ctl.prober == nil {
		return
	}
	var t prober.Target
	for _, p := range c.Proxy.Pods {
		if observed.IsPodReady(p) && p.Status.PodIP != "" {
			t.Proxies = append(t.Proxies, observed.ProxyProbeAddress(p))
		}
	}
	if c.PDState != nil {
		t.Keys = c.PDState.CellKeys()
	}
	ctl.prober.Ensure(k.String(), t)
}

// stopPolling stops all requests to a cluster's PDs and proxies.
func (ctl *Controller) stopPolling(k types.NamespacedName) {
	ctl.poller.Forget(k.String())
	ctl.stopProbing(k)
}

// stopProbing stops the requests to a cluster's proxies.
func (ctl *Controller) stopProbing(k types.NamespacedName) {
	if ctl.prober != nil {
		ctl.prober.Forget(k.String())
	}
}

// hasNewlyElectedPDLeader reports whether PD answers, but its leader is too new to know the stores.
func hasNewlyElectedPDLeader(c *observed.Cluster) bool {
	return c.IsPDAvailable() && !c.AreStoresKnown()
}

// hasNonReportingStore reports whether a store does not report to PD, in which case the state of the cells is
// needed.
func hasNonReportingStore(c *observed.Cluster) bool {
	return c.AreStoresKnown() &&
		slices.ContainsFunc(c.Stores(), func(m *observed.Member) bool { return m.NotReportingFor > 0 })
}

// needsPodsFirst reports whether a new cluster waits for pods before PD can have any news. Polling PD would
// find nothing, and PD is polled at once when the number of ready pods changes.
func needsPodsFirst(c *observed.Cluster) bool {
	if c.Proxy.Deployment != nil || c.Object.Spec.Suspend {
		return false
	}
	switch {
	case !c.IsPDAvailable():
		return 2*c.PD.ReadyReplicas() <= c.PD.Replicas()
	case !c.PDState.System.AlreadyBootstrapped:
		return c.Store.ReadyReplicas() == 0
	}
	return c.Store.ReadyReplicas() < c.Store.Replicas() && int32(len(c.UpStores())) >= c.Store.ReadyReplicas()
}

// forgetCluster drops everything that is remembered about a deleted cluster.
func (ctl *Controller) forgetCluster(k types.NamespacedName) {
	ctl.uids.Delete(k)
	ctl.stopPolling(k)
	ctl.Consistency.Clear(k)
	ctl.status.forget(k)
	ctl.eventReporter.forget(k)
	ctl.uncreatedPods.forget(k)
	ctl.recordAbandoned(k)
}
