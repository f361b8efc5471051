// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package e2e tests the operator, its charts and whole cell clusters on real nodes. tests/cluster brings up
// Kubernetes for the run and removes it afterwards. The tests run inside the Kubernetes network, so they
// reach Services and pods as clients do.
//
//	make image standin-images
//	CELL_E2E=1 go test ./e2e/... -p 1
//
// Each test sets up everything it needs, so any test can run alone. In order they run faster, because they
// share the operator and the cell cluster "demo" in the namespace "cell". With -keep, Kubernetes stays up for
// inspection.
package e2e
