// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"bytes"
	"net"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Only requests that are read together run at the same time, so the input buffer must grow with a client's pipelines.
func TestPipelinesAreReadWhole(t *testing.T) {
	const length, warmUp = 16, 3
	for _, size := range []int{100, 2000} {
		client, server := net.Pipe()
		defer client.Close()
		pipeline := bytes.Repeat(appendRequest(nil, newCall("set", []byte("key"), make([]byte, size))...), length)
		go func() {
			for range warmUp + 1 {
				_, _ = client.Write(pipeline)
			}
		}()
		s := New(DefaultConfig(), prometheus.NewRegistry()).admitClient(server, false)
		for read := 0; read <= warmUp*length; read += len(s.tasks) {
			s.recycleBuffers()
			require.NoError(t, s.readRequests())
		}
		assert.Equal(t, length, len(s.tasks), "requests that are read together, with values of %d bytes", size)
		assert.Zero(t, s.reserved, "a pipeline of small requests must not depend on the memory that others leave")
	}
}
