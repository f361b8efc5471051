// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/deepfabric/elasticell-operator/pkg/control"
	"github.com/deepfabric/elasticell-operator/pkg/controller/controllertest"
	"github.com/deepfabric/elasticell-operator/pkg/naming"
	"github.com/deepfabric/elasticell-operator/pkg/sim"
)

// An object that somebody keeps changing is reported with the name of that field manager. Occasional changes
// are forgotten, and cost no request to find out who made them.
func TestContestedObjects(t *testing.T) {
	tests := map[string]struct {
		every time.Duration
		times int
		want  bool
		reads int
	}{
		"often":           {time.Minute, 5, true, 1},
		"not yet":         {time.Minute, 4, false, 0},
		"now and then":    {3 * time.Minute, 20, false, 0},
		"again and again": {time.Minute, 20, true, 16},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			clock := clocktesting.NewFakePassiveClock(time.Unix(0, 0))
			w := &writerFixture{
				API: sim.NewAPI(), consistency: control.NewConsistencyTracker(clock.Now),
				cluster: controllertest.Cluster("demo"),
			}
			w.controls = control.New(w.Kube, w.Cells, &controllertest.Events{}, w.consistency)
			want := w.desiredService()
			live, reads := w.applyService(t, want, nil), 0
			for range test.times {
				clock.SetTime(clock.Now().Add(test.every))
				live.Spec.Selector[naming.LabelComponent] = "another"
				_, err := w.OtherKube.CoreV1().Services("ns").Update(t.Context(), live, metav1.UpdateOptions{
					FieldManager: "cloud",
				})
				require.NoError(t, err)
				_, err = w.controls.ServiceControl.Apply(t.Context(), want, w.liveService(t))
				require.NoError(t, err)
				reads += len(w.Requests()) - 1 // besides the correction
				live = w.liveService(t)
				require.Equal(t, want.Spec.Selector, live.Spec.Selector)
			}
			assert.Equal(t, test.reads, reads, "reads of the object")
			if !test.want {
				assert.Empty(t, w.consistency.ContestedObjects(w.clusterKey()))
				return
			}
			until := clock.Now().Add(6 * time.Minute) // 10 minutes after the first of the last five corrections
			assert.Equal(t, []control.ContestedObject{{
				Ref: control.Ref{Kind: "Service", Name: "demo-pd"}, ChangedBy: "cloud", Until: until,
			}}, w.consistency.ContestedObjects(w.clusterKey()))
			clock.SetTime(until)
			assert.Empty(t, w.consistency.ContestedObjects(w.clusterKey()), "the conflict has expired")
		})
	}
}
