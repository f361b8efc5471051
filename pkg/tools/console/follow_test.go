// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	cellsfake "github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned/fake"
	ct "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
)

// While Kubernetes does not answer, each page says how old it is, even that of a suspended cluster, of which PD tells
// nothing new. This ends when the watches go on, which may be a minute later.
func TestOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ct.Cluster("demo", ct.Bootstrapped)
		c.Spec.Suspend = true
		c.Status.Conditions = []metav1.Condition{{
			Type: v1alpha1.ConditionAvailable, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonSuspended,
		}}
		cells := cellsfake.NewSimpleClientset(c)
		var down atomic.Bool
		cells.PrependReactor("list", "cellclusters", func(clienttesting.Action) (bool, runtime.Object, error) {
			return down.Load(), nil, errors.New("connection refused")
		})
		now := func() time.Time { return time.Now().UTC().Round(0) } // as it comes back from JSON
		s, err := New(Options{Kube: kubefake.NewClientset(), Cells: cells, Now: now})
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		begun := now()
		go s.Run(ctx)
		page, leave := s.feeds.follow("", s.followCluster(ct.Namespace, "demo"))
		defer leave()
		after := func(d time.Duration) *Outage {
			time.Sleep(d)
			state, _ := page.latest()
			var shown Cluster
			require.NoError(t, json.Unmarshal(state, &shown))
			assert.Equal(t, Suspended, shown.Health)
			return shown.Outage
		}
		assert.Nil(t, after(contactInterval/2))
		down.Store(true)
		want := &Outage{begun, "connection refused"}
		assert.Equal(t, want, after(3*contactInterval))
		down.Store(false)
		assert.Equal(t, want, after(2*contactInterval), "Kubernetes answers, but the watches may still wait")
		assert.Nil(t, after(watchRetryTime))
	})
}

// The page shows a plan of what is left to do, even if the operator gets further while it is made.
func TestPlanAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		c, err := capture.Read(t.Context(), f.clients(), ct.Namespace, "demo")
		require.NoError(t, err)
		x := &follower{Server: &Server{planning: make(chan struct{}, 1)}}
		x.planning <- struct{}{} // somebody else's plan takes long
		x.work.Store(&work{c, "restart store 2"})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go x.planAhead(ctx)
		synctest.Wait()
		x.work.Store(&work{c, "restart store 1"})
		<-x.planning
		synctest.Wait()
		assert.NotNil(t, x.next.Load(), "the page does not wait for a plan that is never overtaken")
		x.work.Store(nil)
		time.Sleep(3 * refreshInterval)
		assert.Nil(t, x.next.Load(), "all is done")
	})
}
