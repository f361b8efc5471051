// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package console

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"

	"github.com/deepfabric/elasticell-operator/pkg/client/clientset/versioned"
)

// changeRequest asks for a change that somebody has seen the plan of.
type changeRequest struct {
	planRequest
	// Generation is that of the plan.
	Generation int64 `json:"generation"`
}

var (
	errNoToken = errors.New("nobody is logged in: give a token for Kubernetes, such as kubectl create token prints")
	errOldPlan = errors.New("somebody has changed the spec since this plan was made; look at a new plan")
)

// userClient returns a client with the rights of whoever has sent a request, or nil without a token. A page of somebody
// else cannot send this header, and Handler refuses its requests even if a proxy adds it.
func (s *Server) userClient(r *http.Request) (versioned.Interface, error) {
	token, found := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if s.As == nil || !found {
		return nil, nil
	}
	return s.As(token)
}

// serveChange changes the spec of a cluster with the rights of the user.
func (s *Server) serveChange(w http.ResponseWriter, r *http.Request) {
	cells, err := s.userClient(r)
	if err == nil && cells == nil {
		err = errNoToken
	}
	if err != nil {
		refuse(w, http.StatusUnauthorized, err)
		return
	}
	var request changeRequest
	c, patch := s.readChange(w, r, &request, &request.Set)
	if c == nil {
		return
	}
	clusters := cells.DeepfabricV1alpha1().CellClusters(c.Cluster.Namespace)
	err = retry.RetryOnConflict(retry.DefaultRetry, func() error { // the operator writes the status at any time
		live, err := clusters.Get(r.Context(), c.Cluster.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		if live.UID != c.Cluster.UID || live.Generation != request.Generation {
			return errOldPlan
		}
		condition := fmt.Appendf(nil, `{"metadata": {"resourceVersion": %q}}`, live.ResourceVersion)
		conditional, err := jsonpatch.MergeMergePatches(condition, patch)
		if err != nil {
			return err
		}
		_, err = clusters.Patch(r.Context(), live.Name, types.MergePatchType, conditional, metav1.PatchOptions{
			FieldManager: "cell-console",
		})
		return err
	})
	if err != nil {
		refuse(w, statusOf(err), err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// statusOf returns the HTTP status for an error of a change.
func statusOf(err error) int {
	if errors.Is(err, errOldPlan) {
		return http.StatusConflict
	}
	if refused := (apierrors.APIStatus)(nil); errors.As(err, &refused) && refused.Status().Code >= 400 {
		return int(refused.Status().Code)
	}
	return http.StatusBadGateway
}
