// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/controller/prober"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/pd"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/proxy"
	"github.com/deepfabric/elasticell-operator/pkg/manager/member/store"
	"github.com/deepfabric/elasticell-operator/pkg/manager/meta"
	"github.com/deepfabric/elasticell-operator/pkg/manager/network"
	"github.com/deepfabric/elasticell-operator/pkg/manager/suspension"
	"github.com/deepfabric/elasticell-operator/pkg/manager/volume"
	"github.com/deepfabric/elasticell-operator/pkg/metrics"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Controller brings CellClusters to the state that their specs describe.
type Controller struct {
	*controller.Dependencies
	poller   *pdstate.Poller
	prober   *prober.Prober // nil if Options.ReadKeys is nil
	queue    controller.Queue
	managers []manager.Manager
	// volumes is one of the managers. Its ApplyRetention runs in every state of a cluster.
	volumes *volume.Manager
	// operations holds everything that disrupts members, in order of precedence.
	operations    []manager.Operation
	operationDeps *manager.Deps
	status        *statusWriter
	eventReporter *eventReporter
	uncreatedPods *uncreatedPodFinder
	// uids holds the last seen UID of each CellCluster, by types.NamespacedName.
	uids sync.Map
}

// NewController is the controller.Constructor for CellClusters. Nothing runs before Run.
func NewController(deps *controller.Dependencies) (controller.Controller, error) {
	c := newController(deps, deps.NewQueue("cellcluster"))
	if deps.Registry != nil {
		clusters := &metrics.Clusters{List: deps.Informers.Clusters, PDState: c.pdState, Now: deps.Clock.Now}
		if err := deps.Registry.Register(clusters); err != nil {
			return nil, fmt.Errorf("register the metrics of clusters: %w", err)
		}
	}
	return c, c.addHandlers()
}

func newController(deps *controller.Dependencies, queue controller.Queue) *Controller {
	c := &Controller{
		Dependencies:  deps,
		queue:         queue,
		status:        newStatusWriter(deps.Controls.CellClusterControl, deps.Clock.Now),
		eventReporter: newEventReporter(deps.Events, deps.Clock.Now),
		uncreatedPods: newUncreatedPodFinder(deps.Kube.CoreV1()),
		operations:    Operations(),
	}
	poll := deps.Poll
	poll.Factory, poll.Notify, poll.Clock = deps.PD, c.enqueueKey, deps.Clock
	c.poller = pdstate.New(poll)
	if deps.ReadKeys != nil {
		c.prober = prober.New(prober.Options{ReadKeys: deps.ReadKeys, Notify: c.enqueueKey, Clock: deps.Clock})
	}
	requeue := func(v *observed.Cluster, after time.Duration) {
		queue.AddAfter(types.NamespacedName{Namespace: v.Object.Namespace, Name: v.Object.Name}, after)
	}
	c.operationDeps = &manager.Deps{Controls: deps.Controls, NewClient: c.newPDClient, Requeue: requeue}
	c.managers, c.volumes = newManagers(deps.Controls, deps.LabelDelay)
	return c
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

// Run syncs clusters until ctx ends, and returns after the last sync has finished.
func (c *Controller) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { c.poller.Run(ctx) })
	if c.prober != nil {
		running.Go(func() { c.prober.Run(ctx) })
	}
	c.RunWorkers(ctx, "cluster", c.queue, c.guardedSync)
	running.Wait()
}

// enqueueKey enqueues a cluster because its PD or its proxies have news.
func (c *Controller) enqueueKey(k string) {
	namespace, name, _ := strings.Cut(k, "/")
	c.queue.Add(types.NamespacedName{Namespace: namespace, Name: name})
}

func (c *Controller) newPDClient(v *observed.Cluster) pdapi.Client {
	return NewPDClient(c.PD, v)
}

// NewPDClient returns a client of a cluster's PD. It ignores answers from the PD of any other cluster.
func NewPDClient(factory pdapi.Factory, v *observed.Cluster) pdapi.Client {
	return factory(v.PDEndpoints()).ForCluster(pdIdentity(v))
}

// pdIdentity identifies the PD of a cluster, so that the client ignores answers from any other PD.
func pdIdentity(v *observed.Cluster) pdapi.Identity {
	return pdapi.Identity{Name: naming.Workload(v.Object.Name, naming.PD) + "-", ID: v.PDClusterID()}
}

// pdState returns what a cluster's PD last reported, or nil if the cluster is not polled.
func (c *Controller) pdState(k types.NamespacedName) *pdstate.Snapshot {
	return c.poller.Get(k.String())
}
