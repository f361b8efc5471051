// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"net/http"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/deepfabric/elasticell-operator/pkg/metrics"
)

type countingTransport struct{ n int }

func (s *countingTransport) RoundTrip(*http.Request) (*http.Response, error) {
	s.n++
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func TestFence(t *testing.T) {
	expired := errors.New("failed election to renew leadership")
	tests := map[string]struct {
		check        func() error
		method, path string
		sent         bool
	}{
		"no lease is used": {method: http.MethodDelete, path: "/api/v1/namespaces/cell/pods/demo-store-1", sent: true},
		"the lease holds": {
			check: func() error { return nil }, method: http.MethodDelete,
			path: "/api/v1/namespaces/cell/pods/demo-store-1", sent: true,
		},
		"a write after it": {
			check: func() error { return expired }, method: http.MethodDelete,
			path: "/api/v1/namespaces/cell/pods/demo-store-1",
		},
		"a call of PD after it": {
			check: func() error { return expired }, method: http.MethodDelete, path: "/pd/api/v1/stores/4",
		},
		"a read after it": {
			check: func() error { return expired }, method: http.MethodGet, path: "/api/v1/pods", sent: true,
		},
		"the lease itself": {
			check: func() error { return expired }, method: http.MethodPut,
			path: "/apis/coordination.k8s.io/v1/namespaces/cell-admin/leases/cell-operator", sent: true,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			f, s := &fence{}, &countingTransport{}
			if test.check != nil {
				f.setLeaseCheck(test.check)
			}
			r, err := http.NewRequestWithContext(t.Context(), test.method, "http://server"+test.path, http.NoBody)
			require.NoError(t, err)
			answer, err := f.Wrap(s).RoundTrip(r)
			if test.sent {
				require.NoError(t, err)
				require.NoError(t, answer.Body.Close())
				assert.Equal(t, 1, s.n)
				return
			}
			require.ErrorIs(t, err, expired)
			assert.Zero(t, s.n)
		})
	}
}

// The fence also stops writes to PD and its etcd.
func TestFenceBlocksPDWrites(t *testing.T) {
	expired := errors.New("failed election to renew leadership")
	var f fence
	f.setLeaseCheck(func() error { return expired })
	client := newPDFactory(metrics.New(prometheus.NewRegistry()), &f)([]string{"http://127.0.0.1:1"})
	defer client.Close()
	require.ErrorContains(t, client.DownStore(t.Context(), 4), "is not sent, since the lease has expired")
	require.ErrorIs(t, client.RemoveMember(t.Context(), 1), expired)
}
