// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"slices"
	"testing"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
)

// quickWindowWorkloads are the workloads of a quick run.
var quickWindowWorkloads = []string{"upgrade all", "store 5 to 3", "upgrade in a failover"}

// Whatever happens to a cluster, members restart for a new spec, and are removed, only in a window. Repairs do not
// wait.
func TestUpdateWindows(t *testing.T) {
	forEachWorkload(t, func(t *testing.T, w *Workload) {
		if !isFullRun() && !slices.Contains(quickWindowWorkloads, w.Name) {
			t.Skip("a quick run tries few workloads; set CELL_MODEL=all for the others")
		}
		triedTotal.Add(1)
		before := w.Spec
		w.Spec = func(s *spec) {
			if before != nil {
				before(s)
			}
			s.UpdatePolicy = &v1alpha1.UpdatePolicy{Windows: []v1alpha1.UpdateWindow{everyFiveMinutes}}
		}
		w.HasWindows, w.ExtraSeconds = true, w.ExtraSeconds+recoveryLimit
		if problem := runWorkload(t, w, Fault{Name: "windows"}).problem(); problem != "" {
			t.Error(problem)
		}
	})
}
