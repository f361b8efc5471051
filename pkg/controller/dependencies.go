// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package controller holds what all controllers share: the Dependencies with clients, informers and controls, and the
// work queue. Each kind of resource has its controller in a package below this one, such as cellcluster.
//
// To add a controller, write a package with a Constructor, and add it to the list in cmd/controller-manager.
// controllertest.NewFakeDependencies returns Dependencies for its tests.
package controller

import (
	"cmp"
	"context"
	"time"

	"k8s.io/utils/clock"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
)

// Controller brings the objects of one kind to the state that their specs describe.
type Controller interface {
	// Run syncs objects until ctx ends, and returns after the last sync has finished.
	Run(ctx context.Context)
}

// Constructor returns a controller, and registers its event handlers with the informers.
type Constructor func(*Dependencies) (Controller, error)

// Dependencies holds everything that controllers share.
type Dependencies struct {
	Options
	// Informers hold the caches. Start them once all controllers have registered their handlers.
	Informers *Informers
	// Controls are the only writers of Kubernetes objects.
	Controls *control.Controls
	// Consistency knows the writes of the controls that the caches do not show yet.
	Consistency *control.ConsistencyTracker
}

const (
	defaultWorkers = 10
	// DefaultLabelDelay is the default of Options.LabelDelay.
	DefaultLabelDelay = 10 * time.Second
)

// NewDependencies fills in the defaults of the options, and creates the informers and the controls.
func NewDependencies(o Options) (*Dependencies, error) {
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	if o.Workers <= 0 {
		o.Workers = defaultWorkers
	}
	if o.LabelDelay <= 0 {
		o.LabelDelay = DefaultLabelDelay
	}
	consistency := control.NewConsistencyTracker(o.Clock.Now)
	informers, err := newInformers(o, consistency)
	if err != nil {
		return nil, err
	}
	return &Dependencies{
		Options:     o,
		Informers:   informers,
		Controls:    control.New(o.Kube, o.Cells, o.Events, consistency),
		Consistency: consistency,
	}, nil
}

// Observe returns a cluster as the caches show it, with the defaults of its spec filled in. state may be nil.
func (d *Dependencies) Observe(object *v1alpha1.CellCluster, state *pdstate.Snapshot, now time.Time) *observed.Cluster {
	own := object.DeepCopy()
	v1alpha1.SetDefaults(own)
	for _, class := range []**string{&own.Spec.PD.StorageClassName, &own.Spec.Store.StorageClassName} {
		if *class == nil && d.DefaultStorageClass != "" {
			*class = &d.DefaultStorageClass
		}
	}
	return observed.Build(d.Informers, own, state, observed.Settings{
		LauncherImage:     cmp.Or(own.Spec.LauncherImage, d.LauncherImage),
		OperatorNamespace: d.OperatorNamespace,
		DrainTaints:       d.DrainTaints,
	}, now)
}
