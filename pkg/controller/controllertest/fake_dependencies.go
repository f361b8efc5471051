// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package controllertest

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/pkg/control/controltest"
	"github.com/deepfabric/elasticell-operator/pkg/controller"
	"github.com/deepfabric/elasticell-operator/pkg/observed"
	"github.com/deepfabric/elasticell-operator/pkg/pdapi/pdstate"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// FakeDependencies are Dependencies on fake clientsets. They are not safe for concurrent use.
type FakeDependencies struct {
	*controller.Dependencies
	*controltest.FakeControls
	Events *Events

	api   *sim.API
	shown int // version of the last change that the informers have seen
}

// NewFakeDependencies returns Dependencies whose fake clientsets hold the given objects. The informers do not run:
// Observe brings their caches up to date, so no test waits for a watch.
func NewFakeDependencies(objects ...runtime.Object) *FakeDependencies {
	f := &FakeDependencies{api: sim.NewAPI(), Events: &Events{}}
	f.api.SetClock(Now)
	var err error
	f.Dependencies, err = controller.NewDependencies(controller.Options{
		Kube: f.api.Kube, Cells: f.api.Cells, Events: f.Events, LauncherImage: LauncherImage, ClusterResources: true,
	})
	must(err)
	f.FakeControls = controltest.Intercept(f.Controls, f.api)
	f.Add(objects...)
	return f
}

// Add stores objects as they are, as if somebody else had written them. An object gets a UID if it has none.
func (f *FakeDependencies) Add(objects ...runtime.Object) {
	for _, o := range objects {
		f.api.Put(o)
	}
}

// Objects returns copies of all stored objects, without their managed fields.
func (f *FakeDependencies) Objects() []runtime.Object {
	var out []runtime.Object
	for _, o := range f.api.Objects() {
		o = o.DeepCopyObject()
		o.(metav1.Object).SetManagedFields(nil)
		out = append(out, o)
	}
	return out
}

// Observe returns the cluster as a sync would observe it now, through the informers' listers.
func (f *FakeDependencies) Observe(c *v1alpha1.CellCluster, state *pdstate.Snapshot) *observed.Cluster {
	must(f.api.Replay(&f.shown, f.Informers))
	return f.Dependencies.Observe(c, state, Now())
}

// Reset forgets all writes and events.
func (f *FakeDependencies) Reset() {
	f.ResetWrites()
	f.Events.all = nil
}
