// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package pushed

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

const (
	inPod   = "127.0.0.1:40000"
	outside = "10.0.0.7:40000"
)

// ask sends a request from an address.
func ask(handler http.Handler, from, method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.RemoteAddr = from
	r.Header.Set("Content-Type", "a/type")
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	return w
}

func TestPushIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const push = "/metrics/job/elasticell/instance/demo-store-0"
		handler := NewHandler()
		assert.Equal(t, http.StatusServiceUnavailable, ask(handler, outside, http.MethodGet, "/metrics", "").Code,
			"before the first push")

		assert.Equal(t, http.StatusAccepted, ask(handler, inPod, http.MethodPut, push, "one").Code)
		assert.Equal(t, http.StatusAccepted, ask(handler, "[::ffff:127.0.0.1]:4", http.MethodPut, push, "two").Code)
		assert.Equal(t, http.StatusForbidden, ask(handler, outside, http.MethodPut, push, "forged").Code)
		assert.Equal(t, http.StatusBadRequest,
			ask(handler, inPod, http.MethodPut, push, strings.Repeat("x", maxSize+1)).Code)
		got := ask(handler, outside, http.MethodGet, "/metrics", "")
		assert.Equal(t, http.StatusOK, got.Code)
		assert.Equal(t, "two", got.Body.String())
		assert.Equal(t, "a/type", got.Header().Get("Content-Type"))

		time.Sleep(maxAge + time.Second)
		assert.Equal(t, http.StatusServiceUnavailable, ask(handler, outside, http.MethodGet, "/metrics", "").Code,
			"the store hangs")
	})
}
