// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/controller/prober"
	"github.com/deepfabric/elasticell-operator/pkg/internal/panics"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/proxy"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/manager/meta"
	"github.com/deepfabric/elasticell-operator/pkg/manager/network"
	"github.com/deepfabric/elasticell-operator/pkg/manager/suspension"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Options configure a Controller. Kube, Cells, Events, PD and LauncherImage are required.
type Options struct {
	Kube   kubernetes.Interface
	Cells  versioned.Interface
	Events record.EventRecorder
	// PD creates the client of a cluster's PDs from their client URLs.
	PD pdapi.Factory
	// LauncherImage is the image that contains cell-launcher, for clusters that specify none.
	LauncherImage string
	// DefaultStorageClass is the class of volumes for clusters that specify none; "" leaves the choice to
	// Kubernetes.
	DefaultStorageClass string
	// OperatorNamespace is the namespace of the operator's own pod, or "" if it runs outside of Kubernetes.
	OperatorNamespace string
	// Namespaces are the namespaces to manage; empty means all.
	Namespaces []string
	// ClusterResources lets the controller read nodes, volumes and storage classes.
	ClusterResources bool
	// LabelDelay is how long a cluster must have been ready before pods, claims and volumes are labelled with
	// IDs. This keeps the labels from delaying the start of a cluster. 10 s by default.
	LabelDelay time.Duration
	// DrainTaints are the keys of taints that count as a cordon, in addition to those of known autoscalers.
	DrainTaints []string
	// Workers is the number of clusters to sync concurrently; 10 by default.
	Workers int
	// Poll configures how PDs are polled. The controller sets Factory, Notify and Clock itself.
	Poll pdstate.Options
	// ReadKeys reads keys through a proxy to check whether requests are answered; nil disables the check.
	ReadKeys func(ctx context.Context, proxy string, keys [][]byte) error
	// Clock defaults to the real clock.
	Clock clock.WithTicker
	// WatchFailed is called with the namespace ("" for all) of each list or watch that the API server
	// refuses; may be nil.
	WatchFailed func(namespace string)
	// Metrics records syncs; may be nil.
	Metrics Metrics
	// Operations records the progress of operations; may be nil.
	Operations OperationMetrics
	// Queue provides the metrics of the work queue; may be nil.
	Queue workqueue.MetricsProvider
}

// Metrics records the duration and the result of syncs.
type Metrics interface {
	ObserveSync(took time.Duration, result string)
}

// OperationMetrics records the progress of a cluster's operation in each sync.
type OperationMetrics interface {
	// RecordRunning records that an operation is under way, and whether its current step failed.
	RecordRunning(cluster types.NamespacedName, kind string, failed bool, now time.Time)
	// RecordDone records that no operation is under way and nothing is awaited.
	RecordDone(cluster types.NamespacedName, now time.Time)
	// RecordAbandoned records that the operator no longer changes the cluster.
	RecordAbandoned(cluster types.NamespacedName)
}

// Controller brings CellClusters to the state that their specs describe.
type Controller struct {
	options     Options
	clock       clock.WithTicker
	sources     *sources
	controls    *control.Controls
	consistency *control.ConsistencyTracker
	poller      *pdstate.Poller
	prober      *prober.Prober // nil if Options.ReadKeys is nil
	queue       workqueue.TypedRateLimitingInterface[types.NamespacedName]
	managers    []manager.Manager
	// volumes is one of the managers. Its ApplyRetention runs in every state of a cluster.
	volumes *volume.Manager
	// operations holds everything that disrupts members, in order of precedence.
	operations    []manager.Operation
	deps          *manager.Deps
	status        *statusWriter
	eventReporter *eventReporter
	uncreatedPods *uncreatedPodFinder
	// uids holds the last seen UID of each CellCluster, by types.NamespacedName.
	uids sync.Map

	handlerErr error
}

const (
	// minRetryDelay and maxRetryDelay bound the delay after an error.
	minRetryDelay = 200 * time.Millisecond
	maxRetryDelay = time.Minute

	defaultWorkers    = 10
	defaultLabelDelay = 10 * time.Second
)

// New returns a Controller with its informers and handlers. Nothing runs before Start and Run.
func New(o Options) (*Controller, error) {
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	if o.Workers <= 0 {
		o.Workers = defaultWorkers
	}
	return newController(o, workqueue.NewTypedRateLimitingQueueWithConfig(
		workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](minRetryDelay, maxRetryDelay),
		workqueue.TypedRateLimitingQueueConfig[types.NamespacedName]{Name: "cellcluster", Clock: o.Clock, MetricsProvider: o.Queue}))
}

func newController(o Options, queue workqueue.TypedRateLimitingInterface[types.NamespacedName]) (*Controller, error) {
	if o.LabelDelay <= 0 {
		o.LabelDelay = defaultLabelDelay
	}
	sources, err := newSources(o.Kube, o.Cells, o.Namespaces, o.ClusterResources)
	if err != nil {
		return nil, err
	}
	c := &Controller{options: o, clock: o.Clock, sources: sources, queue: queue, consistency: control.NewConsistencyTracker(o.Clock.Now)}
	c.controls = control.New(o.Kube, o.Cells, o.Events, c.consistency)
	c.status = newStatusWriter(c.controls.Clusters, o.Clock.Now)
	c.eventReporter = newEventReporter(o.Events, o.Clock.Now)
	c.uncreatedPods = newUncreatedPodFinder(o.Kube.CoreV1())
	o.Poll.Factory = o.PD
	o.Poll.Notify = c.enqueueKey
	o.Poll.Clock = o.Clock
	c.poller = pdstate.New(o.Poll)
	if o.ReadKeys != nil {
		c.prober = prober.New(prober.Options{ReadKeys: o.ReadKeys, Notify: c.enqueueKey, Clock: o.Clock})
	}
	requeue := func(v *observed.Cluster, after time.Duration) {
		c.queue.AddAfter(types.NamespacedName{Namespace: v.Object.Namespace, Name: v.Object.Name}, after)
	}
	c.operations, c.deps = Operations(), &manager.Deps{Controls: c.controls, NewClient: c.newPDClient, Requeue: requeue}
	c.managers, c.volumes = newManagers(c.controls, o.LabelDelay)
	return c, c.addHandlers()
}

// newManagers returns all managers in the order in which they act, and the one of them that manages volumes. The first
// one suspends clusters, and acts alone while suspension.IsDue.
func newManagers(controls *control.Controls, labelDelay time.Duration) ([]manager.Manager, *volume.Manager) {
	volumes := volume.NewManager(controls)
	return []manager.Manager{
		suspension.NewManager(controls),
		network.NewManager(controls),
		pd.NewManager(controls),
		store.NewManager(controls),
		proxy.NewManager(controls),
		volumes,
		meta.NewManager(controls, controls.Live, labelDelay),
	}, volumes
}

// Start starts the informers and returns once the caches of one namespace are filled. Each other namespace is
// served as soon as its own caches are filled, so a missing namespace delays nothing and is served when it
// appears. A standby may call Start long before Run.
func (c *Controller) Start(ctx context.Context) error {
	for _, x := range c.sources.scopes {
		x.cells.Start(ctx.Done())
		x.kube.Start(ctx.Done())
		x.budgets.Start(ctx.Done())
	}
	if c.sources.shared != nil {
		c.sources.shared.Start(ctx.Done())
	}
	if !cache.WaitForCacheSync(ctx.Done(), c.Ready) {
		return errors.New("stopped before the caches were filled; earlier messages say what could not be listed")
	}
	return nil
}

// Ready reports whether the caches of at least one namespace are filled.
func (c *Controller) Ready() bool {
	for _, x := range c.sources.scopes {
		if c.sources.hasSynced(x) {
			return true
		}
	}
	return false
}

// Run syncs clusters until ctx ends, and returns after the last sync has finished.
func (c *Controller) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { c.poller.Run(ctx) })
	if c.prober != nil {
		running.Go(func() { c.prober.Run(ctx) })
	}
	for range c.options.Workers {
		running.Go(func() {
			for c.processNextItem(ctx) {
			}
		})
	}
	<-ctx.Done()
	c.queue.ShutDown()
	running.Wait()
}

// processNextItem syncs one cluster. It returns false once the queue has shut down.
func (c *Controller) processNextItem(ctx context.Context) bool {
	k, down := c.queue.Get()
	if down {
		return false
	}
	defer c.queue.Done(k)
	if ctx.Err() != nil {
		return true // drain the queue before it shuts down
	}
	logger := klog.FromContext(ctx).WithValues("cluster", k.String())
	startTime := c.clock.Now()
	requeueAfter, err := c.guardedSync(klog.NewContext(ctx, logger), k)
	took := c.clock.Since(startTime)
	var panicked *panics.Panic
	switch {
	case err == nil:
		c.queue.Forget(k)
		if requeueAfter > 0 {
			c.queue.AddAfter(k, requeueAfter)
		}
		c.recordSync(took, "ok")
	case onlyConflicts(err):
		// Another client wrote first. Its change is on the way to the caches.
		c.queue.AddRateLimited(k)
		c.recordSync(took, "conflict")
	case errors.As(err, &panicked):
		logger.Error(err, "Sync panicked; retrying", "failures", c.queue.NumRequeues(k)+1, "stack", panicked.Stack)
		c.queue.AddRateLimited(k)
		c.recordSync(took, "panic")
	default:
		logger.Error(err, "Sync failed; retrying", "failures", c.queue.NumRequeues(k)+1)
		c.queue.AddRateLimited(k)
		c.recordSync(took, "error")
	}
	return true
}

// onlyConflicts reports whether err consists of write conflicts only.
func onlyConflicts(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			if !onlyConflicts(e) {
				return false
			}
		}
		return len(joined.Unwrap()) > 0
	}
	if next := errors.Unwrap(err); next != nil {
		return onlyConflicts(next)
	}
	return apierrors.IsConflict(err)
}

func (c *Controller) recordSync(took time.Duration, result string) {
	if c.options.Metrics != nil {
		c.options.Metrics.ObserveSync(took, result)
	}
}

// enqueueKey enqueues a cluster because its PD or its proxies have news.
func (c *Controller) enqueueKey(k string) {
	namespace, name, _ := strings.Cut(k, "/")
	c.queue.Add(types.NamespacedName{Namespace: namespace, Name: name})
}

func (c *Controller) newPDClient(v *observed.Cluster) pdapi.Client {
	return NewPDClient(c.options.PD, v)
}

// NewPDClient returns a client of a cluster's PD. It ignores answers from the PD of any other cluster.
func NewPDClient(factory pdapi.Factory, v *observed.Cluster) pdapi.Client {
	return factory(v.PDEndpoints()).ForCluster(pdIdentity(v))
}

// pdIdentity identifies the PD of a cluster, so that the client ignores answers from any other PD.
func pdIdentity(v *observed.Cluster) pdapi.Identity {
	return pdapi.Identity{Name: naming.Workload(v.Object.Name, naming.PD) + "-", ID: v.PDClusterID()}
}
