// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package launcher

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The status answers /health and nothing else.
func TestServeHealth(t *testing.T) {
	var w WaitStatus
	listener := listen(t, "127.0.0.1:0")
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			w.ServeHealth(conn)
		}
	}()
	ask := func(path string) (int, string, error) {
		client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		response, err := client.Get("http://" + listener.Addr().String() + path)
		if err != nil {
			return 0, "", err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return response.StatusCode, string(body), err
	}
	_, _, err := ask("/health")
	assert.Error(t, err, "PD is about to start")

	w.set(&Wait{For: "the operator", Detail: "its volume is empty", NeedsEmptyVolume: true})
	status, body, err := ask("/health")
	require.NoError(t, err)
	assert.Equal(t, http.StatusServiceUnavailable, status)
	assert.JSONEq(t, `{"health":"false","waitsFor":"the operator","now":"its volume is empty","needsVolume":true}`,
		body)
	_, _, err = ask("/pd/api/v1/stores")
	assert.Error(t, err, "nobody speaks for PD itself")
}
