// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package cellcluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/deepfabric/elasticell-operator/pkg/controller"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
	"github.com/deepfabric/elasticell-operator/pkg/sim/pdsim"
)

// A sync does nothing until the caches show its earlier writes, and is retried soon. A write that never shows
// up does not block the cluster for ever.
func TestStaleCaches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := sim.NewAPI()
		ctl, err := newTestController(controller.Options{
			Kube: api.Kube, Cells: api.Cells, Events: &ct.Events{}, PD: ct.FarmPDFactory(pdsim.NewFarm()),
			LauncherImage: ct.LauncherImage,
		})
		require.NoError(t, err)
		defer ctl.queue.ShutDown()
		k := types.NamespacedName{Namespace: ct.Namespace, Name: "demo"}
		sync := func() (time.Duration, []string) {
			t.Helper()
			api.ResetRequests()
			result, err := ctl.sync(t.Context(), k)
			require.NoError(t, err)
			return result.RequeueAfter, api.Requests()
		}
		again, requests := sync()
		assert.Empty(t, requests, "a cluster that nobody knows")
		assert.Zero(t, again)

		// The informers do not run, so the caches contain only what the test puts into them.
		cluster, err := api.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Create(t.Context(),
			clusterWithoutDefaults("demo"), metav1.CreateOptions{})
		require.NoError(t, err)
		cells := ctl.Informers.Scope("").Cells.Deepfabric().V1alpha1().CellClusters().Informer().GetStore()
		require.NoError(t, cells.Add(cluster))
		_, requests = sync()
		require.NotEmpty(t, requests)
		for range 3 {
			again, requests = sync()
			assert.Empty(t, requests)
			assert.Equal(t, cacheRetryDelay, again)
		}

		// One visible write is not enough.
		service, err := api.OtherKube.CoreV1().Services(ct.Namespace).Get(t.Context(), "demo-pd", metav1.GetOptions{})
		require.NoError(t, err)
		require.NoError(t, ctl.Informers.Scope("").Kube.Core().V1().Services().Informer().GetStore().Add(service))
		_, requests = sync()
		assert.Empty(t, requests)

		// After half a minute the caches are trusted again, and what they lack counts as missing.
		cluster, err = api.OtherCells.DeepfabricV1alpha1().CellClusters(ct.Namespace).Get(t.Context(),
			"demo", metav1.GetOptions{})
		require.NoError(t, err)
		require.NoError(t, cells.Update(cluster))
		time.Sleep(time.Minute)
		_, requests = sync()
		assert.Contains(t, requests, "patch statefulsets demo-pd")
		assert.NotContains(t, requests, "patch services demo-pd")
	})
}
