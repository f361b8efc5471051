// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
	"github.com/deepfabric/elasticell-operator/pkg/tools/capture"
	"github.com/deepfabric/elasticell-operator/pkg/tools/cli"
	"github.com/deepfabric/elasticell-operator/pkg/tools/plan"
)

const (
	// planTimeout limits how long a plan takes, with those before it.
	planTimeout = time.Minute
	// maxRequest is the size of the largest request in bytes.
	maxRequest = 64 << 10
)

// planRequest asks for the plan of a change.
type planRequest struct {
	// Set holds fields and their new values, such as spec.store.replicas=5.
	Set []string `json:"set"`
}

// planAnswer is a plan for a cluster with a spec of some generation.
type planAnswer struct {
	*PlanView
	Generation int64 `json:"generation"`
}

// servePlan answers with the plan of a change.
func (s *Server) servePlan(w http.ResponseWriter, r *http.Request) {
	var request planRequest
	c, patch := s.readChange(w, r, &request, &request.Set)
	if c == nil {
		return
	}
	cells, err := s.userClient(r)
	if err == nil {
		err = guarded(func() error { return c.AskPD(r.Context(), s.PD) })
	}
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	p, err := s.makePlan(r.Context(), c, cli.SpecEdit{Patch: patch}, cells)
	if err != nil {
		refuse(w, http.StatusUnprocessableEntity, err)
		return
	}
	answer(w, planAnswer{planOf(p), c.Cluster.Generation})
}

// readChange reads a request about a cluster, and returns the cluster with the patch that the assignments in the
// request stand for. If it returns no cluster, it has answered.
func (s *Server) readChange(
	w http.ResponseWriter, r *http.Request, request any, set *[]string,
) (*capture.Capture, []byte) {
	namespace, name := r.PathValue("namespace"), r.PathValue("name")
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequest)).Decode(request); err != nil {
		refuse(w, http.StatusBadRequest, err)
		return nil, nil
	}
	patch, err := cli.ParseAssignments(*set)
	if err == nil && len(*set) == 0 {
		err = errors.New("name a field and its new value, such as spec.store.replicas=5")
	}
	if err != nil {
		refuse(w, http.StatusBadRequest, err)
		return nil, nil
	}
	c := s.cache.Capture(namespace, name, s.Now())
	if c == nil {
		refuse(w, http.StatusNotFound, errors.New(noCluster(namespace, name)))
	}
	return c, patch
}

// makePlan returns the plan of an edit. Kubernetes validates the edit if cells is set.
func (s *Server) makePlan(
	ctx context.Context, c *capture.Capture, edit cli.SpecEdit, cells versioned.Interface,
) (p *plan.Plan, err error) {
	ctx, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	select {
	case s.planning <- struct{}{}:
		defer func() { <-s.planning }()
	case <-ctx.Done():
		return nil, errors.New("other plans take too long; try again")
	}
	err = guarded(func() (err error) {
		p, err = cli.PlanOf(ctx, capture.Clients{Cells: cells}, c, edit)
		return err
	})
	return p, err
}

func answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // the client may have gone
}

func refuse(w http.ResponseWriter, status int, err error) { http.Error(w, err.Error(), status) }
