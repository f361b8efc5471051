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
func (c *Controller) sync(ctx context.Context, k types.NamespacedName) (manager.Result, error) {
	object := c.Informers.Cluster(k)
	if object == nil {
		c.forgetCluster(k)
		return manager.Result{}, nil
	}
	if ready, ref := c.Consistency.EnsureReady(k, c.Informers.CacheLookup(k)); !ready {
		klog.FromContext(ctx).V(4).Info("Waiting for the cache", "kind", ref.Kind, "object", ref.Name)
		return manager.Result{RequeueAfter: cacheRetryDelay}, nil
	}
	if before, seen := c.uids.Load(k); seen && before != object.UID {
		c.forgetCluster(k) // the cluster was deleted and recreated since the last sync
	}
	c.uids.Store(k, object.UID)
	v := c.observe(ctx, object)
	staleOwner, suspended := v.ObjectWithStaleOwner(), suspension.IsDue(v)

	var result manager.Result
	var errs []error
	if staleOwner == "" { // otherwise the volumes are deleted with the earlier cluster
		errs = append(errs, c.managers.volumes.ApplyRetention(ctx, v))
		result.RetentionFailed = errs[0] != nil
	}
	switch {
	case v.Object.DeletionTimestamp != nil:
		c.stopPolling(k)
		c.recordAbandoned(k)
		requeueAfter, err := c.status.write(ctx, v, manager.Result{}, object)
		return manager.Result{RequeueAfter: requeueAfter}, errors.Join(append(errs, err)...)
	case staleOwner != "":
		// These PDs belong to the deleted cluster; ignore their answers.
		c.stopPolling(k)
		c.recordAbandoned(k)
		reportStaleOwner(&result, staleOwner)
		v.SetPDState(nil)
		requeueAfter, err := c.status.write(ctx, v, result, object)
		result.Requeue(requeueAfter)
		return result, err
	case suspended:
		c.stopProbing(k)
		c.recordAbandoned(k)
		if v.PD.IsSuspended() {
			// Suspended PDs must not be asked, and what they said last is no longer true.
			c.stopPolling(k)
			v.SetPDState(nil)
		}
		errs = append(errs, syncManagers(ctx, v, &result, c.managers.suspension)...)
		result.SpecApplied = errors.Join(errs...) == nil
		c.reportContestedObjects(k, v, &result)
	case standsStill(v, c.managers.all, &result):
		if v.Object.Spec.Paused {
			c.recordAbandoned(k)
		}
	default:
		errs = append(errs, syncManagers(ctx, v, &result, c.managers.all...)...)
		result.SpecApplied = errors.Join(errs...) == nil
		err := c.advanceOperation(ctx, v, &result)
		c.recordOperation(k, v, &result, err)
		errs = append(errs, err)
		c.reportContestedObjects(k, v, &result)
	}
	if !suspended || !v.PD.IsSuspended() {
		c.ensurePDPolled(k, v, result)
	}
	if !suspended {
		c.ensureProxiesProbed(k, v)
	}
	failed := errors.Join(errs...)
	if apierrors.HasStatusCause(failed, corev1.NamespaceTerminatingCause) {
		return manager.Result{}, nil // nothing can be created in a terminating namespace, and its objects are being deleted
	}
	if !suspended && v.IsBootstrapped() && v.PDState == nil && len(v.PDEndpoints()) > 0 {
		// This operator has just started. Keep the last status until PD has been asked.
		return manager.Result{RequeueAfter: result.RequeueAfter}, failed
	}
	reportFailure(&result, failed, c.queue.NumRequeues(k))
	reportUnansweredRequests(&result, v)
	c.eventReporter.report(object, result)
	requeueAfter, err := c.status.write(ctx, v, result, object)
	result.Requeue(requeueAfter)
	return result, errors.Join(failed, err)
}

// reportStaleOwner reports an object that ObjectWithStaleOwner returned.
func reportStaleOwner(r *manager.Result, object string) {
	r.AddWait(v1alpha1.ReasonNameConflict, "%s", observed.StaleOwnerMessage(object))
	r.Requeue(cacheRetryDelay)
}

// syncManagers lets each manager decide and act, and reports what they hold back. If one fails, the others still run.
func syncManagers(ctx context.Context, v *observed.Cluster, result *manager.Result, managers ...manager.Manager) []error {
	var errs []error
	for _, m := range managers {
		r, err := m.Sync(ctx, v)
		result.Merge(r)
		errs = append(errs, err)
	}
	result.ReportHeldUpdates(v)
	return errs
}

// standsStill reports whether the operator leaves a cluster alone for now, and adds the reason and all other problems to
// the result.
func standsStill(v *observed.Cluster, managers []manager.Manager, r *manager.Result) bool {
	switch {
	case v.Object.Spec.Paused:
		for _, m := range managers {
			r.Merge(m.Problems(v))
		}
	case v.CheckClusterID() != nil:
		r.AddProblem(v1alpha1.ReasonPDClusterChanged, "%s", v.CheckClusterID())
	case v.PD.StatefulSet == nil && !v.IsBootstrapped() && (v.PD.MissingClass != "" || v.Store.MissingClass != ""):
		// Do not start a cluster that cannot get all its volumes.
		manager.ReportMissingStorageClass(r, v, &v.PD)
		manager.ReportMissingStorageClass(r, v, &v.Store)
	default:
		return false
	}
	return true
}

// advanceOperation lets the current operation take its next step. A repair takes precedence, since it has
// just changed what was observed.
func (c *Controller) advanceOperation(ctx context.Context, v *observed.Cluster, r *manager.Result) error {
	if r.Repairs {
		return nil
	}
	return manager.Advance(ctx, c.operationDeps, v, c.managers.operations, r)
}

// reportContestedObjects reports who keeps changing the cluster's objects after the operator has corrected
// them.
func (c *Controller) reportContestedObjects(k types.NamespacedName, v *observed.Cluster, r *manager.Result) {
	for _, x := range c.Consistency.ContestedObjects(k) {
		remedy := "change the CellCluster instead"
		if x.Kind == "Deployment" && !v.Object.Spec.Proxy.IsScaledExternally() {
			remedy += "; to scale the proxies, omit spec.proxy.replicas"
		}
		r.AddProblem(v1alpha1.ReasonContested, "%s keeps changing %s %s, and the operator keeps reverting that; %s", cmp.Or(x.ChangedBy, "somebody"), x.Kind, x.Name, remedy)
		r.Requeue(x.Until.Sub(v.Now) + time.Second)
	}
}

// observe reads everything about a cluster once.
func (c *Controller) observe(ctx context.Context, object *v1alpha1.CellCluster) *observed.Cluster {
	k := object.Namespace + "/" + object.Name
	v := c.Observe(object, c.poller.Get(k), c.Clock.Now())
	v.UncreatedPods = c.uncreatedPods.find(ctx, v)
	if c.prober != nil {
		v.Serving = c.prober.Get(k)
	}
	return v
}

// ensurePDPolled has PD polled once one of its pods has an address.
func (c *Controller) ensurePDPolled(k types.NamespacedName, v *observed.Cluster, r manager.Result) {
	urls := v.PDEndpoints()
	if len(urls) == 0 {
		c.poller.Forget(k.String())
		return
	}
	c.poller.Ensure(k.String(), pdstate.Target{
		Endpoints:      urls,
		Identity:       pdIdentity(v),
		Busy:           r.AwaitsPD && !needsPodsFirst(v) || hasNewlyElectedPDLeader(v),
		ReadyMembers:   int(v.PD.ReadyReplicas() + v.Store.ReadyReplicas()),
		HeartbeatLimit: v.HeartbeatLimit(),
		WantCells:      hasNonReportingStore(v),
		WantKeys:       c.prober != nil,
	})
}

// ensureProxiesProbed has keys read through all ready proxies.
func (c *Controller) ensureProxiesProbed(k types.NamespacedName, v *observed.Cluster) {
	if c.prober == nil {
		return
	}
	var t prober.Target
	for _, p := range v.Proxy.Pods {
		if observed.IsPodReady(p) && p.Status.PodIP != "" {
			t.Proxies = append(t.Proxies, observed.ProxyProbeAddress(p))
		}
	}
	if v.PDState != nil {
		t.Keys = v.PDState.CellKeys()
	}
	c.prober.Ensure(k.String(), t)
}

// stopPolling stops all requests to a cluster's PDs and proxies.
func (c *Controller) stopPolling(k types.NamespacedName) {
	c.poller.Forget(k.String())
	c.stopProbing(k)
}

// stopProbing stops the requests to a cluster's proxies.
func (c *Controller) stopProbing(k types.NamespacedName) {
	if c.prober != nil {
		c.prober.Forget(k.String())
	}
}

// hasNewlyElectedPDLeader reports whether PD answers, but its leader is too new to know the stores.
func hasNewlyElectedPDLeader(v *observed.Cluster) bool {
	return v.IsPDAvailable() && !v.AreStoresKnown()
}

// hasNonReportingStore reports whether a store does not report to PD, in which case the state of the cells is
// needed.
func hasNonReportingStore(v *observed.Cluster) bool {
	return v.AreStoresKnown() && slices.ContainsFunc(v.Stores(), func(m *observed.Member) bool { return m.NotReportingFor > 0 })
}

// needsPodsFirst reports whether a new cluster waits for pods before PD can have any news. Polling PD would
// find nothing, and PD is polled at once when the number of ready pods changes.
func needsPodsFirst(v *observed.Cluster) bool {
	if v.Proxy.Deployment != nil || v.Object.Spec.Suspend {
		return false
	}
	switch {
	case !v.IsPDAvailable():
		return 2*v.PD.ReadyReplicas() <= v.PD.Replicas()
	case !v.PDState.System.AlreadyBootstrapped:
		return v.Store.ReadyReplicas() == 0
	}
	return v.Store.ReadyReplicas() < v.Store.Replicas() && int32(len(v.UpStores())) >= v.Store.ReadyReplicas()
}

// forgetCluster drops everything that is remembered about a deleted cluster.
func (c *Controller) forgetCluster(k types.NamespacedName) {
	c.uids.Delete(k)
	c.stopPolling(k)
	c.Consistency.Clear(k)
	c.status.forget(k)
	c.eventReporter.forget(k)
	c.uncreatedPods.forget(k)
	c.recordAbandoned(k)
}
