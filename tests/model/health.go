// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package model

import (
	"fmt"
	"strings"
	"sync"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/deepfabric/elasticell-operator/pkg/apis/deepfabric/v1alpha1"
	"github.com/deepfabric/elasticell-operator/tests/internal/gitops"
)

// checkHealth checks what Flux, helm, kpt and Argo CD make of each state that the CellCluster has had since the last
// check. They must agree, and may take it for done only if it is ready and its spec has been carried out.
func (r *Run) checkHealth() {
	changes := r.API.ChangesAfter(r.judgedVersion)
	r.judgedVersion = r.API.LastVersion()
	for _, e := range changes {
		c, ok := e.Object.(*v1alpha1.CellCluster)
		if !ok || e.Type == watch.Deleted {
			continue
		}
		verdict, err := judge(c)
		switch {
		case err != nil:
			r.reportViolation("nobody can tell the health of the cluster: %v", err)
		case !verdict.Agrees():
			r.reportViolation("kstatus calls the cluster %s, and Argo CD %q: %s", verdict.KStatus,
				verdict.Argo, c.Status.Message)
		case verdict.KStatus == status.CurrentStatus && !isReady(c):
			r.reportViolation("kstatus takes the cluster for done, and it is not ready: %s", c.Status.Message)
		case verdict.KStatus == status.CurrentStatus:
			r.checkCarriedOut(c)
		}
	}
}

// verdicts holds the verdict on each state that differs for the tools. Runs reach the same states again and again.
var verdicts sync.Map

// judge is gitops.Judge for a model that has no time to ask twice.
func judge(c *v1alpha1.CellCluster) (gitops.Verdict, error) {
	state := fmt.Sprint(c.DeletionTimestamp != nil, c.Spec.Paused, c.Generation, c.Status.ObservedGeneration)
	for _, x := range c.Status.Conditions {
		state += " " + x.Type + string(x.Status)
	}
	if known, ok := verdicts.Load(state); ok {
		return known.(gitops.Verdict), nil
	}
	verdict, err := gitops.Judge(c)
	if err == nil {
		verdicts.Store(state, verdict)
	}
	return verdict, err
}

// checkCarriedOut checks the world when a spec is taken for done for the first time. Later, a fault may undo something
// before the operator notices.
func (r *Run) checkCarriedOut(c *v1alpha1.CellCluster) {
	spec := fmt.Sprintf("generation %d of %s", c.Generation, c.UID)
	if r.doneSpec == spec || r.Cluster() == nil || r.Cluster().Generation != c.Generation {
		return
	}
	r.doneSpec = spec
	if missing := r.unappliedSpec(); len(missing) > 0 {
		r.reportViolation("kstatus takes %s for done:\n%s", spec, strings.Join(missing, "\n"))
	}
}
