// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package quirks tests the programs from outside, as an operator sees them. It builds the programs and runs
// them on loopback.
package quirks

import (
	"net"
	"os"
	"testing"
	"time"

	"github.com/deepfabric/elasticell-operator/tests/elasticell/internal/testcluster"
)

func TestMain(m *testing.M) {
	code := m.Run()
	testcluster.CleanUp()
	os.Exit(code)
}

// dial connects to an address within one second.
func dial(addr string) (net.Conn, error) { return net.DialTimeout("tcp", addr, time.Second) }
