// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package store_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	. "github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/manager"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
)

// No restart deletes the volume of a store that serves.
func TestNoRestartLosesVolume(t *testing.T) {
	c := clusterWithStores(3)
	f := withOutdatedStores(c, 1)
	f.Add(Claim(c, naming.Store, 1, terminatingClaim))
	r := newFixture(t, c, f)
	u := operation("UpgradeStore")
	for range 10 {
		step := r.runStep(u)
		require.NotNil(t, step)
		assert.Empty(t, step.Action)
		assert.Contains(t, step.Message, "volume claim data-demo-store-1 has been deleted")
		assert.Empty(t, r.Writes())
		r.advance(time.Second)
	}

	f = Settled(c)
	for i := range int32(3) {
		f.Add(Pod(c, naming.Store, i, Age(time.Hour), Ready))
	}
	f.Add(Claim(c, naming.Store, 1, terminatingClaim))
	node := Node("node-1")
	node.Spec.Unschedulable = true
	f.Add(node)
	assert.Nil(t, decide("EvictStore", f.Observe(c, PDState(c, Stores(3)))))

	// The same holds while the store is being replaced or removed, since it is not drained yet.
	for _, mark := range []string{naming.AnnotationReplacing, naming.AnnotationRetired} {
		f.Add(Claim(c, naming.Store, 1, terminatingClaim, claimAnnotation(mark, "2")))
		assert.Nil(t, decide("EvictStore", f.Observe(c, PDState(c, Stores(3)))), mark)
		f.Add(Pod(c, naming.Store, 1, Age(time.Hour), Ready, OnNode("node-1"), func(p *corev1.Pod) {
			p.Labels[naming.LabelEvictable] = "true"
		}))
		step := decide("RevokeEviction", f.Observe(c, PDState(c, Stores(3))))
		require.NotNil(t, step, mark)
		assert.Equal(t, manager.Action("Hold"), step.Action)
		assert.Contains(t, step.Message, "stopping pod demo-store-1 would delete its volume")
	}
}

// The pod of a replaced store crashes, and so changes, all the time. It is deleted together with its claim
// nevertheless, before it starts again on the volume that is being deleted.
func TestClaimAndPodDeletedTogether(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*corev1.Pod)
		want   []string
	}{
		"it is as it was seen": {
			nil, []string{"delete PersistentVolumeClaim data-demo-store-1", "delete Pod demo-store-1"},
		},
		"it has crashed again": {
			func(*corev1.Pod) {}, []string{"delete PersistentVolumeClaim data-demo-store-1", "delete Pod demo-store-1"},
		},
		"it is another": {
			func(p *corev1.Pod) { p.UID = "another" }, []string{"delete PersistentVolumeClaim data-demo-store-1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			cc := clusterWithStores(3)
			r := newFixture(t, cc, Settled(cc))
			require.NoError(t, r.pd.MarkTombstone(r.ids[1]))
			claim := Claim(cc, naming.Store, 1)
			claimAnnotation(naming.AnnotationReplacing, strconv.FormatUint(r.ids[1], 10))(claim)
			r.Add(claim)
			c := r.observeNow()
			x := operation("RecreateStore")
			step := x.Decide(c)
			require.NotNil(t, step)
			require.Equal(t, manager.Action("DeleteVolumeClaim"), step.Action, step.Message)
			if test.change != nil {
				pod := r.Pods.Get(Namespace, "demo-store-1").DeepCopy()
				test.change(pod)
				r.Add(pod)
			}
			r.Reset()
			require.NoError(t, x.Act(t.Context(), r.deps(), c, step))
			assert.Equal(t, test.want, r.Writes())
		})
	}
}
