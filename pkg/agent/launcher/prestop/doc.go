// Copyright 2026 The Cell Operator Authors.
// SPDX-License-Identifier: Apache-2.0

// Package prestop lets a pod's clients leave before its program stops. It runs in the preStop hook. Meanwhile
// the pod is removed from its Service, which takes a moment to reach the kube-proxy of each node, and clients
// finish their requests. Elasticell's proxy closes all connections when it stops, so delaying the stop by a
// few seconds pays off.
package prestop
