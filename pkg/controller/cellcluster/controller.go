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
	poller        *pdstate.Poller
	prober        *prober.Prober // nil if Options.ReadKeys is nil
	queue         controller.Queue
	managers      *managers
	operationDeps *manager.Deps
	status        *statusWriter
	eventReporter *eventReporter
	uncreatedPods *uncreatedPodFinder
	// uids holds the last seen UID of each CellCluster, by types.NamespacedName.
	uids sync.Map
}

// NewController is the controller.Constructor for CellClusters. Nothing runs before Run.
func NewController(deps *controller.Dependencies) (controller.Controller, error) {
	ctl := newController(deps, deps.NewQueue("cellcluster"))
	if deps.Registry != nil {
		clusters := &metrics.Clusters{List: deps.Informers.Clusters, PDState: ctl.pdState, Now: deps.Clock.Now}
		if err := deps.Registry.Register(clusters); err != nil {
			return nil, fmt.Errorf("register the metrics of clusters: %w", err)
		}
	}
	return ctl, ctl.addHandlers()
}

func newController(deps *controller.Dependencies, queue controller.Queue) *Controller {
	ctl := &Controller{
		Dependencies:  deps,
		queue:         queue,
		status:        newStatusWriter(deps.Controls.CellClusterControl, deps.Clock.Now),
		eventReporter: newEventReporter(deps.Events, deps.Clock.Now),
		uncreatedPods: newUncreatedPodFinder(deps.Kube.CoreV1()),
		managers:      newManagers(deps.Controls, deps.LabelDelay),
	}
	poll := deps.Poll
	poll.Factory, poll.Notify, poll.Clock = deps.PD, ctl.enqueueKey, deps.Clock
	ctl.poller = pdstate.New(poll)
	if deps.ReadKeys != nil {
		ctl.prober = prober.New(prober.Options{ReadKeys: deps.ReadKeys, Notify: ctl.enqueueKey, Clock: deps.Clock})
	}
	requeue := func(c *observed.Cluster, after time.Duration) {
		queue.AddAfter(types.NamespacedName{Namespace: c.Object.Namespace, Name: c.Object.Name}, after)
	}
	ctl.operationDeps = &manager.Deps{Controls: deps.Controls, NewClient: ctl.newPDClient, Requeue: requeue}
	return ctl
}

// managers holds everything that changes a cluster.
type managers struct {
	// all holds the managers in the order in which they act.
	all []manager.Manager
	// suspension acts alone while suspension.IsDue.
	suspension manager.Manager
	// volumes applies the retention of volumes in every state of a cluster.
	volumes *volume.Manager
	// operations holds everything that disrupts members, in order of precedence.
	operations []manager.Operation
}

func newManagers(controls *control.Controls, labelDelay time.Duration) *managers {
	pds, stores := pd.NewMemberManager(controls), store.NewMemberManager(controls)
	m := &managers{
		suspension: suspension.NewManager(controls),
		volumes:    volume.NewManager(controls),
		operations: Operations(pds, stores),
	}
	m.all = []manager.Manager{
		m.suspension,
		network.NewManager(controls),
		pds,
		stores,
		proxy.NewMemberManager(controls),
		m.volumes,
		meta.NewManager(controls, controls.Live, labelDelay),
	}
	return m
}

// Run syncs clusters until ctx ends, and returns after the last sync has finished.
func (ctl *Controller) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { ctl.poller.Run(ctx) })
	if ctl.prober != nil {
		running.Go(func() { ctl.prober.Run(ctx) })
	}
	ctl.RunWorkers(ctx, "cluster", ctl.queue, ctl.guardedSync)
	running.Wait()
}

// enqueueKey enqueues a cluster because its PD or its proxies have news.
func (ctl *Controller) enqueueKey(k string) {
	namespace, name, _ := strings.Cut(k, "/")
	ctl.queue.Add(types.NamespacedName{Namespace: namespace, Name: name})
}

func (ctl *Controller) newPDClient(c *observed.Cluster) pdapi.Client {
	return NewPDClient(ctl.PD, c)
}

// NewPDClient returns a client of a cluster's PD. It ignores answers from the PD of any other cluster.
func NewPDClient(factory pdapi.Factory, c *observed.Cluster) pdapi.Client {
	return factory(c.PDEndpoints()).ForCluster(pdIdentity(c))
}

// pdIdentity identifies the PD of a cluster, so that the client ignores answers from any other PD.
func pdIdentity(c *observed.Cluster) pdapi.Identity {
	return pdapi.Identity{Name: naming.Workload(c.Object.Name, naming.PD) + "-", ID: c.PDClusterID()}
}

// pdState returns what a cluster's PD last reported, or nil if the cluster is not polled.
func (ctl *Controller) pdState(k types.NamespacedName) *pdstate.Snapshot {
	return ctl.poller.Get(k.String())
}
