// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package cellcluster is the controller of CellClusters. sync.go says what one sync does, operations.go when members
// may be disrupted, and status.go what the status says. Decisions about members are left to the managers in
// pkg/manager.
package cellcluster
