// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package cellcluster turns events into syncs of clusters. It holds the informers, a queue with one key per
// cluster, the sync itself and the status. Decisions about members are left to the managers.
package cellcluster
